#include "core/state/shared.h"
#include "lib/str.h"

#include <string.h>

void
replicas_note(struct replicas *replicas, int64_t index, const char *chain)
{
	struct replica_point *last = &replicas->retained[
	    (replicas->next + REPLICAS_KEPT - 1) % REPLICAS_KEPT];

	if (last->index == index)
		return;
	last = &replicas->retained[replicas->next++ % REPLICAS_KEPT];
	last->index = index;
	str_clip(last->chain, sizeof(last->chain), chain);
}

/*
 * Find or allocate the member's slot.  If all are in use, reuse the one that is
 * furthest behind, which belongs to a former member.
 */
static struct replica_state *
get_member(struct replicas *replicas, const char *node)
{
	struct replica_state *member, *spare = replicas->members;

	for (size_t i = 0; i < REPLICAS_MEMBERS_MAX; i++) {
		member = &replicas->members[i];
		if (strcmp(member->node, node) == 0)
			return member;
		if (member->node[0] == '\0' || member->index < spare->index)
			spare = member;
	}
	memset(spare, 0, sizeof(*spare));
	str_set(spare->node, sizeof(spare->node), node);
	return spare;
}

/* Return this node's hash at a log index, or NULL if it is not kept. */
static const struct replica_point *
find_point(const struct replicas *replicas, int64_t index)
{
	size_t i;

	for (i = 0; index > 0 && i < REPLICAS_KEPT; i++)
		if (replicas->retained[i].index == index)
			return &replicas->retained[i];
	return NULL;
}

bool
replicas_differ(struct replicas *replicas, const char *node, int64_t index,
    const char *chain)
{
	struct replica_state *member = get_member(replicas, node);
	const struct replica_point *here;

	/* The member has restarted with an empty state. */
	if (index < member->index)
		member->odd = 0;
	here = index == member->index ? NULL : find_point(replicas, index);
	if (here != NULL)
		member->odd = strcmp(here->chain, chain) == 0 ? 0 :
		    member->odd + 1;
	member->index = index;
	return member->odd >= REPLICAS_ODD;
}
