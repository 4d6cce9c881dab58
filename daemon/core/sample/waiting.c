#include "core/sample/backends.h"
#include "lib/str.h"

#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/request_time.h"

/*
 * Minimum wait that counts.  Many short requests, such as refused ones, must
 * not add up to a long wait.
 */
#define WAITING_MS		1000
/*
 * How long a newly listed model may still be loading.  Ollama lists a model as
 * loaded before it has finished loading it.
 */
#define COLD_NS			INT64_C(600000000000)
/* A poll shows a newly loaded model at most this long after its response. */
#define POLL_LAG_NS		INT64_C(4000000000)
/* The router may record output just after the sample's time was read. */
#define SAMPLE_LAG_NS		INT64_C(1000000000)
/* An unused model disappears from the polls this soon after its expiry. */
#define UNLOAD_NS		INT64_C(20000000000)

/* A client that gives up after this long has not merely changed its mind. */
#define UNANSWERED_MS		10000

/* The requests on one route. */
struct requests {
	unsigned int	count;
	double		tokens;		/* tokens sent to clients so far */
	/* Length of the longest prompt not yet processed. */
	double		prompt_tokens;
	double		held_s;		/* see struct hang_task */
	double		silent_s;
	int64_t		output_ns;
	bool		has_stream;	/* see struct hang_task */
};

static bool
is_on_route(const struct drover_request_row *request,
    const struct drover_route_row *route)
{
	return strcmp(request->backend, route->backend) == 0 &&
	    strcmp(request->backend_node, route->node) == 0 &&
	    model_name_same(request->model, route->model);
}

/* Ignore times from before the clock was set back, as they always seem new. */
static void
add_output(struct requests *requests, int64_t output_ns, int64_t now_ns)
{
	if (output_ns <= now_ns + SAMPLE_LAG_NS)
		requests->output_ns = MAX(requests->output_ns, output_ns);
}

static void
add_request(const struct drover_request_row *request, int64_t now_ns,
    struct requests *requests)
{
	int64_t ended_ns = request_end_ns(request);
	double age_ms = request->duration - fmax(request->wait, 0);

	if (request->state == DROVER_REQUEST_STATE_DONE &&
	    request->status == 200)
		add_output(requests, ended_ns, now_ns);
	if (request->state != DROVER_REQUEST_STATE_RUNNING)
		return;
	if (request->tokens > 0)
		requests->tokens += request->tokens;
	if (age_ms < WAITING_MS)
		return;
	requests->count++;
	if (!request->early)
		requests->held_s = fmax(requests->held_s, age_ms / 1000);
	if (!isnan(request->ttft)) {
		requests->has_stream |= request->early;
		return;
	}
	requests->silent_s = fmax(requests->silent_s, age_ms / 1000);
	requests->prompt_tokens = fmax(requests->prompt_tokens,
	    request->prompt_tokens);
}

static struct requests
sum_requests(const struct router_reader *router,
    const struct drover_route_row *route, int64_t now_ns)
{
	struct requests requests = { .count = 0 };
	const struct drover_request_row *request;

	add_output(&requests, router_progress_ns(router, route), now_ns);
	ROUTER_READER_EACH(request, router, REQUEST)
		if (is_on_route(request, route))
			add_request(request, now_ns, &requests);
	return requests;
}

static struct waiting_model *
find_model(struct backend_waiting *waiting, const char *name)
{
	size_t i;

	for (i = 0; i < waiting->count; i++)
		if (model_name_same(waiting->models[i].name, name))
			return &waiting->models[i];
	return NULL;
}

/*
 * Replace the model that has had no requests for longest.  Returns NULL if all
 * of them have requests now.
 */
static struct waiting_model *
add_model(struct backend_waiting *waiting, const char *name, int64_t now_ns)
{
	struct waiting_model *model = waiting->models;
	size_t i;

	for (i = 1; i < waiting->count; i++)
		if (waiting->models[i].asked_ns < model->asked_ns)
			model = &waiting->models[i];
	if (waiting->count < WAITING_MODELS_MAX)
		model = &waiting->models[waiting->count++];
	else if (model->asked_ns == now_ns)
		return NULL;
	*model = (struct waiting_model){ .asked_ns = now_ns,
		.unloaded_ns = waiting->changed_ns == 0 ? 0 :
		    waiting->changed_ns - POLL_LAG_NS };
	model_name_shorten(model->name, name);
	return model;
}

