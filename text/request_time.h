/* Derives times from a row of the request table. */
#ifndef DROVER_TEXT_REQUEST_TIME_H
#define DROVER_TEXT_REQUEST_TIME_H

#include <math.h>
#include <stdint.h>

#include <drover/rows.h>

#include "lib/util.h"

/* A row can be untrusted, and its duration must not overflow in ns. */
#define REQUEST_DURATION_MS_MAX	1e12

/* Return the UNIX time at which a request ended, or was last seen running. */
static inline int64_t
request_end_ns(const struct drover_request_row *row)
{
	int64_t duration_ns = (int64_t)(fmin(fmax(row->duration, 0),
	    REQUEST_DURATION_MS_MAX) * NS_PER_MS);

	return MIN(row->started, INT64_MAX - duration_ns) + duration_ns;
}

#endif
