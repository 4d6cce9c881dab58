/*
 * Count the client requests that fail after a plan has acted, using the routers
 * of all nodes.  A request that succeeds on a retry does not count as failed.
 */
#ifndef DROVER_CORE_CLIENT_VIEW_H
#define DROVER_CORE_CLIENT_VIEW_H

#include "core/heal/healer.h"

/*
 * Sum the routers' counters for the models that a plan affects.  The sums are
 * zero if client requests say nothing about the plan's success.  Call from the
 * core's loop.
 */
struct verify_clients client_view_count(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);

#endif
