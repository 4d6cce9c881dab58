/*
 * A roster lists the Raft members and their addresses, as reported by one of
 * them:
 *
 *	{"index":31,"leader":"n1","members":[{"name":"n1","number":5,
 *	    "address":"192.0.2.1:7433","key":"6b86b2..."}]}
 *
 * Older releases send no keys, and the roster of a node that has just joined
 * has no numbers.  NULL is treated as an empty roster.
 */
#ifndef DROVER_CLUSTER_ROSTER_H
#define DROVER_CLUSTER_ROSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "tls/identity.h"

/* Parse a roster.  Returns NULL if it is invalid or has no members. */
json_t	*roster_read(const char *text);
size_t	 roster_count(const json_t *roster);
int64_t	 roster_index(const json_t *roster);
/* Return the leader's name, or "" if there is none. */
const char *roster_leader(const json_t *roster);
/* Return a member's address, or NULL if it is not a member. */
const char *roster_address(const json_t *roster, const char *name);
/*
 * Return true if the node is a member.  If by_key is set, the roster must also
 * list its key.
 */
bool	 roster_has(const json_t *roster, const struct identity *identity,
	    bool by_key);
/* Check that both rosters have the same members, ignoring their addresses. */
bool	 roster_agrees(const json_t *a, const json_t *b);

#endif
