#include "serverlog/log_tracker.h"

#include <sys/wait.h>

#include <math.h>
#include <stdlib.h>

#include "serverlog/log_claim.h"
#include "serverlog/log_path.h"

/* llama-server checks once a second whether its client has left. */
#define HOLD_MS		2000
/* The lines about one failure are at most this far apart. */
#define FAILURE_MS	5000
/* A request whose task has fallen silent waits this long for the reason. */
#define CUT_MS		4000
/* A working runner logs the progress of a task at least this often. */
#define PROGRESS_MS	30000
/* A new follower reads the start of a load or a task again for this long. */
#define REREAD_MS	120000
/* The bytes per second that are compared with the catalogue. */
#define MATCH_BYTES	16384
#define STATUS_NOT_FOUND	404
#define STATUS_ERROR		500
#define STATUS_CLOUD_ERROR	502

static void
confirm_failure(const struct log_tracker *tracker,
    struct request_report *record)
{
	record->result = REPORT_FAILED;
	record->has_server_error = true;
	if (known_error_outranks(tracker->error, record->error))
		record->error = tracker->error;
}

static void
claim_truncation(struct log_tracker *tracker, struct log_pending *request)
{
	struct request_report *record = &request->entry.record;
	struct log_truncation *cut = tracker->truncations;

	for (size_t i = 0; i < LOG_TRUNCATIONS_MAX; i++, cut++) {
		if (cut->at.line == 0 || cut->at.line > request->end.line ||
		    cut->at.ms < request->start_ms ||
		    fabs(record->prompt_tokens - cut->kept) > 1)
			continue;
		record->is_truncated = true;
		record->sent_tokens = cut->sent;
		record->kept_tokens = cut->kept;
		cut->at.line = 0;
		return;
	}
}

static void
finish_oldest(struct log_tracker *tracker)
{
	struct log_pending *request = get_pending(tracker, 0);
	struct log_entry *entry = &request->entry;

	log_claim_last(tracker, request);
	/* Its task looks cancelled or served. */
	if (request->has_invalid_call) {
		entry->record.result = REPORT_FAILED;
		entry->record.has_server_error = entry->has_run = true;
	}
	require_evidence(tracker, request);
	if (request->is_cut && tracker->dead_ms >= request->start_ms &&
	    entry->record.error == NULL)
		entry->record.error = known_error_find("runner_exited");
	entry->awaits_exit = request->is_cut &&
	    entry->record.result == REPORT_UNKNOWN &&
	    tracker->load.start.line < request->end.line;
	entry->has_tasks = tracker->status.has_tokens;
	if (lacks_task(tracker, request))
		entry->has_run = false;
	if (entry->has_run)
		claim_truncation(tracker, request);
	else if (!entry->record.has_server_error)
		entry->blob = 0;
	if (entry->is_marked && entry->record.kind == REPORT_OF_REQUEST) {
		tracker->status.marked++;
		tracker->status.marked_errors +=
		    report_is_error(&entry->record);
	} else if (!entry->is_marked && !is_empty(tracker, request))
		tracker->emit(tracker->context, entry);
	tracker->status.position = entry->position;
	/* Restarting the ring keeps most of its pages untouched. */
	tracker->first = --tracker->pending_count == 0 ? 0 : tracker->first + 1;
}

/* Return how long later lines can change a request's entry. */
static int64_t
get_hold_ms(const struct log_pending *request)
{
	if (!request->has_task)
		return HOLD_MS;
	return request->entry.blob == 0 && request->entry.window_ms != 0 ?
	    request->entry.window_ms + LOG_EXPIRY_MS : 0;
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
	const struct log_task *task = tracker->tasks.list;

	if (is_within(tracker->error_ms, now_ms, HOLD_MS) ||
	    is_within(tracker->loading_ms, now_ms,
	    is_loading(tracker) ? REREAD_MS : HOLD_MS))
		return true;
	for (size_t i = 0; i < tracker->tasks.count; i++, task++)
		if (task->end.line == 0 ?
		    is_within(task->start.ms, now_ms, REREAD_MS) :
		    is_within(task->seen_ms, now_ms, HOLD_MS))
			return true;
	return false;
}

