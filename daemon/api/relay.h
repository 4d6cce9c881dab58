/*
 * Relays another node's response.  To provide read-your-writes consistency,
 * the response to an action waits up to a second until it is applied locally.
 */
#ifndef DROVER_API_RELAY_H
#define DROVER_API_RELAY_H

#include "api/exchange.h"

/* Relay the response.  The caller keeps ownership of "answer". */
void	relay(struct api_exchange *exchange,
	    const struct passed_answer *answer);

#endif
