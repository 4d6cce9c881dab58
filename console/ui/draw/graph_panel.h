/*
 * A plot has two axes.  A graph whose curves need more is divided into panels,
 * one for each scale.
 */
#ifndef DROVER_UI_GRAPH_PANEL_H
#define DROVER_UI_GRAPH_PANEL_H

#include "draw/graph.h"

/* Return the number of panels, which is 1 if the graph is not divided. */
int	graph_panel_count(const struct graph *graph);
/* Return the panel that shows a curve, counted from the top. */
int	graph_panel_of(const struct graph *graph, int curve);
/* Make a graph of one panel's curves.  It borrows their data. */
void	graph_panel_extract(const struct graph *graph, int panel,
	    struct graph *part);

#endif
