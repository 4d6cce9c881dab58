/*
 * Selects the rows for a node's GET /metrics: its own, and those that belong
 * to no node.  A node that is down cannot report, so the leader adds that
 * node's state, faults and plans, but none of its stale measurements.
 */
#ifndef DROVER_ROUTER_HANDLERS_METRICS_SCOPE_H
#define DROVER_ROUTER_HANDLERS_METRICS_SCOPE_H

#include <stddef.h>

#include "router/engine/router.h"
#include "text/openmetrics.h"

struct scope {
	const char	*node;		/* the local node */
	char		(*down)[ROUTER_NODE_BYTES];
	size_t		 down_count;	/* 0 unless this node is the leader */
};

/*
 * Both return 0 or -ENOMEM.  On success, the caller frees scope->down or
 * table->rows.
 */
int	scope_find(struct scope *scope, const char *node,
	    const struct drover_snapshot *snapshot);
int	scope_rows(const struct scope *scope,
	    const struct drover_snapshot *snapshot,
	    struct openmetrics_table *table);

#endif
