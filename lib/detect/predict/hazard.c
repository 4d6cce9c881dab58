#include "detect/predict/hazard.h"

#include <math.h>

/* Expected failures per week of hardware without a recent failure. */
#define BASE_RATE	0.02
/* Added by the last failure, because its repair may not have worked. */
#define RELAPSE_RATE	0.12
#define RELAPSE_DAYS	1
/* Added by every failure, because some hardware is weaker than the rest. */
#define WEAKNESS_RATE	0.08
#define WEAKNESS_DAYS	14

static double
decay(int64_t age_ms, double days)
{
	return exp(-fmax((double)age_ms, 0) / (days * DAY_MS));
}

void
hazard_add(struct hazard *hazard, int64_t start_ms, int64_t end_ms)
{
	if (hazard->failures == 0) {
		*hazard = (struct hazard){ .failures = 1, .first_ms = start_ms,
			.recovered_ms = end_ms };
		return;
	}
	if (start_ms - hazard->recovered_ms >= HAZARD_MERGE_MS) {
		hazard->failures++;
		hazard->earlier++;
	}
	hazard->earlier *= decay(end_ms - hazard->recovered_ms, WEAKNESS_DAYS);
	if (end_ms > hazard->recovered_ms)
		hazard->recovered_ms = end_ms;
}

double
hazard_probability(const struct hazard *hazard, int64_t now_ms)
{
	int64_t age_ms = now_ms - hazard->recovered_ms;
	double rate = BASE_RATE;

	if (hazard->failures > 0)
		rate += RELAPSE_RATE * decay(age_ms, RELAPSE_DAYS) +
		    WEAKNESS_RATE * (1 + hazard->earlier) *
		    decay(age_ms, WEAKNESS_DAYS);
	return -expm1(-rate);
}
