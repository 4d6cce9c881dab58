/*
 * Connects requests to the cache (store.h) on routes that enable it.  A
 * request is either served from the cache, or its response is recorded and
 * stored if it turns out to be complete.
 */
#ifndef DROVER_ROUTER_CACHE_FILTER_H
#define DROVER_ROUTER_CACHE_FILTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/json_index.h"
#include "router/engine/request.h"

struct core_image;
struct router;

/*
 * Called on the main thread after a change of router->config or of the core's
 * tables.
 */
void	cache_configure(struct router *router);
void	cache_set_models(struct router *router, const struct core_image *image);

/* The handler of PHASE_CACHE.  It does nothing if it runs a second time. */
enum request_phase cache_respond(struct request *request);

/* Creates the cache. */
extern const struct router_module cache_module;

/* Decides which requests and responses are cacheable.  Does no I/O. */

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
