#include "core/history/energy.h"

#include "core/history/usage_records.h"
#include "core/sample/direct_rows.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/client_name.h"
#include "text/request_routine.h"
#include "text/request_time.h"

/* A request's record can arrive this long after its end. */
#define RECORD_LAG_NS	(8 * NS_PER_S)
/* A driver averages the power, so its readings lag by up to this time. */
#define READING_LAG_NS	(5 * NS_PER_S / 2)
/* A desktop keeps a GPU busy for up to this share of the time. */
#define IDLE_PERCENT	10
/* If the router lists this many new requests, some may be missing. */
#define FINISHED_MANY	250
/* A console that keeps reading causes one write in this time. */
#define FLUSH_NS	(60 * NS_PER_S)

/* A record's ID consists of its key and its model. */
#define NO_REQUEST(name)						\
	"(none)" CLIENT_SEPARATOR CLIENT_NAMED name "\n(none)"
#define IDLE		NO_REQUEST("(idle)")
#define OTHER_PROGRAMS	NO_REQUEST("(other programs)")
#define UNATTRIBUTED	NO_REQUEST("(unattributed)")

/* Like a router's record, so that both are added to the same row. */
static bool
is_keyed(const struct energy *energy, const char *key)
{
	return table_image_row(CORE_TABLE(energy->core, KEY), key) != NULL;
}

static void
add_usage(struct energy *energy, const char *id, int64_t at_ns, double joules,
    double gpu_ns)
{
	json_int_t minute = at_ns / NS_PER_S / 60;
	size_t length = strcspn(id, "\n");
	char name[320], key[CLIENT_NAME_BYTES];
	const json_t *old;

	if (!(joules > 0 || gpu_ns > 0))
		return;
	if (energy->records == NULL) {
		energy->records = json_object();
		energy->due_ns = INT64_MAX;
	}
	str_setf(key, sizeof(key), "%.*s", (int)length, id);
	str_setf(name, sizeof(name), "%lld %s", minute, id);
	old = json_object_get(energy->records, name);
	json_object_set_new(energy->records, name, json_pack(
	    "{s:I, s:I, s:s, s:b, s:s, s:I, s:I}", "day", minute / 1440,
	    "minute", minute, "key", key, "keyed", is_keyed(energy, key),
	    "model", id + length + 1, "energy_mj",
	    llround(joules * 1000) + json_get_integer(old, "energy_mj"),
	    "gpu_ms",
	    llround(gpu_ns / NS_PER_MS) + json_get_integer(old, "gpu_ms")));
	/* An idle machine should seldom write to its disk. */
	energy->due_ns = MIN(energy->due_ns, energy->sampled_ns +
	    (gpu_ns > 0 ? 3 : 600) * NS_PER_S);
}

/*
 * Return the part of a model that is on this node's GPUs, or NaN.  For an
 * unknown model, that is the largest part among the backend's models.
 */
static double
get_gpu_share(const struct core_services *core,
    const struct backend_status *status, const char *name)
{
	const struct backend_model *model = backend_status_find(status, name);
	bool is_unknown = strcmp(name, COUNTS_UNKNOWN_MODEL) == 0;
	const struct drover_offload_row *row;
	double percent = NAN;

	if (model != NULL && model->elsewhere)
		return 0;
	/* The model may have been unloaded since the request. */
	TABLE_IMAGE_EACH(row, &core->local_rows[DROVER_TABLE_OFFLOAD])
		if (strcmp(row->backend, status->name) == 0 &&
		    (is_unknown || model_name_same(row->model, name)))
			percent = fmax(percent, isnan(row->gpu_share) &&
			    !is_unknown ? row->gpu_share_last : row->gpu_share);
	if (!isnan(percent) || model == NULL)
		return percent / 100;
	/* A first load may still end on the CPU, and its row comes later. */
	if (model->state != DROVER_MODEL_STATE_LOADED)
		return 0;
	return model->memory_gpu_bytes >= 0 ? model->memory_gpu_bytes > 0 : NAN;
}

