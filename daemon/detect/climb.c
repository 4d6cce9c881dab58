#include "detect/climb.h"

#include <math.h>

#include "lib/util.h"

/*
 * Most growth is a job that ends by itself, so a climb must have used this
 * share of the headroom.  An accelerating one leaves less time to wait.
 */
#define USED_SHARE		0.6
#define USED_SHARE_ACCELERATING	0.5
/* Limits on the time for the last third of a climb, relative to the first. */
#define ACCELERATING		0.65
#define LEVELLING_OFF		1.6
/* A third of the climb that took a smaller share of its time was a jump. */
#define JUMP_SHARE		0.12
#define SHORTEST_S		180
#define SMALLEST_PERCENT	6
/* A drop of this many percent ends a climb, unless it is a setback. */
#define FALL_PERCENT		8
/* So does a pause that is long compared with its earlier pauses. */
#define PAUSE_TIMES		3
#define PAUSE_MIN_S		60
/*
 * A drop is only a setback, and does not end the growth, if it is smaller than
 * SETBACK_PERCENT and the growth would make up for it within SETBACK_REFILL_S.
 */
#define SETBACK_PERCENT		15
#define SETBACK_REFILL_S	3600
/* A smaller drop is noise, so the rise that follows it is not growth. */
#define DROP_MIN_PERCENT	2
#define TURN_MEMORY_S		(8 * 86400)
/* The range of the future rate, relative to the measured one. */
#define FASTER			1.6
#define SLOWER			0.6

/* Return true if a drop to this level only postpones the exhaustion briefly. */
static bool
is_setback(const struct climb *climb, int level)
{
	int drop = climb->top_level - level;

	return drop < SETBACK_PERCENT &&
	    2 * drop < climb->top_level - climb->base_level &&
	    drop < climb->rate * SETBACK_REFILL_S;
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
	return climb->now_s - climb->refill_s <= climb->pause_s &&
	    (climb->top_level - level < FALL_PERCENT ||
	    is_setback(climb, level));
}

static void
record_level(struct climb *climb, int level)
{
	while (climb->level < level)
		climb->passed_s[++climb->level] = climb->now_s;
	climb->level = level;
	if (climb->now_s - climb->turn_s > TURN_MEMORY_S)
		climb->turn_level = 0;
	if (level <= climb->peak_level - FALL_PERCENT) {
		climb->active = false;
		climb->turn_level = MAX(climb->turn_level, climb->peak_level);
		if (climb->peak_level > climb->turn_level - FALL_PERCENT)
			climb->turn_s = climb->now_s;
	} else if (level <= climb->peak_level)
		return;
	climb->peak_level = level;
	climb->peak_s = climb->now_s;
}

/* Return when the value rose through a level, or NaN if that is unknown. */
static double
get_passage(const struct climb *climb, double level)
{
	long index = lround(level);

	return index < 0 || climb->passed_s[index] == 0 ? NAN :
	    (double)climb->passed_s[index];
}

static double
find_longest_pause(const struct climb *climb, double start_s)
{
	const uint32_t *passed_s = climb->passed_s;
	double longest_s = 0;

	for (int i = climb->level; i > 0 && passed_s[i - 1] >= start_s; i--)
		longest_s = fmax(longest_s, passed_s[i] - passed_s[i - 1]);
	return longest_s;
}

/*
 * Time the three thirds of the growth that has used the given share of the
 * headroom, and start or update the climb if they show sustained growth.
 */
static void
measure_climb(struct climb *climb, double used_share, double slowdown_max)
{
	double third = fmax((100 - climb->level) * used_share /
	    (1 - used_share), SMALLEST_PERCENT) / 3;
	double start_s = get_passage(climb, climb->level - 3 * third);
	double low_s = get_passage(climb, climb->level - 2 * third);
	double high_s = get_passage(climb, climb->level - third);
	double first_s = low_s - start_s, middle_s = high_s - low_s;
	double last_s = climb->now_s - high_s, total_s = climb->now_s - start_s;

	if (!(total_s >= SHORTEST_S) ||
	    fmin(first_s, fmin(middle_s, last_s)) < JUMP_SHARE * total_s ||
	    last_s > slowdown_max * first_s)
		return;
	if (!climb->active)
		climb->base_level = climb->level - (int)lround(3 * third);
	climb->active = true;
	climb->pause_s = fmax(climb->pause_s, fmin(total_s / 2,
	    PAUSE_TIMES * find_longest_pause(climb, low_s)));
	climb->rate = 2 * third / (middle_s + last_s);
}

void
climb_step(struct climb *climb, double value, int64_t at_ms, bool fluctuates)
{
	if (!climb->started)
		climb->start_ms = at_ms;
	climb->started = true;
	climb->reported = climb->reported && climb->active;
	climb->now_s = (uint32_t)((at_ms - climb->start_ms) / 1000);
	record_level(climb, (int)fmin(fmax(value, 0), 100));
	if (climb->reported)
		climb->active = climb->reported = follow_reported(climb);
	else if (climb->now_s - climb->peak_s > climb->pause_s)
		climb->active = false;
	if (!climb->active)
		climb->pause_s = PAUSE_MIN_S;
	if (climb->peak_s != climb->now_s ||
	    climb->passed_s[climb->level] != climb->now_s ||
	    (fluctuates && climb->level < climb->turn_level + FALL_PERCENT))
		return;
	measure_climb(climb, USED_SHARE_ACCELERATING, ACCELERATING);
	measure_climb(climb, USED_SHARE, LEVELLING_OFF);
}

void
climb_mark_reported(struct climb *climb)
{
	if (climb->reported)
		return;
	climb->reported = true;
	climb->top_level = climb->peak_level;
	climb->refill_level = climb->low_level = climb->peak_level;
	climb->refill_s = climb->peak_s;
}

struct trend_span
climb_time_to(const struct climb *climb, double value, double limit)
{
	double expected_s = fmax(limit - value, 0) / climb->rate;

	/* The span also covers the outage, which follows at 100 %. */
	return (struct trend_span){ .expected_s = expected_s,
		.soonest_s = expected_s / FASTER,
		.latest_s = fmax(100 - value, 0) / climb->rate / SLOWER };
}
