/* Decides which requests and responses are cacheable.  Does no I/O. */
#ifndef DROVER_ROUTER_CACHE_POLICY_H
#define DROVER_ROUTER_CACHE_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "router/protocol/json_index.h"

/* The cache directives of a request (RFC 9111, 5.2.1). */
struct cache_control {
	bool	no_store;
	int64_t	age_ms;		/* maximum age; 0 forbids a cached response */
};
#define CACHE_CONTROL_NONE	{ false, INT64_MAX }

/* Add the value of one Cache-Control header. */
void	cache_control_add(struct cache_control *control, const char *value);

/*
 * Check whether a generation request is deterministic, because it sets a seed
 * or a temperature of 0.  The path determines where those fields are.
 */
bool	cache_request_is_deterministic(const char *path,
	    const struct json_index *body);
/* Check that a non-streaming response is complete and reports no error. */
bool	cache_response_is_complete(struct json_part body);

#endif
