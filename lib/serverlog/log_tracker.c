#include "serverlog/log_tracker.h"

#include <sys/wait.h>

#include <math.h>
#include <stdlib.h>

#include "serverlog/log_path.h"

/* A container engine can swap lines of the two outputs that are this close. */
#define SWAP_MS		300
/* The line of a request follows those that explain it within this time. */
#define HOLD_MS		2000
/* The lines about one failure are at most this far apart. */
#define FAILURE_MS	5000
/* A task that has stopped or is over waits this long for its last lines. */
#define RELEASE_MS	1000
/* One that is cut off waits this long for the news of its runner's death. */
#define CUT_MS		3000
/* A runner logs the cancellation of an invalid call within this time. */
#define CALL_MS		1000
/* A time that is further ahead precedes a change of the clock. */
#define AHEAD_MS	20000
/* A task waits this long for the polls that name its runner. */
#define ASSIGN_MS	(LOG_LATE_MS + 100)
/* A task that writes logs its progress every 3 s. */
#define WRITING_MS	5000
/* The first task of a runner starts this soon after its load. */
#define FIRST_TASK_MS	500
/* A working runner logs the progress of a task at least this often. */
#define PROGRESS_MS	30000
/* A new follower reads the start of a load or a task again for this long. */
#define REREAD_MS	120000
/* The bytes per second that are compared with the catalogue. */
#define MATCH_BYTES	16384
#define STATUS_BAD_REQUEST	400
#define STATUS_NOT_FOUND	404
#define STATUS_CLIENT_LEFT	499
#define STATUS_NOT_IMPLEMENTED	501

static struct log_pending *
get_pending(struct log_tracker *tracker, size_t i)
{
	return &tracker->pending[(tracker->first + i) % LOG_PENDING_MAX];
}

static void
confirm_failure(const struct log_tracker *tracker,
    struct request_report *record)
{
	record->result = REPORT_FAILED;
	record->has_server_error = true;
	if (known_error_outranks(tracker->error, record->error))
		record->error = tracker->error;
}

/* Return the first unclaimed truncation to that size, or to any for NaN. */
static const struct log_truncation *
claim_truncation(struct log_tracker *tracker, int64_t since_ms, uint64_t line,
    double kept)
{
	struct log_truncation *cut = tracker->truncations;

	for (size_t i = 0; i < LOG_TRUNCATIONS_MAX; i++, cut++) {
		if (cut->at.line == 0 || cut->at.line > line ||
		    cut->at.ms < since_ms || fabs(kept - cut->kept) > 1)
			continue;
		cut->at.line = 0;
		return cut;
	}
	return NULL;
}

static void
name_runner(struct log_tracker *tracker, struct log_task *task,
    struct log_entry *entry)
{
	const struct log_runner *runner;

	(void)log_runners_assign(&tracker->runners, &tracker->tasks, task);
	runner = log_runners_find(&tracker->runners, task->runner);
	if (runner == NULL)
		return;
	entry->blob = runner->blob;
	entry->name = runner->name;
}

static void
finish_task(struct log_tracker *tracker, struct log_pending *pending)
{
	struct log_task *task = log_tasks_find(&tracker->tasks,
	    pending->task_line);
	struct request_report *record = &pending->entry.record;
	struct log_runner *runner;

	if (task == NULL)
		return;
	record->may_be_cut = task->cancel_ms != 0;
	name_runner(tracker, task, &pending->entry);
	runner = log_runners_find(&tracker->runners, task->runner);
	if (runner == NULL) {
		if (task->start.ms - tracker->loading_ms < FIRST_TASK_MS)
			record->load_ms = NAN;
	} else if (task->start.ms - runner->loaded_ms <
	    FIRST_TASK_MS + tracker->slack_ms) {
		record->load_ms = runner->load_ms;
		runner->load_ms = 0;
	}
}

static void
finish_request(struct log_tracker *tracker, struct log_pending *request)
{
	struct log_entry *entry = &request->entry;
	struct request_report *record = &entry->record;
	const struct log_truncation *cut;

	if (!entry->has_run && !record->has_server_error)
		entry->blob = entry->name = 0;
	if (entry->has_run && !tracker->status.has_tokens &&
	    (cut = claim_truncation(tracker, request->start_ms,
	    request->end.line, NAN)) != NULL) {
		record->is_truncated = true;
		record->sent_tokens = cut->sent;
		record->kept_tokens = cut->kept;
	}
}

