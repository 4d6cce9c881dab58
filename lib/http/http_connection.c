#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "http/http_connection.h"
#include "http/http_proxy.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/dial.h"
#include "tls/context.h"

/* The context for a CA file, shared because the system's CAs take megabytes. */
struct trust_store {
	struct trust_store	*next;
	SSL_CTX			*context;	/* NULL if loading failed */
	struct timespec		 changed; /* the file's ctime when loaded */
	char			 ca[];
};

/* A CONNECT request, during which the owner receives no stream events. */
struct http_tunnel {
	const struct stream_events	*events;	/* the owner's */
	size_t				 received;
	/* The request, and later the head of the response. */
	char				 text[4096];
};

void
http_connection_head(struct buf *lines, const struct http_request_head *head)
{
	const struct http_url *url = head->url;

	buf_text(lines, head->method);
	buf_add(lines, " ", 1);
	buf_text(lines, url->prefix);
	buf_text(lines, http_url_target(url, head->target));
	buf_text(lines, " HTTP/1.1");
	if (url->authority[0] != '\0')
		buf_text(lines, "\r\nHost: ");
	/* Some virtual hosts do not match a name with the default port. */
	buf_add(lines, url->authority, strlen(url->authority) -
	    (url->secure && strcmp(url->port, "443") == 0 ? 4 : 0));
	buf_add(lines, "\r\n", 2);
	buf_add(lines, head->headers, head->headers_bytes);
	if (head->length > 0 ||
	    (head->length == 0 && strcmp(head->method, "GET") != 0)) {
		buf_text(lines, "Content-Length: ");
		buf_number(lines, (uint64_t)head->length);
		buf_add(lines, "\r\n", 2);
	}
	if (head->key[0] != '\0') {
		buf_text(lines, strchr(head->key, ' ') != NULL ?
		    "Authorization: " : "Authorization: Bearer ");
		buf_text(lines, head->key);
		buf_add(lines, "\r\n", 2);
	}
	buf_add(lines, "\r\n", 2);
}

/* Return the context for a CA file, loading the file if it has changed. */
static SSL_CTX *
find_context(const char *ca, char why[TLS_DETAIL_BYTES])
{
	static struct trust_store *stores;
	struct trust_store *store = stores;
	struct stat status = { 0 };

	while (store != NULL && strcmp(store->ca, ca) != 0)
		store = store->next;
	if (store == NULL) {
		store = calloc(1, sizeof(*store) + strlen(ca) + 1);
		if (store == NULL)
			return NULL;
		memcpy(store->ca, ca, strlen(ca) + 1);
		store->next = stores;
		stores = store;
	}
	(void)stat(ca, &status);
	if (store->context == NULL ||
	    store->changed.tv_sec != status.st_ctim.tv_sec ||
	    store->changed.tv_nsec != status.st_ctim.tv_nsec) {
		SSL_CTX_free(store->context);
		store->changed = status.st_ctim;
		store->context = tls_public_context(ca, why);
		if (store->context != NULL)
			(void)tls_context_allow_1_2(store->context);
	}
	return store->context;
}

struct tls *
http_connection_session(const struct http_url *url, char why[TLS_DETAIL_BYTES])
{
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	SSL_CTX *context;
	struct tls *tls;

	str_clip(why, TLS_DETAIL_BYTES, "out of memory");
	pthread_mutex_lock(&mutex);
	context = find_context(url->ca, why);
	tls = context == NULL ? NULL : tls_new_client_of(context, url->host);
	pthread_mutex_unlock(&mutex);
	return tls;
}

/* Return the stream's events to the owner. */
static void
free_tunnel(struct http_connection *connection)
{
	if (connection->tunnel == NULL)
		return;
	connection->stream.events = connection->tunnel->events;
	free(connection->tunnel);
	connection->tunnel = NULL;
}

/* Start TLS if it is wanted, or report the outcome to the owner. */
static void
finish_connecting(struct http_connection *connection, int error)
{
	struct stream *stream = &connection->stream;
	struct tls *tls;

	free_tunnel(connection);
	if (error == 0 && connection->session != NULL) {
		tls = connection->session(connection);
		error = tls == NULL ? UV_ENOTCONN : stream_secure(stream, tls);
	}
	if (error == 0)
		error = stream_watch(stream, STREAM_READ_BYTES);
	connection->error = error;
	if (error != 0)
		stream->events->failed(stream, uv_strerror(error));
	else if (!stream->secure)
		stream->events->ready(stream);
}

