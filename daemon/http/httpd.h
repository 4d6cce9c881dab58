/*
 * The connections of an HTTP/1.1 server on one loop, plain or through TLS, or
 * within one of HTTP/2 (http/http2.h).
 * Each reads its requests one after the other, as their bytes come; one is
 * answered before the next is looked at.  What comes meanwhile is kept, within
 * a bound.
 *
 *	HANDSHAKE -> IDLE -> HEAD -> BODY -> ANSWER -> IDLE
 *	                      |       |        |
 *	                      +-------+--------+-> LAST -> LINGER
 *
 * Who serves them has a struct httpd for each loop, and the memory of each
 * connection, with a struct httpd_connection in front.  What the events call
 * may close the connection.
 */
#ifndef DROVER_HTTP_HTTPD_H
#define DROVER_HTTP_HTTPD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "http/chunks.h"
#include "http/lines.h"
#include "http/request.h"
#include "tls/stream.h"

/* What came after the request that is answered, and is kept for later. */
#define HTTPD_AHEAD_BYTES	((size_t)64 << 10)
#define HTTPD_BODY_BYTES_A_S	((size_t)8 << 10)

enum httpd_phase {
	HTTPD_HANDSHAKE,
	HTTPD_IDLE,		/* between two requests */
	HTTPD_HEAD,		/* a part of it came */
	HTTPD_BODY,
	HTTPD_ANSWER,		/* its request is looked at, or answered */
	HTTPD_SESSION,		/* of HTTP/2: http/http2.h */
	HTTPD_LAST,		/* the last answer is on its way */
	HTTPD_LINGER		/* it went out; what comes is dropped */
};

struct httpd_connection {
	struct stream		 stream;	/* first */
	struct httpd		*server;
	char			*input;		/* to be read */
	size_t			 input_bytes;
	char			*kept;		/* it lies there, later */
	size_t			 kept_room;
	struct head_scan	 scan;
	struct chunks		 chunks;
	uint64_t		 body_bytes;	/* read so far */
	uint64_t		 body_max;
	uint64_t		 unwanted;	/* of a body, to come still */
	uint64_t		 begun_ms;	/* the request */
	uint64_t		 linger_ms;	/* at the latest, then */
	size_t			 kept_output;	/* not taken so far */
	/* Of the request, and of its answer; head() fills in the framing. */
	struct http_framing	 framing;
	uint64_t		 received, sent;
	bool			 body_begun;	/* it is read, or was */
	bool			 chunked;	/* the answer */
	bool			 raw;		/* another protocol */
	bool			 slow;		/* does not take all at once */
	bool			 held;		/* its body, for now */
	bool			 ended;		/* the client sends no more */
	bool			 reading;	/* within the loop that reads */
	/* What is read of thousands when time limits are looked at. */
	enum httpd_phase	 phase;
	struct httpd_connection	*next, *previous;
	uint64_t		 due_ms;	/* of the loop; 0: never */
};

struct httpd_events {
	/* It begins as HTTP/2 does (RFC 9113, 3.4), with all that came so far.
	   True: it is taken over; else, and where this is NULL, it is a request
	   like any other, and refused. */
	bool	(*preface)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* TLS: the handshake is done. */
	void	(*ready)(struct httpd_connection *connection);
	/* A head that head_scan() found whole, valid until it returns.  An
	   answer follows, or httpd_read_body(), at once or later. */
	void	(*head)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* More of the body; false: there is no memory for it. */
	bool	(*body)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* The request is whole, and to be answered. */
	void	(*request)(struct httpd_connection *connection);
	/* It is to be answered with that, whether there was a head or not. */
	void	(*refuse)(struct httpd_connection *connection,
		    const struct http_refusal *refusal);
	/* After httpd_connection.raw was set; else NULL. */
	void	(*raw)(struct httpd_connection *connection,
		    const char *bytes, size_t length);
	/* The client has taken what there was of the answer; NULL where
	   answers are always sent whole. */
	void	(*drained)(struct httpd_connection *connection);
	/* Before the answer the client said its last, or the time of
	   httpd_set_due() is over. */
	void	(*hurry)(struct httpd_connection *connection);
	/* It is of no more use, and is to be closed. */
	void	(*failed)(struct httpd_connection *connection);
	/* The last call: the memory may go. */
	void	(*closed)(struct httpd_connection *connection);
};

