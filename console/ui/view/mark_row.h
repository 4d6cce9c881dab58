/* What happened while the curves of a graph ran: a row of signs under them. */
#ifndef DROVER_UI_MARK_ROW_H
#define DROVER_UI_MARK_ROW_H

#include <stdbool.h>

#include "data/model.h"
#include "draw/graph.h"
#include "draw/grid.h"

/* A later one stands before an earlier one at the same place. */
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
	struct grid		*grid;	/* NULL: they are only looked for */
	int			 y;
	bool			 seen[MARKS];
};

/* Of the nodes that have a curve.  What was foreseen is there until it is
   settled. */
void	mark_row_fill(struct mark_row *row, const struct model *model);
bool	mark_row_is_empty(const struct mark_row *row);
/* What each sign in it means, in the row y. */
void	mark_row_explain(const struct mark_row *row, struct grid *grid, int y);

#endif
