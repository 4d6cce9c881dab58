#include <math.h>

#include "schedule/retry.h"

#define MEAN_WEIGHT	0.1f

/* Decay the sums exponentially, with the time constant RETRY_MEMORY_MS. */
static void
decay_budget(struct retry *retry, int64_t now_ms)
{
	double passed_ms = (double)(now_ms - retry->at_ms);
	float kept;

	if (passed_ms <= 0)
		return;
	kept = (float)exp(-passed_ms / RETRY_MEMORY_MS);
	/* Add the credit that accrues with time, also decayed. */
	retry->credit = kept * retry->credit + (1 - kept) * retry->mean *
	    RETRY_MEMORY_MS / RETRY_EVERY_MS;
	retry->good *= kept;
	retry->bad *= kept;
	retry->at_ms = now_ms;
}

void
retry_earn(struct retry *retry, unsigned int tokens, int64_t now_ms)
{
	if (!retry->seen) {
		retry->seen = true;
		retry->mean = (float)tokens;
		retry->credit = retry->mean * RETRY_MEMORY_MS / RETRY_EVERY_MS;
		retry->at_ms = now_ms;
	}
	decay_budget(retry, now_ms);
	retry->mean += MEAN_WEIGHT * ((float)tokens - retry->mean);
	retry->credit += (float)(RETRY_SHARE * tokens);
}

void
retry_record(struct retry *retry, bool good, int64_t now_ms)
{
	decay_budget(retry, now_ms);
	if (good)
		retry->good += 1;
	else
		retry->bad += 1;
}

bool
retry_spend(struct retry *retry, unsigned int tokens, bool idle, int64_t now_ms)
{
	float failures_min = idle ? RETRY_IDLE_FAILURES_MIN :
	    RETRY_FAILURES_MIN;

	decay_budget(retry, now_ms);
	if ((retry->credit < (float)tokens && !idle) ||
	    (retry->bad >= failures_min && retry->bad > retry->good))
		return false;
	retry->credit = fmaxf(retry->credit - (float)tokens, 0);
	return true;
}
