/*
 * Combine related faults into groups; see docs/dev/healing.md 3.8.  Groups are
 * derived from the state and never stored, so every member finds the same ones.
 * rules_apply() must not depend on them, because releases may group faults
 * differently.
 */
#ifndef DROVER_RULES_FAULT_GROUP_H
#define DROVER_RULES_FAULT_GROUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/cluster_state.h"

/* The part that a class plays in an incident, from effects to root causes. */
enum fault_family {
	FAULT_FAMILY_EFFECT,	/* may follow from capacity lost elsewhere */
	FAULT_FAMILY_SERVER,	/* a model server is out of service */
	FAULT_FAMILY_OTHER,
	FAULT_FAMILY_ABSENCE	/* a node is down or isolated */
};

struct fault_group {
	int64_t			  id;	/* the lowest ID of a member */
	/* At least two faults, sorted by ID.  Some may have ended. */
	const struct row_fault	**members;
	size_t			  count;
};

struct fault_groups {
	struct fault_group	 *list;		/* sorted by ID */
	size_t			  count;
	/* The remaining fields are private. */
	const struct row_fault	**members;
	struct fault_group_entry *entries;
	size_t			  entry_count;
};

enum fault_family fault_group_family(int64_t class);
/*
 * Find all groups.  They point into the state, and are valid until it changes.
 * Returns 0, or -ENOMEM with no groups.  Either way, call fault_groups_free().
 */
int	fault_groups_build(struct fault_groups *groups,
	    const struct cluster_state *state);
/* Return the group that contains the fault with this ID, or NULL. */
const struct fault_group *fault_groups_find(const struct fault_groups *groups,
	    int64_t fault);
void	fault_groups_free(struct fault_groups *groups);

#endif
