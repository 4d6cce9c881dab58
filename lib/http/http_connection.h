/*
 * The client side of one HTTP/1.1 connection on a libuv loop, plain or with
 * TLS.  The collector (http_client.h) and the router's pool are built on it.
 *
 * The owner receives the events of the stream directly, which keeps the relay
 * of a streamed response short.  It sends its request in ready(), passes
 * received data to http_response_feed(), and calls http_response_free() in
 * closed().  A failure to connect is reported through failed().
 */
#ifndef DROVER_HTTP_HTTP_CONNECTION_H
#define DROVER_HTTP_HTTP_CONNECTION_H

#include "http/http_response.h"
#include "http/http_url.h"
#include "tls/stream.h"

/* Enough for what a request head contains besides the strings given for it. */
#define HTTP_HEAD_EXTRA_BYTES	96

struct http_connection {
	struct stream		 stream;	/* must be first */
	struct http_response	 response;
	/*
	 * Create the TLS session once the socket is connected, or return NULL
	 * on failure.  The pointer is NULL for a plain connection.
	 */
	struct tls		*(*session)(struct http_connection *connection);
	struct http_tunnel	*tunnel;	/* NULL unless being opened */
	int			 error;		/* why it could not connect */
	bool			 connected;	/* a request has been sent */
	bool			 used;		/* a response has completed */
};

struct http_request_head {
	/* If its authority is empty, the headers must include Host. */
	const struct http_url	*url;
	const char		*method;
	const char		*target;
	const char		*headers;	/* complete lines */
	size_t			 headers_bytes;
	/* The length of the body, or -1 if the headers describe its framing. */
	int64_t			 length;
	/* A bearer token, "SCHEME CREDENTIALS", or "" for no authentication. */
	const char		*key;
};

/* Append the head of a request, including its final empty line. */
void	http_connection_head(struct buf *lines,
	    const struct http_request_head *head);
/*
 * Create a TLS session that verifies the URL's host against its CAs.  Returns
 * NULL on failure, with the reason in "why".  Any thread may call this.
 */
struct tls *http_connection_session(const struct http_url *url,
	    char why[TLS_DETAIL_BYTES]);
/*
 * If the URL has a proxy, make the connection open a tunnel to the URL's host
 * before TLS starts.  Call this before http_connection_start(), which must then
 * be given the proxy's address.  Returns 0 or UV_ENOMEM.
 */
int	http_connection_use_proxy(struct http_connection *connection,
	    const struct http_url *url);
/*
 * Connect the initialized stream to a TCP or UNIX socket address.  Returns 0
 * or a libuv error.  No event is reported from within this call.
 */
int	http_connection_start(struct http_connection *connection,
	    const struct sockaddr *address);
/*
 * Send a request, whose first part is its head, and await the response.  The
 * context is passed to the response events.  Returns as stream_pass() does.
 */
int	http_connection_send(struct http_connection *connection,
	    const uv_buf_t *parts, unsigned int count, void *context);

#endif
