#include "detect/season/season.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "detect/order.h"
#include "detect/season/season_fit.h"
#include "lib/util.h"

#define TRIALS		21	/* maximum number of backtests per lead time */
#define TAIL		0.1	/* error quantile on each side of a band */
/* A small number of backtests underestimates the spread; see widening(). */
#define WIDEN_VALUE	1.0
#define WIDEN_PEAK	2.0
/* Clamp backtest values to this multiple of the range of the forecasts. */
#define OUTLIER		2.0
#define HALVINGS	20	/* bisection steps for the peak */
#define SHARP		8	/* a weight is 1 / error^SHARP */

struct season_work {
	struct season_past	past;
	bool			positive;	/* no value was negative */
	/* The highest actual and forecast hourly values in each backtest. */
	double			highest[SEASON_DAYS];
	double			highest_said[SEASON_DAYS];
	/* Excess of each daily peak over its forecast, in ascending order. */
	double			excess[TRIALS];
	size_t			excesses;
	/* The highest forecast value of each day that has been forecast. */
	double			tops[SEASON_DAYS];
	size_t			top_count;
	double			top;	/* the highest of them */
	/* One fit for each backtest origin. */
	struct season_fit	fits[];
};

/* Backtest results for the hours of one day ahead. */
struct season_lead {
	double			weight[SEASON_MODELS];
	/* Error bands of the hourly value and of the peak. */
	struct season_band	value;
	struct season_band	peak;
};

/*
 * Return the exclusive upper bound of the origins from which a forecast for
 * the given day ahead can be backtested.
 */
static int
trials_end(const struct season_work *work, int day)
{
	return MIN(day + 1 + TRIALS, work->past.days);
}

/* Clamp an outlier, which would otherwise make all models look equally bad. */
static double
clamp_outlier(double value, const double said[SEASON_MODELS])
{
	double low = said[0], high = said[0], reach;
	int i;

	for (i = 1; i < SEASON_MODELS; i++) {
		low = said[i] < low ? said[i] : low;
		high = said[i] > high ? said[i] : high;
	}
	reach = OUTLIER * (high - low);
	return fmax(low - reach, fmin(high + reach, value));
}

/*
 * Weight the models by their backtest errors, favouring recent backtests.
 * Without any backtest, keep the previous day's weights.
 */
static void
weigh_models(const struct season_work *work, int day,
    double weight[SEASON_MODELS])
{
	double error[SEASON_MODELS] = { 0 }, said[SEASON_MODELS];
	double min = INFINITY, sum = 0, share = 1, value;
	int origin, hour, known = 0, i, power;

	for (origin = day + 1; origin < trials_end(work, day); origin++) {
		for (hour = 0; work->fits[origin].known && hour < SEASON_DAY;
		    hour++) {
			value = work->past.value[origin - day - 1][hour];
			if (isnan(value))
				continue;
			season_fit_at(&work->fits[origin], day * SEASON_DAY +
			    hour, said);
			value = clamp_outlier(value, said);
			for (i = 0; i < SEASON_MODELS; i++)
				error[i] += share * fabs(value - said[i]);
			known++;
		}
		share *= 1 - 2.0 / TRIALS;
	}
	if (known == 0)
		return;
	for (i = 0; i < SEASON_MODELS; i++)
		min = fmin(min, error[i]);
	for (i = 0; i < SEASON_MODELS; i++) {
		weight[i] = 1;
		for (power = 0; error[i] > min && power < SHARP; power++)
			weight[i] *= min / error[i];
		sum += weight[i];
	}
	for (i = 0; i < SEASON_MODELS; i++)
		weight[i] /= sum;
}

static double
bounded(const struct season_work *work, double value)
{
	return work->positive && value < 0 ? 0 : value;
}

static double
expected_at(const struct season_work *work, int origin, int hour,
    const double weight[SEASON_MODELS])
{
	double said[SEASON_MODELS], sum = 0;
	int i;

	season_fit_at(&work->fits[origin], hour, said);
	for (i = 0; i < SEASON_MODELS; i++)
		sum += weight[i] * said[i];
	return bounded(work, sum);
}

static struct season_band
quantiles(double *errors, size_t count)
{
	size_t tail = (size_t)(TAIL * (double)count);

	return (struct season_band){
	    .low = order_select(errors, count, tail),
	    .expected = order_median(errors, count),
	    .high = order_select(errors, count, count - 1 - tail) };
}

/*
 * Return the factor by which to widen a band that is based on few backtests.
 * Overlapping backtests are given less weight.
 */
static double
widening(double widen, size_t trials, int day)
{
	return 1 + widen / (1 + (double)(trials - 1) / (day + 1));
}

/* Update a band without letting it narrow as the lead time grows. */
static void
widen(struct season_band *band, double expected, double below, double above)
{
	band->low = expected - fmax(below, band->expected - band->low);
	band->high = expected + fmax(above, band->high - band->expected);
	band->expected = expected;
}

