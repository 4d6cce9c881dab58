/*
 * An HTTP/1.1 server on one libuv loop.  Connections can be plain, TLS, or
 * streams of an HTTP/2 connection (see http/http2.h).  Requests are parsed
 * incrementally and handled one at a time.  Pipelined input is buffered, up to
 * a limit, until the current response is complete.
 *
 *	HANDSHAKE -> IDLE -> HEAD -> BODY -> ANSWER -> IDLE
 *	                      |       |        |
 *	                      +-------+--------+-> LAST -> LINGER
 *
 * The user provides one struct httpd per loop and allocates each connection,
 * whose first member must be a struct httpd_connection.  Any callback may
 * close the connection.
 */
#ifndef DROVER_HTTP_HTTPD_H
#define DROVER_HTTP_HTTPD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "http/request.h"
#include "lib/buf.h"
#include "tls/stream.h"

/* Maximum input to buffer behind the request that is being handled. */
#define HTTPD_AHEAD_BYTES	((size_t)64 << 10)
#define HTTPD_BODY_BYTES_PER_S	((size_t)8 << 10)

enum httpd_phase {
	HTTPD_HANDSHAKE,
	HTTPD_IDLE,		/* between requests */
	HTTPD_HEAD,		/* head partly received */
	HTTPD_BODY,
	HTTPD_ANSWER,		/* request is being handled */
	HTTPD_SESSION,		/* HTTP/2; see http/http2.h */
	HTTPD_LAST,		/* sending the final response */
	HTTPD_LINGER		/* discarding input before closing */
};

struct httpd_connection {
	struct stream		 stream;	/* must be first */
	struct httpd		*server;
	char			*input;		/* unparsed input */
	size_t			 input_bytes;
	char			*saved_input;	/* buffer for saved input */
	size_t			 kept_room;
	struct head_scan	 scan;
	struct chunks		 chunks;
	uint64_t		 body_bytes;	/* read so far */
	uint64_t		 body_max;
	uint64_t		 unwanted;	/* body bytes to discard */
	uint64_t		 begun_ms;	/* start of the request */
	uint64_t		 linger_ms;	/* latest end of lingering */
	size_t			 kept_output;	/* bytes of queued output */
	size_t			 unsent;	/* at the last send check */
	/* Per-request state.  The head() callback fills in framing. */
	struct http_framing	 framing;
	uint64_t		 received, sent;
	bool			 body_begun;	/* body reading has started */
	bool			 chunked;	/* response is chunked */
	bool			 raw;		/* protocol was upgraded */
	bool			 slow;		/* output is queued */
	bool			 held;		/* body reading is paused */
	bool			 ended;		/* client has sent EOF */
	bool			 reading;	/* inside httpd_read_on() */
	/*
	 * Kept together, since the timeout scan reads these for every
	 * connection.
	 */
	enum httpd_phase	 phase;
	struct httpd_connection	*next, *previous;
	uint64_t		 due_ms;	/* deadline; 0 for none */
};

struct httpd_events {
	/*
	 * The HTTP/2 preface (RFC 9113, 3.4) was received; bytes holds all
	 * input so far.  Return true to take over the connection.  If this
	 * returns false or is NULL, the preface is rejected as a bad request.
	 */
	bool	(*preface)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* The TLS handshake has completed. */
	void	(*ready)(struct httpd_connection *connection);
	/*
	 * A complete head was received.  It is valid until the callback
	 * returns.  The handler must respond or call httpd_read_body(), now or
	 * later.
	 */
	void	(*head)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* Part of the body was received.  Return false if out of memory. */
	bool	(*body)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* The request is complete, and the handler must respond. */
	void	(*request)(struct httpd_connection *connection);
	/* Send this error response.  head() may not have been called. */
	void	(*refuse)(struct httpd_connection *connection,
		    const struct http_refusal *refusal);
	/*
	 * Receives input once httpd_connection.raw is set.  May be NULL
	 * otherwise.
	 */
	void	(*raw)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/*
	 * Queued output has been sent.  May be NULL if responses are never
	 * streamed.
	 */
	void	(*drained)(struct httpd_connection *connection);
	/*
	 * The client sent EOF, or the httpd_set_due() deadline passed, before
	 * the response was complete.
	 */
	void	(*hurry)(struct httpd_connection *connection);
	/* The connection has failed and must be closed. */
	void	(*failed)(struct httpd_connection *connection);
	/* The final callback.  The memory may now be freed. */
	void	(*closed)(struct httpd_connection *connection);
};

