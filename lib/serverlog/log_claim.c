#include "serverlog/log_claim.h"

#include <math.h>
#include <stdlib.h>

#include "serverlog/log_path.h"

#define STATUS_BAD_REQUEST	400
#define STATUS_CLIENT_LEFT	499
#define STATUS_NOT_IMPLEMENTED	501
/* A container engine that is short of CPU time can delay one output so long. */
#define LATE_MS			1500

enum report_outcome
log_claim_classify(int status)
{
	if (status == STATUS_CLIENT_LEFT)
		return REPORT_CANCELLED;
	if (status / 100 == 4 || status == STATUS_NOT_IMPLEMENTED)
		return REPORT_CLIENT_ERROR;
	return status >= 500 ? REPORT_FAILED : REPORT_SERVED;
}

bool
log_claim_may_be_cancelled(const struct request_report *record)
{
	if (record->result == REPORT_CLIENT_ERROR)
		return record->status == STATUS_BAD_REQUEST &&
		    log_path_embeds(record->path);
	return record->result == REPORT_FAILED && !record->has_server_error;
}

/* Check whether a task can be that of a request. */
static bool
can_belong(const struct log_task *task, const struct log_pending *request)
{
	const struct request_report *record = &request->entry.record;
	double duration_ms = record->duration_ms;

	if (request->has_task || record->kind != REPORT_OF_REQUEST ||
	    task->start.ms < request->start_ms)
		return false;
	if (task->result == REPORT_CLIENT_ERROR)
		return record->status >= 400;
	if (log_claim_classify(record->status) == REPORT_CLIENT_ERROR)
		return false;
	if (record->result == REPORT_CANCELLED && task->end.line != 0 &&
	    task->result == REPORT_SERVED)
		return false;
	if (log_path_embeds(record->path))
		return record->status >= 400 && isnan(task->output_tokens);
	/* Above a minute, a duration is cut to whole seconds. */
	return log_tasks_get_work_ms(task) <= duration_ms +
	    (duration_ms >= 60 * MS_PER_S ? MS_PER_S : 0);
}

bool
log_claim_ran_during(const struct log_task *task,
    const struct log_pending *request)
{
	return can_belong(task, request) &&
	    task->start.line < request->end.line;
}

/* An older runner that has had no task yet also numbers its first one 0. */
bool
log_claim_is_of_load(const struct log_tracker *tracker,
    const struct log_task *task)
{
	return task->id == 0 && tracker->load.end.line != 0 &&
	    task->start.line > tracker->load.end.line &&
	    task->start.ms - tracker->load.end.ms <
	    EMPTY_MS + tracker->slack_ms;
}

/* The first request that can have waited for a load is charged with it. */
static void
charge_load(struct log_tracker *tracker, struct log_pending *request)
{
	struct request_report *record = &request->entry.record;

	/* The time of a load is rounded to 10 ms. */
	if (!(tracker->load.ms > 0) ||
	    request->start_ms > tracker->load.start.ms ||
	    record->duration_ms + 10 < tracker->load.ms)
		return;
	record->load_ms = fmin(tracker->load.ms, record->duration_ms);
	request->loaded = tracker->load.end;
	tracker->load.ms = 0;
}

/*
 * Ollama stops a runner as soon as another model needs its memory, which can
 * lose the last lines of a task.  It logs a killed runner if the next load is
 * of the same model.  Before another model, a kill looks like such a stop.
 */
static bool
has_died(const struct log_tracker *tracker, const struct log_task *task,
    const struct log_pending *request)
{
	if (task->end.line != 0 || task->result == REPORT_CANCELLED ||
	    !isnan(task->output_tokens))
		return false;
	return request->entry.record.result != REPORT_SERVED ||
	    tracker->dead_ms >= request->start_ms ||
	    tracker->launched_ms < MAX(task->seen_ms,
	    request->end.ms - SWAP_MS);
}

static void
attach_task(struct log_tracker *tracker, struct log_pending *request,
    struct log_task *task)
{
	struct request_report *record = &request->entry.record;
	const struct request_report before = *record;

