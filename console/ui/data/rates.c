#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "data/serving.h"
#include "lib/util.h"

/* A rate is averaged over one to two of these intervals. */
#define STEP_NS		(7 * NS_PER_S)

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
	memset(rate + rates->count, 0, (count - rates->count) * sizeof(*rate));
	rates->rate = rate;
	rates->count = count;
	return &rates->rate[slot];
}

static void
push_sample(struct ui_rate *rate, int64_t now_ns, const double count[RATES])
{
	rate->since_ns[0] = rate->since_ns[1];
	rate->since_ns[1] = now_ns;
	memcpy(rate->count[0], rate->count[1], sizeof(rate->count[0]));
	memcpy(rate->count[1], count, sizeof(rate->count[1]));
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
	anew = rate->key != key || now_ns < rate->since_ns[1];
	/* A counter that decreased was reset, so its rate is unknown. */
	for (i = 0; i < RATES; i++)
		anew = anew || count[i] < rate->count[1][i];
	if (anew) {
		rate->key = key;
		for (i = 0; i < RATES; i++)
			rate->per_s[i] = NAN;
		push_sample(rate, now_ns, count);
	}
	if (anew || now_ns - rate->since_ns[1] >= STEP_NS)
		push_sample(rate, now_ns, count);
	elapsed_ns = now_ns - rate->since_ns[0];
	for (i = 0; i < RATES && elapsed_ns >= NS_PER_S; i++)
		rate->per_s[i] = (count[i] - rate->count[0][i]) * 1e9 /
		    (double)elapsed_ns;
	return rate;
}

void
rates_release(struct rates *rates)
{
	free(rates->rate);
	memset(rates, 0, sizeof(*rates));
}
