/* The row of markers below a graph, for faults, plans and predictions. */
#ifndef DROVER_UI_MARK_ROW_H
#define DROVER_UI_MARK_ROW_H

#include <stdbool.h>

#include "data/model.h"
#include "draw/graph.h"
#include "draw/grid.h"

/*
 * Markers are listed in the order of drawing, so later ones hide earlier ones.
 */
enum mark {
	MARK_BAND,
	MARK_FORESEEN,
	MARK_ENDED,
	MARK_BEGAN,
	MARK_PLAN,
	MARKS
};

struct mark_row {
	const struct graph	*graph;
	struct grid		*grid;	/* if NULL, only fill in seen[] */
	int			 y;
	bool			 seen[MARKS];
};

/* Place the markers of all nodes in the graph, except settled predictions. */
void	mark_row_fill(struct mark_row *row, const struct model *model);
bool	mark_row_is_empty(const struct mark_row *row);
/* Draw a legend for the markers in row y. */
void	mark_row_explain(const struct mark_row *row, struct grid *grid, int y);

#endif
