/* Locate the recorded history and list its contents. */
#ifndef DROVER_GRAPH_PLACE_H
#define DROVER_GRAPH_PLACE_H

#include <limits.h>
#include <stdio.h>

#include "data/model.h"
#include "draw/graph.h"

struct graph_place {
	/* holds the segments and the history */
	char		directory[PATH_MAX];
	char		node[64];		/* empty if no node was found */
	/* current state, for fault and plan marks */
	struct model	model;
};

/*
 * Locate the history of a node. "wanted" and "node" are the arguments of -d and
 * -n; either may be NULL. Returns 0, or prints an error and returns an exit
 * status.
 */
int	graph_place_open(struct graph_place *place, const char *wanted,
	    const char *node);
/* Load the curves of a graph, from other nodes if necessary. */
void	place_load(const struct graph_place *place, struct graph *graph);
void	place_close(struct graph_place *place);
/* Print a line "NODE OBJECT METRIC..." for each RRD file. */
int	place_list(const struct graph_place *place, FILE *stream);

#endif