static void
add_overlap(struct energy_window *window, const char *id, int64_t from_ns,
    int64_t to_ns, double share)
{
	int64_t length_ns = window->to_ns - window->from_ns;

	from_ns = MAX(from_ns, window->from_ns) - window->from_ns;
	to_ns = MIN(to_ns, window->to_ns) - window->from_ns;
	/* A model that may be on the CPU has not used an idle GPU. */
	if (to_ns <= from_ns || (isnan(share) && !window->is_busy))
		return;
	if (window->weights == NULL)
		window->weights = json_object();
	json_object_set_new(window->weights, id, json_real(
	    json_number_value(json_object_get(window->weights, id)) +
	    (double)(to_ns - from_ns) * fmin(share, 1)));
	window->request_ns += (double)(to_ns - from_ns);
	window->covered |= UINT64_MAX << (from_ns * 64 / length_ns) &
	    UINT64_MAX >> (63 - (to_ns - 1) * 64 / length_ns);
}

static const struct backend_status *
find_server(const struct core_services *core,
    const struct drover_request_row *row)
{
	const struct backend_status *status = backends_find(core->backends,
	    row->backend);

	return status != NULL && status->listens &&
	    strcmp(core->name, row->backend_node) == 0 &&
	    row->state != DROVER_REQUEST_STATE_REFUSED &&
	    !request_is_routine(row) ? status : NULL;
}

/* Add a request to the first "count" windows, from start_ns at the latest. */
static void
add_request(struct energy *energy, const struct drover_request_row *row,
    size_t count, int64_t start_ns)
{
	const struct backend_status *status = find_server(energy->core, row);
	char id[256], client[CLIENT_NAME_BYTES], shortened[MODEL_NAME_BYTES];
	/* The phases exclude a wait inside the server too. */
	double ms = fmin(fmax(row->duration, 0) - fmax(row->wait, 0),
	    fmax(row->load_time, 0) + row->prompt_time + row->generation_time);
	int64_t end_ns = request_end_ns(row);
	const char *model = row->model;
	size_t length = model_name_key(&model, shortened);
	double share;

	if (status == NULL ||
	    (share = get_gpu_share(energy->core, status, row->model)) <= 0)
		return;
	start_ns = MIN(start_ns, end_ns - llround(fmin(fmax(ms, 0),
	    REQUEST_DURATION_MS_MAX) * NS_PER_MS));
	str_setf(id, sizeof(id), "%s\n%.*s", client_identify(client, row->key,
	    is_keyed(energy, row->key) ? "" : row->program), (int)length,
	    model);
	while (count-- > 0 && energy->windows[count].to_ns > start_ns)
		add_overlap(&energy->windows[count], id, start_ns, end_ns,
		    share);
}

static bool
is_running(const struct drover_request_row *row)
{
	return row->state == DROVER_REQUEST_STATE_WAITING ||
	    row->state == DROVER_REQUEST_STATE_RUNNING;
}

/* The router lists a finished request until newer ones displace it. */
static void
add_routed(struct energy *energy)
{
	const struct drover_request_row *row, *fresh[ENERGY_FINISHED_MAX];
	int64_t finished[ENERGY_FINISHED_MAX] = { 0 };
	size_t count = 0, fresh_count = 0, at;

	ROUTER_READER_EACH(row, energy->core->router, REQUEST) {
		if (is_running(row) || count == ENERGY_FINISHED_MAX ||
		    request_end_ns(row) <= energy->windows[0].from_ns)
			continue;
		finished[count++] = row->started;
		for (at = 0; at < ENERGY_FINISHED_MAX &&
		    energy->finished[at] != row->started; at++)
			continue;
		if (at == ENERGY_FINISHED_MAX)
			fresh[fresh_count++] = row;
	}
	if (count > 0)
		memcpy(energy->finished, finished, sizeof(finished));
	/* The listed requests stand in for those of the last second. */
	for (size_t i = 0; i < fresh_count; i++)
		add_request(energy, fresh[i], energy->count,
		    fresh_count < FINISHED_MANY ? INT64_MAX :
		    request_end_ns(fresh[i]) - NS_PER_S);
}

static void
add_direct(struct energy *energy, const struct backend_status *status,
    const struct request_report *record)
{
	struct drover_request_row row;

	/* The tasks of a pooled request are reported by themselves. */
	if (record->stage != REQUEST_ENDED || record->is_pooled)
		return;
	direct_rows_describe_ended(energy->core->router->direct, &row,
	    status->name, record);
	add_request(energy, &row, energy->count, INT64_MAX);
}

