#include "serverlog/log_tasks.h"

#include <math.h>
#include <string.h>

/* The tasks of a killed runner never end, but a live one logs its progress. */
#define SILENT_MS	600000

double
log_tasks_get_work_ms(const struct log_task *task)
{
	return fmax(task->prompt_ms + task->generation_ms, 0);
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
	/* A runner logs the size of a prompt before it reads or rejects it. */
	record->prompt_tokens = task->result == REPORT_CLIENT_ERROR ||
	    (task->result == REPORT_CANCELLED && isnan(task->output_tokens)) ?
	    NAN : task->prompt_tokens;
	if (task->prompt_tokens >= task->read_tokens)
		record->cached_tokens = task->prompt_tokens - task->read_tokens;
	record->output_tokens = task->output_tokens;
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
		.is_concurrent = is_concurrent };
	return task;
}

static bool
expects(const struct log_task *task, enum log_event_kind kind)
{
	switch (kind) {
	case LOG_EVENT_PROMPT:
		return isnan(task->prompt_tokens);
	case LOG_EVENT_PROMPT_TIME:
		return isnan(task->read_tokens);
	case LOG_EVENT_RELEASE:
		return !isnan(task->output_tokens) ||
		    task->result == REPORT_CANCELLED;
	default:
		return isnan(task->output_tokens);
	}
}

/* Two runners of an Ollama can have tasks with the same number. */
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
	    (kind == LOG_EVENT_PROMPT_TIME || kind == LOG_EVENT_TASK_ERROR)))
		task = add_task(tasks, tasks->previous, now);
	if (task == NULL)
		return NULL;
	task->seen_ms = now.ms;
	switch (kind) {
	case LOG_EVENT_LAUNCH:
		task->is_child = event->count == 1;
		return NULL;
	case LOG_EVENT_PROMPT:
		task->prompt_tokens = event->count;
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
