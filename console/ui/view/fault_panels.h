/* The panels of the Fault screen.  Each function also draws the frame. */
#ifndef DROVER_UI_FAULT_PANELS_H
#define DROVER_UI_FAULT_PANELS_H

#include "draw/canvas.h"
#include "view/view.h"

/*
 * Draw the cause, the action and the other labelled parts, without a frame.
 * Returns the number of rows used.  With a NULL grid, only count them.
 */
int	fault_summary_draw(const struct ui_data *data,
	    const struct drover_fault_row *fault, struct panel area,
	    struct grid *grid);

/* Draw the models that depend on the fault's target, and their clients. */
void	fault_affected_draw(const struct ui_data *data,
	    const struct drover_fault_row *fault, struct panel panel,
	    struct grid *grid);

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
