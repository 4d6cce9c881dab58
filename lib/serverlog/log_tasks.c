#include "serverlog/log_tasks.h"

#include <math.h>
#include <string.h>

#include "lib/util.h"
#include "serverlog/log_wire.h"

/* The tasks of a killed runner never end, but a live one logs its progress. */
#define SILENT_MS	600000
/* A task that writes logs its progress every 3 s. */
#define WRITING_MS	5000

double
log_tasks_get_work_ms(const struct log_task *task)
{
	return fmax(task->prompt_ms + task->generation_ms, 0);
}

bool
log_tasks_is_running(const struct log_task *task, int64_t now_ms)
{
	return task->end.line == 0 && task->result == REPORT_SERVED &&
	    isnan(task->output_tokens) && !task->is_child &&
	    !task->may_have_ended &&
	    !(task->precedes_idle && now_ms - task->seen_ms >= WRITING_MS);
}

void
log_tasks_note_idle(struct log_tasks *tasks)
{
	for (size_t i = 0; i < tasks->count; i++)
		tasks->list[i].precedes_idle = true;
}

/* Each runner numbers its tasks from zero, so the time is needed too. */
static int64_t
make_id(const struct log_task *task)
{
	return (int64_t)((uint64_t)task->start.ms * LOG_TASK_NUMBERS +
	    (uint64_t)task->id % LOG_TASK_NUMBERS);
}

void
log_tasks_describe(const struct log_task *task, struct request_report *record)
{
	const struct log_progress *progress = &task->progress;
	bool is_writing = !isnan(progress->written);

	record->id = make_id(task);
	record->started_ns = task->start.ms * NS_PER_MS;
	record->advanced_ns = task->seen_ms * NS_PER_MS;
	record->prompt_tokens = task->prompt_tokens;
	record->cached_tokens = progress->cached;
	record->read_tokens = is_writing ? task->prompt_tokens : progress->read;
	record->read_share = is_writing ? 1 : progress->read_share;
	record->output_tokens = progress->written;
	record->generation_ms = progress->writing_ms;
	record->speed = progress->speed;
	record->context_tokens = progress->context;
}

void
log_tasks_remove(struct log_tasks *tasks, struct log_task *task)
{
	tasks->count--;
	memmove(task, task + 1,
	    (size_t)(tasks->list + tasks->count - task) * sizeof(*task));
}

void
log_tasks_move(struct log_tasks *tasks, struct log_task *task,
    struct request_report *record)
{
	const struct log_progress *progress = &task->progress;

	record->id = make_id(task);
	record->output_tokens = isnan(task->output_tokens) ? progress->written :
	    task->output_tokens;
	record->speed = progress->speed;
	/* A runner logs the size of a prompt before it reads or rejects it. */
	if (task->result == REPORT_CLIENT_ERROR)
		record->prompt_tokens = NAN;
	else if (task->result == REPORT_CANCELLED &&
	    isnan(record->output_tokens))
		record->prompt_tokens = progress->read;
	else
		record->prompt_tokens = task->prompt_tokens;
	if (task->prompt_tokens >= task->read_tokens)
		record->cached_tokens = task->prompt_tokens - task->read_tokens;
	else if (record->prompt_tokens >= progress->cached)
		record->cached_tokens = progress->cached;
	record->prompt_ms = task->prompt_ms;
	record->generation_ms = task->generation_ms;
	record->is_concurrent = task->is_concurrent;
	record->result = task->result;
	record->error = task->error;
	record->has_server_error = task->error != NULL &&
	    task->result == REPORT_FAILED;
	if (task->sent_tokens > task->context_tokens) {
		record->sent_tokens = task->sent_tokens;
		record->kept_tokens = task->context_tokens;
	}
	log_tasks_remove(tasks, task);
}

static struct log_task *
add_task(struct log_tasks *tasks, int64_t id, struct log_moment now)
{
	bool is_concurrent = false;
	struct log_task *task;

	for (size_t i = tasks->count; i-- > 0;) {
		task = &tasks->list[i];
		if (now.ms - task->seen_ms > SILENT_MS)
			log_tasks_remove(tasks, task);
		else if (task->end.line == 0)
			is_concurrent = task->is_concurrent = true;
	}
	if (tasks->count == LOG_TASKS_MAX)
		log_tasks_remove(tasks, tasks->list);
	task = &tasks->list[tasks->count++];
	*task = (struct log_task){ .id = id, .start = now,
		.prompt_tokens = NAN, .read_tokens = NAN, .output_tokens = NAN,
		.prompt_ms = NAN, .generation_ms = NAN,
		.progress = { NAN, NAN, NAN, NAN, NAN, NAN, NAN },
		.is_concurrent = is_concurrent };
	return task;
}

