/* Performs a request of backend/store_protocol.h, as the server's user. */
#ifndef DROVER_EFFECTOR_STORE_REQUEST_H
#define DROVER_EFFECTOR_STORE_REQUEST_H

#include "backend/store_protocol.h"

struct store_exchange {
	struct store_request	request;
	int			socket;		/* receives the reply */
};

/* A server_store_work function, whose context is a store_exchange. */
int	store_request_serve(int store, void *context, int output);

#endif
