#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ssl.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "net/address.h"
#include "router/engine/client.h"
#include "router/engine/strangers.h"
#include "router/engine/worker.h"
#include "router/upstream/connect_state.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/upstream.h"

/* A connection, either in use or idle. */
struct connection {
	struct http_connection	 http;		/* must be first */
	struct worker		*worker;
	struct upstream_request *outgoing; /* NULL if idle or closed */
	struct connection	*next;		/* in the idle list */
	union address		 address;
	uint64_t		 kept_ms;
	uint64_t		 cluster;	/* see struct connect_state */
	uint32_t		 user_code;	/* likewise */
};

struct upstream_request {
	struct worker			*worker;
	const struct upstream_events	*events;
	void				*context;
	struct connection		*connection;
	/* NULL once the response starts. */
	struct connect_state		*pending;
	uint64_t			 active_ms;	/* last activity */
	const char			*body;
	size_t				 body_bytes, read_limit;
	struct json_patch		 patch;
	void				(*more)(void *context);
	bool				 keeps_cors;
	bool				 resent; /* may have been sent twice */
	bool				 starting;	/* suppress callbacks */
	bool				 broken; /* failed while starting */
};

static const struct stream_events connection_events;

static void
free_pending(struct upstream_request *outgoing)
{
	if (outgoing->pending != NULL)
		worker_release(outgoing->worker, outgoing->pending,
		    outgoing->pending->bytes);
	outgoing->pending = NULL;
}

static void
upstream_free(struct upstream_request *outgoing)
{
	free_pending(outgoing);
	free(outgoing);
}

static struct connection *
detach_connection(struct upstream_request *outgoing)
{
	struct connection *connection = outgoing->connection;

	outgoing->connection = NULL;
	if (connection != NULL) {
		connection->outgoing = NULL;
		connection->http.response.context = NULL;
	}
	return connection;
}

static void
connection_close(struct connection *connection)
{
	if (connection != NULL &&
	    !uv_is_closing(&connection->http.stream.uv.handle))
		stream_close(&connection->http.stream);
}

void
upstream_stop(struct upstream_request *outgoing)
{
	connection_close(detach_connection(outgoing));
	upstream_free(outgoing);
}

bool
upstream_hand_over(struct upstream_request *outgoing,
    const struct upstream_events *events, void *context)
{
	struct connection *connection = outgoing->connection;

	if (connection == NULL || !connection->http.connected)
		return false;
	outgoing->events = events;
	outgoing->context = context;
	free_pending(outgoing);
	connection->http.response.events = &events->response;
	connection->http.response.context = context;
	return true;
}

static void
fail_request(struct upstream_request *outgoing, bool unreached, const char *why)
{
	const struct upstream_events *events = outgoing->events;
	void *context = outgoing->context;
	char text[160];

	if (outgoing->starting) {
		outgoing->broken = true;
		connection_close(detach_connection(outgoing));
		return;
	}
	/* Copy the message, which may point into the connection. */
	str_clip(text, sizeof(text), why);
	upstream_stop(outgoing);
	events->failed(context, unreached, text);
}

/* Return the hash bucket for idle connections to an address. */
static struct connection **
idle_bucket(struct worker *worker, const void *address)
{
	uint64_t begin;		/* family, port and IPv4 address */

	memcpy(&begin, address, sizeof(begin));
	return &worker->idle_connections[hash_mix(begin) % WORKER_IDLE_BUCKETS];
}

/*
 * Make closing reset the connection.  With a connection for each request, those
 * in TIME_WAIT would use up the local ports at about 500 requests per second.
 */
static void
skip_time_wait(const struct connection *connection)
{
	const struct linger reset = { .l_onoff = 1 };
	uv_os_fd_t fd;

	if (uv_fileno(&connection->http.stream.uv.handle, &fd) == 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset,
		    sizeof(reset));
}

