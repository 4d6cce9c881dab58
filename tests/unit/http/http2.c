/* Check that a slow HTTP/2 client receives every response in full. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <nghttp2/nghttp2.h>

#include "../collect/loop_await.h"
#include "../scratch.h"
#include "../suite.h"
#include "http/http2.h"

/* Two responses exceed the connection's initial flow-control window. */
#define ANSWER_BYTES	40000
#define REQUESTS	2
/* This response is many times the size of the socket's buffer. */
#define LARGE_BYTES	(8 << 20)

static struct server {
	struct httpd		http;
	struct http2		http2;
	uv_loop_t		loop;
	uv_pipe_t		listener;
	struct stream_scratch	scratch;
	size_t			answer_bytes;
	unsigned int		answered;
} server;

struct client {
	int		 socket;
	nghttp2_session	*session;
	size_t		 bytes;
	unsigned int	 whole, closed;
};

static void
on_head(struct httpd_connection *http, const char *bytes, size_t length)
{
	static char body[LARGE_BYTES];
	const struct httpd_reply whole = { .status = 200,
		.length = (int64_t)server.answer_bytes, .part = body,
		.part_bytes = server.answer_bytes };
	char text[512];
	struct buf head = { .text = text, .capacity = sizeof(text) };

	(void)bytes;
	(void)length;
	httpd_begin_head(&head, &whole);
	(void)httpd_respond(http, &head, &whole);
	httpd_next(http);
	server.answered++;
}

static bool
on_preface(struct httpd_connection *http, const char *bytes, size_t length)
{
	return http2_begin(&server.http2, http, bytes, length);
}

static struct httpd_connection *
open_stream(struct httpd_connection *session)
{
	(void)session;
	return calloc(1, sizeof(struct httpd_connection));
}

static void
on_closed(struct httpd_connection *http)
{
	free(http);
}

static void
on_connection(uv_stream_t *listener, int status)
{
	struct httpd_connection *http = calloc(1, sizeof(*http));

	CU_ASSERT_EQUAL(status, 0);
	CU_ASSERT_EQUAL(httpd_accept(&server.http, http, listener), 0);
	CU_ASSERT_EQUAL(httpd_start(http, NULL), 0);
}

static void
server_open(struct sockaddr_un *address, size_t answer_bytes)
{
	static const struct httpd_events events = {
		.preface = on_preface,
		.head = on_head,
		.hurry = httpd_close,
		.failed = httpd_close,
		.closed = on_closed,
	};

	memset(&server, 0, sizeof(server));
	server.answer_bytes = answer_bytes;
	uv_loop_init(&server.loop);
	server.http.loop = &server.loop;
	server.http.scratch = &server.scratch;
	server.http.events = &events;
	server.http.limits = (struct httpd_limits){
		.head = { 8192, 8192, 100 }, .idle_ms = 60000,
		.head_ms = 60000, .take_ms = 60000, .linger_ms = 1000,
		.linger_max_ms = 60000
	};
	http2_init(&server.http2, &server.loop, open_stream);
	uv_pipe_init(&server.loop, &server.listener, 0);
	CU_ASSERT_EQUAL_FATAL(uv_pipe_bind(&server.listener,
	    address->sun_path), 0);
	CU_ASSERT_EQUAL_FATAL(uv_listen((uv_stream_t *)&server.listener, 8,
	    on_connection), 0);
}

static void
server_close(void)
{
	uv_close((uv_handle_t *)&server.listener, NULL);
	AWAIT(&server.loop, server.http.counters.connections == 0);
	uv_close((uv_handle_t *)&server.http2.prepare, NULL);
	uv_run(&server.loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&server.loop), 0);
}

static int
on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct client *client = context;

	(void)session;
	client->whole += frame->hd.type == NGHTTP2_DATA &&
	    (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
	return 0;
}

static int
on_data(nghttp2_session *session, uint8_t flags, int32_t id,
    const uint8_t *bytes, size_t length, void *context)
{
	(void)session;
	(void)flags;
	(void)id;
	(void)bytes;
	((struct client *)context)->bytes += length;
	return 0;
}

static int
on_stream_close(nghttp2_session *session, int32_t id, uint32_t error,
    void *context)
{
	(void)session;
	(void)id;
	(void)error;
	((struct client *)context)->closed++;
	return 0;
}

static void
client_open(struct client *client, const struct sockaddr_un *address)
{
	nghttp2_session_callbacks *callbacks;

	client->socket = socket(AF_UNIX, SOCK_STREAM, 0);
	CU_ASSERT_EQUAL_FATAL(connect(client->socket,
	    (const struct sockaddr *)address, sizeof(*address)), 0);
	nghttp2_session_callbacks_new(&callbacks);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks,
	    on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks,
	    on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks,
	    on_stream_close);
	nghttp2_session_client_new(&client->session, callbacks, client);
	nghttp2_session_callbacks_del(callbacks);
	nghttp2_submit_settings(client->session, NGHTTP2_FLAG_NONE, NULL, 0);
}

