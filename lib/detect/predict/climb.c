#include "detect/predict/climb.h"

#include <math.h>
#include <string.h>

#include "lib/util.h"

#define SHORTEST_S		180
/* A job or a model load can take minutes to fill its memory. */
#define SHORTEST_MEMORY_S	600
#define JUMP_PERCENT		6
#define WANDER_PERCENT		3
/* A drop of this many percent ends a climb, unless it is a setback. */
#define FALL_PERCENT		8
/* So does a pause; see struct growth. */
#define PAUSE_MIN_S		60
/*
 * A drop is only a setback, and does not end the growth, if it is smaller than
 * SETBACK_PERCENT and the growth would make up for it within SETBACK_REFILL_S.
 */
#define SETBACK_PERCENT		15
#define SETBACK_REFILL_S	3600
#define DAY_S			86400
#define TURN_MEMORY_S		(8 * DAY_S)
/* The range of the future rate, relative to the measured one. */
#define FASTER			2.2
#define SLOWER			0.5
/* The pace is measured over at most this much of the latest growth. */
#define PACE_PERCENT		12
/* Growth is at rest once it has missed this many percent, and REST_MIN_S. */
#define REST_PERCENT		3
#define REST_MIN_S		120
/* A repair that follows so long a rest has not ended the growth. */
#define SETTLED_S		1800
/* A process may take this long to release its resources. */
#define EXIT_S			30
/* A rise of JUMP_PERCENT within this time reserves the resource. */
#define RESERVE_S		60
/* This rise of a reservation is a model load, even if none is reported. */
#define LOAD_PERCENT		10
#define LOAD_S			120
/* Even a deliberate allocation must leave some of a hard limit unused. */
#define INTENDED_LEVEL_MAX	97

void
climb_init(struct climb *climb, enum climb_nature nature, uint32_t span_s)
{
	*climb = (struct climb){ .nature = nature, .span_s = span_s,
		.limit = 100 };
}

/*
 * Return the highest value of the span.  A value far below the lowest one means
 * that the resource was released, which makes the earlier peaks irrelevant.
 */
static double
follow_peaks(struct climb *climb, double value)
{
	struct climb_envelope *envelope = &climb->envelope;
	uint32_t part = climb->now_s / (climb->span_s / (CLIMB_PARTS - 1));
	double high = value, low = INFINITY;
	uint32_t stale = part - envelope->part;

	for (int i = 0; i < CLIMB_PARTS; i++)
		low = fmin(low, envelope->low[i]);
	if (!climb->started || value <= low - FALL_PERCENT / 2.0)
		stale = CLIMB_PARTS;
	envelope->part = part;
	part %= CLIMB_PARTS;
	for (uint32_t age = 0; age < CLIMB_PARTS; age++) {
		uint32_t i = (part + CLIMB_PARTS - age) % CLIMB_PARTS;

		if (age < stale)
			envelope->high[i] = envelope->low[i] = (float)value;
		high = fmax(high, envelope->high[i]);
	}
	if (value <= high - DROP_MIN_PERCENT)
		envelope->dip_s = climb->now_s;
	envelope->high[part] = (float)fmax(envelope->high[part], value);
	envelope->low[part] = (float)fmin(envelope->low[part], value);
	return high;
}

/* Return true if a drop to this level only postpones the exhaustion briefly. */
static bool
is_setback(const struct climb *climb, int level)
{
	int drop = climb->top_level - level;

	return drop < SETBACK_PERCENT &&
	    2 * drop < climb->top_level - climb->growth.base &&
	    drop * (double)climb->growth.pace_s < SETBACK_REFILL_S;
}

/*
 * Return true if a reported climb continues.  Refilling the space that a
 * cleanup has freed counts as growth, although it sets no new peak.
 */
static bool
follow_reported(struct climb *climb)
{
	int level = climb->level;

	/* A value that only oscillates below its top must end the climb. */
	if (level > climb->refill_level) {
		climb->refill_level = level;
		climb->refill_s = climb->now_s;
	} else if (level <= climb->low_level - DROP_MIN_PERCENT)
		climb->refill_level = climb->low_level = level;
	if (level > climb->top_level)
		climb->top_level = climb->low_level = level;
	return climb->now_s - climb->refill_s <= (double)climb->pause_s &&
	    (climb->top_level - level < FALL_PERCENT ||
	    is_setback(climb, level));
}

