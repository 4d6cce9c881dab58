#include "router/auth/key_owner.h"

#include <stdbool.h>

#include <drover/rows.h>

#include "lib/hash.h"
#include "lib/str.h"

static bool
is_reachable(const struct drover_node_row *node)
{
	return node->here || (node->version[0] != '\0' &&
	    node->state != DROVER_NODE_STATE_SUSPECT &&
	    node->state != DROVER_NODE_STATE_DOWN &&
	    node->state != DROVER_NODE_STATE_AWAY &&
	    node->state != DROVER_NODE_STATE_ASLEEP);
}

void
key_owner_list(struct key_owners *owners, const struct drover_node_row *nodes,
    size_t count)
{
	size_t daemons = 0, voters = 0, reached = 0;
	struct key_owner *owner;

	owners->count = 0;
	for (size_t i = 0; i < count; i++) {
		const struct drover_node_row *node = &nodes[i];
		bool votes = node->role == DROVER_MEMBER_KIND_VOTER;

		if (node->agentless)
			continue;
		daemons++;
		voters += votes;
		if (!is_reachable(node))
			continue;
		reached += votes;
		if (node->router[0] == '\0' ||
		    node->role == DROVER_MEMBER_KIND_PLAIN ||
		    owners->count == KEY_OWNERS_MAX)
			continue;
		owner = &owners->list[owners->count++];
		str_set(owner->node, sizeof(owner->node), node->name);
		str_set(owner->address, sizeof(owner->address), node->router);
	}
	if (daemons < 2 || 2 * reached <= voters)
		owners->count = 0;
}

/* With rendezvous hashing, the loss of a node moves only that node's keys. */
size_t
key_owner_find(const struct key_owners *owners, const char *key)
{
	uint64_t seed = hash_string(HASH_START, key), highest = 0, rank;
	size_t found = 0;

	for (size_t i = 0; i < owners->count; i++) {
		rank = hash_mix(hash_string(seed, owners->list[i].node));
		if (rank > highest) {
			highest = rank;
			found = i;
		}
	}
	return found;
}
