/*
 * Looks up a request in the endpoint table (endpoints.def).  In a path pattern,
 * ":name" matches any one segment and a final "*" matches the rest of the
 * path.  The first matching row is used.
 */
#ifndef DROVER_ROUTER_ENGINE_ENDPOINT_H
#define DROVER_ROUTER_ENGINE_ENDPOINT_H

#include <stddef.h>

#include "router/engine/request.h"

struct endpoint {
	const char	*method;
	const char	*path;
	enum dialect	 dialect;
	enum {
		ACCESS_OPEN,	/* no authentication */
		ACCESS_TOKEN,	/* the core authenticates */
		ACCESS_KEY,
		ACCESS_MODELS,	/* a key must allow model management */
		ACCESS_NODE,	/* likewise, and peers run the handler */
		ACCESS_MEMBER	/* peers only */
	}		 access;
	/* NULL for inference, which runs through the remaining phases. */
	void		(*handler)(struct request *request);
	const char	*help;
	enum request_kind kind;
	/* The path to use in place of an alias, or NULL. */
	const char	*canonical;
};

/* "GET, HEAD, POST, PUT, DELETE" */
#define ENDPOINT_METHODS_BYTES	32

/*
 * Find an endpoint.  If there is none, return NULL and list the methods that
 * the path does support, if any, in others.
 */
const struct endpoint *endpoint_find(const struct endpoint *endpoints,
	    const char *method, const char *path,
	    char others[ENDPOINT_METHODS_BYTES]);
/* Check for a row that matches every path that no other row lists. */
bool	endpoint_is_default(const struct endpoint *endpoint);
/* Return the error format for a path that has no endpoint. */
enum dialect endpoint_dialect(const char *path);
/*
 * Return the part of the path that matches the i-th ":name" or "*", and store
 * its length.  Returns "" if there is none.
 */
const char *endpoint_part(const struct request *request, unsigned int i,
	    size_t *length);

#endif
