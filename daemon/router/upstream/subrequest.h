/* Requests that the router itself sends to a backend. */
#ifndef DROVER_ROUTER_UPSTREAM_SUBREQUEST_H
#define DROVER_ROUTER_UPSTREAM_SUBREQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "router/catalog/target.h"

struct json_t;
struct request;
struct worker;

/*
 * Send a subrequest to a backend, through its node's router if it is remote.
 * done() is called once, with "error" set to 0 or a negative errno; the
 * response is valid only during that call.  The optional head() receives the
 * status and content type.  If part() is set, it receives the body
 * incrementally and done() gets none.  subrequest_stop() cancels all callbacks,
 * and may be called from within them.
 */
struct subrequest_response {
	int		 error;
	int		 status;
	const char	*type;
	const char	*body;		/* NUL-terminated */
	size_t		 body_bytes;
};
struct subrequest_events {
	void	(*done)(void *context,
	    const struct subrequest_response *response);
	void	(*head)(void *context, int status, const char *type);
	void	(*part)(void *context, const char *bytes, size_t length);
	void	*context;
};
struct subrequest_options {
	struct backend_ref	 target;
	unsigned int		 kind;		/* for the sender's use */
	const char		*method;
	const char		*path;
	const char		*body;
	size_t			 length;
	/* The client request on whose behalf models are managed, or NULL. */
	const struct request	*request;
};
struct subrequest;
struct subrequest *subrequest_start(struct worker *worker,
	    const struct subrequest_options *query, uint64_t timeout_ms,
	    const struct subrequest_events *events);
/* Likewise, with a JSON body, which is consumed and may be NULL. */
struct subrequest *subrequest_json(struct worker *worker,
	    struct subrequest_options query, struct json_t *body,
	    uint64_t timeout_ms, const struct subrequest_events *events);
void	subrequest_stop(struct subrequest *subrequest);

#endif
