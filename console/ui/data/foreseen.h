/* Relate the curves of a graph to the open predictions about them. */
#ifndef DROVER_UI_FORESEEN_H
#define DROVER_UI_FORESEEN_H

#include <stdbool.h>
#include <stddef.h>

#include "data/ui_data.h"
#include "draw/graph.h"
#include "store/history.h"

/*
 * Extrapolate a curve into the future. The trend estimator of droverd
 * (detect/predict/trend.h) fits a line to the last third of the visible data;
 * the band comes from the slope's confidence interval and the residual spread.
 */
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

struct foreseen {
	struct forecast	forecast;
	double		limit;		/* NaN without a prediction or limit */
	int64_t		expected_s;	/* when the limit is reached, or 0 */
};

/*
 * Extrapolate a curve. If it has an open prediction, the forecast reaches the
 * limit at the predicted time.
 */
struct foreseen foreseen_curve(const struct ui_data *data,
	    const struct graph *graph, int curve);
/* Return the latest future time at which a limit is predicted, or 0. */
int64_t	foreseen_until(const struct ui_data *data, const struct graph *graph);
/*
 * Like graph_scale(), but if a curve has an open prediction, extend the scale
 * so that its limit and its forecast stay inside the graph.
 */
struct scale foreseen_scale(const struct ui_data *data,
	    const struct graph *graph, int curve);


/*
 * Write a graph spec, such as "filesystem/models:used_share", for the metric
 * that triggers a fault class. For an anomaly, use the first metric named in
 * the text. If there is no such metric, name only the object, or write "" for a
 * node. "target", "device" and "text" come from the fault's row.
 */
void	fault_metric(const char *class, const char *target, const char *device,
	    const char *text, char *spec, size_t size);
/* Return when a prediction expects its fault, or else when its horizon ends. */
int64_t	foreseen_time(const struct drover_prediction_row *row);

#endif
