/*
 * A TCP listener whose address can be changed.  Addresses have the form
 * "ADDRESS:PORT" or "[ADDRESS]:PORT".  The handle is NULL while not listening.
 */
#ifndef DROVER_TLS_LISTENER_H
#define DROVER_TLS_LISTENER_H

#include <uv.h>

#include "tls/listener_address.h"

/*
 * Move the listener to a new address, and store data in the new handle.  On
 * error, resume listening on the old address if it is still available.
 */
int	listener_move(uv_tcp_t **listener, uv_loop_t *loop,
	    const char *address, uv_connection_cb on_connection, void *data);
/* Release the port at once.  The loop frees the handle later. */
void	listener_end(uv_tcp_t **listener);

#endif