static void
connection_keep(struct connection *connection)
{
	struct connection **bucket = idle_bucket(connection->worker,
	    &connection->address);
	struct worker *worker = connection->worker;

	if (!connection->http.response.keep || worker->left ||
	    worker->kept_count >= UPSTREAM_KEPT_MAX) {
		if (connection->http.response.holds_thread)
			skip_time_wait(connection);
		connection_close(connection);
		return;
	}
	http_response_free(&connection->http.response);
	connection->http.used = true;
	connection->kept_ms = uv_now(&worker->loop);
	connection->next = *bucket;
	*bucket = connection;
	worker->kept_count++;
	/*
	 * A subrequest can finish on an idle worker, which must now sweep
	 * again.
	 */
	if (atomic_load(&worker->idle))
		worker_wake(worker);
	/* Keep reading, to notice when the server closes it. */
	(void)stream_watch(&connection->http.stream, STREAM_READ_BYTES);
}

static void
connection_forget(struct connection *connection)
{
	struct connection **link = idle_bucket(connection->worker,
	    &connection->address);

	for (; *link != NULL; link = &(*link)->next)
		if (*link == connection) {
			*link = connection->next;
			connection->worker->kept_count--;
			return;
		}
}

static void
complete_request(struct upstream_request *outgoing)
{
	const struct upstream_events *events = outgoing->events;
	void *context = outgoing->context;

	/* The server may still be waiting for the rest of the body. */
	if (outgoing->more != NULL)
		outgoing->connection->http.response.keep = false;
	connection_keep(detach_connection(outgoing));
	upstream_free(outgoing);
	events->done(context);
}

static uv_buf_t
buffer_of(const char *from, const char *to)
{
	return uv_buf_init((char *)from, (unsigned int)(to - from));
}

/* Fill in the buffers for the head and the body, and return their number. */
static unsigned int
make_parts(const struct upstream_request *outgoing, uv_buf_t parts[4])
{
	const struct json_patch *patch = &outgoing->patch;
	const char *body = outgoing->body, *end = body + outgoing->body_bytes;

	parts[0] = buffer_of(outgoing->pending->head,
	    outgoing->pending->head + outgoing->pending->head_bytes);
	if (patch->text == NULL) {
		parts[1] = buffer_of(body, end);
		return 2;
	}
	parts[1] = buffer_of(body, patch->old.at);
	parts[2] = buffer_of(patch->text, patch->text + strlen(patch->text));
	parts[3] = buffer_of(patch->old.at + patch->old.length, end);
	return 4;
}

static void
report_sent(const struct upstream_request *outgoing)
{
	if (outgoing->more != NULL)
		outgoing->more(outgoing->context);
	else if (outgoing->events->sent != NULL)
		outgoing->events->sent(outgoing->context);
}

static void
connection_send(struct connection *connection)
{
	struct upstream_request *outgoing = connection->outgoing;
	uv_buf_t parts[4];
	int sent = http_connection_send(&connection->http, parts,
	    make_parts(outgoing, parts), outgoing->context);

	connection->http.response.keeps_cors = outgoing->keeps_cors;
	if (outgoing->read_limit > 0)
		upstream_watch(outgoing, outgoing->read_limit);
	if (sent < 0)
		connection_events.failed(&connection->http.stream,
		    "cannot send the request");
	else if (sent == 1)
		report_sent(outgoing);
}

static bool
is_expected_peer(const struct upstream_request *outgoing, const struct tls *tls)
{
	struct tls_peer peer;

	/* The handshake has already verified any host name. */
	if (outgoing->pending->is_local)
		return true;
	return tls_peer(tls, &peer) == 0 &&
	    strcmp(peer.identity.node, outgoing->pending->node) == 0 &&
	    dispatch_has_node(&outgoing->worker->router->dispatch,
	    &peer.identity);
}

/* Another user can take the port before the core notices. */
static bool
is_expected_user(const struct connection *connection)
{
	uint32_t code = connection->user_code;
	uv_os_fd_t fd;

	return code == 0 ||
	    (uv_fileno(&connection->http.stream.uv.handle, &fd) == 0 &&
	    strangers_check_socket(fd, code - 1));
}

/* A peer must prove that it is the expected node. */
static void
on_ready(struct stream *stream)
{
	struct connection *connection = (struct connection *)stream;
	struct upstream_request *outgoing = connection->outgoing;

	if (outgoing == NULL)
		return;
	if (!is_expected_peer(outgoing, stream->tls)) {
		fail_request(outgoing, true,
		    "a different node responded at that address");
		return;
	}
	/* A host can also vanish after it has acknowledged the request. */
	if (connection->http.session == NULL &&
	    connection->address.any.sa_family != AF_UNIX &&
	    !address_is_loopback(&connection->address.any))
		peer_socket_watch(&stream->uv.tcp);
	if (is_expected_user(connection))
		connection_send(connection);
	else
		fail_request(outgoing, true,
		    "the port no longer belongs to the server's user");
}

