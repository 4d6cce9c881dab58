#include "core/servers/model_events.h"

#include "core/diagnose/backlog_view.h"
#include "core/sample/run_time.h"
#include "lib/str.h"
#include "replica/model_name.h"

/* A server's list of loaded models can lag behind a request by this time. */
#define LAG_NS	(3 * NS_PER_S)
/* The model that displaces another appears within this time. */
#define EXPLAIN_NS (5 * NS_PER_S)

/* Return the model's row if it was loaded at the last sample, or NULL. */
static const struct drover_model_row *
find_loaded_row(const struct core_services *core,
    const struct backend_status *status, const struct backend_model *model)
{
	const struct drover_model_row *row;
	char key[TABLE_IMAGE_KEY_BYTES];

	str_setf(key, sizeof(key), "%s/%s", status->name, model->name);
	row = table_image_row(&core->local_rows[DROVER_TABLE_MODEL], key);
	return row != NULL && row->state == DROVER_MODEL_STATE_LOADED ? row :
	    NULL;
}

static bool
is_requested(const struct core_services *core,
    const struct backend_status *status, const struct backend_model *model)
{
	const struct drover_request_row *row;

	ROUTER_READER_EACH(row, core->router, REQUEST)
		if (core->sample->wall_ns - run_time_end_ns(row) < LAG_NS &&
		    row->status < 400 &&
		    backlog_view_is_on(row, core->name, status) &&
		    model_name_same(row->model, model->name))
			return true;
	return false;
}

static void
format_object(char *object, size_t size, const char *model)
{
	str_fmt(object, size, "model/%s", CLIP(model, 40));
}

/* Return a model that the server has just loaded or is about to, or NULL. */
static const char *
find_newcomer(const struct core_services *core,
    const struct backend_status *status, const struct pending_unload *unload)
{
	const struct backend_model *model = status->models;
	const char *requested = NULL;
	char object[sizeof(unload->object)];

	for (size_t i = 0; i < status->model_count; i++, model++) {
		if (model->elsewhere ||
		    find_loaded_row(core, status, model) != NULL)
			continue;
		if (model->state == DROVER_MODEL_STATE_LOADED ||
		    model->state == DROVER_MODEL_STATE_LOADING)
			return model->name;
		/* The unloaded model has recent requests of its own. */
		format_object(object, sizeof(object), model->name);
		if (requested == NULL && strcmp(object, unload->object) != 0 &&
		    is_requested(core, status, model))
			requested = model->name;
	}
	return requested;
}

/*
 * Servers do not report why they unload a model, so infer the reason from the
 * next model that is loaded.  "newcomer" is NULL if there is none.
 */
static void
emit_unload(const struct core_services *core, struct pending_unload *unload,
    const char *newcomer)
{
	char object[sizeof(unload->object)] = "";

	if (newcomer != NULL)
		format_object(object, sizeof(object), newcomer);
	if (newcomer == NULL || strcmp(object, unload->object) == 0)
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload->object,
		    "unloaded on request, for another load, or because its "
		    "process exited");
	else
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload->object,
		    "unloaded, probably to make room for %s", newcomer);
	unload->backend[0] = '\0';
}

static void
add_unload(struct model_events *events, const struct core_services *core,
    const struct backend_status *status, const struct drover_model_row *before)
{
	struct pending_unload unload = {
		.since_ns = core->sample->boottime_ns };

	str_set(unload.backend, sizeof(unload.backend), status->name);
	format_object(unload.object, sizeof(unload.object), before->name);
	/* Ollama also lists a model as expired while it is being evicted. */
	if (before->expires != 0 && before->expires <= core->sample->wall_ns &&
	    find_newcomer(core, status, &unload) == NULL) {
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload.object,
		    "unloaded because its keep-alive time ended");
		return;
	}
	for (size_t i = 0; i < UNLOADS_PENDING_MAX; i++)
		if (events->pending[i].backend[0] == '\0') {
			events->pending[i] = unload;
			return;
		}
	emit_unload(core, &unload, NULL);
}

static void
explain_unloads(struct model_events *events, const struct core_services *core,
    const struct backend_status *status)
{
	const char *newcomer;

	for (size_t i = 0; i < UNLOADS_PENDING_MAX; i++)
		if (strcmp(events->pending[i].backend, status->name) == 0 &&
		    (newcomer = find_newcomer(core, status,
		    &events->pending[i])) != NULL)
			emit_unload(core, &events->pending[i], newcomer);
}

void
model_events_emit(struct model_events *events, const struct core_services *core,
    const struct backend_status *status)
{
	const struct backend_model *models = status->models;
	const struct drover_model_row *before;
	char object[sizeof(events->pending->object)];

	for (size_t i = 0; i < status->model_count; i++)
		if (models[i].state != DROVER_MODEL_STATE_LOADED && (before =
		    find_loaded_row(core, status, &models[i])) != NULL)
			add_unload(events, core, status, before);
	explain_unloads(events, core, status);
	for (size_t i = 0; i < status->model_count; i++) {
		if (models[i].state != DROVER_MODEL_STATE_LOADED ||
		    find_loaded_row(core, status, &models[i]) != NULL)
			continue;
		format_object(object, sizeof(object), models[i].name);
		event_emit(core->sink, EVENT_MODEL_LOADED, object, "loaded");
	}
}

void
model_events_flush(struct model_events *events,
    const struct core_services *core)
{
	struct pending_unload *unload = events->pending;

	for (; unload < events->pending + UNLOADS_PENDING_MAX; unload++)
		if (unload->backend[0] != '\0' &&
		    core->sample->boottime_ns - unload->since_ns >= EXPLAIN_NS)
			emit_unload(core, unload, NULL);
}