/* Return the highest level that the value had passed at the given time. */
static int
find_floor(const struct climb *climb, double since_s)
{
	int level = climb->level;

	while (level > 0 && climb->passed_s[level] > fmax(since_s, 0))
		level--;
	return level;
}

static int
get_current_pace(const struct climb *climb)
{
	return climb->percent_s > 0 ? routine_pace(climb->percent_s) : 0;
}

/* A cache slows down near its cap, so use the pace that would be reported. */
static int
get_peak_pace(const struct climb *climb)
{
	return climb->active_pace != 0 ? climb->active_pace :
	    get_current_pace(climb);
}

/* Learn from the latest fall, once it is clear whether a repair caused it. */
static void
judge_fall(struct climb *climb)
{
	struct routine *routine = &climb->routine;
	const struct climb_fall *fall = &climb->fall;
	bool repaired = climb->repairing || climb->restarted;

	/* A server releases its resources before its exit is noticed. */
	if (fall->level == 0 || (!repaired && climb->nature != CLIMB_PLAIN &&
	    climb->now_s - fall->at_s < EXIT_S))
		return;
	/* A leak also pauses while its server is drained for the restart. */
	if (climb->repairing || (climb->restarted && !fall->settled)) {
		routine->resting_level = 0;
		if (climb->doubted && routine->stopped > 0)
			routine->stopped--;
	}
	/* An operator may stop a writer, and delete its files a bit later. */
	if (climb->nature == CLIMB_PLAIN && climb->doubted && !fall->settled)
		routine->resting_level = MIN(routine->resting_level,
		    UNRESTED_LEVEL_MAX);
	/* A restart releases more than a garbage collection does. */
	if (!repaired && (climb->nature != CLIMB_PROCESS ||
	    climb->level >= RESTART_SHARE * fall->level))
		routine_add_peak(routine, fall->level, fall->pace, false);
	climb->doubted = false;
	climb->fall.level = 0;
}

static void
record_fall(struct climb *climb)
{
	if (climb->fall.level == 0)
		climb->fall = (struct climb_fall){ (uint8_t)climb->peak_level,
			(uint8_t)get_peak_pace(climb),
			climb->now_s - climb->peak_s >= SETTLED_S,
			climb->now_s };
	climb->active = false;
	climb->active_pace = 0;
	climb->percent_s = 0;
	climb->rearm_level = 0;
	climb->trough_level = climb->level;
	climb->turn_level = MAX(climb->turn_level, climb->peak_level);
	if (climb->peak_level > climb->turn_level - FALL_PERCENT) {
		climb->earlier_turn_s = climb->turn_s;
		climb->turn_s = climb->now_s;
	}
}

static void
record_level(struct climb *climb, int level)
{
	int risen;

	for (int i = climb->peak_level + 1; i <= level; i++)
		climb->passed_s[i] = climb->now_s;
	climb->level = level;
	/* A fall lasts until the value has risen by more than noise. */
	if (level < climb->trough_level &&
	    climb->peak_level - climb->trough_level < DROP_MIN_PERCENT)
		climb->peak_level = level;
	if (!climb->started || level < climb->trough_level)
		climb->trough_level = level;
	if (climb->now_s - climb->turn_s > TURN_MEMORY_S)
		climb->turn_level = 0;
	if (level <= climb->peak_level - FALL_PERCENT)
		record_fall(climb);
	else if (level <= climb->peak_level)
		return;
	climb->peak_level = level;
	climb->peak_s = climb->now_s;
	/* The first level above the trough may have been passed by noise. */
	risen = MIN(level - climb->trough_level - 2, PACE_PERCENT);
	if (risen >= DROP_MIN_PERCENT && climb->passed_s[level - risen] != 0)
		climb->percent_s = fmax(climb->now_s -
		    climb->passed_s[level - risen], 1) / risen;
}

/*
 * A peak is harmless only once the value has come back from it, because a leak
 * pauses too.  That may happen while droverd is stopped, as in a reboot.
 */
