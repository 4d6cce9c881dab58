#include "status/faults.h"

#include <math.h>

bool
fault_is_over(const struct drover_fault_row *row)
{
	return row->state == DROVER_FAULT_STATE_CLEARED ||
	    row->state == DROVER_FAULT_STATE_CLOSED ||
	    row->state == DROVER_FAULT_STATE_RESOLVED;
}

bool
fault_is_trouble(const struct drover_fault_row *row)
{
	return !fault_is_over(row) && row->severity != DROVER_SEVERITY_INFO;
}

/* What nobody has weighed yet comes after what somebody has. */
static double
priority_of(const struct drover_fault_row *row)
{
	return isnan(row->priority) ? -1 : row->priority;
}

int
fault_compare(const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	if (fault_is_over(a) != fault_is_over(b))
		return fault_is_over(a) ? 1 : -1;
	/* Priority grows with the time that a fault waits. */
	if (a->severity != b->severity)
		return a->severity < b->severity ? 1 : -1;
	if (priority_of(a) < priority_of(b) ||
	    priority_of(a) > priority_of(b))
		return priority_of(a) < priority_of(b) ? 1 : -1;
	return (a->id < b->id) - (a->id > b->id);
}
