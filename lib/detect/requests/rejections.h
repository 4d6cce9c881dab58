/*
 * The part of tracker.h that groups failed requests by their model, endpoint
 * and error, and finds the groups that keep failing, however many other
 * requests succeed.
 */
#ifndef DROVER_DETECT_REJECTIONS_H
#define DROVER_DETECT_REJECTIONS_H

#include "detect/requests/failure_set.h"

#define REJECTION_GROUPS	32

struct rejection_group {
	uint64_t		key;
	char			subject[MODEL_NAME_BYTES];
	char			device[MODEL_NAME_BYTES];
	struct failure_set	set;
	struct failure_sample	last;
	/* Successes of this kind in all, and since the last failure. */
	uint64_t		successes, streak;
	bool			is_refusal, is_logged;
	bool			reported;
	/* The finding has ended for lack of requests. */
	bool			is_quiet;
};

struct rejections {
	size_t			count;
	struct rejection_group	groups[REJECTION_GROUPS];
};

/* Count a request.  "subject" names its model, or else its backend. */
void	rejections_record_success(struct rejections *rejections,
	    const char *subject, const struct request_record *request);
void	rejections_record_failure(struct rejections *rejections,
	    const char *subject, const struct request_record *request,
	    int64_t now_ms);
/* Write the device under which requests.rejected reports this failure. */
void	rejections_name_device(char device[MODEL_NAME_BYTES],
	    const char *subject, const struct request_record *request);
/* Add a requests.rejected finding for the worst group of each device. */
void	rejections_report(struct rejections *rejections,
	    struct finding_list *list, int64_t now_ms);

#endif
