#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "collect/host_parts.h"
#include "core/faults/faults_parts.h"
#include "core/optimize/tuner.h"
#include "core/optimize/tuner_parts.h"
#include "core/publish/row_text.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"
#include "rules/fault.h"

/*
 * Number of measurement windows per config_adaptation.interval, and the
 * minimum samples per window.
 */
#define WINDOWS_AN_INTERVAL	60
#define WINDOW_SAMPLES_MIN	5
/* Routers publish at this interval, so windows are multiples of it. */
#define SHOW_MS			1000
/*
 * A window is extended, up to WINDOW_STRETCH times its length, until both the
 * backend and its peers have enough requests.
 */
#define WINDOW_REQUESTS_MIN	8
#define WINDOW_STRETCH		8
/* Time allowed for the rows to show that the backend is serving again. */
#define SERVE_MS		60000
/*
 * The routers' counters show a restarted backend's full load within this time.
 * A window that includes the restart would be mistaken for a drift.
 */
#define RAMP_MS			5000
/*
 * An offer's baseline must show the backend's capacity, so requests must wait
 * for this share of every window.
 */
#define SATURATED_SHARE		0.8

struct tuner *
tuner_new(const struct healer *healer, const struct tuner_tables *tables,
    const struct event_sink *sink)
{
	struct tuner *tuner = calloc(1, sizeof(*tuner));

	if (tuner != NULL)
		*tuner = (struct tuner){ .healer = healer, .tables = *tables,
			.sink = sink, .cores = -1 };
	return tuner;
}

/* Free the state of backends that no longer need to be measured. */
static void
sweep_tracks(struct tuner *tuner)
{
	struct tuner_track **at = &tuner->tracks, *track;

	while ((track = *at) != NULL) {
		if (track->wanted) {
			track->wanted = false;
			at = &track->next;
		} else {
			*at = track->next;
			free(track);
		}
	}
}

void
tuner_free(struct tuner *tuner)
{
	if (tuner != NULL)
		sweep_tracks(tuner);
	free(tuner);
}

struct tuner_track *
tuner_find_track(const struct tuner *tuner, const char *target)
{
	struct tuner_track *track = tuner == NULL ? NULL : tuner->tracks;

	while (track != NULL && strcmp(track->target, target) != 0)
		track = track->next;
	return track;
}

struct tuner_track *
tuner_want_track(struct tuner *tuner, const char *target)
{
	struct tuner_track *track = tuner_find_track(tuner, target);

	if (track == NULL && (track = calloc(1, sizeof(*track))) != NULL) {
		str_set(track->target, sizeof(track->target), target);
		track->begin_ms = -1;
		track->next = tuner->tracks;
		tuner->tracks = track;
	}
	if (track != NULL)
		track->wanted = true;
	return track;
}

/* Return the slot count one step below the setting, or 0 if there is none. */
static double
get_fewer_slots(const struct knob_setting *setting)
{
	struct knob_setting lower;

	return setting->knob == KNOB_SLOTS && knob_step(KNOB_SLOTS,
	    setting->value, false, &lower) ? strtod(lower.value, NULL) : 0;
}

/* Track the target of a trial.  An offer raises the slots by one step. */
static void
want_trial(struct tuner *tuner, const struct row_fault *fault)
{
	struct tuner_track *track = tuner_want_track(tuner, fault->target);
	struct knob_setting offered;

	if (track != NULL && track->offer_slots == 0 &&
	    tuning_is_offer(fault) && knob_read(&offered, fault->device))
		track->offer_slots = get_fewer_slots(&offered);
}

/* Track the tuned local backends and, on the leader, the targets of trials. */
static void
update_tracks(struct tuner *tuner)
{
	const struct healer *healer = tuner->healer;
	const struct config_backend_entry *backend = healer->config->backends;
	const struct row_fault *fault;
	char target[TARGET_BYTES];
	size_t i;

	for (i = 0; i < healer->config->backend_count; i++, backend++)
		if (backend->tune[0] != '\0') {
			target_of_backend(target, healer->node, backend->name);
			(void)tuner_want_track(tuner, target);
			if (tuner->cores < 0)
				tuner->cores = processor_cores("");
		}
	for (i = 0; tuner->shared != NULL && shared_leads(healer->shared) &&
	    i < state_count(tuner->shared, ROW_TABLE_FAULT); i++) {
		fault = state_at(tuner->shared, ROW_TABLE_FAULT, i);
		if (fault->class == FAULT_TUNE_TRIAL &&
		    fault_is_live(fault->state) && fault->end_ms == 0)
			want_trial(tuner, fault);
	}
	tuner_want_discovered(tuner);
	sweep_tracks(tuner);
}

