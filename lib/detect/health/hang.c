#include "detect/health/hang.h"

#include <math.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"

_Static_assert(sizeof(struct hang) <= HANG_BYTES_MAX, "grew");

/* Reset the accumulated waiting time after this long without requests. */
#define FORGET_MS		120000
/* A failed probe counts as proof of a hang for this long. */
#define PROOF_MS		60000
/*
 * Minimum age of a request whose output may be held back.  The client of a
 * younger request may still give up, which frees the slot for a probe.
 */
#define HELD_MIN_S		8.0
/* The largest prompt batch that servers process without visible progress. */
#define BATCH_TOKENS		2048
#define BATCH_MIN_MS		95000
/* The prompt length that is assumed if not even the context size is known. */
#define CONTEXT_TOKENS		32768
#define GPU_SPEED_MIN		100.0	/* tokens/s */

/* A sample, and what it shows about the server as a whole. */
struct sample_signs {
	const struct hang_row	*row;
	int64_t			 passed_ms;
	struct hang_activity	 activity;
	bool			 counted;	/* a server counter moved */
	bool			 probed;	/* a probe has just succeeded */
	bool			 output;	/* a client received bytes */
	size_t			 waiting;	/* models with requests */
	size_t			 streaming;	/* models with recent output */
};

static bool
has_changed(double before, double now)
{
	return before < now || before > now;
}

/*
 * Return true if the task represents the requests that bypass the router.
 * Their model is unknown, and may even be a cloud model.
 */
static bool
is_unattributed(const struct hang_row *row, const struct hang_task *task)
{
	return row->engine_per_model && task->model == HANG_ANY_MODEL;
}

/*
 * Return true if requests for some model bypass the router.  The output and the
 * prompt time of a task may then come from the server's log, which can be
 * forged.
 */
static bool
may_rely_on_log(const struct hang_row *row)
{
	for (size_t i = 0; i < row->task_count; i++)
		if (is_unattributed(row, &row->tasks[i]))
			return isnan(row->tasks[i].prompt_s);
	return false;
}

static bool
is_probed(const struct hang_row *row, const struct hang_task *task)
{
	return task->model == HANG_ANY_MODEL || task->model == row->probe.model;
}

/*
 * Put the histories in the order of the sample's tasks.  A model that has been
 * unloaded loses its history.
 */
static void
match_histories(struct hang *hang, const struct hang_row *row)
{
	struct hang_history before[HANG_TASKS_MAX];
	size_t i, k, count = hang->task_count;

	memcpy(before, hang->task, sizeof(before));
	hang->task_count = MIN(row->task_count, HANG_TASKS_MAX);
	for (i = 0; i < hang->task_count; i++) {
		hang->task[i] = (struct hang_history){
			.model = row->tasks[i].model,
			.output = row->tasks[i].output,
			.output_ms = row->at_ms - HANG_RECENT_MS,
			.progress_ms = row->at_ms, .waited_ms = row->at_ms };
		for (k = 0; k < count; k++)
			if (before[k].model == row->tasks[i].model)
				hang->task[i] = before[k];
	}
}

static void
read_signs(struct hang *hang, struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	struct hang_history *history;
	size_t i;

	signs->activity = hang_engines_step(&hang->engines, &row->processes,
	    row->at_ms, signs->passed_ms);
	signs->counted = !row->engine_per_model && (row->counted ||
	    (hang->seen && has_changed(hang->steps, row->steps)));
	signs->probed = row->probe.result == HANG_PROBE_GOOD &&
	    row->probe.at_ms > hang->probe_ms;
	if (signs->probed)
		hang->probe_ms = row->probe.at_ms;
	/* Remember that a server has counters while it is not responding. */
	hang->has_steps = !isnan(row->steps) ||
	    (hang->has_steps && row->silent);
	hang->steps = row->steps;
	match_histories(hang, row);
	for (i = 0; i < hang->task_count; i++) {
		history = &hang->task[i];
		if (has_changed(history->output, row->tasks[i].output)) {
			history->output_ms = row->at_ms;
			signs->output = true;
		}
		signs->streaming += row->at_ms - history->output_ms <
		    HANG_RECENT_MS;
		signs->waiting += row->tasks[i].requests > 0 &&
		    !is_unattributed(row, &row->tasks[i]);
	}
}

