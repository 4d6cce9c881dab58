#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "traits.h"

#define NODES_NAMED	3
#define FITS_NAMED	4
#define UNLOADS_NAMED	2
/* A short response has no reliable speed, and smaller changes are noise. */
#define TIMED_TOKENS	20
#define SLOWDOWN_FACTOR	1.5
/* An event names a model by this many bytes. */
#define EVENT_NAME_BYTES 40
#define SHORT_NAME(name) served_format_name(name, (char[MODEL_NAME_BYTES]){""})

static const char *const cpu_reasons[] = {
	[DROVER_CPU_REASON_NONE] = "the reason is not known",
#define REASON(context, NAME, value, word, FAULT, help)	[value] = help,
	DROVER_CPU_REASONS(REASON, 0)
#undef REASON
};

const char *
served_format_name(const char *name, char text[MODEL_NAME_BYTES])
{
	model_name_shorten(text, name);
	if (str_has_suffix(text, ":latest"))
		*strrchr(text, ':') = '\0';
	return text;
}

static double
find_top_speed(const struct ui_data *data, const struct model_summary *served,
    const struct drover_offload_row *replica)
{
	double speed = NAN;

	ROW_EACH(row, data, request)
		if (row->state == DROVER_REQUEST_STATE_DONE && row->early &&
		    row->tokens >= TIMED_TOKENS &&
		    strcmp(row->backend_node, replica->node) == 0 &&
		    strcmp(row->backend, replica->backend) == 0 &&
		    serving_find(&data->serving, row->model) == served)
			speed = fmax(speed, request_speed(row));
	return speed;
}

bool
model_describe_slowdown(const struct ui_data *data,
    const struct model_summary *served, const char *node,
    char text[HURDLE_BYTES])
{
	if (served == NULL)
		return false;
	ROW_EACH(row, data, offload) {
		double top;

		if (!(row->gpu_share < 100 && row->speed > 0) ||
		    (node != NULL && strcmp(row->node, node) != 0) ||
		    serving_find(&data->serving, row->model) != served)
			continue;
		top = find_top_speed(data, served, row);
		if (!(top >= SLOWDOWN_FACTOR * row->speed))
			continue;
		str_fmt(text, HURDLE_BYTES, "%s tok/s on %s, where earlier "
		    "requests had up to %s", FORMAT_SHORT(row->speed,
		    UNIT_per_s), row->node, FORMAT_SHORT(top, UNIT_per_s));
		return true;
	}
	return false;
}

/* Add the replicas on the CPU, either of the selected model or of others. */
static void
add_on_cpu(const struct ui_data *data, const struct model_summary *selected,
    bool of_selected, struct hurdles *notes)
{
	ROW_EACH(row, data, offload) {
		struct gpu_use use = serving_gpu_use(data, row->model,
		    row->node, row->backend);
		const char *reason = cpu_reasons[use.reason <
		    ARRAY_SIZE(cpu_reasons) ? use.reason : 0];
		const struct model_summary *served = serving_find(
		    &data->serving, row->model);
		char replica[128] = "";

		if (!(use.share < 100) ||
		    use.reason == DROVER_CPU_REASON_NO_GPU ||
		    of_selected != (served == selected))
			continue;
		if (served != NULL && served->residence.count > 1)
			str_fmt(replica, sizeof(replica),
			    " in %s (1 of %d replicas)", row->backend,
			    served->residence.count);
		hurdles_add(notes, use.is_unwanted ? ROLE_WARNING : ROLE_TEXT,
		    GLYPH_WARNING, "%s on %s runs %s on the CPU%s%s: %s",
		    SHORT_NAME(row->model), row->node,
		    FORMAT_SHORT(100 - use.share, UNIT_percent), replica,
		    use.is_intended ? ", as intended" : "",
		    row->cpu_detail[0] != '\0' ? row->cpu_detail : reason);
	}
}

void
model_notes_add_cpu(const struct ui_data *data, struct hurdles *notes)
{
	add_on_cpu(data, NULL, false, notes);
}

