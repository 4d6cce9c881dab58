#include "text/fault_text.h"

#include <math.h>
#include <stddef.h>

/* Limit the depth, because a damaged image or response may contain a cycle. */
#define CAUSES_MAX	8

bool
fault_is_over(const struct drover_fault_row *row)
{
	return row->state == DROVER_FAULT_STATE_CLEARED ||
	    row->state == DROVER_FAULT_STATE_CLOSED ||
	    row->state == DROVER_FAULT_STATE_RESOLVED;
}

/* Faults that have no priority yet sort last. */
static double
get_priority(const struct drover_fault_row *row)
{
	return isnan(row->priority) ? -1 : row->priority;
}

int
fault_compare(const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	if (fault_is_over(a) != fault_is_over(b))
		return fault_is_over(a) ? 1 : -1;
	/* Compare severity first, because priority grows as a fault waits. */
	if (a->severity != b->severity)
		return a->severity < b->severity ? 1 : -1;
	if (get_priority(a) < get_priority(b) ||
	    get_priority(a) > get_priority(b))
		return get_priority(a) < get_priority(b) ? 1 : -1;
	return (a->id < b->id) - (a->id > b->id);
}

const struct drover_fault_row *
fault_set_cause(const struct fault_set *set, const struct drover_fault_row *row)
{
	return row->cause == 0 || fault_is_over(row) ? NULL :
	    set->find(set->context, row->cause);
}

/* Return the root cause of a fault and store its distance in *steps. */
static const struct drover_fault_row *
find_root_cause(const struct fault_set *set, const struct drover_fault_row *row,
    int *steps)
{
	const struct drover_fault_row *cause;

	for (*steps = 0; *steps < CAUSES_MAX &&
	    (cause = fault_set_cause(set, row)) != NULL; ++*steps)
		row = cause;
	return row;
}

int
fault_set_order(const struct fault_set *set, const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	int steps_a, steps_b;
	int order = fault_compare(find_root_cause(set, a, &steps_a),
	    find_root_cause(set, b, &steps_b));

	if (order != 0)
		return order;
	return steps_a != steps_b ? steps_a - steps_b : fault_compare(a, b);
}
