/* The constants were chosen with tests/bench/exhaustion.c. */
#include "detect/predict/growth.h"

#include <math.h>

#include "lib/util.h"

#define HOUR_S			3600.0
#define DAY_S			86400.0

/* A stretch has this much growth, and this share of the remaining capacity. */
#define SMALLEST_PERCENT	4
#define SMALLEST_SHARE		0.8
/* It is a jump if a tenth of its time holds more than this share of it. */
#define JUMP_SHARE		0.38
/* Levels that took less than this share of the mean time form a jump. */
#define INSTANT_SHARE		0.1
/* The best stretch has the highest growth to this power, per time. */
#define SIZE_POWER		2.5
/* Its slow onset consists of levels that took at most this share of it. */
#define ONSET_SHARE		0.25
/* A single pause counts for at most this share of the rest of a stretch. */
#define PAUSE_SHARE		0.3
/* A forecast uses this share of the stretch. */
#define RECENT_SHARE		0.7
/* A change of pace counts once its square exceeds this many variances. */
#define NOISE_VARIANCES		5.0
/* The change is expected to continue, which raises it to these powers. */
#define FORECAST_POWER		0.3
#define SLOWING_POWER		1.4
/* The onset of accelerating growth is invisible, which understates its age. */
#define ACCELERATING_POWER	2.8
#define CHANGE_MIN		0.3
/* Growth levels off if it has slowed this much, and would end below this. */
#define SLOWDOWN		2.0
#define CEILING_PERCENT		95.0

/*
 * A leak looks like a cache that is still filling, so a warning waits as long
 * as it can: until the time left is LEAD times the duration of the growth.
 * A daily pattern is more predictable, and needs a smaller margin.
 */
#define LEAD			0.32
#define LEAD_DAILY		0.26
/* An operator needs ACT_S, but a job may take 60 % of the free capacity. */
#define ACT_S			300.0
#define LEAD_EAGER		0.65
/* Steady growth is reported at least this long before a low limit. */
#define IMMINENT_S		120.0
/* Growth is steady up to this variance of its pace, and this slowdown. */
#define STEADY_NOISE		0.25
#define STEADY_CHANGE		1.15
/* The leads for growth to the level of an alarm, and for growth above it. */
#define LEAD_TO_ALARM		3.0
#define LEAD_ABOVE_ALARM	1.0

/* A daily pattern has this much growth a day, and is this punctual. */
#define DAILY_PERCENT		5
#define DAILY_SLACK_S		1800.0
/* It is recognized by this fraction of the day's growth. */
#define DAILY_PARTS		12
/* The least ratio of the growth on two successive days. */
#define DAILY_RATIO		0.7
/* Growth has stopped after this many of its longest pauses. */
#define PAUSE_TIMES		3.0
/* A night lasts at least NIGHT_S, and a weekend less than this many nights. */
#define NIGHT_S			(4 * HOUR_S)
#define WEEKEND_NIGHTS		4.5

static double
get_time(const uint32_t *passed_s, int from, int to)
{
	return (double)passed_s[to] - passed_s[from];
}

/* Return the highest level up to "top" that had been passed at this time. */
static int
find_level(const uint32_t *passed_s, int top, double at_s)
{
	while (top > 0 && passed_s[top] > fmax(at_s, 0))
		top--;
	return top;
}

/* Return the most levels above "base" that were passed within span_s. */
static int
find_burst(const uint32_t *passed_s, int base, int top, double span_s)
{
	int most = 0;

	for (int first = base + 1, last = first; last <= top; last++) {
		while (get_time(passed_s, first, last) > span_s)
			first++;
		most = MAX(most, last - first + 1);
	}
	return most;
}

static double
find_longest_pause(const uint32_t *passed_s, int base, int top)
{
	double longest_s = 0;

	for (int i = base; i < top; i++)
		longest_s = fmax(longest_s, get_time(passed_s, i, i + 1));
	return longest_s;
}

