/*
 * Check the exact bytes of the HTTP server's responses, with requests that
 * arrive all at once or one byte at a time.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "../collect/loop_await.h"
#include "../scratch.h"
#include "../suite.h"
#include "http/httpd.h"

#define HOST	"Host: x\r\n"
#define PLAIN	"Content-Type: text/plain\r\n"
#define OK	"HTTP/1.1 200 OK\r\n" PLAIN
#define BAD	"HTTP/1.1 400 Bad Request\r\n" PLAIN
#define CLOSE	"Connection: close\r\n\r\n"
#define CHUNKS	"Transfer-Encoding: chunked\r\n"

#define LARGE_BYTES	(16 << 20)

struct served {
	struct httpd_connection	http;		/* must be first */
	char			path[16];
	char			body[64];
	size_t			length;
};

struct server {
	struct httpd		http;
	uv_loop_t		loop;
	uv_pipe_t		listener;
	struct stream_scratch	scratch;
	char			directory[SCRATCH_BYTES];
	struct sockaddr_un	address;
};

/* Send a response.  A length of -1 starts a streaming response. */
static void
answer(struct httpd_connection *http, int status, const char *text,
    int64_t length)
{
	struct httpd_reply whole = { .status = status, .type = "text/plain",
		.length = length, .part = text, .part_bytes = strlen(text) };
	char bytes[512];
	struct buf head = { .text = bytes, .capacity = sizeof(bytes) };

	httpd_begin_head(&head, &whole);
	CU_ASSERT_EQUAL(httpd_respond(http, &head, &whole), 0);
}

static void
on_refuse(struct httpd_connection *http, const struct http_refusal *refusal)
{
	answer(http, refusal->status, refusal->why,
	    (int64_t)strlen(refusal->why));
	httpd_next(http);
}

/* Requests for /no are rejected without reading the body. */
static void
on_head(struct httpd_connection *http, const char *bytes, size_t length)
{
	struct served *served = (struct served *)http;
	struct http_refusal refusal;
	struct http_request request;
	char head[256] = "";

	memcpy(head, bytes, length);
	if (http_request_read(&request, head, length, &refusal) != 0) {
		httpd_refuse(http, &refusal);
		return;
	}
	http->framing = request.framing;
	served->length = 0;
	snprintf(served->path, sizeof(served->path), "%s", request.target);
	if (strcmp(served->path, "/no") == 0) {
		answer(http, 404, "no", 2);
		httpd_next(http);
	} else
		httpd_read_body(http, sizeof(served->body) - 1);
}

/* The connection whose request body is paused, or NULL. */
static struct served *held;

static bool
on_body(struct httpd_connection *http, const char *bytes, size_t length)
{
	struct served *served = (struct served *)http;

	memcpy(served->body + served->length, bytes, length);
	served->length += length;
	if (strcmp(served->path, "/held") == 0 ||
	    strcmp(served->path, "/early") == 0) {
		CU_ASSERT_PTR_NULL(held);
		held = served;
		httpd_hold_body(http, true);
	}
	return true;
}

/*
 * Resume the paused request once the client has half-closed, which must not
 * have ended the connection.
 */
static void
let_go(void)
{
	struct served *served = held;

	if (served == NULL || !served->http.ended)
		return;
	held = NULL;
	CU_ASSERT_EQUAL(served->length, 1);
	if (strcmp(served->path, "/early") == 0) {
		answer(&served->http, 200, "early", 5);
		httpd_next(&served->http);
	} else {
		served->path[1] = '\0';
		httpd_hold_body(&served->http, false);
	}
}

static void
answer_large(struct httpd_connection *http)
{
	struct httpd_reply reply = { .status = 200, .length = LARGE_BYTES,
		.part = calloc(1, LARGE_BYTES), .part_bytes = LARGE_BYTES,
		.taken = true };
	char bytes[512];
	struct buf head = { .text = bytes, .capacity = sizeof(bytes) };

	httpd_begin_head(&head, &reply);
	CU_ASSERT_EQUAL(httpd_respond(http, &head, &reply), -EAGAIN);
}

