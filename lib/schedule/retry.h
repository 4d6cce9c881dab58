/*
 * Retry budget for one model.  Retries amplify an overload (Bronson et al.,
 * HotOS 2021), so they are limited to 10% of the recent requests, plus one
 * request every two seconds.  The budget is counted in tokens, so that long
 * prompts cost more.  Unused credit decays within about ten seconds.  No retry
 * is allowed while more than half of the requests fail.  Requests that were
 * refused at once caused no load, and are exempt.
 *
 * A retry on an idle backend is allowed even without enough credit.  More
 * failures are needed to stop such retries than one backend can produce before
 * its breaker opens.  No I/O is done here.
 */
#ifndef DROVER_SCHEDULE_RETRY_H
#define DROVER_SCHEDULE_RETRY_H

#include <stdbool.h>
#include <stdint.h>

#define RETRY_MEMORY_MS		10000
#define RETRY_SHARE		0.1
#define RETRY_EVERY_MS		2000
#define RETRY_FAILURES_MIN	4	/* minimum failures to stop retries */
#define RETRY_IDLE_FAILURES_MIN	16

struct retry {
	float	credit;		/* in tokens; never negative */
	float	mean;		/* mean tokens per request */
	float	good, bad;	/* decaying counts of outcomes */
	int64_t	at_ms;
	bool	seen;
};

/* Add credit for a new request of the given size. */
void	retry_earn(struct retry *retry, unsigned int tokens, int64_t now_ms);
/* Record an outcome that reflects the health of the backends. */
void	retry_record(struct retry *retry, bool good, int64_t now_ms);
/* Return whether a retry is allowed, and charge it to the budget if so. */
bool	retry_spend(struct retry *retry, unsigned int tokens, bool idle,
	    int64_t now_ms);

#endif
