#include <string.h>

#include "data/foreseen.h"
#include "status/status.h"
#include "traits.h"

const struct drover_fault_row *
fault_with_id(const struct ui_data *data, int64_t id)
{
	ROW_EACH(row, data, fault)
		if (row->id == id)
			return row;
	return NULL;
}

bool
fault_is_problem(const struct drover_fault_row *row)
{
	return !fault_is_over(row) && row->severity != DROVER_SEVERITY_INFO;
}

const struct drover_fault_row *
fault_of_prediction(const struct ui_data *data,
    const struct drover_prediction_row *prediction)
{
	int64_t end = prediction->outcome == DROVER_OUTCOME_OPEN ? INT64_MAX :
	    prediction->settled;
	const struct drover_fault_row *found = NULL;

	ROW_EACH(row, data, fault)
		if (strcmp(row->class, prediction->class) == 0 &&
		    strcmp(row->target, prediction->target) == 0 &&
		    strcmp(row->device, prediction->device) == 0 &&
		    row->since <= end && (row->ended == 0 ||
		    row->ended >= prediction->made) &&
		    (found == NULL || row->id > found->id))
			found = row;
	return found;
}

static const struct drover_fault_row *
find_fault(const void *model, int64_t id)
{
	return fault_with_id(model, id);
}

int
fault_order(const struct ui_data *data, const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	return fault_set_order(&(struct fault_set){ find_fault, data }, a, b);
}
