/* Route, authenticate, authorize and forward complete requests. */
#ifndef DROVER_API_SERVE_H
#define DROVER_API_SERVE_H

#include "api/exchange.h"

/* Serve a request. exchange->peer holds the connection's peer; see peer.h. */
void	serve(struct api_exchange *exchange);
/*
 * Continue serving a request after authentication.  If "reply" is REPLY_OK,
 * exchange->peer is the caller.  Otherwise "reply" and "detail" give the reason
 * for the failure.
 */
void	serve_caller(struct api_exchange *exchange, enum reply reply,
	    const char *detail);

#endif
