#include "detect/health/hang_engine.h"

#include <math.h>
#include <string.h>

#include "replica/model_name.h"
#include "replica/name.h"

#define MIB		1048576.0
/* Minimum growth in memory use or bytes read that counts as activity. */
#define MEMORY_BYTES	(4 * MIB)
#define READ_BYTES	(1 * MIB)
/*
 * An engine that runs or waits for a CPU for less than this share of a sample
 * has slept for the rest.  The margin is needed because the kernel reports a
 * wait only when it ends.
 */
#define SLEEPING_SHARE	0.75

uint64_t
hang_model_id(const char *name)
{
	return name_hash_model(name) | 1;
}

/* Return the index of a process, or engines->count if it is not tracked. */
static size_t
find_engine(const struct hang_engines *engines, int pid)
{
	size_t i;

	for (i = 0; i < engines->count; i++)
		if (engines->engine[i].pid == pid)
			break;
	return i;
}

static bool
is_listed(const struct hang_processes *processes, int pid)
{
	size_t i;

	for (i = 0; i < processes->count; i++)
		if (processes->engines[i].pid == pid)
			return true;
	return false;
}

/*
 * Return true if the engine's memory use or bytes read have grown.  A decrease
 * in memory use is not a sign of work, because the kernel also reclaims pages
 * from a hung engine.
 */
static bool
is_loading(struct hang_tracked *tracked, const struct hang_engine *engine)
{
	bool memory = engine->memory_bytes - tracked->memory_bytes >=
	    MEMORY_BYTES;
	bool read = engine->read_bytes - tracked->read_bytes >= READ_BYTES;

	if (memory || engine->memory_bytes < tracked->memory_bytes)
		tracked->memory_bytes = engine->memory_bytes;
	if (read)
		tracked->read_bytes = engine->read_bytes;
	return memory || read;
}

/* Record work that CPU demand does not measure. */
static void
mark_working(struct hang_tracked *tracked)
{
	tracked->progressing = true;
	tracked->credit_ms = INT32_MAX;
}

/* Reset an engine's tracking state, initially assuming that it is active. */
static void
restart_tracking(struct hang_tracked *tracked, const struct hang_engine *engine)
{
	tracked->memory_bytes = engine->memory_bytes;
	tracked->read_bytes = engine->read_bytes;
	mark_working(tracked);
}

/*
 * Return the engine's speed relative to that on an idle machine.  Waiting for a
 * CPU does not prolong the time that it sleeps, for example while a GPU works.
 */
static double
measure_share(double ran_s, double waited_s, double passed_s)
{
	if (ran_s + waited_s < SLEEPING_SHARE * passed_s)
		return 1 - waited_s / passed_s;
	return ran_s / (ran_s + waited_s);
}

static void
compare_samples(struct hang_tracked *tracked, const struct hang_engine *engine,
    int64_t at_ms, int64_t passed_ms, struct hang_activity *activity)
{
	double ran_s = engine->cpu_s - tracked->cpu_s;
	/* runnable_s is 0 while the collector does not measure it. */
	double waited_s = tracked->runnable_s > 0 ?
	    fmax(engine->runnable_s - tracked->runnable_s, 0) : 0;
	bool loading = is_loading(tracked, engine);
	bool output = tracked->traffic_known && engine->traffic_known &&
	    engine->output_bytes > tracked->output_bytes;
	double idle_s = HANG_IDLE_PERCENT * (double)passed_ms / 1e5;
	double demand_s = ran_s + fmax(waited_s - engine->polling_s, 0);

	tracked->progressing = demand_s >= idle_s;
	tracked->credit_ms = (int32_t)fmin(1e5 * fmax(demand_s, 0) /
	    HANG_IDLE_PERCENT, INT32_MAX);
	if (engine->waits || loading || output)
		mark_working(tracked);
	if (output)
		tracked->output_ms = at_ms;
	/* Waiting also delays a thread that feeds a GPU in short bursts. */
	if (ran_s + waited_s >= idle_s)
		activity->cpu_share = fmin(activity->cpu_share,
		    measure_share(ran_s, waited_s, (double)passed_ms / 1000));
	activity->output |= output;
	activity->loading |= loading;
	activity->suspect_works |= tracked->suspect && tracked->progressing;
}