static struct waiting_model *
get_model(struct backend_waiting *waiting, const char *name, int64_t now_ns)
{
	struct waiting_model *model = find_model(waiting, name);

	return model != NULL ? model : add_model(waiting, name, now_ns);
}

/*
 * Count new output as progress.  The tokens of running requests also cover a
 * route without a row in the progress table.  Their sum falls when a request
 * ends, so only an increase counts.
 */
static void
record_output(struct backend_waiting *waiting, struct waiting_model *model,
    const struct requests *requests, int64_t now_ns)
{
	/* The clock was set back. */
	if (model->output_ns > now_ns)
		model->output_ns = 0;
	if (requests->tokens > model->tokens ||
	    requests->output_ns > model->output_ns) {
		model->output++;
		waiting->output++;
	}
	model->tokens = requests->tokens;
	if (requests->output_ns > model->output_ns)
		model->output_ns = requests->output_ns;
	if (model->output_ns > model->unloaded_ns)
		model->unloaded_ns = 0;
}

static struct hang_task
make_task(const struct waiting_model *model, const struct requests *requests,
    double speed, int64_t now_ns)
{
	double tokens = requests->prompt_tokens;

	return (struct hang_task){ .model = hang_model_id(model->name),
		.name = model->name, .requests = requests->count,
		.output = model->output, .held_s = requests->held_s,
		.has_stream = requests->has_stream,
		.prompt_s = tokens * (1 + tokens / SLOWDOWN_TOKENS) /
		    (speed > 0 ? speed : HANG_SPEED_MIN),
		.cold = model->unloaded_ns != 0 &&
		    now_ns - model->unloaded_ns < COLD_NS };
}

static void
sample_route(struct backend_waiting *waiting,
    const struct router_reader *router, const struct drover_route_row *route,
    int64_t now_ns, struct hang_row *row)
{
	struct waiting_model *model = find_model(waiting, route->model);
	struct requests requests;

	if (model == NULL && route->in_flight >= 1)
		model = add_model(waiting, route->model, now_ns);
	if (model == NULL)
		return;
	requests = sum_requests(router, route, now_ns);
	if (route->in_flight >= 1)
		model->asked_ns = now_ns;
	record_output(waiting, model, &requests, now_ns);
	waiting->tasks[model - waiting->models] = make_task(model, &requests,
	    route->prompt_speed, now_ns);
	waiting->silent_s = fmax(waiting->silent_s, requests.silent_s);
	if (route->prompt_speed > 0)
		row->prompt_speed = fmin(row->prompt_speed,
		    route->prompt_speed);
}

/* Fill one task for each of waiting->models, at the same index. */
static void
sample_routes(struct backend_waiting *waiting,
    const struct router_reader *router, const struct backend_status *status,
    int64_t now_ns, struct hang_row *row)
{
	const struct requests none = { .count = 0 };
	const struct drover_route_row *route;
	size_t i;

	/* A failed canary counts against its model, even without requests. */
	if (status->canary_model[0] != '\0' &&
	    find_model(waiting, status->canary_model) == NULL &&
	    waiting->count < WAITING_MODELS_MAX)
		(void)add_model(waiting, status->canary_model, 0);
	for (i = 0; i < waiting->count; i++)
		waiting->tasks[i] = make_task(&waiting->models[i], &none, NAN,
		    now_ns);
	for (i = 0; router->lives && (route = router_reader_row(router,
	    ROUTER_TABLE_ROUTE, i)) != NULL; i++)
		if (strcmp(route->backend, status->name) == 0)
			sample_route(waiting, router, route, now_ns, row);
}

/*
 * Keep only the tasks of loaded models.  A request for any other model is not
 * evidence of a hang: the model may be loading, waiting for memory, or running
 * in the cloud.
 */
static size_t
keep_loaded(struct backend_waiting *waiting,
    const struct backend_status *status, int64_t now_ns, struct hang_row *row)
{
	struct waiting_model *model;
	size_t i, count = 0;

	for (i = 0; i < waiting->count; i++) {
		model = &waiting->models[i];
		if (!isnan(status->value[BACKEND_METRIC_models_loaded]))
			model->loaded = backend_status_serves(status,
			    model->name);
		if (model->loaded)
			waiting->tasks[count++] = waiting->tasks[i];
		else {
			model->unloaded_ns = now_ns;
			row->swapping |= waiting->tasks[i].requests > 0;
		}
	}
	return count;
}

/*
 * Merge the tasks for a server whose models all share one engine.  A server of
 * unknown kind that lists several models may load each on its first request.
 */
