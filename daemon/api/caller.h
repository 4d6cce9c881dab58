/*
 * Authenticates callers by token ("drover-ID-SECRET"), and maps local users to
 * accounts.  Does no I/O; results depend only on the state and the time.
 */
#ifndef DROVER_API_CALLER_H
#define DROVER_API_CALLER_H

#include <stdint.h>

#include "api/peer.h"
#include "rules/model.h"
#include "rules/reply.h"

/*
 * Set the peer's name, role and via from the token's account, and return
 * REPLY_OK.  Otherwise leave peer unchanged and return REPLY_NO_CREDENTIALS
 * for an empty token, REPLY_EXPIRED if the secret is correct but expired, or
 * REPLY_BAD_CREDENTIALS.  The time taken does not depend on whether the token
 * exists.
 */
enum reply caller_of_token(const struct cluster_state *model, int64_t now_ms,
	    const char *token, struct peer *peer);
/*
 * Give a member of the socket's group the role of the account with the same
 * name, if there is one.  Requires peer_name().  Other peers are unchanged.
 */
void	caller_of_group(const struct cluster_state *model, struct peer *peer);

#endif