/* Return the base of the best stretch that lasts shortest_s, or -1. */
static int
find_base(const uint32_t *passed_s, int top, double shortest_s)
{
	int smallest = top >= GROWTH_ALARM_LEVEL ? SMALLEST_PERCENT :
	    (int)(SMALLEST_SHARE * (100 - top));
	double best_score = 0;
	int best = -1;

	for (int base = top - smallest; base >= 0 && passed_s[base] != 0;
	    base--) {
		double time_s = get_time(passed_s, base, top), score;

		if (time_s < shortest_s)
			continue;
		score = pow(top - base, SIZE_POWER) / time_s;
		if (score > best_score && find_burst(passed_s, base, top,
		    time_s / 10) <= JUMP_SHARE * (top - base) + 0.5) {
			best_score = score;
			best = base;
		}
	}
	while (best > 0 && passed_s[best - 1] != 0 &&
	    get_time(passed_s, best - 1, best) <=
	    ONSET_SHARE * get_time(passed_s, best, top) &&
	    get_time(passed_s, best - 1, best) >=
	    get_time(passed_s, best, top) / (top - best))
		best--;
	return best;
}

/* Return the level at which a jump at the start of a stretch ends. */
static int
skip_jump(const uint32_t *passed_s, int base, int top)
{
	double mean_s = get_time(passed_s, base, top) / (top - base);

	while (top - base > SMALLEST_PERCENT &&
	    get_time(passed_s, base, base + 1) < INSTANT_SHARE * mean_s)
		base++;
	return base;
}

/* Return the growth of the last day if it repeats the day before, or else 0. */
static int
measure_day(const uint32_t *passed_s, int top)
{
	double yesterday_s = passed_s[top] - DAY_S;
	int base = find_level(passed_s, top, yesterday_s);
	int today = top - base, latest = MAX(today / DAILY_PARTS, 2), earlier;

	if (today < DAILY_PERCENT || passed_s[base + 1] == 0 || DAILY_RATIO *
	    (base - find_level(passed_s, top, yesterday_s - DAY_S)) > today)
		return 0;
	earlier = find_level(passed_s, top, yesterday_s + DAILY_SLACK_S) -
	    find_level(passed_s, top,
	    passed_s[top - latest] - DAY_S - DAILY_SLACK_S);
	return earlier >= DAILY_RATIO * latest &&
	    passed_s[base] != 0 ? today : 0;
}

/*
 * A cache slows down as it fills.  Return true if the rate, taken to fall in
 * proportion to the level, reaches zero before the resource runs out.
 */
static bool
is_levelling_off(const uint32_t *passed_s, int base, int top)
{
	int half = (top - base) / 2;
	double early_s = get_time(passed_s, base, base + half) / half;
	/* One long pause among the last three levels may be a night. */
	double latest_s = (get_time(passed_s, top - 3, top) -
	    find_longest_pause(passed_s, top - 3, top)) / 2;
	double early_level = base + half / 2.0, latest_level = top - 1.5;

	return latest_s > SLOWDOWN * early_s && latest_level +
	    (latest_level - early_level) * early_s / (latest_s - early_s) <
	    CEILING_PERCENT;
}

/* Return the duration of a stretch.  A single long pause will not recur. */
static double
measure_duration(const uint32_t *passed_s, int base, int top)
{
	double longest_s = 0, second_s = 0, rest_s;

	for (int i = base; i < top; i++) {
		double pause_s = get_time(passed_s, i, i + 1);

		second_s = fmax(second_s, fmin(longest_s, pause_s));
		longest_s = fmax(longest_s, pause_s);
	}
	rest_s = get_time(passed_s, base, top) - longest_s;
	return rest_s + fmin(longest_s, fmax(2 * second_s,
	    PAUSE_SHARE * rest_s));
}

/* Return the mean wait from a random moment to the next level. */
static double
estimate_wait(const uint32_t *passed_s, int base, int top)
{
	double squares = 0;

	for (int i = base; i < top; i++)
		squares += pow(get_time(passed_s, i, i + 1), 2);
	return squares / fmax(2 * get_time(passed_s, base, top), 1);
}

/* Return the variance of the time per level, relative to its squared mean. */
static double
measure_noise(const uint32_t *passed_s, int from, int to)
{
	double mean_s = fmax(get_time(passed_s, from, to), 1) / (to - from);
	double squares = 0;

	/* Differences between neighbours do not depend on a gradual change. */
	for (int i = from + 1; i < to; i++)
		squares += pow(get_time(passed_s, i, i + 1) -
		    get_time(passed_s, i - 1, i), 2);
	return squares / (2 * (to - from - 1) * mean_s * mean_s);
}

