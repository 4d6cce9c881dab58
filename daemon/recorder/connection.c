#include "recorder/connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/vec.h"

#define READ_BYTES	65536u

struct answering {
	uv_write_t		request;
	struct recorder_answer	answer;
};

static void
pipe_closed(uv_handle_t *handle)
{
	struct recorder_connection *connection = handle->data;

	connection->calls->closed(connection->context, connection);
	free(connection->bytes);
	free(connection);
}

static void
recorder_conn_close(struct recorder_connection *connection)
{
	if (connection->closing)
		return;
	connection->closing = true;
	uv_close((uv_handle_t *)&connection->pipe, pipe_closed);
}

static void
allocate_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct recorder_connection *connection = handle->data;

	(void)suggested;
	if (vec_reserve(&connection->bytes, &connection->room,
	    connection->used + READ_BYTES) != 0)
		*buffer = uv_buf_init(NULL, 0);
	else
		*buffer = uv_buf_init((char *)connection->bytes +
		    connection->used, READ_BYTES);
}

/* Deliver complete records.  Sizes are multiples of 8, so they stay aligned. */
static int
deliver_records(struct recorder_connection *connection)
{
	const struct flight_record *record;
	size_t done = 0;
	int error;

	for (;;) {
		record = (const void *)(connection->bytes + done);
		error = flight_record_check(record, connection->used - done);
		if (error != 0)
			break;
		done += record->bytes;
		if (connection->may_feed || record->kind == RECORDER_FLUSH)
			connection->calls->record(connection->context,
			    connection, record);
	}
	memmove(connection->bytes, connection->bytes + done,
	    connection->used - done);
	connection->used -= done;
	/* Free a large buffer, because only schema and KEY records need one. */
	if (connection->used == 0 && connection->room > READ_BYTES) {
		free(connection->bytes);
		connection->bytes = NULL;
		connection->room = 0;
	}
	if (done > 0)
		connection->calls->drained(connection->context, connection);
	return error == -EAGAIN ? 0 : error;
}

static void
on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct recorder_connection *connection = stream->data;

	(void)buffer;
	if (length > 0)
		connection->used += (size_t)length;
	if (length < 0 || (length > 0 && deliver_records(connection) != 0))
		recorder_conn_close(connection);
}

/* Accept log records only from our own user or from root. */
static bool
may_feed(const uv_pipe_t *pipe)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);
	uv_os_fd_t fd;

	return uv_fileno((const uv_handle_t *)pipe, &fd) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	    (peer.uid == 0 || peer.uid == geteuid());
}

struct recorder_connection *
recorder_conn_accept(uv_stream_t *server, const struct connection_calls *calls,
    void *context)
{
	struct recorder_connection *connection = calloc(1, sizeof(*connection));

	if (connection == NULL)
		return NULL;
	connection->calls = calls;
	connection->context = context;
	uv_pipe_init(server->loop, &connection->pipe, 0);
	connection->pipe.data = connection;
	if (uv_accept(server, (uv_stream_t *)&connection->pipe) != 0 ||
	    uv_read_start((uv_stream_t *)&connection->pipe, allocate_buffer,
	    on_read) != 0) {
		recorder_conn_close(connection);
		return NULL;
	}
	connection->may_feed = may_feed(&connection->pipe);
	return connection;
}

static void
on_written(uv_write_t *request, int status)
{
	(void)status;
	free(request->data);
}

void
recorder_conn_reply(struct recorder_connection *connection,
    const struct recorder_answer *answer)
{
	struct answering *answering;
	uv_buf_t buffer;

	if (connection->closing)
		return;
	answering = malloc(sizeof(*answering));
	if (answering == NULL)
		return;
	answering->answer = *answer;
	answering->answer.magic = RECORDER_MAGIC;
	answering->request.data = answering;
	buffer = uv_buf_init((char *)&answering->answer,
	    sizeof(answering->answer));
	if (uv_write(&answering->request,
	    (uv_stream_t *)&connection->pipe, &buffer, 1, on_written) != 0)
		free(answering);
}
