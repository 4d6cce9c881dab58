#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <nghttp2/nghttp2.h>

#include "http/http2.h"
#include "http/http2_session.h"
#include "lib/util.h"

static struct http2_session *
session_of(const struct stream *stream)
{
	return stream->carried;
}

static uint64_t
now_ms(const struct http2_session *session)
{
	return uv_now(session->connection->server->loop);
}

static void	on_prepare(uv_prepare_t *prepare);

void
http2_change(struct http2_session *session)
{
	struct http2 *http2 = session->http2;

	if (session->changed)
		return;
	if (http2->changed == NULL)
		uv_prepare_start(&http2->prepare, on_prepare);
	session->changed = true;
	session->next = http2->changed;
	http2->changed = session;
}

/* Allow two bytes over the limit, so that an oversized head is detected. */
static size_t
head_bytes_max(const struct http2_session *session)
{
	return session->connection->server->limits.head.head_bytes + 2;
}

static void
reset_head(struct http2_session *session)
{
	free(session->head.text);
	memset(&session->head, 0, sizeof(session->head));
}

static bool
is_request(const nghttp2_frame *frame)
{
	return frame->hd.type == NGHTTP2_HEADERS &&
	    frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int
on_head(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *context)
{
	(void)nghttp2;
	if (is_request(frame))
		reset_head(context);
	return 0;
}

static int
on_header(nghttp2_session *nghttp2, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_bytes, const uint8_t *value,
    size_t value_bytes, uint8_t flags, void *context)
{
	const struct http2_text texts[] = { { (const char *)name, name_bytes },
		{ (const char *)value, value_bytes } };
	struct http2_session *session = context;

	(void)nghttp2;
	(void)flags;
	/* Trailers are ignored. */
	return !is_request(frame) || http2_head_add(&session->head,
	    head_bytes_max(session), &texts[0], &texts[1]) == 0 ? 0 :
	    NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
}

/* Reject the request.  By default nghttp2 would only ignore the header. */
static int
on_invalid_header(nghttp2_session *nghttp2, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_bytes, const uint8_t *value,
    size_t value_bytes, uint8_t flags, void *context)
{
	(void)nghttp2;
	(void)frame;
	(void)name;
	(void)name_bytes;
	(void)value;
	(void)value_bytes;
	(void)flags;
	(void)context;
	return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
}

static void
begin_request(struct http2_session *session, const nghttp2_frame *frame)
{
	bool body = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0;
	int32_t id = frame->hd.stream_id;
	struct http2_stream *stream = http2_head_end(&session->head,
	    head_bytes_max(session), body) != 0 ? NULL :
	    http2_open(session, id);

	if (stream == NULL) {
		(void)nghttp2_submit_rst_stream(session->nghttp2,
		    NGHTTP2_FLAG_NONE, id, NGHTTP2_REFUSED_STREAM);
	} else {
		stream->chunked = body && !session->head.sized;
		http2_feed(session, id, session->head.text,
		    session->head.length);
	}
	reset_head(session);
}

static int
on_frame(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *context)
{
	(void)nghttp2;
	if (is_request(frame))
		begin_request(context, frame);
	else if ((frame->hd.type == NGHTTP2_DATA ||
	    frame->hd.type == NGHTTP2_HEADERS) &&
	    (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0)
		http2_end_body(context, frame->hd.stream_id);
	return 0;
}

static int
on_data(nghttp2_session *nghttp2, uint8_t flags, int32_t id,
    const uint8_t *bytes, size_t length, void *context)
{
	(void)flags;
	/* A paused stream must not use up the connection's window. */
	(void)nghttp2_session_consume_connection(nghttp2, length);
	if (length > 0)
		http2_feed_body(context, id, (const char *)bytes, length);
	return 0;
}

/* Called on a client reset, a protocol error or normal completion. */
static int
on_stream_close(nghttp2_session *nghttp2, int32_t id, uint32_t error,
    void *context)
{
	struct http2_session *session = context;
	struct http2_stream *stream = http2_find(session, id);

	(void)error;
	if (stream == NULL)
		return 0;
	if (!stream->stream->finished && ++session->resets > HTTP2_RESETS_MAX)
		(void)nghttp2_session_terminate_session(nghttp2,
		    NGHTTP2_ENHANCE_YOUR_CALM);
	(void)nghttp2_session_set_stream_user_data(nghttp2, id, NULL);
	stream->id = 0;
	stream->stream->events->failed(stream->stream, "HTTP/2 stream closed");
	return 0;
}

/* Free the session and restore the connection's original callbacks. */
static void
release_session(struct http2_session *session)
{
	struct http2_session **place = &session->http2->changed;
	struct stream *stream = &session->connection->stream, *output;

	while (!LIST_EMPTY(&session->streams)) {
		output = LIST_FIRST(&session->streams)->stream;
		output->events->failed(output, "HTTP/2 connection closed");
	}
	while (session->changed && *place != session)
		place = &(*place)->next;
	if (session->changed)
		*place = session->next;
	nghttp2_session_del(session->nghttp2);
	free(session->head.text);
	stream->events = session->events;
	stream->carried = NULL;
	free(session);
}

static void
fail_session(struct http2_session *session, const char *why)
{
	struct stream *stream = &session->connection->stream;

	release_session(session);
	stream->events->failed(stream, why);
}

static int
write_record(struct http2_session *session, size_t length)
{
	struct httpd_connection *connection = session->connection;
	const uv_buf_t part = uv_buf_init(session->http2->record,
	    (unsigned int)length);
	int result = stream_pass(&connection->stream, &part, 1);

	if (result == 0 && !connection->slow) {
		connection->slow = true;
		httpd_set_due(connection, connection->server->limits.take_ms);
	}
	/* httpd_expire() measures the client's progress against this. */
	if (result == 0)
		connection->unsent = stream_unsent(&connection->stream);
	return result < 0 ? result : 0;
}

/* Send all that flow control allows, which fits() relies on. */
static int
send_frames(struct http2_session *session)
{
	char *record = session->http2->record;
	size_t held = 0, part;
	const uint8_t *frame;
	ssize_t length;
	int error = 0;

	while (error == 0 && (length = nghttp2_session_mem_send(
	    session->nghttp2, &frame)) != 0) {
		if (length < 0)
			return -EPIPE;
		for (; error == 0 && length > 0; length -= (ssize_t)part) {
			part = MIN(sizeof(session->http2->record) - held,
			    (size_t)length);
			memcpy(record + held, frame, part);
			frame += part;
			held += part;
			if (held < sizeof(session->http2->record))
				continue;
			error = write_record(session, held);
			held = 0;
		}
	}
	return error != 0 || held == 0 ? error : write_record(session, held);
}

/* Close the connection after the session's last frame has been sent. */
static void
end_session(struct http2_session *session)
{
	struct httpd_connection *connection = session->connection;

	release_session(session);
	connection->framing.keep = false;
	httpd_next(connection);
}

static void
flush_session(struct http2_session *session)
{
	if (session->connection->slow || httpd_is_closing(session->connection))
		return;
	if (send_frames(session) != 0) {
		fail_session(session, "cannot send data to the peer");
		return;
	}
	if (session->connection->slow)
		return;
	http2_wake(session);
	if (!session->changed && !nghttp2_session_want_read(session->nghttp2) &&
	    !nghttp2_session_want_write(session->nghttp2))
		end_session(session);
}

void
http2_flush(struct http2 *http2)
{
	struct http2_session *session;

	while ((session = http2->changed) != NULL) {
		http2->changed = session->next;
		session->changed = false;
		flush_session(session);
	}
}

static void
on_prepare(uv_prepare_t *prepare)
{
	http2_flush((struct http2 *)prepare);
	uv_prepare_stop(prepare);
}

static void
on_received(struct stream *stream, const char *bytes, size_t count)
{
	struct http2_session *session = session_of(stream);
	ssize_t used = nghttp2_session_mem_recv(session->nghttp2,
	    (const uint8_t *)bytes, count);

	if (used < 0)
		fail_session(session, nghttp2_strerror((int)used));
	else
		http2_change(session);
}

static void
on_ended(struct stream *stream)
{
	fail_session(session_of(stream), "client closed the connection");
}

static void
on_sent(struct stream *stream)
{
	struct http2_session *session = session_of(stream);

	session->connection->slow = false;
	httpd_set_due(session->connection, 0);
	http2_change(session);
}

static void
on_failed(struct stream *stream, const char *why)
{
	fail_session(session_of(stream), why);
}

static void
on_closed(struct stream *stream)
{
	release_session(session_of(stream));
	stream->events->closed(stream);
}

static nghttp2_session *
create_nghttp2_session(struct http2_session *session)
{
	nghttp2_session_callbacks *callbacks = NULL;
	nghttp2_session *made = NULL;
	nghttp2_option *option = NULL;

	if (nghttp2_session_callbacks_new(&callbacks) != 0 ||
	    nghttp2_option_new(&option) != 0)
		goto out;
	nghttp2_option_set_no_auto_window_update(option, 1);
	nghttp2_option_set_no_closed_streams(option, 1);
	nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks,
	    on_head);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_invalid_header_callback(callbacks,
	    on_invalid_header);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks,
	    on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks,
	    on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks,
	    on_stream_close);
	if (nghttp2_session_server_new2(&made, callbacks, session, option) != 0)
		made = NULL;
out:
	nghttp2_option_del(option);
	nghttp2_session_callbacks_del(callbacks);
	return made;
}

