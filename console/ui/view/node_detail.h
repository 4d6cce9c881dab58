/* The detail panel of the Nodes screen, which summarizes the selected node. */
#ifndef DROVER_UI_NODE_DETAIL_H
#define DROVER_UI_NODE_DETAIL_H

#include "data/model.h"
#include "draw/grid.h"

/*
 * Draw the node's problems, holds, notes and predictions, followed by its
 * resources and backends. "node" may be NULL.
 */
void	node_detail_draw(const struct model *model,
	    const struct drover_node_row *node, struct grid *grid, int y,
	    int rows);
/* Return the runbook for the node's main problem, or "" if there is none. */
const char *node_procedure(const struct model *model,
	    const struct drover_node_row *node);
/* Draw a one-row summary of a backend. */
void	node_backend_draw(const struct model *model,
	    const struct drover_backend_row *row,
	    struct grid *grid, int y, int x);

#endif