static void
finish_oldest(struct log_tracker *tracker)
{
	struct log_pending *pending = get_pending(tracker, 0);
	struct log_entry *entry = &pending->entry;

	/* The warning about a call names nothing, so it can fit several. */
	if (pending->is_suspect) {
		entry->is_judged = true;
		entry->record.has_server_error =
		    tracker->suspects <= tracker->invalid_calls;
		entry->has_run |= entry->record.has_server_error;
		entry->record.result = entry->record.has_server_error ?
		    REPORT_FAILED : REPORT_STOPPED;
	}
	if (entry->record.kind == REPORT_OF_TASK)
		finish_task(tracker, pending);
	else if (entry->record.kind == REPORT_OF_REQUEST)
		finish_request(tracker, pending);
	entry->has_tasks = tracker->status.has_tokens;
	tracker->emit(tracker->context, entry);
	tracker->status.position = entry->position;
	/* Restarting the ring keeps most of its pages untouched. */
	tracker->first = --tracker->pending_count == 0 ? 0 : tracker->first + 1;
}

static struct log_entry
make_entry(const struct log_tracker *tracker)
{
	struct log_entry entry = { .record = log_wire_empty_record(),
		.position = tracker->position,
		.loading_ms = tracker->loading_ms };

	entry.record.ended_ns = tracker->position.ns;
	entry.record.load_ms = 0;
	return entry;
}

static struct log_pending *
add_pending(struct log_tracker *tracker)
{
	struct log_pending *pending;

	if (tracker->pending_count == LOG_PENDING_MAX)
		finish_oldest(tracker);
	pending = get_pending(tracker, tracker->pending_count++);
	*pending = (struct log_pending){ .entry = make_entry(tracker),
		.end = tracker->now };
	return pending;
}

/*
 * The tasks are in the same output as the warning, so they stand for their
 * requests if they are logged.  A runner can be slow to notice the end.
 */
static void
suspect_of_call(struct log_tracker *tracker, struct log_pending *pending)
{
	const struct request_report *record = &pending->entry.record;
	int64_t delay_ms = record->ended_ns / NS_PER_MS -
	    tracker->invalid_call_ms;
	bool is_task = record->kind == REPORT_OF_TASK;

	if (pending->is_suspect || is_task != tracker->status.has_tokens ||
	    record->kind == REPORT_OF_PULL || log_path_embeds(record->path) ||
	    record->result == REPORT_CLIENT_ERROR || delay_ms < -SWAP_MS ||
	    delay_ms > (record->result == REPORT_STOPPED ? CALL_MS : SWAP_MS) ||
	    tracker->invalid_call_ms < pending->start_ms)
		return;
	pending->is_suspect = true;
	tracker->suspects++;
}

static void
name_only_runner(const struct log_tracker *tracker, struct log_entry *entry)
{
	if (!tracker->load.is_alone)
		return;
	entry->blob = tracker->load.blob;
	entry->name = tracker->load.name;
}

/* A sum that is cut in two belongs to no single request. */
static void
end_inputs(struct log_tracker *tracker, bool continues)
{
	struct log_entry *entry = &add_pending(tracker)->entry;

	entry->record = tracker->inputs.sum;
	entry->record.is_estimated = tracker->inputs.continues || continues;
	entry->has_run = true;
	if (tracker->load.start.ms * NS_PER_MS < entry->record.started_ns)
		name_only_runner(tracker, entry);
	tracker->inputs.sum.id = tracker->inputs.answered_ms = 0;
	tracker->inputs.continues = continues;
}

static void
add_input(struct log_tracker *tracker, const struct log_task *task)
{
	struct request_report *sum = &tracker->inputs.sum;

	if (sum->id == 0) {
		*sum = log_wire_empty_record();
		log_tasks_describe(task, sum);
		sum->path = LOG_PATH_EMBED;
		sum->output_tokens = 0;
	} else
		sum->prompt_tokens += task->prompt_tokens;
	sum->ended_ns = sum->advanced_ns = task->seen_ms * NS_PER_MS;
}