int64_t
tuner_window_ms(const struct config *config)
{
	uint64_t part_ms = config->fault_tolerance.config_adaptation.
	    interval_ms / WINDOWS_AN_INTERVAL;
	uint64_t least_ms = WINDOW_SAMPLES_MIN * config->collect.interval_ms;

	if (part_ms < least_ms)
		part_ms = least_ms;
	return (int64_t)(part_ms + SHOW_MS - 1) / SHOW_MS * SHOW_MS;
}

static struct trial_side
side_of(const struct tuner_counts *now, const struct tuner_counts *begin,
    double busy_s)
{
	return (struct trial_side){ .tokens = now->tokens - begin->tokens,
		.busy_s = busy_s, .requests = now->requests - begin->requests,
		.failures = now->failures - begin->failures };
}

static bool
has_requests(const struct trial_side *side)
{
	return side->requests >= WINDOW_REQUESTS_MIN && side->tokens > 0;
}

static bool
has_enough_requests(const struct trial_window *window)
{
	return has_requests(&window->own) &&
	    (window->alone || has_requests(&window->peers));
}

static void
open_window(struct tuner_track *track, const struct tuner_pool *pool,
    int64_t now_ms)
{
	track->begin = *pool;
	track->begin_ms = now_ms;
	track->own_busy_s = track->peers_busy_s = track->queued_s = 0;
}

/*
 * Add a sample to the open window, and set window->seconds if that closes it.
 * Returns NULL, or the reason why the measurements must be discarded.
 */
static const char *
measure_window(const struct tuner *tuner, struct tuner_track *track,
    const struct tuner_pool *pool, int64_t now_ms, struct trial_window *window)
{
	const struct config *config = tuner->healer->config;
	/* Close the window at the sample nearest to its end. */
	int64_t window_ms = tuner_window_ms(config) -
	    (int64_t)config->collect.interval_ms / 2;
	double step_s = (double)(now_ms - tuner->checked_ms) / 1000;

	*window = (struct trial_window){ .alone = pool->peer_count == 0 };
	if (pool->frozen != NULL || !pool->serves)
		return pool->serves ? pool->frozen :
		    "the backend is out of service";
	if (track->begin.peer_count != pool->peer_count &&
	    track->before.count > 0)
		return "its set of peers has changed";
	if (track->begin_ms < 0 ||
	    track->begin.peer_count != pool->peer_count) {
		open_window(track, pool, now_ms);
		return NULL;
	}
	track->own_busy_s += pool->own.in_flight * step_s;
	track->peers_busy_s += pool->peers.in_flight * step_s;
	track->queued_s += pool->queued ? step_s : 0;
	window->own = side_of(&pool->own, &track->begin.own, track->own_busy_s);
	window->peers = side_of(&pool->peers, &track->begin.peers,
	    track->peers_busy_s);
	if (window->own.requests < 0 || window->peers.requests < 0)
		return "a router has restarted";
	if (now_ms - track->begin_ms > WINDOW_STRETCH * window_ms)
		return has_enough_requests(window) ?
		    "requests are too short to be measured" :
		    "too few requests";
	if (now_ms - track->begin_ms >= window_ms &&
	    has_enough_requests(window) && window->own.busy_s > 0 &&
	    (window->alone || window->peers.busy_s > 0)) {
		window->seconds = (double)(now_ms - track->begin_ms) / 1000;
		window->queued = track->queued_s > window->seconds *
		    (track->offer_slots > 0 ? SATURATED_SHARE : 0.5);
		open_window(track, pool, now_ms);
	}
	return NULL;
}