static const struct hang_tracked *
engine_of(const struct hang *hang, const struct hang_row *row,
    const struct hang_task *task)
{
	return hang_engine_of(&hang->engines, &row->processes, task->name);
}

static bool
has_progress(const struct hang *hang, const struct hang_history *history,
    const struct hang_task *task, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	const struct hang_tracked *engine = engine_of(hang, row, task);
	/* If the engine's traffic is visible, only that can end a hang. */
	bool needs_traffic = history->suspect && may_rely_on_log(row) &&
	    signs->activity.traffic_known &&
	    (engine != NULL || hang->engines.count == 1);

	if ((has_changed(history->output, task->output) && !needs_traffic) ||
	    signs->counted || (signs->probed && is_probed(row, task)))
		return true;
	if (engine != NULL)
		return engine->output_ms == row->at_ms;
	return signs->activity.output &&
	    (!row->engine_per_model || hang->engines.count == 1);
}

/* Return true if this task may be waiting for other work on the server. */
static bool
may_be_queued(const struct hang *hang, const struct hang_task *task,
    const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	const struct hang_tracked *engine = engine_of(hang, row, task);

	if (row->swapping && (signs->streaming > 0 ||
	    signs->activity.producing > 0) &&
	    (engine == NULL || engine->unused))
		return true;
	return engine == NULL && signs->activity.producing > signs->streaming;
}

/* Return how many engines are known to be idle although they have requests. */
static size_t
count_blocked(const struct hang *hang, const struct sample_signs *signs)
{
	const struct hang_activity *activity = &signs->activity;
	const struct hang_row *row = signs->row;

	if (!row->processes.identified || hang->engines.count == 0)
		return 0;
	if (activity->working == 0)
		return HANG_TASKS_MAX;
	if (!row->engine_per_model)
		return 0;
	/* Ollama can delay requests while it frees memory for a model. */
	if (activity->requests_known || row->swapping ||
	    signs->waiting < activity->working ||
	    activity->working == hang->engines.count)
		return activity->blocked;
	return MAX(activity->blocked, signs->waiting - activity->working);
}

static bool
has_idle_engine(const struct hang *hang, const struct hang_task *task,
    const struct sample_signs *signs)
{
	const struct hang_tracked *engine = engine_of(hang, signs->row, task);

	/* Work for other models must not hide a known idle engine. */
	if (count_blocked(hang, signs) == 0 && (engine == NULL ||
	    signs->row->swapping || !signs->row->processes.identified))
		return false;
	return engine == NULL || signs->activity.working == 0 ||
	    (!engine->progressing && !engine->unused);
}

/*
 * The router's list of requests lags behind the engine's connections, so a hung
 * engine appears unused whenever a client gives up.  Such a sample adds no idle
 * time while another engine works, but it is no sign of recovery either.  Nor
 * is the short burst in which a runner responds to Ollama's health check.
 */
static void
count_idleness(const struct hang *hang, struct hang_history *history,
    const struct hang_task *task, const struct sample_signs *signs)
{
	const struct hang_tracked *engine = engine_of(hang, signs->row, task);

	if (has_idle_engine(hang, task, signs))
		history->idle_ms += signs->passed_ms;
	else if (engine == NULL || signs->row->swapping)
		history->idle_ms = 0;
	else if (engine->progressing)
		history->idle_ms -= MIN(history->idle_ms, engine->credit_ms);
}

static double
allowance_ms(const struct hang_row *row, double tokens)
{
	double speed = row->prompt_speed > 0 ? row->prompt_speed :
	    HANG_SPEED_MIN;

	return 1000.0 * HANG_ESTIMATES * tokens / speed;
}

static double
batch_allowance_ms(const struct hang_row *row)
{
	return fmax(allowance_ms(row, BATCH_TOKENS), BATCH_MIN_MS);
}