/* Limits, which can be changed at any time.  Timeouts are in milliseconds. */
struct httpd_limits {
	struct head_limits	head;
	uint64_t		handshake_ms;
	uint64_t		idle_ms;	/* between requests */
	uint64_t		head_ms;
	/*
	 * Body timeout.  Every HTTPD_BODY_BYTES_PER_S bytes received add one
	 * second, up to body_ms from now.  If 0, the body must arrive within
	 * head_ms.
	 */
	uint64_t		body_ms;
	/*
	 * Send timeout.  It restarts if the client has accepted an average of
	 * HTTPD_BODY_BYTES_PER_S.
	 */
	uint64_t		take_ms;
	/*
	 * Lingering close: wait linger_ms after the final response or the
	 * latest input, but stop extending that after linger_max_ms.
	 */
	uint64_t		linger_ms, linger_max_ms;
};

/* Totals since startup.  Any thread may read them. */
struct httpd_counters {
	atomic_ullong	connections;		/* currently open */
	atomic_ullong	accepted, malformed, received, sent;
};

/* The user zeroes this struct and then fills in the configuration. */
struct httpd {
	/*
	 * If "timed" is set, this timer enforces the deadlines; its data
	 * pointer is not used.  Otherwise the user must call httpd_expire()
	 * periodically.  It must be the first field.
	 */
	uv_timer_t			 timer;
	bool				 timed;
	uint64_t			 timer_ms;	/* expiry time, or 0 */
	uv_loop_t			*loop;
	struct stream_scratch		*scratch;
	const struct httpd_events	*events;
	struct httpd_limits		 limits;
	struct httpd_connection		*connections;
	size_t				 kept_output; /* total queued output */
	struct httpd_counters		 counters;
};

/*
 * Accept a connection into zeroed memory.  The connection must be closed even
 * if this fails.
 */
int	httpd_accept(struct httpd *server,
	    struct httpd_connection *connection, uv_stream_t *listener);
/* Like httpd_accept(), but take ownership of a connected TCP socket. */
int	httpd_adopt(struct httpd *server, struct httpd_connection *connection,
	    int socket);
/*
 * Set up a connection, in zeroed memory, that is carried by another one.  It
 * serves a single request and is closed like any other.
 */
void	httpd_carry(struct httpd *server, struct httpd_connection *connection,
	    const struct stream_carrier *carrier, void *carried);
/*
 * Start reading.  Takes ownership of the TLS session, or NULL for plain HTTP.
 */
int	httpd_start(struct httpd_connection *connection, struct tls *tls);
void	httpd_close(struct httpd_connection *connection);
/* Abort a response in such a way that the client sees it as incomplete. */
void	httpd_cut(struct httpd_connection *connection);
bool	httpd_is_closing(const struct httpd_connection *connection);

/* Set the deadline to after_ms from now, or clear it if after_ms is 0. */
void	httpd_set_due(struct httpd_connection *connection, uint64_t after_ms);
/*
 * If the deadline has passed, call refuse(), hurry() or failed() as
 * appropriate and return true.
 */
bool	httpd_expire(struct httpd_connection *connection, uint64_t now_ms);

/* Accept the request head and read a body of at most max bytes. */
void	httpd_read_body(struct httpd_connection *connection, uint64_t max);
/*
 * Pause or resume reading the body or upgraded protocol, for backpressure.  A
 * response may be sent before the body is complete, but not from within the
 * body() callback.
 */
void	httpd_hold_body(struct httpd_connection *connection, bool held);
/* Reject a bad request and read no further requests. */
void	httpd_refuse(struct httpd_connection *connection,
	    const struct http_refusal *refusal);

struct httpd_reply {
	int		 status;
	const char	*type;		/* content type, or NULL or "" */
	const char	*lines;		/* extra header lines, or NULL */
	size_t		 lines_bytes;
	int64_t		 length;	/* body length; -1 if unknown */
	const char	*part;		/* first part of the body */
	size_t		 part_bytes;
	bool		 taken;		/* free() part after sending */
};
/* Write the status line, extra headers and content type.  More may be added. */
void	httpd_begin_head(struct buf *head, const struct httpd_reply *reply);
/*
 * Add the framing headers to the head and send the response.  Returns 0 on
 * success, or -EAGAIN if output was queued and the caller should wait for
 * drained().  Any other error means that the client has disconnected.
 */
int	httpd_respond(struct httpd_connection *connection, struct buf *head,
	    const struct httpd_reply *reply);
/* Send more of the body, or data of an upgraded protocol. */
int	httpd_part(struct httpd_connection *connection, const char *bytes,
	    size_t length);
void	httpd_end(struct httpd_connection *connection);
/* Finish the current request, and go on to the next one or close. */
void	httpd_next(struct httpd_connection *connection);

#endif