/* Milliseconds; they may change. */
struct httpd_limits {
	struct head_limits	head;
	uint64_t		handshake_ms;
	uint64_t		idle_ms;	/* between two requests */
	uint64_t		head_ms;
	/* And a second more for each HTTPD_BODY_BYTES_A_S, but never more from
	   now on; 0: the body has to come within the time of the head. */
	uint64_t		body_ms;
	uint64_t		take_ms;	/* for what it is sent */
	/* To close after the last answer, or after what comes behind it, which
	   is read away for about as long as the other says. */
	uint64_t		linger_ms, linger_max_ms;
};

/* Since the start; read by any thread. */
struct httpd_counters {
	atomic_ullong	connections;		/* now */
	atomic_ullong	accepted, malformed, received, sent;
};

/* Filled in by who serves them, zeroed else. */
struct httpd {
	/* First.  Looks at the time limits where timed is set, and its data are
	   left alone; else httpd_expire() is called now and then. */
	uv_timer_t			 timer;
	bool				 timed;
	uint64_t			 timer_ms;	/* when it is due; 0 */
	uv_loop_t			*loop;
	struct stream_scratch		*scratch;
	const struct httpd_events	*events;
	struct httpd_limits		 limits;
	struct httpd_connection		*connections;
	size_t				 kept_output;	/* of all of them */
	struct httpd_counters		 counters;
};

/*
 * Takes whoever waits at the listener, in memory that is zeroed.  Whatever it
 * returns, the connection is to be closed.
 */
int	httpd_accept(struct httpd *server,
	    struct httpd_connection *connection, uv_stream_t *listener);
/*
 * A connection within another one, in memory that is zeroed.  It is closed as
 * any other, and has one request.
 */
void	httpd_carry(struct httpd *server, struct httpd_connection *connection,
	    const struct stream_carrier *carrier, void *carried);
/* Begins to read.  The session is taken; NULL: it is plain. */
int	httpd_start(struct httpd_connection *connection, struct tls *tls);
void	httpd_close(struct httpd_connection *connection);
/* In the middle of an answer, which must not look whole. */
void	httpd_cut(struct httpd_connection *connection);
bool	httpd_is_closing(const struct httpd_connection *connection);

/* Its time is over so much later; 0: it has time. */
void	httpd_set_due(struct httpd_connection *connection, uint64_t after_ms);
/* If its time is over, it is refused, hurried or failed: true. */
bool	httpd_expire(struct httpd_connection *connection, uint64_t now_ms);

/* Of a head that was found good: the body is read, of at most so many bytes. */
void	httpd_read_body(struct httpd_connection *connection, uint64_t max);
/* Whether the rest of it, or of another protocol, has to wait, for who passes
   it on.  It may also be answered before it is whole, but not from within
   body(). */
void	httpd_hold_body(struct httpd_connection *connection, bool held);
/* What came is told to be wrong, and nothing more is read. */
void	httpd_refuse(struct httpd_connection *connection,
	    const struct http_refusal *refusal);

struct httpd_answer {
	int		 status;
	const char	*type;		/* of the body; NULL or "": not here */
	const char	*lines;		/* other headers; NULL: none */
	size_t		 lines_bytes;
	int64_t		 length;	/* of the body; -1: not known */
	const char	*part;		/* as much as there is of it */
	size_t		 part_bytes;
	bool		 taken;		/* part, which is freed with free() */
};
/* Puts status, headers and type into the head, where more may follow. */
void	httpd_begin_head(struct lines *head, const struct httpd_answer *answer);
/*
 * Sends an answer with that head, which gets the headers of the connection.
 * 0: go on; -EAGAIN: it is taken, but the client is slow: wait for drained();
 * other errors: the client is gone.
 */
int	httpd_answer(struct httpd_connection *connection, struct lines *head,
	    const struct httpd_answer *answer);
/* More of the body, or of another protocol. */
int	httpd_part(struct httpd_connection *connection, const char *bytes,
	    size_t length);
/* That was all of the body. */
void	httpd_end(struct httpd_connection *connection);
/* Nothing more is done for the request: another one may come. */
void	httpd_next(struct httpd_connection *connection);

#endif