static void
share_usage(struct energy *energy, json_t *weights, int64_t at_ns,
    double joules, double gpu_ns)
{
	double total = 0, share;
	const char *id;
	json_t *weight;

	json_object_foreach(weights, id, weight)
		total += json_number_value(weight);
	json_object_foreach(weights, id, weight) {
		share = json_number_value(weight) / total;
		add_usage(energy, id, at_ns, joules * share, gpu_ns * share);
	}
}

static double
get_watts(const struct energy_window *window)
{
	return window->joules * NS_PER_S /
	    (double)(window->to_ns - window->from_ns);
}

/*
 * A brief request must not get the late readings of a longer one.  Whatever it
 * cannot have drawn in its own time goes to the busiest of the recent windows.
 */
static void
attribute_oldest(struct energy *energy)
{
	struct energy_window *window = energy->windows;
	struct energy_window *busiest = &energy->busiest;
	double length_ns = (double)(window->to_ns - window->from_ns);
	double used_ns, idle, own;
	const struct drover_request_row *row;

	ROUTER_ROWS_EACH_REQUEST(row, energy->core->router)
		if (row->state == DROVER_REQUEST_STATE_RUNNING)
			add_request(energy, row, 1, INT64_MAX);
	if (window->weights != NULL) {
		energy->used_ns = window->to_ns;
		if (busiest->weights == NULL ||
		    window->request_ns >= busiest->request_ns ||
		    window->to_ns - busiest->to_ns >= READING_LAG_NS) {
			json_decref(busiest->weights);
			*busiest = *window;
			json_incref(busiest->weights);
		}
	}
	if (!window->is_busy)
		energy->idle_watts = get_watts(window);
	used_ns = fmin(window->request_ns,
	    __builtin_popcountll(window->covered) * length_ns / 64);
	idle = fmin(window->joules,
	    energy->idle_watts * (length_ns - used_ns) / NS_PER_S);
	if (busiest->weights == NULL ||
	    window->to_ns - energy->used_ns >= READING_LAG_NS) {
		add_usage(energy, window->rest, window->to_ns, window->joules,
		    0);
	} else {
		own = fmin(window->joules - idle, used_ns / NS_PER_S *
		    fmax(get_watts(window), get_watts(busiest)));
		add_usage(energy, IDLE, window->to_ns, idle, 0);
		share_usage(energy, window->weights, window->to_ns, own,
		    used_ns);
		share_usage(energy, busiest->weights, window->to_ns,
		    window->joules - idle - own, 0);
	}
	json_decref(window->weights);
	memmove(window, window + 1, --energy->count * sizeof(*window));
}

/* Without a list of the servers' processes, they may be on any GPU. */
static void
measure_gpu(struct energy *energy, struct energy_window *window,
    const struct sample_device *gpu, bool has_requests)
{
	double joules = fmax(gpu->value[DEVICE_METRIC_power], 0) *
	    (double)(window->to_ns - window->from_ns) / NS_PER_S;
	double busy = gpu->value[DEVICE_METRIC_busy], load = 0, foreign;
	bool is_listed = false, has_server = false, has_others = false;
	const struct drover_gpu_process_row *row;
	const char *rest = IDLE;

	for (size_t i = 0; (row = table_rows_at(&energy->core->gpus->processes,
	    i)) != NULL; i++) {
		is_listed |= row->backend[0] != '\0';
		if (strcmp(row->gpu, gpu->name) != 0)
			continue;
		has_server |= row->backend[0] != '\0';
		has_others |= row->backend[0] == '\0' && row->busy != 0;
		load += row->backend[0] == '\0' ? fmax(row->busy, 0) : 0;
	}
	if (busy > IDLE_PERCENT || (isnan(busy) && joules > 0))
		rest = has_others && !(has_server && has_requests) ?
		    OTHER_PROGRAMS : UNATTRIBUTED;
	if (is_listed && !has_server) {
		add_usage(energy, rest, window->to_ns, joules, 0);
		return;
	}
	foreign = has_server && busy > IDLE_PERCENT ?
	    joules * fmin(load / busy, 1) : 0;
	add_usage(energy, OTHER_PROGRAMS, window->to_ns, foreign, 0);
	window->joules += joules - foreign;
	if (strcmp(rest, IDLE) != 0) {
		window->is_busy = true;
		window->rest = rest;
	}
}

