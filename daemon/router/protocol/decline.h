/*
 * Recognize the errors with which a healthy server declines a request that
 * another replica might accept.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_DECLINE_H
#define DROVER_ROUTER_PROTOCOL_DECLINE_H

#include "schedule/schedule.h"

/*
 * Classify an error response.  Stores the missing capability, or the largest
 * number of tokens that the message mentions, in *demanded.
 */
enum ticket_declined decline_parse(int status, const char *body, size_t length,
	    uint32_t *demanded);
/* Return the delay in a Retry-After header line in ms, or 0. */
int64_t	decline_retry_after_ms(const char *lines, size_t length);

#endif