static void
measure_baseline(const struct tuner *tuner, struct tuner_track *track,
    int64_t now_ms)
{
	struct trial_window window;
	struct tuner_pool pool;
	const char *why;

	if (track->before.count == 0 && track->begin_ms < 0)
		tuner_choose_model(tuner, track->target, track->model);
	pool = tuner_measure_pool(tuner, track);
	why = measure_window(tuner, track, &pool, now_ms, &window);
	if (track->offer_slots > 0 && window.seconds > 0 && !window.queued)
		why = "requests do not keep queueing";
	if (why != NULL) {
		track->discarded = track->model[0] != '\0' ? why :
		    "no loaded model has had requests through the router";
		track->before.count = 0;
		track->begin_ms = -1;
	} else if (window.seconds > 0) {
		track->discarded = NULL;
		track->baseline_end_ms = now_ms;
		trial_add(&track->before, &window);
	}
}

static void
set_verdict(struct tuner_track *track, enum plan_verdict verdict,
    const char *why)
{
	track->verdict = verdict;
	str_clip(track->why, sizeof(track->why), why);
}

static void
judge_trial(struct tuner_track *track)
{
	static const enum plan_verdict verdicts[] = {
		[TRIAL_OPEN] = PLAN_VERDICT_NONE,
		[TRIAL_BETTER] = PLAN_VERDICT_HELPED,
		[TRIAL_NO_BETTER] = PLAN_VERDICT_NO_EFFECT,
		[TRIAL_SLOWER] = PLAN_VERDICT_WORSE,
		[TRIAL_FAILS] = PLAN_VERDICT_WORSE,
	};
	struct trial_result result = track->tried.knob == KNOB_AFFINITY ?
	    trial_judge_pool(&track->before, &track->after) :
	    trial_judge(&track->before, &track->after);

	track->verdict = verdicts[result.outcome];
	str_fmt(track->why, sizeof(track->why), "%s%+.0f %% %s (%+.0f to "
	    "%+.0f), in %zu windows", result.outcome == TRIAL_FAILS ?
	    "more requests fail; " : "", 100 * result.gain, result.queued ?
	    "tokens per second" : "response speed", 100 * result.lower,
	    100 * result.upper, track->after.count);
	/* Without peers, a drop in load would pass for a slower backend. */
	if (track->after.at[0].alone && !trial_is_queued(&track->after) &&
	    (result.outcome == TRIAL_NO_BETTER ||
	    result.outcome == TRIAL_SLOWER))
		set_verdict(track, PLAN_VERDICT_UNKNOWN,
		    "the load has dropped, so no gain could be measured");
	if (track->after.count >= TRIAL_AFTER_MIN)
		log_debug("trial of %s: %s", track->target, track->why);
}

static void
measure_trial(const struct tuner *tuner, struct tuner_track *track,
    const struct row_plan *plan, int64_t now_ms)
{
	struct tuner_pool pool = tuner_measure_pool(tuner, track);
	struct trial_window window;
	const char *why;

	if (track->served_ms < 0 && pool.serves)
		track->served_ms = now_ms;
	if (track->served_ms < 0 &&
	    tuner->cluster_ms - plan->acted_ms < SERVE_MS)
		return;
	why = measure_window(tuner, track, &pool, now_ms, &window);
	if (pool.broken) {
		set_verdict(track, PLAN_VERDICT_WORSE,
		    "the backend has stopped working");
	} else if (why != NULL) {
		set_verdict(track, PLAN_VERDICT_UNKNOWN, why);
	} else if (window.seconds > 0 && !track->warm) {
		/* Skip the windows in which caches are cold or counters lag. */
		track->warm = now_ms - track->served_ms >= RAMP_MS;
		track->after.gap_s =
		    (double)(now_ms - track->baseline_end_ms) / 1000;
	} else if (window.seconds > 0) {
		if (track->tried.knob == KNOB_SLOTS)
			trial_note_slots(&window,
			    strtod(track->tried.value, NULL));
		trial_add(&track->after, &window);
		judge_trial(track);
	}
}

