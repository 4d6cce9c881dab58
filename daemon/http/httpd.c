#include "http/httpd.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/status.h"

#define INPUT_FIRST	((size_t)2 << 10)
/* Worth it not to be copied where the client does not take all at once. */
#define LARGE_BYTES	((size_t)16 << 10)

static const struct http_refusal too_large = { 413,
    "the request is too large" };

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
	/* Chunks, and a length, show it by themselves. */
	if (connection->framing.old && !httpd_is_closing(connection))
		stream_break(&connection->stream);
	httpd_close(connection);
}

static void
fail(struct httpd_connection *connection)
{
	if (!httpd_is_closing(connection))
		connection->server->events->failed(connection);
}

static void	on_timer(uv_timer_t *timer);

static void
set_due_at(struct httpd_connection *connection, uint64_t due_ms)
{
	struct httpd *server = connection->server;
	uint64_t now_ms = uv_now(server->loop);

	connection->due_ms = due_ms;
	if (!server->timed || due_ms == 0 ||
	    (server->timer_ms != 0 && server->timer_ms <= due_ms))
		return;
	server->timer_ms = due_ms;
	/* At 0 ms libuv would come back before it polls. */
	uv_timer_start(&server->timer, on_timer, due_ms > now_ms ?
	    due_ms - now_ms : 1, 0);
}

void
httpd_set_due(struct httpd_connection *connection, uint64_t after_ms)
{
	set_due_at(connection, after_ms == 0 ? 0 :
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
		/* Those that are closed go when the loop runs. */
		next = connection->next;
		if (!httpd_expire(connection, uv_now(server->loop)))
			set_due_at(connection, connection->due_ms);
	}
}

static void	linger(struct httpd_connection *connection);

/* The client takes something else first. */
static bool
waits(const struct httpd_connection *connection)
{
	const struct stream *stream = &connection->stream;

	return connection->phase == HTTPD_LINGER && stream->carrier != NULL &&
	    stream->carrier->waits(stream);
}

bool
httpd_expire(struct httpd_connection *connection, uint64_t now_ms)
{
	static const struct http_refusal late = { 408,
	    "the request did not come in time" };

	if (connection->due_ms == 0 || now_ms < connection->due_ms)
		return false;
	connection->due_ms = 0;
	if (waits(connection))
		linger(connection);
	if (connection->due_ms != 0)
		return false;
	if (connection->phase == HTTPD_HEAD || connection->phase == HTTPD_BODY)
		httpd_refuse(connection, &late);
	else if (connection->phase == HTTPD_ANSWER)
		connection->server->events->hurry(connection);
	else
		fail(connection);
	return true;
}

/* What waits for its turn has an end; the rest is read when that has come. */
static void
watch(struct httpd_connection *connection)
{
	size_t room = HTTPD_AHEAD_BYTES;

	if (httpd_is_closing(connection))
		return;
	if (connection->phase <= HTTPD_ANSWER)
		room = connection->input_bytes >= room ||
		    (connection->raw && (connection->slow ||
		    connection->held)) ? 0 :
		    room - connection->input_bytes;
	(void)stream_watch(&connection->stream, connection->ended ? 0 : room);
}

void
httpd_refuse(struct httpd_connection *connection,
    const struct http_refusal *refusal)
{
	struct httpd *server = connection->server;

	atomic_fetch_add_explicit(&server->counters.malformed, 1,
	    memory_order_relaxed);
	connection->phase = HTTPD_ANSWER;
	connection->framing.keep = false;
	server->events->refuse(connection, refusal);
}

static void
drop_input(struct httpd_connection *connection, size_t count)
{
	connection->input += count;
	connection->input_bytes -= count;
}

/* Of the body of a request that was refused. */
static void
drop_unwanted(struct httpd_connection *connection)
{
	size_t count = connection->unwanted < connection->input_bytes ?
	    (size_t)connection->unwanted : connection->input_bytes;

	connection->unwanted -= count;
	drop_input(connection, count);
}

/* No request is as short: it has a Host. */
static bool
is_preface(const char *head, size_t length)
{
	static const char preface[] = "PRI * HTTP/2.0\r\n\r\n";

	return length == sizeof(preface) - 1 &&
	    memcmp(head, preface, length) == 0;
}

