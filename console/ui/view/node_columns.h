/* The columns of the Nodes screen: properties, metrics and the sparkline. */
#ifndef DROVER_UI_NODE_COLUMNS_H
#define DROVER_UI_NODE_COLUMNS_H

#include "state/ui.h"
#include "view/table_view.h"

enum node_column {
	NODE_COLUMN_NAME,
	NODE_COLUMN_STATE,
	NODE_COLUMN_FLAG,
	NODE_COLUMN_MODEL,
	NODE_COLUMN_ADDRESS,
	NODE_COLUMN_SYSTEM,
	NODE_COLUMN_VERSION,
	NODE_COLUMN_ROLE,
	NODE_COLUMN_ZONE,
	NODE_COLUMN_DRAIN,
	NODE_COLUMN_DRAIN_WHO,
	NODE_COLUMN_DRAIN_WHY,
	NODE_COLUMN_DRAIN_SINCE,
	NODE_COLUMN_DRAIN_UNTIL,
	NODE_COLUMN_TREND,
	NODE_COLUMN_METRIC,	/* first metric column */
	NODE_COLUMN_COUNT = NODE_COLUMN_METRIC + NODE_METRICS
};

const char *node_column_name(int column);
const char *node_column_title(int column);
const char *node_column_help(int column);
/* Return the column with this name, or -1. */
int	node_column_find(const char *name);
/* Return true if the column holds text rather than numbers. */
bool	node_column_is_text(int column);
/* Return true if the column sorts in descending order by default. */
bool	node_column_falls(int column);
/* Return a column's width. It does not depend on the current numbers. */
int	node_column_width(const struct model *model, const struct ui *ui,
	    int column);

/*
 * Fill in the columns that the user chose, or else the default columns that
 * fit. Returns their number (node_place.c).
 */
int	node_columns_chosen(const struct ui *ui, const struct model *model,
	    int chosen[UI_COLUMNS]);
/* Lay out the columns that fit on the screen. Returns their number. */
int	node_columns_place(const struct ui *ui, const struct model *model,
	    struct placed placed[UI_COLUMNS]);

void	node_column_draw(const struct ui *ui, const struct model *model,
	    const struct drover_node_row *node, const struct placed *placed,
	    struct grid *grid, int y);
int	node_column_compare(int column, const struct drover_node_row *a,
	    const struct drover_node_row *b);

#endif
