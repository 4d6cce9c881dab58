/* Export the values of a graph as CSV or JSON. */
#ifndef DROVER_GRAPH_VALUES_H
#define DROVER_GRAPH_VALUES_H

#include <stdio.h>

#include "draw/graph.h"

/* Print the time (ISO 8601), then the mean, min and max of each curve. */
void	values_csv(const struct graph *graph, FILE *stream);
/* Print the graph as JSON. Returns 0, -ENOMEM or -EIO. */
int	values_json(const struct graph *graph, FILE *stream);

#endif
