/*
 * A single link: a connection on which two nodes authenticate each other,
 * exchange greetings, and then send frames and heartbeats.  links.c decides
 * which links exist and what their frames mean.
 *
 * Both writes and shutdown are deferred to the end of the loop iteration, so
 * no function here invokes a callback.
 */
#ifndef DROVER_CLUSTER_LINK_H
#define DROVER_CLUSTER_LINK_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "cluster/link_frame.h"
#include "cluster/links.h"
#include "tls/stream.h"
#include "tls/tls.h"

enum link_state {
	LINK_GREETING,		/* waiting for the peer's greeting */
	/* The peer is joining; the connection never becomes a link. */
	LINK_JOINER,
	LINK_GREETED,		/* greeted but not yet selected */
	LINK_TAKEN,
	LINK_LEAVING,		/* replaced by another link */
	LINK_OVER		/* closing or closed */
};

struct link;
struct link_common;
TAILQ_HEAD(link_list, link);

struct link_events {
	/* TLS is up.  link->peer is set, unless the peer is joining. */
	void	(*ready)(struct link *link);
	/* The greeting has arrived, in link->hello and link->greeting. */
	void	(*greeted)(struct link *link);
	/* A frame other than a heartbeat or LINK_END has arrived. */
	void	(*received)(struct link *link, const struct link_frame *frame);
	void	(*heard)(struct link *link);
	/* Some queued output has been sent. */
	void	(*sent)(struct link *link);
	/*
	 * The link has ended; "state" is its last state, link->why the reason.
	 */
	void	(*over)(struct link *link, enum link_state state);
	/* A link has been freed. */
	void	(*closed)(struct link_common *common);
};

/* State shared by all links of a loop. */
struct link_common {
	uv_loop_t			*loop;
	const struct link_events	*events;
	void				*owner; /* private data of links.c */
	SSL_CTX				*context;	/* for new links */
	unsigned int			 generation;	/* of context */
	uint32_t			 heartbeat_ms;
	uint32_t			 greeting_ms;
	uv_prepare_t			 turn;
	struct link_list		 due;	/* links with deferred work */
	struct stream_scratch		 scratch;
};

struct link {
	struct stream		 stream;	/* must be first */
	struct link_common	*common;
	void			*owner;		/* private data of links.c */
	TAILQ_ENTRY(link)	 of_all;
	TAILQ_ENTRY(link)	 of_guests;
	bool			 is_guest;
	TAILQ_ENTRY(link)	 of_due;
	bool			 is_due;
	enum link_state		 state;
	enum link_state		 ended_from;
	bool			 dialed;
	bool			 anew; /* this link replaces a live one */
	struct sockaddr_storage	 address;	/* peer's address */
	struct tls_peer		 peer;
	struct link_hello	 hello;		/* peer's greeting */
	char			*greeting;	/* JSON from the peer's core */
	uint64_t		 id; /* link ID, the same at both ends */
	/* Generation of the TLS context that this link uses. */
	unsigned int		 generation;
	uv_connect_t		 connect;
	uv_timer_t		 timer;		/* greeting timeout */
	unsigned int		 handles;
	char			 why[LINKS_DETAIL_BYTES];
	struct link_reason	 reason;	/* as sent by the peer */

	struct link_frames	 frames;
	bool			 held;		/* reading is paused */
	bool			 moved; /* LINK_MOVED has been received */

	unsigned char		*output;
	size_t			 output_bytes;
	size_t			 output_room;
	size_t			 sending;	/* bytes being written */

	unsigned int		 silent; /* heartbeat intervals without input */
	unsigned int		 silent_most;
	bool			 has_send_timeout;
	uint64_t		 echo_us;	/* peer's last timestamp */
	uint64_t		 echo_at_us;
	/* Our last timestamp that the peer has echoed. */
	uint64_t		 echoed_us;
	uint32_t		 round_trip_us;
	/* When the link was created or selected. */
	uint64_t		 since_ms;
	uint64_t		 renew_ms;	/* earliest next renewal */
	uint64_t		 received_ms;
};

void	link_common_start(struct link_common *common);

/*
 * Accept a connection.  Returns NULL if out of memory.  The link may already
 * be in state LINK_OVER.
 */
struct link *link_accept(struct link_common *common, uv_stream_t *listener);
/* Start the TLS handshake on an accepted connection. */
void	link_secure(struct link *link);
struct link *link_dial(struct link_common *common,
	    const struct sockaddr_storage *address);

/* Queue a frame.  Returns 0 or -ENOMEM.  Does nothing if the link has ended. */
int	link_write(struct link *link, uint16_t type, const void *first,
	    size_t first_bytes, const void *rest, size_t rest_bytes);
size_t	link_waiting(const struct link *link);
/* Make a greeted link the active one for its peer. */
void	link_activate(struct link *link);
/* Return true if the link is so new that both nodes may have dialed at once. */
bool	link_is_young(const struct link *link);
/* Restart the timeout, for a joining node. */
void	link_wait(struct link *link, uint64_t wait_ms);
/* Pause or resume the reading of frames. */
void	link_hold(struct link *link, bool held);
/* End the link with a reason, which is sent to the peer if told is set. */
void	link_end(struct link *link, bool told, const char *format, ...)
	    __attribute__((format(printf, 3, 4)));
/* End the link, and send the peer a code as well as the text. */
void	link_end_for(struct link *link, const struct link_reason *reason,
	    const char *why);
/*
 * Close at once, without calling over().  Queued output is flushed only if
 * link_end() was called.
 */
void	link_close(struct link *link);

/* Check whether the peer is silent although its kernel still sends ACKs. */
bool	link_stands_still(const struct link *link);
void	link_beat(struct link *link);

#endif
