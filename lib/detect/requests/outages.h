/*
 * The part of tracker.h that finds the models whose requests keep failing,
 * whatever the errors.
 */
#ifndef DROVER_DETECT_OUTAGES_H
#define DROVER_DETECT_OUTAGES_H

#include "detect/requests/failure_set.h"

struct outage_model;

struct outages {
	struct outage_model	*models;
	size_t			 count, capacity;
};

enum outage_effect {
	OUTAGE_NONE,		/* the service has not failed the request */
	OUTAGE_SUSPECTED,
	OUTAGE_REPORTED		/* the failure belongs to a finding */
};

/* Count a request.  "subject" names its model, or else its backend. */
enum outage_effect outages_record(struct outages *outages, const char *subject,
	    const struct request_record *request, int64_t now_ms);
/* See tracker_doubt_streaks(). */
void	outages_doubt_streaks(struct outages *outages, const char *backend,
	    int64_t now_ms);
/* Add a requests.failing finding for each such model. */
void	outages_report(struct outages *outages, const char *router,
	    struct finding_list *list, int64_t now_ms);
/* Then list the findings that have recently ended without a success. */
void	outages_report_untested(const struct outages *outages,
	    struct finding_list *list, int64_t now_ms);

#endif