/* A prompt that has bypassed the router may fill the whole context. */
static double
unknown_allowance_ms(const struct hang *hang, const struct hang_row *row)
{
	double tokens = row->context_tokens > 0 ? row->context_tokens :
	    CONTEXT_TOKENS;

	if (hang->has_steps && row->steps_in_prompt)
		return batch_allowance_ms(row);
	if (row->processes.on_gpu && !(row->prompt_speed > 0))
		tokens *= HANG_SPEED_MIN / GPU_SPEED_MIN;
	return fmax(allowance_ms(row, tokens), HANG_HIDDEN_MS);
}

static double
prompt_allowance_ms(const struct hang *hang, const struct hang_task *task,
    const struct hang_row *row)
{
	if (task->requests == 0)
		return 0;
	if (isnan(task->prompt_s))
		return unknown_allowance_ms(hang, row);
	return 1000 * HANG_ESTIMATES * task->prompt_s;
}

/*
 * Return true if counters or engine traffic would show token generation even
 * when clients receive nothing.
 */
static bool
is_observable(const struct hang *hang, const struct sample_signs *signs)
{
	return hang->has_steps || signs->activity.traffic_known;
}

/*
 * Return true if the server may be doing useful work that neither its counters
 * nor a probe can show.
 */
static bool
may_hide_work(const struct hang *hang, const struct hang_task *task,
    const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;

	if ((task->cold || row->swapping) && !row->processes.identified)
		return true;
	return task->held_s >= HELD_MIN_S && !is_observable(hang, signs) &&
	    !(row->probe.possible && row->probe.has_slot);
}

static bool
has_unknown_prompt(const struct hang_task *task)
{
	return task->requests > 0 && isnan(task->prompt_s);
}

static void
count_lateness(const struct hang *hang, struct hang_history *history,
    const struct hang_task *task, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	/*
	 * A direct request that only one sample shows is probably a status
	 * query, so carry only the shortest allowance forward.
	 */
	bool is_new = has_unknown_prompt(task) && !history->had_unknown_prompt;
	double prompt_ms = prompt_allowance_ms(hang, task, row);

	/* A server finishes the current batch of an abandoned prompt. */
	history->allowed_ms = fmax(is_new ? BATCH_MIN_MS : prompt_ms,
	    fmin(history->allowed_ms,
	    history->spent_ms + batch_allowance_ms(row)));
	history->held |= task->held_s > 0;
	/* The estimates assume that the engine gets the CPU time it wants. */
	history->spent_ms += signs->activity.cpu_share *
	    (double)signs->passed_ms;
	history->excused =
	    history->spent_ms < fmax(history->allowed_ms, prompt_ms) ||
	    row->direct_output || (history->quiet_ms < HANG_HIDDEN_MS &&
	    may_hide_work(hang, task, signs));
	if (!history->excused)
		history->late_ms += signs->passed_ms;
}

static void
reset_lateness(struct hang_history *history, int64_t at_ms)
{
	history->progress_ms = at_ms;
	history->failed_ms = history->quiet_ms = history->late_ms = 0;
	history->allowed_ms = history->spent_ms = 0;
	history->held = history->excused = false;
}

static bool
has_failed_probe(const struct hang_history *history, int64_t at_ms)
{
	return history->failed_ms != 0 && at_ms - history->failed_ms < PROOF_MS;
}

/* An error response shows a hang only together with requests that wait. */
static void
record_probe(struct hang_history *history, const struct hang_task *task,
    const struct sample_signs *signs)
{
	const struct hang_probe *probe = &signs->row->probe;

	if (!is_probed(signs->row, task))
		return;
	if (signs->probed)
		history->probed_ms = signs->row->at_ms;
	if (probe->result == HANG_PROBE_LATE)
		history->failed_ms = signs->row->at_ms;
	else if (probe->result == HANG_PROBE_FAILED &&
	    (!probe->answered || task->requests > 0 || history->suspect) &&
	    probe->at_ms >= history->progress_ms &&
	    probe->at_ms > history->failed_ms)
		history->failed_ms = probe->at_ms;
}

