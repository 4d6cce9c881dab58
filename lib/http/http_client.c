#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "http/http_client.h"
#include "http/http_connection.h"
#include "http/http_proxy.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "net/dial.h"
#include "net/resolve.h"

#define ADDRESSES_MAX	8
#define JSON_TYPE	"Content-Type: application/json\r\n"

struct client_connection {
	struct http_connection	 http;		/* must be first */
	struct http_client	*client;
};

struct http_client {
	uv_loop_t		*loop;
	uv_timer_t		 timer;
	struct http_url		 url;
	struct http_events	 events;
	struct resolve_request	*lookup;
	struct client_connection *connection;
	struct sockaddr_storage	 addresses[ADDRESSES_MAX];
	size_t			 address_count;
	size_t			 address_next;
	char			 key[HTTP_KEY_BYTES];
	char			 path[HTTP_PATH_BYTES];
	/* POST body, or "" for a GET. */
	char			 body[HTTP_POST_BYTES_MAX];
	uint64_t		 started_ns;
	/* Deadline for connecting to the current address. */
	uint64_t		 attempt_until_ms;
	uint64_t		 late_at_ms;
	uint64_t		 deadline_ms;
	enum http_phase		 phase;
	int			 start_error;
	char			 why[TLS_DETAIL_BYTES];
	bool			 busy;
	bool			 late_counted;
	bool			 grace;
};

/* All clients run in one thread, so they can share their buffers. */
static struct stream_scratch scratch;

static void	connect_next(struct http_client *client, int error);
static void	client_begin(struct http_client *client);

static void
connection_drop(struct http_client *client)
{
	if (client->connection != NULL)
		stream_close(&client->connection->http.stream);
	client->connection = NULL;
}

static void
client_end(struct http_client *client, int error)
{
	const struct http_response *response = error != 0 ? NULL :
	    &client->connection->http.response;
	struct http_result result = { .error = error, .phase = client->phase,
		.why = client->why, .body = "", .location = "",
		.elapsed_ns = uv_hrtime() - client->started_ns };

	uv_timer_stop(&client->timer);
	client->busy = false;
	client->start_error = 0;
	if (response != NULL) {
		client->connection->http.used = true;
		result.status = response->status;
		result.body = http_buffer_text(&response->body);
		result.body_bytes = response->body.length;
		result.location = response->location;
	}
	/* The loop frees the connection only after done() has returned. */
	if (response == NULL || !response->keep)
		connection_drop(client);
	client->events.done(client->events.context, &result);
}

static void	on_timer(uv_timer_t *timer);

static void
client_arm(struct http_client *client)
{
	uint64_t at = client->deadline_ms, now = uv_now(client->loop);

	if (!client->late_counted)
		at = MIN(at, client->late_at_ms);
	if (client->phase == HTTP_PHASE_CONNECT)
		at = MIN(at, client->attempt_until_ms);
	uv_timer_start(&client->timer, on_timer, at > now ? at - now : 0, 0);
}

static void
on_timer(uv_timer_t *timer)
{
	struct http_client *client = timer->data;
	uint64_t now = uv_now(client->loop);

	if (client->start_error != 0) {
		client_end(client, client->start_error);
		return;
	}
	/*
	 * libuv runs timers before it polls.  If this process has stalled, the
	 * response may already be in the socket, so poll once before timing
	 * out.
	 */
	if (!client->grace) {
		client->grace = true;
		uv_timer_start(timer, on_timer, 1, 0);
		return;
	}
	client->grace = false;
	if (client->phase != HTTP_PHASE_ANSWER) {
		if (client->phase == HTTP_PHASE_CONNECT &&
		    now < client->late_at_ms)
			connect_next(client, -ETIMEDOUT);
		else
			client_end(client, -ETIMEDOUT);
		return;
	}
	if (now >= client->deadline_ms) {
		client_end(client, -ETIMEDOUT);
		return;
	}
	if (!client->late_counted && now >= client->late_at_ms) {
		client->late_counted = true;
		client_arm(client);
		if (client->events.late != NULL)
			client->events.late(client->events.context);
		return;
	}
	client_arm(client);
}

/* Report an immediate failure from the loop, not from within the call. */
static void
client_fail_later(struct http_client *client, int error)
{
	client->start_error = error;
	uv_timer_start(&client->timer, on_timer, 0, 0);
}