static bool
read_head(struct httpd_connection *connection)
{
	struct httpd *server = connection->server;
	struct http_refusal refusal;
	const char *head = connection->input;
	long length = head_scan(&connection->scan, &server->limits.head, head,
	    connection->input_bytes, &refusal);

	if (connection->phase == HTTPD_IDLE)
		connection->begun_ms = uv_now(server->loop);
	if (length == 0) {
		if (connection->phase == HTTPD_IDLE)
			httpd_set_due(connection, server->limits.head_ms);
		connection->phase = HTTPD_HEAD;
		return false;
	}
	if (length < 0) {
		httpd_refuse(connection, &refusal);
		return false;
	}
	if (is_preface(head, (size_t)length) && server->events->preface !=
	    NULL && server->events->preface(connection, head,
	    connection->input_bytes)) {
		connection->input_bytes = 0;
		return false;
	}
	connection->phase = HTTPD_ANSWER;
	connection->received = (uint64_t)length;
	httpd_set_due(connection, 0);
	drop_input(connection, (size_t)length);
	server->events->head(connection, head, (size_t)length);
	memset(&connection->scan, 0, sizeof(connection->scan));
	return true;
}

static void
take_request(struct httpd_connection *connection)
{
	connection->phase = HTTPD_ANSWER;
	connection->held = false;
	httpd_set_due(connection, 0);
	connection->server->events->request(connection);
}

/* More of it came.  Who stops has no more time than who has just begun. */
static void
give_time(struct httpd_connection *connection, uint64_t bytes)
{
	const struct httpd *server = connection->server;
	uint64_t latest_ms = uv_now(server->loop) + server->limits.body_ms;

	connection->due_ms += 1000 * bytes / HTTPD_BODY_BYTES_A_S;
	if (connection->due_ms > latest_ms)
		connection->due_ms = latest_ms;
}

static bool
read_body(struct httpd_connection *connection)
{
	static const struct http_refusal unsound = { 400,
	    "the chunks are not sound" }, no_memory = { 503,
	    "too many requests are being read" };
	const struct http_framing *framing = &connection->framing;
	const struct http_refusal *wrong = NULL;
	size_t held = connection->input_bytes;
	char *bytes = connection->input;
	ssize_t used;

	if (framing->chunked)
		used = chunks_read(&connection->chunks, bytes, held, bytes,
		    &held);
	else {
		if (held > framing->body_bytes - connection->body_bytes)
			held = framing->body_bytes - connection->body_bytes;
		used = (ssize_t)held;
	}
	if (used < 0)
		wrong = &unsound;
	else if (connection->body_bytes + held > connection->body_max)
		wrong = &too_large;
	else if (!connection->server->events->body(connection, bytes, held))
		wrong = &no_memory;
	if (wrong != NULL) {
		httpd_refuse(connection, wrong);
		return false;
	}
	connection->body_bytes += held;
	connection->received += (uint64_t)used;
	drop_input(connection, (size_t)used);
	if (connection->server->limits.body_ms > 0 && !connection->held)
		give_time(connection, (uint64_t)used);
	if (framing->chunked ? connection->chunks.state != CHUNKS_DONE :
	    connection->body_bytes < framing->body_bytes)
		return false;
	take_request(connection);
	return true;
}

/* In memory of its own until more comes; an idle connection has none. */
static int
keep_input(struct httpd_connection *connection, size_t needed)
{
	size_t room = connection->kept_room == 0 ? INPUT_FIRST :
	    connection->kept_room;
	char *grown;

	if (needed == 0) {
		free(connection->kept);
		connection->kept = NULL;
		connection->kept_room = 0;
		return 0;
	}
	while (room < needed)
		room *= 2;
	if (room != connection->kept_room) {
		grown = realloc(connection->kept, room);
		if (grown == NULL)
			return -ENOMEM;
		if (connection->input == connection->kept)
			connection->input = grown;
		connection->kept = grown;
		connection->kept_room = room;
	}
	if (connection->input != connection->kept)
		memmove(connection->kept, connection->input,
		    connection->input_bytes);
	connection->input = connection->kept;
	return 0;
}

