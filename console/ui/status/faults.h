/* Faults of the model, as several screens look at them.  Does no I/O. */
#ifndef DROVER_UI_FAULTS_H
#define DROVER_UI_FAULTS_H

#include <stdbool.h>

#include "data/model.h"
#include "text/fault_order.h"

/* Is it there, and more than worth knowing? */
bool	fault_is_trouble(const struct drover_fault_row *row);
/* What is unusual on a node or its backends, after row; NULL: the first. */
const struct drover_fault_row *fault_next_unusual(const struct model *model,
	    const char *node, const struct drover_fault_row *row);
/* The fault that a prediction raised; NULL: there is none, or no longer. */
const struct drover_fault_row *fault_of_prediction(const struct model *model,
	    const struct drover_prediction_row *prediction);
/* fault_set_order() among those of the model. */
int	fault_order(const struct model *model, const struct drover_fault_row *a,
	    const struct drover_fault_row *b);

#endif