static struct hang_task
merge_tasks(const struct backend_waiting *waiting,
    const struct backend_status *status, int64_t now_ns)
{
	struct hang_task all = { .model = HANG_ANY_MODEL,
		.output = waiting->output };
	const struct hang_task *task;
	size_t i;

	for (i = 0; i < waiting->count; i++) {
		task = &waiting->tasks[i];
		all.requests += task->requests;
		all.prompt_s = fmax(all.prompt_s, task->prompt_s);
		all.held_s = fmax(all.held_s, task->held_s);
		all.has_stream |= task->has_stream;
		all.cold |= !status->batches && status->model_count > 1 &&
		    waiting->models[i].output_ns == 0 &&
		    now_ns - waiting->models[i].asked_ns < COLD_NS;
	}
	return all;
}

/* Note when the set of loaded models changes, and find the largest context. */
static void
scan_loaded(struct backend_waiting *waiting,
    const struct backend_status *status, int64_t now_ns, struct hang_row *row)
{
	bool lacks_runner = (double)row->processes.count <
	    status->value[BACKEND_METRIC_models_loaded];
	const struct backend_model *model;
	uint64_t loaded = 1;
	size_t i;

	if (isnan(status->value[BACKEND_METRIC_models_loaded]))
		return;
	for (i = 0; i < status->model_count; i++) {
		model = &status->models[i];
		if (model->state != DROVER_MODEL_STATE_LOADED)
			continue;
		loaded += hang_model_id(model->name);
		row->unloading |= model->expires_ns > 0 && model->expires_ns <
		    (lacks_runner ? now_ns : now_ns - UNLOAD_NS);
		row->context_tokens = fmax(row->context_tokens,
		    model->context_tokens);
	}
	if (waiting->loaded != 0 && waiting->loaded != loaded)
		waiting->changed_ns = now_ns;
	waiting->loaded = loaded;
}

const char *
waiting_find_untested(const struct backend_status *status, int64_t since_ms)
{
	const struct backend_model *model = status->models;
	const struct replica_record *record;
	struct request_history canaries;
	const char *untested = NULL;

	for (size_t i = 0; status->records != NULL && i < status->model_count;
	    i++, model++) {
		/* An expired model gets no canary. */
		if (model->state != DROVER_MODEL_STATE_LOADED ||
		    (model->expires_ns != 0 &&
		    model->expires_ns < status->records->now_ns))
			continue;
		canaries = record_get_history(status, model->name, OF_CANARIES);
		if (canaries.failures > 0 && canaries.timed_out)
			return model->name;
		record = record_find(status, model->name);
		if (untested == NULL && (record == NULL ||
		    record->probed_ms == 0 || record->probed_ms < since_ms))
			untested = model->name;
	}
	return untested;
}

/* Probe the loaded models in turn, because only one of them may hang. */
static const char *
find_next_probe(const struct backend_status *status)
{
	if (status->records == NULL ||
	    !backend_traits(status->kind)->has_engines ||
	    !(status->value[BACKEND_METRIC_models_loaded] > 1))
		return NULL;
	return waiting_find_untested(status,
	    status->records->now_ms - HANG_PROBE_REST_MS);
}

uint64_t
waiting_choose_probe(struct backend_waiting *waiting,
    const struct backend_status *status)
{
	const char *name = find_next_probe(status);
	const struct waiting_model *model = name == NULL ? NULL :
	    get_model(waiting, name, status->records->now_ns);

	return model != NULL ? hang_model_id(model->name) : HANG_ANY_MODEL;
}

static struct hang_probe
describe_probe(struct backend_waiting *waiting,
    const struct backend_status *status, const struct hang_row *row)
{
	/* The ID depends on the spelling, so use that of the model's task. */
	const struct waiting_model *model = find_model(waiting,
	    status->canary_model);
	double slots = status->value[BACKEND_METRIC_slots_total], busy = 0;
	size_t i;

	for (i = 0; i < row->task_count; i++)
		busy += row->tasks[i].requests;
	busy = fmax(busy, status->value[BACKEND_METRIC_slots_busy]);
	return (struct hang_probe){
		.result = status->canary_late ? HANG_PROBE_LATE :
		    HANG_PROBE_NONE,
		.model = hang_model_id(model != NULL ? model->name :
		    status->canary_model),
		.answered = status->canary_errors > 0,
		.possible = status->canaries,
		.withheld = status->canary_withheld,
		.has_slot = slots > 0 ? busy < slots : status->batches,
		.has_untested = find_next_probe(status) != NULL };
}

