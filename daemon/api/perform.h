/* Serves requests from other nodes; see api_perform() in api.h. */
#ifndef DROVER_API_PERFORM_H
#define DROVER_API_PERFORM_H

#include "api/exchange.h"
#include "rules/reply.h"

/*
 * Serve a request without a connection, for exchange->peer and exchange->node.
 * Takes ownership of the exchange and responds as api_perform() does.
 */
void	perform(struct api *api, struct api_exchange *exchange,
	    void (*done)(void *context, const void *bytes, size_t length),
	    void *context);
/* Send the response to a request from perform().  Takes ownership of "body". */
void	perform_respond(struct api_exchange *exchange,
	    const struct reply_row *row, const char *type, void *body,
	    size_t length);

#endif
