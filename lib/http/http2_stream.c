/* HTTP/2 streams: pass requests to their connections and send responses. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/http2_session.h"
#include "lib/util.h"

/* Output buffers up to this size are kept for reuse. */
#define BEHIND_KEPT	((size_t)2 << 10)

struct http2_stream *
http2_find(const struct http2_session *session, int32_t id)
{
	return nghttp2_session_get_stream_user_data(session->nghttp2, id);
}

/* Return the number of response bytes that nghttp2 has not consumed yet. */
static size_t
unsent_bytes(const struct http2_stream *stream)
{
	return stream->stream->behind_bytes - stream->done;
}

static void
consume_output(struct http2_stream *stream, size_t count)
{
	struct stream *output = stream->stream;

	stream->done += count;
	stream->session->unsent -= count;
	if (stream->done < output->behind_bytes)
		return;
	stream->done = output->behind_bytes = 0;
	if (output->behind_room <= BEHIND_KEPT)
		return;
	free(output->behind);
	output->behind = NULL;
	output->behind_room = 0;
}

static ssize_t
on_output(nghttp2_session *nghttp2, int32_t id, uint8_t *place, size_t capacity,
    uint32_t *flags, nghttp2_data_source *source, void *context)
{
	struct http2_stream *stream = http2_find(context, id);
	size_t count = stream == NULL ? 0 : unsent_bytes(stream);

	(void)nghttp2;
	(void)source;
	if (stream == NULL || (count == 0 && !stream->stream->finished))
		return NGHTTP2_ERR_DEFERRED;
	count = MIN(capacity, count);
	if (count > 0)
		memcpy(place, stream->stream->behind + stream->done, count);
	consume_output(stream, count);
	stream->ended = unsent_bytes(stream) == 0 && stream->stream->finished;
	if (stream->ended)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)count;
}

static void
set_field(nghttp2_nv *field, const struct http2_text *name,
    const struct http2_text *value)
{
	*field = (nghttp2_nv){
		.name = (uint8_t *)name->bytes,
		.namelen = name->length,
		.value = (uint8_t *)value->bytes,
		.valuelen = value->length,
	};
}

static int
submit_headers(struct http2_stream *stream, const struct http2_text *status,
    struct http2_text *lines, nghttp2_nv *fields)
{
	static const struct http2_text pseudo = { ":status", 7 };
	nghttp2_data_provider body = { .read_callback = on_output };
	nghttp2_session *nghttp2 = stream->session->nghttp2;
	struct http2_text name, value;
	size_t count = 1;

	set_field(&fields[0], &pseudo, status);
	while (http2_head_next(lines, &name, &value))
		set_field(&fields[count++], &name, &value);
	stream->answered = status->bytes[0] != '1';
	return stream->answered ?
	    nghttp2_submit_response(nghttp2, stream->id, fields, count, &body) :
	    nghttp2_submit_headers(nghttp2, NGHTTP2_FLAG_NONE, stream->id, NULL,
	    fields, count, NULL);
}

/* Submit a response head, which may be informational (1xx) or final. */
static int
submit_response_head(struct http2_stream *stream)
{
	const struct http2_text text = {
		stream->stream->behind + stream->done, unsent_bytes(stream)
	};
	struct http2_text status, lines;
	size_t length = http2_head_read(&text, &status, &lines);
	nghttp2_nv *fields;
	int error;

	/* The shortest header line, "a:" plus CRLF, has four bytes. */
	fields = length == 0 ? NULL : malloc((length / 4 + 1) *
	    sizeof(fields[0]));
	if (fields == NULL)
		return -EPIPE;
	error = submit_headers(stream, &status, &lines, fields);
	free(fields);
	consume_output(stream, length);
	return error == 0 ? 0 : -EPIPE;
}

/*
 * Check whether all queued output can be sent in the next flush.  A large
 * window says nothing about the socket, so only a small amount ever fits.
 */
static bool
fits(const struct http2_stream *stream)
{
	const struct http2_session *session = stream->session;
	size_t left = unsent_bytes(stream);

	return left == 0 || (!session->connection->slow &&
	    left <= STREAM_STEP_BYTES &&
	    (size_t)nghttp2_session_get_stream_remote_window_size(
	    session->nghttp2, stream->id) >= left &&
	    (size_t)nghttp2_session_get_remote_window_size(session->nghttp2) >=
	    session->unsent);
}

static int
on_pass(struct stream *output, size_t length)
{
	struct http2_stream *stream = output->carried;
	struct http2_session *session = stream->session;

	session->unsent += length;
	http2_change(session);
	if (stream->answered)
		(void)nghttp2_session_resume_data(session->nghttp2, stream->id);
	else if (submit_response_head(stream) != 0)
		return -EPIPE;
	if (fits(stream))
		return 1;
	session->waiting += !stream->waits;
	stream->waits = true;
	return 0;
}

static size_t
on_capacity(const struct stream *output)
{
	const struct http2_stream *stream = output->carried;
	size_t capacity = stream_capacity(&stream->session->connection->stream);

	return MIN(capacity,
	    (size_t)nghttp2_session_get_stream_remote_window_size(
	    stream->session->nghttp2, stream->id));
}