static void
send_request(struct http_client *client)
{
	static const char headers[] = "User-Agent: drover/" DROVER_VERSION
	    "\r\nAccept: */*\r\n" JSON_TYPE;
	size_t length = strlen(client->body);
	char text[2048 + HTTP_KEY_BYTES + sizeof(client->url)];
	struct buf lines = { .text = text, .capacity = sizeof(text) };
	uv_buf_t part;
	int sent;

	client->phase = HTTP_PHASE_ANSWER;
	http_connection_head(&lines, &(struct http_request_head){
	    .url = &client->url, .method = length > 0 ? "POST" : "GET",
	    .target = client->path, .headers = headers, .headers_bytes =
	    strlen(headers) - (length > 0 ? 0 : strlen(JSON_TYPE)),
	    .length = (int64_t)length, .key = client->key });
	buf_add(&lines, client->body, length);
	part = uv_buf_init(text, (unsigned int)lines.length);
	sent = http_connection_send(&client->connection->http, &part, 1, NULL);
	/* If the server has closed, read whatever it sent before that. */
	if (sent < 0 && sent != -EPIPE && sent != -ECONNRESET)
		client_fail_later(client, sent);
	else
		client_arm(client);
}

static struct http_client *
client_of(struct stream *stream)
{
	return ((struct client_connection *)stream)->client;
}

static void
on_ready(struct stream *stream)
{
	client_of(stream)->grace = false;
	send_request(client_of(stream));
}

/*
 * The server may close a reused connection at any time.  If it does so before
 * it responds, the request is retried once.
 */
static void
handle_broken_connection(struct http_client *client, int error)
{
	const struct http_connection *http = &client->connection->http;

	if (!client->busy)
		connection_drop(client);
	else if (http->used && http->response.received == 0) {
		connection_drop(client);
		client_begin(client);
	} else
		client_end(client, error);
}

static void
on_data(struct stream *stream, const char *bytes, size_t count)
{
	struct http_client *client = client_of(stream);
	int result;

	if (!client->busy) {
		/* Data on an idle connection is unsolicited. */
		connection_drop(client);
		return;
	}
	result = http_response_feed(&client->connection->http.response, bytes,
	    count);
	if (result != 0)
		client_end(client, MIN(result, 0));
}

static void
on_ended(struct stream *stream)
{
	struct http_client *client = client_of(stream);
	struct http_response *response = &client->connection->http.response;

	if (client->busy && response->received > 0 &&
	    http_response_finish(response) == 1)
		client_end(client, 0);
	else
		handle_broken_connection(client, -EPIPE);
}

static void
on_failed(struct stream *stream, const char *why)
{
	const struct http_connection *http = (struct http_connection *)stream;
	struct http_client *client = client_of(stream);

	if (client->phase == HTTP_PHASE_CONNECT) {
		connect_next(client, http->error);
		return;
	}
	/* If there is no session, start_tls() has stored the reason. */
	if (http->connected || stream->tls != NULL)
		str_clip(client->why, sizeof(client->why), why);
	handle_broken_connection(client, !http->connected &&
	    (stream->tls == NULL || tls_why(stream->tls)[0] != '\0') ? -EPROTO :
	    -ECONNRESET);
}

/*
 * A hung server still accepts connections, so a TLS handshake counts as waiting
 * for the response.
 */
static struct tls *
start_tls(struct http_connection *http)
{
	struct http_client *client = client_of(&http->stream);

	client->phase = HTTP_PHASE_ANSWER;
	return http_connection_session(&client->url, client->why);
}

static void
on_sent(struct stream *stream)
{
	(void)stream;
}

static void
on_closed(struct stream *stream)
{
	http_response_free(&((struct http_connection *)stream)->response);
	free(stream);
}

static int
connect_to(struct http_client *client, const struct sockaddr *address)
{
	static const struct stream_events events = { .ready = on_ready,
		.received = on_data, .ended = on_ended, .sent = on_sent,
		.failed = on_failed, .closed = on_closed };
	struct client_connection *connection = calloc(1, sizeof(*connection));
	int error;

	if (connection == NULL)
		return -ENOMEM;
	stream_init(&connection->http.stream, client->loop, UV_TCP, &events,
	    &scratch);
	connection->http.session = client->url.secure ? start_tls : NULL;
	connection->client = client;
	client->connection = connection;
	error = http_connection_use_proxy(&connection->http, &client->url);
	if (error == 0)
		error = http_connection_start(&connection->http, address);
	if (error != 0)
		connection_drop(client);
	return error;
}

/*
 * Try the next address.  The time left to connect is divided among the
 * remaining addresses.
 */
static void
connect_next(struct http_client *client, int error)
{
	uint64_t now = uv_now(client->loop);
	const struct sockaddr_storage *address;

	connection_drop(client);
	client->grace = false;
	while (client->address_next < client->address_count) {
		client->attempt_until_ms = now + (uint64_t)dial_share_ms(
		    (int64_t)(client->late_at_ms - now),
		    client->address_count - client->address_next);
		address = &client->addresses[client->address_next++];
		error = connect_to(client, (const struct sockaddr *)address);
		if (error == 0) {
			client_arm(client);
			return;
		}
	}
	client_fail_later(client, error);
}