static void
record_rest(struct climb *climb)
{
	struct routine *routine = &climb->routine;
	double rest_s = fmax(REST_PERCENT * climb->percent_s, REST_MIN_S);

	if (climb->fall.level != 0)
		return;
	if (climb->level <= routine->resting_level - FALL_PERCENT) {
		routine_add_peak(routine, routine->resting_level,
		    routine->resting_pace, true);
		routine->resting_level = 0;
	} else if (climb->level > routine->resting_level)
		routine->resting_level = 0;
	if (!climb->active && get_peak_pace(climb) != 0 &&
	    climb->now_s - climb->peak_s >= rest_s) {
		routine->resting_level = (uint8_t)climb->peak_level;
		routine->resting_pace = (uint8_t)get_peak_pace(climb);
	}
}

/* The first sample counts as a jump, because its cause is unknown. */
static bool
has_jumped(const struct climb *climb, uint32_t within_s)
{
	return climb->now_s < within_s || climb->level - find_floor(climb,
	    climb->now_s - within_s) >= JUMP_PERCENT;
}

static void
record_intention(struct climb *climb)
{
	struct routine *routine = &climb->routine;
	int level = climb->level;

	if (level <= routine->intended_level - FALL_PERCENT)
		routine->intended_level = 0;
	if (level <= routine->intended_level)
		return;
	if (climb->nature == CLIMB_RESERVED) {
		if (climb->now_s < climb->loading_until_s ||
		    ((climb->now_s >= RESERVE_S ||
		    routine->intended_level == 0) &&
		    has_jumped(climb, RESERVE_S)))
			routine->intended_level = (uint8_t)level;
	} else if (climb->now_s < climb->loading_until_s)
		routine->intended_level =
		    (uint8_t)MIN(level, INTENDED_LEVEL_MAX);
}

/* Start or update the climb when the value has passed a new level. */
static void
measure_climb(struct climb *climb)
{
	double shortest_s = climb->nature == CLIMB_RESERVED ||
	    climb->nature == CLIMB_SHARED ? SHORTEST_MEMORY_S : SHORTEST_S;
	struct growth growth;

	climb->due = false;
	if (climb->nature == CLIMB_DEMAND &&
	    climb->level < climb->turn_level + FALL_PERCENT)
		return;
	/* Without cycles, the peaks would only be slow to show a cleanup. */
	if (climb->span_s > 0 && (climb->envelope.dip_s == 0 ||
	    climb->now_s - climb->envelope.dip_s > climb->span_s))
		return;
	/* The peaks of a span or two may belong to a single job. */
	if (!growth_measure(&growth, climb->passed_s, climb->level,
	    fmax(shortest_s, 2.0 * climb->span_s)))
		return;
	/* A value that has been as high twice in that time only wanders. */
	if (!climb->reported && climb->earlier_turn_s != 0 &&
	    climb->now_s - climb->earlier_turn_s < (double)growth.duration_s &&
	    climb->level < climb->turn_level + WANDER_PERCENT)
		return;
	climb->growth = growth;
	climb->active = true;
	climb->active_pace = routine_pace((double)growth.duration_s /
	    (growth.top - growth.base));
	climb->pause_s = (float)fmax(fmax(growth.pause_s, climb->span_s),
	    climb->reported ? climb->pause_s : PAUSE_MIN_S);
}

/* Several loads in a row would look like growth in steps. */
static void
forget_growth(struct climb *climb)
{
	memset(climb->passed_s, 0, sizeof(climb->passed_s));
	climb->trough_level = climb->level;
	climb->active = false;
}

/* Update climb->active for the passage of time, and for a drop. */
static void
follow_climb(struct climb *climb)
{
	if (climb->reported) {
		climb->active = climb->reported = follow_reported(climb);
		/* After a drop, a repair may have prevented the outcome. */
		if (!climb->active && !climb->came_true &&
		    climb->level > climb->top_level - DROP_MIN_PERCENT) {
			routine_add_outcome(&climb->routine, false);
			climb->doubted = true;
		}
		if (!climb->active && climb->peak_level == climb->top_level)
			climb->rearm_level = (uint8_t)MIN(climb->top_level +
			    WANDER_PERCENT, climb->top_level <
			    GROWTH_ALARM_LEVEL ? GROWTH_ALARM_LEVEL : 100);
	} else if (climb->now_s - climb->peak_s > (double)climb->pause_s)
		climb->active = false;
}