static void
end_task(struct log_tracker *tracker, struct log_task *task)
{
	struct log_pending *pending;

	task->end = tracker->now;
	tracker->has_task_news = true;
	if (task->is_child)
		return;
	if (task->result == REPORT_SERVED && isnan(task->output_tokens)) {
		task->output_tokens = 0;
		if (tracker->is_ollama) {
			add_input(tracker, task);
			return;
		}
	}
	/* llama-server also cancels drover's polls, which have no slot. */
	if (!tracker->is_ollama && task->result == REPORT_STOPPED &&
	    task->cancel_line == task->start.line)
		return;
	pending = add_pending(tracker);
	pending->task_line = task->start.line;
	pending->entry.has_run = true;
	pending->start_ms = task->start.ms;
	log_tasks_describe(task, &pending->entry.record);
	suspect_of_call(tracker, pending);
}

static void
fail_task(struct log_tracker *tracker, struct log_task *task,
    const struct known_error *error)
{
	task->result = REPORT_FAILED;
	task->error = error;
	if (task->over_ms == 0)
		task->over_ms = tracker->now.ms;
	end_task(tracker, task);
}

/* Return since when a task has been expected to end, or 0. */
static int64_t
get_due_ms(const struct log_task *task)
{
	if (task->end.line != 0 || log_tasks_is_running(task))
		return 0;
	if (task->result == REPORT_STOPPED)
		return task->cancel_ms;
	return isnan(task->output_tokens) ? task->over_ms : task->seen_ms;
}

static void
find_orphans(struct log_tracker *tracker, int64_t now_ms)
{
	struct log_task *task;

	LOG_TASK_EACH(task, &tracker->tasks) {
		if (task->end.line != 0 || (now_ms - MAX(task->seen_ms,
		    task->progress.polled_ms) < LOG_SILENT_MS &&
		    !log_runners_have_left(&tracker->runners, task, false)))
			continue;
		task->is_orphan = log_runners_have_left(&tracker->runners, task,
		    true);
		if (log_tasks_is_running(task)) {
			task->over_ms = now_ms;
			tracker->has_task_news = true;
		}
	}
}

/*
 * End the tasks whose last lines are lost, as when Ollama evicts their runner.
 * Returns the earliest time at which another one may have ended, or "now_ms".
 */
static int64_t
end_due_tasks(struct log_tracker *tracker, int64_t now_ms)
{
	int64_t held_ms = now_ms, due_ms;
	struct log_task *task;
	bool is_cut;

	tracker->runners.now_ms = now_ms != INT64_MAX ? now_ms : tracker->now.ms;
	find_orphans(tracker, tracker->runners.now_ms);
	LOG_TASK_EACH(task, &tracker->tasks) {
		if ((due_ms = get_due_ms(task)) == 0)
			continue;
		is_cut = task->result == REPORT_SERVED &&
		    isnan(task->output_tokens);
		/* A poll has the real time, which is ahead of a late log. */
		if (due_ms - now_ms < AHEAD_MS && now_ms - due_ms < (is_cut &&
		    !task->is_orphan ? CUT_MS : RELEASE_MS)) {
			held_ms = MIN(held_ms, due_ms);
			continue;
		}
		if (is_cut)
			task->result = REPORT_UNKNOWN;
		end_task(tracker, task);
	}
	return held_ms;
}

static bool
has_running_task(const struct log_tracker *tracker, int64_t since_ms)
{
	const struct log_task *task;

	LOG_TASK_EACH(task, &tracker->tasks)
		if (log_tasks_is_running(task) && task->start.ms >= since_ms &&
		    isnan(task->progress.written))
			return true;
	return false;
}

static void
end_due_inputs(struct log_tracker *tracker, int64_t now_ms)
{
	int64_t last_ms = tracker->inputs.sum.ended_ns / NS_PER_MS;

	if (tracker->inputs.sum.id == 0)
		return;
	if (now_ms == INT64_MAX || (llabs(now_ms - last_ms) >= SWAP_MS &&
	    !has_running_task(tracker, last_ms - SWAP_MS)))
		end_inputs(tracker, false);
	else if (tracker->inputs.answered_ms != 0 &&
	    llabs(now_ms - tracker->inputs.answered_ms) >= HOLD_MS)
		end_inputs(tracker, now_ms - last_ms < SWAP_MS);
}

