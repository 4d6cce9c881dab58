/*
 * Looks up a request in the endpoint table (endpoints.def).  In a path pattern,
 * ":name" matches any one segment.  A "*" matches any text, and only literal
 * text may follow it.  The first matching row is used.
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
		ACCESS_TOKEN,	/* authenticated by the core */
		ACCESS_KEY,
		ACCESS_MODELS,	/* needs a key that may manage models */
		/* Like ACCESS_MODELS, but the handler also runs for peers. */
		ACCESS_NODE,
		ACCESS_MEMBER	/* peers only */
	}		 access;
	/* NULL for inference, which runs through the remaining phases. */
	void		(*handler)(struct request *request);
	const char	*help;
	enum request_kind kind;
	/* The canonical path if "path" is an alias, or else NULL. */
	const char	*canonical;
};

/* Enough for "GET, HEAD, POST, PUT, DELETE". */
#define ENDPOINT_METHODS_BYTES	32

/*
 * Find an endpoint.  If there is none, return NULL, and list in "others" any
 * methods that the path does support.
 */
const struct endpoint *endpoint_find(const struct endpoint *endpoints,
	    const char *method, const char *path,
	    char others[ENDPOINT_METHODS_BYTES]);
/* Check whether this is a catch-all row, which matches unlisted paths. */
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
