/* Maps requests to the handlers in tables/resources.def and acts.def. */
#ifndef DROVER_API_ROUTE_H
#define DROVER_API_ROUTE_H

#include <stddef.h>
#include <stdint.h>

#include "core/api/request.h"
#include "rules/reply.h"

/* Which node serves a request; see tables/resources.def. */
enum api_scope {
	API_SCOPE_NODE, /* the receiving node; only for its own clients */
	API_SCOPE_ANY, /* the receiving node; also for forwarded requests */
	API_SCOPE_MEMBER,	/* any node with the shared state */
	API_SCOPE_LEADER
};

#define ROUTE_NAME_BYTES	256
#define ROUTE_ALLOW_BYTES	64

struct api_exchange;

/* How an action's target is given; see acts.def. */
enum route_target { ROUTE_TARGET_BODY, ROUTE_TARGET_PATH, ROUTE_TARGET_ID };

struct route {
	enum request_method	 method;
	const char		*pattern;
	void			(*handle)(struct api_exchange *exchange);
	enum role		 role;		/* minimum role */
	enum api_scope		 scope;
	/* Accepted parameters, as "name=VALUE name=VALUE". */
	const char		*query;
	const char		*help;
	uint16_t		 entry;		/* see route_entry() */
	enum route_target	 target;
};

struct route_match {
	const struct route	*route;
	char			 name[ROUTE_NAME_BYTES]; /* value of ":name" */
	/* The allowed methods, for REPLY_NO_METHOD. */
	char			 allow[ROUTE_ALLOW_BYTES];
};

/*
 * Find the route of a request.  Returns REPLY_OK, REPLY_NO_RESOURCE,
 * REPLY_NO_METHOD, REPLY_BAD_FIELD for an invalid name, or REPLY_UNKNOWN_FIELD
 * for an invalid query. *detail is set to a static string.
 */
enum reply route_find(const struct api_request *request,
	    struct route_match *match, const char **detail);
/* Get a query parameter.  Returns -ENOENT if it is absent. */
int	route_query(const struct api_request *request, const char *name,
	    char *value, size_t size);
/* Likewise, but keep "value" if it is absent.  Returns false if invalid. */
bool	route_query_optional(const struct api_request *request,
	    const char *name, char *value, size_t size);
/*
 * Get a numeric query parameter between minimum and maximum, or the default
 * "usual" if it is absent.  Returns 0 or -EINVAL.
 */
int	route_query_number(const struct api_request *request, const char *name,
	    unsigned long long minimum, unsigned long long maximum,
	    unsigned long long usual, unsigned long long *number);

/* Return the kind of log entry that the route appends, or 0 if it has none. */
uint16_t route_entry(const struct route *route);
/* Return route i, or NULL past the end. */
const struct route *route_at(size_t i);

#endif