static bool
is_about(const struct drover_event *event, const struct model_summary *served)
{
	char object[sizeof(event->object)];

	if (served == NULL)
		return false;
	str_fmt(object, sizeof(object), "model/%s",
	    CLIP(served->name, EVENT_NAME_BYTES));
	return strcmp(event->object, object) == 0;
}

/* Return true if a later event concerns the same model on the same node. */
static bool
is_superseded(const struct ui_data *data, uint64_t index)
{
	const struct drover_event *event = &data_event(data, index)->event;

	while (index-- > 0) {
		const struct drover_event *later =
		    &data_event(data, index)->event;

		if (strcmp(later->object, event->object) == 0 &&
		    strcmp(later->node, event->node) == 0)
			return true;
	}
	return false;
}

/* Add the latest unloadings, either of the selected model or of the others. */
static void
add_unloads(const struct ui_data *data, const struct model_summary *selected,
    bool of_selected, struct hurdles *notes)
{
	int end = notes->count + UNLOADS_NAMED;

	for (uint64_t i = 0; i < data_events(data) && notes->count < end; i++) {
		const struct drover_event *event = &data_event(data, i)->event;
		const char *slash = strchr(event->object, '/');

		if (slash != NULL &&
		    strcmp(event->kind, "model.unloaded") == 0 &&
		    is_about(event, selected) == of_selected &&
		    !is_superseded(data, i))
			hurdles_add(notes, ROLE_TEXT, GLYPH_IDLE,
			    "%s on %s at %s: %s", SHORT_NAME(slash + 1),
			    event->node, FORMAT_MOMENT(event->time_ns,
			    data->now_ns), event->text);
	}
}

/* Return the event by which a fault's model was last unloaded, or NULL. */
static const struct drover_event *
find_unloading(const struct ui_data *data, const struct drover_fault_row *fault)
{
	const struct model_summary *served = serving_find(&data->serving,
	    fault->device);

	for (uint64_t i = 0; i < data_events(data); i++) {
		const struct drover_event *event = &data_event(data, i)->event;

		if (event->time_ns <= fault->since && is_about(event, served) &&
		    strcmp(event->node, fault->node) == 0)
			return strcmp(event->kind, "model.unloaded") == 0 ?
			    event : NULL;
	}
	return NULL;
}

void
model_notes_explain_fault(struct fault_details *details,
    const struct ui_data *data, const struct drover_fault_row *fault)
{
	const struct drover_event *unloading;

	fault_text_details(details, fault);
	if (fault->explanation[0] == '\0' &&
	    traits_class_has(fault->class, CLASS_WANTS_MODEL) &&
	    (unloading = find_unloading(data, fault)) != NULL)
		str_fmt(details->cause, sizeof(details->cause),
		    "at %s, it was %s",
		    FORMAT_MOMENT(unloading->time_ns, data->now_ns),
		    unloading->text);
}

static void
add_outages(const struct ui_data *data, struct hurdles *notes)
{
	char cause[HURDLE_BYTES];

	for (uint32_t i = 0; i < data->serving.count; i++) {
		const struct model_summary *served = &data->serving.models[i];
		const struct drover_model_row *replica = served_broken(served,
		    data);

		if (replica == NULL || !served_is_unavailable(served))
			continue;
		serving_explain(data, replica, cause, sizeof(cause));
		hurdles_add(notes, ROLE_MAJOR, GLYPH_BAD, "%s %s: %s",
		    SHORT_NAME(served->name), served_outage_phrase(served),
		    cause);
	}
}

static void
add_fits(const struct ui_data *data, const struct model_summary *served,
    struct hurdles *notes)
{
	int end = notes->count + NODES_NAMED;
	struct model_fit fit;

	if (served == NULL || served->residence.is_loaded)
		return;
	ROW_EACH(row, data, model) {
		if (notes->count == end ||
		    serving_replica(data, row) != REPLICA_STORED ||
		    serving_find(&data->serving, row->name) != served)
			continue;
		serving_fit(data, row, &fit);
		if (fit.text[0] != '\0')
			hurdles_add(notes, ROLE_TEXT, GLYPH_ARROW, "%s: %s",
			    SHORT_NAME(row->name), fit.text);
	}
}

