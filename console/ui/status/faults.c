#include "status/faults.h"

#include <math.h>
#include <string.h>

#include "data/fault_metric.h"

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