/* Return the probability that a daily peak is at most forecast + "excess". */
static double
excess_cdf(const struct season_work *work, double excess)
{
	const double *known = work->excess;
	size_t last = work->excesses - 1, i = 0;

	if (excess >= known[last] || excess < known[0])
		return excess >= known[last];
	while (known[i + 1] <= excess)
		i++;
	return ((double)i + (excess - known[i]) / (known[i + 1] - known[i])) /
	    (double)last;
}

/*
 * Estimate by how much the peak of the whole period will exceed the highest
 * forecast value.  Returns the median of that amount, computed from the errors
 * of single days, which are assumed to be independent.
 */
static double
median_excess(const struct season_work *work)
{
	double low = work->excess[0], high = work->excess[work->excesses - 1];
	double middle, likely;
	size_t day;
	int i;

	for (i = 0; i < HALVINGS; i++) {
		middle = (low + high) / 2;
		for (likely = 1, day = 0; day < work->top_count; day++)
			likely *= excess_cdf(work, work->top + middle -
			    work->tops[day]);
		*(likely < 0.5 ? &low : &high) = middle;
	}
	return high;
}

/*
 * Return the value that the peak of "days" days stays below with the given
 * probability, if they are drawn from the days up to "origin".
 */
static double
drawn_peak(const struct season_past *past, int origin, int days, double chance)
{
	double peaks[SEASON_DAYS], at, low;
	size_t count = 0;

	for (; origin < past->days; origin++)
		if (!isnan(past->peak[origin]))
			peaks[count++] = past->peak[origin];
	at = pow(chance, 1.0 / days) * (double)(count - 1);
	low = order_select(peaks, count, (size_t)at);
	return low + (at - floor(at)) *
	    (order_select(peaks, count, (size_t)ceil(at)) - low);
}

/* Return the peak of the same "days" days one week earlier, or NaN. */
static double
last_week_peak(const struct season_past *past, int origin, int days)
{
	double peak = NAN;

	for (int day = MAX(7 - days, 0); day < 7; day++)
		if (origin + day < past->days)
			peak = fmax(peak, past->peak[origin + day]);
	return peak;
}

/*
 * Choose between the models' peak, top + excess, and two simple forecasts of
 * it.  Returns their median, weighted by the inverse of their backtest errors.
 */
static double
choose_peak(const struct season_work *work, int days, double top, double excess)
{
	const struct season_past *past = &work->past;
	double said[] = { top + excess, drawn_peak(past, 0, days, 0.5),
	    last_week_peak(past, 0, days) }, error[3] = { 0 }, peak, before;

	for (int origin = days; origin < trials_end(work, days - 1); origin++) {
		peak = work->highest[origin];
		before = last_week_peak(past, origin, days);
		if (isinf(peak) || isnan(before))
			continue;
		error[0] += fabs(peak - work->highest_said[origin] - excess);
		error[1] += fabs(peak - drawn_peak(past, origin, days, 0.5));
		error[2] += fabs(peak - before);
	}
	/* For a single day, the models are rarely worse. */
	if (days == 1 || error[0] == 0 || isnan(said[2]))
		return said[0];
	for (int i = 0; i < 3; i++)
		if (1 / error[i] >= 1 / error[(i + 1) % 3] +
		    1 / error[(i + 2) % 3])
			return said[i];
	return order_median(said, 3);
}

/* Return the error band of the peak from this hour to the end of the day. */
static struct season_band
peak_errors(struct season_work *work, int hour, const struct season_lead *lead)
{
	struct season_band errors = lead->peak;
	int days = hour / SEASON_DAY + 1;
	double top = -INFINITY;

	do
		top = fmax(top, expected_at(work, 0, hour, lead->weight));
	while (++hour % SEASON_DAY != 0);
	work->tops[work->top_count++] = top;
	top = work->top = fmax(work->top, top);
	if (work->excesses > 0)
		errors.expected = fmin(errors.high, fmax(fmax(0, errors.low),
		    choose_peak(work, days, top, median_excess(work)) - top));
	/* Widening the errors of a burst would go far beyond any real peak. */
	errors.high = fmin(errors.high, lead->value.high + fmax(errors.expected,
	    drawn_peak(&work->past, 0, days, 1) - top));
	return errors;
}