static void	connection_begin(struct upstream_request *outgoing,
		    struct connection *connection);
static struct connection *connection_new(struct upstream_request *outgoing);

/*
 * Check whether a reused connection failed because the server closed it just as
 * the request was sent. If it fails later, the request may be the cause.
 */
static bool
was_stale(const struct upstream_request *outgoing,
    const struct connection *connection)
{
	return connection->http.used && uv_now(&outgoing->worker->loop) <
	    outgoing->active_ms + UPSTREAM_STALE_MS;
}

/* Before the response has started, try another address or a new connection. */
static bool
try_again(struct upstream_request *outgoing,
    const struct connection *connection)
{
	struct connect_state *pending = outgoing->pending;
	struct connection *fresh;

	if (pending == NULL)
		return false;
	if (was_stale(outgoing, connection))
		outgoing->resent = true;
	else if (connection->http.connected ||
	    ++pending->address >= pending->address_count)
		return false;
	fresh = connection_new(outgoing);
	if (fresh == NULL)
		return false;
	connection_close(detach_connection(outgoing));
	connection_begin(outgoing, fresh);
	return true;
}

/* Check whether a connection is to another node of this cluster. */
static bool
is_to_peer(const struct connection *connection)
{
	return connection->http.session != NULL && connection->cluster == 0;
}

/*
 * Check whether a peer rejected the connection. A router closes the connection
 * of a node that it does not know yet, without handling the request. With TLS
 * 1.3 the request has been sent by then.
 */
static bool
is_rejected(const struct upstream_request *outgoing,
    const struct connection *connection)
{
	return is_to_peer(connection) && !connection->http.used &&
	    outgoing->pending != NULL && uv_now(&outgoing->worker->loop) <
	    outgoing->active_ms + UPSTREAM_REJECTED_MS;
}

static void
on_failed(struct stream *stream, const char *why)
{
	struct connection *connection = (struct connection *)stream;
	struct upstream_request *outgoing = connection->outgoing;

	if (outgoing == NULL) {
		connection_forget(connection);
		connection_close(connection);
	} else if (!try_again(outgoing, connection))
		fail_request(outgoing, !outgoing->resent &&
		    (!connection->http.connected ||
		    is_rejected(outgoing, connection)), why);
}

static void
on_ended(struct stream *stream)
{
	struct connection *connection = (struct connection *)stream;

	if (connection->outgoing != NULL &&
	    connection->http.response.received > 0 &&
	    http_response_finish(&connection->http.response) == 1)
		complete_request(connection->outgoing);
	else
		on_failed(stream, "the server closed the connection");
}

static void
on_data(struct stream *stream, const char *bytes, size_t count)
{
	struct connection *connection = (struct connection *)stream;
	struct upstream_request *outgoing = connection->outgoing;
	int result;

	if (outgoing == NULL) {
		/* Data on an idle connection is unsolicited. */
		on_failed(stream, "");
		return;
	}
	if (outgoing->pending != NULL && outgoing->events->near != NULL)
		outgoing->events->near(outgoing->context);
	outgoing->active_ms = uv_now(&connection->worker->loop);
	free_pending(outgoing);
	result = http_response_feed(&connection->http.response, bytes, count);
	/* A callback may have stopped the request. */
	if (connection->outgoing != outgoing)
		return;
	if (result == 1)
		complete_request(outgoing);
	else if (result < 0)
		fail_request(outgoing, false, "the response is not valid HTTP");
}

static void
on_sent(struct stream *stream)
{
	const struct connection *connection = (const struct connection *)stream;
	const struct upstream_request *outgoing = connection->outgoing;

	if (outgoing != NULL)
		report_sent(outgoing);
}

static void
on_closed(struct stream *stream)
{
	struct connection *connection = (struct connection *)stream;

	http_response_free(&connection->http.response);
	free(connection);
}

