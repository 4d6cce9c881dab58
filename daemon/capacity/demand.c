#include "capacity/outlook.h"

#include <math.h>

/* Other nodes' series can be written 90 minutes late; allow twice that. */
#define LATE_HOURS	3

void
demand_add(struct demand *demand, const double node[SEASON_HISTORY])
{
	size_t first = 0, end = SEASON_HISTORY, hour;

	while (end > 0 && !isfinite(node[end - 1]))
		end--;
	while (first < end && !isfinite(node[first]))
		first++;
	for (hour = first; hour < end; hour++) {
		demand->expected[hour]++;
		if (!isfinite(node[hour]))
			continue;
		demand->present[hour]++;
		demand->sum[hour] += node[hour];
	}
	if (SEASON_HISTORY - end <= LATE_HOURS &&
	    SEASON_HISTORY - end > demand->unwritten)
		demand->unwritten = SEASON_HISTORY - end;
}

void
demand_total(const struct demand *demand, double total[SEASON_HISTORY])
{
	size_t hour;

	for (hour = 0; hour < SEASON_HISTORY; hour++)
		total[hour] = hour + demand->unwritten < SEASON_HISTORY &&
		    2 * demand->present[hour] > demand->expected[hour] ?
		    demand->sum[hour] : NAN;
}

double
demand_per_slot(const double rate[SEASON_HISTORY],
    const double busy[SEASON_HISTORY])
{
	double both = 0, squares = 0;
	size_t hour;

	for (hour = SEASON_HISTORY - SEASON_WEEK; hour < SEASON_HISTORY; hour++)
		if (!isnan(rate[hour]) && !isnan(busy[hour])) {
			both += rate[hour] * busy[hour];
			squares += busy[hour] * busy[hour];
		}
	return both > 0 ? both / squares : NAN;
}
