/* The parts of the Models screen. */
#ifndef DROVER_UI_MODELS_H
#define DROVER_UI_MODELS_H

#include "view/view.h"

/* model_sheet.c: The rows of replicas fit the columns of the models. */
extern const struct table_view models_sheet, replica_sheet;
extern const struct sign replica_signs[REPLICA_STATES];
/* Show a time from a histogram, with the mark of an estimate. */
void	cell_quantile(struct table_cell *cell, double ms);

/* model_detail.c: The panel about the selected model. */
void	model_detail_draw(const struct ui_data *data, const struct ui *ui,
	    const struct model_summary *served, struct grid *grid, int y,
	    int rows);
/*
 * Return the time to the first token of the model's latest finished request
 * that has one, in ms, or NaN.  The median covers only recent requests.
 */
double	model_find_last_ttft(const struct ui_data *data,
	    const struct model_summary *served);

#endif
