/*
 * A TCP listener whose address can be changed.  Addresses have the form
 * "ADDRESS:PORT" or "[ADDRESS]:PORT".  The handle is NULL while not listening.
 */
#include "tls/stream.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>

#define BACKLOG		1024

static void
on_closed(uv_handle_t *handle)
{
	free(handle);
}

void
listener_end(uv_tcp_t **listener)
{
	if (*listener != NULL)
		uv_close((uv_handle_t *)*listener, on_closed);
	*listener = NULL;
}

static int
listen_at(uv_tcp_t **listener, uv_loop_t *loop,
    const struct sockaddr_storage *address, uv_connection_cb on_connection,
    void *data)
{
	int error;

	*listener = malloc(sizeof(**listener));
	if (*listener == NULL)
		return -ENOMEM;
	uv_tcp_init(loop, *listener);
	(*listener)->data = data;
	error = uv_tcp_bind(*listener, (const struct sockaddr *)address, 0);
	if (error == 0)
		error = uv_listen((uv_stream_t *)*listener, BACKLOG,
		    on_connection);
	if (error != 0)
		listener_end(listener);
	return error;
}

/* Close the old listener first, since both may use the same port. */
int
listener_move(uv_tcp_t **listener, uv_loop_t *loop, const char *text,
    uv_connection_cb on_connection, void *data)
{
	struct sockaddr_storage address, previous;
	int length = sizeof(previous), error = listener_address(text, &address);
	bool listened = *listener != NULL && uv_tcp_getsockname(*listener,
	    (struct sockaddr *)&previous, &length) == 0;

	if (error != 0)
		return error;
	listener_end(listener);
	error = listen_at(listener, loop, &address, on_connection, data);
	if (error != 0 && listened)
		(void)listen_at(listener, loop, &previous, on_connection, data);
	return error;
}
