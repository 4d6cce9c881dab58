#include "core/direct/log_running.h"

#include <math.h>

#include "config/backend_kind.h"
#include "lib/util.h"

/* The router publishes a new request within this time. */
#define ROUTER_LAG_NS	NS_PER_S
/* A task can outlive its cancelled request by this time. */
#define CANCEL_LAG_NS	(2 * NS_PER_S)
/* The list of loaded models can be this much out of date. */
#define MODELS_LAG_NS	((BACKEND_REST_MS + 5000) * NS_PER_MS)
/* A lost task is recognized if the server restarts within this time. */
#define LOST_NS		(600 * NS_PER_S)

#define TASK_EACH(task, running)					\
	for ((task) = (running)->tasks;					\
	    (task) < (running)->tasks + ARRAY_SIZE((running)->tasks); (task)++)

void
log_running_announce(struct log_running *running, const struct log_entry *entry)
{
	struct log_running_task *task, *oldest = NULL;

	TASK_EACH(task, running) {
		if (task->entry.record.id == entry->record.id) {
			task->entry = *entry;
			task->is_announced = true;
			task->is_lost = false;
			return;
		}
		if (!task->is_announced && !task->is_running &&
		    (oldest == NULL ||
		    task->entry.position.ns < oldest->entry.position.ns))
			oldest = task;
	}
	if (oldest != NULL)
		*oldest = (struct log_running_task){ .entry = *entry,
			.is_announced = true };
}

void
log_running_commit(struct log_running *running)
{
	struct log_running_task *task;

	TASK_EACH(task, running) {
		task->is_running = task->is_announced;
		task->is_announced = false;
	}
}

void
log_running_clear(struct log_running *running)
{
	struct log_running_task *task;

	TASK_EACH(task, running) {
		task->is_lost |= task->is_running;
		task->is_running = task->is_announced = false;
	}
}

/*
 * A task's ID includes its start time.  For a file, that is the time at which
 * the line was read, so each follower assigns another ID.  Only the task's
 * number stays the same.
 */
static bool
is_same_task(const struct log_running_task *task, const struct log_entry *entry)
{
	int64_t id = task->entry.record.id;

	return id != 0 && (id == entry->record.id || (task->is_lost &&
	    id % LOG_TASK_NUMBERS == entry->record.id % LOG_TASK_NUMBERS &&
	    entry->position.ns - task->entry.position.ns < LOST_NS));
}

void
log_running_restore(struct log_running *running, struct log_entry *entry)
{
	struct request_report *record = &entry->record;
	struct log_running_task *task, *first = NULL;
	const struct request_report *known;

	TASK_EACH(task, running) {
		if (!is_same_task(task, entry))
			continue;
		task->is_lost = false;
		if (first == NULL || task->entry.record.started_ns <
		    first->entry.record.started_ns)
			first = task;
	}
	if (first == NULL)
		return;
	known = &first->entry.record;
	if (record->id != known->id)
		record->advanced_ns = known->advanced_ns;
	record->id = known->id;
	record->started_ns = known->started_ns;
	record->duration_ms = (double)MAX(record->advanced_ns -
	    record->started_ns, 0) / NS_PER_MS;
	/* Its request has been counted already. */
	entry->is_marked = known->advanced_ns <= first->doubted_ns &&
	    first->doubted_ns != 0;
	record->prompt_tokens = fmax(record->prompt_tokens,
	    known->progress.read_tokens);
	model_name_shorten(record->model, first->model);
}

/* A direct task starts or advances while drover has no request. */
static bool
proves_direct(const struct request_report *task, int64_t sending_ns,
    int64_t now_ns)
{
	return now_ns - task->started_ns >= ROUTER_LAG_NS &&
	    (task->started_ns > sending_ns ||
	    task->advanced_ns - CANCEL_LAG_NS > sending_ns);
}

/*
 * Check whether a task can still be running.  The log alone does not show that,
 * because a task's last lines can be lost.
 */
static bool
can_run(const struct log_running_task *task, const struct log_model *models,
    const struct backend_status *status, int64_t now_ns)
{
	return task->is_running &&
	    task->entry.record.advanced_ns > task->doubted_ns &&
	    status->state == DROVER_BACKEND_STATE_UP &&
	    (models->has_loaded || !backend_traits(status->kind)->ollama_api ||
	    now_ns - task->entry.record.advanced_ns < MODELS_LAG_NS);
}

static void
list_task(struct log_running *running, struct log_running_task *task,
    const struct log_model *models, const struct backend_status *status,
    int64_t now_ns)
{
	struct log_entry *entry = &running->list[running->count++];

	task->entry.record.ended_ns = now_ns;
	task->entry.record.duration_ms =
	    (double)(now_ns - task->entry.record.started_ns) / NS_PER_MS;
	if (task->model[0] == '\0')
		model_name_shorten(task->model,
		    log_model_find(models, status, &task->entry, false));
	/* The model may be too new to be listed as loaded. */
	running->wants_models |= !models->has_loaded && task->is_direct;
	*entry = task->entry;
	entry->is_marked = !task->is_direct;
	entry->record.stage = REQUEST_STARTED;
	model_name_shorten(entry->record.model, task->model);
}

void
log_running_update(struct log_running *running, const struct log_model *models,
    const struct backend_status *status, int64_t sending_ns, int64_t now_ns)
{
	struct log_running_task *task;

	running->count = 0;
	running->wants_models = false;
	TASK_EACH(task, running) {
		/* The server can die in the first second of a task. */
		if (task->is_running || task->is_lost)
			task->is_direct |= proves_direct(&task->entry.record,
			    sending_ns, now_ns);
		if (can_run(task, models, status, now_ns) &&
		    running->count < LOG_RUNNING_MAX)
			list_task(running, task, models, status, now_ns);
	}
}

bool
log_running_doubt(struct log_running *running, int64_t start_ns, int64_t end_ns)
{
	struct log_running_task *task;
	bool has_one = false;

	TASK_EACH(task, running) {
		if (!task->is_running ||
		    task->entry.record.started_ns < start_ns ||
		    task->entry.record.advanced_ns > end_ns)
			continue;
		task->doubted_ns = end_ns;
		has_one = true;
	}
	return has_one;
}

bool
log_running_was_direct(const struct log_running *running, int64_t id)
{
	const struct log_running_task *task;

	TASK_EACH(task, running)
		if (task->entry.record.id == id)
			return task->is_direct;
	return false;
}
