/* The one rule for classifying the rows of the request table. */
#ifndef DROVER_TEXT_REQUEST_ENDING_H
#define DROVER_TEXT_REQUEST_ENDING_H

#include "text/request_routine.h"

enum request_ending {
	ENDING_PENDING,
	ENDING_SERVED,
	ENDING_CANCELLED,
	ENDING_REJECTED,	/* an error of the client */
	ENDING_FAILED,		/* an error, as the metrics count them */
	ENDING_UNKNOWN		/* neither an error nor a success */
};

/* Status 501 only means that the model lacks the requested endpoint. */
static inline bool
status_is_failure(int64_t status)
{
	return status >= 500 && status != 501;
}

/* A log's status proves nothing, so the state of a direct request decides. */
static inline enum request_ending
request_classify(const struct drover_request_row *row)
{
	switch (row->state) {
	case DROVER_REQUEST_STATE_WAITING:
	case DROVER_REQUEST_STATE_RUNNING:
		return ENDING_PENDING;
	case DROVER_REQUEST_STATE_CANCELLED:
		return ENDING_CANCELLED;
	case DROVER_REQUEST_STATE_FAILED:
		return ENDING_FAILED;
	case DROVER_REQUEST_STATE_REFUSED:
		return !request_is_direct(row) &&
		    status_is_failure(row->status) ? ENDING_FAILED :
		    ENDING_REJECTED;
	case DROVER_REQUEST_STATE_DONE:
		if (row->status < 400)
			return ENDING_SERVED;
		return status_is_failure(row->status) ? ENDING_FAILED :
		    ENDING_REJECTED;
	default:
		return ENDING_UNKNOWN;
	}
}

#endif
