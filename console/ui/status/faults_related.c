/* The faults that belong to a node, a prediction, or another fault. */
#include "status/faults.h"

#include <string.h>

#include "data/fault_metric.h"

/* A damaged image may hold a circle of causes. */
#define CAUSES_MAX	8

const struct drover_fault_row *
fault_next_unusual(const struct model *model, const char *node,
    const struct drover_fault_row *row)
{
	while ((row = model_next(model, DROVER_TABLE_FAULT, row)) != NULL)
		if (!fault_is_over(row) && strcmp(row->node, node) == 0 &&
		    fault_class_is_unusual(row->class))
			break;
	return row;
}

const struct drover_fault_row *
fault_of_prediction(const struct model *model,
    const struct drover_prediction_row *prediction)
{
	int64_t end = prediction->outcome == DROVER_OUTCOME_OPEN ? INT64_MAX :
	    prediction->settled;
	const struct drover_fault_row *row = NULL, *found = NULL;

	while ((row = model_next(model, DROVER_TABLE_FAULT, row)) != NULL)
		if (strcmp(row->class, prediction->class) == 0 &&
		    strcmp(row->target, prediction->target) == 0 &&
		    strcmp(row->device, prediction->device) == 0 &&
		    row->since <= end && (row->ended == 0 ||
		    row->ended >= prediction->made) &&
		    (found == NULL || row->id > found->id))
			found = row;
	return found;
}

/* The fault that it all comes from, and over how many steps. */
static const struct drover_fault_row *
head_of(const struct model *model, const struct drover_fault_row *row,
    int *steps)
{
	const struct drover_fault_row *cause;

	for (*steps = 0; *steps < CAUSES_MAX && row->cause != 0 &&
	    !fault_is_over(row); ++*steps) {
		cause = NULL;
		do
			cause = model_next(model, DROVER_TABLE_FAULT, cause);
		while (cause != NULL && cause->id != row->cause);
		if (cause == NULL)
			break;
		row = cause;
	}
	return row;
}

int
fault_order(const struct model *model, const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	int steps_a, steps_b;
	int order = fault_compare(head_of(model, a, &steps_a),
	    head_of(model, b, &steps_b));

	if (order != 0)
		return order;
	return steps_a != steps_b ? steps_a - steps_b : fault_compare(a, b);
}
