/*
 * Latency histogram.  Quantiles cover the last one to two minutes, from 0.1 ms
 * to an hour.  With eight steps per doubling, their error is at most 6%.
 * Lifetime counts use the buckets of tables/bounds.def.
 */
#ifndef DROVER_SCHEDULE_HISTOGRAM_H
#define DROVER_SCHEDULE_HISTOGRAM_H

#include <stdint.h>

#define HISTOGRAM_STEPS		192
#define HISTOGRAM_TURN_MS	60000

enum histogram_bucket {
#define BOUND(milliseconds)	HISTOGRAM_LE_##milliseconds,
#include <drover/tables/bounds.def>
#undef BOUND
	HISTOGRAM_BUCKETS
};

struct histogram {
	uint16_t	count[2][HISTOGRAM_STEPS];
	uint32_t	total[2];
	int64_t		turned_ms;	/* start of the period of count[0] */
	/* Cumulative lifetime counts of the samples up to each bound. */
	uint64_t	within[HISTOGRAM_BUCKETS];
	uint64_t	all;
	double		sum_ms;
};

void	histogram_add(struct histogram *histogram, double ms, int64_t now_ms);
/* Return a quantile (0 < share < 1), or NaN if there are no recent samples. */
double	histogram_quantile(const struct histogram *histogram, double share,
	    int64_t now_ms);

#endif