static bool
expects(const struct log_task *task, enum log_event_kind kind)
{
	switch (kind) {
	case LOG_EVENT_SLOT:
		/* Such lines precede and follow the times of a task. */
		return true;
	case LOG_EVENT_PROMPT:
		return isnan(task->prompt_tokens);
	case LOG_EVENT_PROMPT_TIME:
		return isnan(task->read_tokens);
	case LOG_EVENT_BATCH:
	case LOG_EVENT_READING:
		return isnan(task->read_tokens) &&
		    isnan(task->progress.written);
	case LOG_EVENT_RELEASE:
		return !isnan(task->output_tokens) ||
		    task->result == REPORT_CANCELLED;
	default:
		return isnan(task->output_tokens);
	}
}

/*
 * Two runners of an Ollama can have tasks with the same number.  A line goes to
 * the newest task that expects it, since an older one may have been evicted.
 */
struct log_task *
log_tasks_find(struct log_tasks *tasks, int64_t id, enum log_event_kind kind)
{
	struct log_task *found = NULL, *task;

	for (size_t i = 0; i < tasks->count; i++) {
		task = &tasks->list[i];
		if (task->id == id && task->end.line == 0 && (found == NULL ||
		    expects(task, kind) || !expects(found, kind)))
			found = task;
	}
	return found;
}

/* A task that is refused before its launch has invalid options. */
static void
set_error(struct log_task *task, const char *text, bool has_launched)
{
	const struct known_error *error = known_error_match_response(text, 400);
	bool is_of_request = error != NULL &&
	    (error->traits & ERROR_OF_REQUEST) != 0;

	if (!has_launched || is_of_request) {
		task->error = is_of_request ? error : NULL;
		task->result = REPORT_CLIENT_ERROR;
		return;
	}
	task->result = REPORT_FAILED;
	task->error = error;
}

/* The context holds what was read and written, except for the last token. */
static void
count_context(struct log_task *task, double tokens)
{
	if (task->result != REPORT_CANCELLED) {
		if (isnan(task->prompt_tokens) &&
		    !(tokens < task->output_tokens))
			task->prompt_tokens = tokens -
			    fmax(task->output_tokens - 1, 0);
	} else if (tokens > task->prompt_tokens) {
		task->output_tokens = tokens - task->prompt_tokens + 1;
	} else if (tokens <= task->prompt_tokens) {
		task->prompt_tokens = tokens;
		task->output_tokens = 0;
	}
}

static void
note_progress(struct log_task *task, const struct log_event *event)
{
	struct log_progress *progress = &task->progress;

	if (event->kind == LOG_EVENT_WRITING) {
		progress->written = event->count;
		progress->writing_ms = event->ms;
		progress->speed = event->speed;
	} else if (event->kind == LOG_EVENT_READING) {
		if (event->share <= 1)
			progress->read_share = event->share;
	} else if (isnan(progress->cached)) {
		/* Only the cached tokens precede the first batch. */
		progress->read = progress->cached = event->count;
	} else {
		progress->read = event->count;
		if (event->count < task->prompt_tokens)
			progress->read_share = event->count /
			    task->prompt_tokens;
	}
}

struct log_task *
log_tasks_apply(struct log_tasks *tasks, const struct log_event *event,
    struct log_moment now)
{
	enum log_event_kind kind = event->kind;
	struct log_task *task;

	if (event->task != LOG_TASK_PREVIOUS)
		tasks->previous = event->task;
	if (tasks->previous == LOG_TASK_NONE)
		return NULL;
	task = log_tasks_find(tasks, tasks->previous, kind);
	/* A task may have been launched before the log was opened. */
	if (kind == LOG_EVENT_LAUNCH || (task == NULL &&
	    (kind == LOG_EVENT_READING || kind == LOG_EVENT_WRITING ||
	    kind == LOG_EVENT_PROMPT_TIME || kind == LOG_EVENT_TASK_ERROR)))
		task = add_task(tasks, tasks->previous, now);
	if (task == NULL)
		return NULL;
	task->seen_ms = now.ms;
	task->may_have_ended = task->precedes_idle = false;
	switch (kind) {
	case LOG_EVENT_LAUNCH:
		task->is_child = event->count == 1;
		return NULL;
	case LOG_EVENT_PROMPT:
		task->prompt_tokens = event->count;
		task->progress.context = event->kept;
		return NULL;
	case LOG_EVENT_BATCH:
	case LOG_EVENT_READING:
	case LOG_EVENT_WRITING:
		note_progress(task, event);
		return NULL;
	case LOG_EVENT_PROMPT_TIME:
		task->read_tokens = event->count;
		task->prompt_ms = event->ms;
		return NULL;
	case LOG_EVENT_OUTPUT_TIME:
		task->output_tokens = event->count;
		task->generation_ms = event->ms;
		return NULL;
	case LOG_EVENT_RELEASE:
		count_context(task, event->count);
		break;
	case LOG_EVENT_TASK_CANCEL:
		/* The runner finishes its batch before it releases the task. */
		if (isnan(task->output_tokens))
			task->result = REPORT_CANCELLED;
		return NULL;
	case LOG_EVENT_TASK_ERROR:
		set_error(task, event->text, task->start.line != now.line);
		task->sent_tokens = event->count;
		task->context_tokens = event->kept;
		break;
	default:
		return NULL;
	}
	task->end = now;
	tasks->ended = task->id;
	return task;
}