/* As many requests as there are, until one is being answered. */
static void
read_on(struct httpd_connection *connection)
{
	bool more = true;

	if (connection->reading)
		return;
	connection->reading = true;
	while (more && connection->input_bytes > 0 && !connection->slow &&
	    !connection->held && !httpd_is_closing(connection)) {
		if (connection->phase == HTTPD_BODY)
			more = read_body(connection);
		else if (connection->phase > HTTPD_HEAD)
			more = false;
		else if (connection->unwanted > 0)
			drop_unwanted(connection);
		else
			more = read_head(connection);
	}
	connection->reading = false;
	if (httpd_is_closing(connection))
		return;
	if (connection->phase >= HTTPD_LAST)
		connection->input_bytes = 0;
	/* Of a request that is not whole the rest will not come. */
	if (keep_input(connection, connection->input_bytes) != 0 ||
	    (connection->ended && connection->phase < HTTPD_ANSWER &&
	    !connection->slow && !connection->held))
		fail(connection);
	else
		watch(connection);
}

static bool
has_unread_body(const struct httpd_connection *connection)
{
	return !connection->body_begun && http_has_body(&connection->framing);
}

void
httpd_read_body(struct httpd_connection *connection, uint64_t max)
{
	static const char go_ahead[] = "HTTP/1.1 100 Continue\r\n\r\n";
	const struct httpd_limits *limits = &connection->server->limits;

	if (connection->framing.body_bytes > max) {
		httpd_refuse(connection, &too_large);
	} else if (!has_unread_body(connection)) {
		take_request(connection);
	} else {
		connection->body_begun = true;
		connection->phase = HTTPD_BODY;
		connection->body_max = max;
		connection->body_bytes = 0;
		memset(&connection->chunks, 0, sizeof(connection->chunks));
		set_due_at(connection, limits->body_ms > 0 ?
		    uv_now(connection->server->loop) + limits->body_ms :
		    connection->begun_ms + limits->head_ms);
		if (connection->framing.expects && !connection->framing.old &&
		    connection->input_bytes == 0)
			(void)stream_say(&connection->stream, go_ahead,
			    sizeof(go_ahead) - 1);
	}
	read_on(connection);
}

void
httpd_hold_body(struct httpd_connection *connection, bool held)
{
	if (connection->raw) {
		connection->held = held;
		watch(connection);
	}
	if (connection->phase != HTTPD_BODY || connection->held == held)
		return;
	connection->held = held;
	httpd_set_due(connection, held ? 0 :
	    connection->server->limits.body_ms);
	if (!held)
		read_on(connection);
}

/* Its last answer went out. */
static void
finish(struct httpd_connection *connection)
{
	struct httpd *server = connection->server;

	connection->phase = HTTPD_LINGER;
	httpd_set_due(connection, server->limits.linger_ms);
	connection->linger_ms = uv_now(server->loop) +
	    server->limits.linger_max_ms;
	if (connection->ended || stream_finish(&connection->stream) != 0)
		fail(connection);
	else
		watch(connection);
}

/* It has taken all that it was sent, and asks for no more yet. */
static void
go_on(struct httpd_connection *connection)
{
	if (connection->phase == HTTPD_LAST) {
		finish(connection);
		return;
	}
	httpd_set_due(connection, connection->server->limits.idle_ms);
	read_on(connection);
}

void
httpd_next(struct httpd_connection *connection)
{
	if (httpd_is_closing(connection))
		return;
	connection->phase = connection->framing.keep ? HTTPD_IDLE : HTTPD_LAST;
	/* Nothing of it is true of the next one. */
	connection->framing = (struct http_framing){ 0 };
	connection->body_begun = connection->held = false;
	connection->received = connection->sent = 0;
	if (!connection->slow)
		go_on(connection);
}

static void
set_kept_output(struct httpd_connection *connection, size_t bytes)
{
	connection->server->kept_output += bytes - connection->kept_output;
	connection->kept_output = bytes;
}