static void
on_request(struct httpd_connection *http)
{
	struct served *served = (struct served *)http;

	served->body[served->length] = '\0';
	if (strcmp(served->path, "/parts") == 0) {
		answer(http, 200, "one", -1);
		CU_ASSERT_EQUAL(httpd_part(http, "three", 5), 0);
		httpd_end(http);
	} else if (strcmp(served->path, "/none") == 0)
		answer(http, 204, "", 0);
	else if (strcmp(served->path, "/large") == 0)
		answer_large(http);
	else
		answer(http, 200, served->body, (int64_t)served->length);
	httpd_next(http);
}

static void
on_closed(struct httpd_connection *http)
{
	free(http);
}

static void
on_connection(uv_stream_t *listener, int status)
{
	struct server *server = listener->data;
	struct served *served = calloc(1, sizeof(*served));

	CU_ASSERT_EQUAL(status, 0);
	CU_ASSERT_EQUAL(httpd_accept(&server->http, &served->http, listener),
	    0);
	CU_ASSERT_EQUAL(httpd_start(&served->http, NULL), 0);
}

static void
server_open(struct server *server)
{
	static const struct httpd_events events = {
		.head = on_head,
		.body = on_body,
		.request = on_request,
		.refuse = on_refuse,
		.failed = httpd_close,
		.closed = on_closed,
	};

	memset(server, 0, sizeof(*server));
	scratch_make(server->directory, "httpd");
	server->address.sun_family = AF_UNIX;
	snprintf(server->address.sun_path, sizeof(server->address.sun_path),
	    "%s/socket", server->directory);
	uv_loop_init(&server->loop);
	server->http.loop = &server->loop;
	server->http.scratch = &server->scratch;
	server->http.events = &events;
	server->http.timed = true;
	server->http.limits = (struct httpd_limits){
		.head = { 64, 200, 4 }, .idle_ms = 60000, .head_ms = 60000,
		.take_ms = 60000, .linger_ms = 60000, .linger_max_ms = 60000
	};
	uv_timer_init(&server->loop, &server->http.timer);
	uv_pipe_init(&server->loop, &server->listener, 0);
	server->listener.data = server;
	CU_ASSERT_EQUAL_FATAL(uv_pipe_bind(&server->listener,
	    server->address.sun_path), 0);
	CU_ASSERT_EQUAL_FATAL(uv_listen((uv_stream_t *)&server->listener, 8,
	    on_connection), 0);
}

static void
server_close(struct server *server)
{
	uv_close((uv_handle_t *)&server->listener, NULL);
	uv_close((uv_handle_t *)&server->http.timer, NULL);
	uv_run(&server->loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&server->loop), 0);
	CU_ASSERT_EQUAL(server->http.counters.connections, 0);
	scratch_remove(server->directory);
}

/* Append received data to text.  Returns true if the server has closed. */
static bool
has_ended(int descriptor, char *text, size_t size)
{
	size_t length = strlen(text);
	ssize_t got;

	let_go();
	while ((got = recv(descriptor, text + length, size - length - 1,
	    MSG_DONTWAIT)) > 0)
		length += (size_t)got;
	text[length] = '\0';
	return got == 0;
}

/* Send the requests in pieces, half-close and compare the responses. */
static void
check(struct server *server, const char *requests, size_t piece,
    const char *answers)
{
	int descriptor = socket(AF_UNIX, SOCK_STREAM, 0);
	size_t length = strlen(requests), at, count;
	char text[1024] = "";

	CU_ASSERT_EQUAL_FATAL(connect(descriptor,
	    (struct sockaddr *)&server->address, sizeof(server->address)), 0);
	for (at = 0; at < length; at += count) {
		count = piece < length - at ? piece : length - at;
		CU_ASSERT_EQUAL(send(descriptor, requests + at, count,
		    MSG_NOSIGNAL), (ssize_t)count);
		uv_run(&server->loop, UV_RUN_NOWAIT);
	}
	CU_ASSERT_EQUAL(shutdown(descriptor, SHUT_WR), 0);
	AWAIT(&server->loop, has_ended(descriptor, text, sizeof(text)));
	if (strcmp(text, answers) != 0)
		printf("\n%s\nis answered:\n%s\n", requests, text);
	CU_ASSERT_STRING_EQUAL(text, answers);
	close(descriptor);
}

