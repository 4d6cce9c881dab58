/*
 * Hourly demand on a cluster, summed over nodes that may have joined, left or
 * been unreachable.  Does no I/O.
 *
 * A node that is missing for an hour contributes nothing, because other nodes
 * served its requests.  But if half or more of the expected nodes are missing,
 * we assume that recording failed and treat the hour as unknown.
 */
#ifndef DROVER_CAPACITY_DEMAND_H
#define DROVER_CAPACITY_DEMAND_H

#include "detect/season.h"

/* Must be zeroed before first use. */
struct demand {
	double		sum[SEASON_HISTORY];
	unsigned int	present[SEASON_HISTORY];
	unsigned int	expected[SEASON_HISTORY];
	/* The number of recent hours that some node has not yet written. */
	size_t		unwritten;
};

void	demand_add(struct demand *demand, const double node[SEASON_HISTORY]);
void	demand_total(const struct demand *demand, double total[SEASON_HISTORY]);
/*
 * Estimate the throughput of one busy slot over the last week, giving most
 * weight to busy hours.  Returns NaN if no slot was busy.
 */
double	demand_per_slot(const double rate[SEASON_HISTORY],
	    const double busy[SEASON_HISTORY]);

#endif
