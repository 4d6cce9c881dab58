/*
 * Login sessions for browsers, which should not store account tokens.  A
 * session secret stands in for its token on the issuing node for
 * API_SESSION_S.  It has only the token's current rights, and ends when the
 * process exits.
 */
#ifndef DROVER_API_SESSION_H
#define DROVER_API_SESSION_H

#include <stdbool.h>

struct api;
struct api_exchange;

/*
 * Before authentication, replace a session secret with its token, or for
 * auth/login read the token from the body.  Returns false after refusing the
 * request.
 */
bool	session_resolve(struct api_exchange *exchange);
void	sessions_free(struct api *api);

#endif
