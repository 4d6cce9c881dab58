#include "status/faults.h"

bool
fault_is_trouble(const struct drover_fault_row *row)
{
	return !fault_is_over(row) && row->severity != DROVER_SEVERITY_INFO;
}
