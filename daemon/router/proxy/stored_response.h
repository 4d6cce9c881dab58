/*
 * Remembers which backend produced each recent response of the Responses API.
 * A server may store a response, and later requests for it must go there.  A
 * response is found only for the caller that created it.
 */
#ifndef DROVER_ROUTER_PROXY_STORED_RESPONSE_H
#define DROVER_ROUTER_PROXY_STORED_RESPONSE_H

#include <stdbool.h>
#include <stddef.h>

struct forward;
struct request;

/* Record the backend, if the first bytes of its response contain an ID. */
void	stored_response_record(const struct forward *forward, const char *bytes,
	    size_t length);
/* Check whether this model generated the request's previous_response_id. */
bool	stored_response_continues(const struct request *request,
	    const char *model);
/* Pin the request's ticket to the backend that has its previous_response_id. */
void	stored_response_pin(struct request *request);
/* Forward a request for the response with this ID, or respond with 404. */
void	stored_response_forward(struct request *request, const char *id,
	    size_t length);

#endif
