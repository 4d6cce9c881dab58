/* Render a graph as a PNG or SVG image with librrd. */
#ifndef DROVER_GRAPH_PICTURE_H
#define DROVER_GRAPH_PICTURE_H

#include "options.h"
#include "place.h"

/*
 * Write an image of the graph. It shows each curve with its min/max band and
 * forecast, and marks the faults and plans in its time range. Returns 0, or
 * prints an error and returns an exit status.
 */
int	picture_make(const struct graph_options *options,
	    const struct graph_place *place, const struct graph *graph);

#endif
