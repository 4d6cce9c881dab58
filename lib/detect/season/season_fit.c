#include "detect/season/season_fit.h"

#include <math.h>
#include <string.h>

#include "detect/order.h"

/* Days of history used for the trend and the weekly pattern. */
#define WINDOW_DAYS	28
/* Days of history used for the daily pattern. */
#define DAILY_DAYS	14
#define LEAST_DAYS	2
/* Minimum hours of data needed to estimate a day's level. */
#define LEVEL_HOURS	6
#define LAST_HOURS	3
#define TURN_DAYS	3	/* days that must confirm a new slope */
#define TURN_SPREADS	4.0
#define STEP_SPREADS	10.0
/* Days whose scale factor is below this are ignored. */
#define SCALE_LEAST	0.25

static void
put_in_order(double *one, double *other)
{
	double low = *one < *other ? *one : *other;

	*other = *one > *other ? *one : *other;
	*one = low;
}

/* Return the median of a small array, using a branch-free sort for speed. */
static double
median_of_few(double *values, size_t count)
{
	size_t i, j;

	for (i = 1; i < count; i++)
		for (j = i; j > 0; j--)
			put_in_order(&values[j - 1], &values[j]);
	return (values[(count - 1) / 2] + values[count / 2]) / 2;
}

/* Return the median of the non-NaN values, or NaN.  Reorders the array. */
static double
median(double *values, size_t count)
{
	size_t known = 0, i;

	for (i = 0; i < count; i++)
		if (!isnan(values[i]))
			values[known++] = values[i];
	if (known == 0)
		return NAN;
	return known <= DAILY_DAYS ? median_of_few(values, known) :
	    order_median(values, known);
}

static void
fill_levels(struct season_past *past)
{
	double usual[SEASON_DAY], some[SEASON_DAYS], middle, value;
	int day, hour, known;

	for (hour = 0; hour < SEASON_DAY; hour++) {
		for (day = 0; day < past->days; day++)
			some[day] = past->value[day][hour];
		usual[hour] = median(some, (size_t)past->days);
	}
	for (middle = 0, known = 0, hour = 0; hour < SEASON_DAY; hour++)
		if (!isnan(usual[hour]))
			middle += (usual[hour] - middle) / ++known;
	for (day = 0; day < past->days; day++) {
		past->peak[day] = NAN;
		for (known = 0, hour = 0; hour < SEASON_DAY; hour++) {
			value = past->value[day][hour];
			past->peak[day] = fmax(past->peak[day], value);
			if (!isnan(value))
				some[known++] = value - usual[hour];
		}
		past->level[day] = known < LEVEL_HOURS ? NAN :
		    middle + median(some, (size_t)known);
	}
}

void
season_past_fill(struct season_past *past, const double *values, size_t count)
{
	size_t back;

	past->days = (int)((count + SEASON_DAY - 1) / SEASON_DAY);
	for (back = 0; back < (size_t)past->days * SEASON_DAY; back++)
		past->value[back / SEASON_DAY][SEASON_DAY - 1 -
		    back % SEASON_DAY] = back < count &&
		    isfinite(values[count - 1 - back]) ?
		    values[count - 1 - back] : NAN;
	fill_levels(past);
}

/* Return Sen's slope per day, from days a multiple of "step" apart. */
static double
sen_slope(const double *level, int days, int step, int furthest)
{
	double slopes[WINDOW_DAYS * WINDOW_DAYS / 2];
	size_t count = 0;
	int day, apart;

	for (apart = step; apart <= furthest; apart += step)
		for (day = 0; day + apart < days; day++)
			slopes[count++] = (level[day] - level[day + apart]) /
			    apart;
	return median(slopes, count);
}

/*
 * Estimate the slope.  If possible, compare days that are whole weeks apart, so
 * that a weekend is not mistaken for a trend.  The result is limited by the
 * slope of days exactly one week apart, which a one-time jump barely affects.
 */
static double
slope_of(const double *level, int days)
{
	double all = sen_slope(level, days, 7, days);
	double near = sen_slope(level, days, 7, 7);

	if (days < 10 || isnan(near)) {
		all = sen_slope(level, days, 1, days);
		return isnan(all) ? 0 : all;
	}
	return all * near <= 0 ? 0 : fabs(near) < fabs(all) ? near : all;
}

/*
 * Detect a recent change of slope, such as a disk that started to fill.
 * Returns the change if each of the last days clearly shows it, or else 0.
 */
