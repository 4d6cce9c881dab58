#include "core/servers/model_events.h"

#include "lib/str.h"

/* Ollama can list a model for this long after its expiry. */
#define UNLOAD_NS	(3 * NS_PER_S)
/* A model that displaces another appears within this time. */
#define NEWCOMER_NS	(5 * NS_PER_S)
/* The list of an idle server shows the effect of a step within this time. */
#define STEP_NS		(12 * NS_PER_S)

/* Check whether a model was loaded at the last sample. */
static bool
was_loaded(const struct core_services *core,
    const struct backend_status *status, const struct backend_model *model)
{
	const struct drover_model_row *row;
	char key[TABLE_IMAGE_KEY_BYTES];

	str_setf(key, sizeof(key), "%s/%s", status->name, model->name);
	row = table_image_row(&core->local_rows[DROVER_TABLE_MODEL], key);
	return row != NULL && row->state == DROVER_MODEL_STATE_LOADED;
}

static void
format_object(char *object, size_t size, const char *model)
{
	str_fmt(object, size, "model/%s", CLIP(model, 40));
}

/* Return the entry of a model, or else a free one, or NULL. */
static struct model_expiry *
find_expiry(struct model_events *events, const char *backend, const char *model)
{
	struct model_expiry *expiry = events->expiries, *unused = NULL;

	for (; expiry < events->expiries + MODEL_EXPIRIES_MAX; expiry++) {
		if (expiry->backend[0] == '\0')
			unused = expiry;
		else if (strcmp(expiry->backend, backend) == 0 &&
		    model_name_identical(expiry->model, model))
			return expiry;
	}
	return unused;
}

/*
 * An expiry in the past is no evidence by itself.  Ollama does not update it
 * while a model is busy, and reports the present time for a busy model that it
 * is about to evict or stop.
 */
static void
watch_expiry(struct model_events *events, const struct backend_status *status,
    const struct backend_model *model, int64_t now_ns)
{
	struct model_expiry *expiry = find_expiry(events, status->name,
	    model->name);
	double probes = status->value[BACKEND_METRIC_probes];

	if (expiry == NULL)
		return;
	if (model->expires_ns > now_ns) {
		str_set(expiry->backend, sizeof(expiry->backend), status->name);
		model_name_shorten(expiry->model, model->name);
		expiry->expires_ns = model->expires_ns;
	} else if (model->expires_ns != expiry->expires_ns ||
	    (probes != expiry->probes &&
	    now_ns - expiry->expires_ns > UNLOAD_NS))
		expiry->backend[0] = '\0';
	expiry->probes = probes;
	expiry->is_listed = true;
}

/* Return a model that the server has just loaded or is loading, or NULL. */
static const char *
find_newcomer(const struct core_services *core,
    const struct backend_status *status)
{
	const struct backend_model *model = status->models;

	for (size_t i = 0; i < status->model_count; i++, model++)
		if ((model->state == DROVER_MODEL_STATE_LOADED ||
		    model->state == DROVER_MODEL_STATE_LOADING) &&
		    !model->elsewhere && !was_loaded(core, status, model))
			return model->name;
	return NULL;
}

/* "newcomer" is NULL if no model has been loaded. */
static void
emit_unload(const struct core_services *core, struct pending_unload *unload,
    const char *newcomer)
{
	static const char *const texts[] = {
		[KEEP_ALIVE_UNKNOWN] = "unloaded for an unknown reason",
		[KEEP_ALIVE_RUNNING] =
		    "unloaded before its keep-alive time ended",
		[KEEP_ALIVE_ENDED] =
		    "unloaded because its keep-alive time ended" };
	char object[sizeof(unload->object)] = "";

	if (newcomer != NULL)
		format_object(object, sizeof(object), newcomer);
	if (newcomer == NULL || strcmp(object, unload->object) == 0)
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload->object,
		    "%s", texts[unload->keep_alive]);
	else
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload->object,
		    "unloaded around the time that %s was loaded", newcomer);
	unload->backend[0] = '\0';
}

/* Return the plan that is unloading a model or has just done so, or 0. */
static int64_t
find_unloading_plan(const struct core_services *core, const char *backend,
    const char *model)
{
	const struct drover_step_row *step;
	char target[TABLE_IMAGE_KEY_BYTES];

	str_setf(target, sizeof(target), "%s/%s", core->name, backend);
	TABLE_IMAGE_EACH(step, CORE_TABLE(core, STEP))
		if (strcmp(step->operation, "model.unload") == 0 &&
		    strcmp(step->target, target) == 0 &&
		    model_name_same(step->operand, model) &&
		    (step->state == DROVER_STEP_STATE_RUNNING ||
		    (step->state == DROVER_STEP_STATE_DONE &&
		    core->sample->wall_ns - step->ended < STEP_NS)))
			return step->plan;
	return 0;
}

static void
add_unload(struct model_events *events, const struct core_services *core,
    const struct backend_status *status, const struct backend_model *model)
{
	const struct model_expiry *expiry = find_expiry(events, status->name,
	    model->name);
	struct pending_unload unload = {
		.since_ns = core->sample->boottime_ns };
	int64_t plan = find_unloading_plan(core, status->name, model->name);

	str_set(unload.backend, sizeof(unload.backend), status->name);
	format_object(unload.object, sizeof(unload.object), model->name);
	if (plan != 0) {
		event_emit(core->sink, EVENT_MODEL_UNLOADED, unload.object,
		    "unloaded by plan %lld", (long long)plan);
		return;
	}
	if (expiry != NULL && expiry->backend[0] != '\0')
		unload.keep_alive = expiry->expires_ns > core->sample->wall_ns ?
		    KEEP_ALIVE_RUNNING : KEEP_ALIVE_ENDED;
	for (size_t i = 0; i < UNLOADS_PENDING_MAX; i++)
		if (events->pending[i].backend[0] == '\0') {
			events->pending[i] = unload;
			return;
		}
	emit_unload(core, &unload, find_newcomer(core, status));
}

void
model_events_emit(struct model_events *events, const struct core_services *core,
    const struct backend_status *status)
{
	const struct backend_model *models = status->models;
	const char *newcomer = find_newcomer(core, status);
	char object[sizeof(events->pending->object)];

	for (size_t i = 0; i < status->model_count; i++) {
		if (models[i].state == DROVER_MODEL_STATE_LOADED)
			watch_expiry(events, status, &models[i],
			    core->sample->wall_ns);
		else if (was_loaded(core, status, &models[i]))
			add_unload(events, core, status, &models[i]);
	}
	for (size_t i = 0; newcomer != NULL && i < UNLOADS_PENDING_MAX; i++)
		if (strcmp(events->pending[i].backend, status->name) == 0)
			emit_unload(core, &events->pending[i], newcomer);
	for (size_t i = 0; i < status->model_count; i++) {
		if (models[i].state != DROVER_MODEL_STATE_LOADED ||
		    was_loaded(core, status, &models[i]))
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
		    core->sample->boottime_ns - unload->since_ns >= NEWCOMER_NS)
			emit_unload(core, unload, NULL);
	for (size_t i = 0; i < MODEL_EXPIRIES_MAX; i++) {
		if (!events->expiries[i].is_listed)
			events->expiries[i].backend[0] = '\0';
		events->expiries[i].is_listed = false;
	}
}
