/*
 * Builds the dispatcher's input from the core's tables
 * (catalog/core_snapshot.h).  Internal to the routing table.
 */
#ifndef DROVER_ROUTER_ROUTING_BUILD_H
#define DROVER_ROUTER_ROUTING_BUILD_H

#include "router/routing_table.h"

/*
 * "upstreams" and "backends" are parallel arrays, with one entry per backend
 * row followed by one per remote cluster.  "nodes" has one entry per node row.
 */
struct built_table {
	struct upstream		*upstreams;
	struct router_node	*nodes;
	struct schedule_backend	*backends;
	size_t			 backend_count;
	struct schedule_model	*models;
	size_t			 model_count;
};

/* Returns 0 or -ENOMEM.  The result must be freed in either case. */
int	routing_build(struct table *table, const struct core_image *image,
	    struct built_table *built);
void	routing_build_free(struct built_table *built);
/*
 * Determine how much of a backend with a backend.stuck fault is hung.  Ollama
 * responds to probes while one of its runners hangs.  llama-server responds to
 * none while it evaluates a long prompt, and only its processes distinguish
 * that from a hang.
 */
enum schedule_hang routing_hang(const struct drover_fault_row *fault,
	    const struct drover_backend_row *backend);

#endif
