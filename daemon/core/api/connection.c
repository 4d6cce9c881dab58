/* API connections: identifies the peer and dispatches its requests. */
#include <stdlib.h>
#include <string.h>

#include "core/api/server.h"

#define HEAD_BYTES	512

static struct api_connection *
connection_of(struct httpd_connection *http)
{
	return (struct api_connection *)http;
}

void
connection_close(struct api_connection *connection)
{
	struct api_exchange *exchange = connection->exchange;
	enum httpd_phase phase = connection->http.phase;
	struct api *api = connection->api;

	if (httpd_is_closing(&connection->http))
		return;
	httpd_close(&connection->http);
	if (connection->refused)
		api->refusal_count--;
	if (phase == HTTPD_HANDSHAKE)
		api->handshakes--;
	if (connection->counted)
		admit_gone(connection);
	connection->exchange = NULL;
	if (exchange == NULL)
		return;
	exchange->connection = NULL;
	if (phase != HTTPD_ANSWER)
		exchange_free(exchange);
	else if (exchange->hurry != NULL)
		exchange->hurry(exchange);
}

void
connection_respond(struct api_connection *connection,
    const struct reply_row *row, const char *type, const char *allow,
    void *body, size_t length)
{
	const struct httpd_reply response = {
		.status = row->http,
		.type = type,
		.length = (int64_t)length,
		.part = body,
		.part_bytes = length,
		.taken = true,
	};
	char text[HEAD_BYTES];
	struct buf head = { .text = text, .capacity = sizeof(text) };

	httpd_begin_head(&head, &response);
	buf_text(&head, "Cache-Control: no-store\r\nDrover-Reply: ");
	buf_number(&head, (uint64_t)row->number);
	buf_text(&head, "\r\n");
	if (allow[0] != '\0')
		buf_header(&head, "Allow", allow);
	if (row->http == 401)
		buf_header(&head, "WWW-Authenticate", "Bearer");
	(void)httpd_respond(&connection->http, &head, &response);
	httpd_next(&connection->http);
}

/* Send a refusal and close the connection after it. */
static void
refuse(struct api_connection *connection, enum reply reply, const char *detail)
{
	size_t length = 0;
	char *body = exchange_body(reply, detail, NULL, NULL, &length);

	exchange_free(connection->exchange);
	connection->exchange = NULL;
	connection->http.framing.keep = false;
	connection_respond(connection, reply_find(reply), "application/json",
	    "", body, length);
}

static void
on_refuse(struct httpd_connection *http, const struct http_refusal *refusal)
{
	struct request_refusal wrong;

	(void)request_refuse(&wrong, refusal);
	refuse(connection_of(http), wrong.reply, wrong.detail);
}

static void
on_head(struct httpd_connection *http, const char *bytes, size_t length)
{
	struct api_connection *connection = connection_of(http);
	struct request_refusal refusal = { REPLY_INTERNAL, "out of memory" };
	struct api_exchange *exchange = calloc(1, sizeof(*exchange));

	connection->exchange = exchange;
	if (exchange == NULL || request_read(&exchange->request, bytes, length,
	    &refusal) != 0) {
		refuse(connection, refusal.reply, refusal.detail);
		return;
	}
	http->framing = exchange->request.framing;
	httpd_read_body(http, API_BODY_BYTES_MAX);
}

static bool
on_body(struct httpd_connection *http, const char *bytes, size_t length)
{
	struct api_request *request = &connection_of(http)->exchange->request;

	if (request->body == NULL)
		request->body = malloc(request->body_bytes + 1);
	if (request->body == NULL)
		return false;
	memcpy(request->body + http->body_bytes, bytes, length);
	request->body[http->body_bytes + length] = '\0';
	return true;
}

static void
on_request(struct httpd_connection *http)
{
	struct api_connection *connection = connection_of(http);
	struct api_exchange *exchange = connection->exchange;

	exchange->api = connection->api;
	exchange->connection = connection;
	exchange->peer = connection->peer;
	if (connection->inner)
		peer_of_text(&exchange->peer, exchange->request.from);
	connection->in_a_row = http->input_bytes == 0 ? 0 :
	    connection->in_a_row + 1;
	if (connection->in_a_row % API_REQUESTS_A_TURN == 0 &&
	    connection->in_a_row > 0)
		connection_pause(connection, 1, serve_again);
	else
		serve(exchange);
}

void
connection_pause(struct api_connection *connection, uint64_t ms,
    void (*hurry)(struct api_exchange *exchange))
{
	connection->exchange->hurry = hurry;
	httpd_set_due(&connection->http, ms);
}

/* If a handler has deferred its response, make it respond now. */
static void
on_hurry(struct httpd_connection *http)
{
	struct api_exchange *exchange = connection_of(http)->exchange;

	if (exchange->hurry != NULL)
		exchange->hurry(exchange);
}

static void
on_ready(struct httpd_connection *http)
{
	connection_of(http)->api->handshakes--;
}

static void
on_failed(struct httpd_connection *http)
{
	connection_close(connection_of(http));
}

static void
on_closed(struct httpd_connection *http)
{
	struct api *api = connection_of(http)->api;

	free(http);
	api_handle_closed(api);
}

const struct httpd_events connection_events = {
	.ready = on_ready,
	.head = on_head,
	.body = on_body,
	.request = on_request,
	.refuse = on_refuse,
	.hurry = on_hurry,
	.failed = on_failed,
	.closed = on_closed,
};

static int
identify(struct api_connection *connection, uv_stream_t *listener)
{
	struct stream *stream = &connection->http.stream;
	struct sockaddr_storage address;
	int length = sizeof(address);
	uv_os_fd_t descriptor;

	if (connection->inner) {
		peer_of_text(&connection->peer, "");
		return 0;
	}
	if (listener->type == UV_NAMED_PIPE)
		return uv_fileno(&stream->uv.handle, &descriptor) != 0 ? -1 :
		    peer_identify(&connection->peer, descriptor,
		    connection->api->group);
	if (uv_tcp_getpeername(&stream->uv.tcp, (struct sockaddr *)&address,
	    &length) != 0)
		return -1;
	peer_of_address(&connection->peer, (struct sockaddr *)&address);
	return 0;
}

/* Start the TLS handshake.  Rejected connections are closed silently. */
static void
start_tls(struct api_connection *connection)
{
	struct api *api = connection->api;
	struct tls *tls = admit(connection) ? tls_new(api->tls) : NULL;

	if (tls != NULL)
		api->handshakes++;
	if (tls == NULL || httpd_start(&connection->http, tls) != 0)
		connection_close(connection);
}

void
connection_open(struct api *api, uv_stream_t *listener)
{
	struct api_connection *connection = calloc(1, sizeof(*connection));

	if (connection == NULL)
		return;
	connection->api = api;
	connection->inner = listener == (uv_stream_t *)&api->inner;
	api->handles++;
	if (httpd_accept(&api->http, &connection->http, listener) != 0 ||
	    identify(connection, listener) != 0) {
		connection_close(connection);
	} else if (listener->type == UV_TCP) {
		start_tls(connection);
	} else if (admit(connection)) {
		(void)httpd_start(&connection->http, NULL);
	} else if (api->refusal_count >= API_REFUSALS_MAX) {
		connection_close(connection);
	} else {
		/*
		 * Send the reason for the refusal, unless too many refusals are
		 * already pending.
		 */
		connection->refused = true;
		api->refusal_count++;
		refuse(connection, REPLY_TOO_MANY_CONNECTIONS, "");
	}
}
