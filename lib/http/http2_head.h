/*
 * Convert HTTP/2 request headers to an HTTP/1.1 head, and HTTP/1.1 response
 * heads to HTTP/2 headers.  Handlers thus see only one format, and requests
 * are validated in one place.  Does no I/O.
 */
#ifndef DROVER_HTTP_HTTP2_HEAD_H
#define DROVER_HTTP_HTTP2_HEAD_H

#include <stdbool.h>
#include <stddef.h>

/* A header name or value.  It is not NUL-terminated. */
struct http2_text {
	const char	*bytes;
	size_t		 length;
};

/* A request head under construction.  Zero it before use. */
struct http2_head {
	char	*text;			/* the caller must free this */
	size_t	 length, capacity;
	size_t	 method, path;		/* lengths in the request line */
	size_t	 cookie;		/* end of the cookie value, or 0 */
	bool	 host;
	bool	 started;		/* a regular header has been seen */
	bool	 sized;			/* Content-Length has been seen */
};

/*
 * Add a header.  Pseudo-headers must come first, as RFC 9113 requires.  Text
 * beyond max bytes is dropped, which leaves the head unterminated so that it
 * is rejected as too long.  Returns 0, -ENOMEM, or -EINVAL if the header would
 * change meaning in HTTP/1.1.
 */
int	http2_head_add(struct http2_head *head, size_t max,
	    const struct http2_text *name, const struct http2_text *value);
/* Terminate the head.  A body without Content-Length is declared as chunked. */
int	http2_head_end(struct http2_head *head, size_t max, bool body);

/*
 * Split an HTTP/1.1 response head into its three-digit status and its header
 * lines.  Returns the length of the head, or 0 if it is incomplete.
 */
size_t	http2_head_read(const struct http2_text *response,
	    struct http2_text *status, struct http2_text *lines);
/*
 * Remove the next header from *lines, skipping HTTP/1.1 connection headers.
 * Returns false if none is left.
 */
bool	http2_head_next(struct http2_text *lines, struct http2_text *name,
	    struct http2_text *value);

#endif
