#include "core/faults/oom_filter.h"

#include <math.h>

#include "core/faults/faults.h"

/* A kill is attributed to a shortage that was seen this long before it. */
#define SHORTAGE_MS		30000
#define NEAR_LIMIT_PERCENT	90

/*
 * Before the machine runs out of memory, allocations stall in direct reclaim.
 * The kernel does not count reclaim at a control group's limit as such a stall.
 */
static bool
is_memory_short(const struct oom_filter *filter, const double *node,
    const struct faults_input *seen)
{
	if (isnan(node[NODE_METRIC_alloc_stalls]) || (filter->sampled &&
	    (node[NODE_METRIC_alloc_stalls] > filter->stalls ||
	    node[NODE_METRIC_cgroup_oom_kill] > filter->own_kills)))
		return true;
	for (size_t i = 0; i < seen->backend_count; i++)
		if (seen->backends[i].value[BACKEND_METRIC_memory_limit_used] >=
		    NEAR_LIMIT_PERCENT)
			return true;
	return false;
}

double
oom_filter_step(struct oom_filter *filter, const double *node,
    const struct faults_input *seen, int64_t now_ms)
{
	double kills = node[NODE_METRIC_oom_kills];

	if (isnan(kills))
		return NAN;
	if (is_memory_short(filter, node, seen))
		filter->short_until_ms = now_ms + SHORTAGE_MS;
	if (filter->sampled && kills > filter->kills &&
	    now_ms >= filter->short_until_ms)
		filter->unrelated += kills - filter->kills;
	filter->sampled = true;
	filter->kills = kills;
	filter->stalls = node[NODE_METRIC_alloc_stalls];
	filter->own_kills = node[NODE_METRIC_cgroup_oom_kill];
	return kills - filter->unrelated;
}
