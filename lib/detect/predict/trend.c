#include <math.h>
#include <string.h>

#include "detect/order.h"
#include "detect/predict/trend.h"

#define PAIRS		(TREND_POINTS * (TREND_POINTS - 1) / 2)
#define NORMAL		1.4826
/* The z-score of a two-sided 90 % interval. */
#define Z90		1.6449
/* Upper limit on the autocorrelation of the residuals. */
#define FOLLOW_MAX	0.9
/* A shortfall of this many residual spreads is not noise. */
#define ENDED_SPREADS	3

void
trend_init(struct trend *trend, int32_t window_ms)
{
	memset(trend, 0, sizeof(*trend));
	trend->window_ms = window_ms < TREND_POINTS ? TREND_POINTS : window_ms;
}

/* The points in time order.  x is in seconds relative to the last point. */
struct points {
	double	x[TREND_POINTS];
	double	y[TREND_POINTS];
	size_t	count;
};

static int64_t
last_point_ms(const struct trend *trend)
{
	return trend->at_ms[(trend->next + TREND_POINTS - 1) % TREND_POINTS];
}

static void
points_of(const struct trend *trend, struct points *points)
{
	int64_t last_ms = last_point_ms(trend);
	size_t i, k;

	points->count = 0;
	for (i = 0; i < trend->count; i++) {
		k = (trend->next + TREND_POINTS - trend->count + i) %
		    TREND_POINTS;
		/* Skip points that gaps have pushed out of the window. */
		if (last_ms - trend->at_ms[k] >
		    (int64_t)trend->window_ms * 5 / 4)
			continue;
		points->x[points->count] =
		    (double)(trend->at_ms[k] - last_ms) / 1000;
		points->y[points->count++] = trend->value[k];
	}
}

/* Compute the slopes of all pairs.  No two points have the same time. */
static size_t
slopes_of(const struct points *points, double *slopes)
{
	size_t i, j, count = 0;

	for (i = 0; i < points->count; i++)
		for (j = i + 1; j < points->count; j++)
			slopes[count++] = (points->y[j] - points->y[i]) /
			    (points->x[j] - points->x[i]);
	return count;
}

/* Return the median of the points, projected along "slope" to the last one. */
static double
level_of(const struct points *points, double slope)
{
	double moved[TREND_POINTS];
	size_t i;

	for (i = 0; i < points->count; i++)
		moved[i] = points->y[i] - slope * points->x[i];
	return order_median(moved, points->count);
}

/* Set the spread of the residuals, and return their lag-1 autocorrelation. */
static double
residuals(const struct points *points, struct trend_line *line)
{
	double rest[TREND_POINTS], sorted[TREND_POINTS], follow = 0, all = 0;
	double level = level_of(points, line->slope);
	size_t i;

	for (i = 0; i < points->count; i++) {
		rest[i] = points->y[i] - line->slope * points->x[i] - level;
		sorted[i] = fabs(rest[i]);
		all += rest[i] * rest[i];
		if (i > 0)
			follow += rest[i] * rest[i - 1];
	}
	line->spread = NORMAL * order_median(sorted, points->count);
	if (!(all > 0))
		return 0;
	return fmin(fmax(follow / all, 0), FOLLOW_MAX);
}

static void
fit_later_half(const struct points *points, double *slopes,
    struct trend_line *line)
{
	struct points half;
	size_t from = points->count / 2;

	half.count = points->count - from;
	memcpy(half.x, points->x + from, half.count * sizeof(half.x[0]));
	memcpy(half.y, points->y + from, half.count * sizeof(half.y[0]));
	line->slope_late = order_median(slopes, slopes_of(&half, slopes));
	line->level = level_of(&half, line->slope_late);
}

/* Compute the slope's confidence interval from the ranks of the slopes. */
static void
fit_interval(double *slopes, size_t count, size_t points, double follow,
    struct trend_line *line)
{
	double n = (double)points, half, low, high;

	half = Z90 * sqrt(n * (n - 1) * (2 * n + 5) / 18 * (1 + follow) /
	    (1 - follow));
	low = ((double)count - half) / 2;
	high = ((double)count + half) / 2;
	line->slope_low = low < 1 ? -INFINITY :
	    order_select(slopes, count, (size_t)low - 1);
	line->slope_high = high > (double)count - 1 ? INFINITY :
	    order_select(slopes, count, (size_t)high);
	line->trend = line->slope_low > 0 || line->slope_high < 0;
}