static void
client_ask(struct client *client)
{
#define FIELD(name, value)	{ (uint8_t *)name, (uint8_t *)value,	\
		sizeof(name) - 1, sizeof(value) - 1, NGHTTP2_NV_FLAG_NONE }
	static const nghttp2_nv fields[] = { FIELD(":method", "GET"),
		FIELD(":scheme", "http"), FIELD(":authority", "x"),
		FIELD(":path", "/") };
#undef FIELD

	CU_ASSERT_TRUE(nghttp2_submit_request(client->session, NULL, fields,
	    sizeof(fields) / sizeof(fields[0]), NULL, NULL) > 0);
}

static void
client_send(struct client *client)
{
	const uint8_t *bytes;
	ssize_t length;

	while ((length = nghttp2_session_mem_send(client->session,
	    &bytes)) > 0)
		CU_ASSERT_EQUAL(send(client->socket, bytes, (size_t)length,
		    MSG_NOSIGNAL), length);
}

/* Process available input.  Returns true once all streams have closed. */
static bool
has_all(struct client *client)
{
	uint8_t bytes[16384];
	ssize_t got;

	while ((got = recv(client->socket, bytes, sizeof(bytes),
	    MSG_DONTWAIT)) > 0)
		CU_ASSERT_EQUAL(nghttp2_session_mem_recv(client->session,
		    bytes, (size_t)got), got);
	client_send(client);
	return client->closed == REQUESTS;
}

static void
response_queued_behind_another_complete(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct client client = { 0 };
	struct httpd_connection *http;
	char directory[SCRATCH_BYTES];
	int i;

	scratch_make(directory, "http2");
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket",
	    directory);
	server_open(&address, ANSWER_BYTES);
	client_open(&client, &address);
	for (i = 0; i < REQUESTS; i++)
		client_ask(&client);
	client_send(&client);
	AWAIT(&server.loop, server.answered == REQUESTS);
	/* Send what the window allows, then expire any lingering streams. */
	uv_run(&server.loop, UV_RUN_NOWAIT);
	for (http = server.http.connections; http != NULL; http = http->next)
		if (http->phase == HTTPD_LINGER)
			(void)httpd_expire(http, http->due_ms);
	AWAIT(&server.loop, has_all(&client));
	CU_ASSERT_EQUAL(client.whole, REQUESTS);
	CU_ASSERT_EQUAL(client.bytes, REQUESTS * ANSWER_BYTES);
	nghttp2_session_del(client.session);
	close(client.socket);
	server_close();
	scratch_remove(directory);
}

/* Read once.  Returns true if "wanted" bytes have arrived, or no more will. */
static bool
has_read(struct client *client, size_t wanted)
{
	uint8_t bytes[65536];
	ssize_t got = recv(client->socket, bytes, sizeof(bytes), MSG_DONTWAIT);

	if (got > 0)
		CU_ASSERT_EQUAL(nghttp2_session_mem_recv(client->session,
		    bytes, (size_t)got), got);
	return got == 0 || client->bytes >= wanted || client->closed > 0;
}

static void
on_tick(uv_timer_t *timer)
{
	(void)timer;
}

static void
steady_reader_outlasts_send_timeout(void)
{
	const nghttp2_settings_entry window = {
		NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 2 * LARGE_BYTES
	};
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct client client = { 0 };
	struct httpd_connection *http;
	char directory[SCRATCH_BYTES];
	uv_timer_t tick;

	scratch_make(directory, "http2");
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket",
	    directory);
	server_open(&address, LARGE_BYTES);
	/* The client reads between turns, so the loop must not block. */
	uv_timer_init(&server.loop, &tick);
	uv_timer_start(&tick, on_tick, 1, 1);
	client_open(&client, &address);
	nghttp2_submit_settings(client.session, NGHTTP2_FLAG_NONE, &window, 1);
	nghttp2_session_set_local_window_size(client.session, NGHTTP2_FLAG_NONE,
	    0, 2 * LARGE_BYTES);
	client_ask(&client);
	client_send(&client);
	/* The send timeout expires after each quarter of the response. */
	for (size_t quarter = 1; quarter < 4; quarter++) {
		AWAIT(&server.loop,
		    has_read(&client, quarter * LARGE_BYTES / 4));
		for (http = server.http.connections; http != NULL;
		    http = http->next)
			CU_ASSERT_FALSE(httpd_expire(http, http->due_ms));
	}
	AWAIT(&server.loop, has_read(&client, LARGE_BYTES + 1));
	CU_ASSERT_EQUAL(client.whole, 1);
	CU_ASSERT_EQUAL(client.bytes, LARGE_BYTES);
	nghttp2_session_del(client.session);
	close(client.socket);
	uv_close((uv_handle_t *)&tick, NULL);
	server_close();
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "a steady reader outlasts the send timeout",
	    steady_reader_outlasts_send_timeout },
	{ "a response queued behind another is complete",
	    response_queued_behind_another_complete },
};

SUITE_MAIN("http-http2", tests)
