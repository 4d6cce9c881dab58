/* Relate the curves of a graph to the open predictions about them. */
#ifndef DROVER_UI_FORESEEN_H
#define DROVER_UI_FORESEEN_H

#include "data/forecast.h"
#include "data/model.h"
#include "draw/graph.h"

struct foreseen {
	struct forecast	forecast;
	double		limit;		/* NaN without a prediction or limit */
	int64_t		expected_s;	/* when the limit is reached, or 0 */
};

/*
 * Extrapolate a curve. If it has an open prediction, the forecast reaches the
 * limit at the predicted time.
 */
struct foreseen foreseen_curve(const struct model *model,
	    const struct graph *graph, int curve);
/* Return the latest future time at which a limit is predicted, or 0. */
int64_t	foreseen_until(const struct model *model, const struct graph *graph);
/*
 * Like graph_scale(), but if a curve has an open prediction, extend the scale
 * so that its limit and its forecast stay inside the graph.
 */
struct scale foreseen_scale(const struct model *model,
	    const struct graph *graph, int curve);

#endif