static void
update_track(const struct tuner *tuner, struct tuner_track *track,
    int64_t now_ms)
{
	const struct row_plan *plan = state_plan_on(tuner->shared,
	    track->target);
	int64_t id = plan != NULL && plan->class == FAULT_TUNE_TRIAL ?
	    plan->id : 0;
	double step_s = tuner->checked_ms == 0 ? 0 :
	    (double)(now_ms - tuner->checked_ms) / 1000;

	if (id != track->plan) {
		if (track->plan != 0) {
			track->before.count = track->model_count = 0;
			/* The failures of a trial must not excuse the next. */
			track->direct_before = track->direct_after;
			track->direct_before.served = 0;
			track->direct_before.failed = 0;
		}
		track->direct_after = (struct direct_results){ .plan = 0 };
		track->plan = id;
		if (id == 0 || !knob_read(&track->tried, plan->device))
			track->tried = (struct knob_setting){ 0 };
		/* Judge slots by throughput if requests wait in the server. */
		for (size_t i = 0; i < track->before.count; i++)
			trial_note_slots(&track->before.at[i],
			    get_fewer_slots(&track->tried));
		track->after.count = 0;
		track->begin_ms = track->served_ms = -1;
		track->warm = false;
		track->verdict = PLAN_VERDICT_NONE;
	}
	if (id == 0) {
		tuner_sample_models(tuner, track, step_s);
		measure_baseline(tuner, track, now_ms);
		tuner_judge_direct(tuner, track, NULL);
		track->danger = track->offer_slots > 0 &&
		    track->before.count >= TRIAL_BEFORE_MIN ?
		    tuner_find_danger(tuner, track) : NULL;
	} else if (plan->state == PLAN_STATE_VERIFYING &&
	    track->verdict == PLAN_VERDICT_NONE) {
		tuner_sample_models(tuner, track, step_s);
		measure_trial(tuner, track, plan, now_ms);
		tuner_judge_models(track);
		tuner_judge_direct(tuner, track, plan);
	}
}

/* Emit events for the trials that have ended since the last check. */
static void
report_ended_trials(struct tuner *tuner)
{
	int64_t reported_ms = tuner->reported_ms == 0 ? tuner->cluster_ms :
	    tuner->reported_ms;
	const struct row_plan *plan;

	tuner->reported_ms = reported_ms;
	STATE_EACH(plan, tuner->shared, PLAN) {
		if (plan->class != FAULT_TUNE_TRIAL ||
		    plan->end_ms <= reported_ms)
			continue;
		if (plan->end_ms > tuner->reported_ms)
			tuner->reported_ms = plan->end_ms;
		if (plan->state == PLAN_STATE_SUCCEEDED)
			event_emit(tuner->sink, EVENT_TUNE_KEPT, plan->target,
			    "%s", plan->end_reason);
		else if (plan->state == PLAN_STATE_ROLLED_BACK)
			event_emit(tuner->sink, EVENT_TUNE_UNDONE, plan->target,
			    "%s", plan->end_reason);
	}
}

void
tuner_update(struct tuner *tuner, struct faults *faults)
{
	struct cluster_state *shown = NULL;
	struct tuner_track *track;

	if (tuner == NULL || faults == NULL ||
	    faults->checked_ms == tuner->checked_ms)
		return;
	tuner->shared = shared_current(tuner->healer->shared);
	tuner->cluster_ms = shared_time_ms(tuner->healer->shared);
	update_tracks(tuner);
	if (tuner->shared != NULL)
		report_ended_trials(tuner);
	if (tuner->shared == NULL && tuner->tracks != NULL) {
		tuner->shared = shown = tuner_build_state(tuner);
		tuner->cluster_ms = faults->wall_ms;
	}
	if (tuner->shared == NULL && tuner->tracks != NULL)
		return;
	for (track = tuner->tracks; track != NULL; track = track->next)
		update_track(tuner, track, faults->checked_ms);
	tuner->checked_ms = faults->checked_ms;
	tuner_offer_trials(tuner, &faults->findings);
	tuner_offer_once(tuner, &faults->findings);
	state_drop(shown);
}