/* Check whether a later line or poll can still change an entry. */
static bool
must_wait(struct log_tracker *tracker, const struct log_pending *pending,
    int64_t now_ms)
{
	/* The clock may also have been set back. */
	int64_t age_ms = llabs(now_ms - pending->end.ms);
	const struct log_runner *runner;
	struct log_task *task;

	if (age_ms < SWAP_MS + (pending->is_suspect ? CALL_MS : 0))
		return true;
	if (age_ms >= ASSIGN_MS ||
	    (task = log_tasks_find(&tracker->tasks, pending->task_line)) ==
	    NULL || log_runners_assign(&tracker->runners, &tracker->tasks, task))
		return false;
	LOG_RUNNER_EACH(runner, &tracker->runners)
		if (log_runner_can_answer(runner) &&
		    (runner->answered_line < task->start.line ||
		    now_ms - task->start.ms < LOG_LATE_MS))
			return true;
	return false;
}

static bool
is_loading(const struct log_tracker *tracker)
{
	return tracker->load.start.line != 0 && tracker->load.end.line == 0;
}

static bool
is_within(int64_t line_ms, int64_t now_ms, int64_t limit_ms)
{
	return line_ms != 0 && llabs(now_ms - line_ms) < limit_ms;
}

/* Check for a load, an error or a task whose access line may yet follow. */
static bool
awaits_request(const struct log_tracker *tracker, int64_t now_ms)
{
	const struct log_task *task;

	if (is_within(tracker->error_ms, now_ms, HOLD_MS) ||
	    is_within(tracker->loading_ms, now_ms,
	    is_loading(tracker) ? REREAD_MS : HOLD_MS))
		return true;
	LOG_TASK_EACH(task, &tracker->tasks)
		if (task->end.line == 0 &&
		    is_within(task->start.ms, now_ms, REREAD_MS))
			return true;
	return tracker->inputs.sum.id != 0;
}

void
log_tracker_advance(struct log_tracker *tracker, int64_t now_ms)
{
	struct log_status *status = &tracker->status;
	int64_t held_ms = end_due_tasks(tracker, now_ms);

	end_due_inputs(tracker, now_ms);
	while (tracker->pending_count > 0 &&
	    !must_wait(tracker, get_pending(tracker, 0), now_ms))
		finish_oldest(tracker);
	if (tracker->pending_count > 0)
		held_ms = MIN(held_ms, get_pending(tracker, 0)->end.ms);
	if (tracker->inputs.sum.id != 0)
		held_ms = MIN(held_ms, tracker->inputs.answered_ms != 0 ?
		    tracker->inputs.answered_ms : now_ms);
	status->is_holding = held_ms != now_ms || tracker->pending_count > 0 ||
	    tracker->inputs.sum.id != 0;
	if (now_ms == INT64_MAX)
		held_ms = now_ms = tracker->now.ms;
	status->through_ms = held_ms;
	status->loading_blob = is_loading(tracker) ? tracker->load.blob : 0;
	status->loading_name = is_loading(tracker) ? tracker->load.name : 0;
	/*
	 * The next follower needs all the lines that explain a request, but
	 * must not return to a flood.
	 */
	if (tracker->pending_count == 0 && (!tracker->is_ollama ||
	    status->has_skipped || !awaits_request(tracker, now_ms)))
		status->position = tracker->position;
}

static enum report_outcome
classify_status(int status)
{
	if (status == STATUS_CLIENT_LEFT)
		return REPORT_CANCELLED;
	if (status / 100 == 4 || status == STATUS_NOT_IMPLEMENTED)
		return REPORT_CLIENT_ERROR;
	return status >= 500 ? REPORT_FAILED : REPORT_SERVED;
}

/* Ollama logs status 400 if a client leaves a request for embeddings. */
static bool
is_refusal(const struct request_report *record)
{
	return record->result == REPORT_CLIENT_ERROR &&
	    (record->status != STATUS_BAD_REQUEST ||
	    !log_path_embeds(record->path));
}

/* A call can also prove invalid at the very end of its task. */
static void
note_invalid_call(struct log_tracker *tracker)
{
	bool is_open = false;

	for (size_t i = 0; i < tracker->pending_count; i++)
		is_open |= get_pending(tracker, i)->is_suspect;
	if (!is_open && tracker->now.ms - tracker->invalid_call_ms > CALL_MS)
		tracker->invalid_calls = tracker->suspects = 0;
	tracker->invalid_calls++;
	tracker->invalid_call_ms = tracker->now.ms;
	for (size_t i = 0; i < tracker->pending_count; i++)
		suspect_of_call(tracker, get_pending(tracker, i));
}

