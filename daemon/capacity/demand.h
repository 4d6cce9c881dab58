/*
 * The demand on a cluster, hour by hour, as the sum over nodes that came, went
 * and were not always heard.  Does no I/O.
 *
 * A node that is missing in an hour adds nothing: others had its requests.
 * An hour is unknown where no more than half of the nodes of that time are
 * in it, since then it is the recording that failed.
 */
#ifndef DROVER_CAPACITY_DEMAND_H
#define DROVER_CAPACITY_DEMAND_H

#include "detect/season.h"

/* All zero at first. */
struct demand {
	double		sum[SEASON_HISTORY];
	unsigned int	present[SEASON_HISTORY];
	unsigned int	expected[SEASON_HISTORY];
	size_t		unwritten;	/* last hours that some node lacks */
};

void	demand_add(struct demand *demand, const double node[SEASON_HISTORY]);
void	demand_total(const struct demand *demand, double total[SEASON_HISTORY]);
/*
 * How much of a rate one busy slot gave in the last week, in the busy hours
 * above all; NaN: none was busy.
 */
double	demand_per_slot(const double rate[SEASON_HISTORY],
	    const double busy[SEASON_HISTORY]);

#endif
