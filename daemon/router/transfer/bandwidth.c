#include "router/transfer/state.h"

#define SECOND_US	INT64_C(1000000)
/* The measuring interval, which is long enough to smooth out bursts. */
#define MEASURE_US	(SECOND_US / 2)
/*
 * Models always get at least 1/LEAST_PART of the limit, so that transfers
 * finish.
 */
#define LEAST_PART	20

/* Measure the rate of other traffic over the last half second or more. */
static void
measure_traffic(struct bandwidth *bandwidth, uint64_t sent, int64_t now_us)
{
	int64_t span_us = now_us - bandwidth->measured_us;
	uint64_t all = sent - bandwidth->all_before,
	    given = bandwidth->given - bandwidth->given_before;

	if (span_us < MEASURE_US)
		return;
	bandwidth->others = bandwidth->measured_us == 0 || all < given ? 0 :
	    (all - given) * (uint64_t)SECOND_US / (uint64_t)span_us;
	bandwidth->all_before = sent;
	bandwidth->given_before = bandwidth->given;
	bandwidth->measured_us = now_us;
}

static uint64_t
allowed_rate(const struct bandwidth *bandwidth,
    const struct bandwidth_limits *limits)
{
	uint64_t min = limits->all / LEAST_PART + 1, rate = limits->all;

	if (rate > 0)
		rate = rate > bandwidth->others + min ?
		    rate - bandwidth->others : min;
	return rate == 0 || (limits->models > 0 && limits->models < rate) ?
	    limits->models : rate;
}

int64_t
bandwidth_charge(struct bandwidth *bandwidth,
    const struct bandwidth_limits *limits, size_t bytes, uint64_t sent,
    int64_t now_us)
{
	int64_t wait_us = 0;
	uint64_t rate;

	uv_mutex_lock(&bandwidth->mutex);
	measure_traffic(bandwidth, sent, now_us);
	bandwidth->given += bytes;
	rate = allowed_rate(bandwidth, limits);
	if (rate > 0) {
		if (bandwidth->free_us < now_us)
			bandwidth->free_us = now_us;
		bandwidth->free_us += (int64_t)(bytes * (uint64_t)SECOND_US /
		    rate);
		wait_us = bandwidth->free_us - now_us;
	}
	uv_mutex_unlock(&bandwidth->mutex);
	return wait_us;
}