static void
response_framing_follows_request(void)
{
	static const char *const cases[][2] = {
		{ "POST / HTTP/1.1\r\n" HOST "Content-Length: 2\r\n\r\nab"
		    "POST / HTTP/1.1\r\n" HOST CHUNKS
		    "\r\n2\r\ncd\r\n1\r\ne\r\n0\r\n\r\n",
		    OK "Content-Length: 2\r\n\r\nab"
		    OK "Content-Length: 3\r\n\r\ncde" },
		{ "GET /parts HTTP/1.1\r\n" HOST "\r\n", OK CHUNKS
		    "\r\n3\r\none\r\n5\r\nthree\r\n0\r\n\r\n" },
		{ "GET /parts HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
		    OK CLOSE "onethree" },
		{ "GET /none HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n",
		    "HTTP/1.1 204 No Content\r\n" PLAIN CLOSE },
		/* HEAD must not suppress the body of the next response. */
		{ "HEAD /parts HTTP/1.1\r\n" HOST "\r\nGET /\n",
		    OK CHUNKS "\r\n" BAD "Content-Length: 33\r\n" CLOSE
		    "line ends with LF instead of CRLF" },
		/* The small body of a rejected request is discarded. */
		{ "POST /no HTTP/1.1\r\n" HOST "Content-Length: 4\r\n\r\nGET "
		    "GET / HTTP/1.1\r\n" HOST "\r\n",
		    "HTTP/1.1 404 Not Found\r\n" PLAIN
		    "Content-Length: 2\r\n\r\nno"
		    OK "Content-Length: 0\r\n\r\n" },
	};
	struct server server;
	size_t i;

	server_open(&server);
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		check(&server, cases[i][0], 1000, cases[i][1]);
		check(&server, cases[i][0], 1, cases[i][1]);
	}
	server_close(&server);
}

/*
 * A handler that forwards a body may be slower than the client, or may respond
 * before the body is complete.
 */
static void
body_waits_for_slow_handler(void)
{
	struct server server;

	server_open(&server);
	check(&server, "POST /held HTTP/1.1\r\n" HOST
	    "Content-Length: 4\r\n\r\nabcd", 1,
	    OK "Content-Length: 4\r\n" CLOSE "abcd");
	check(&server, "POST /early HTTP/1.1\r\n" HOST
	    "Content-Length: 9\r\n\r\nabcd", 1,
	    OK "Content-Length: 5\r\n" CLOSE "early");
	server_close(&server);
}

/* Read all that has arrived, and return whether the total reaches "wanted". */
static bool
has_read(int descriptor, size_t *total, size_t wanted)
{
	char bytes[4096];
	ssize_t got;

	while ((got = recv(descriptor, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0)
		*total += (size_t)got;
	return *total >= wanted;
}

static void
send_timeout_spares_client_that_reads(void)
{
	static const char request[] = "GET /large HTTP/1.1\r\n" HOST "\r\n";
	int descriptor = socket(AF_UNIX, SOCK_STREAM, 0);
	struct httpd_connection *http;
	struct server server;
	size_t total = 0;

	server_open(&server);
	CU_ASSERT_EQUAL_FATAL(connect(descriptor,
	    (struct sockaddr *)&server.address, sizeof(server.address)), 0);
	CU_ASSERT(send(descriptor, request, strlen(request), 0) > 0);
	AWAIT(&server.loop, has_read(descriptor, &total, 2 << 20));
	http = server.http.connections;
	CU_ASSERT_FALSE(httpd_expire(http, http->due_ms));
	/* The client has read nothing during the second period. */
	CU_ASSERT_TRUE(httpd_expire(http, http->due_ms));
	close(descriptor);
	server_close(&server);
}

static const struct suite_test tests[] = {
	{ "the send timeout spares a client that reads",
	    send_timeout_spares_client_that_reads },
	{ "response framing follows the request",
	    response_framing_follows_request },
	{ "a body waits for a slow handler", body_waits_for_slow_handler },
};

SUITE_MAIN("http-httpd", tests)
