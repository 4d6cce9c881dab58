/*
 * Resolves the addresses of a local backend.
 *
 * An unresponsive name server blocks the main thread.  If that happened for
 * every backend at every poll, the parent would consider the router hung.
 * Results are therefore cached, names of backends that the core cannot reach
 * are not resolved, and lookups pause after a slow one.
 */
#ifndef DROVER_ROUTER_UPSTREAM_RESOLVE_H
#define DROVER_ROUTER_UPSTREAM_RESOLVE_H

#include <stdbool.h>
#include <stdint.h>

#include "router/engine/dispatch.h"

/*
 * Fill in upstream->addresses.  "reached" says whether the core can reach the
 * backend.  No lookup is made before the time in *names_ms, which a slow lookup
 * advances.
 */
void	resolve_upstream(struct dispatch *dispatch, struct upstream *upstream,
	    bool reached, int64_t *names_ms);

#endif
