/* The table of a model's routes, with one row per backend. */
#ifndef DROVER_UI_ROUTE_SHEET_H
#define DROVER_UI_ROUTE_SHEET_H

#include "view/table_view.h"

extern const struct table_view route_sheet;

/*
 * Append a model's routes as items of the given kind. Unhealthy routes come
 * first, then the rest by name.
 */
void	route_items(const struct model *model, const struct served *served,
	    uint32_t kind, struct ui_list *list);
/* Return true if the route is receiving no requests or fewer than normal. */
bool	route_is_ill(const struct model *model,
	    const struct drover_route_row *row);
/* Draw a line that explains why the route is unhealthy, and since when. */
void	route_draw_why(const struct model *model,
	    const struct drover_route_row *row, struct grid *grid, int y);
/* Fill a cell with the overall state of a model. */
void	served_state(const struct served *served, struct table_cell *cell);
/* Return the manual page for a model's problem. "served" may be NULL. */
const char *served_page(const struct served *served);
/* Fill a cell with a fraction such as "7/8". */
void	cell_share(struct table_cell *cell, double part, double whole);
/* Fill a cell with the usable and the total number of replicas. */
void	cell_ready(struct table_cell *cell, const struct served *served);

#endif