static double
slope_change(const double *level, int days, double slope)
{
	double sizes[WINDOW_DAYS], last[TURN_DAYS], bar, change, before;
	int day;

	if (days < 2 * TURN_DAYS + 2)
		return 0;
	for (day = 0; day < days - 1; day++)
		sizes[day] = fabs(level[day] - level[day + 1] - slope);
	bar = TURN_SPREADS * median(sizes + TURN_DAYS,
	    (size_t)(days - 1 - TURN_DAYS));
	for (day = 0; day < TURN_DAYS; day++) {
		change = last[day] = level[day] - level[day + 1] - slope;
		before = day + 8 < days ?
		    level[day + 7] - level[day + 8] - slope : 0;
		if (!(fabs(change) > bar) || change * last[0] <= 0)
			return 0;
		/*
		 * Ignore a change that also occurred a week ago and was then
		 * reversed, because it is part of a weekly pattern.
		 */
		if (fabs(change - before) <= bar && days > 8 &&
		    fabs(level[0] - level[7] - 7 * slope) <= fabs(change))
			return 0;
	}
	return median(last, TURN_DAYS);
}

/* Return the hours from the origin to the middle of a past day (negative). */
static double
middle_of(int day)
{
	return -(day + 0.5) * SEASON_DAY;
}

/*
 * Return the slope relative to the level at the origin, or 0 if the level is
 * not positive or too few days could be scaled.
 */
static double
growth_of(const double *level, int days, double slope)
{
	double levels[WINDOW_DAYS], now;
	int day, last = 0;

	while (isnan(level[last]))
		last++;
	for (day = 0; day < days; day++)
		levels[day] = level[day] - slope * middle_of(day);
	now = median(levels, (size_t)days);
	return now > 0 && now + slope * middle_of(last + LEAST_DAYS) >
	    SCALE_LEAST * now ? slope / now : 0;
}

/* The most recent days, detrended to the origin. */
struct window {
	int	days;
	double	value[WINDOW_DAYS][SEASON_DAY];
};

static void
fit_daily(const struct window *window, double pattern[SEASON_WEEK])
{
	int days = window->days < DAILY_DAYS ? window->days : DAILY_DAYS;
	double some[SEASON_DAY], other;
	int day, hour;

	for (hour = 0; hour < SEASON_DAY; hour++) {
		for (day = 0; day < days; day++)
			some[day] = window->value[day][hour];
		pattern[hour] = median(some, (size_t)days);
	}
	memcpy(some, pattern, sizeof(some));
	other = median(some, SEASON_DAY);
	for (hour = 0; hour < SEASON_WEEK; hour++)
		pattern[hour] = isnan(pattern[hour % SEASON_DAY]) ? other :
		    pattern[hour % SEASON_DAY];
}

/*
 * Fit the weekly pattern as the median of each hour of the week.  With an even
 * number of weeks, the daily pattern breaks the tie.
 */
static void
fit_weekly(const struct window *window, const double daily[SEASON_WEEK],
    double pattern[SEASON_WEEK])
{
	double some[WINDOW_DAYS / 7 + 1];
	size_t count;
	int day, hour;

	for (hour = 0; hour < SEASON_WEEK; hour++) {
		count = 0;
		for (day = 6 - hour / SEASON_DAY; day < window->days; day += 7)
			if (!isnan(window->value[day][hour % SEASON_DAY]))
				some[count++] =
				    window->value[day][hour % SEASON_DAY];
		if (count % 2 == 0)
			some[count++] = daily[hour];
		pattern[hour] = median(some, count);
	}
}

/*
 * Compute the median offset from the pattern over the last week, day and
 * hours.  Returns the size of a clear level shift within the week, or else 0.
 */
static double
fit_anchors(const struct window *window, const double pattern[SEASON_WEEK],
    double anchor[SEASON_ANCHORS])
{
	static const size_t hours[SEASON_ANCHORS] = { SEASON_WEEK, SEASON_DAY,
		LAST_HOURS };
	double above[SEASON_WEEK], step, bar;
	size_t count = 0, at;
	int day, hour, i;

	for (day = 0; day < window->days; day++)
		for (hour = SEASON_DAY - 1; hour >= 0 && count < SEASON_WEEK;
		    hour--)
			if (!isnan(window->value[day][hour]))
				above[count++] = window->value[day][hour] -
				    pattern[(6 - day % 7) * SEASON_DAY + hour];
	/* Start with the shortest range, because median() reorders it. */
	for (i = SEASON_ANCHORS - 1; i >= 0; i--)
		anchor[i] = median(above, count < hours[i] ? count : hours[i]);
	for (at = 0; at < count; at++)
		above[at] = fabs(above[at] - anchor[SEASON_LAST_WEEK]);
	bar = STEP_SPREADS * median(above, count);
	step = anchor[SEASON_LAST_DAY] - anchor[SEASON_LAST_WEEK];
	return fabs(step) > bar && fabs(anchor[SEASON_LAST_HOURS] -
	    anchor[SEASON_LAST_DAY]) < fabs(step) / 2 ? step : 0;
}

