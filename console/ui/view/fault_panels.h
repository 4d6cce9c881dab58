/* The panels of the Fault screen.  Each function also draws the frame. */
#ifndef DROVER_UI_FAULT_PANELS_H
#define DROVER_UI_FAULT_PANELS_H

#include "view/plan_brief.h"

#define FAULT_TIME_BYTES	96
#define FAULT_TWO_COLUMNS	140	/* the width that two columns need */

/*
 * Draw the cause, the advice and the other labelled parts, without a frame.
 * Returns the number of rows used.  With a NULL grid, only count them.
 */
int	fault_summary_draw(const struct ui_data *data,
	    const struct drover_fault_row *fault, struct panel area,
	    struct grid *grid);
/* Say when the fault occurred, as in "since 14:35".  Returns the text. */
const char *fault_summary_time(const struct ui_data *data,
	    const struct drover_fault_row *fault, char text[FAULT_TIME_BYTES]);

/* Draw the charts, the affected clients and the runbook in one column. */
void	fault_side_draw(const struct ui_data *data, const struct ui *ui,
	    const struct drover_fault_row *fault, struct panel area,
	    struct grid *grid);

/* Draw the models that depend on the fault's target, and their clients. */
void	fault_affected_draw(const struct ui_data *data,
	    const struct drover_fault_row *fault, struct panel panel,
	    struct grid *grid);

/* Add a line with the unavailable models and the failed clients, if any. */
void	fault_affected_add(struct plan_brief *brief, const struct ui_data *data,
	    const struct drover_fault_row *fault);

/* Draw as many curves as fit side by side, and mark the fault's period. */
void	fault_charts_draw(const struct graph *graph,
	    const struct drover_fault_row *fault, struct panel area,
	    struct grid *grid);

/* Draw the progress of the plan ui->fault.plan, and the keys that act on it. */
void	fault_plan_draw(const struct ui_data *data, const struct ui *ui,
	    struct panel panel, struct grid *grid);
/* Return the height at which that panel shows everything. */
int	fault_plan_height(const struct ui_data *data, const struct ui *ui,
	    int width);

#endif