/*
 * Return the pace of the last third of a stretch relative to the mean one, as
 * far as noise cannot explain its difference from the first third.
 */
static double
estimate_change(const uint32_t *passed_s, int base, int top)
{
	int third = MAX((top - base) / 3, 2);
	/* A third that lies between two pauses only seems to be fast. */
	double wait_s = estimate_wait(passed_s, base, top) + 1;
	double first_s = get_time(passed_s, base, base + third) + wait_s;
	double last_s = get_time(passed_s, top - third, top) + wait_s;
	double mean_s = measure_duration(passed_s, base, top) * third /
	    (top - base) + wait_s;
	double variance = NOISE_VARIANCES / third *
	    (measure_noise(passed_s, base, base + third) +
	    measure_noise(passed_s, top - third, top));
	double change = pow(log(last_s / first_s), 2);

	/* A jump at the end is a job that has started, not an acceleration. */
	if (change <= variance ||
	    last_s - wait_s < INSTANT_SHARE * (mean_s - wait_s))
		return 1;
	return pow(last_s / mean_s, 1 - variance / change);
}

/* Return the size of a stretch.  A single large jump will not recur. */
static int
measure_size(const uint32_t *passed_s, int base, int top)
{
	double mean_s = get_time(passed_s, base, top) / (top - base);
	int largest = 1, second = 1, jump = 0;

	for (int i = base + 1; i <= top; i++) {
		jump++;
		if (i < top &&
		    get_time(passed_s, i, i + 1) < INSTANT_SHARE * mean_s)
			continue;
		second = MAX(second, jump < largest ? jump : largest);
		largest = MAX(largest, jump);
		jump = 0;
	}
	jump = MAX(largest - 2 * second, 0);
	return top - base - MIN(jump, (top - base) / 2);
}

/* Set the pace and the wait from the recent growth, or since a long pause. */
static void
measure_pace(struct growth *growth, const uint32_t *passed_s)
{
	int top = growth->top, from = top -
	    MAX((int)((top - growth->base) * RECENT_SHARE), SMALLEST_PERCENT);
	double pause_s = find_longest_pause(passed_s, from, top), time_s;

	if (measure_duration(passed_s, from, top) <
	    get_time(passed_s, from, top) - pause_s / 2)
		for (int i = from + 1; i <= top - SMALLEST_PERCENT; i++)
			if (get_time(passed_s, i - 1, i) >= pause_s &&
			    get_time(passed_s, i, top) > 0)
				from = i;
	time_s = fmax(measure_duration(passed_s, from, top), 1);
	growth->pace_s = (float)(time_s / measure_size(passed_s, from, top) *
	    pow(growth->change, FORECAST_POWER));
	growth->wait_s = (float)(estimate_wait(passed_s, from, top) *
	    pow(time_s / fmax(get_time(passed_s, from, top), 1), 2));
}

bool
growth_measure(struct growth *growth, const uint32_t *passed_s, int top,
    double shortest_s)
{
	int daily = measure_day(passed_s, top);
	int base = daily == 0 ? -1 :
	    find_base(passed_s, top, fmax(shortest_s, DAY_S - DAILY_SLACK_S));
	double pause_s;
	int start;

	if (base < 0) {
		daily = 0;
		base = find_base(passed_s, top, shortest_s);
	}
	if (base < 0)
		return false;
	start = skip_jump(passed_s, base, top);
	if (daily == 0 && is_levelling_off(passed_s, start, top))
		return false;
	*growth = (struct growth){ .base = base, .top = top,
		.daily_percent = daily,
		.duration_s = (float)measure_duration(passed_s, base, top),
		.change = (float)estimate_change(passed_s, start, top) };
	measure_pace(growth, passed_s);
	pause_s = find_longest_pause(passed_s,
	    daily > 0 ? top - daily : base + (top - base) / 3, top);
	growth->pause_s = (float)(daily > 0 && pause_s >= NIGHT_S ?
	    WEEKEND_NIGHTS * pause_s :
	    fmin(growth->duration_s, PAUSE_TIMES * pause_s));
	return true;
}