/* Return the tracking entry for an engine, or NULL if the table is full. */
static struct hang_tracked *
track_engine(struct hang_engines *engines, const struct hang_engine *engine,
    int64_t at_ms, int64_t passed_ms, struct hang_activity *activity)
{
	size_t index = find_engine(engines, engine->pid);
	struct hang_tracked *tracked;

	if (index == HANG_ENGINES_MAX)
		return NULL;
	tracked = &engines->engine[index];
	if (index == engines->count) {
		engines->count++;
		*tracked = (struct hang_tracked){ .pid = engine->pid,
			.output_ms = at_ms - HANG_RECENT_MS };
		activity->loading = true;
		restart_tracking(tracked, engine);
	} else if (passed_ms == 0)
		restart_tracking(tracked, engine);
	else
		compare_samples(tracked, engine, at_ms, passed_ms, activity);
	tracked->model = engine->model[0] != '\0' ?
	    (uint32_t)hang_model_id(engine->model) : 0;
	tracked->cpu_s = engine->cpu_s;
	tracked->runnable_s = engine->runnable_s;
	tracked->output_bytes = engine->output_bytes;
	tracked->traffic_known = engine->traffic_known;
	tracked->produces = at_ms - tracked->output_ms < HANG_RECENT_MS;
	tracked->has_request = engine->requests_known && engine->requests > 0;
	tracked->unused = engine->requests_known && engine->requests == 0;
	return tracked;
}

struct hang_activity
hang_engines_step(struct hang_engines *engines,
    const struct hang_processes *processes, int64_t at_ms, int64_t passed_ms)
{
	struct hang_activity activity = { .cpu_share = 1,
		.traffic_known = processes->count > 0,
		.requests_known = processes->count > 0 };
	const struct hang_engine *engine;
	struct hang_tracked *tracked;
	bool blocked;
	size_t i;

	for (i = engines->count; i-- > 0;)
		if (!is_listed(processes, engines->engine[i].pid)) {
			activity.suspect_gone |= engines->engine[i].suspect;
			activity.loading = true;
			engines->engine[i] = engines->engine[--engines->count];
		}
	for (i = 0; i < processes->count; i++) {
		engine = &processes->engines[i];
		tracked = track_engine(engines, engine, at_ms, passed_ms,
		    &activity);
		if (tracked == NULL)
			continue;
		/* The load of a GPU cannot be attributed to one engine. */
		if (processes->on_gpu && processes->gpu_works)
			mark_working(tracked);
		activity.working += tracked->progressing;
		activity.producing += tracked->produces;
		blocked = !tracked->progressing && tracked->has_request;
		tracked->blocked_ms = blocked ? tracked->blocked_ms +
		    passed_ms : 0;
		activity.blocked += blocked;
		if (tracked->blocked_ms > activity.blocked_ms)
			activity.blocked_ms = tracked->blocked_ms;
		activity.traffic_known &= engine->traffic_known;
		activity.requests_known &= engine->requests_known;
	}
	return activity;
}

const struct hang_tracked *
hang_engine_of(const struct hang_engines *engines,
    const struct hang_processes *processes, const char *model)
{
	size_t i, index;

	for (i = 0; model != NULL && i < processes->count; i++) {
		index = find_engine(engines, processes->engines[i].pid);
		if (index < engines->count &&
		    model_name_same(processes->engines[i].model, model))
			return &engines->engine[index];
	}
	return NULL;
}

const char *
hang_name_suspect(const struct hang_engines *engines,
    const struct hang_processes *processes)
{
	const char *name = "";
	size_t index, suspects = 0;

	for (size_t i = 0; i < processes->count; i++) {
		index = find_engine(engines, processes->engines[i].pid);
		if (index < engines->count && engines->engine[index].suspect &&
		    engines->engine[index].held_request)
			name = suspects++ == 0 ? processes->engines[i].model :
			    "";
	}
	return name[0] != '\0' ? name : NULL;
}

bool
hang_is_exempt(const struct hang_engines *engines, uint64_t model)
{
	const struct hang_tracked *engine = engines->engine;
	bool has_suspect = false, has_own = false;

	for (size_t i = 0; i < engines->count; i++, engine++) {
		bool is_own = engine->model == (uint32_t)model;

		if (is_own && engine->suspect)
			return false;
		has_own |= is_own;
		has_suspect |= engine->suspect;
	}
	return has_own && has_suspect;
}
