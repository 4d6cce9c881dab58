/*
 * Forecasts hourly values from their trend and their daily and weekly
 * seasonality.  Does no I/O.
 *
 * Several simple models are fitted with medians, which makes them robust to
 * outliers and gaps.  Each is backtested from one origin per day and weighted
 * by its accuracy.  The bands are quantiles of the weighted backtest errors at
 * each lead time.  The expected peak is derived from the errors of single
 * days, and gives way to a simple forecast that has done as well or better.
 */
#ifndef DROVER_DETECT_SEASON_H
#define DROVER_DETECT_SEASON_H

#include <stddef.h>

#define SEASON_DAY		24
#define SEASON_WEEK		(7 * SEASON_DAY)
/* Minimum number of hours with data that a forecast needs. */
#define SEASON_LEAST		(3 * SEASON_DAY)
/* Maximum number of past hours that a forecast uses. */
#define SEASON_HISTORY		(12 * SEASON_WEEK)
#define SEASON_AHEAD_MAX	(SEASON_HISTORY / 2)

/* An 80 % prediction interval. */
struct season_band {
	double	low;
	double	expected;
	double	high;
};

struct season_forecast {
	size_t	known;		/* history hours that have a value */
	size_t	hours;		/* hours forecast */
	/* Each hour's value, and the maximum up to and including that hour. */
	struct season_band	value[SEASON_AHEAD_MAX];
	struct season_band	peak[SEASON_AHEAD_MAX];
};

/*
 * Forecast the hours that follow values, which holds one value per hour,
 * oldest first.  Non-finite values are gaps.  Returns 0 or -ENOMEM.
 *
 * forecast->hours is at most ahead.  The forecast extends past the last known
 * value by at most half the number of days with data, and is empty with fewer
 * than SEASON_LEAST known hours.  A series that was never negative is not
 * forecast to be negative.
 */
int	season_forecast(const double *values, size_t count, size_t ahead,
	    struct season_forecast *forecast);

#endif