/* Update "lead" for the given day.  Returns false if it has no backtest. */
static bool
backtest_day(struct season_work *work, int day, struct season_lead *lead)
{
	double errors[TRIALS * SEASON_DAY], peaks[TRIALS], value, said, by;
	size_t count = 0, trials = 0, before;
	struct season_band found;
	int origin, hour;

	weigh_models(work, day, lead->weight);
	for (origin = day + 1; origin < trials_end(work, day); origin++) {
		before = count;
		for (hour = 0; work->fits[origin].known && hour < SEASON_DAY;
		    hour++) {
			value = work->past.value[origin - day - 1][hour];
			if (isnan(value))
				continue;
			said = expected_at(work, origin, day * SEASON_DAY +
			    hour, lead->weight);
			errors[count++] = value - said;
			work->highest[origin] = fmax(work->highest[origin],
			    value);
			work->highest_said[origin] = fmax(
			    work->highest_said[origin], said);
		}
		if (count > before)
			peaks[trials++] = work->highest[origin] -
			    work->highest_said[origin];
	}
	if (trials == 0)
		return false;
	if (day == 0) {
		for (size_t i = 0; i < trials; i++)
			work->excess[i] = order_select(peaks, trials, i);
		work->excesses = trials;
	}
	found = quantiles(errors, count);
	by = widening(WIDEN_VALUE, trials, day);
	widen(&lead->value, 0, -by * found.low, by * found.high);
	found = quantiles(peaks, trials);
	by = widening(WIDEN_PEAK, trials, day);
	widen(&lead->peak, fmax(0, found.expected),
	    fmax(by * (found.expected - found.low), -lead->value.low / 2),
	    fmax(by * (found.high - found.expected), lead->value.high / 2));
	return true;
}

static struct season_band
band_about(const struct season_work *work, double value,
    const struct season_band *errors)
{
	return (struct season_band){
	    .low = bounded(work, value + errors->low),
	    .expected = value + errors->expected,
	    .high = value + errors->high };
}

/* The peak cannot decrease as the period grows. */
static void
keep_rising(struct season_band *peak, const struct season_band *before)
{
	peak->low = fmax(peak->low, before->low);
	peak->expected = fmax(peak->expected, before->expected);
	peak->high = fmax(peak->high, before->high);
}

/* Forecast the hours from "gap" to "end", counted from the last known value. */
static void
look_ahead(struct season_work *work, size_t gap, size_t end,
    struct season_forecast *forecast)
{
	struct season_lead lead = { .weight = { 0 } };
	struct season_band errors = { 0 };
	double expected, highest = -INFINITY;
	bool tried = false;
	size_t hour, at;

	for (hour = 0; hour < end; hour++) {
		if (hour % SEASON_DAY == 0 &&
		    backtest_day(work, (int)(hour / SEASON_DAY), &lead))
			tried = true;
		if (!tried)
			return;
		if (hour < gap)
			continue;
		if (hour == gap || hour % SEASON_DAY == 0)
			errors = peak_errors(work, (int)hour, &lead);
		expected = expected_at(work, 0, (int)hour, lead.weight);
		highest = fmax(highest, expected);
		at = forecast->hours++;
		forecast->value[at] = band_about(work, expected, &lead.value);
		forecast->peak[at] = band_about(work, highest, &errors);
		if (at > 0)
			keep_rising(&forecast->peak[at],
			    &forecast->peak[at - 1]);
	}
}

/* Return how many hours can be forecast: half the days that have data. */
static size_t
reach_of(const struct season_past *past)
{
	size_t days = 0;
	int day;

	for (day = 0; day < past->days; day++)
		days += !isnan(past->level[day]);
	return days * SEASON_DAY / 2;
}

int
season_forecast(const double *values, size_t count, size_t ahead,
    struct season_forecast *forecast)
{
	size_t gap = 0, end, i;
	struct season_work *work;
	bool positive = true;
	int origin, origins;

	forecast->known = forecast->hours = 0;
	for (; count > 0 && !isfinite(values[count - 1]); count--)
		gap++;
	while (count > SEASON_HISTORY || (count > 0 && !isfinite(*values))) {
		values++;
		count--;
	}
	for (i = 0; i < count; i++) {
		forecast->known += isfinite(values[i]) != 0;
		positive = positive && !(isfinite(values[i]) && values[i] < 0);
	}
	if (forecast->known < SEASON_LEAST || gap >= SEASON_AHEAD_MAX)
		return 0;
	end = gap + (ahead < SEASON_AHEAD_MAX ? ahead : SEASON_AHEAD_MAX);
	origins = (int)(end / SEASON_DAY) + 1 + TRIALS;
	work = calloc(1, sizeof(*work) + (size_t)origins *
	    sizeof(work->fits[0]));
	if (work == NULL)
		return -ENOMEM;
	work->positive = positive;
	work->top = -INFINITY;
	season_past_fill(&work->past, values, count);
	for (origin = 0; origin < origins && origin < work->past.days;
	    origin++) {
		season_fit(&work->past, origin, &work->fits[origin]);
		work->highest[origin] = work->highest_said[origin] = -INFINITY;
	}
	if (work->fits[0].known)
		look_ahead(work, gap, MIN(end, reach_of(&work->past)),
		    forecast);
	free(work);
	return 0;
}