/* A log can be forged or incomplete, so the engine must have a request too. */
static bool
is_engine_asked(const struct waiting_input *input, const char *model)
{
	const struct hang_engine *engine = input->processes->engines;

	for (size_t i = 0; i < input->processes->engine_count; i++, engine++)
		if (engine->requests > 0 && (engine->model[0] == '\0' ||
		    model_name_same(engine->model, model)))
			return true;
	return false;
}

/*
 * Check whether clients that have stopped reading can explain every stalled
 * request.  Only the counts are compared, because a socket's model is unknown.
 */
static bool
awaits_only_readers(struct backend_waiting *waiting,
    const struct waiting_input *input, size_t task_count)
{
	const struct logged_work *work;
	size_t stalled = 0;

	for (size_t i = 0; i < task_count; i++) {
		work = &find_model(waiting, waiting->tasks[i].name)->logged;
		if ((double)(input->now_ns - work->advanced_ns) / NS_PER_S >
		    work->needed_s)
			stalled += work->requests;
	}
	return input->clients->blocked >= MAX(stalled, 1);
}

/*
 * Add the direct requests that the log shows to the task of their model.
 * Returns true if the log may have affected the task's output or allowance.
 */
static bool
add_logged(struct backend_waiting *waiting, const struct waiting_input *input,
    struct hang_task *task, bool has_unknown_prompt, bool is_blocked)
{
	const struct logged_work *work =
	    &find_model(waiting, task->name)->logged;

	if (work->requests == 0 || is_blocked ||
	    !is_engine_asked(input, task->name)) {
		/* A request may be queued behind one of unknown length. */
		if (has_unknown_prompt)
			task->prompt_s = NAN;
		return work->is_listed;
	}
	task->requests += work->requests;
	task->has_stream = true;
	if (!(task->prompt_s > work->needed_s))
		task->prompt_s = work->needed_s;
	return true;
}

/*
 * A stream that has stalled looks like an idle connection, so only the record
 * knows of it.  A prompt is never read more slowly than a response is written.
 */
static void
add_recorded(const struct backend_waiting *waiting,
    const struct backend_status *status, struct hang_task *task,
    struct hang_row *row)
{
	const struct replica_record *record;

	if (task->requests == 0 && waiting->has_stalled) {
		task->requests = 1;
		task->prompt_s = NAN;
		task->may_be_forged = true;
	}
	RECORD_EACH(record, status)
		if (isnan(row->prompt_speed) && row->steps_in_prompt &&
		    record->speed > 0)
			row->prompt_speed = record->speed;
}

static void
describe_requests(struct backend_waiting *waiting,
    const struct waiting_input *input, struct hang_row *row)
{
	const struct backend_status *status = input->status;
	/* Do not count clients that wait while Ollama pulls a model. */
	size_t direct = input->processes->busy ? 0 : input->clients->waiting;
	struct hang_task any = { .model = HANG_ANY_MODEL };
	bool uses_log = false;
	size_t i, count = 0;

	waiting->silent_s = 0;
	scan_loaded(waiting, status, input->now_ns, row);
	sample_routes(waiting, input->router, status, input->now_ns, row);
	if (row->engine_per_model)
		count = keep_loaded(waiting, status, input->now_ns, row);
	else
		any = merge_tasks(waiting, status, input->now_ns);
	row->direct_blocked = awaits_only_readers(waiting, input, count);
	for (i = 0; i < count; i++)
		uses_log |= add_logged(waiting, input, &waiting->tasks[i],
		    direct > 0, row->direct_blocked);
	any.requests += (unsigned int)direct;
	/* NaN also tells the detector not to trust a logged prompt length. */
	if (direct > 0 || uses_log)
		any.prompt_s = NAN;
	if (!row->engine_per_model && status->canaries && !row->direct_blocked)
		add_recorded(waiting, status, &any, row);
	waiting->tasks[count++] = any;
	row->tasks = waiting->tasks;
	row->task_count = count;
}

