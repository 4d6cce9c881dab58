/* Fault queries shared by several screens. These functions do no I/O. */
#ifndef DROVER_UI_FAULTS_H
#define DROVER_UI_FAULTS_H

#include <stdbool.h>

#include "data/model.h"
#include "text/fault_order.h"

/* Return true if the fault is active and more severe than "info". */
bool	fault_is_trouble(const struct drover_fault_row *row);
/* Return the next active anomaly on a node or its backends. Start with NULL. */
const struct drover_fault_row *fault_next_unusual(const struct model *model,
	    const char *node, const struct drover_fault_row *row);
/* Return the fault that corresponds to a prediction, or NULL. */
const struct drover_fault_row *fault_of_prediction(const struct model *model,
	    const struct drover_prediction_row *prediction);
/* Compare two faults with fault_set_order(), looking up causes in the model. */
int	fault_order(const struct model *model, const struct drover_fault_row *a,
	    const struct drover_fault_row *b);

#endif