static size_t
on_unsent(const struct stream *output)
{
	return unsent_bytes(output->carried);
}

static int
on_finish(struct stream *output)
{
	struct http2_stream *stream = output->carried;

	(void)nghttp2_session_resume_data(stream->session->nghttp2, stream->id);
	http2_change(stream->session);
	return 0;
}

static bool
on_waits(const struct stream *output)
{
	const struct http2_stream *stream = output->carried;

	return stream->id != 0 && !stream->ended;
}

/* Reopen the flow control window for data that has been read. */
static void
on_watch(struct stream *output)
{
	struct http2_stream *stream = output->carried;
	nghttp2_session *nghttp2 = stream->session->nghttp2;
	bool was_long = stream->read >= HTTP2_LONG_WINDOW_BYTES;

	if (output->read_limit == 0 || stream->unread == 0 || stream->id == 0)
		return;
	(void)nghttp2_session_consume_stream(nghttp2, stream->id,
	    stream->unread);
	stream->read += stream->unread;
	stream->unread = 0;
	if (!was_long && stream->read >= HTTP2_LONG_WINDOW_BYTES)
		(void)nghttp2_session_set_local_window_size(nghttp2,
		    NGHTTP2_FLAG_NONE, stream->id, HTTP2_LONG_WINDOW_BYTES);
	http2_change(stream->session);
}

static void
on_close(struct stream *output)
{
	struct http2_stream *stream = output->carried;
	struct http2_session *session = stream->session;
	size_t left = unsent_bytes(stream);

	if (stream->id != 0) {
		(void)nghttp2_session_set_stream_user_data(session->nghttp2,
		    stream->id, NULL);
		(void)nghttp2_submit_rst_stream(session->nghttp2,
		    NGHTTP2_FLAG_NONE, stream->id, output->finished &&
		    left == 0 ? NGHTTP2_NO_ERROR : NGHTTP2_INTERNAL_ERROR);
	}
	session->unsent -= left;
	session->waiting -= stream->waits;
	LIST_REMOVE(stream, of_session);
	session->used_ms = uv_now(session->connection->server->loop);
	http2_change(session);
	free(stream);
	output->carried = NULL;
}

static const struct stream_carrier carrier = {
	.pass = on_pass,
	.watch = on_watch,
	.capacity = on_capacity,
	.finish = on_finish,
	.waits = on_waits,
	.unsent = on_unsent,
	.close = on_close,
};

/* The stream may already be closed, and the callback may close it. */
void
http2_feed(const struct http2_session *session, int32_t id, const char *bytes,
    size_t length)
{
	const struct http2_stream *stream = http2_find(session, id);

	if (stream != NULL)
		stream->stream->events->received(stream->stream, bytes, length);
}

struct http2_stream *
http2_open(struct http2_session *session, int32_t id)
{
	struct http2_stream *stream = calloc(1, sizeof(*stream));
	struct httpd_connection *connection = stream == NULL ? NULL :
	    session->http2->open(session->connection);

	if (connection == NULL) {
		free(stream);
		return NULL;
	}
	stream->session = session;
	stream->stream = &connection->stream;
	stream->id = id;
	LIST_INSERT_HEAD(&session->streams, stream, of_session);
	(void)nghttp2_session_set_stream_user_data(session->nghttp2, id,
	    stream);
	httpd_carry(session->connection->server, connection, &carrier, stream);
	connection->stream.secure = session->connection->stream.secure;
	return stream;
}

void
http2_feed_body(struct http2_session *session, int32_t id, const char *bytes,
    size_t length)
{
	struct http2_stream *stream = http2_find(session, id);
	char size[20], end[] = "\r\n";
	struct buf lines = { .text = size, .capacity = sizeof(size) };

	if (stream == NULL)
		return;
	stream->unread += length;
	if (stream->chunked) {
		buf_chunk_size(&lines, length);
		http2_feed(session, id, size, lines.length);
		http2_feed(session, id, bytes, length);
		http2_feed(session, id, end, sizeof(end) - 1);
	} else
		http2_feed(session, id, bytes, length);
	stream = http2_find(session, id);
	if (stream != NULL)
		on_watch(stream->stream);
}

void
http2_end_body(struct http2_session *session, int32_t id)
{
	const struct http2_stream *stream = http2_find(session, id);
	char last[] = "0\r\n\r\n";

	if (stream != NULL && stream->chunked)
		http2_feed(session, id, last, sizeof(last) - 1);
}

void
http2_wake(struct http2_session *session)
{
	struct http2_stream *stream = LIST_FIRST(&session->streams);

	while (session->waiting > 0 && stream != NULL) {
		if (!stream->waits || unsent_bytes(stream) > 0) {
			stream = LIST_NEXT(stream, of_session);
			continue;
		}
		stream->waits = false;
		session->waiting--;
		stream->stream->events->sent(stream->stream);
		/* The callback may have closed any stream, so start over. */
		stream = LIST_FIRST(&session->streams);
	}
}