void
waiting_sample(struct backend_waiting *waiting,
    const struct waiting_input *input, struct hang_row *row)
{
	const struct backend_status *status = input->status;
	const struct backend_traits *traits = backend_traits(status->kind);
	const struct work_report *report = input->processes;
	double gpu_bytes = status->value[BACKEND_METRIC_memory_gpu];

	*row = (struct hang_row){
		.stopped = report->stopped,
		.stopped_pids = report->stopped_pids,
		.silent = status->state == DROVER_BACKEND_STATE_SILENT,
		.engine_per_model = traits->swaps_models || traits->has_engines,
		.several_loaded =
		    status->value[BACKEND_METRIC_models_loaded] > 1,
		.direct_output = input->clients->answered > 0,
		.processes = { .engines = report->engines,
			.count = report->engine_count,
			.identified = report->identified,
			.on_gpu = isnan(gpu_bytes) ? report->may_use_gpu :
			    gpu_bytes > 0 },
		.steps = status->steps,
		.steps_in_prompt = traits->steps_in_prompt,
		.prompt_speed = NAN, .context_tokens = NAN };
	describe_requests(waiting, input, row);
	row->probe = describe_probe(waiting, status, row);
}

/* The log does not always name the model, but only one runner may be busy. */
static const char *
name_model(const struct request_report *report,
    const struct work_report *processes)
{
	const char *name = "";
	size_t busy = 0;

	for (size_t i = 0; i < processes->engine_count; i++)
		if (processes->engines[i].requests > 0)
			name = busy++ == 0 ? processes->engines[i].model : "";
	return report->model[0] != '\0' ? report->model : name;
}

static struct waiting_model *
get_asked_model(struct backend_waiting *waiting,
    const struct backend_status *status, const char *name)
{
	const struct backend_model *listed = backend_status_find(status, name);
	struct waiting_model *model;

	if (listed == NULL || listed->state != DROVER_MODEL_STATE_LOADED ||
	    (model = get_model(waiting, listed->name,
	    status->records->now_ns)) == NULL)
		return NULL;
	model->asked_ns = status->records->now_ns;
	logged_work_place(&model->logged, listed);
	return model;
}

static void
note_end(struct backend_waiting *waiting, const struct backend_status *status,
    const struct request_report *report)
{
	struct waiting_model *model;

	for (size_t i = 0; i < waiting->count; i++)
		logged_work_end(&waiting->models[i].logged, report);
	if (report->result == REPORT_SERVED &&
	    (model = get_asked_model(waiting, status, report->model)) != NULL)
		logged_work_measure(&model->logged, report);
}

static void
read_ended(struct backend_waiting *waiting, const struct backend_status *status)
{
	const struct request_report *report;

	RECORD_EACH_ENDED(report, status) {
		note_end(waiting, status, report);
		if (report->result != REPORT_SERVED &&
		    !report_is_error(report) && report->task_id == 0 &&
		    !report->is_pooled && !(report->output_tokens > 0) &&
		    report->duration_ms >= UNANSWERED_MS &&
		    !(report->load_ms > 0))
			waiting->unanswered_ms = status->records->now_ms;
	}
	RECORD_EACH_TASK(report, status)
		if (report->stage == REQUEST_ENDED)
			note_end(waiting, status, report);
}

void
waiting_read_record(struct backend_waiting *waiting,
    const struct backend_status *status, const struct work_report *processes)
{
	const struct request_report *report;
	struct waiting_model *model;

	waiting->has_stalled = false;
	if (status->records == NULL)
		return;
	if (!backend_traits(status->kind)->has_engines) {
		RECORD_EACH_RUNNING(report, status)
			waiting->has_stalled |= status->records->now_ns - MAX(
			    report->started_ns, report->advanced_ns) >=
			    POLL_LAG_NS;
		return;
	}
	read_ended(waiting, status);
	for (size_t i = 0; i < waiting->count; i++)
		logged_work_begin(&waiting->models[i].logged, status);
	if (!record_shows_progress(status))
		return;
	RECORD_EACH_TASK(report, status) {
		if (report->stage == REQUEST_ENDED)
			continue;
		waiting->has_stalled |= status->records->now_ns -
		    report->advanced_ns >= POLL_LAG_NS;
		model = get_asked_model(waiting, status,
		    name_model(report, processes));
		if (model != NULL && logged_work_add(&model->logged, report,
		    status->records->now_ms))
			model->output++;
	}
}

const char *
waiting_model_name(const struct backend_waiting *waiting, uint64_t model)
{
	size_t i;

	for (i = 0; i < waiting->count; i++)
		if (hang_model_id(waiting->models[i].name) == model)
			return waiting->models[i].name;
	return "";
}

const char *
waiting_latest_model(const struct backend_waiting *waiting)
{
	const struct waiting_model *latest = waiting->models;
	size_t i;

	for (i = 1; i < waiting->count; i++)
		if (MAX(waiting->models[i].asked_ns,
		    waiting->models[i].output_ns) >
		    MAX(latest->asked_ns, latest->output_ns))
			latest = &waiting->models[i];
	return latest->name;
}
