/*
 * A plain or TLS connection on a libuv loop.  The user sees only plaintext.
 * Any callback may close the stream, after which only closed() is called.
 */
#ifndef DROVER_TLS_STREAM_H
#define DROVER_TLS_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#include "net/listener_address.h"
#include "tls/tls.h"

#define STREAM_READ_BYTES	((size_t)64 << 10)
/* Maximum ciphertext to produce ahead of what the peer has accepted. */
#define STREAM_AHEAD_BYTES	((size_t)64 << 10)
/* The least that stream_capacity() returns, so that the sender can advance. */
#define STREAM_STEP_BYTES	((size_t)4 << 10)

struct stream;

struct stream_events {
	/* The TLS handshake has completed. */
	void	(*ready)(struct stream *stream);
	/*
	 * Data was received.  It is valid until the callback returns.  After
	 * stream_finish(), only the count is meaningful.
	 */
	void	(*received)(struct stream *stream, const char *bytes,
	    size_t count);
	/* The peer has stopped sending, but may still be reading. */
	void	(*ended)(struct stream *stream);
	/* Output queued by stream_send() or stream_pass() has been sent. */
	void	(*sent)(struct stream *stream);
	/* The stream has failed and must be closed.  why is one line. */
	void	(*failed)(struct stream *stream, const char *why);
	/* The final callback.  The stream's memory may now be freed. */
	void	(*closed)(struct stream *stream);
};

/*
 * The transport of a stream that has no socket of its own, such as an HTTP/2
 * stream.  The carrier sends the data in stream->behind and invokes the
 * stream's callbacks.
 */
struct stream_carrier {
	/* length more bytes were queued.  Returns as stream_pass() does. */
	int	(*pass)(struct stream *stream, size_t length);
	/* stream->read_limit has changed. */
	void	(*watch)(struct stream *stream);
	size_t	(*capacity)(const struct stream *stream);
	size_t	(*unsent)(const struct stream *stream);
	int	(*finish)(struct stream *stream);
	/* Returns true if data or the end of the stream is still unsent. */
	bool	(*waits)(const struct stream *stream);
	/* The stream is closing.  The carrier must drop its references. */
	void	(*close)(struct stream *stream);
};

/* Scratch buffers, shared by all streams of a loop. */
struct stream_scratch {
	char	read[STREAM_READ_BYTES];
	char	plain[TLS_RECORD_BYTES];
	char	record[TLS_RECORD_BYTES];	/* outgoing */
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
	struct tls			*tls;		/* NULL if plain */
	const struct stream_carrier	*carrier;	/* NULL for a socket */
	void				*carried;	/* carrier's data */
	struct stream_output		*output;	/* being written */
	char				*behind; /* queued after output */
	size_t				 behind_bytes, behind_room;
	size_t				 read_limit; /* 0 pauses */
	bool				 reading;
	bool				 secure;	/* uses TLS */
	bool				 ready;
	bool				 writing;	/* ciphertext pending */
	bool				 finished;
	bool				 failed;
};

/* Initialize a stream of type UV_NAMED_PIPE or UV_TCP.  It must be closed. */
void	stream_init(struct stream *stream, uv_loop_t *loop,
	    uv_handle_type type, const struct stream_events *events,
	    struct stream_scratch *scratch);
/*
 * Enable TLS on a connected stream, before calling stream_watch().  A client
 * sends its hello at once.  Takes ownership of the session, and returns
 * -ENOMEM if it is NULL.
 */
int	stream_secure(struct stream *stream, struct tls *tls);
/*
 * Limit reads to about room bytes, or up to one record more with TLS.  A value
 * of 0 pauses reading.
 */
int	stream_watch(struct stream *stream, size_t capacity);
/*
 * Send a buffer from malloc(), and take ownership of it.  Returns 1 if all of
 * it was written, or a negative error.  Returns 0 if some data was queued; do
 * not call this again until sent() has been called.
 */
int	stream_send(struct stream *stream, void *body, size_t body_bytes);
/*
 * Send the parts after any queued output, in one TLS record if possible.  Data
 * that cannot be written at once is copied to an unbounded queue.  Returns as
 * stream_send() does.  After a result of 0, the caller should wait for sent()
 * before passing more.
 */
int	stream_pass(struct stream *stream, const uv_buf_t *parts,
	    unsigned int count);
/* Return the number of bytes of queued output. */
size_t	stream_kept(const struct stream *stream);
/* Return how much of that output the peer has yet to accept. */
size_t	stream_unsent(const struct stream *stream);
/*
 * Return how many bytes can be sent before the socket holds STREAM_READ_BYTES
 * of unsent data.  This costs a system call.
 */
size_t	stream_capacity(const struct stream *stream);
/* Write a short message that is expected to fit in the socket buffer. */
int	stream_say(struct stream *stream, const char *bytes, size_t count);
/*
 * Detect within 20 s that the peer's host is gone.  An idle stream then fails
 * by itself.  For one with output, the owner must poll stream_peer_is_dead().
 */
void	stream_keep_alive(struct stream *stream);
bool	stream_peer_is_dead(const struct stream *stream);
/* Shut down the sending side.  Reading continues. */
int	stream_finish(struct stream *stream);
void	stream_close(struct stream *stream);
/* Make the close abortive, so the peer knows that the data is incomplete. */
void	stream_break(struct stream *stream);

/* listener.c */

/*
 * Move the listener to a new address, and store data in the new handle.  On
 * error, resume listening on the old address if it is still available.
 */
int	listener_move(uv_tcp_t **listener, uv_loop_t *loop,
	    const char *address, uv_connection_cb on_connection, void *data);
/* Release the port at once.  The loop frees the handle later. */
void	listener_end(uv_tcp_t **listener);

#endif
