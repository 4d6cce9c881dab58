/* Text output: a single graph, or a report on the main metrics of a node. */
#ifndef DROVER_GRAPH_PAGE_H
#define DROVER_GRAPH_PAGE_H

#include "options.h"
#include "place.h"

/* Return the number of data columns that fit in --width or the terminal. */
int	page_columns(const struct graph_options *options,
	    const struct graph *graph);
/* Print a graph of loaded curves. Returns 0 or an exit status. */
int	page_graph(const struct graph_options *options,
	    const struct graph_place *place, const struct graph *graph);
int	page_report(const struct graph_options *options,
	    const struct graph_place *place, int64_t start_s, int64_t end_s);

#endif