static void
follow_task(const struct hang *hang, struct hang_history *history,
    const struct hang_task *task, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	bool progress = has_progress(hang, history, task, signs);

	history->output = task->output;
	record_probe(history, task, signs);
	if (progress || row->restarting)
		history->suspect = false;
	if (progress || row->restarting || signs->activity.loading ||
	    row->at_ms - history->waited_ms > FORGET_MS) {
		if (!history->suspect)
			reset_lateness(history, row->at_ms);
		history->idle_ms = 0;
		history->waited_ms = row->at_ms;
		return;
	}
	if (task->requests > 0 && !task->may_be_forged)
		count_idleness(hang, history, task, signs);
	/* A probe that waits behind a blocked response proves nothing. */
	if (task->requests == 0 && !row->silent &&
	    (row->direct_blocked || !has_failed_probe(history, row->at_ms)))
		return;
	history->waited_ms = row->at_ms;
	history->quiet_ms += signs->passed_ms;
	count_lateness(hang, history, task, signs);
	if (may_be_queued(hang, task, signs) && !history->suspect)
		reset_lateness(history, row->at_ms);
}

/*
 * Return true if a probe may be sent for this task.  Avoid probing a busy model
 * while others are loaded: if its runner is hung, another request can make
 * Ollama block the other models too.
 */
static bool
can_probe(const struct hang_row *row, const struct hang_task *task)
{
	return row->probe.possible && !(row->engine_per_model &&
	    row->several_loaded && task->requests > 0 &&
	    !is_unattributed(row, task));
}

static bool
is_idle(const struct hang_history *history, const struct hang_task *task,
    const struct sample_signs *signs)
{
	if (history->idle_ms < HANG_IDLE_MS || task->requests == 0)
		return false;
	/* An expired model gets no probe, which would keep it loaded. */
	return !is_unattributed(signs->row, task) ||
	    (signs->row->unloading && signs->waiting == 0) ||
	    has_failed_probe(history, signs->row->at_ms) ||
	    (signs->activity.blocked_ms >= HANG_IDLE_MS && signs->waiting == 0);
}

static bool
is_late(const struct hang *hang, const struct hang_history *history,
    const struct hang_task *task, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;

	if (history->late_ms < HANG_LATE_MS || history->excused)
		return false;
	/*
	 * Skip the task for direct clients if it has no requests.  A failed
	 * probe also counts against the model that it was sent to.
	 */
	if (is_unattributed(row, task) && task->requests == 0)
		return false;
	if (has_failed_probe(history, row->at_ms))
		return true;
	if (task->requests == 0 || is_unattributed(row, task))
		return false;
	if (!can_probe(row, task))
		return !history->held || is_observable(hang, signs) ||
		    history->quiet_ms >= HANG_HIDDEN_MS;
	/*
	 * An expired model gets no probe, but it may just be busy.  Unless the
	 * engine's progress is observable, report only a stalled stream.
	 */
	return row->probe.withheld &&
	    (is_observable(hang, signs) || task->has_stream);
}

static struct hang_verdict
make_verdict(enum hang_kind kind, int64_t value_ms, int64_t limit_ms)
{
	return (struct hang_verdict){ .kind = kind, .proven = true,
		.value_s = (double)value_ms / 1000,
		.limit_s = (double)limit_ms / 1000 };
}

/* Check for a stopped process or an unresponsive HTTP interface. */
static struct hang_verdict
judge_server(struct hang *hang, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	bool idle = row->processes.identified && signs->activity.working == 0;
	bool excused = signs->output || signs->activity.output ||
	    signs->activity.loading || signs->probed || row->direct_output;
	int64_t limit_ms = idle ? HANG_SILENT_MS : HANG_SILENT_BUSY_MS;
	size_t i;

	/* CPU use does not end a hang that has been found. */
	if (hang->found.kind == HANG_SILENT) {
		excused = signs->output || signs->activity.output ||
		    signs->probed;
		limit_ms = HANG_SILENT_MS;
		idle = true;
	}
	for (i = 0; i < hang->task_count && !idle; i++)
		excused |= hang->task[i].excused;
	hang->stopped_ms = row->stopped ? hang->stopped_ms +
	    signs->passed_ms : 0;
	hang->silent_ms = row->silent && !excused ? hang->silent_ms +
	    signs->passed_ms : 0;
	if (hang->stopped_ms >= HANG_STOPPED_MS)
		return make_verdict(HANG_STOPPED, hang->stopped_ms,
		    HANG_STOPPED_MS);
	if (hang->silent_ms >= limit_ms)
		return make_verdict(HANG_SILENT, hang->silent_ms, limit_ms);
	return (struct hang_verdict){ .kind = HANG_NONE };
}

