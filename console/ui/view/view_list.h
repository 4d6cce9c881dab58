/*
 * Helpers for screens that show a list of rows above a detail panel. Like the
 * views, they do no I/O.
 */
#ifndef DROVER_UI_VIEW_LIST_H
#define DROVER_UI_VIEW_LIST_H

#include "data/model.h"
#include "draw/grid.h"
#include "state/list.h"
#include "state/ui.h"
#include "view/table_view.h"
#include "view/view.h"

#define VIEW_DETAIL_ROWS	6
#define VIEW_WIDE		60	/* minimum width for all columns */

typedef void	view_row(const struct model *model, const struct item *item,
	    struct grid *grid, int y);

/*
 * Build the items from the rows of a table that match the filter, and sort
 * them. "id" is the offset of the ID in a row.
 */
void	view_list_items(const struct model *model, const struct ui *ui,
	    struct ui_list *list, enum drover_core_table table, size_t id,
	    view_text *describe, int (*compare)(const void *, const void *,
	    void *));
/* Draw the rows from row y, or the text "nothing" if there are none. */
void	view_list_draw(const struct model *model, const struct ui *ui,
	    struct grid *grid, int y, view_row *draw, const char *nothing);
/* Like view_list_draw(), for a table view whose headings go in row y. */
void	view_sheet_draw(const struct model *model, const struct ui *ui,
	    const struct table_view *sheet, struct grid *grid, int y,
	    const char *nothing);
/* The subject of a fault or a prediction, for view_list_subject(). */
struct view_subject {
	const char	*target, *device, *class, *text;
};
void	view_list_subject(const struct view_subject *subject, enum role role,
	    struct grid *grid, int y, int x);
/* If the list is empty, draw "nothing", or a hint if a filter is active. */
void	view_list_nothing(const struct ui *ui, struct grid *grid, int y,
	    const char *nothing);
/* Highlight the search matches and the cursor in row y, after drawing it. */
void	view_list_mark(const struct ui *ui, int line, struct grid *grid, int y);
/* Return the height of the detail panel, or 0 if the screen is too short. */
int	view_detail_rows(const struct ui *ui);
/* Return the first row of the detail panel, or -1 if it is not shown. */
int	view_list_detail(const struct ui *ui);
/*
 * Add the title of a section and its rows that match the filter.  The kind of
 * each item is "section".  "node" is NULL on the Consensus screen.
 */
void	view_section_items(const struct model *model, const struct ui *ui,
	    struct ui_list *list, uint32_t section,
	    const struct drover_node_row *node);
/* Fill in the selection for a row of a section. */
void	view_section_about(const struct section *part,
	    const struct model *model, const struct item *item,
	    struct selection *selection);

/* Select a model replica together with its backend. */
void	view_copy_about(const struct model *model,
	    const struct drover_model_row *copy, struct selection *selection);

#endif
