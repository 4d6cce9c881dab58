/*
 * A non-blocking HTTP/1.1 client for one server on a libuv loop.  It supports
 * GET, and POST with a short JSON body.  It sends one request at a time over a
 * persistent connection and reconnects as needed.  Names are resolved on
 * libuv's thread pool, one at a time.
 *
 * All clients of a process must run in the same thread.  Timeouts use the
 * loop's monotonic clock.  The process must ignore SIGPIPE, because libuv
 * writes without MSG_NOSIGNAL.
 */
#ifndef DROVER_HTTP_HTTP_CLIENT_H
#define DROVER_HTTP_HTTP_CLIENT_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "http/http_url.h"

#define HTTP_POST_BYTES_MAX	1024
#define HTTP_KEY_BYTES		1024
#define HTTP_PATH_BYTES		384

enum http_phase {
	HTTP_PHASE_RESOLVE,	/* looking up the name */
	HTTP_PHASE_CONNECT,
	HTTP_PHASE_ANSWER	/* connected, waiting for the response */
};

/*
 * The result of a request.  error is 0 or a libuv error (a negative errno or
 * UV_EAI_*), including -ETIMEDOUT, -EPIPE if the connection closed before the
 * response was complete, -EBADMSG if the response is not HTTP, -EMSGSIZE if it
 * exceeds the limits in http_response.h, and -EPROTO if the TLS handshake
 * failed.  The response is set only if error is 0, and is valid until the
 * callback returns or sends another request.
 */
struct http_result {
	int		 error;
	enum http_phase	 phase;		/* phase in which the request ended */
	const char	*why;		/* cause of a broken connection */
	int		 status;
	const char	*body;		/* NUL-terminated, never NULL */
	size_t		 body_bytes;
	const char	*location;	/* redirect target, or "" */
	uint64_t	 elapsed_ns;
};

struct http_events {
	/*
	 * The request has ended.  The callback may reuse or close the client.
	 */
	void	(*done)(void *context, const struct http_result *result);
	/*
	 * The client is connected, but has no complete response after late_ms.
	 * It keeps waiting until timeout_ms.  May be NULL.
	 */
	void	(*late)(void *context);
	void	*context;
};

struct http_client;

int	http_client_open(struct http_client **client, uv_loop_t *loop,
	    const struct http_url *url, const struct http_events *events);
/* Close the client.  No more callbacks run.  Memory is freed asynchronously. */
void	http_client_close(struct http_client *client);
/* End a request that is waiting for its response, with -ECANCELED. */
void	http_client_cancel(struct http_client *client);

/* Set the key for all later requests; see struct http_request_head. */
void	http_client_key(struct http_client *client, const char *key);

/*
 * Send a GET request.  It must connect within late_ms and complete within
 * timeout_ms.  Callbacks never run from within this call.  Returns -EBUSY if
 * a request is in progress.
 */
int	http_client_get(struct http_client *client, const char *path,
	    uint64_t late_ms, uint64_t timeout_ms);

/* Like http_client_get(), for POST.  Returns -EINVAL for too long a body. */
int	http_client_post(struct http_client *client, const char *path,
	    const char *body, uint64_t late_ms, uint64_t timeout_ms);

/*
 * Get the server's last resolved addresses, which are valid until the loop
 * runs again.  Returns their number, or 0 if none are known yet.
 */
size_t	http_client_addresses(const struct http_client *client,
	    const struct sockaddr_storage **addresses);
/* Return the connection's socket, for inspection only, or -1. */
int	http_client_socket(const struct http_client *client);

#endif
