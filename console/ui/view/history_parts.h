/* The panels of the History screen. */
#ifndef DROVER_UI_HISTORY_PARTS_H
#define DROVER_UI_HISTORY_PARTS_H

#include "draw/canvas.h"
#include "view/view.h"

/* The rows below the charts: the axis, its times and the comparison. */
#define HISTORY_AXIS_ROWS	3

/* history_charts.c: Draw the charts and their axis inside a framed panel. */
void	history_charts_draw(const struct ui *ui, const struct ui_data *data,
	    struct panel panel, struct grid *grid);

/*
 * usage_table.c: Draw the headings of a usage report in the first row of an
 * area without a frame, and below them the rows with the given indexes, or the
 * first ones if "items" is NULL.  The index after the last row is the total.
 * The first "shift" figures are skipped.  Returns true if some did not fit.
 */
bool	usage_table_draw(const json_t *report, const struct item *items,
	    int shift, struct panel area, struct grid *grid);
/* Return the number of figures that the report has. */
int	usage_table_count(const json_t *report);
/* Name the client, model or time of a row, and return the text. */
#define USAGE_NAME_BYTES	256
const char *usage_table_name(const json_t *report, size_t index,
	    char text[USAGE_NAME_BYTES]);
/* Explain what the figures lack.  Returns false if they are complete. */
bool	usage_table_warning(const json_t *report, char text[USAGE_NAME_BYTES]);
/* Open the Audit screen at a record. */
void	view_show_audit(struct ui *ui, const struct drover_audit_row *row);

#endif
