/* Connection lifecycle: phases, deadlines and stream events. */
#include "http/httpd.h"

#include <stdlib.h>
#include <unistd.h>

#include "http/httpd_parts.h"

bool
httpd_is_closing(const struct httpd_connection *connection)
{
	return uv_is_closing(&connection->stream.uv.handle);
}

void
httpd_close(struct httpd_connection *connection)
{
	if (httpd_is_closing(connection))
		return;
	connection->due_ms = 0;
	stream_close(&connection->stream);
}

void
httpd_cut(struct httpd_connection *connection)
{
	/* HTTP/1.1 framing reveals truncation, but HTTP/1.0 needs a reset. */
	if (connection->framing.old && !httpd_is_closing(connection))
		stream_break(&connection->stream);
	httpd_close(connection);
}

void
httpd_fail(struct httpd_connection *connection)
{
	if (!httpd_is_closing(connection))
		connection->server->events->failed(connection);
}

static void	on_timer(uv_timer_t *timer);

void
httpd_set_due_at(struct httpd_connection *connection, uint64_t due_ms)
{
	struct httpd *server = connection->server;
	uint64_t now_ms = uv_now(server->loop);

	connection->due_ms = due_ms;
	if (!server->timed || due_ms == 0 ||
	    (server->timer_ms != 0 && server->timer_ms <= due_ms))
		return;
	server->timer_ms = due_ms;
	/* With a timeout of 0, libuv would rerun the timer before polling. */
	uv_timer_start(&server->timer, on_timer, due_ms > now_ms ?
	    due_ms - now_ms : 1, 0);
}

void
httpd_set_due(struct httpd_connection *connection, uint64_t after_ms)
{
	httpd_set_due_at(connection, after_ms == 0 ? 0 :
	    uv_now(connection->server->loop) + after_ms);
}

static void
on_timer(uv_timer_t *timer)
{
	struct httpd *server = (struct httpd *)timer;
	struct httpd_connection *connection, *next;

	server->timer_ms = 0;
	for (connection = server->connections; connection != NULL;
	    connection = next) {
		/*
		 * Closed connections stay on the list until a later callback.
		 */
		next = connection->next;
		if (!httpd_expire(connection, uv_now(server->loop)))
			httpd_set_due_at(connection, connection->due_ms);
	}
}

/*
 * Extend the lingering close.  Closing while the client is still sending would
 * reset the connection, and the client could lose the response.
 */
static void
extend_lingering(struct httpd_connection *connection)
{
	const struct httpd *server = connection->server;

	if (uv_now(server->loop) < connection->linger_ms)
		httpd_set_due(connection, server->limits.linger_ms);
}

/* Check whether a finished HTTP/2 stream still has unsent output. */
static bool
has_unsent_output(const struct httpd_connection *connection)
{
	const struct stream *stream = &connection->stream;

	return connection->phase == HTTPD_LINGER && stream->carrier != NULL &&
	    stream->carrier->waits(stream);
}

/*
 * Restart the send timeout if the client is still reading a large response.
 * Once an HTTP/2 stream has passed all of its output to its session, the
 * session's timeout applies instead.
 */
static void
extend_sending(struct httpd_connection *connection)
{
	uint64_t take_ms = connection->server->limits.take_ms;
	size_t unsent = stream_unsent(&connection->stream);

	if (unsent + take_ms * HTTPD_BODY_BYTES_PER_S / 1000 <
	    connection->unsent ||
	    (connection->stream.carrier != NULL && unsent == 0))
		httpd_set_due(connection, take_ms);
	connection->unsent = unsent;
}

bool
httpd_expire(struct httpd_connection *connection, uint64_t now_ms)
{
	static const struct http_refusal late = { 408,
	    "timed out waiting for the request" };

	if (connection->due_ms == 0 || now_ms < connection->due_ms)
		return false;
	connection->due_ms = 0;
	if (has_unsent_output(connection))
		extend_lingering(connection);
	else if (connection->slow)
		extend_sending(connection);
	if (connection->due_ms != 0)
		return false;
	if (connection->phase == HTTPD_HEAD || connection->phase == HTTPD_BODY)
		httpd_refuse(connection, &late);
	else if (connection->phase == HTTPD_ANSWER)
		connection->server->events->hurry(connection);
	else
		httpd_fail(connection);
	return true;
}

void
httpd_watch(struct httpd_connection *connection)
{
	size_t capacity = HTTPD_AHEAD_BYTES;

	if (httpd_is_closing(connection))
		return;
	if (connection->phase <= HTTPD_ANSWER)
		capacity = connection->input_bytes >= capacity ||
		    (connection->raw && (connection->slow ||
		    connection->held)) ? 0 :
		    capacity - connection->input_bytes;
	(void)stream_watch(&connection->stream,
	    connection->ended ? 0 : capacity);
}

/* Start a lingering close after the final response has been sent. */
static void
start_lingering(struct httpd_connection *connection)
{
	struct httpd *server = connection->server;

	connection->phase = HTTPD_LINGER;
	httpd_set_due(connection, server->limits.linger_ms);
	connection->linger_ms = uv_now(server->loop) +
	    server->limits.linger_max_ms;
	if (connection->ended || stream_finish(&connection->stream) != 0)
		httpd_fail(connection);
	else
		httpd_watch(connection);
}

