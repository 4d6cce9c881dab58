/*
 * The expiry of keys, tokens and invitations; see apply.md 6.  Cluster time
 * stops while the cluster is down, and the wall clock can be set back, so a
 * credential is valid only while neither has reached its deadline.
 */
#ifndef DROVER_RULES_EXPIRY_H
#define DROVER_RULES_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/cluster_state.h"

/* In all functions, now_ms is cluster time and wall_ms is UNIX time. */
bool	expiry_token_is_valid(const struct row_token *token, int64_t now_ms,
	    int64_t wall_ms);
/* Return true if the invitation is neither used up nor expired. */
bool	expiry_invitation_is_open(const struct row_invitation *invitation,
	    int64_t now_ms, int64_t wall_ms);

/*
 * A key has no wall-clock deadline; made_ms and made_wall_ms relate its
 * deadlines to the wall clock.  Return how far cluster time has fallen behind
 * since then.
 */
int64_t	expiry_key_downtime_ms(const struct row_key *key, int64_t now_ms,
	    int64_t wall_ms);
/* Return the UNIX time at which one of the key's deadlines takes effect. */
int64_t	expiry_key_wall_ms(const struct cluster_state *state,
	    const struct row_key *key, int64_t deadline_ms, int64_t now_ms,
	    int64_t wall_ms);

/* Return true if a credential or a hold has expired since the last entry. */
bool	expiry_is_unrecorded(const struct cluster_state *state, int64_t now_ms);

#endif
