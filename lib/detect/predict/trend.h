/*
 * Fits a robust line to a window of a metric, and estimates when it reaches a
 * limit.  Does no I/O and uses at most TREND_BYTES_MAX.
 *
 * The window is divided into TREND_POINTS buckets, each represented by its
 * mean.  The slope is the median of all pairwise slopes (Theil 1950, Sen
 * 1968).  Its confidence interval comes from their ranks and the variance of
 * Kendall's S under no trend (Sen 1968), widened for lag-1 autocorrelation
 * (after Hamed and Rao 1998).  There is a trend if the two-sided 90 % interval
 * excludes zero.
 *
 * The later half of the points is fitted separately and gives the current
 * level, so that a curve that flattens or falls back is not extrapolated from
 * its start.
 */
#ifndef DROVER_DETECT_TREND_H
#define DROVER_DETECT_TREND_H

#include <stdbool.h>
#include <stdint.h>

#define TREND_POINTS		24
#define TREND_POINTS_MIN	8
#define TREND_BYTES_MAX		512

/* Slopes are in the metric's unit per second. */
struct trend_line {
	double	slope;
	double	slope_low;
	double	slope_high;
	/* Slope of the later half of the points. */
	double	slope_late;
	/* Value at at_ms of the line fitted to the newer half of the data. */
	double	level;
	double	spread;		/* spread of the residuals */
	int64_t	at_ms;
	bool	known;		/* there are enough points */
	/* The slope's confidence interval excludes zero. */
	bool	trend;
};

struct trend {
	double			value[TREND_POINTS];
	int64_t			at_ms[TREND_POINTS];
	/* Start of the current bucket. */
	int64_t			start_ms;
	double			sum;
	int32_t			window_ms;
	uint16_t		part_count;	/* number of values in sum */
	uint8_t			count;
	uint8_t			next;
	struct trend_line	line;
};

void	trend_init(struct trend *trend, int32_t window_ms);
/* Add a value unless it is non-finite.  Returns true if the line was refit. */
bool	trend_step(struct trend *trend, double value, int64_t at_ms);
/*
 * Return true if the latest points have risen at less than half of the fitted
 * slope, by more than noise can explain.  The line itself is robust, and
 * therefore ignores such a change until it covers a quarter of the window.
 */
bool	trend_has_ended(const struct trend *trend);
/* Return the lowest point in the window, or NaN if there is none. */
double	trend_minimum(const struct trend *trend);

/* Seconds after line->at_ms.  INFINITY means never. */
struct trend_span {
	double	expected_s;
	double	soonest_s;
	double	latest_s;
};

/*
 * Estimate when the limit is reached.  All fields are NaN if there is no trend
 * towards the limit or the level is past it.
 */
struct trend_span trend_time_to(const struct trend_line *line, double limit);
/*
 * Return the probability of reaching the limit within horizon_s, assuming a
 * normal error around the lesser slope.  Returns 0 if there is no trend
 * towards the limit or the level is past it, and NaN if there is no line.
 */
double	trend_probability(const struct trend_line *line, double limit,
	    double horizon_s);

#endif
