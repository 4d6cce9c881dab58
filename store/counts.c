#include "store/counts.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"

#define OVERFLOW_US	2e9

static const double bounds_us[COUNTS_BUCKETS] = {
#define BUCKET(microseconds)	microseconds,
#include <drover/tables/buckets.def>
#undef BUCKET
	OVERFLOW_US
};

static const size_t offsets[COUNTS_OVERFLOW] = {
#define BUCKET(microseconds)						\
	offsetof(struct drover_response_time_row, to_##microseconds),
#include <drover/tables/buckets.def>
#undef BUCKET
};

const char *const counts_measures[COUNTS_HISTOGRAMS] = {
	[COUNTS_TTFT] = "ttft",
	[COUNTS_DURATION] = "duration",
	[COUNTS_TPOT] = "tpot"
};

const char *const counts_counters[COUNTS_COUNTER_COUNT] = {
	[COUNTER_REQUESTS] = "requests",
	[COUNTER_ERRORS] = "errors",
	[COUNTER_ABANDONED] = "abandoned",
	[COUNTER_TOKENS] = "tokens",
	[COUNTER_RECORDED] = "recorded",
	[COUNTER_MISSED] = "missed"
};

enum counts_part
counts_measure_find(const char *name)
{
	enum counts_part part = COUNTS_TTFT;

	while (part < COUNTS_HISTOGRAMS &&
	    strcmp(name, counts_measures[part]) != 0)
		part++;
	return part;
}

bool
counts_metric_find(const char *name, struct counts_metric *metric)
{
	static const int percents[] = { 50, 95, 99 };
	char known[32];

	*metric = (struct counts_metric){ counts_measure_find(name),
		COUNTER_REQUESTS, 0.5 };
	if (metric->part != COUNTS_COUNTERS)
		return true;
	for (; metric->counter <= COUNTER_TOKENS; metric->counter++)
		if (strcmp(name, counts_counters[metric->counter]) == 0)
			return true;
	for (metric->part = 0; metric->part < COUNTS_HISTOGRAMS; metric->part++)
		for (size_t i = 0; i < ARRAY_SIZE(percents); i++) {
			str_setf(known, sizeof(known), "%s_p%d",
			    counts_measures[metric->part], percents[i]);
			metric->share = percents[i] / 100.0;
			if (strcmp(name, known) == 0)
				return true;
		}
	return false;
}

size_t
counts_width(enum counts_part part)
{
	if (part == COUNTS_COUNTERS)
		return COUNTS_COUNTER_COUNT;
	return COUNTS_BUCKETS;
}

double
counts_bound_ms(size_t bucket)
{
	return bounds_us[bucket] / 1000;
}

/*
 * The harmonic mean of a bucket's bounds has the same relative distance from
 * both.  Interpolation would look smoother, but doubles the worst error.
 */
static double
estimate_ms(size_t bucket)
{
	double high = bounds_us[bucket];
	double low = bucket > 0 ? bounds_us[bucket - 1] : high;

	return rint(2 * low * high / (low + high) / 10) / 100;
}

double
counts_quantile(const double buckets[COUNTS_BUCKETS], double share)
{
	double total = 0, below = 0;

	for (size_t i = 0; i < COUNTS_BUCKETS; i++)
		total += buckets[i];
	/* Counts that were stored as rates have small rounding errors. */
	for (size_t i = 0; total > 0 && i < COUNTS_BUCKETS; i++) {
		below += buckets[i];
		if (below >= share * total * (1 - 1e-9))
			return estimate_ms(i);
	}
	return NAN;
}

static double
get_bucket(const struct drover_response_time_row *row, size_t bucket)
{
	double count;

	memcpy(&count, (const char *)row + offsets[bucket], sizeof(count));
	return count;
}

static void
add_to_bucket(struct drover_response_time_row *row, size_t bucket, double count)
{
	count += get_bucket(row, bucket);
	memcpy((char *)row + offsets[bucket], &count, sizeof(count));
}

void
counts_row_measure(struct drover_response_time_row *row, double ms)
{
	size_t low = 0, high = COUNTS_OVERFLOW, middle;
	double us = rint(ms * 1000);

	while (low < high) {
		middle = (low + high) / 2;
		if (us <= bounds_us[middle])
			high = middle;
		else
			low = middle + 1;
	}
	if (low < COUNTS_OVERFLOW)
		add_to_bucket(row, low, 1);
	row->count++;
	row->sum += us;
}

void
counts_row_merge(struct drover_response_time_row *to,
    const struct drover_response_time_row *from)
{
	for (size_t i = 0; i < COUNTS_OVERFLOW; i++)
		add_to_bucket(to, i, get_bucket(from, i));
	to->count += from->count;
	to->sum += from->sum;
}

void
counts_row_buckets(const struct drover_response_time_row *row,
    double buckets[COUNTS_BUCKETS])
{
	buckets[COUNTS_OVERFLOW] = row->count;
	for (size_t i = 0; i < COUNTS_OVERFLOW; i++) {
		buckets[i] = get_bucket(row, i);
		buckets[COUNTS_OVERFLOW] -= buckets[i];
	}
}
