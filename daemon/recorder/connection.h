/*
 * Connections to the recorder, from the core or from tools that request a
 * flush.  The input is split into records, which are validated.
 */
#ifndef DROVER_RECORDER_CONNECTION_H
#define DROVER_RECORDER_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>

#include <uv.h>

#include "store/flight_record.h"
#include "store/recorder_message.h"

struct recorder_connection;

struct connection_calls {
	/* A record was received.  It is valid until the callback returns. */
	void	(*record)(void *context, struct recorder_connection *connection,
		    const struct flight_record *record);
	/* All received records have been delivered. */
	void	(*drained)(void *context,
		    struct recorder_connection *connection);
	void	(*closed)(void *context,
		    struct recorder_connection *connection);
};

struct recorder_connection {
	uv_pipe_t			 pipe;
	const struct connection_calls	*calls;
	void				*context;
	unsigned char			*bytes;
	size_t				 used;
	size_t				 room;
	bool				 may_feed; /* may send log records */
	bool				 closing;
};

/* Accept a pending connection.  Returns NULL on failure. */
struct recorder_connection *recorder_conn_accept(uv_stream_t *server,
	    const struct connection_calls *calls, void *context);
void	recorder_conn_reply(struct recorder_connection *connection,
	    const struct recorder_answer *answer);

#endif
