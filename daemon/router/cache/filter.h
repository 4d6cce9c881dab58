/*
 * Connects requests to the cache (store.h) on routes that enable it.  A
 * request is either served from the cache, or its response is recorded and
 * stored if it turns out to be complete.
 */
#ifndef DROVER_ROUTER_CACHE_FILTER_H
#define DROVER_ROUTER_CACHE_FILTER_H

#include <stdbool.h>
#include <stddef.h>

struct core_image;
struct request;
struct request_fields;
struct router;

/*
 * Called on the main thread after a change of router->config or of the core's
 * tables.
 */
void	cached_configure(struct router *router);
void	cached_take_models(struct router *router,
	    const struct core_image *image);

/*
 * Serve a request from the cache, once the caller is known to be allowed the
 * model.  Returns true on a hit; the request may then have been freed.  A
 * second call for the same request does nothing.
 */
bool	cached_answer(struct request *request,
	    const struct request_fields *fields);

/* Creates the cache. */
extern const struct router_module cache_module;

#endif