/* Explain a request's end from the lines that Ollama has logged during it. */
static void
judge_request(struct log_tracker *tracker, struct log_pending *request)
{
	struct log_entry *entry = &request->entry;
	struct request_report *record = &entry->record;
	int64_t since_ms = MAX(request->start_ms, 1);
	bool has_load = is_loading(tracker) &&
	    tracker->load.start.ms >= since_ms;
	/*
	 * A request that outlives an error may have been cancelled later.  But
	 * a failed load is reported only once its runner has exited.
	 */
	int64_t recent_ms = has_load ? since_ms :
	    MAX(since_ms, tracker->now.ms - FAILURE_MS);
	bool has_crashed = tracker->crash_ms >= since_ms;

	if (is_refusal(record))
		return;
	entry->has_run = record->result == REPORT_SERVED || has_crashed;
	if (record->result == REPORT_SERVED) {
		/* Another model's stream outlives the crash. */
		if (has_crashed &&
		    tracker->now.ms - tracker->crash_ms < FAILURE_MS)
			confirm_failure(tracker, record);
	} else if (tracker->cancellations > 0 &&
	    tracker->cancel_ms >= since_ms) {
		tracker->cancellations--;
		record->result = REPORT_CANCELLED;
	} else if (record->result == REPORT_FAILED &&
	    MAX(tracker->error_ms, tracker->dead_ms) >= recent_ms) {
		if (tracker->error_ms < since_ms)
			tracker->error = NULL;
		confirm_failure(tracker, record);
		if (has_load) {
			entry->blob = tracker->load.blob;
			entry->name = tracker->load.name;
		} else if (!has_crashed)
			entry->blob = entry->name = 0;
	}
	/* A crash belongs to the load only until a request has failed. */
	if (record->status >= 400 && has_load)
		tracker->load.start.line = 0;
}

/* The first request that can have waited for a load is charged with it. */
static void
charge_load(struct log_tracker *tracker, struct log_pending *request)
{
	struct request_report *record = &request->entry.record;

	/* The time of a load is rounded to 10 ms. */
	if (!(tracker->load.ms > 0) || !request->entry.has_run ||
	    request->start_ms > tracker->load.start.ms ||
	    record->duration_ms + 10 < tracker->load.ms)
		return;
	record->load_ms = fmin(tracker->load.ms, record->duration_ms);
	tracker->load.ms = 0;
}

static void
add_request(struct log_tracker *tracker, const struct log_event *event)
{
	struct log_pending *request = add_pending(tracker);
	struct request_report *record = &request->entry.record;

	/* Above a minute, a duration is cut to whole seconds. */
	request->start_ms = tracker->now.ms - (int64_t)event->ms -
	    tracker->slack_ms - (event->ms >= 60 * MS_PER_S ? MS_PER_S : 0);
	request->entry.is_marked = event->is_marked;
	record->status = event->status;
	record->result = classify_status(event->status);
	record->path = event->path;
	record->duration_ms = event->ms;
	str_set(record->client, sizeof(record->client), event->client);
	if (event->kind == LOG_EVENT_PULL) {
		record->kind = REPORT_OF_PULL;
		return;
	}
	name_only_runner(tracker, &request->entry);
	record->is_concurrent = tracker->used_ms >
	    request->start_ms + 2 * tracker->slack_ms;
	/* It can have waited until the previous request ended. */
	record->wait_ms = fmax(event->ms -
	    (double)(tracker->now.ms - tracker->used_ms), 0);
	if (record->status != STATUS_NOT_FOUND)
		tracker->used_ms = tracker->now.ms;
	else if (log_path_find_wrong(record->path) != NULL)
		record->error = known_error_find("unknown_endpoint");
	if (log_path_embeds(record->path) && tracker->inputs.sum.id != 0 &&
	    tracker->inputs.answered_ms == 0)
		tracker->inputs.answered_ms = tracker->now.ms;
	judge_request(tracker, request);
	charge_load(tracker, request);
	suspect_of_call(tracker, request);
}

