/*
 * Finds the requests that keep failing; see drover-requests-failing(7).  Each
 * source of requests has its own tracker.  Does no I/O, and is not thread-safe.
 */
#ifndef DROVER_DETECT_REQUESTS_TRACKER_H
#define DROVER_DETECT_REQUESTS_TRACKER_H

#include "detect/requests/outages.h"
#include "detect/requests/rejections.h"
#include "detect/requests/streaks.h"

/* Must be zeroed before first use. */
struct request_tracker {
	struct outages		outages;
	struct rejections	rejections;
	struct streaks		streaks;
	bool			has_unknown_models;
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
 * Append the findings that have recently ended without a success, and the rows
 * of streaks.h that are not faults.  Call this last, so that they displace no
 * current finding from a full list.
 */
void	tracker_report_untested(const struct request_tracker *tracker,
	    struct finding_list *list, int64_t now_ms);
/*
 * Note that a backend may work again, although no request has proved it.  Its
 * streaks of failures then end soon, unless another request fails.
 */
void	tracker_doubt_streaks(struct request_tracker *tracker,
	    const char *backend, int64_t now_ms);
/* Free the tracker's memory, and reset it. */
void	tracker_clear(struct request_tracker *tracker);

#endif