void
log_tracker_advance(struct log_tracker *tracker, int64_t now_ms)
{
	const struct log_pending *request;

	while (tracker->pending_count > 0) {
		request = get_pending(tracker, 0);
		/* The clock may also have been set back. */
		if (llabs(now_ms - request->end.ms) < get_hold_ms(request) ||
		    awaits_death(tracker, now_ms))
			return;
		finish_oldest(tracker);
	}
	if (now_ms == INT64_MAX)
		now_ms = tracker->now.ms;
	/*
	 * The next follower needs all the lines that explain a request, but
	 * must not return to a flood.
	 */
	if (!tracker->is_ollama || tracker->status.has_skipped ||
	    !awaits_request(tracker, now_ms))
		tracker->status.position = tracker->position;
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

	if (record->result == REPORT_CLIENT_ERROR &&
	    !log_claim_may_be_cancelled(record))
		return;
	if (tracker->invalid_call_ms >= MAX(since_ms,
	    tracker->now.ms - tracker->slack_ms - SWAP_MS) &&
	    !log_path_embeds(record->path)) {
		request->has_invalid_call = true;
		tracker->invalid_call_ms = 0;
	}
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
		if (has_load)
			entry->blob = tracker->load.blob;
		else if (!has_crashed)
			entry->blob = 0;
	}
	/* A crash belongs to the load only until a request has failed. */
	if (record->status >= 400 && has_load)
		tracker->load.start.line = 0;
}

