/* Curves that a prediction is about. */
#ifndef DROVER_UI_FORESEEN_H
#define DROVER_UI_FORESEEN_H

#include "data/model.h"
#include "draw/graph.h"

/*
 * As graph_scale(), but where a prediction is open for a curve, with room
 * for its forecast and band: else it would leave the graph at the top.
 */
struct scale foreseen_scale(const struct model *model,
	    const struct graph *graph, int curve);

#endif