/* Ollama waits 32 s after the last attempt at a part of a download. */
static void
explain_pull(struct log_tracker *tracker)
{
	struct log_pending *pull;

	for (size_t i = tracker->pending_count;
	    tracker->pull_error != PULL_ERROR_NONE && i-- > 0;) {
		pull = get_pending(tracker, i);
		if (pull->entry.record.kind != REPORT_OF_PULL ||
		    pull->entry.record.pull_error != PULL_ERROR_NONE ||
		    tracker->pull_error_ms > pull->end.ms + SWAP_MS ||
		    tracker->pull_error_ms < MAX(pull->start_ms,
		    pull->end.ms - 40 * MS_PER_S))
			continue;
		pull->entry.record.result = REPORT_FAILED;
		pull->entry.record.pull_error = tracker->pull_error;
		tracker->pull_error = PULL_ERROR_NONE;
	}
}

/* Without polls, an idle runner is the only sign that a task's end is lost. */
static bool
seems_to_run(const struct log_tracker *tracker, const struct log_task *task)
{
	return log_tasks_is_running(task) && !task->is_child &&
	    (tracker->runners.has_answers || !task->precedes_idle ||
	    tracker->now.ms - task->seen_ms < WRITING_MS);
}

size_t
log_tracker_list_running(struct log_tracker *tracker,
    struct log_entry entries[LOG_RUNNING_MAX])
{
	struct log_entry *entry = entries;
	struct log_task *task;

	LOG_TASK_EACH(task, &tracker->tasks) {
		if (!seems_to_run(tracker, task) ||
		    entry == entries + LOG_RUNNING_MAX)
			continue;
		*entry = make_entry(tracker);
		log_tasks_describe(task, &entry->record);
		name_runner(tracker, task, entry);
		entry->has_run = entry->is_running = true;
		entry++;
	}
	return (size_t)(entry - entries);
}

/* Ollama logs nothing about the requests that its own end has cut off. */
static void
note_start(struct log_tracker *tracker)
{
	struct log_task *task;

	LOG_TASK_EACH(task, &tracker->tasks)
		if (seems_to_run(tracker, task) && task->seen_ms >=
		    MAX(tracker->answered_ms - PROGRESS_MS, tracker->dead_ms)) {
			task->result = REPORT_UNKNOWN;
			end_task(tracker, task);
			get_pending(tracker, tracker->pending_count -
			    1)->entry.is_cut_off = true;
		}
	log_tracker_advance(tracker, INT64_MAX);
	log_runners_note_count(&tracker->runners, 0, 0, tracker->now.line);
	tracker->tasks.count = 0;
	tracker->has_task_news = true;
	tracker->load.is_alone = false;
	tracker->load.start.line = 0;
	tracker->status.has_tokens = tracker->status.has_progress = false;
}

static bool
may_match(struct log_tracker *tracker, const char *text)
{
	tracker->matched_bytes += strlen(text);
	return tracker->matched_bytes <= MATCH_BYTES;
}

/* An error can follow the line of the request that it has failed. */
static void
explain_late(struct log_tracker *tracker, enum report_outcome result)
{
	struct log_pending *last;
	size_t i = tracker->pending_count;

	while (i > 0 && get_pending(tracker, i - 1)->entry.record.kind ==
	    REPORT_OF_TASK)
		i--;
	if (i == 0)
		return;
	last = get_pending(tracker, i - 1);
	if (last->entry.record.kind != REPORT_OF_REQUEST ||
	    last->entry.record.result != REPORT_FAILED ||
	    last->entry.record.has_server_error ||
	    tracker->now.ms > last->end.ms + SWAP_MS ||
	    tracker->load.start.line > last->end.line)
		return;
	last->entry.record.result = result;
	last->entry.blob = last->entry.name = 0;
	if (result == REPORT_FAILED)
		confirm_failure(tracker, &last->entry.record);
}

static void
note_error(struct log_tracker *tracker, const struct log_event *event)
{
	static const char key[] = " error=\"";
	const struct known_error *error = NULL, *sent = NULL;
	const char *value = strstr(event->text, key);
	struct log_task *task;

	if (may_match(tracker, event->text)) {
		error = known_error_match_log(event->text);
		/* Ollama logs the same error that it sends to the client. */
		if (value != NULL && event->kind == LOG_EVENT_ERROR)
			sent = known_error_match_response(value + strlen(key),
			    500);
		if (known_error_outranks(sent, error))
			error = sent;
	}
	if (event->kind < LOG_EVENT_ERROR && (error == NULL ||
	    (error->traits & (ERROR_OF_REQUEST | ERROR_ROUTINE)) != 0))
		return;
	if (tracker->now.ms - tracker->error_ms > FAILURE_MS ||
	    known_error_outranks(error, tracker->error))
		tracker->error = error;
	tracker->error_ms = tracker->now.ms;
	explain_late(tracker, REPORT_FAILED);
	if (event->kind != LOG_EVENT_CRASH || is_loading(tracker))
		return;
	tracker->crash_ms = tracker->now.ms;
	tracker->has_task_news = true;
	/* Ollama logs this for an unload if the runner ever had an error. */
	if (value == NULL ||
	    !str_has_prefix(value + strlen(key), "signal: killed\""))
		tracker->status.crash = (struct log_crash){
			.ns = tracker->position.ns, .error = tracker->error };
	LOG_TASK_EACH(task, &tracker->tasks)
		if (!tracker->is_ollama && task->end.line == 0)
			fail_task(tracker, task, tracker->error);
}

