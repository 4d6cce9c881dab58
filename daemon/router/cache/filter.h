/*
 * Connects requests to the cache (store.h) on routes that enable it.  A
 * request is either served from the cache, or its response is recorded and
 * stored if it turns out to be complete.
 */
#ifndef DROVER_ROUTER_CACHE_FILTER_H
#define DROVER_ROUTER_CACHE_FILTER_H

#include <stdbool.h>
#include <stddef.h>

#include "router/engine/phase.h"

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

#endif
