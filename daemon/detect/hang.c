#include "detect/hang.h"

#include <math.h>
#include <string.h>

_Static_assert(sizeof(struct hang) <= HANG_BYTES_MAX, "grew");

#define MIB		1048576.0
/* What shows that a model is loaded, or a batch begun. */
#define MEMORY_BYTES	(4 * MIB)
#define READ_BYTES	(1 * MIB)
/* Without its processes a model that is loaded cannot be told from a hang. */
#define UNSEEN_TIMES	4
/* Requests of so long ago say nothing of the next ones. */
#define FORGET_MS	600000

/* What this row has shown. */
struct signs {
	int64_t	passed_ms;
	bool	loads;		/* it loads a model, or has another engine */
	bool	came_out;
	bool	steps;
	size_t	idle;		/* engines that do nothing */
	size_t	tasks;		/* models that have requests */
	size_t	waiting;	/* of them, those of which nothing came */
	/* Of what was suspect: */
	bool	gone;		/* an engine is */
	bool	wakes;		/* an engine works */
	bool	answers;	/* more models do than had an engine */
	bool	others;		/* models that were not have requests */
};

static struct hang_watched *
find_engine(struct hang *hang, int pid)
{
	uint8_t i;

	for (i = 0; i < hang->engines; i++)
		if (hang->engine[i].pid == pid)
			return &hang->engine[i];
	return NULL;
}

static void
keep(struct hang_watched *watched, const struct hang_engine *engine)
{
	watched->pid = engine->pid;
	watched->cpu_s = engine->cpu_s;
}

static bool
is_listed(const struct hang_row *row, int pid)
{
	size_t i;

	for (i = 0; i < row->engine_count; i++)
		if (row->engines[i].pid == pid)
			return true;
	return false;
}

/*
 * Grows by as much as a model that is loaded makes it.  That it shrinks shows
 * nothing: the kernel takes pages from an engine that hangs, too.
 */
static bool
loads(struct hang_watched *watched, const struct hang_engine *engine)
{
	bool memory = engine->memory_bytes - watched->memory_bytes >=
	    MEMORY_BYTES;
	bool read = engine->read_bytes - watched->read_bytes >= READ_BYTES;

	if (memory || engine->memory_bytes < watched->memory_bytes)
		watched->memory_bytes = engine->memory_bytes;
	if (read)
		watched->read_bytes = engine->read_bytes;
	return memory || read;
}

static bool
has_requests(const struct hang_row *row)
{
	size_t i;

	for (i = 0; i < row->task_count; i++)
		if (row->tasks[i].requests >= 1)
			return true;
	return false;
}

static void
follow_engine(struct hang_watched *watched, const struct hang_engine *engine,
    const struct hang_row *row, struct signs *signs)
{
	double seconds = (double)signs->passed_ms / 1000;
	double percent = 100 * (engine->cpu_s - watched->cpu_s) / seconds;
	bool loaded = loads(watched, engine);

	/* What it does then is not for a request that is known of. */
	if (!has_requests(row))
		watched->sign_ms += signs->passed_ms;
	watched->works = percent >= HANG_IDLE_PERCENT || engine->waits ||
	    loaded || (row->on_gpu && row->gpu_works);
	signs->loads |= loaded;
	/* A GPU that works does not tell for whom. */
	if (watched->suspect && (percent >= HANG_IDLE_PERCENT ||
	    engine->waits || loaded)) {
		watched->suspect = false;
		signs->wakes = true;
	}
	if (loaded || signs->steps || !watched->works)
		watched->sign_ms = row->at_ms;
	signs->idle += !watched->works;
	keep(watched, engine);
}

/* Nobody has looked for a while, or for the first time. */
static void
begin_again(struct hang_watched *watched, const struct hang_engine *engine,
    int64_t at_ms)
{
	keep(watched, engine);
	watched->memory_bytes = engine->memory_bytes;
	watched->read_bytes = engine->read_bytes;
	watched->sign_ms = at_ms;
	watched->works = true;
}

static void
add_engine(struct hang *hang, const struct hang_engine *engine, int64_t at_ms)
{
	struct hang_watched *watched;

	if (hang->engines == HANG_ENGINES_MAX)
		return;
	watched = &hang->engine[hang->engines++];
	memset(watched, 0, sizeof(*watched));
	begin_again(watched, engine, at_ms);
}

static void
follow_engines(struct hang *hang, const struct hang_row *row,
    struct signs *signs)
{
	struct hang_watched *watched;
	size_t i;

	for (i = hang->engines; i-- > 0;)
		if (!is_listed(row, hang->engine[i].pid)) {
			signs->gone |= hang->engine[i].suspect;
			hang->engine[i] = hang->engine[--hang->engines];
			signs->loads = true;
		}
	for (i = 0; i < row->engine_count; i++) {
		watched = find_engine(hang, row->engines[i].pid);
		if (watched == NULL) {
			add_engine(hang, &row->engines[i], row->at_ms);
			signs->loads = true;
		} else if (signs->passed_ms > 0)
			follow_engine(watched, &row->engines[i], row, signs);
		else
			begin_again(watched, &row->engines[i], row->at_ms);
	}
	if (hang->engines > 1)
		hang->several_ms = row->at_ms;
}

