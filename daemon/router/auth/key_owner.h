/*
 * Chooses the router that owns a key's limits; see docs/dev/limits.md.  Routers
 * with the same node table choose the same owner.  Does no I/O.
 */
#ifndef DROVER_ROUTER_AUTH_KEY_OWNER_H
#define DROVER_ROUTER_AUTH_KEY_OWNER_H

#include <stddef.h>

#define KEY_OWNERS_MAX	16

struct drover_node_row;

struct key_owner {
	char	node[64];
	char	address[64];	/* for peers */
};

struct key_owners {
	struct key_owner	list[KEY_OWNERS_MAX];
	size_t			count;
};

/*
 * List the possible owners.  There are none for a single router, or on the
 * minority side of a partition.
 */
void	key_owner_list(struct key_owners *owners,
	    const struct drover_node_row *nodes, size_t count);
/* Return the index of a key's owner in a list that is not empty. */
size_t	key_owner_find(const struct key_owners *owners, const char *key);

#endif
