/*
 * A forecast of hourly values from their trend and their daily and weekly
 * pattern.  Does no I/O.
 *
 * Several simple models are fitted with medians, so that outliers and gaps
 * move none of them.  Each is tried on the past, from one origin a day, and
 * weighted by how well it did there.  The bands are quantiles of the errors
 * that the weighted models made in those trials, by how far ahead they were.
 * The expected peak comes from the errors of single days.
 */
#ifndef DROVER_DETECT_SEASON_H
#define DROVER_DETECT_SEASON_H

#include <stddef.h>

#define SEASON_DAY		24
#define SEASON_WEEK		(7 * SEASON_DAY)
#define SEASON_LEAST		(3 * SEASON_DAY)	/* known hours */
#define SEASON_HISTORY		(12 * SEASON_WEEK)	/* more is not used */
#define SEASON_AHEAD_MAX	(SEASON_HISTORY / 2)

/* Meant to hold the true value in four of five cases. */
struct season_band {
	double	low;
	double	expected;
	double	high;
};

struct season_forecast {
	size_t	known;		/* hours of the history that have a value */
	size_t	hours;		/* that are forecast */
	/* Of each hour, and of the highest hour up to and with it. */
	struct season_band	value[SEASON_AHEAD_MAX];
	struct season_band	peak[SEASON_AHEAD_MAX];
};

/*
 * values: one an hour, the oldest first; what is not finite is a gap.  The
 * first hour of the forecast follows the last of them.
 *
 * forecast->hours is ahead, or less: it reaches half as far beyond the last
 * known value as the history is long, counted in days with values, and is 0
 * with fewer than SEASON_LEAST known hours.  What was never negative is not
 * forecast to be.  Returns 0 or -ENOMEM.
 */
int	season_forecast(const double *values, size_t count, size_t ahead,
	    struct season_forecast *forecast);

#endif
