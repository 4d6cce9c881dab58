/*
 * A polling round: the order of the requests to a backend, and the state that
 * results from the responses.  backend.c decides when a round starts.  The
 * round has ended when the endpoint of the watch is NULL.
 */
#ifndef DROVER_COLLECT_BACKEND_ROUND_H
#define DROVER_COLLECT_BACKEND_ROUND_H

#include "collect/backend_watch.h"

/*
 * Start a round that polls only the given endpoint or, if it is NULL, every
 * endpoint that is due.
 */
void	backend_round_begin(struct backend_watch *watch,
	    const struct backend_endpoint *endpoint);
/* Return the endpoint to poll next on an idle server, or NULL if none. */
const struct backend_endpoint *backend_round_at_rest(
	    struct backend_watch *watch);
/* Handle the result of the pending request. */
void	backend_round_handle(struct backend_watch *watch,
	    const struct http_result *result);
/* The "late" callback of struct http_events; context is the watch. */
void	backend_round_late(void *context);

#endif