/* Its own, or that of the one that had requests the longest ago. */
static struct hang_waiting *
find_task(struct hang *hang, const struct hang_task *task)
{
	struct hang_waiting *oldest = &hang->task[0];
	uint8_t i;

	for (i = 0; i < hang->tasks; i++) {
		if (hang->task[i].model == task->model)
			return &hang->task[i];
		if (hang->task[i].seen_ms < oldest->seen_ms)
			oldest = &hang->task[i];
	}
	if (hang->tasks < HANG_TASKS_MAX)
		oldest = &hang->task[hang->tasks++];
	*oldest = (struct hang_waiting){ .model = task->model,
		.came_out = task->came_out };
	return oldest;
}

static void
follow_suspect(struct hang *hang, struct hang_waiting *waiting, bool came_out,
    const struct hang_task *task, struct signs *signs)
{
	if (!waiting->suspect) {
		signs->others |= came_out || task->requests >= 1;
	} else if (came_out) {
		waiting->suspect = false;
		if (hang->manned > 0)
			hang->manned--;
		else
			signs->answers = true;
	}
}

static void
follow_task(struct hang *hang, const struct hang_task *task,
    const struct hang_row *row, struct signs *signs)
{
	struct hang_waiting *waiting = find_task(hang, task);
	bool came_out = task->came_out < waiting->came_out ||
	    task->came_out > waiting->came_out;

	follow_suspect(hang, waiting, came_out, task, signs);
	waiting->came_out = task->came_out;
	signs->tasks += task->requests >= 1;
	if (came_out || row->at_ms - waiting->seen_ms > FORGET_MS)
		waiting->late_ms = 0;
	signs->came_out |= came_out;
	if (!(task->requests >= 1) || came_out) {
		waiting->in_ms = 0;
		return;
	}
	signs->waiting++;
	waiting->seen_ms = row->at_ms;
	waiting->in_ms += signs->passed_ms;
	if ((double)waiting->in_ms > 1000 * HANG_ESTIMATES * task->prompt_s)
		waiting->late_ms += signs->passed_ms;
}

static void
follow_tasks(struct hang *hang, const struct hang_row *row,
    struct signs *signs)
{
	size_t i;

	for (i = 0; i < row->task_count; i++)
		follow_task(hang, &row->tasks[i], row, signs);
	for (i = 0; i < hang->tasks && (signs->loads || row->loads); i++)
		hang->task[i].in_ms = hang->task[i].late_ms = 0;
}

/* As many engines work as models have requests, or all of them do. */
static bool
is_manned(const struct hang *hang, const struct signs *signs)
{
	if (hang->engines == 0 || signs->idle == 0)
		return true;
	return signs->tasks > 0 && (signs->waiting == 0 ||
	    signs->idle + signs->tasks <= hang->engines);
}

/* For how long it has been so; that nobody asks just now ends no wait. */
static void
count_times(struct hang *hang, const struct hang_row *row,
    const struct signs *signs)
{
	bool works = hang->engines > signs->idle;

	hang->stopped_ms = row->stopped ? hang->stopped_ms +
	    signs->passed_ms : 0;
	hang->silent_ms = row->silent && !works ? hang->silent_ms +
	    signs->passed_ms : 0;
	if (signs->loads || signs->steps || row->loads ||
	    is_manned(hang, signs))
		hang->idle_ms = 0;
	else if (signs->tasks > 0)
		hang->idle_ms += signs->passed_ms;
}

static double
loop_limit_ms(const struct hang_row *row)
{
	double batches_ms = 1000.0 * HANG_BATCHES * HANG_BATCH_TOKENS /
	    (row->prompt_speed > 0 ? row->prompt_speed : HANG_SPEED_MIN);

	return batches_ms > HANG_LOOP_MS ? batches_ms : HANG_LOOP_MS;
}

/* The longest that an engine has worked without a step; 0: none can tell. */
static int64_t
looping_ms(const struct hang *hang, const struct hang_row *row)
{
	const struct hang_watched *watched;
	int64_t longest_ms = 0;
	uint8_t i;

	for (i = 0; i < hang->engines && !isnan(row->steps); i++) {
		watched = &hang->engine[i];
		if (watched->works &&
		    row->at_ms - watched->sign_ms > longest_ms)
			longest_ms = row->at_ms - watched->sign_ms;
	}
	return longest_ms;
}

static int64_t
latest_ms(const struct hang *hang)
{
	int64_t longest_ms = 0;
	uint8_t i;

	for (i = 0; i < hang->tasks; i++)
		if (hang->task[i].late_ms > longest_ms)
			longest_ms = hang->task[i].late_ms;
	return longest_ms;
}