static void
add_request(struct log_tracker *tracker, const struct log_event *event)
{
	struct log_pending *request;
	struct request_report *record;

	if (tracker->pending_count == LOG_PENDING_MAX)
		finish_oldest(tracker);
	request = get_pending(tracker, tracker->pending_count++);
	*request = (struct log_pending){ .end = tracker->now,
		.start_ms = tracker->now.ms - (int64_t)event->ms -
		    tracker->slack_ms -
		    (event->ms >= 60 * MS_PER_S ? MS_PER_S : 0),
		.entry = { .record = log_wire_empty_record(),
		    .position = tracker->position, .blob = tracker->only_blob,
		    .name = tracker->load.name,
		    .loading_ms = tracker->loading_ms,
		    .is_marked = event->is_marked } };
	record = &request->entry.record;
	record->status = event->status;
	record->result = log_claim_classify(event->status);
	record->path = event->path;
	record->duration_ms = event->ms;
	str_set(record->client, sizeof(record->client), event->client);
	if (event->kind == LOG_EVENT_PULL) {
		record->kind = REPORT_OF_PULL;
		return;
	}
	record->load_ms = 0;
	record->is_concurrent = tracker->previous_end.ms >
	    request->start_ms + 2 * tracker->slack_ms;
	tracker->previous_end = tracker->now;
	if (record->status != STATUS_NOT_FOUND)
		note_use(tracker, request);
	else if (log_path_find_wrong(record->path) != NULL)
		record->error = known_error_find("unknown_endpoint");
	judge_request(tracker, request);
	log_claim_first(tracker, request);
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

/* A llama-server of its own logs only tasks, so each one is a request. */
static void
emit_task(struct log_tracker *tracker, struct log_task *task)
{
	struct log_entry entry = { .record = log_wire_empty_record(),
		.position = tracker->position, .has_run = true };
	struct request_report *record = &entry.record;
	bool has_error = tracker->error_ms >= task->start.ms;
	bool is_child = task->is_child;

	record->load_ms = 0;
	record->duration_ms = isnan(task->generation_ms) ?
	    fmax((double)(tracker->now.ms - task->start.ms), 0) :
	    log_tasks_get_work_ms(task);
	log_tasks_move(&tracker->tasks, task, record);
	if (record->result == REPORT_FAILED && has_error)
		confirm_failure(tracker, record);
	if (record->result == REPORT_SERVED && isnan(record->output_tokens))
		record->output_tokens = 0;
	if (!is_child)
		tracker->emit(tracker->context, &entry);
}

/* Make an entry for a task whose request has no line. */
static struct log_entry
describe_task(const struct log_tracker *tracker, const struct log_task *task)
{
	struct log_entry entry = { .record = log_wire_empty_record(),
		.position = tracker->position, .blob = tracker->only_blob,
		.name = tracker->load.name, .loading_ms = tracker->loading_ms,
		.has_run = true };

	if (log_claim_is_of_load(tracker, task))
		entry.blob = tracker->load.blob;
	log_tasks_describe(task, &entry.record);
	return entry;
}

size_t
log_tracker_list_running(const struct log_tracker *tracker,
    struct log_entry entries[LOG_RUNNING_MAX])
{
	const struct log_task *task = tracker->tasks.list;
	size_t count = 0;

	for (size_t i = 0; i < tracker->tasks.count && count < LOG_RUNNING_MAX;
	    i++, task++) {
		if (!log_tasks_is_running(task, tracker->now.ms))
			continue;
		entries[count] = describe_task(tracker, task);
		entries[count++].is_running = true;
	}
	return count;
}

/* Check whether a task was running when Ollama died. */
static bool
is_cut_off(const struct log_tracker *tracker, const struct log_task *task)
{
	/* A runner that outlives Ollama cancels its tasks. */
	if (task->result == REPORT_CANCELLED)
		return !task->is_child && tracker->answered_ms != 0 &&
		    task->seen_ms > tracker->answered_ms;
	return log_tasks_is_running(task, tracker->now.ms) && task->seen_ms >=
	    MAX(tracker->answered_ms - PROGRESS_MS, tracker->dead_ms);
}

/* Ollama logs nothing about the requests that its own end has cut off. */
static void
fail_cut_tasks(struct log_tracker *tracker)
{
	const struct log_task *task = tracker->tasks.list;
	struct log_entry entry;

	for (size_t i = 0; i < tracker->tasks.count; i++, task++) {
		if (!is_cut_off(tracker, task))
			continue;
		entry = describe_task(tracker, task);
		entry.is_cut_off = true;
		entry.record.result = REPORT_FAILED;
		entry.record.prompt_tokens = entry.record.read_tokens;
		tracker->emit(tracker->context, &entry);
	}
	tracker->tasks.count = 0;
	tracker->has_task_news = true;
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

	if (tracker->pending_count == 0)
		return;
	last = get_pending(tracker, tracker->pending_count - 1);
	if (last->entry.record.kind != REPORT_OF_REQUEST ||
	    last->entry.record.result != REPORT_FAILED ||
	    last->entry.record.has_server_error ||
	    tracker->now.ms > last->end.ms + SWAP_MS ||
	    tracker->load.start.line > last->end.line)
		return;
	last->entry.record.result = result;
	last->entry.blob = 0;
	if (result == REPORT_FAILED)
		confirm_failure(tracker, &last->entry.record);
}

static void
note_error(struct log_tracker *tracker, const struct log_event *event)
{
	static const char key[] = " error=\"";
	const struct known_error *error = NULL, *sent = NULL;
	const char *value = strstr(event->text, key);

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
	while (!tracker->is_ollama && tracker->tasks.count > 0) {
		tracker->tasks.list[0].result = REPORT_FAILED;
		emit_task(tracker, tracker->tasks.list);
	}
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
	    llabs(launch_ms - tracker->launched_ms);
}

static void
note_load(struct log_tracker *tracker, const struct log_event *event)
{
	/* A runner without a model only searches for GPUs. */
	if (event->kind == LOG_EVENT_LOAD && event->blob == 0)
		return;
	tracker->loading_ms = tracker->now.ms;
	if (event->kind == LOG_EVENT_RUNNERS) {
		note_runners(tracker, event->count);
		return;
	}
	if (event->kind == LOG_EVENT_LOAD) {
		tracker->load.start = tracker->now;
		tracker->earlier_launch_ms = tracker->launched_ms;
		tracker->launched_ms = tracker->now.ms;
		tracker->load.end.line = 0;
		tracker->load.blob = event->blob;
		tracker->load.name = 0;
		tracker->load.ms = 0;
		tracker->only_blob = 0;
	} else if (is_loading(tracker) && !is_of_earlier_load(tracker, event)) {
		tracker->load.end = tracker->now;
		tracker->load.ms = event->ms;
	}
	/* A load that succeeds can log harmless errors. */
	tracker->error_ms = tracker->crash_ms = 0;
}

static void
note_death(struct log_tracker *tracker, double wait_status)
{
	struct log_crash *crash = &tracker->status.crash;

	tracker->dead_ms = tracker->now.ms;
	if (is_loading(tracker))
		return;
	/* An error since the last load is this runner's. */
	if (tracker->crash_ms == 0)
		crash->error = NULL;
	crash->ns = tracker->position.ns;
	crash->signal = WTERMSIG((int)fmin(fmax(wait_status, 0), UINT16_MAX));
	tracker->has_task_news = true;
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
		while (tracker->pending_count > 0)
			finish_oldest(tracker);
		fail_cut_tasks(tracker);
		tracker->only_blob = 0;
		tracker->load.start.line = 0;
		tracker->status.has_tokens = false;
		tracker->status.has_progress = false;
		break;
	case LOG_EVENT_LOAD:
	case LOG_EVENT_LOADED:
	case LOG_EVENT_RUNNERS:
		note_load(tracker, event);
		break;
	case LOG_EVENT_MODEL:
		if (tracker->load.name == 0)
			tracker->load.name = event->name;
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

void
log_tracker_add(struct log_tracker *tracker, const char *line,
    const struct log_position *position)
{
	int64_t now_ms = position->ns / NS_PER_MS;
	struct log_event event;
	struct log_task *task;

	log_tracker_advance(tracker, now_ms);
	if (now_ms / MS_PER_S != tracker->now.ms / MS_PER_S)
		tracker->matched_bytes = 0;
	tracker->position = *position;
	tracker->now = (struct log_moment){ now_ms, tracker->now.line + 1 };
	log_event_parse(&event, line);
	if (event.kind == LOG_EVENT_TASK_ERROR && !may_match(tracker, line))
		event.text = "";
	if (event.kind >= LOG_EVENT_SLOT) {
		/* At a low verbosity, llama-server logs only its warnings. */
		tracker->status.understood += !tracker->is_ollama &&
		    (event.kind == LOG_EVENT_LAUNCH ||
		    event.kind == LOG_EVENT_RELEASE);
		tracker->status.has_tokens = tracker->has_task_news = true;
		tracker->status.has_progress |= event.kind == LOG_EVENT_BATCH ||
		    event.kind == LOG_EVENT_READING ||
		    event.kind == LOG_EVENT_WRITING;
		task = log_tasks_apply(&tracker->tasks, &event, tracker->now);
		if (task != NULL && !tracker->is_ollama)
			emit_task(tracker, task);
		else if (task != NULL)
			log_claim_offer_task(tracker, task);
		else if (event.kind == LOG_EVENT_TASK_CANCEL)
			log_claim_note_cancel(tracker, event.task);
	} else if (event.kind == LOG_EVENT_IDLE)
		log_tasks_note_idle(&tracker->tasks);
	else if (event.kind == LOG_EVENT_SUPPRESSED)
		tracker->status.has_skipped = true;
	else if (event.kind == LOG_EVENT_ERROR ||
	    event.kind == LOG_EVENT_CRASH || (event.traits & LOG_SUSPECT) != 0)
		note_error(tracker, &event);
	else if (tracker->is_ollama)
		apply_ollama_event(tracker, &event);
}
