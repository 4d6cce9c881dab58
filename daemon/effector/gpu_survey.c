#include "effector/gpu_survey.h"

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
gpu_survey_to_json(const struct gpu_survey *survey)
{
	return json_pack("{s:i, s:i, s:b, s:b, s:b, s:o, s:o, s:i, s:o, s:o, "
	    "s:I, s:I, s:I, s:I, s:b, s:b, s:I, s:b, s:b, s:o, s:o, s:o}",
	    "presence", (int)survey->presence,
	    "kind", (int)survey->problem,
	    "restart_may_help", survey->restart_may_help,
	    "started_before_driver", survey->started_before_driver,
	    "lacks_devices", survey->lacks_devices,
	    "text", make_text(survey->text),
	    "advice", make_text(survey->advice),
	    "request", (int)survey->request,
	    "option", make_text(survey->option),
	    "visible", make_text(survey->visible),
	    "layers", (json_int_t)survey->layers,
	    "gpu_layers", (json_int_t)survey->gpu_layers,
	    "gpu_bytes", (json_int_t)survey->gpu_bytes,
	    "cpu_bytes", (json_int_t)survey->cpu_bytes,
	    "overflows", survey->overflows,
	    "forces_layers", survey->forces_layers,
	    "slots", (json_int_t)survey->slots,
	    "is_routine", survey->is_routine,
	    "ends_in_nccl", survey->ends_in_nccl,
	    "summary", make_text(survey->summary),
	    "known_error", make_text(survey->known_error),
	    "quotation", make_text(survey->quotation));
}

static int64_t
get_number(const json_t *object, const char *member, int64_t limit)
{
	int64_t number = json_get_integer(object, member);

	return number >= 0 && number <= limit ? number : 0;
}

#define GET_TEXT(survey, object, member)				\
	text_clean((survey)->member, sizeof((survey)->member),		\
	    json_get_text(object, #member))

void
gpu_survey_from_json(struct gpu_survey *survey, const json_t *object)
{
	*survey = (struct gpu_survey){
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
	survey->gpu_layers = MIN(survey->layers, get_number(object,
	    "gpu_layers", INT32_MAX));
	GET_TEXT(survey, object, text);
	GET_TEXT(survey, object, advice);
	GET_TEXT(survey, object, summary);
	GET_TEXT(survey, object, known_error);
	GET_TEXT(survey, object, quotation);
	GET_TEXT(survey, object, option);
	GET_TEXT(survey, object, visible);
}

enum gpu_request
gpu_survey_classify_layers(int64_t asked, int64_t total)
{
	if (asked == 0)
		return GPU_REQUEST_CPU;
	return asked > 0 && asked < (total > 0 ? total : ALL_LAYERS) ?
	    GPU_REQUEST_LAYERS : GPU_REQUEST_NONE;
}