static bool
exceeds(struct hang_verdict *verdict, enum hang_kind kind, int64_t ms,
    double limit_ms)
{
	if ((double)ms < limit_ms)
		return false;
	*verdict = (struct hang_verdict){ .kind = kind,
		.value_s = (double)ms / 1000, .limit_s = limit_ms / 1000 };
	return true;
}

static bool
finds(const struct hang *hang, const struct hang_row *row,
    struct hang_verdict *verdict)
{
	int times = row->processes ? 1 : UNSEEN_TIMES;

	return exceeds(verdict, HANG_STOPPED, hang->stopped_ms,
	    HANG_STOPPED_MS) ||
	    exceeds(verdict, HANG_SILENT, hang->silent_ms,
	    HANG_SILENT_MS * times) ||
	    exceeds(verdict, HANG_IDLE, hang->idle_ms, HANG_IDLE_MS) ||
	    exceeds(verdict, HANG_LOOP, looping_ms(hang, row),
	    loop_limit_ms(row)) ||
	    exceeds(verdict, HANG_LATE, latest_ms(hang),
	    HANG_LATE_MS * times);
}

/* Which of them hangs is not known: as many engines less work as there are
   models that wait, and others of these are being answered. */
static void
suspect(struct hang *hang, const struct signs *signs)
{
	size_t hung = signs->idle + signs->tasks - hang->engines;
	uint8_t i;

	hang->manned = signs->waiting > hung ?
	    (uint8_t)(signs->waiting - hung) : 0;
	for (i = 0; i < hang->engines; i++)
		hang->engine[i].suspect = !hang->engine[i].works;
	for (i = 0; i < hang->tasks; i++)
		hang->task[i].suspect = hang->task[i].seen_ms == hang->at_ms;
}

/* An engine that works while others are asked may be theirs, as long as one is
   left that does nothing. */
static bool
is_awake(const struct hang *hang, const struct signs *signs)
{
	bool idle = false;
	uint8_t i;

	for (i = 0; i < hang->engines; i++)
		idle |= hang->engine[i].suspect;
	return !idle || signs->gone || signs->answers ||
	    (signs->wakes && !signs->others);
}

/* Is what was found over, though nothing may have come out since? */
static bool
is_over(const struct hang *hang, const struct signs *signs)
{
	if (hang->found.kind == HANG_IDLE)
		return is_awake(hang, signs);
	if (signs->came_out || signs->loads)
		return true;
	switch (hang->found.kind) {
	case HANG_STOPPED:
	case HANG_SILENT:
		return true;
	case HANG_LOOP:
		return signs->steps || signs->idle > 0;
	default:
		return false;
	}
}

struct hang_verdict
hang_step(struct hang *hang, const struct hang_row *row, int64_t gap_ms)
{
	struct hang_verdict verdict = { .kind = HANG_NONE };
	struct signs signs = { .passed_ms = row->at_ms - hang->at_ms };
	bool found;

	if (!hang->seen || signs.passed_ms < 0 || signs.passed_ms > gap_ms)
		signs.passed_ms = 0;
	signs.steps = hang->seen && (row->steps < hang->steps ||
	    row->steps > hang->steps);
	hang->steps = row->steps;
	hang->at_ms = row->at_ms;
	hang->seen = true;
	if (row->processes)
		follow_engines(hang, row, &signs);
	else
		hang->engines = 0;
	follow_tasks(hang, row, &signs);
	count_times(hang, row, &signs);
	if (hang->found.kind == HANG_IDLE && is_awake(hang, &signs))
		hang->idle_ms = 0;
	found = finds(hang, row, &verdict);
	/* Those who waited have left, and nobody is there to tell by. */
	if (found && verdict.kind == HANG_IDLE && signs.waiting == 0 &&
	    hang->found.kind != HANG_IDLE) {
		hang->idle_ms = 0;
		verdict = (struct hang_verdict){ .kind = HANG_NONE };
		found = finds(hang, row, &verdict);
	}
	if (!found) {
		if (hang->found.kind != HANG_NONE && !is_over(hang, &signs))
			return hang->found;
		verdict.works = hang->found.kind != HANG_NONE ||
		    signs.came_out;
	}
	if (verdict.kind == HANG_IDLE && hang->found.kind != HANG_IDLE)
		suspect(hang, &signs);
	hang->found = verdict;
	return verdict;
}

const char *
hang_text(enum hang_kind kind)
{
	static const char *const texts[] = {
		[HANG_NONE] = "it works",
		[HANG_STOPPED] = "a process of it is stopped",
		[HANG_SILENT] = "it answers nothing, and does nothing",
		[HANG_IDLE] = "it has requests, and does nothing",
		[HANG_LOOP] = "it works, and gets nowhere",
		[HANG_LATE] = "it answers no request, though all are short",
	};

	return texts[kind];
}
