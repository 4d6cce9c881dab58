/*
 * GET /api/v1/rpc: turns a connection from the head of a group into a tunnel
 * to the local RPC server; see drover-spread(7).  The other end is
 * effector/spread/spread_tunnel.c.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"

#define CHECK_MS	1000
/*
 * A router that is shutting down waits for this much silence, so that the
 * current response can finish.
 */
#define QUIET_MS	2000

struct rpc {
	struct stream	 server;	/* must be first */
	uv_connect_t	 connect;
	uv_timer_t	 timer;
	struct request	*request;	/* NULL once finished */
	uint64_t	 progress_ms;
};

static bool
is_head(struct request *request)
{
	const struct client *client = request->client;

	return client_is_member(client) && strcmp(client->node->node,
	    request->worker->config->rpc.head) == 0;
}

static void
on_closed(struct stream *server)
{
	uv_close((uv_handle_t *)&((struct rpc *)server)->timer,
	    worker_free_data);
}

static void
on_gone(struct request *request)
{
	struct rpc *rpc = request->context;

	rpc->request = NULL;
	uv_timer_stop(&rpc->timer);
	stream_close(&rpc->server);
}

/* Detach the request, which the caller must end. */
static struct request *
detach_request(struct rpc *rpc)
{
	struct request *request = rpc->request;

	request->gone = NULL;
	on_gone(request);
	return request;
}

static void
on_ended(struct stream *server)
{
	response_end(detach_request((struct rpc *)server));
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
	int error = response_write(rpc->request, bytes, count);

	if (error == -EAGAIN)
		(void)stream_watch(server, 0);
	else if (error != 0 && rpc->request != NULL)
		on_ended(server);
}

static void
on_head_drained(struct request *request)
{
	struct rpc *rpc = request->context;

	(void)stream_watch(&rpc->server, STREAM_READ_BYTES);
}

static void
on_head_data(struct request *request, const char *bytes, size_t length)
{
	const uv_buf_t part = uv_buf_init((char *)bytes, (unsigned int)length);
	struct rpc *rpc = request->context;
	int sent = stream_pass(&rpc->server, &part, 1);

	rpc->progress_ms = uv_now(&request->worker->loop);
	if (sent == 0)
		httpd_hold_body(&request->client->http, true);
	else if (sent < 0)
		on_ended(&rpc->server);
}

static void
on_server_sent(struct stream *server)
{
	httpd_hold_body(&((struct rpc *)server)->request->client->http, false);
}

static const struct stream_events server_events = {
	.received = on_server_data,
	.ended = on_ended,
	.sent = on_server_sent,
	.failed = on_failed,
	.closed = on_closed,
};

static void
on_check(uv_timer_t *timer)
{
	struct rpc *rpc = timer->data;
	const struct worker *worker = rpc->request->worker;

	if (!is_head(rpc->request) || (worker->left &&
	    uv_now(&worker->loop) - rpc->progress_ms > QUIET_MS))
		on_ended(&rpc->server);
}

static void
on_connected(uv_connect_t *connect, int status)
{
	struct rpc *rpc = connect->data;

	if (rpc->request == NULL)
		return;
	if (status != 0 || stream_watch(&rpc->server, STREAM_READ_BYTES) != 0) {
		response_error(detach_request(rpc), 503,
		    "no rpc-server is listening on rpc.port");
		return;
	}
	stream_keep_alive(&rpc->request->client->http.stream);
	uv_timer_start(&rpc->timer, on_check, CHECK_MS, CHECK_MS);
	(void)response_upgrade(rpc->request, "ggml-rpc", on_head_data,
	    on_head_drained);
}

void
handle_rpc(struct request *request)
{
	struct worker *worker = request->worker;
	const struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
		.sin_port = htons((uint16_t)worker->config->rpc.port) };
	struct rpc *rpc;
	char why[128];
	int error;

	if (!is_head(request)) {
		str_fmt(why, sizeof(why), "its rpc.head is not %s",
		    request->client->node->node);
		response_error(request, 403, why);
		return;
	}
	rpc = calloc(1, sizeof(*rpc));
	if (rpc == NULL) {
		response_error(request, 503, "out of memory");
		return;
	}
	stream_init(&rpc->server, &worker->loop, UV_TCP, &server_events,
	    &worker->scratch);
	uv_timer_init(&worker->loop, &rpc->timer);
	rpc->timer.data = rpc->connect.data = request->context = rpc;
	rpc->request = request;
	request->gone = on_gone;
	(void)uv_tcp_nodelay(&rpc->server.uv.tcp, 1);
	error = uv_tcp_connect(&rpc->connect, &rpc->server.uv.tcp,
	    (const struct sockaddr *)&address, on_connected);
	if (error != 0)
		on_connected(&rpc->connect, error);
}
