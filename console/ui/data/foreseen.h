/* Scale graphs whose curves are the subject of a prediction. */
#ifndef DROVER_UI_FORESEEN_H
#define DROVER_UI_FORESEEN_H

#include "data/model.h"
#include "draw/graph.h"

/*
 * Like graph_scale(), but if a curve has an open prediction, extend the scale
 * so that its forecast and band stay inside the graph.
 */
struct scale foreseen_scale(const struct model *model,
	    const struct graph *graph, int curve);

#endif
