/* The core's view of the models that are spread over several nodes. */
#ifndef DROVER_CORE_GROUPS_H
#define DROVER_CORE_GROUPS_H

#include "core/module.h"

/*
 * While a worker's node is absent, its own fault reports the outage.  Mark the
 * state of the group's backend as unknown, so that it raises no second one.
 * Call this before the detectors run.
 */
void	groups_excuse_backends(const struct core_services *core);
/*
 * Return true if the failed worker is no node of the cluster, or if any
 * worker's node is absent or has only just returned.
 */
bool	groups_lack_node(const struct core_services *core, const char *backend,
	    const char *worker);
/* After the detectors, name the failed worker in a group's crash. */
void	groups_explain_crashes(const struct core_services *core);
/*
 * Probe this node's RPC server, if it has one, and add it to the backend rows.
 * Returns 0 or a negative errno.
 */
int	groups_add_row(const struct core_services *core);

#endif