/*
 * Ollama reports the time since a runner's launch again when the waiting
 * request proceeds.  The next runner may have been launched by then.
 */
static bool
is_of_earlier_load(const struct log_tracker *tracker,
    const struct log_event *event)
{
	int64_t launch_ms = tracker->now.ms - (int64_t)fmax(event->ms, 0);

	return llabs(launch_ms - tracker->earlier_launch_ms) <
	    llabs(launch_ms - tracker->status.launched_ms);
}

static void
note_load(struct log_tracker *tracker, const struct log_event *event)
{
	struct log_runners *runners = &tracker->runners;
	struct log_runner *runner;

	tracker->loading_ms = tracker->now.ms;
	tracker->has_task_news = true;
	if (event->kind == LOG_EVENT_RUNNERS) {
		tracker->load.is_alone = event->count == 1 &&
		    tracker->load.start.line != 0;
		if (event->count >= 1)
			log_runners_note_count(runners, (size_t)event->count,
			    tracker->load.runner, tracker->now.line);
		find_orphans(tracker, tracker->now.ms);
		return;
	}
	if (event->kind == LOG_EVENT_LOAD) {
		tracker->earlier_launch_ms = tracker->status.launched_ms;
		tracker->status.launched_ms = tracker->now.ms;
		memset(&tracker->load, 0, sizeof(tracker->load));
		tracker->load.start = tracker->now;
		tracker->load.blob = event->blob;
		tracker->load.runner = log_runners_add(runners, event->port,
		    event->blob, tracker->now.line);
	} else if (is_loading(tracker) && !is_of_earlier_load(tracker, event)) {
		tracker->load.end = tracker->now;
		tracker->load.ms = event->ms;
		runners->wants_scan = true;
		runner = log_runners_find(runners, tracker->load.runner);
		if (runner != NULL) {
			runner->load_ms = event->ms;
			runner->loaded_ms = tracker->now.ms;
		}
	}
	/* A load that succeeds can log harmless errors. */
	tracker->error_ms = tracker->crash_ms = 0;
}

static void
note_model(struct log_tracker *tracker, uint32_t name)
{
	struct log_runner *runner = log_runners_find(&tracker->runners,
	    tracker->load.runner);

	if (tracker->load.name != 0 || runner == NULL)
		return;
	runner->name = tracker->load.name = name;
}

static void
note_death(struct log_tracker *tracker, double wait_status)
{
	struct log_crash *crash = &tracker->status.crash;
	struct log_task *task;

	tracker->dead_ms = tracker->now.ms;
	if (is_loading(tracker))
		return;
	/* An error since the last load is this runner's. */
	if (tracker->crash_ms == 0)
		crash->error = NULL;
	crash->ns = tracker->position.ns;
	crash->signal = WTERMSIG((int)fmin(fmax(wait_status, 0), UINT16_MAX));
	tracker->has_task_news = true;
	/* The line names no runner, so the others' tasks must be spared. */
	LOG_TASK_EACH(task, &tracker->tasks)
		if (task->end.line == 0 && task->result == REPORT_SERVED &&
		    isnan(task->output_tokens) &&
		    (task->over_ms != 0 || tracker->load.is_alone))
			fail_task(tracker, task, crash->error != NULL ?
			    crash->error : known_error_find("runner_exited"));
}