	request->is_cut = has_died(tracker, task, request);
	request->has_failed_task = task->result == REPORT_FAILED;
	request->task_id = task->id;
	tracker->has_task_news = true;
	if (tracker->load.end.line != 0 &&
	    task->start.line > tracker->load.end.line) {
		charge_load(tracker, request);
		/* Only a new runner has such a task. */
		if (task->id == 0 && record->load_ms > 0) {
			request->entry.blob = tracker->load.blob;
			request->entry.name = tracker->load.name;
		}
	}
	request->has_task = request->entry.has_run = true;
	log_tasks_move(&tracker->tasks, task, record);
	if (!record->is_concurrent && record->generation_ms >= 0)
		record->wait_ms = fmax(0, fmin(request->overlap_ms,
		    record->duration_ms - record->load_ms -
		    fmax(record->prompt_ms, 0) - record->generation_ms));
	if (request->is_cut)
		record->result = REPORT_FAILED;
	else if (record->result == REPORT_SERVED)
		record->result = log_claim_classify(record->status);
	if (record->result == REPORT_FAILED && before.has_server_error) {
		record->has_server_error = true;
		if (known_error_outranks(before.error, record->error))
			record->error = before.error;
	}
}

/* The longest task that fits leaves the shorter ones for shorter requests. */
static void
claim_ended_task(struct log_tracker *tracker, struct log_pending *request,
    bool is_last_chance)
{
	bool has_failed = request->entry.record.status >= 400;
	struct log_task *best = NULL, *task;

	for (size_t i = 0; i < tracker->tasks.count; i++) {
		task = &tracker->tasks.list[i];
		if (task->end.line == 0 || !can_belong(task, request) ||
		    task->start.ms > request->end.ms + SWAP_MS)
			continue;
		/* Until then, another request is more likely to claim it. */
		if (!is_last_chance &&
		    has_failed != (task->result != REPORT_SERVED))
			continue;
		if (best == NULL ||
		    log_tasks_get_work_ms(task) > log_tasks_get_work_ms(best))
			best = task;
	}
	if (best != NULL)
		attach_task(tracker, request, best);
}

/*
 * If a long task is logged late, its request takes a shorter request's task.
 * The shorter request then gets the tokens of the long one, but not its times.
 * A task that fits in the request is accepted after a longer delay.
 */
static void
claim_left_task(struct log_tracker *tracker, struct log_pending *request)
{
	struct request_report *record = &request->entry.record;
	struct log_task *task;
	int64_t limit_ms;

	if (record->kind != REPORT_OF_REQUEST ||
	    log_path_embeds(record->path) || record->status >= 400)
		return;
	for (size_t i = 0; !request->has_task && i < tracker->tasks.count;
	    i++) {
		task = &tracker->tasks.list[i];
		limit_ms = log_tasks_get_work_ms(task) <= record->duration_ms ?
		    LATE_MS : tracker->slack_ms + SWAP_MS;
		if (task->end.line == 0 || task->result != REPORT_SERVED ||
		    llabs(task->end.ms - request->end.ms) > limit_ms)
			continue;
		task->prompt_ms = task->generation_ms = NAN;
		task->is_concurrent = true;
		attach_task(tracker, request, task);
	}
}

/* A request without a prompt ends with its load, while other models run on. */
static bool
is_beside_preload(const struct log_task *task,
    const struct log_pending *request)
{
	return request->entry.record.result == REPORT_SERVED &&
	    request->end.ms - request->loaded.ms < EMPTY_MS &&
	    task->start.line < request->loaded.line;
}

/* Claim a task that was cancelled, or fell silent with the request's end. */
static void
claim_unended_task(struct log_tracker *tracker, struct log_pending *request)
{
	const struct request_report *record = &request->entry.record;
	/* This may be a request without a prompt, which has no task. */
	bool may_be_empty = record->result == REPORT_SERVED &&
	    record->duration_ms < tracker->slack_ms;
	struct log_task *task;

	for (size_t i = 0; i < tracker->tasks.count; i++) {
		task = &tracker->tasks.list[i];
		if (task->end.line != 0 || !log_claim_ran_during(task, request))
			continue;
		/* A logged time has already been compared with the duration. */
		if (may_be_empty && isnan(task->generation_ms)) {
			task->may_have_ended = tracker->has_task_news = true;
			continue;
		}
		if (task->result == REPORT_CANCELLED ||
		    (record->result != REPORT_CANCELLED &&
		    task->seen_ms <= request->end.ms + SWAP_MS &&
		    !is_beside_preload(task, request)))
			attach_task(tracker, request, task);
	}
}