/* Return when a level above the top is passed, if the last day repeats. */
static double
repeat_day(const struct growth *growth, const uint32_t *passed_s, int level)
{
	int daily = growth->daily_percent;
	int days = (level - growth->top + daily - 1) / daily;

	return passed_s[level - days * daily] + days * DAY_S;
}

/* Return when the growth is overdue.  Rounding can explain one level. */
static double
get_deadline(const struct growth *growth, const uint32_t *passed_s)
{
	return repeat_day(growth, passed_s, growth->top + 2);
}

double
growth_estimate(const struct growth *growth, const uint32_t *passed_s,
    double value, double percent, double idle_s, double now_s)
{
	int level = (int)ceil(value + percent);
	double time_s = percent * growth->pace_s, usual_s = 2 * growth->wait_s;

	if (!(percent > 0))
		return 0;
	/* A rise within the top level accounts for some of that time. */
	idle_s = fmax(idle_s - fmax(value - growth->top, 0) * growth->pace_s,
	    0);
	if (growth->daily_percent > 0 && level > growth->top &&
	    value > growth->top - 2) {
		double late_s = now_s - get_deadline(growth, passed_s);
		double left_s = repeat_day(growth, passed_s, level) - now_s;

		/* The growth may skip days, such as those of a weekend. */
		left_s += DAY_S * fmax(ceil((late_s - NIGHT_S) / DAY_S), 0);
		if (left_s > 0)
			return left_s;
	}
	time_s += fmax(growth->wait_s - growth->pace_s / 2, 0);
	/* A usual pause counts down, and a longer one postpones the limit. */
	return time_s * time_s / (time_s + fmin(idle_s, usual_s)) +
	    fmax(idle_s - usual_s, 0);
}

/* Return the time left, as a share of the duration, at which to warn. */
static double
get_lead(const struct growth *growth, bool eager)
{
	if (growth->top >= GROWTH_ALARM_LEVEL)
		return growth->base < GROWTH_ALARM_LEVEL ? LEAD_TO_ALARM :
		    LEAD_ABOVE_ALARM;
	return eager ? LEAD_EAGER :
	    fmin(fmax(LEAD, ACT_S / growth->duration_s), LEAD_EAGER);
}

bool
growth_is_due(const struct growth *growth, const uint32_t *passed_s,
    double now_s, bool eager)
{
	int top = growth->top, size = top - growth->base;
	bool rising = now_s <= passed_s[top];
	double change, left = 100 - top;

	if (top >= 100)
		return false;
	/* The night uses up time too, unless the growth is already overdue. */
	if (growth->daily_percent > 0 &&
	    (rising || now_s < get_deadline(growth, passed_s)) &&
	    repeat_day(growth, passed_s, 100) - now_s <=
	    LEAD_DAILY * (now_s - passed_s[growth->base]))
		return true;
	if (!rising)
		return false;
	change = fmax(pow(growth->change, growth->change > 1 ? SLOWING_POWER :
	    ACCELERATING_POWER), CHANGE_MIN);
	/* A value that only creeps after a pause has found its level. */
	change = fmax(change, get_time(passed_s, top - 1, top) * size /
	    (PAUSE_TIMES * growth->duration_s));
	/* With only minutes left, the next large step would come too soon. */
	if (!eager && LEAD * growth->duration_s < ACT_S)
		left -= fmax(growth->wait_s / growth->pace_s / 2.0 - 1, 0);
	return change * left <= get_lead(growth, eager) * size;
}

int
growth_shift(double limit, int level)
{
	return level - (int)fmax(GROWTH_LIMIT - limit, 0);
}

bool
growth_is_imminent(const struct growth *growth, const uint32_t *passed_s,
    double now_s, double limit)
{
	int top = growth->top;

	/* The next level is the next opportunity for a warning. */
	return limit < GROWTH_LIMIT && now_s <= passed_s[top] &&
	    (limit - top - 1) * growth->pace_s <= IMMINENT_S &&
	    limit - top <= LEAD * (top - growth->base) &&
	    growth->change <= STEADY_CHANGE &&
	    measure_noise(passed_s, growth->base + 1, top) <= STEADY_NOISE;
}
