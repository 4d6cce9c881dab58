/*
 * Finds the requests that keep failing; see request_rules.def.  Each source of
 * requests has its own tracker.  Does no I/O, and is not thread-safe.
 */
#ifndef DROVER_DETECT_REQUESTS_TRACKER_H
#define DROVER_DETECT_REQUESTS_TRACKER_H

#include "detect/requests/evidence.h"
#include "shm/finding_table.h"

struct failure_series;

/* Must be zeroed before first use. */
struct request_tracker {
	struct request_evidence	 evidence;
	struct failure_series	*series;
	size_t			 count, capacity;
};

/* Count a request.  Returns true if it has failed as part of an outage. */
bool	tracker_record(struct request_tracker *tracker,
	    const struct request_record *request, int64_t now_ms);
/*
 * Append the requests.failing and requests.rejected findings.  "router" is the
 * node that has routed the requests, or NULL if they were not routed.
 */
void	tracker_report(struct request_tracker *tracker, const char *router,
	    struct finding_list *list, int64_t now_ms);
/*
 * Append the findings that have recently ended without a success.  Then append
 * a row of class FAULT_NONE for each client's failures that are not a finding.
 * The core shows those as notes, and checks whether a fault explains them; with
 * FINDING_TIMEOUTS and status 200, they are responses that were cut.  Call this
 * last, so that it displaces no current finding from a full list.
 */
void	tracker_report_untested(const struct request_tracker *tracker,
	    struct finding_list *list, int64_t now_ms);
/*
 * Note that a backend may work again, although no request has proved it.  Its
 * streaks of confirmed failures then end soon, unless another request fails.
 */
void	tracker_doubt_streaks(struct request_tracker *tracker,
	    const char *backend, int64_t now_ms);
/* End the failures of a caller whom another source has served since. */
void	tracker_overrule(struct request_tracker *tracker, const char *caller,
	    const char *endpoint, int64_t served_ms);
/* Free the tracker's memory, and reset it. */
void	tracker_clear(struct request_tracker *tracker);

#endif