static void
apply_ollama_event(struct log_tracker *tracker, const struct log_event *event)
{
	switch (event->kind) {
	case LOG_EVENT_REQUEST:
	case LOG_EVENT_PULL:
		add_request(tracker, event);
		if (event->kind == LOG_EVENT_PULL)
			explain_pull(tracker);
		tracker->answered_ms = tracker->now.ms;
		tracker->status.understood++;
		break;
	case LOG_EVENT_POLL:
		tracker->answered_ms = tracker->now.ms;
		tracker->status.understood++;
		break;
	case LOG_EVENT_PULL_ERROR:
		tracker->pull_error = pull_error_match(event->text);
		tracker->pull_error_ms = tracker->now.ms;
		explain_pull(tracker);
		break;
	case LOG_EVENT_START:
		note_start(tracker);
		break;
	case LOG_EVENT_LOAD:
	case LOG_EVENT_LOADED:
	case LOG_EVENT_RUNNERS:
		note_load(tracker, event);
		break;
	case LOG_EVENT_MODEL:
		note_model(tracker, event->name);
		break;
	case LOG_EVENT_TRUNCATION:
		tracker->truncations[tracker->truncation_count++ %
		    LOG_TRUNCATIONS_MAX] = (struct log_truncation){
			tracker->now, event->count, event->kept };
		break;
	case LOG_EVENT_CANCELLATION:
		if (tracker->now.ms - tracker->cancel_ms > HOLD_MS)
			tracker->cancellations = 0;
		tracker->cancellations++;
		tracker->cancel_ms = tracker->now.ms;
		explain_late(tracker, REPORT_CANCELLED);
		break;
	case LOG_EVENT_INVALID_CALL:
		note_invalid_call(tracker);
		break;
	case LOG_EVENT_DEAD:
		note_death(tracker, event->count);
		break;
	default:
		break;
	}
}

static void
apply_task_event(struct log_tracker *tracker, const struct log_event *event)
{
	struct log_task *task = log_tasks_apply(&tracker->tasks, event,
	    tracker->now);
	const struct log_truncation *cut;

	/* At a low verbosity, llama-server logs only its warnings. */
	tracker->status.understood += !tracker->is_ollama &&
	    (event->kind == LOG_EVENT_LAUNCH ||
	    event->kind == LOG_EVENT_RELEASE);
	tracker->status.has_tokens = tracker->has_task_news = true;
	tracker->status.has_progress |= event->kind == LOG_EVENT_BATCH ||
	    event->kind == LOG_EVENT_READING ||
	    event->kind == LOG_EVENT_WRITING;
	if (task == NULL)
		return;
	if (event->kind == LOG_EVENT_LAUNCH)
		(void)log_runners_assign(&tracker->runners, &tracker->tasks,
		    task);
	if (event->kind == LOG_EVENT_PROMPT && (cut = claim_truncation(tracker,
	    0, tracker->now.line, fmax(event->count, 0))) != NULL) {
		task->is_truncated = true;
		task->sent_tokens = cut->sent;
		task->kept_tokens = cut->kept;
	}
	if (task->end.line == tracker->now.line &&
	    (event->kind == LOG_EVENT_RELEASE ||
	    event->kind == LOG_EVENT_TASK_ERROR))
		end_task(tracker, task);
}

void
log_tracker_add(struct log_tracker *tracker, const char *line,
    const struct log_position *position)
{
	int64_t now_ms = position->ns / NS_PER_MS;
	struct log_event event;
	struct log_task *task;

	if (now_ms != tracker->now.ms)
		log_tracker_advance(tracker, now_ms);
	if (now_ms / MS_PER_S != tracker->now.ms / MS_PER_S)
		tracker->matched_bytes = 0;
	tracker->position = *position;
	tracker->now = (struct log_moment){ now_ms, tracker->now.line + 1 };
	log_event_parse(&event, line);
	if (event.kind == LOG_EVENT_TASK_ERROR && !may_match(tracker, line))
		event.text = "";
	if (event.kind >= LOG_EVENT_SLOT)
		apply_task_event(tracker, &event);
	else if (event.kind == LOG_EVENT_IDLE)
		LOG_TASK_EACH(task, &tracker->tasks)
			task->precedes_idle = true;
	else if (event.kind == LOG_EVENT_SUPPRESSED)
		tracker->status.has_skipped = true;
	else if (event.kind == LOG_EVENT_ERROR ||
	    event.kind == LOG_EVENT_CRASH || (event.traits & LOG_SUSPECT) != 0)
		note_error(tracker, &event);
	else if (tracker->is_ollama)
		apply_ollama_event(tracker, &event);
}