/* Convert the head of the proxy's response to 0 or a libuv error. */
static int
tunnel_error(const char *head)
{
	long status;

	if (!str_has_prefix(head, "HTTP/1."))
		return UV_ECONNABORTED;
	status = strtol(head + strcspn(head, " "), NULL, 10);
	if (status / 100 == 2)
		return 0;
	return status / 100 == 4 ? UV_EACCES : UV_EHOSTUNREACH;
}

/* A TLS server waits for the client, so no data of its own follows the head. */
static void
on_tunnel_data(struct stream *stream, const char *bytes, size_t count)
{
	struct http_connection *connection = (struct http_connection *)stream;
	struct http_tunnel *tunnel = connection->tunnel;
	size_t kept = MIN(count, sizeof(tunnel->text) - 1 - tunnel->received);

	memcpy(tunnel->text + tunnel->received, bytes, kept);
	tunnel->received += kept;
	tunnel->text[tunnel->received] = '\0';
	if (strstr(tunnel->text, "\r\n\r\n") != NULL)
		finish_connecting(connection, tunnel_error(tunnel->text));
	else if (kept < count)
		finish_connecting(connection, UV_ECONNABORTED);
}

static void
on_tunnel_ended(struct stream *stream)
{
	finish_connecting((struct http_connection *)stream, UV_ECONNRESET);
}

static void
on_tunnel_failed(struct stream *stream, const char *why)
{
	(void)why;
	on_tunnel_ended(stream);
}

static void
on_tunnel_sent(struct stream *stream)
{
	(void)stream;
}

static void
on_tunnel_closed(struct stream *stream)
{
	free_tunnel((struct http_connection *)stream);
	stream->events->closed(stream);
}

int
http_connection_use_proxy(struct http_connection *connection,
    const struct http_url *url)
{
	static const struct stream_events events = { .received = on_tunnel_data,
		.ended = on_tunnel_ended, .sent = on_tunnel_sent,
		.failed = on_tunnel_failed, .closed = on_tunnel_closed };
	struct http_tunnel *tunnel;

	if (url->proxy == NULL)
		return 0;
	tunnel = calloc(1, sizeof(*tunnel));
	if (tunnel == NULL)
		return UV_ENOMEM;
	str_setf(tunnel->text, sizeof(tunnel->text),
	    "CONNECT %s HTTP/1.1\r\nHost: %s%s%s\r\n\r\n", url->authority,
	    url->authority, url->proxy->credentials[0] != '\0' ?
	    "\r\nProxy-Authorization: " : "", url->proxy->credentials);
	tunnel->events = connection->stream.events;
	connection->stream.events = &events;
	connection->tunnel = tunnel;
	return 0;
}

static int
request_tunnel(struct http_connection *connection)
{
	char *text = connection->tunnel->text;
	uv_buf_t part = uv_buf_init(text, (unsigned int)strlen(text));
	int sent = stream_pass(&connection->stream, &part, 1);

	return sent < 0 ? sent :
	    stream_watch(&connection->stream, STREAM_READ_BYTES);
}

static void
on_connected(uv_connect_t *request, int error)
{
	struct http_connection *connection = request->data;

	free(request);
	if (uv_is_closing(&connection->stream.uv.handle))
		return;
	if (error == 0 && connection->tunnel != NULL) {
		error = request_tunnel(connection);
		if (error == 0)
			return;
	}
	finish_connecting(connection, error);
}

static int
open_socket(uv_tcp_t *tcp, sa_family_t family)
{
	int fd = dial_open(&(struct sockaddr_storage){ .ss_family = family });
	int error = fd < 0 ? fd : uv_tcp_open(tcp, fd);

	if (fd >= 0 && error != 0)
		close(fd);
	return error;
}

int
http_connection_start(struct http_connection *connection,
    const struct sockaddr *address)
{
	struct stream *stream = &connection->stream;
	uv_connect_t *request = malloc(sizeof(*request));
	int error;

	if (request == NULL)
		return UV_ENOMEM;
	request->data = connection;
	if (address->sa_family == AF_UNIX) {
		uv_pipe_connect(request, &stream->uv.pipe,
		    ((const struct sockaddr_un *)address)->sun_path,
		    on_connected);
		return 0;
	}
	error = open_socket(&stream->uv.tcp, address->sa_family);
	if (error == 0)
		error = uv_tcp_connect(request, &stream->uv.tcp, address,
		    on_connected);
	if (error != 0)
		free(request);
	return error;
}

int
http_connection_send(struct http_connection *connection, const uv_buf_t *parts,
    unsigned int count, void *context)
{
	connection->connected = true;
	http_response_reset(&connection->response, context);
	connection->response.bare = strncmp(parts[0].base, "HEAD ", 5) == 0;
	return stream_pass(&connection->stream, parts, count);
}
