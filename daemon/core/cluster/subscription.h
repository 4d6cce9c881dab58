/*
 * Subscriptions to the cluster view.  Members send the view to the nodes that
 * ask for it, and a node without the log chooses the member to ask.  cluster.h
 * declares the functions that the rest of the core calls.
 */
#ifndef DROVER_CORE_SUBSCRIPTION_H
#define DROVER_CORE_SUBSCRIPTION_H

#include "core/cluster/cluster.h"

/* Return true if a member supplies the view, because we have no log. */
static inline bool
uses_remote_view(const struct cluster *cluster)
{
	return cluster_is_joined(cluster) && cluster_shared(cluster) == NULL;
}

/* Check for a node of RELEASE_PREVIOUS; see struct report. */
static inline bool
needs_narrow_rows(const struct peers_node *node)
{
	return node->linked && node->about.level <= FEATURE_PREVIOUS;
}

static inline bool
has_narrow_peer(const struct cluster *cluster)
{
	const struct peers_node *node;

	PEERS_EACH(node, &cluster->peers)
		if (needs_narrow_rows(node))
			return true;
	return false;
}

#endif
