/*
 * HTTP/2 (RFC 9113) for the server in http/httpd.h.  Each HTTP/2 stream is
 * presented as a separate connection that carries one HTTP/1.1 request, so
 * handlers need not know the protocol.  Such a connection uses a
 * stream_carrier instead of a socket.
 *
 * Output is batched and sent once the loop has processed all pending input.
 */
#ifndef DROVER_HTTP_HTTP2_H
#define DROVER_HTTP_HTTP2_H

#include <stdbool.h>
#include <stddef.h>

#include <uv.h>

#include "http/httpd.h"

/* Maximum concurrent streams per connection. */
#define HTTP2_STREAMS_MAX	100
/*
 * Flow control windows for request bodies.  Once a body proves to be long, its
 * window grows so that a high-latency client can keep sending.
 */
#define HTTP2_WINDOW_BYTES	(256 << 10)
#define HTTP2_LONG_WINDOW_BYTES	(2 << 20)
/*
 * Limit on streams that are reset before their response is complete.  Each
 * http2_poll() reduces the count by HTTP2_RESETS_DECAY.
 */
#define HTTP2_RESETS_MAX	500
#define HTTP2_RESETS_DECAY	10
/* Delay between the shutdown notice and the final GOAWAY. */
#define HTTP2_NOTICE_MS		1000

struct http2_session;

/* Per-loop state.  Close it with uv_close() after the last connection. */
struct http2 {
	uv_prepare_t		 prepare;	/* must be first */
	struct http2_session	*changed;	/* sessions with output */
	unsigned int		 generation;
	/*
	 * Allocate a zeroed connection for a new stream.  Returning NULL
	 * refuses the stream, and the client may retry.
	 */
	struct httpd_connection *(*open)(struct httpd_connection *session);
	char			 record[TLS_RECORD_BYTES];
};

void	http2_init(struct http2 *http2, uv_loop_t *loop,
	    struct httpd_connection *(*open)(struct httpd_connection *session));
/*
 * Switch a connection to HTTP/2, starting with the given bytes.  Call this
 * from httpd_events.preface.  Returns false if memory is exhausted.
 */
bool	http2_begin(struct http2 *http2, struct httpd_connection *connection,
	    const char *bytes, size_t length);
/* Send the queued output now, before the loop stops.  Events may be raised. */
void	http2_flush(struct http2 *http2);
/* Gracefully close all current connections once their requests finish. */
void	http2_renew(struct http2 *http2);
/*
 * Check an HTTPD_SESSION connection periodically.  If "leaving" is set, start a
 * graceful shutdown.
 */
void	http2_poll(struct httpd_connection *connection, bool leaving);

#endif