static bool
set_limits(struct http2_session *session)
{
	const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, HTTP2_STREAMS_MAX },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, HTTP2_WINDOW_BYTES },
		{ NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE,
		    (uint32_t)head_bytes_max(session) - 2 },
	};

	return nghttp2_submit_settings(session->nghttp2, NGHTTP2_FLAG_NONE,
	    settings, ARRAY_SIZE(settings)) == 0 &&
	    nghttp2_session_set_local_window_size(session->nghttp2,
	    NGHTTP2_FLAG_NONE, 0, 2 * HTTP2_LONG_WINDOW_BYTES) == 0;
}

bool
http2_begin(struct http2 *http2, struct httpd_connection *connection,
    const char *bytes, size_t length)
{
	static const struct stream_events events = {
		.received = on_received,
		.ended = on_ended,
		.sent = on_sent,
		.failed = on_failed,
		.closed = on_closed,
	};
	struct http2_session *session = calloc(1, sizeof(*session));

	if (session == NULL)
		return false;
	session->http2 = http2;
	session->connection = connection;
	session->generation = http2->generation;
	session->used_ms = now_ms(session);
	session->nghttp2 = create_nghttp2_session(session);
	if (session->nghttp2 == NULL || !set_limits(session)) {
		nghttp2_session_del(session->nghttp2);
		free(session);
		return false;
	}
	session->events = connection->stream.events;
	connection->stream.events = &events;
	connection->stream.carried = session;
	connection->phase = HTTPD_SESSION;
	httpd_set_due(connection, 0);
	on_received(&connection->stream, bytes, length);
	return true;
}