const char *
model_fit_phrase(unsigned int verdict)
{
	static const char *const verdicts[] = {
		[FIT_UNKNOWN] = "",
		[FIT_YES] = "should fit",
		[FIT_CROWDED] = "should fit, but may hit the model limit",
		[FIT_EVICTS] = "should fit by evicting others",
		[FIT_TIGHT] = "may or may not fit",
		[FIT_PARTLY] = "would probably run partly on the CPU",
		[FIT_NO] = "is unlikely to fit",
		[FIT_NO_DISK] = "lacks disk space",
	};

	return verdicts[verdict];
}

/* Give the verdicts on the first other models that are not loaded anywhere. */
static void
add_fit_summary(const struct ui_data *data,
    const struct model_summary *selected, struct hurdles *notes)
{
	const struct model_summary *served;
	char text[HURDLE_BYTES] = "";
	struct model_fit fit;
	int count = 0;

	ROW_EACH(row, data, model) {
		served = serving_find(&data->serving, row->name);
		if (served == NULL || served == selected ||
		    served->residence.is_loaded ||
		    serving_replica(data, row) != REPLICA_STORED ||
		    count++ >= FITS_NAMED)
			continue;
		serving_fit(data, row, &fit);
		if (fit.verdict != FIT_UNKNOWN)
			str_add(text, sizeof(text), "%s%s on %s %s",
			    text[0] != '\0' ? "; " : "", SHORT_NAME(row->name),
			    row->node, model_fit_phrase(fit.verdict));
	}
	if (text[0] != '\0')
		hurdles_add(notes, ROLE_TEXT, GLYPH_ARROW, "%s%s", text,
		    count > FITS_NAMED ? "; select another to check it" : "");
}

static void
add_free_space(const struct ui_data *data, const struct drover_node_row *node,
    struct hurdles *notes)
{
	char gpus[64] = "", disk[64] = "";
	double free_bytes = NAN;

	/* The list is full, so count the note without building its text. */
	if (notes->count >= HURDLES_MOST) {
		notes->count++;
		return;
	}
	ROW_EACH(gpu, data, device)
		if (gpu->kind == DROVER_DEVICE_KIND_GPU &&
		    strcmp(gpu->node, node->name) == 0)
			free_bytes = metric_plus(free_bytes, gpu->free);
	if (!isnan(free_bytes))
		str_fmt(gpus, sizeof(gpus), "%s of GPU memory, ",
		    FORMAT_SHORT(free_bytes, UNIT_bytes));
	if (!isnan(node->store_free))
		str_fmt(disk, sizeof(disk), ", %s of disk",
		    FORMAT_SHORT(node->store_free, UNIT_bytes));
	hurdles_add(notes, ROLE_DIM, GLYPH_INFO,
	    "free on %s: %s%s of main memory%s", node->name, gpus,
	    FORMAT_SHORT(node->memory_available, UNIT_bytes), disk);
}

void
model_notes_find(const struct ui_data *data,
    const struct model_summary *selected, struct hurdles *notes)
{
	char speed[HURDLE_BYTES];

	notes->count = 0;
	add_on_cpu(data, selected, true, notes);
	if (model_describe_slowdown(data, selected, NULL, speed))
		hurdles_add(notes, ROLE_TEXT, GLYPH_INFO, "%s: %s",
		    SHORT_NAME(selected->name), speed);
	add_unloads(data, selected, true, notes);
	add_fits(data, selected, notes);
	add_outages(data, notes);
	add_on_cpu(data, selected, false, notes);
	hurdles_add_routes(data, false, notes);
	hurdles_add_routes(data, true, notes);
	add_unloads(data, selected, false, notes);
	add_fit_summary(data, selected, notes);
	ROW_EACH(node, data, node)
		if (node_health_is_up(node) && node->backends > 0 &&
		    !node->agentless)
			add_free_space(data, node, notes);
}
