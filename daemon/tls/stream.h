/*
 * The bytes of one connection on its loop, plain or through TLS; whoever
 * uses it sees plain text alone.  What is called may close the stream, and
 * is never called again then, but for closed().
 */
#ifndef DROVER_TLS_STREAM_H
#define DROVER_TLS_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#include "tls/tls.h"

#define STREAM_READ_BYTES	((size_t)64 << 10)
/* Cipher text that is made before the peer took what came before it. */
#define STREAM_AHEAD_BYTES	((size_t)64 << 10)
#define STREAM_HEAD_BYTES	512

struct stream;

struct stream_events {
	/* TLS: the handshake is done. */
	void	(*ready)(struct stream *stream);
	/*
	 * Bytes of the peer, valid until it returns.  After stream_finish()
	 * only their number means anything.
	 */
	void	(*came)(struct stream *stream, const char *bytes,
		    size_t count);
	/* The peer sends no more; it may still read. */
	void	(*ended)(struct stream *stream);
	/* What stream_send() or stream_pass() had left is sent. */
	void	(*sent)(struct stream *stream);
	/* It is of no more use, and is to be closed.  why is one line. */
	void	(*failed)(struct stream *stream, const char *why);
	/* The last call: the memory of the stream may go. */
	void	(*closed)(struct stream *stream);
};

/*
 * Of a stream within another one, such as those of HTTP/2, which has no socket:
 * who carries it sends what is behind, and calls the events.
 */
struct stream_carrier {
	/* So much more is there; as stream_pass(). */
	int	(*pass)(struct stream *stream, size_t length);
	/* The room is another one now. */
	void	(*watch)(struct stream *stream);
	int	(*finish)(struct stream *stream);
	/* Whether some of it, or its end, waits for others to be sent. */
	bool	(*waits)(const struct stream *stream);
	/* It hears of the stream no more. */
	void	(*close)(struct stream *stream);
};

/* Shared by all streams of a loop. */
struct stream_scratch {
	char	read[STREAM_READ_BYTES];
	char	plain[TLS_RECORD_BYTES];
	char	record[TLS_RECORD_BYTES];	/* one to be sent */
};

struct stream {
	union {
		uv_handle_t	handle;
		uv_stream_t	stream;
		uv_pipe_t	pipe;
		uv_tcp_t	tcp;
	}				 uv;
	const struct stream_events	*events;
	struct stream_scratch		*scratch;
	struct tls			*tls;		/* NULL: plain */
	const struct stream_carrier	*carrier;	/* NULL: a socket */
	void				*carried;	/* the carrier's */
	struct stream_output		*output;	/* on its way */
	char				*behind;	/* to go after it */
	size_t				 behind_bytes, behind_room;
	size_t				 room;		/* 0: do not read */
	bool				 reading;
	bool				 secure;	/* through TLS */
	bool				 ready;
	bool				 writing;	/* cipher text */
	bool				 finished;
	bool				 failed;
};

/* type: UV_NAMED_PIPE or UV_TCP.  From here on it must be closed. */
void	stream_init(struct stream *stream, uv_loop_t *loop,
	    uv_handle_type type, const struct stream_events *events,
	    struct stream_scratch *scratch);
/*
 * What comes is TLS, and who connected speaks first: a stream that is
 * connected, before it is watched.  The session is taken; NULL: -ENOMEM.
 */
int	stream_secure(struct stream *stream, struct tls *tls);
/*
 * At most about so many bytes may come before the next call: through TLS
 * one record more.  0: none.
 */
int	stream_watch(struct stream *stream, size_t room);
/*
 * Sends head, of at most STREAM_HEAD_BYTES, and body, which is taken and
 * may be NULL.  1: all of it is on its way; 0: the rest goes when the peer
 * reads, then sent() is called, and until then nothing else can be sent;
 * negative: it cannot be sent.
 */
int	stream_send(struct stream *stream, const char *head,
	    size_t head_bytes, void *body, size_t body_bytes);
/*
 * Sends these parts, as one record where TLS allows it, behind what is still
 * on its way.  What does not go at once is copied and kept, however much it
 * is: who is told 0 should pass no more until sent() is called.  1 and
 * negative: as above.
 */
int	stream_pass(struct stream *stream, const uv_buf_t *parts,
	    unsigned int count);
/* How much of that is kept. */
size_t	stream_kept(const struct stream *stream);
/* A few bytes for which there must be room. */
int	stream_say(struct stream *stream, const char *bytes, size_t count);
/* Of TCP: a peer that is gone without a word is given up after 20 s. */
void	stream_keep_alive(struct stream *stream);
/* Nothing more is sent; what comes is still read. */
int	stream_finish(struct stream *stream);
void	stream_close(struct stream *stream);
/* Once it is closed, the peer learns that what it got is not all. */
void	stream_break(struct stream *stream);

#endif
