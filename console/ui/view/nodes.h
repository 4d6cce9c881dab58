/* The parts of the Nodes screen. */
#ifndef DROVER_UI_NODES_H
#define DROVER_UI_NODES_H

#include "data/ui_data.h"
#include "draw/grid.h"
#include "state/ui.h"
#include "view/table_view.h"

/* Get the GPUs that have a card on the screen, and return their number. */
int	nodes_get_cards(const struct ui_data *data, const struct ui *ui,
	    const struct drover_device_row *gpus[GRAPH_CURVES]);
/* Return true if the screen has room for the capacity forecast. */
bool	nodes_show_capacity(const struct ui_data *data, const struct ui *ui);
/* Draw that forecast, from row y to the end of the body (view_capacity.c). */
void	capacity_panel_draw(const struct ui *ui, struct grid *grid, int y);

/*
 * node_columns.c: The columns of the Nodes screen: properties, metrics and the
 * sparkline.
 */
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
int	node_column_width(const struct ui_data *data, const struct ui *ui,
	    int column);

/*
 * Fill in the columns that the user chose, or else the default columns that
 * fit. Returns their number (node_place.c).
 */
int	node_columns_chosen(const struct ui *ui, const struct ui_data *data,
	    int chosen[UI_COLUMNS]);
/* Lay out the columns that fit on the screen. Returns their number. */
int	node_columns_place(const struct ui *ui, const struct ui_data *data,
	    struct placed placed[UI_COLUMNS]);

void	node_column_draw(const struct ui *ui, const struct ui_data *data,
	    const struct drover_node_row *node, const struct placed *placed,
	    struct grid *grid, int y);
int	node_column_compare(int column, const struct drover_node_row *a,
	    const struct drover_node_row *b);

/*
 * node_detail.c: The detail panel of the Nodes screen, which summarizes the
 * selected node.
 */

/* Draw a node's backends, resources and notes.  "node" may be NULL. */
void	node_detail_draw(const struct ui_data *data, const struct ui *ui,
	    const struct drover_node_row *node, struct grid *grid, int y,
	    int height);
/* Draw the node's system, uptime, version and address. */
void	node_identity_draw(const struct drover_node_row *node,
	    struct grid *grid, int y, int x);
/* Return the runbook for the node's main problem, or "" if there is none. */
const char *node_procedure(const struct ui_data *data,
	    const struct drover_node_row *node);
/* Draw a one-row summary of a backend. */
void	node_backend_draw(const struct ui_data *data,
	    const struct drover_backend_row *row,
	    struct grid *grid, int y, int x);

/*
 * peer_rows.c: Show peer clusters as rows after the nodes. Several nodes may
 * list the same peer, so each row combines all entries with that name.
 */

/* Return the next distinct peer, or NULL at the end. Start with NULL. */
const struct drover_peer_row *peer_next(const struct ui_data *data,
	    const struct drover_peer_row *row);
/* Return the first entry with this name, or NULL. */
const struct drover_peer_row *peer_row_find(const struct ui_data *data,
	    const char *name);
/* Return an entry in which the peer is not up, or else the given entry. */
const struct drover_peer_row *peer_worst(const struct ui_data *data,
	    const struct drover_peer_row *peer);

void	peer_draw(const struct ui_data *data,
	    const struct drover_peer_row *peer, struct grid *grid, int y);
void	peer_detail_draw(const struct ui_data *data,
	    const struct drover_peer_row *peer, struct grid *grid, int y,
	    int rows);

#endif
