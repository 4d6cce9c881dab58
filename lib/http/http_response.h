/*
 * Incremental parser for an HTTP/1.1 response (RFC 9112), based on llhttp.
 * Interim (1xx) responses are skipped.  A parser with events reports the head,
 * without hop-by-hop headers, and then the body in parts.  A parser without
 * events collects the body, within the limits below.
 */
#ifndef DROVER_HTTP_HTTP_RESPONSE_H
#define DROVER_HTTP_HTTP_RESPONSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <llhttp.h>

#include "http/http_buffer.h"

#define HTTP_HEADER_BYTES_MAX	((size_t)16 << 10)
#define HTTP_BODY_BYTES_MAX	((size_t)8 << 20)
#define HTTP_TYPE_BYTES		96

/* Valid only during the callback. */
struct http_response_head {
	int		 status;
	const char	*type;		/* Content-Type, or empty */
	const char	*lines;		/* header lines for the client */
	size_t		 lines_bytes;
	int64_t		 length;	/* body length, or -1 */
	bool		 busy;		/* a peer has no free slot */
	bool		 no_backend;	/* because its backend is down */
	bool		 has_failed;	/* or has failed on this request */
	bool		 has_hung;	/* that failure was a hang */
};

struct http_response_events {
	void	(*head)(void *context, const struct http_response_head *head);
	void	(*part)(void *context, const char *bytes, size_t length);
};

/* Zero it, set the events if any, and call http_response_reset(). */
struct http_response {
	llhttp_t		 parser;
	const struct http_response_events *events;
	void			*context;	/* NULL suppresses the events */
	size_t			 received;	/* bytes since the last reset */
	int			 status;	/* 0 until the head has ended */
	int			 error;
	bool			 busy, no_backend, has_failed, has_hung;
	bool			 names;		/* Connection lists headers */
	bool			 complete;
	bool			 keep;		/* the connection is reusable */
	/* An idle connection occupies one of the server's threads. */
	bool			 holds_thread;
	bool			 bare;		/* response to HEAD */
	/* Set by the caller: report the server's CORS headers too. */
	bool			 keeps_cors;
	struct buf		 lines, body;
	size_t			 line, value;	/* start offsets in lines */
	char			 type[HTTP_TYPE_BYTES];
	char			 location[128];	/* redirect target, as sent */
};

/* Prepare for the next response.  A large body buffer is freed. */
void	http_response_reset(struct http_response *response, void *context);
void	http_response_free(struct http_response *response);
/*
 * Parse more input.  Returns 1 if the response is complete, 0 if more input is
 * needed, -EBADMSG if it is not HTTP, -EMSGSIZE if it is too large, or -ENOMEM.
 */
int	http_response_feed(struct http_response *response, const char *bytes,
	    size_t length);
/* Handle end of input.  Returns 1 if the response is complete, or -EPIPE. */
int	http_response_finish(struct http_response *response);

#endif
