/*
 * Order the drains of several nodes, one zone at a time.  The first zone
 * starts at once, and each of the others waits until no other zone is being
 * drained.  A node without a zone counts as a zone of its own.  These
 * functions read only the state and do no I/O.
 */
#ifndef DROVER_RULES_DRAINS_H
#define DROVER_RULES_DRAINS_H

#include <stdbool.h>
#include <stddef.h>

#include "rules/cluster_state.h"
#include "rules/entry.h"

/*
 * Return whether the node is draining or drained.  A node that is waiting for
 * its turn still serves requests.
 */
bool	drain_takes(const struct row_node *node);
/* Return whether two nodes are in the same failure zone. */
bool	drain_is_of_zone(const struct row_node *node,
	    const struct row_node *other);
/* Return whether a node in another zone is draining and is not down. */
bool	drain_must_wait(const struct cluster_state *state,
	    const struct row_node *node);
/*
 * Return the longest-waiting node whose drain can start, or NULL.  If "behind"
 * is not NULL, skip that node and all that have waited longer.
 */
const struct row_node *drains_first(const struct cluster_state *state,
	    const struct row_node *behind);
/*
 * Collect the names of the nodes waiting to drain in the same zone as "first",
 * at most "capacity" of them.  Returns the count, or 0 if "first" is NULL.  The
 * names point into the state.
 */
size_t	drains_next(const struct cluster_state *state,
	    const struct row_node *first, const char **names, size_t capacity);
/*
 * Return the model whose last replica the entry would remove by starting a
 * waiting drain without confirmation, or NULL.  The rule for node.drain checks
 * only nodes that have no drain yet, so the leader must not propose the entry.
 */
const char *drain_unchecked_last_copy(const struct cluster_state *state,
	    const struct entry *entry);

#endif
