#include <math.h>

#include "cluster/phi_accrual.h"
#include "lib/util.h"

#define SHARE		(1.0f / 128)
/* Upper quantile of the normal distribution for a tail of 10^-8. */
#define PHI_8		5.612f
/* Minimum standard deviation, which keeps the timeout from being too short. */
#define DEVIATION_MS	100.0f
/* Longer intervals are outages, so cap their effect on the statistics. */
#define INTERVAL_MAX_MS	5000

struct phi_accrual
phi_accrual_new(void)
{
	return (struct phi_accrual){ .mean_ms = PHI_ACCRUAL_BEAT_MS };
}

void
phi_accrual_add(struct phi_accrual *arrivals, int64_t interval_ms)
{
	float away;

	/*
	 * Extra traffic between heartbeats, or a burst after a delay, must not
	 * shorten the expected interval.
	 */
	interval_ms = MIN(MAX(interval_ms, PHI_ACCRUAL_BEAT_MS),
	    INTERVAL_MAX_MS);
	away = (float)interval_ms - arrivals->mean_ms;
	arrivals->mean_ms += SHARE * away;
	arrivals->variance = (1 - SHARE) *
	    (arrivals->variance + SHARE * away * away);
}

int64_t
phi_accrual_patience_ms(const struct phi_accrual *arrivals)
{
	float deviation = fmaxf(sqrtf(arrivals->variance), DEVIATION_MS);

	return (int64_t)(arrivals->mean_ms + PHI_8 * deviation) +
	    PHI_ACCRUAL_PAUSE_MS;
}
