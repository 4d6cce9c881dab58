#include "data/rates.h"
#include "lib/util.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define STEP_NS		(5 * NS_PER_S)

static struct ui_rate *
get_rate(struct rates *rates, uint32_t slot)
{
	uint32_t count = rates->count > 0 ? rates->count : 16;
	struct ui_rate *rate;

	if (slot < rates->count)
		return &rates->rate[slot];
	while (count <= slot)
		count *= 2;
	rate = realloc(rates->rate, count * sizeof(*rate));
	if (rate == NULL)
		return NULL;
	memset(rate + rates->count, 0,
	    (count - rates->count) * sizeof(*rate));
	rates->rate = rate;
	rates->count = count;
	return &rates->rate[slot];
}

static void
start_interval(struct ui_rate *rate, int64_t now_ns, const double count[RATES])
{
	rate->since_ns = now_ns;
	memcpy(rate->count, count, sizeof(rate->count));
}

const struct ui_rate *
rates_note(struct rates *rates, uint32_t slot, uint64_t key, int64_t now_ns,
    const double count[RATES])
{
	struct ui_rate *rate = get_rate(rates, slot);
	bool anew;
	int64_t elapsed_ns;
	int i;

	if (rate == NULL)
		return NULL;
	elapsed_ns = now_ns - rate->since_ns;
	anew = rate->key != key || elapsed_ns < 0;
	/* A counter that decreased was reset, so its rate is unknown. */
	for (i = 0; i < RATES; i++)
		anew = anew || count[i] < rate->count[i];
	if (anew) {
		rate->key = key;
		for (i = 0; i < RATES; i++)
			rate->per_s[i] = NAN;
		start_interval(rate, now_ns, count);
		return rate;
	}
	/*
	 * Produce the first rate after one second instead of a full interval.
	 */
	if (elapsed_ns < (isnan(rate->per_s[0]) ? NS_PER_S : STEP_NS))
		return rate;
	for (i = 0; i < RATES; i++)
		rate->per_s[i] = (count[i] - rate->count[i]) * 1e9 /
		    (double)elapsed_ns;
	start_interval(rate, now_ns, count);
	return rate;
}

void
rates_release(struct rates *rates)
{
	free(rates->rate);
	memset(rates, 0, sizeof(*rates));
}