/* One request can have thousands of inputs, so their tasks are not kept. */
static void
claim_embeddings(struct log_tracker *tracker, struct log_pending *request)
{
	struct request_report *record = &request->entry.record;

	if (!log_path_embeds(record->path) || tracker->embedded_tokens == 0 ||
	    record->result == REPORT_CLIENT_ERROR)
		return;
	record->prompt_tokens = fmax(record->prompt_tokens, 0) +
	    tracker->embedded_tokens;
	record->output_tokens = 0;
	tracker->embedded_tokens = 0;
}

void
log_claim_first(struct log_tracker *tracker, struct log_pending *request)
{
	claim_embeddings(tracker, request);
	claim_ended_task(tracker, request, false);
	if (!request->has_task && request->entry.has_run)
		charge_load(tracker, request);
}

void
log_claim_last(struct log_tracker *tracker, struct log_pending *request)
{
	claim_ended_task(tracker, request, true);
	claim_left_task(tracker, request);
	claim_unended_task(tracker, request);
	if (isnan(request->entry.record.prompt_tokens))
		claim_embeddings(tracker, request);
}

void
log_claim_offer_task(struct log_tracker *tracker, struct log_task *task)
{
	struct log_pending *request;

	if (task->result == REPORT_SERVED && isnan(task->output_tokens)) {
		tracker->embedded_tokens += fmax(task->prompt_tokens, 0);
		log_tasks_remove(&tracker->tasks, task);
		return;
	}
	for (size_t i = 0; i < tracker->pending_count; i++) {
		request = get_pending(tracker, i);
		if (!can_belong(task, request))
			continue;
		/* All lines of a short task can follow that of its request. */
		if (task->result == REPORT_SERVED ?
		    request->entry.record.status < 400 &&
		    task->end.ms <= request->end.ms + SWAP_MS :
		    task->start.line < request->end.line) {
			attach_task(tracker, request, task);
			return;
		}
	}
}

static struct log_pending *
find_cancelled(struct log_tracker *tracker, const struct log_task *task)
{
	struct log_pending *request, *oldest = NULL;

	for (size_t i = 0; i < tracker->pending_count; i++) {
		request = get_pending(tracker, i);
		if (task != NULL && log_claim_ran_during(task, request))
			return request;
		if (oldest == NULL && !request->has_task &&
		    request->entry.record.kind == REPORT_OF_REQUEST &&
		    log_claim_may_be_cancelled(&request->entry.record))
			oldest = request;
	}
	return oldest;
}

/* A runner that is short of CPU time can be late with its cancellation. */
static bool
cancel_cut_request(struct log_tracker *tracker, int64_t id)
{
	struct log_pending *request;

	for (size_t i = 0; i < tracker->pending_count; i++) {
		request = get_pending(tracker, i);
		if (!request->is_cut || request->task_id != id ||
		    request->entry.record.has_server_error)
			continue;
		request->is_cut = false;
		request->entry.record.result = REPORT_CANCELLED;
		return true;
	}
	return false;
}

/*
 * Ollama logs status 500 if a client leaves before the first token.  The runner
 * notices that later, and may launch the task only then, or never.
 */
void
log_claim_note_cancel(struct log_tracker *tracker, int64_t id)
{
	struct log_task *task = log_tasks_find(&tracker->tasks, id,
	    LOG_EVENT_TASK_CANCEL);
	struct log_pending *request = find_cancelled(tracker, task);

	if (task == NULL && cancel_cut_request(tracker, id))
		return;
	/* The runner also cancels a task that it has just failed. */
	if (request == NULL || (task != NULL ?
	    task->result != REPORT_CANCELLED : id == tracker->tasks.ended))
		return;
	request->entry.record.result = REPORT_CANCELLED;
	if (task != NULL && log_claim_ran_during(task, request))
		return;
	request->has_task = request->entry.has_run = true;
	if (task != NULL)
		log_tasks_remove(&tracker->tasks, task);
}
