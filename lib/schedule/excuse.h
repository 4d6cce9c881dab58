/*
 * Keep the failures that requests provoke on a working server from shutting out
 * its other clients.  A cut stream or a bare status 500 does not show who is at
 * fault, so the evidence is what the server does for others.  No I/O is done
 * here.
 *
 * A series of failures is excused, and counts against nothing, once the server
 * has completed a valid response to a client or a canary since the series
 * began.  That does not apply if three callers are affected, or if another
 * healthy replica has yet to try such a request.
 *
 * Before there is any evidence, the breaker may open.  If no healthy replica is
 * left, it then stops only the requests that resemble those that have failed.
 */
#ifndef DROVER_SCHEDULE_EXCUSE_H
#define DROVER_SCHEDULE_EXCUSE_H

#include <stdbool.h>
#include <stdint.h>

#include "schedule/schedule.h"

/* A series ends after this pause, and a valid response counts for as long. */
#define EXCUSE_MS	90000
#define EXCUSE_SOURCES	8
#define EXCUSE_CALLERS	3

/* A series of failures of requests that have reached the server. */
struct excuse {
	int64_t		first_ms, last_ms;
	/* When a valid response last ended.  An unfinished one may be cut. */
	int64_t		completed_ms;
	/* Hashes of the caller and shape of the latest failed requests. */
	uint64_t	sources[EXCUSE_SOURCES];
	uint64_t	callers[EXCUSE_CALLERS];
	/* source_count includes overwritten ones, and is 0 without a series. */
	uint32_t	source_count, caller_count;
};

struct sched_route;

/* Record a failure of the request on the route.  Returns true if excused. */
bool	excuse_failure(struct sched_route *route, const struct ticket *ticket,
	    int64_t now_ms);
/* End the series, because the server was unreachable or has been replaced. */
void	excuse_forget(struct sched_route *route);
/* Return whether the request may be sent although the breaker is open. */
bool	excuse_passes_breaker(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);

#endif