/* Mark the engines that must recover or exit before the hang is cleared. */
static void
mark_engines(struct hang *hang, const struct hang_task *task,
    const struct sample_signs *signs, bool working)
{
	const struct hang_tracked *own = engine_of(hang, signs->row, task);
	struct hang_tracked *engine;
	size_t i;

	for (i = 0; i < hang->engines.count; i++) {
		engine = &hang->engines.engine[i];
		if (own != NULL ? engine == own :
		    (working || !engine->progressing) && !engine->produces &&
		    (engine->has_request || signs->activity.blocked == 0)) {
			engine->suspect = true;
			engine->held_request = engine->has_request;
		}
	}
}

/*
 * Return true if visible counters or traffic have stopped for too long.  If the
 * log may have shortened the allowance, that for an unknown prompt must have
 * passed too.
 */
static bool
is_surely_late(const struct hang *hang, const struct hang_history *history,
    const struct sample_signs *signs)
{
	return is_observable(hang, signs) && (!may_rely_on_log(signs->row) ||
	    history->spent_ms >= unknown_allowance_ms(hang, signs->row));
}

static void
judge_tasks(struct hang *hang, const struct sample_signs *signs)
{
	const struct hang_task *task, *tasks = signs->row->tasks;
	struct hang_history *history;
	size_t i, candidates = 0;
	bool idle;

	/*
	 * If more tasks look idle than there are idle engines, at least one of
	 * those tasks is not hung.
	 */
	for (i = 0; i < hang->task_count; i++)
		candidates += is_idle(&hang->task[i], &tasks[i], signs);
	for (i = 0; i < hang->task_count; i++) {
		history = &hang->task[i];
		task = &tasks[i];
		idle = is_idle(history, task, signs) &&
		    (engine_of(hang, signs->row, task) != NULL ||
		    candidates <= count_blocked(hang, signs));
		if (!idle && !is_late(hang, history, task, signs))
			continue;
		if (!history->suspect)
			mark_engines(hang, task, signs, !idle);
		history->suspect = true;
		hang->found = idle ?
		    make_verdict(HANG_IDLE, history->idle_ms, HANG_IDLE_MS) :
		    make_verdict(HANG_LATE, history->quiet_ms, HANG_LATE_MS +
		    history->quiet_ms - history->late_ms);
		hang->found.proven = idle ||
		    is_surely_late(hang, history, signs);
		hang->found.model = task->model;
		hang->found.requests = task->requests;
	}
}

static void
clear_verdict(struct hang *hang)
{
	size_t i;

	/* Do not blame any model for time that the server was stopped. */
	for (i = 0; i < hang->task_count; i++)
		if (hang->task[i].suspect || hang->found.kind == HANG_STOPPED) {
			reset_lateness(&hang->task[i], hang->at_ms);
			hang->task[i].idle_ms = 0;
			hang->task[i].suspect = false;
		}
	for (i = 0; i < hang->engines.count; i++)
		hang->engines.engine[i].suspect = false;
	hang->found = (struct hang_verdict){ .kind = HANG_NONE };
}

/*
 * A client that has stopped reading holds its model even after the runner has
 * been killed, and Ollama then starts no other runner for that model.
 */
static bool
is_suspect_gone(const struct hang *hang, const struct sample_signs *signs)
{
	if (hang->found.kind != HANG_IDLE || !signs->row->engine_per_model ||
	    hang->found.model != HANG_ANY_MODEL)
		return signs->activity.suspect_gone;
	if (signs->row->unloading)
		return false;
	for (size_t i = 0; i < hang->engines.count; i++)
		if (hang->engines.engine[i].suspect)
			return signs->activity.suspect_gone;
	return true;
}

/*
 * Return true if the hang is over.  The router sends no requests to a hung
 * model, so only a probe can show that the model has recovered.  If no probe
 * is possible, accept activity of the idle engine or a timeout instead.
 */