void
http2_renew(struct http2 *http2)
{
	http2->generation++;
}

/*
 * Shut down in two stages (RFC 9113, 6.8).  The client is first notified not
 * to open new streams, and any that it opened before then are still served.
 */
void
http2_poll(struct httpd_connection *connection, bool leaving)
{
	struct http2_session *session = session_of(&connection->stream);
	uint64_t now = now_ms(session);

	session->resets -= MIN(session->resets, HTTP2_RESETS_DECAY);
	if (session->last)
		return;
	if (!session->leaving && (leaving ||
	    session->generation != session->http2->generation)) {
		session->leaving = true;
		session->noticed_ms = now;
		(void)nghttp2_submit_shutdown_notice(session->nghttp2);
		http2_change(session);
	} else if (session->leaving ? now - session->noticed_ms >=
	    HTTP2_NOTICE_MS : LIST_EMPTY(&session->streams) &&
	    now - session->used_ms >= connection->server->limits.idle_ms) {
		session->last = true;
		(void)nghttp2_submit_goaway(session->nghttp2,
		    NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(
		    session->nghttp2), NGHTTP2_NO_ERROR, NULL, 0);
		http2_change(session);
	}
}

void
http2_init(struct http2 *http2, uv_loop_t *loop,
    struct httpd_connection *(*open)(struct httpd_connection *session))
{
	uv_prepare_init(loop, &http2->prepare);
	http2->open = open;
}
