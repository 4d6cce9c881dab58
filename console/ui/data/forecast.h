/*
 * Extrapolate a curve into the future. The trend estimator of droverd
 * (detect/trend.h) fits a line to the last third of the visible data; the band
 * comes from the slope's confidence interval and the residual spread.
 */
#ifndef DROVER_UI_FORECAST_H
#define DROVER_UI_FORECAST_H

#include <stdbool.h>

#include "store/history.h"

struct forecast {
	bool	known;
	int	now;		/* column of the current time */
	double	level;		/* fitted value at that column */
	double	slope;		/* change per column */
	double	slope_low;
	double	slope_high;
	double	spread;
	double	floor;		/* bounds of the forecast */
	double	ceiling;
};

/*
 * Fit a forecast. "now" is the first future column, and "ceiling" is the
 * largest possible value or INFINITY. A curve that has never been negative is
 * assumed to stay non-negative.
 */
void	forecast_make(const struct history_curve *curve, int now,
	    double ceiling, struct forecast *forecast);
/* Return the forecast for a future column, with an 80% prediction interval. */
struct history_column forecast_at(const struct forecast *forecast, int column);

#endif
