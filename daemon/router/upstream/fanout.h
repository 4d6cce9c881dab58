/*
 * Sends subrequests to several backends in parallel, for model lists and for
 * operations on all replicas of a model.
 */
#ifndef DROVER_ROUTER_UPSTREAM_FANOUT_H
#define DROVER_ROUTER_UPSTREAM_FANOUT_H

#include <stddef.h>
#include <stdint.h>

#include "router/upstream/subrequest.h"

/* The result of one subrequest.  The body is NULL without a response. */
struct fanout_response {
	struct backend_ref	 target;
	unsigned int		 kind;
	int			 error;
	int			 status;
	char			*body;		/* NUL-terminated */
	size_t			 body_bytes;
};

struct fanout;

/*
 * Start the subrequests.  done() is called once, from the loop, when all
 * backends have responded or timeout_ms has passed.  The responses are in
 * request order and are valid only during the call.  Returns NULL if out of
 * memory or if the count is 0.
 */
struct fanout *fanout_start(struct worker *worker,
	    const struct subrequest_options *queries, size_t count,
	    uint64_t timeout_ms, void (*done)(void *context,
	    const struct fanout_response *responses, size_t count),
	    void *context);
/* Cancel all subrequests, without calling done(). */
void	fanout_stop(struct fanout *fanout);

#endif
