/*
 * Estimates when a server began to work on a request.  The router knows only
 * when it sent the request, which may then have waited in the server's queue.
 */
#ifndef DROVER_CORE_RUN_TIME_H
#define DROVER_CORE_RUN_TIME_H

#include <math.h>
#include <stdbool.h>

#include <drover/rows.h>

#include "lib/util.h"
#include "text/request_time.h"

/* Check whether a backend has the request, which may still wait there. */
static inline bool
run_time_is_sent(const struct drover_request_row *request)
{
	return request->state == DROVER_REQUEST_STATE_RUNNING ||
	    (request->state == DROVER_REQUEST_STATE_WAITING &&
	    request->given != 0);
}

/* Return when the request was sent, which a finished one no longer records. */
static inline int64_t
run_time_sent_ns(const struct drover_request_row *request)
{
	return request->given != 0 ? request->given : request->started +
	    (int64_t)(fmax(request->wait, 0) * NS_PER_MS);
}

/*
 * Return how long the request may have waited in the server for "other", a
 * request on the same backend, to free a slot.
 */
static inline double
run_time_wait_ms(const struct drover_request_row *request,
    const struct drover_request_row *other)
{
	int64_t sent_ns = run_time_sent_ns(request);
	int64_t until_ns = request_end_ns(other);

	if (other == request || other->state != DROVER_REQUEST_STATE_DONE ||
	    run_time_sent_ns(other) > sent_ns)
		return 0;
	if (request->ttft > 0)
		until_ns = MIN(until_ns,
		    request->started + (int64_t)(request->ttft * NS_PER_MS));
	return fmax((double)(until_ns - sent_ns) / NS_PER_MS, 0);
}

#endif
