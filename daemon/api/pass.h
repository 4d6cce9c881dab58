/*
 * Forwards requests that need the leader or the shared state to a node that
 * can serve them, along with the caller's locally verified identity.  To
 * prevent loops, a request from another member is never forwarded again.
 *
 * Requests are retried during a leader change.  An action keeps its request
 * ID, so it is performed only once.
 */
#ifndef DROVER_API_PASS_H
#define DROVER_API_PASS_H

#include <stdbool.h>

#include "api/exchange.h"

/* Return true if another node must serve this scope. */
bool	pass_is_elsewhere(const struct api_exchange *exchange,
	    enum api_scope scope);
/* Return true if another node must serve this request. */
bool	pass_is_due(const struct api_exchange *exchange);
/* Forward the request, and respond with the result or a refusal. */
void	pass_on(struct api_exchange *exchange);
/*
 * Forward the request once to the named node.  If there is no response, refuse
 * with the static string "why".  Returns false if the request came from
 * another node or forwarding is unavailable.
 */
bool	pass_to(struct api_exchange *exchange, const char *node,
	    enum reply refusal, const char *why);

/*
 * Return true if a member must identify the caller, because this node has no
 * shared state and therefore no accounts.
 */
bool	pass_must_identify(const struct api_exchange *exchange);
/* Ask a member to identify the caller, then continue with serve_caller(). */
void	pass_credentials(struct api_exchange *exchange);

#endif