/* A log shows a request's client and phases only at its end. */
static void
hold_windows(struct energy *energy, double in_flight)
{
	const struct drover_request_row *row;
	int64_t oldest_ns = INT64_MAX;

	ROUTER_ROWS_EACH_REQUEST(row, energy->core->router)
		if (row->state == DROVER_REQUEST_STATE_RUNNING &&
		    find_server(energy->core, row) != NULL) {
			oldest_ns = MIN(oldest_ns, row->started);
			in_flight--;
		}
	if (in_flight <= 0)
		energy->listed_ns = energy->sampled_ns;
	for (size_t i = 0; i < energy->count; i++)
		if (energy->windows[i].to_ns >= MIN(oldest_ns,
		    energy->listed_ns))
			energy->windows[i].held_ns = energy->sampled_ns;
}

static void
add_window(struct energy *energy, int64_t from_ns)
{
	const struct core_services *core = energy->core;
	const struct backend_status *status = core->backends->statuses;
	struct energy_window *window = &energy->windows[energy->count++];
	const struct request_report *record;
	double in_flight = 0;

	*window = (struct energy_window){ .from_ns = from_ns,
		.to_ns = energy->sampled_ns, .rest = IDLE };
	for (size_t i = 0; i < core->backends->published; i++)
		if (status[i].listens)
			in_flight += fmax(
			    status[i].value[BACKEND_METRIC_in_flight], 0);
	for (size_t i = 0; i < core->gpus->count; i++)
		measure_gpu(energy, window, &core->gpus->gpus[i],
		    in_flight > 0);
	add_routed(energy);
	for (size_t i = 0; i < core->backends->published; i++, status++) {
		RECORD_EACH_ENDED(record, status)
			add_direct(energy, status, record);
		RECORD_EACH_TASK(record, status)
			add_direct(energy, status, record);
	}
	hold_windows(energy, in_flight);
}

/* After a failure, the records are kept for the next attempt. */
static void
write_records(struct energy *energy)
{
	if (energy->records != NULL)
		usage_records_write(&energy->records, &energy->file,
		    energy->core->options->state_directory, "energy");
}

bool
energy_flush(struct energy *energy)
{
	if (energy->records == NULL ||
	    llabs(energy->sampled_ns - energy->flushed_ns) < FLUSH_NS)
		return false;
	energy->flushed_ns = energy->sampled_ns;
	write_records(energy);
	return true;
}

static void
attribute_all(struct energy *energy)
{
	while (energy->count > 0)
		attribute_oldest(energy);
	json_decref(energy->busiest.weights);
	energy->busiest.weights = NULL;
	write_records(energy);
}

static void
energy_sample(void *state)
{
	struct energy *energy = state;
	const struct core_services *core = energy->core;
	int64_t now_ns = core->sample->wall_ns, from_ns = energy->sampled_ns;

	energy->sampled_ns = now_ns;
	/* The power is unknown across a suspend or a step of the clock. */
	if (now_ns <= from_ns || now_ns - from_ns > 5 * NS_PER_S +
	    ((int64_t)core->config->collect.interval_ms +
	    pace_get_skipped_ms()) * NS_PER_MS) {
		energy->listed_ns = now_ns;
		attribute_all(energy);
	} else if (core->gpus->count > 0) {
		add_window(energy, from_ns);
	}
	while (energy->count == ENERGY_WINDOWS || (energy->count > 0 &&
	    now_ns - energy->windows[0].held_ns > RECORD_LAG_NS))
		attribute_oldest(energy);
	/* The node can be idle before its last request has been attributed. */
	if (now_ns >= energy->due_ns &&
	    (now_ns - energy->used_ns < FLUSH_NS || !pace_defers_writes()))
		write_records(energy);
}

static void
energy_finish(void *state)
{
	struct energy *energy = state;

	energy->file.last = true;
	attribute_all(energy);
}

const struct core_module energy_module = {
	.sample = energy_sample,
	.stop = energy_finish,
};
