/* Requests that the router itself sends to a backend. */
#ifndef DROVER_ROUTER_UPSTREAM_SUBREQUEST_H
#define DROVER_ROUTER_UPSTREAM_SUBREQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "config/key_file.h"
#include "router/catalog/catalog.h"

struct json_t;
struct request;
struct upstream;
struct worker;

/*
 * Send a subrequest to a backend, through its node's router if it is remote.
 * done() is called once, with "error" set to 0 or a negative errno; the
 * response is valid only during that call.  The optional head() receives the
 * status and content type.  If part() is set, it receives the body
 * incrementally and done() gets none.  subrequest_stop() cancels all callbacks,
 * and may be called from within them.  The backend's key is masked in the body
 * of an error that done() receives.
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
	/* If set, the request body is streamed; see subrequest_part(). */
	void	(*more)(void *context);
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
	/* If not NULL, this router is the destination, instead of "target". */
	const struct upstream	*peer;
};
struct subrequest;
struct subrequest *subrequest_start(struct worker *worker,
	    const struct subrequest_options *query, uint64_t timeout_ms,
	    const struct subrequest_events *events);
/* Likewise, with a JSON body, which is consumed and may be NULL. */
struct subrequest *subrequest_json(struct worker *worker,
	    struct subrequest_options query, struct json_t *body,
	    uint64_t timeout_ms, const struct subrequest_events *events);
/*
 * After the first call of more(), send part of the body and restart the
 * timeout.  Returns false if the next part should wait for another call.
 */
bool	subrequest_part(struct subrequest *subrequest, const char *bytes,
	    size_t length);
/* Pause or resume reading the response. */
void	subrequest_pause(struct subrequest *subrequest, bool paused);
void	subrequest_stop(struct subrequest *subrequest);
/* Copy the key that this router sends to a backend, or "" if it sends none. */
void	subrequest_get_key(struct worker *worker,
	    const struct backend_ref *target, char key[KEY_FILE_BYTES]);

/*
 * Sends subrequests to several backends in parallel, for model lists and for
 * operations on all replicas of a model.
 */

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
