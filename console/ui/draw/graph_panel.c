#include "draw/graph_panel.h"

#define AXES	2

/* Return the first curve that has the same scale as this one. */
static int
find_first(const struct graph *graph, int curve)
{
	int first = 0;

	while (!graph_shares_scale(graph, first, curve))
		first++;
	return first;
}

/* Count the different scales of the first "curves" curves. */
static int
count_scales(const struct graph *graph, int curves)
{
	int count = 0;

	for (int i = 0; i < curves; i++)
		count += find_first(graph, i) == i;
	return count;
}

int
graph_panel_count(const struct graph *graph)
{
	int scales = count_scales(graph, graph->count);

	return scales > AXES ? scales : 1;
}

int
graph_panel_of(const struct graph *graph, int curve)
{
	return graph_panel_count(graph) == 1 ? 0 :
	    count_scales(graph, find_first(graph, curve));
}

void
graph_panel_extract(const struct graph *graph, int panel, struct graph *part)
{
	*part = *graph;
	part->count = 0;
	for (int i = 0; i < graph->count; i++)
		if (graph_panel_of(graph, i) == panel)
			part->curves[part->count++] = graph->curves[i];
}
