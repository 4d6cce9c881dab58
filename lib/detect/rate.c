#include <math.h>
#include <string.h>

#include "detect/threshold.h"

void
rate_init(struct rate *rate, int32_t over_ms)
{
	memset(rate, 0, sizeof(*rate));
	rate->over_ms = over_ms < RATE_PARTS ? RATE_PARTS : over_ms;
}

static int64_t
part_of(const struct rate *rate, int64_t at_ms)
{
	return at_ms / (rate->over_ms / RATE_PARTS);
}

/* Clear the buckets between the previous value and this one. */
static void
expire_buckets(struct rate *rate, int64_t at_ms)
{
	int64_t part, from = part_of(rate, rate->at_ms) + 1;
	int64_t to = part_of(rate, at_ms);

	if (to - from >= RATE_PARTS)
		from = to - RATE_PARTS + 1;
	for (part = from; part <= to; part++)
		rate->part[part % RATE_PARTS] = 0;
}

bool
rate_step(struct rate *rate, double value, int64_t at_ms)
{
	double grown = 0;
	bool compared = rate->seen;

	if (at_ms < 0 || (rate->seen && at_ms < rate->at_ms))
		at_ms = rate->at_ms;
	if (rate->seen)
		expire_buckets(rate, at_ms);
	if (!isfinite(value)) {
		if (rate->seen)
			rate->at_ms = at_ms;
		return false;
	}
	if (rate->seen && value > rate->value)
		grown = value - rate->value;
	rate->part[part_of(rate, at_ms) % RATE_PARTS] += grown;
	rate->value = value;
	rate->at_ms = at_ms;
	rate->seen = true;
	return compared;
}

double
rate_growth(const struct rate *rate)
{
	double sum = 0;
	int i;

	for (i = 0; i < RATE_PARTS; i++)
		sum += rate->part[i];
	return sum;
}
