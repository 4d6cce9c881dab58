/* Write responses: framing, and queuing for slow clients. */
#include <errno.h>
#include <stddef.h>
#include <stdlib.h>

#include "http/http_status.h"
#include "http/httpd_parts.h"
#include "lib/buf.h"
#include "lib/util.h"

/* Bodies of at least this size are handed to the stream without copying. */
#define LARGE_BYTES	((size_t)16 << 10)

static void
status_line(struct buf *lines, int status)
{
	const char *reason = http_status_reason(status);

	buf_text(lines, "HTTP/1.1 ");
	buf_number(lines, (uint64_t)status);
	buf_add(lines, " ", 1);
	buf_text(lines, reason != NULL ? reason : "Unknown");
	buf_add(lines, "\r\n", 2);
}

void
httpd_set_kept_output(struct httpd_connection *connection, size_t bytes)
{
	connection->server->kept_output += bytes - connection->kept_output;
	connection->kept_output = bytes;
}

/* Update the counters and the connection state after a write. */
static int
record_write(struct httpd_connection *connection, int result, uint64_t length)
{
	struct httpd *server = connection->server;

	if (result < 0) {
		/* Let the timeout end the request later, from the loop. */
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
	connection->unsent = stream_unsent(&connection->stream);
	httpd_set_kept_output(connection, stream_kept(&connection->stream));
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
	return record_write(connection, stream_pass(&connection->stream, parts,
	    count), length);
}

/*
 * Handle an unread request body.  A small one is discarded after the response.
 * If it is large or chunked, or the client may not send it (100-continue),
 * close the connection instead.
 */
static void
skip_body(struct httpd_connection *connection)
{
	struct http_framing *framing = &connection->framing;

	if (framing->chunked || framing->expects ||
	    framing->body_bytes > HTTPD_AHEAD_BYTES)
		framing->keep = false;
	else
		connection->unwanted = framing->body_bytes;
}

static void
add_framing(struct httpd_connection *connection, struct buf *head,
    const struct httpd_reply *reply)
{
	struct http_framing *framing = &connection->framing;
	bool bodiless = connection->raw || reply->status == 204 ||
	    reply->status == 304;

	connection->chunked = !bodiless && reply->length < 0 &&
	    !framing->old && connection->stream.carrier == NULL;
	if (connection->chunked)
		buf_header(head, "Transfer-Encoding", "chunked");
	else if (!bodiless && reply->length >= 0) {
		buf_text(head, "Content-Length: ");
		buf_number(head, (uint64_t)reply->length);
		buf_add(head, "\r\n", 2);
	} else if (!bodiless)
		framing->keep = false;
	if (connection->raw)
		buf_text(head, "Connection: Upgrade\r\n");
	else if (!framing->keep)
		buf_text(head, "Connection: close\r\n");
	else if (framing->old)
		buf_text(head, "Connection: keep-alive\r\n");
	buf_add(head, "\r\n", 2);
	if (head->failed)
		framing->keep = false;
}

void
httpd_begin_head(struct buf *head, const struct httpd_reply *reply)
{
	status_line(head, reply->status);
	buf_add(head, reply->lines, reply->lines_bytes);
	if (reply->type != NULL && reply->type[0] != '\0')
		buf_header(head, "Content-Type", reply->type);
}

int
httpd_respond(struct httpd_connection *connection, struct buf *head,
    const struct httpd_reply *reply)
{
	bool part = reply->part_bytes > 0 && !connection->framing.bare;
	bool large = part && reply->taken && reply->part_bytes >= LARGE_BYTES;
	uv_buf_t parts[3];
	int result;

	if (httpd_has_unread_body(connection))
		skip_body(connection);
	else if (connection->phase == HTTPD_BODY) {
		/* The body is incomplete, so discard the rest and close. */
		connection->phase = HTTPD_ANSWER;
		connection->framing.keep = false;
		httpd_set_due(connection, 0);
	}
	if (connection->raw || (connection->ended &&
	    connection->input_bytes == 0))
		connection->framing.keep = false;
	add_framing(connection, head, reply);
	if (connection->chunked && part)
		buf_chunk_size(head, reply->part_bytes);
	parts[0] = uv_buf_init(head->text, (unsigned int)head->length);
	parts[1] = uv_buf_init((char *)reply->part,
	    (unsigned int)reply->part_bytes);
	parts[2] = uv_buf_init((char *)"\r\n", 2);
	result = send_parts(connection, parts, !part || large ? 1 :
	    connection->chunked ? 3 : 2);
	if (large && result == 0)
		return record_write(connection, stream_send(&connection->stream,
		    parts[1].base, reply->part_bytes), reply->part_bytes);
	if (large && result == -EAGAIN)
		result = send_parts(connection, parts + 1, 1);
	if (reply->taken)
		free((char *)reply->part);
	return result;
}

int
httpd_part(struct httpd_connection *connection, const char *bytes,
    size_t length)
{
	char size[20];
	struct buf lines = { .text = size, .capacity = sizeof(size) };
	uv_buf_t parts[3];

	if (length == 0 || connection->framing.bare)
		return 0;
	parts[1] = uv_buf_init((char *)bytes, (unsigned int)length);
	if (!connection->chunked)
		return send_parts(connection, parts + 1, 1);
	buf_chunk_size(&lines, length);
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