static void
fit_trend(const struct season_past *past, int origin, int days, int trend,
    struct season_fit *fit)
{
	struct window window = { .days = days };
	int day, hour, pattern;
	double at, scale, step;

	for (day = 0; day < days; day++)
		for (hour = 0; hour < SEASON_DAY; hour++) {
			at = hour - (day + 1) * SEASON_DAY;
			scale = 1 + fit->growth[trend] * at;
			window.value[day][hour] = scale < SCALE_LEAST ? NAN :
			    (past->value[origin + day][hour] -
			    fit->slope[trend] * at) / scale;
		}
	fit_daily(&window, fit->pattern[trend][SEASON_DAILY]);
	fit_weekly(&window, fit->pattern[trend][SEASON_DAILY],
	    fit->pattern[trend][SEASON_WEEKLY]);
	/* The daily pattern would mistake every weekend for a level shift. */
	(void)fit_anchors(&window, fit->pattern[trend][SEASON_DAILY],
	    fit->anchor[trend][SEASON_DAILY]);
	step = fit_anchors(&window, fit->pattern[trend][SEASON_WEEKLY],
	    fit->anchor[trend][SEASON_WEEKLY]);
	for (pattern = 0; pattern < SEASON_PATTERNS; pattern++)
		fit->anchor[trend][pattern][SEASON_LAST_WEEK] += step;
}

/*
 * Apply a change of slope and correct the anchors.  The weekly anchor predates
 * the change, and the shorter ones lag behind it.
 */
static void
change_slope(struct season_fit *fit, int trend, double change)
{
	double *anchor;
	int pattern;

	fit->slope[trend] += change;
	for (pattern = 0; pattern < SEASON_PATTERNS; pattern++) {
		anchor = fit->anchor[trend][pattern];
		anchor[SEASON_LAST_HOURS] += change * (LAST_HOURS + 1) / 2;
		anchor[SEASON_LAST_DAY] += change * (SEASON_DAY + 1) / 2;
		anchor[SEASON_LAST_WEEK] = anchor[SEASON_LAST_DAY];
	}
}

void
season_fit(const struct season_past *past, int origin, struct season_fit *fit)
{
	const double *level = &past->level[origin];
	int days = past->days - origin, known = 0, i;
	double slope, change;

	days = days < WINDOW_DAYS ? days : WINDOW_DAYS;
	for (i = 0; i < days && i < DAILY_DAYS; i++)
		known += !isnan(level[i]);
	memset(fit, 0, sizeof(*fit));
	fit->known = known >= LEAST_DAYS;
	if (!fit->known)
		return;
	slope = slope_of(level, days);
	change = slope_change(level, days, slope) / SEASON_DAY;
	slope /= SEASON_DAY;
	fit->slope[SEASON_LINEAR] = slope;
	fit->growth[SEASON_SCALED] = growth_of(level, days, slope);
	if (fit->growth[SEASON_SCALED] == 0)
		fit->slope[SEASON_SCALED] = slope;
	for (i = 0; i < SEASON_TRENDS; i++)
		fit_trend(past, origin, days, i, fit);
	for (i = 0; i < SEASON_WEEK; i++)
		fit->last_week[i] = 6 - i / SEASON_DAY >= days ? NAN :
		    past->value[origin + 6 - i / SEASON_DAY][i % SEASON_DAY];
	if (change == 0)
		return;
	change_slope(fit, SEASON_FLAT, slope + change);
	change_slope(fit, SEASON_LINEAR, change);
	change_slope(fit, SEASON_SCALED, change);
}

void
season_fit_at(const struct season_fit *fit, int hour,
    double said[SEASON_MODELS])
{
	int trend, pattern, anchor;

	for (trend = 0; trend < SEASON_TRENDS; trend++)
		for (pattern = 0; pattern < SEASON_PATTERNS; pattern++)
			for (anchor = 0; anchor < SEASON_ANCHORS; anchor++)
				*said++ = fit->slope[trend] * hour +
				    (1 + fit->growth[trend] * hour) *
				    (fit->anchor[trend][pattern][anchor] +
				    fit->pattern[trend][pattern][hour %
				    SEASON_WEEK]);
	/* The preceding model fills the gaps in the last week. */
	*said = isnan(fit->last_week[hour % SEASON_WEEK]) ? said[-1] :
	    fit->last_week[hour % SEASON_WEEK];
}
