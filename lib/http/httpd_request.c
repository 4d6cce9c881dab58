/* Read request heads and bodies from a connection's input. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/httpd_parts.h"
#include "lib/util.h"
#include "lib/vec.h"

#define INPUT_FIRST	((size_t)2 << 10)

static const struct http_refusal too_large = { 413,
    "the request is too large" };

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

/* Discard the body of a rejected request. */
static void
drop_unwanted(struct httpd_connection *connection)
{
	size_t count = MIN(connection->unwanted, connection->input_bytes);

	connection->unwanted -= count;
	drop_input(connection, count);
}

/* This cannot match a valid HTTP/1.1 request, which needs a Host header. */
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
dispatch_request(struct httpd_connection *connection)
{
	connection->phase = HTTPD_ANSWER;
	connection->held = false;
	httpd_set_due(connection, 0);
	connection->server->events->request(connection);
}

/* Extend the body deadline, but never beyond body_ms from now. */
static void
extend_body_deadline(struct httpd_connection *connection, uint64_t bytes)
{
	const struct httpd *server = connection->server;
	uint64_t latest_ms = uv_now(server->loop) + server->limits.body_ms;

	connection->due_ms += 1000 * bytes / HTTPD_BODY_BYTES_PER_S;
	connection->due_ms = MIN(connection->due_ms, latest_ms);
}

static bool
read_body(struct httpd_connection *connection)
{
	static const struct http_refusal invalid = { 400,
	    "invalid chunked encoding" }, no_memory = { 503,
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
		held = MIN(held, framing->body_bytes - connection->body_bytes);
		used = (ssize_t)held;
	}
	if (used < 0)
		wrong = &invalid;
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
		extend_body_deadline(connection, (uint64_t)used);
	if (framing->chunked ? connection->chunks.state != CHUNKS_DONE :
	    connection->body_bytes < framing->body_bytes)
		return false;
	dispatch_request(connection);
	return true;
}

/* Save unparsed input in the connection's buffer, or free it if unneeded. */
static int
save_input(struct httpd_connection *connection, size_t needed)
{
	bool saved = connection->input == connection->saved_input;

	if (needed == 0) {
		free(connection->saved_input);
		connection->saved_input = NULL;
		connection->kept_room = 0;
		return 0;
	}
	if (vec_reserve(&connection->saved_input, &connection->kept_room,
	    MAX(needed, INPUT_FIRST)) != 0)
		return -ENOMEM;
	if (!saved)
		memmove(connection->saved_input, connection->input,
		    connection->input_bytes);
	connection->input = connection->saved_input;
	return 0;
}

void
httpd_read_on(struct httpd_connection *connection)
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
	/* After EOF, a partial request can never be completed. */
	if (save_input(connection, connection->input_bytes) != 0 ||
	    (connection->ended && connection->phase < HTTPD_ANSWER &&
	    !connection->slow && !connection->held))
		httpd_fail(connection);
	else
		httpd_watch(connection);
}

void
httpd_read_body(struct httpd_connection *connection, uint64_t max)
{
	static const char go_ahead[] = "HTTP/1.1 100 Continue\r\n\r\n";
	const struct httpd_limits *limits = &connection->server->limits;

	if (connection->framing.body_bytes > max) {
		httpd_refuse(connection, &too_large);
	} else if (!httpd_has_unread_body(connection)) {
		dispatch_request(connection);
	} else {
		connection->body_begun = true;
		connection->phase = HTTPD_BODY;
		connection->body_max = max;
		connection->body_bytes = 0;
		memset(&connection->chunks, 0, sizeof(connection->chunks));
		httpd_set_due_at(connection, limits->body_ms > 0 ?
		    uv_now(connection->server->loop) + limits->body_ms :
		    connection->begun_ms + limits->head_ms);
		if (connection->framing.expects && !connection->framing.old &&
		    connection->input_bytes == 0)
			(void)stream_say(&connection->stream, go_ahead,
			    sizeof(go_ahead) - 1);
	}
	httpd_read_on(connection);
}

void
httpd_hold_body(struct httpd_connection *connection, bool held)
{
	if (connection->raw) {
		connection->held = held;
		httpd_watch(connection);
	}
	if (connection->phase != HTTPD_BODY || connection->held == held)
		return;
	connection->held = held;
	httpd_set_due(connection, held ? 0 :
	    connection->server->limits.body_ms);
	if (!held)
		httpd_read_on(connection);
}

void
httpd_feed_input(struct httpd_connection *connection, const char *bytes,
    size_t count)
{
	if (connection->input_bytes == 0)
		/* Most requests arrive in one piece, so parse in place. */
		connection->input = (char *)bytes;
	else if (save_input(connection, connection->input_bytes + count) == 0)
		memcpy(connection->input + connection->input_bytes, bytes,
		    count);
	else {
		httpd_fail(connection);
		return;
	}
	connection->input_bytes += count;
	httpd_read_on(connection);
}