static void
fit(struct trend *trend, int64_t at_ms)
{
	struct trend_line *line = &trend->line;
	struct points points;
	double slopes[PAIRS];
	size_t count;

	memset(line, 0, sizeof(*line));
	points_of(trend, &points);
	if (points.count < TREND_POINTS_MIN)
		return;
	count = slopes_of(&points, slopes);
	line->slope = order_median(slopes, count);
	fit_interval(slopes, count, points.count, residuals(&points, line),
	    line);
	fit_later_half(&points, slopes, line);
	/* The last point is the middle of its bucket, so project to now. */
	line->level += line->slope_late *
	    (double)(at_ms - last_point_ms(trend)) / 1000;
	line->at_ms = at_ms;
	line->known = true;
}

/* Add the mean of the completed bucket as a point at its midpoint. */
static void
add_point(struct trend *trend, int64_t end_ms)
{
	trend->value[trend->next] = trend->sum / trend->part_count;
	trend->at_ms[trend->next] = trend->start_ms +
	    (end_ms - trend->start_ms) / 2;
	trend->next = (uint8_t)((trend->next + 1) % TREND_POINTS);
	if (trend->count < TREND_POINTS)
		trend->count++;
}

bool
trend_step(struct trend *trend, double value, int64_t at_ms)
{
	bool full = false;
	int64_t part_ms = trend->window_ms / TREND_POINTS;
	int64_t passed_ms = at_ms - trend->start_ms;

	if (!isfinite(value) || at_ms < trend->start_ms)
		return false;
	if (trend->part_count > 0 && passed_ms >= part_ms) {
		/* After a gap, end the bucket at its nominal length. */
		add_point(trend, passed_ms >= 2 * part_ms ?
		    trend->start_ms + part_ms : at_ms);
		fit(trend, at_ms);
		trend->part_count = 0;
		full = true;
	}
	if (trend->part_count == 0) {
		trend->start_ms = at_ms;
		trend->sum = 0;
	}
	/* Avoid overflow if time stands still and the bucket never ends. */
	if (trend->part_count < UINT16_MAX) {
		trend->sum += value;
		trend->part_count++;
	}
	return full;
}

double
trend_minimum(const struct trend *trend)
{
	struct points points;
	double lowest = NAN;
	size_t i;

	points_of(trend, &points);
	for (i = 0; i < points.count; i++)
		lowest = fmin(lowest, points.y[i]);
	return lowest;
}

bool
trend_has_ended(const struct trend *trend)
{
	const struct trend_line *line = &trend->line;
	double slope = fmin(line->slope, line->slope_late);
	struct points points;
	size_t i;

	points_of(trend, &points);
	for (i = points.count / 2; line->known && i + 1 < points.count; i++)
		if (points.y[points.count - 1] - points.y[i] +
		    ENDED_SPREADS * line->spread < -points.x[i] * slope / 2)
			return true;
	return false;
}

/*
 * Return the lesser of the overall and the recent slope, or 0 unless both lead
 * up towards the limit.
 */
static double
pace(const struct trend_line *line, double left)
{
	if (!line->known || !line->trend || !(left > 0) ||
	    !(line->slope > 0) || !(line->slope_late > 0))
		return 0;
	return fmin(line->slope, line->slope_late);
}

struct trend_span
trend_time_to(const struct trend_line *line, double limit)
{
	struct trend_span span = { NAN, NAN, NAN };
	double left = limit - line->level;
	double slope = pace(line, left);

	if (!(slope > 0))
		return span;
	span.expected_s = left / slope;
	span.soonest_s = fmin(left / line->slope_high, span.expected_s);
	span.latest_s = fmax(left / line->slope_low, span.expected_s);
	return span;
}

double
trend_probability(const struct trend_line *line, double limit, double horizon_s)
{
	double left = limit - line->level, slope = pace(line, left);
	double slope_error, error, ahead;

	if (!line->known)
		return NAN;
	if (!(slope > 0))
		return 0;
	slope_error = (line->slope_high - line->slope_low) / (2 * Z90);
	if (!isfinite(slope_error))
		return 0.5;
	error = sqrt(line->spread * line->spread +
	    slope_error * slope_error * horizon_s * horizon_s);
	ahead = slope * horizon_s - left;
	if (!(error > 0))
		return ahead >= 0 ? 1 : 0;
	return 0.5 * erfc(-ahead / error / sqrt(2));
}