static void
connect_first(struct http_client *client)
{
	client->phase = HTTP_PHASE_CONNECT;
	client->address_next = 0;
	connect_next(client, -EADDRNOTAVAIL);
}

static void
store_addresses(struct http_client *client, const struct resolved *found)
{
	client->address_count = MIN(found->count, ADDRESSES_MAX);
	memcpy(client->addresses, found->addresses,
	    client->address_count * sizeof(client->addresses[0]));
}

static void
on_resolved(void *context, int error, const struct resolved *found)
{
	struct http_client *client = context;

	client->lookup = NULL;
	if (error == 0)
		store_addresses(client, found);
	if (!client->busy)
		return;
	client->grace = false;
	if (error == 0)
		connect_first(client);
	else
		client_end(client, error);
}

static int
resolve(struct http_client *client)
{
	const struct http_url *hop = http_proxy_first_hop(&client->url);

	/*
	 * Reuse a pending lookup, so that a dead name server cannot fill the
	 * thread pool.
	 */
	if (client->lookup != NULL)
		return 0;
	return resolve_start(&client->lookup, client->loop, hop->host,
	    hop->port, on_resolved, client);
}

/* Use a numeric address without a lookup.  Returns false for a name. */
static bool
use_numeric_address(struct http_client *client)
{
	const struct http_url *hop = http_proxy_first_hop(&client->url);
	struct resolved found;

	if (resolve_literal(&found, hop->host, hop->port) != 0)
		return false;
	store_addresses(client, &found);
	return true;
}

static void
client_begin(struct http_client *client)
{
	int error;

	if (client->connection != NULL) {
		send_request(client);
		return;
	}
	client->phase = HTTP_PHASE_RESOLVE;
	if (use_numeric_address(client)) {
		connect_first(client);
		return;
	}
	error = resolve(client);
	if (error != 0)
		client_fail_later(client, error);
	else
		client_arm(client);
}

void
http_client_key(struct http_client *client, const char *key)
{
	str_set(client->key, sizeof(client->key), key);
}

int
http_client_post(struct http_client *client, const char *path,
    const char *body, uint64_t late_ms, uint64_t timeout_ms)
{
	if (client->busy)
		return -EBUSY;
	if (strlen(path) >= sizeof(client->path) ||
	    strlen(body) >= sizeof(client->body))
		return -EINVAL;
	str_set(client->path, sizeof(client->path), path);
	str_set(client->body, sizeof(client->body), body);
	uv_update_time(client->loop);
	client->busy = true;
	client->late_counted = late_ms >= timeout_ms;
	client->grace = false;
	client->start_error = 0;
	client->why[0] = '\0';
	client->started_ns = uv_hrtime();
	client->late_at_ms = uv_now(client->loop) + late_ms;
	client->deadline_ms = uv_now(client->loop) + timeout_ms;
	client_begin(client);
	return 0;
}

int
http_client_get(struct http_client *client, const char *path,
    uint64_t late_ms, uint64_t timeout_ms)
{
	return http_client_post(client, path, "", late_ms, timeout_ms);
}

int
http_client_open(struct http_client **client, uv_loop_t *loop,
    const struct http_url *url, const struct http_events *events)
{
	struct http_client *made = calloc(1, sizeof(*made));
	int error;

	*client = NULL;
	if (made == NULL)
		return -ENOMEM;
	error = uv_timer_init(loop, &made->timer);
	if (error != 0) {
		free(made);
		return error;
	}
	made->loop = loop;
	made->timer.data = made;
	made->url = *url;
	made->events = *events;
	*client = made;
	return 0;
}

static void
on_client_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void
http_client_close(struct http_client *client)
{
	connection_drop(client);
	if (client->lookup != NULL)
		resolve_cancel(client->lookup);
	client->busy = false;
	uv_close((uv_handle_t *)&client->timer, on_client_closed);
}

void
http_client_cancel(struct http_client *client)
{
	if (client->busy && client->phase == HTTP_PHASE_ANSWER)
		client_end(client, -ECANCELED);
}

size_t
http_client_addresses(const struct http_client *client,
    const struct sockaddr_storage **addresses)
{
	*addresses = client->addresses;
	return client->address_count;
}

int
http_client_socket(const struct http_client *client)
{
	uv_os_fd_t fd;

	if (client->connection == NULL || uv_fileno(
	    &client->connection->http.stream.uv.handle, &fd) != 0)
		return -1;
	return fd;
}