static bool
is_due(const struct climb *climb)
{
	if (climb->growth.top != climb->peak_level)
		return false;
	return growth_is_due(&climb->growth, climb->passed_s, climb->now_s,
	    climb->nature == CLIMB_DEMAND) || (!climb->bounded &&
	    growth_is_imminent(&climb->growth, climb->passed_s, climb->now_s,
	    climb->limit));
}

void
climb_step(struct climb *climb, double value, int64_t at_ms)
{
	uint32_t day = climb->now_s / DAY_S;
	int peak_level = climb->peak_level;

	if (!climb->started)
		climb->start_ms = at_ms;
	climb->reported = climb->reported && climb->active;
	climb->now_s = (uint32_t)((at_ms - climb->start_ms) / 1000);
	if (climb->now_s / DAY_S != day)
		routine_age(&climb->routine);
	value = fmin(fmax(value, 0), 100);
	climb->value = climb->span_s > 0 ? follow_peaks(climb, value) : value;
	record_level(climb, (int)climb->value);
	judge_fall(climb);
	climb->started = true;
	follow_climb(climb);
	if (climb->nature != CLIMB_DEMAND)
		record_rest(climb);
	if (climb->span_s == 0)
		record_intention(climb);
	if (climb->nature == CLIMB_RESERVED && !climb->reported &&
	    climb->level - find_floor(climb, (double)climb->now_s - LOAD_S) >=
	    LOAD_PERCENT)
		climb->loading_until_s = climb->now_s + RESERVE_S;
	if (climb->nature == CLIMB_RESERVED && !climb->reported &&
	    climb->now_s < climb->loading_until_s)
		forget_growth(climb);
	if (climb->level > peak_level &&
	    climb->passed_s[climb->level] == climb->now_s)
		measure_climb(climb);
	climb->due = climb->active && (climb->due || is_due(climb));
}

void
climb_note_load(struct climb *climb, uint32_t duration_s)
{
	if (climb->reported || !has_jumped(climb, duration_s))
		return;
	forget_growth(climb);
	climb->loading_until_s = climb->now_s + duration_s;
	if (climb->span_s == 0)
		record_intention(climb);
}

void
climb_mark_reported(struct climb *climb)
{
	if (climb->reported)
		return;
	climb->reported = true;
	climb->came_true = false;
	climb->top_level = climb->peak_level;
	climb->refill_level = climb->low_level = climb->peak_level;
	climb->refill_s = climb->peak_s;
}

void
climb_mark_reached(struct climb *climb)
{
	if (climb->reported && !climb->came_true)
		routine_add_outcome(&climb->routine, true);
	climb->came_true = true;
}

bool
climb_is_routine(const struct climb *climb)
{
	return climb->nature != CLIMB_DEMAND && !climb->reported &&
	    (climb->peak_level < climb->rearm_level ||
	    routine_covers(&climb->routine, climb->peak_level,
	    climb->active ? climb->active_pace : get_current_pace(climb)));
}

bool
climb_is_intended(const struct climb *climb)
{
	int level = climb->routine.intended_level;

	/* Growth must use half of what the allocation has left. */
	return level > 0 && climb->value <= (level + 1 + 100) / 2.0;
}

double
climb_get_pause(const struct climb *climb)
{
	double idle_s = climb->now_s - climb->refill_s;

	return climb->reported && idle_s >= fmax(REST_PERCENT *
	    climb->growth.pace_s, REST_MIN_S) ? idle_s : 0;
}

/* Return the time in which an active climb grows by this many percent. */
static double
estimate_time(const struct climb *climb, double percent)
{
	struct growth growth = climb->growth;

	/* The record of the last day has changed. */
	if (growth.top != climb->peak_level)
		growth.daily_percent = 0;
	return growth_estimate(&growth, climb->passed_s, climb->value, percent,
	    climb->now_s - (climb->reported ? climb->refill_s : climb->peak_s),
	    climb->now_s);
}

struct trend_span
climb_time_to(const struct climb *climb, double limit)
{
	double left = limit - climb->value;

	if (!climb->active)
		return (struct trend_span){ NAN, NAN, NAN };
	/* The span also covers the outage, which follows at 100 %. */
	return (struct trend_span){ .expected_s = estimate_time(climb, left),
		.soonest_s = estimate_time(climb, left / FASTER),
		.latest_s = estimate_time(climb,
		(100 - climb->value) / SLOWER) };
}