/* What the stream said of so many bytes. */
static int
account(struct httpd_connection *connection, int result, uint64_t length)
{
	struct httpd *server = connection->server;

	if (result < 0) {
		/* The loop finds it closed, and ends the request then. */
		httpd_set_due(connection, 1);
		connection->framing.keep = false;
		return result;
	}
	connection->sent += length;
	atomic_fetch_add_explicit(&server->counters.sent, length,
	    memory_order_relaxed);
	if (result == 1)
		return 0;
	if (!connection->slow)
		httpd_set_due(connection, server->limits.take_ms);
	connection->slow = true;
	set_kept_output(connection, stream_kept(&connection->stream));
	return -EAGAIN;
}

static int
send_parts(struct httpd_connection *connection, const uv_buf_t *parts,
    unsigned int count)
{
	uint64_t length = 0;
	unsigned int i;

	if (httpd_is_closing(connection))
		return -EPIPE;
	for (i = 0; i < count; i++)
		length += parts[i].len;
	return account(connection, stream_pass(&connection->stream, parts,
	    count), length);
}

/*
 * It is refused for its head.  A small body is read away behind the answer; a
 * client with a large one, or that may not send it, is told that this was the
 * last.
 */
static void
pass_over_body(struct httpd_connection *connection)
{
	struct http_framing *framing = &connection->framing;

	if (framing->chunked || framing->expects ||
	    framing->body_bytes > HTTPD_AHEAD_BYTES)
		framing->keep = false;
	else
		connection->unwanted = framing->body_bytes;
}

static void
add_framing(struct httpd_connection *connection, struct lines *head,
    const struct httpd_answer *answer)
{
	struct http_framing *framing = &connection->framing;
	bool bodiless = connection->raw || answer->status == 204 ||
	    answer->status == 304;

	connection->chunked = !bodiless && answer->length < 0 &&
	    !framing->old && connection->stream.carrier == NULL;
	if (connection->chunked)
		lines_header(head, "Transfer-Encoding", "chunked");
	else if (!bodiless && answer->length >= 0) {
		lines_text(head, "Content-Length: ");
		lines_number(head, (uint64_t)answer->length);
		lines_add(head, "\r\n", 2);
	} else if (!bodiless)
		framing->keep = false;
	if (connection->raw)
		lines_text(head, "Connection: Upgrade\r\n");
	else if (!framing->keep)
		lines_text(head, "Connection: close\r\n");
	else if (framing->old)
		lines_text(head, "Connection: keep-alive\r\n");
	lines_add(head, "\r\n", 2);
	if (head->cut)
		framing->keep = false;
}

void
httpd_begin_head(struct lines *head, const struct httpd_answer *answer)
{
	status_line(head, answer->status);
	lines_add(head, answer->lines, answer->lines_bytes);
	if (answer->type != NULL && answer->type[0] != '\0')
		lines_header(head, "Content-Type", answer->type);
}

int
httpd_answer(struct httpd_connection *connection, struct lines *head,
    const struct httpd_answer *answer)
{
	bool part = answer->part_bytes > 0 && !connection->framing.bare;
	uv_buf_t parts[3];
	int result;

	if (has_unread_body(connection))
		pass_over_body(connection);
	else if (connection->phase == HTTPD_BODY) {
		/* Before it was whole: what is to come is dropped. */
		connection->phase = HTTPD_ANSWER;
		connection->framing.keep = false;
		httpd_set_due(connection, 0);
	}
	if (connection->raw || (connection->ended &&
	    connection->input_bytes == 0))
		connection->framing.keep = false;
	add_framing(connection, head, answer);
	if (connection->chunked && part)
		lines_chunk(head, answer->part_bytes);
	if (answer->taken && part && answer->part_bytes >= LARGE_BYTES &&
	    head->length <= STREAM_HEAD_BYTES && !connection->slow &&
	    !httpd_is_closing(connection))
		return account(connection, stream_send(&connection->stream,
		    head->text, head->length, (char *)answer->part,
		    answer->part_bytes), head->length + answer->part_bytes);
	parts[0] = uv_buf_init(head->text, (unsigned int)head->length);
	parts[1] = uv_buf_init((char *)answer->part,
	    (unsigned int)answer->part_bytes);
	parts[2] = uv_buf_init((char *)"\r\n", 2);
	result = send_parts(connection, parts, !part ? 1 :
	    connection->chunked ? 3 : 2);
	if (answer->taken)
		free((char *)answer->part);
	return result;
}

