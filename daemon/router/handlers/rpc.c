/*
 * GET /api/v1/rpc: turns a connection from the head of a group into a tunnel
 * to the local RPC server; see drover-spread(7).  The other end is
 * effector/spread_tunnel.c.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/handlers/endpoints.h"

#define LOOK_MS		1000
/*
 * A router that is shutting down waits for this much silence, so that the
 * current response can finish.
 */
#define QUIET_MS	2000

struct rpc {
	struct stream	 server;	/* must be first */
	uv_connect_t	 connect;
	uv_timer_t	 look;
	struct exchange	*exchange;	/* NULL once finished */
	uint64_t	 moved_ms;
};

static struct client *
client_of(struct exchange *exchange)
{
	return request_of(exchange)->client;
}

static bool
is_head(struct exchange *exchange)
{
	const struct client *client = client_of(exchange);

	return client_is_member(client) && strcmp(client->node->node,
	    exchange->worker->config->rpc.head) == 0;
}

static void
on_timer_closed(uv_handle_t *look)
{
	free(look->data);
}

static void
on_closed(struct stream *server)
{
	uv_close((uv_handle_t *)&((struct rpc *)server)->look, on_timer_closed);
}

static void
on_gone(struct exchange *exchange)
{
	struct rpc *rpc = exchange->context;

	rpc->exchange = NULL;
	uv_timer_stop(&rpc->look);
	stream_close(&rpc->server);
}

/* Detach the exchange, which the caller must end. */
static struct exchange *
detach_exchange(struct rpc *rpc)
{
	struct exchange *exchange = rpc->exchange;

	exchange->gone = NULL;
	on_gone(exchange);
	return exchange;
}

static void
on_ended(struct stream *server)
{
	exchange_end(detach_exchange((struct rpc *)server));
}

static void
on_failed(struct stream *server, const char *why)
{
	(void)why;
	on_ended(server);
}

static void
on_server_data(struct stream *server, const char *bytes, size_t count)
{
	struct rpc *rpc = (struct rpc *)server;
	int error = exchange_part(rpc->exchange, bytes, count);

	if (error == -EAGAIN)
		(void)stream_watch(server, 0);
	else if (error != 0 && rpc->exchange != NULL)
		on_ended(server);
}

static void
on_head_drained(struct exchange *exchange)
{
	struct rpc *rpc = exchange->context;

	(void)stream_watch(&rpc->server, STREAM_READ_BYTES);
}

static void
on_head_data(struct exchange *exchange, const char *bytes, size_t length)
{
	const uv_buf_t part = uv_buf_init((char *)bytes, (unsigned int)length);
	struct rpc *rpc = exchange->context;
	int sent = stream_pass(&rpc->server, &part, 1);

	rpc->moved_ms = uv_now(&exchange->worker->loop);
	if (sent == 0)
		httpd_hold_body(&client_of(exchange)->http, true);
	else if (sent < 0)
		on_ended(&rpc->server);
}

static void
on_server_sent(struct stream *server)
{
	httpd_hold_body(&client_of(((struct rpc *)server)->exchange)->http,
	    false);
}

static const struct stream_events server_events = {
	.came = on_server_data,
	.ended = on_ended,
	.sent = on_server_sent,
	.failed = on_failed,
	.closed = on_closed,
};

static void
on_check(uv_timer_t *look)
{
	struct rpc *rpc = look->data;
	const struct worker *worker = rpc->exchange->worker;

	if (!is_head(rpc->exchange) || (worker->left &&
	    uv_now(&worker->loop) - rpc->moved_ms > QUIET_MS))
		on_ended(&rpc->server);
}

static void
on_connected(uv_connect_t *connect, int status)
{
	struct rpc *rpc = connect->data;

	if (rpc->exchange == NULL)
		return;
	if (status != 0 || stream_watch(&rpc->server, STREAM_READ_BYTES) != 0) {
		exchange_refuse(detach_exchange(rpc), 503,
		    "no rpc-server is listening on rpc.port");
		return;
	}
	stream_keep_alive(&client_of(rpc->exchange)->http.stream);
	uv_timer_start(&rpc->look, on_check, LOOK_MS, LOOK_MS);
	(void)exchange_upgrade(rpc->exchange, "ggml-rpc", on_head_data,
	    on_head_drained);
}

void
answer_rpc(struct exchange *exchange)
{
	struct worker *worker = exchange->worker;
	const struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
		.sin_port = htons((uint16_t)worker->config->rpc.port) };
	struct rpc *rpc;
	char why[128];
	int error;

	if (!is_head(exchange)) {
		snprintf(why, sizeof(why), "its rpc.head is not %s",
		    client_of(exchange)->node->node);
		exchange_refuse(exchange, 403, why);
		return;
	}
	rpc = calloc(1, sizeof(*rpc));
	if (rpc == NULL) {
		exchange_refuse(exchange, 503, "no memory");
		return;
	}
	stream_init(&rpc->server, &worker->loop, UV_TCP, &server_events,
	    &worker->scratch);
	uv_timer_init(&worker->loop, &rpc->look);
	rpc->look.data = rpc->connect.data = exchange->context = rpc;
	rpc->exchange = exchange;
	exchange->gone = on_gone;
	(void)uv_tcp_nodelay(&rpc->server.uv.tcp, 1);
	error = uv_tcp_connect(&rpc->connect, &rpc->server.uv.tcp,
	    (const struct sockaddr *)&address, on_connected);
	if (error != 0)
		on_connected(&rpc->connect, error);
}