/* All output has been sent, so read the next request or close. */
static void
resume_connection(struct httpd_connection *connection)
{
	if (connection->phase == HTTPD_LAST) {
		start_lingering(connection);
		return;
	}
	httpd_set_due(connection, connection->server->limits.idle_ms);
	httpd_read_on(connection);
}

void
httpd_next(struct httpd_connection *connection)
{
	if (httpd_is_closing(connection))
		return;
	connection->phase = connection->framing.keep ? HTTPD_IDLE : HTTPD_LAST;
	connection->framing = (struct http_framing){ 0 };
	connection->body_begun = connection->held = false;
	connection->received = connection->sent = 0;
	if (!connection->slow)
		resume_connection(connection);
}

static void
on_ready(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	connection->phase = HTTPD_IDLE;
	httpd_set_due(connection, connection->server->limits.idle_ms);
	connection->server->events->ready(connection);
}

static void
on_received(struct stream *stream, const char *bytes, size_t count)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;
	struct httpd *server = connection->server;

	atomic_fetch_add_explicit(&server->counters.received, count,
	    memory_order_relaxed);
	if (connection->phase >= HTTPD_LAST) {
		if (connection->phase == HTTPD_LINGER)
			extend_lingering(connection);
		return;
	}
	if (connection->raw) {
		connection->received += count;
		server->events->raw(connection, bytes, count);
		httpd_watch(connection);
		return;
	}
	httpd_feed_input(connection, bytes, count);
}

static void
on_ended(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	/* With TLS, EOF is reported by both TLS and TCP. */
	if (connection->ended)
		return;
	connection->ended = true;
	httpd_watch(connection);
	if (connection->phase == HTTPD_ANSWER)
		connection->server->events->hurry(connection);
	else if (connection->phase != HTTPD_LAST && !connection->slow &&
	    !connection->held)
		httpd_fail(connection);
}

static void
on_sent(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	connection->slow = false;
	httpd_set_kept_output(connection, 0);
	if (connection->phase != HTTPD_ANSWER) {
		resume_connection(connection);
		return;
	}
	httpd_set_due(connection, 0);
	connection->server->events->drained(connection);
	httpd_watch(connection);
}

static void
on_failed(struct stream *stream, const char *why)
{
	(void)why;
	httpd_fail((struct httpd_connection *)stream);
}

static void
on_closed(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;
	struct httpd *server = connection->server;

	if (connection->previous != NULL)
		connection->previous->next = connection->next;
	else
		server->connections = connection->next;
	if (connection->next != NULL)
		connection->next->previous = connection->previous;
	atomic_fetch_sub_explicit(&server->counters.connections, 1,
	    memory_order_relaxed);
	httpd_set_kept_output(connection, 0);
	free(connection->saved_input);
	server->events->closed(connection);
}

static void
add_connection(struct httpd *server, struct httpd_connection *connection,
    uv_handle_type type)
{
	static const struct stream_events events = {
		.ready = on_ready,
		.received = on_received,
		.ended = on_ended,
		.sent = on_sent,
		.failed = on_failed,
		.closed = on_closed,
	};

	connection->server = server;
	connection->phase = HTTPD_IDLE;
	connection->next = server->connections;
	if (connection->next != NULL)
		connection->next->previous = connection;
	server->connections = connection;
	atomic_fetch_add_explicit(&server->counters.connections, 1,
	    memory_order_relaxed);
	stream_init(&connection->stream, server->loop, type, &events,
	    server->scratch);
}

int
httpd_accept(struct httpd *server, struct httpd_connection *connection,
    uv_stream_t *listener)
{
	int error;

	add_connection(server, connection, listener->type);
	atomic_fetch_add_explicit(&server->counters.accepted, 1,
	    memory_order_relaxed);
	error = uv_accept(listener, &connection->stream.uv.stream);
	return error != 0 || listener->type != UV_TCP ? error :
	    uv_tcp_nodelay(&connection->stream.uv.tcp, 1);
}

int
httpd_adopt(struct httpd *server, struct httpd_connection *connection,
    int socket)
{
	int error;

	add_connection(server, connection, UV_TCP);
	atomic_fetch_add_explicit(&server->counters.accepted, 1,
	    memory_order_relaxed);
	error = uv_tcp_open(&connection->stream.uv.tcp, socket);
	if (error == 0)
		return uv_tcp_nodelay(&connection->stream.uv.tcp, 1);
	close(socket);
	return error;
}

void
httpd_carry(struct httpd *server, struct httpd_connection *connection,
    const struct stream_carrier *carrier, void *carried)
{
	/* The handle is never opened; it only provides the close callback. */
	add_connection(server, connection, UV_TCP);
	connection->stream.carrier = carrier;
	connection->stream.carried = carried;
	(void)httpd_start(connection, NULL);
}

int
httpd_start(struct httpd_connection *connection, struct tls *tls)
{
	const struct httpd_limits *limits = &connection->server->limits;
	int error = tls == NULL ? 0 : stream_secure(&connection->stream, tls);

	connection->phase = tls == NULL ? HTTPD_IDLE : HTTPD_HANDSHAKE;
	httpd_set_due(connection, tls == NULL ? limits->idle_ms :
	    limits->handshake_ms);
	httpd_watch(connection);
	return error;
}
