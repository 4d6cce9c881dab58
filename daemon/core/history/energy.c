#include "core/history/energy.h"

#include "core/history/usage_records.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/request_routine.h"
#include "text/request_time.h"

/*
 * A request can take this long to appear in router.seg, so each window is
 * attributed only when the next one has ended.
 */
#define WINDOW_NS	(19 * NS_PER_S / 10)
/* If at least this many finished requests are listed, some may be missing. */
#define FINISHED_MANY	250

static void
add_energy(struct energy *energy, const char *key, const char *model,
    double joules, int64_t delay_s)
{
	char id[256], shortened[MODEL_NAME_BYTES];
	size_t length = model_name_key(&model, shortened);
	json_int_t millijoules = llround(joules * 1000);
	json_int_t minute = energy->previous.to_ns / NS_PER_S / 60;
	/* Like a router's record, so that both are added to the same row. */
	bool keyed = table_image_row(CORE_TABLE(energy->core, KEY),
	    key) != NULL;

	if (energy->records == NULL) {
		energy->records = json_object();
		energy->due_ns = INT64_MAX;
	}
	str_setf(id, sizeof(id), "%lld %s\n%s", minute, key, model);
	millijoules += json_get_integer(json_object_get(energy->records, id),
	    "energy_mj");
	json_object_set_new(energy->records, id, json_pack(
	    "{s:I, s:I, s:s, s:b, s:s%, s:I}", "day", minute / 1440, "minute",
	    minute, "key", key, "keyed", keyed, "model", model, length,
	    "energy_mj", millijoules));
	energy->due_ns = MIN(energy->due_ns,
	    energy->previous.to_ns + delay_s * NS_PER_S);
}

/* Return the part of a request's model that is on this node's GPUs. */
static double
get_gpu_share(const struct core_services *core,
    const struct drover_request_row *request,
    const struct backend_status *status)
{
	const struct backend_model *model = backend_status_find(status,
	    request->model);
	const struct drover_offload_row *row;
	double percent = NAN;

	if (model != NULL && model->elsewhere)
		return 0;
	/* The model may have been unloaded since the request. */
	TABLE_IMAGE_EACH(row, &core->local_rows[DROVER_TABLE_OFFLOAD])
		if (strcmp(row->backend, status->name) == 0 &&
		    model_name_same(row->model, request->model))
			percent = isnan(row->gpu_share) ? row->gpu_share_last :
			    row->gpu_share;
	if (!isnan(percent))
		return percent / 100;
	/* A first load may still end on the CPU, and its row comes later. */
	return model == NULL || (model->state == DROVER_MODEL_STATE_LOADED &&
	    model->memory_gpu_bytes != 0);
}

/* Return the request's time on a local server in a window, by its GPU share. */
static double
get_overlap_ns(const struct core_services *core,
    const struct drover_request_row *request, struct energy_window window)
{
	int64_t ns = MIN(request_end_ns(request), window.to_ns) - MAX(
	    request->started + llround(request->wait * 1e6), window.from_ns);
	const struct backend_status *status;

	if (ns <= 0 || strcmp(core->name, request->backend_node) != 0 ||
	    request_is_routine(request))
		return 0;
	status = backends_find(core->backends, request->backend);
	return status != NULL && status->listens ?
	    (double)ns * get_gpu_share(core, request, status) : 0;
}

static void
attribute_window(struct energy *energy)
{
	const struct core_services *core = energy->core;
	const struct table_rows *rows =
	    &core->router->tables[ROUTER_TABLE_REQUEST];
	struct energy_window window = energy->previous;
	const struct drover_request_row *row;
	int64_t oldest_ns = INT64_MAX;
	double total = 0, overlap;
	size_t i, finished = 0;

	for (i = 0; (row = table_rows_at(rows, i)) != NULL; i++)
		if (row->state != DROVER_REQUEST_STATE_WAITING &&
		    row->state != DROVER_REQUEST_STATE_RUNNING &&
		    !request_is_routine(row)) {
			oldest_ns = MIN(oldest_ns, request_end_ns(row));
			finished++;
		}
	/* If the window's requests are gone, later ones stand in for them. */
	if (finished >= FINISHED_MANY && oldest_ns > window.from_ns)
		window = (struct energy_window){ oldest_ns, INT64_MAX,
		    window.joules };
	for (i = 0; (row = table_rows_at(rows, i)) != NULL; i++)
		total += get_overlap_ns(core, row, window);
	for (i = 0; (row = table_rows_at(rows, i)) != NULL; i++)
		if ((overlap = get_overlap_ns(core, row, window)) > 0)
			add_energy(energy, row->key, row->model,
			    window.joules * overlap / total, 5);
	if (total == 0)
		add_energy(energy, "(none)", "(none)", window.joules, 600);
}

static void
end_window(struct energy *energy)
{
	if (energy->previous.joules > 0)
		attribute_window(energy);
	energy->previous = energy->current;
	energy->current.from_ns = energy->current.to_ns;
	energy->current.joules = 0;
}

/* After a failure, the records are kept for the next attempt. */
static void
write_records(struct energy *energy)
{
	usage_records_write(&energy->records, &energy->file,
	    energy->core->options->state_directory, "energy");
}

static void
energy_sample(void *state)
{
	struct energy *energy = state;
	const struct core_services *core = energy->core;
	int64_t now_ns = core->sample->wall_ns;
	int64_t elapsed_ns = now_ns - energy->current.to_ns;
	/* The power is unknown across a suspend or a step of the clock. */
	bool gap = elapsed_ns < 0 || elapsed_ns > 5 * NS_PER_S +
	    (int64_t)core->config->collect.interval_ms * 1000000;

	for (size_t i = 0; !gap && i < core->gpus->count; i++)
		energy->current.joules += (double)elapsed_ns / 1e9 *
		    fmax(core->gpus->gpus[i].value[DEVICE_METRIC_power], 0);
	energy->current.to_ns = now_ns;
	if (gap || now_ns - energy->current.from_ns >= WINDOW_NS)
		end_window(energy);
	if (energy->records != NULL && (gap || now_ns >= energy->due_ns))
		write_records(energy);
}

static void
energy_finish(void *state)
{
	struct energy *energy = state;

	energy->file.last = true;
	end_window(energy);
	end_window(energy);
	if (energy->records != NULL)
		write_records(energy);
}

const struct core_module energy_module = {
	.sample = energy_sample,
	.stop = energy_finish,
};
