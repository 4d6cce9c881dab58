/*
 * Internals shared by http2.c and http2_stream.c.  The public interface is
 * http/http2.h.
 */
#ifndef DROVER_HTTP_HTTP2_SESSION_H
#define DROVER_HTTP_HTTP2_SESSION_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <nghttp2/nghttp2.h>

#include "http/http2.h"
#include "http/http2_head.h"

struct http2_stream {
	struct http2_session	*session;
	struct stream		*stream;	/* output stream */
	LIST_ENTRY(http2_stream) of_session;
	int32_t			 id;		/* 0 once closed */
	bool			 chunked;	/* request is chunked */
	bool			 answered;	/* response head sent */
	bool			 ended;		/* END_STREAM sent */
	bool			 waits;		/* waiting for sent() */
	size_t			 done;		/* output bytes consumed */
	size_t			 unread;	/* window not yet returned */
	size_t			 read;		/* request body bytes read */
};

struct http2_session {
	nghttp2_session			*nghttp2;
	struct http2			*http2;
	struct httpd_connection		*connection;
	const struct stream_events	*events;	/* original callbacks */
	LIST_HEAD(, http2_stream)	 streams;
	struct http2_session		*next;		/* in http2->changed */
	struct http2_head		 head;		/* being received */
	size_t				 unsent; /* total of all streams */
	/* Streams that wait for sent(). */
	unsigned int			 waiting;
	unsigned int			 resets;
	unsigned int			 generation;
	uint64_t			 used_ms, noticed_ms;
	bool				 changed;
	bool				 leaving;
	bool				 last; /* final GOAWAY submitted */
};

/* Schedule the session's output to be flushed. */
void	http2_change(struct http2_session *session);

/* Return the stream with the given ID, or NULL if it is closed. */
struct http2_stream *http2_find(const struct http2_session *session,
	    int32_t id);
/* Create a stream and its connection.  Returns NULL if it is refused. */
struct http2_stream *http2_open(struct http2_session *session, int32_t id);
/* Deliver HTTP/1.1 bytes to a stream's connection, if it is still open. */
void	http2_feed(const struct http2_session *session, int32_t id,
	    const char *bytes, size_t length);
/* Deliver a non-empty part of a request body, or signal the body's end. */
void	http2_feed_body(struct http2_session *session, int32_t id,
	    const char *bytes, size_t length);
void	http2_end_body(struct http2_session *session, int32_t id);
/* Resume the streams that were waiting for their output to be sent. */
void	http2_wake(struct http2_session *session);

#endif
