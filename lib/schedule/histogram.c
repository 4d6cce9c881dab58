#include <math.h>
#include <string.h>

#include "schedule/histogram.h"

#define UNIT_MS		0.1
#define STEPS_BITS	3	/* eight steps per doubling */
#define STEPS		(1u << STEPS_BITS)

static const double bounds_ms[HISTOGRAM_BUCKETS] = {
#define BOUND(milliseconds)	milliseconds,
#include <drover/tables/bounds.def>
#undef BOUND
};

/* The first 16 steps are one unit wide.  The width then doubles every eight. */
static unsigned int
step_of(double ms)
{
	unsigned int units, shift = 0, step;

	if (!(ms > 0))
		return 0;
	units = ms >= 3600000 ? 36000000u : (unsigned int)(ms / UNIT_MS);
	if (units >= STEPS)
		shift = 31 - (unsigned int)__builtin_clz(units) - STEPS_BITS;
	step = (shift << STEPS_BITS) + (units >> shift);
	return step < HISTOGRAM_STEPS ? step : HISTOGRAM_STEPS - 1;
}

static double
middle_of(unsigned int step)
{
	unsigned int shift = step < 2 * STEPS ? 0 : (step >> STEPS_BITS) - 1;
	double from = (double)((uint64_t)(step - (shift << STEPS_BITS)) <<
	    shift);

	return (from + (double)(1u << shift) / 2) * UNIT_MS;
}

static void
rotate_periods(struct histogram *histogram, int64_t now_ms)
{
	int64_t age_ms = now_ms - histogram->turned_ms;

	if (age_ms < HISTOGRAM_TURN_MS)
		return;
	if (age_ms < 2 * HISTOGRAM_TURN_MS) {
		memcpy(histogram->count[1], histogram->count[0],
		    sizeof(histogram->count[0]));
		histogram->total[1] = histogram->total[0];
	} else {
		memset(histogram->count[1], 0, sizeof(histogram->count[1]));
		histogram->total[1] = 0;
	}
	memset(histogram->count[0], 0, sizeof(histogram->count[0]));
	histogram->total[0] = 0;
	histogram->turned_ms = now_ms;
}

/* Make room in a full counter without changing the period's proportions. */
static void
halve_counts(struct histogram *histogram)
{
	histogram->total[0] = 0;
	for (unsigned int step = 0; step < HISTOGRAM_STEPS; step++) {
		histogram->count[0][step] /= 2;
		histogram->total[0] += histogram->count[0][step];
	}
}

void
histogram_add(struct histogram *histogram, double ms, int64_t now_ms)
{
	size_t bucket = HISTOGRAM_BUCKETS;
	uint16_t *count;

	while (bucket > 0 && ms <= bounds_ms[bucket - 1])
		histogram->within[--bucket]++;
	histogram->all++;
	histogram->sum_ms += ms;
	rotate_periods(histogram, now_ms);
	count = &histogram->count[0][step_of(ms)];
	if (*count == UINT16_MAX)
		halve_counts(histogram);
	(*count)++;
	histogram->total[0]++;
}

double
histogram_quantile(const struct histogram *histogram, double share,
    int64_t now_ms)
{
	int64_t age_ms = now_ms - histogram->turned_ms;
	unsigned int step, parts = age_ms < HISTOGRAM_TURN_MS ? 2 : 1;
	double wanted, seen = 0;

	if (age_ms >= 2 * HISTOGRAM_TURN_MS)
		return NAN;
	wanted = share * (histogram->total[0] +
	    (parts == 2 ? histogram->total[1] : 0));
	for (step = 0; step < HISTOGRAM_STEPS; step++) {
		seen += histogram->count[0][step];
		if (parts == 2)
			seen += histogram->count[1][step];
		if (seen > 0 && seen >= wanted)
			return middle_of(step);
	}
	return NAN;
}