static bool
has_recovered(const struct hang *hang, const struct sample_signs *signs)
{
	const struct hang_row *row = signs->row;
	/*
	 * A proven hang needs no timeout while probes are withheld, because
	 * new output from the engine would show a recovery.
	 */
	bool is_testable = row->probe.possible &&
	    (!row->probe.withheld || hang->found.proven);
	bool suspects = false;
	size_t i;

	if (is_suspect_gone(hang, signs))
		return true;
	if (hang->found.kind == HANG_IDLE && signs->activity.suspect_works &&
	    !row->probe.possible &&
	    (hang->engines.count == 1 || signs->streaming == 0))
		return true;
	for (i = 0; i < hang->task_count; i++)
		suspects |= hang->task[i].suspect && (is_testable ||
		    hang->found.kind == HANG_IDLE ||
		    hang->task[i].progress_ms + hang->task[i].quiet_ms +
		    FORGET_MS > row->at_ms);
	return !suspects;
}

static bool
is_proven(const struct hang *hang)
{
	size_t i;

	if (hang->found.proven)
		return true;
	for (i = 0; i < hang->task_count; i++)
		if (hang->task[i].suspect &&
		    !has_failed_probe(&hang->task[i], hang->at_ms))
			return false;
	return true;
}

static bool
needs_probe(const struct hang_history *history, const struct hang_task *task,
    const struct hang_row *row)
{
	if (!can_probe(row, task))
		return false;
	if (history->suspect ||
	    (history->late_ms >= HANG_PROBE_MS && !history->excused))
		return true;
	/* A probe evicts Ollama's prompt cache, so probe rarely. */
	return is_unattributed(row, task) && task->requests > 0 &&
	    history->idle_ms >= HANG_PROBE_MS && (history->probed_ms == 0 ||
	    row->probe.has_untested ||
	    row->at_ms - history->probed_ms >= HANG_PROBE_REST_MS);
}

static struct hang_verdict
finish_verdict(const struct hang *hang, const struct sample_signs *signs,
    bool had_verdict)
{
	struct hang_verdict verdict = hang->found;
	size_t i;

	verdict.progressing = verdict.kind == HANG_NONE && (had_verdict ||
	    signs->output || signs->counted || signs->probed ||
	    signs->activity.output);
	verdict.proven = verdict.kind != HANG_NONE && is_proven(hang);
	for (i = 0; i < hang->task_count && !verdict.wants_probe; i++)
		if (needs_probe(&hang->task[i], &signs->row->tasks[i],
		    signs->row)) {
			verdict.wants_probe = true;
			verdict.probe_model = hang->task[i].model;
		}
	return verdict;
}

struct hang_verdict
hang_step(struct hang *hang, const struct hang_row *row, int64_t gap_ms)
{
	struct sample_signs signs = { .row = row,
		.passed_ms = row->at_ms - hang->at_ms };
	bool had_verdict = hang->found.kind != HANG_NONE;
	struct hang_verdict server;
	size_t i;

	if (!hang->seen || signs.passed_ms < 0 || signs.passed_ms > gap_ms)
		signs.passed_ms = 0;
	read_signs(hang, &signs);
	hang->at_ms = row->at_ms;
	hang->seen = true;
	for (i = 0; i < hang->task_count; i++) {
		follow_task(hang, &hang->task[i], &row->tasks[i], &signs);
		hang->task[i].had_unknown_prompt =
		    has_unknown_prompt(&row->tasks[i]);
	}
	server = judge_server(hang, &signs);
	if (had_verdict && (hang->found.kind < HANG_IDLE ||
	    has_recovered(hang, &signs)))
		clear_verdict(hang);
	if (server.kind == HANG_NONE)
		judge_tasks(hang, &signs);
	else
		hang->found = server;
	return finish_verdict(hang, &signs, had_verdict);
}

bool
hang_affects(const struct hang *hang, const char *model)
{
	uint64_t id = hang_model_id(model);
	size_t i;

	if (hang->found.kind == HANG_STOPPED || hang->found.kind == HANG_SILENT)
		return true;
	for (i = 0; i < hang->task_count; i++)
		if (hang->task[i].suspect && (hang->task[i].model == id ||
		    (hang->task[i].model == HANG_ANY_MODEL &&
		    !hang_is_exempt(&hang->engines, id))))
			return true;
	return false;
}