static const struct stream_events connection_events = {
	.ready = on_ready,
	.received = on_data,
	.ended = on_ended,
	.sent = on_sent,
	.failed = on_failed,
	.closed = on_closed,
};

static struct tls *
make_public_session(struct router *router, const char *backend)
{
	char why[TLS_DETAIL_BYTES];
	struct upstream upstream;

	if (backend[0] == CLUSTERS_MARK)
		return clusters_session(router->clusters, backend);
	return dispatch_upstream(&router->dispatch, router->node, backend,
	    &upstream) ? http_connection_session(&upstream.url, why) : NULL;
}

/* Returns NULL on failure, or if there is no certificate. */
static struct tls *
make_session(struct http_connection *http)
{
	const struct connection *connection = (struct connection *)http;
	struct router *router = connection->worker->router;
	const struct connect_state *pending = connection->outgoing->pending;
	SSL_CTX *context;
	struct tls *tls;

	if (connection->cluster != 0)
		return make_public_session(router, pending->node);
	peer_socket_watch(&http->stream.uv.tcp);
	context = contexts_acquire(&router->contexts, &router->contexts.peers);
	tls = context == NULL ? NULL : tls_new_client(context);
	SSL_CTX_free(context);
	return tls;
}

static struct connection *
connection_new(struct upstream_request *outgoing)
{
	struct worker *worker = outgoing->worker;
	struct connection *connection = calloc(1, sizeof(*connection));

	if (connection == NULL)
		return NULL;
	connection->address = outgoing->pending->addresses[
	    outgoing->pending->address];
	stream_init(&connection->http.stream, &worker->loop,
	    connection->address.any.sa_family == AF_UNIX ? UV_NAMED_PIPE :
							   UV_TCP,
	    &connection_events, &worker->scratch);
	connection->worker = worker;
	connection->cluster = outgoing->pending->cluster;
	connection->user_code = outgoing->pending->user_code;
	if (!outgoing->pending->is_local || connection->cluster != 0)
		connection->http.session = make_session;
	connection->http.response.events = &outgoing->events->response;
	return connection;
}

static struct connection *
find_kept_at(struct upstream_request *outgoing, const void *address)
{
	const struct connect_state *pending = outgoing->pending;
	struct connection **link = idle_bucket(outgoing->worker, address),
			  *connection;

	for (; *link != NULL; link = &(*link)->next) {
		connection = *link;
		if (is_to_peer(connection) == pending->is_local ||
		    connection->user_code != pending->user_code ||
		    connection->cluster != pending->cluster || memcmp(
		    (const void *)&connection->address, address,
		    sizeof(connection->address)) != 0)
			continue;
		*link = connection->next;
		outgoing->worker->kept_count--;
		connection->http.response.events = &outgoing->events->response;
		return connection;
	}
	return NULL;
}

/* If the connection is stale, a new one starts again at the first address. */
static struct connection *
find_kept(struct upstream_request *outgoing)
{
	const struct connect_state *pending = outgoing->pending;
	struct connection *connection = NULL;
	unsigned int i;

	for (i = 0; connection == NULL && i < pending->address_count; i++)
		connection = find_kept_at(outgoing, &pending->addresses[i]);
	return connection;
}

static int
use_proxy(struct connection *connection)
{
	struct router *router = connection->worker->router;
	struct upstream upstream;

	if (!dispatch_upstream(&router->dispatch, router->node,
	    connection->outgoing->pending->node, &upstream))
		return UV_ENOENT;
	return http_connection_use_proxy(&connection->http, &upstream.url);
}

static void
connection_begin(struct upstream_request *outgoing,
    struct connection *connection)
{
	int error;

	outgoing->connection = connection;
	connection->outgoing = outgoing;
	if (connection->http.used) {
		connection_send(connection);
		return;
	}
	/* The loop's time may be stale by as much as the connect timeout. */
	uv_update_time(&connection->worker->loop);
	outgoing->active_ms = uv_now(&connection->worker->loop);
	error = outgoing->pending->proxied ? use_proxy(connection) : 0;
	if (error == 0)
		error = http_connection_start(&connection->http,
		    &connection->address.any);
	if (error != 0)
		on_failed(&connection->http.stream, uv_strerror(error));
}

