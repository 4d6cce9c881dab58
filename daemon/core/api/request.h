/*
 * Parses management API requests on top of http/request.h.  Chunked bodies are
 * not supported, and the target must be a path.  Does no I/O.
 */
#ifndef DROVER_API_REQUEST_H
#define DROVER_API_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <netinet/in.h>

#include "api/limits.h"
#include "http/request.h"
#include "rules/reply.h"

enum request_method {
	REQUEST_GET,
	REQUEST_HEAD,
	REQUEST_POST,
	REQUEST_PUT,
	REQUEST_DELETE
};

struct api_request {
	enum request_method	 method;
	char			 path[API_REQUEST_LINE_BYTES_MAX];
	const char		*query;		/* points into path, or "" */
	char			*body;		/* freed by the caller */
	size_t			 body_bytes;
	char			 token[API_TOKEN_BYTES_MAX]; /* "" if none */
	/* Value of the Drover-From header. */
	char			 from[INET6_ADDRSTRLEN];
	bool			 json;		/* the body is JSON */
	/* Set by "Drover-Names: known", which makes unknown names an error. */
	bool			 known_names;
	struct http_framing	 framing;
};

/* The reply code and detail of a refusal. */
struct request_refusal {
	enum reply	 reply;
	const char	*detail;	/* static string, or "" */
};

extern const struct head_limits request_head_limits;
/* Convert an HTTP parser error to an API refusal.  Always returns -1. */
int	request_refuse(struct request_refusal *refusal,
	    const struct http_refusal *http);
/*
 * Parse a complete head, as found by head_scan().  Sets body_bytes and leaves
 * body NULL.  Returns 0, or -1 with refusal set.
 */
int	request_read(struct api_request *request, const char *head,
	    size_t length, struct request_refusal *refusal);

/* Set path and query.  Returns 0, or -EINVAL with a static reason in *why. */
int	request_set_target(struct api_request *request, const char *target,
	    size_t length, const char **why);

/* Set the method from its name.  Returns 0 or -EINVAL. */
int	request_set_method(struct api_request *request, const char *name);
const char *request_method_name(enum request_method method);

#endif
