#include <sys/un.h>

#include "http/http_connection.h"

void
http_connection_head(struct buf *lines, const struct http_request_head *head)
{
	buf_text(lines, head->method);
	buf_add(lines, " ", 1);
	buf_text(lines, head->target);
	buf_text(lines, " HTTP/1.1\r\n");
	buf_header(lines, "Host", head->url->authority);
	buf_add(lines, head->headers, head->headers_bytes);
	if (head->length > 0 ||
	    (head->length == 0 && strcmp(head->method, "GET") != 0)) {
		buf_text(lines, "Content-Length: ");
		buf_number(lines, (uint64_t)head->length);
		buf_add(lines, "\r\n", 2);
	}
	if (head->key[0] != '\0') {
		buf_text(lines, "Authorization: Bearer ");
		buf_text(lines, head->key);
		buf_add(lines, "\r\n", 2);
	}
	buf_add(lines, "\r\n", 2);
}

static void
on_connected(uv_connect_t *request, int error)
{
	struct http_connection *connection = request->data;
	struct stream *stream = &connection->stream;
	struct tls *tls;

	free(request);
	if (uv_is_closing(&stream->uv.handle))
		return;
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
	(void)uv_tcp_nodelay(&stream->uv.tcp, 1);
	error = uv_tcp_connect(request, &stream->uv.tcp, address, on_connected);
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
