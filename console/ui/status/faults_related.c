/* Faults in the order of what comes from what. */
#include "status/faults.h"

/* A damaged image may hold a circle of causes. */
#define CAUSES_MAX	8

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