int
httpd_part(struct httpd_connection *connection, const char *bytes,
    size_t length)
{
	char size[20];
	struct lines lines = { .text = size, .room = sizeof(size) };
	uv_buf_t parts[3];

	if (length == 0 || connection->framing.bare)
		return 0;
	parts[1] = uv_buf_init((char *)bytes, (unsigned int)length);
	if (!connection->chunked)
		return send_parts(connection, parts + 1, 1);
	lines_chunk(&lines, length);
	parts[0] = uv_buf_init(size, (unsigned int)lines.length);
	parts[2] = uv_buf_init((char *)"\r\n", 2);
	return send_parts(connection, parts, 3);
}

void
httpd_end(struct httpd_connection *connection)
{
	uv_buf_t last = uv_buf_init((char *)"0\r\n\r\n", 5);

	if (connection->chunked && !connection->framing.bare)
		(void)send_parts(connection, &last, 1);
}

static void
on_ready(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	connection->phase = HTTPD_IDLE;
	httpd_set_due(connection, connection->server->limits.idle_ms);
	connection->server->events->ready(connection);
}

/*
 * It goes on to send after its last answer: closed now, it would be told of a
 * broken connection, and not read that answer.
 */
static void
linger(struct httpd_connection *connection)
{
	const struct httpd *server = connection->server;

	if (uv_now(server->loop) < connection->linger_ms)
		httpd_set_due(connection, server->limits.linger_ms);
}

static void
on_came(struct stream *stream, const char *bytes, size_t count)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;
	struct httpd *server = connection->server;

	atomic_fetch_add_explicit(&server->counters.received, count,
	    memory_order_relaxed);
	if (connection->phase >= HTTPD_LAST) {
		if (connection->phase == HTTPD_LINGER)
			linger(connection);
		return;
	}
	if (connection->raw) {
		connection->received += count;
		server->events->raw(connection, bytes, count);
		watch(connection);
		return;
	}
	if (connection->input_bytes == 0)
		/* Most often a request comes whole: read where it lies. */
		connection->input = (char *)bytes;
	else if (keep_input(connection, connection->input_bytes + count) == 0)
		memcpy(connection->input + connection->input_bytes, bytes,
		    count);
	else {
		fail(connection);
		return;
	}
	connection->input_bytes += count;
	read_on(connection);
}

static void
on_ended(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	/* Over TLS it is said twice, by TLS and by TCP. */
	if (connection->ended)
		return;
	connection->ended = true;
	watch(connection);
	if (connection->phase == HTTPD_ANSWER)
		connection->server->events->hurry(connection);
	else if (connection->phase != HTTPD_LAST && !connection->slow &&
	    !connection->held)
		fail(connection);
}

static void
on_sent(struct stream *stream)
{
	struct httpd_connection *connection = (struct httpd_connection *)stream;

	connection->slow = false;
	set_kept_output(connection, 0);
	if (connection->phase != HTTPD_ANSWER) {
		go_on(connection);
		return;
	}
	httpd_set_due(connection, 0);
	connection->server->events->drained(connection);
	watch(connection);
}

static void
on_failed(struct stream *stream, const char *why)
{
	(void)why;
	fail((struct httpd_connection *)stream);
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
	set_kept_output(connection, 0);
	free(connection->kept);
	server->events->closed(connection);
}

static void
add(struct httpd *server, struct httpd_connection *connection,
    uv_handle_type type)
{
	static const struct stream_events events = {
		.ready = on_ready,
		.came = on_came,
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

	add(server, connection, listener->type);
	atomic_fetch_add_explicit(&server->counters.accepted, 1,
	    memory_order_relaxed);
	error = uv_accept(listener, &connection->stream.uv.stream);
	return error != 0 || listener->type != UV_TCP ? error :
	    uv_tcp_nodelay(&connection->stream.uv.tcp, 1);
}

void
httpd_carry(struct httpd *server, struct httpd_connection *connection,
    const struct stream_carrier *carrier, void *carried)
{
	/* Never opened: to be closed by the loop, as any other. */
	add(server, connection, UV_TCP);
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
	watch(connection);
	return error;
}