bool
tuner_is_ready(const struct tuner *tuner, const char *target)
{
	const struct tuner_track *track = tuner_find_track(tuner, target);

	return track != NULL && track->plan == 0 && track->danger == NULL &&
	    track->before.count >= TRIAL_BEFORE_MIN;
}

enum plan_verdict
tuner_judge_trial(const struct tuner *tuner, const struct row_plan *plan,
    char why[257])
{
	const struct tuner_track *track = tuner_find_track(tuner, plan->target);

	if (track == NULL || track->before.count < TRIAL_BEFORE_MIN) {
		str_fmt(why, 257, "%s is undone: the current leader has no "
		    "measurements from before the change",
		    CLIP(plan->device, 24));
		return PLAN_VERDICT_UNKNOWN;
	}
	if (track->plan != plan->id)
		return PLAN_VERDICT_NONE;
	str_fmt(why, 257, "%s is %s: %s", CLIP(plan->device, 24),
	    track->verdict == PLAN_VERDICT_HELPED ? "kept" : "undone",
	    track->why);
	return track->verdict;
}

/* Rebuilds the shared state that the tuner needs from the published rows. */

static int
put_row(struct cluster_state *state, enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	if (copy == NULL)
		return -ENOMEM;
	memcpy(copy, row, row_kind(table)->bytes);
	return state_put(state, table, copy);
}

static int64_t
class_of(const char *name)
{
	const struct fault_kind *kind = fault_kind_by_name(name);

	return kind == NULL ? FAULT_NONE : kind->number;
}

static int
put_fault(struct cluster_state *state, const void *shown)
{
	const struct drover_fault_row *row = shown;
	struct row_fault fault = { .id = row->id, .class = class_of(row->class),
		.state = row->state, .severity = row->severity,
		.confidence_ppm = (int64_t)(row->confidence * 10000) };

	COPY(fault.target, row->target);
	return row->ended != 0 ? 0 : put_row(state, ROW_TABLE_FAULT, &fault);
}

/* Copy only trials.  Other plans matter only through their limits. */
static int
put_plan(struct cluster_state *state, const void *shown)
{
	const struct drover_plan_row *row = shown;
	struct row_plan plan = { .id = row->id, .class = class_of(row->class),
		.strategy = STRATEGY_TUNE, .state = row->state,
		.verdict = row->verdict, .start_ms = row->started / NS_PER_MS,
		.acted_ms = row->acted / NS_PER_MS,
		.end_ms = row->ended / NS_PER_MS };

	COPY(plan.target, row->target);
	COPY(plan.device, row->device);
	return plan.class != FAULT_TUNE_TRIAL ? 0 :
	    put_row(state, ROW_TABLE_PLAN, &plan);
}

static int
put_hold(struct cluster_state *state, const void *shown)
{
	const struct drover_hold_row *row = shown;
	struct row_hold hold = { .id = row->id,
		.kind = row->kind == DROVER_HOLD_KIND_SILENCE ? HOLD_SILENCE :
		    HOLD_VETO, .until_ms = row->until / NS_PER_MS };

	COPY(hold.scope, row->scope);
	return put_row(state, ROW_TABLE_HOLD, &hold);
}

static int
put_curb(struct cluster_state *state, const void *shown)
{
	const struct drover_backend_row *row = shown;
	struct row_curb curb = { .quarantined = row->quarantined };

	target_of_backend(curb.target, row->node, row->name);
	return row->quarantined || row->allowed < 100 ?
	    put_row(state, ROW_TABLE_CURB, &curb) : 0;
}

static bool
put_all(struct cluster_state *state, const struct table_image *image,
    int (*put_one)(struct cluster_state *state, const void *shown))
{
	const void *row;

	TABLE_IMAGE_EACH(row, image)
		if (put_one(state, row) != 0)
			return false;
	return true;
}

struct cluster_state *
tuner_build_state(const struct tuner *tuner)
{
	struct cluster_state *state = state_new();

	if (state != NULL && put_all(state, tuner->tables.faults, put_fault) &&
	    put_all(state, tuner->tables.plans, put_plan) &&
	    put_all(state, tuner->tables.holds, put_hold) &&
	    put_all(state, tuner->healer->rows.backends, put_curb))
		return state;
	state_drop(state);
	return NULL;
}
