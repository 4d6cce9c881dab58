#include "detect/predict/disk_limit.h"

#include <math.h>

#include "detect/fault.h"
#include "detect/metric.h"
#include "detect/threshold.h"

double
disk_limit_find(double limit, double used_share, double free_bytes)
{
	const struct threshold_rule *rule;
	double percent_bytes, share;

	if (!(free_bytes > 0 && used_share < 100))
		return NAN;
	percent_bytes = free_bytes / (100 - used_share);
	for (size_t i = 0; (rule = threshold_rule_at(i)) != NULL; i++) {
		if (rule->number != FAULT_DISK_FULL ||
		    rule->limit.metric != DETECT_DEVICE_free)
			continue;
		share = 100 - (double)rule->limit.raise_milli / 1000 /
		    percent_bytes;
		limit = fmin(limit, fmax(round(10 * share) / 10,
		    (double)rule->with.raise_milli / 1000));
	}
	return limit;
}