struct upstream_request *
upstream_start(struct worker *worker, const struct upstream_options *options,
    const struct upstream_events *events, void *context)
{
	/* Avoid calloc(), which bypasses glibc's per-thread cache. */
	struct upstream_request *outgoing = malloc(sizeof(*outgoing));
	struct connection *connection;

	if (outgoing == NULL)
		return NULL;
	*outgoing = (struct upstream_request){
		.worker = worker,
		.events = events,
		.context = context,
		.body = options->body,
		.body_bytes = options->body_bytes,
		.read_limit = options->read_limit,
		.patch = options->patch,
		.more = options->more,
		.keeps_cors = options->upstream->verbatim,
		.active_ms = uv_now(&worker->loop),
	};
	outgoing->pending = options->upstream->address_count == 0 ? NULL :
	    connect_state_make(worker, options);
	if (outgoing->pending == NULL) {
		free(outgoing);
		return NULL;
	}
	/*
	 * A streamed body cannot be resent, so it must not risk a stale
	 * connection.
	 */
	connection = options->more != NULL ? NULL : find_kept(outgoing);
	if (connection == NULL)
		connection = connection_new(outgoing);
	if (connection != NULL) {
		outgoing->starting = true;
		connection_begin(outgoing, connection);
		outgoing->starting = false;
		if (!outgoing->broken)
			return outgoing;
	}
	upstream_free(outgoing);
	return NULL;
}

int
upstream_part(struct upstream_request *outgoing, const uv_buf_t *parts,
    unsigned int count)
{
	struct connection *connection = outgoing->connection;
	int result;

	if (uv_is_closing(&connection->http.stream.uv.handle))
		return -EPIPE;
	outgoing->active_ms = uv_now(&outgoing->worker->loop);
	result = stream_pass(&connection->http.stream, parts, count);
	return result == 0 ? -EAGAIN : result == 1 ? 0 : result;
}

void
upstream_end_body(struct upstream_request *outgoing)
{
	outgoing->more = NULL;
}

void
upstream_watch(struct upstream_request *outgoing, size_t capacity)
{
	struct connection *connection = outgoing->connection;

	if (connection != NULL &&
	    !uv_is_closing(&connection->http.stream.uv.handle))
		(void)stream_watch(&connection->http.stream, capacity);
	outgoing->active_ms = uv_now(&outgoing->worker->loop);
}

uint64_t
upstream_silent_ms(const struct upstream_request *outgoing, bool *connected)
{
	/*
	 * Once the response has started, avoid touching the connection's
	 * memory.
	 */
	*connected = outgoing->pending == NULL ||
	    (outgoing->connection != NULL &&
	    outgoing->connection->http.connected);
	return uv_now(&outgoing->worker->loop) - outgoing->active_ms;
}

bool
upstream_try_next_address(struct upstream_request *outgoing)
{
	return outgoing->connection != NULL &&
	    try_again(outgoing, outgoing->connection);
}

bool
upstream_has_reached_peer(const struct upstream_request *outgoing)
{
	const struct connection *connection = outgoing->connection;

	return connection != NULL && is_to_peer(connection) &&
	    connection->http.stream.secure;
}

bool
upstream_is_dead(const struct upstream_request *outgoing)
{
	const struct connection *connection = outgoing->connection;

	return uv_now(&outgoing->worker->loop) - outgoing->active_ms >=
	    PEER_SOCKET_DEAD_MS && connection != NULL &&
	    connection->cluster == 0 &&
	    peer_socket_is_dead(&connection->http.stream.uv.tcp);
}

void
upstream_sweep(struct worker *worker, bool all)
{
	uint64_t now_ms = uv_now(&worker->loop), keep_ms;
	struct connection *connection, **link;
	size_t i;

	for (i = 0; i < WORKER_IDLE_BUCKETS; i++)
		for (link = &worker->idle_connections[i];
		    (connection = *link) != NULL;) {
			keep_ms = connection->http.stream.secure ?
			    UPSTREAM_KEEP_PEER_MS : UPSTREAM_KEEP_MS;
			if (!all && now_ms - connection->kept_ms < keep_ms) {
				link = &connection->next;
				continue;
			}
			*link = connection->next;
			worker->kept_count--;
			connection_close(connection);
		}
}
