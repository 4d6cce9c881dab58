#include "effector/gpu_setup.h"

#include "lib/json_get.h"
#include "lib/util.h"
#include "text/text.h"

/* By convention, this many layers or more mean all of them. */
#define ALL_LAYERS	99

static json_t *
make_text(const char *text)
{
	char clean[DIAGNOSIS_EXPLANATION_BYTES];

	text_clean(clean, sizeof(clean), text);
	return json_string(clean);
}

json_t *
gpu_setup_to_json(const struct gpu_setup *setup)
{
	return json_pack("{s:i, s:i, s:b, s:b, s:b, s:o, s:o, s:i, s:o, s:o, "
	    "s:I, s:I, s:I, s:I, s:b, s:b, s:I, s:b, s:b, s:o, s:o, s:o}",
	    "presence", (int)setup->presence,
	    "kind", (int)setup->problem,
	    "restart_may_help", setup->restart_may_help,
	    "started_before_driver", setup->started_before_driver,
	    "lacks_devices", setup->lacks_devices,
	    "text", make_text(setup->text),
	    "advice", make_text(setup->advice),
	    "request", (int)setup->request,
	    "option", make_text(setup->option),
	    "visible", make_text(setup->visible),
	    "layers", (json_int_t)setup->layers,
	    "gpu_layers", (json_int_t)setup->gpu_layers,
	    "gpu_bytes", (json_int_t)setup->gpu_bytes,
	    "cpu_bytes", (json_int_t)setup->cpu_bytes,
	    "overflows", setup->overflows,
	    "forces_layers", setup->forces_layers,
	    "slots", (json_int_t)setup->slots,
	    "is_routine", setup->is_routine,
	    "ends_in_nccl", setup->ends_in_nccl,
	    "summary", make_text(setup->summary),
	    "known_error", make_text(setup->known_error),
	    "quotation", make_text(setup->quotation));
}

static int64_t
get_number(const json_t *object, const char *member, int64_t limit)
{
	int64_t number = json_get_integer(object, member);

	return number >= 0 && number <= limit ? number : 0;
}

#define GET_TEXT(setup, object, member)				\
	text_clean((setup)->member, sizeof((setup)->member),		\
	    json_get_text(object, #member))

void
gpu_setup_from_json(struct gpu_setup *setup, const json_t *object)
{
	*setup = (struct gpu_setup){
		.presence = (enum gpu_presence)get_number(object, "presence",
		    GPU_PRESENCE_FOUND),
		.problem = (enum gpu_problem)get_number(object, "kind",
		    GPU_PROBLEM_ACCESS),
		.restart_may_help = json_get_flag(object, "restart_may_help"),
		.started_before_driver = json_get_flag(object,
		    "started_before_driver"),
		.lacks_devices = json_get_flag(object, "lacks_devices"),
		.request = (enum gpu_request)get_number(object, "request",
		    GPU_REQUEST_CPU),
		.layers = get_number(object, "layers", INT32_MAX),
		.gpu_bytes = get_number(object, "gpu_bytes", INT64_MAX),
		.cpu_bytes = get_number(object, "cpu_bytes", INT64_MAX),
		.forces_layers = json_get_flag(object, "forces_layers"),
		.slots = get_number(object, "slots", INT32_MAX),
		.is_routine = json_get_flag(object, "is_routine"),
		.ends_in_nccl = json_get_flag(object, "ends_in_nccl"),
		.overflows = json_get_flag(object, "overflows") };
	setup->gpu_layers = MIN(setup->layers, get_number(object,
	    "gpu_layers", INT32_MAX));
	GET_TEXT(setup, object, text);
	GET_TEXT(setup, object, advice);
	GET_TEXT(setup, object, summary);
	GET_TEXT(setup, object, known_error);
	GET_TEXT(setup, object, quotation);
	GET_TEXT(setup, object, option);
	GET_TEXT(setup, object, visible);
}

enum gpu_request
gpu_setup_classify_layers(int64_t asked, int64_t total)
{
	if (asked == 0)
		return GPU_REQUEST_CPU;
	return asked > 0 && asked < (total > 0 ? total : ALL_LAYERS) ?
	    GPU_REQUEST_LAYERS : GPU_REQUEST_NONE;
}
