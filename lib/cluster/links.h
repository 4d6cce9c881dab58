/*
 * A node's links to the other nodes of its cluster.  Each pair of nodes shares
 * one mutual TLS 1.3 connection, which carries all traffic in both directions
 * regardless of who dialed it.  A node that accepts no connections can
 * therefore still take part.
 *
 * A peer is identified only by its certificate, and then authorized by
 * admit().  If two nodes dial each other at once, the one whose name sorts
 * first chooses which link to keep.  When a link is redialed after a
 * certificate change, the new one continues the old one: no frame is lost or
 * reordered, and neither down() nor up() is called.
 *
 * All functions run in the loop's thread.  The links_events callbacks are
 * invoked only from the loop, never from within a call.  They may call any
 * function except links_stop(), and their arguments are valid until they
 * return.  Functions return 0, or a negative errno with a one-line message in
 * detail.
 */
#ifndef DROVER_CLUSTER_LINKS_H
#define DROVER_CLUSTER_LINKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/link_frame.h"
#include "net/address.h"

#define LINKS_DETAIL_BYTES	256
#define LINKS_ADDRESSES_MAX	40	/* maximum addresses per node */

#define LINKS_HEARTBEAT_MS	500
/*
 * A link ends after LINKS_SILENCE heartbeats without input.  The limit is
 * LINKS_PATIENCE times higher while the peer's kernel still acknowledges data.
 */
#define LINKS_SILENCE		6
#define LINKS_PATIENCE		10
#define LINKS_GREETING_MS	3000
/* Limits on connections that are not links yet: in total, and per address. */
#define LINKS_GREETINGS		512
#define LINKS_GREETINGS_ADDRESS	256
#define LINKS_JOINING_MS	30000
/* Limits on queued output, for links_offer() and for links_send(). */
#define LINKS_OFFER_BYTES	((size_t)256 << 10)
#define LINKS_WAITING_BYTES_MAX	((size_t)16 << 20)

struct identity;
struct links;
struct uv_loop_s;

/* An authenticated connection that is about to become a node's link. */
struct link_claim {
	const char	*node;
	const char	*hello;
	char		 host[ADDRESS_BYTES];	/* without the port */
	/* The node has another link, of which the claimant does not know. */
	bool		 contested;
	char		 holder[ADDRESS_BYTES];	/* that link's host */
	/* The holder was alive at this time, in microseconds of uv_hrtime(). */
	uint64_t	 holder_alive_us;
	/* Set by screen() for a refusal.  A code of 0 is not sent. */
	uint64_t	 code;
	char		 detail[LINKS_DETAIL_BYTES];
};

enum link_screening {
	LINK_SCREEN_ACCEPT,
	LINK_SCREEN_REFUSE,
	LINK_SCREEN_WAIT	/* leave the decision to the peer */
};

struct links_events {
	void	*context;
	/*
	 * Decide whether a node with a valid certificate may have a link.  On
	 * refusal, store a line in detail, and optionally a code in reason.
	 * Both are sent to the node.
	 */
	bool	(*admit)(void *context, const struct identity *identity,
		    char detail[LINKS_DETAIL_BYTES],
		    struct link_reason *reason);
	/*
	 * A link is up.  "server" is the peer's Raft ID or 0, and "hello" is
	 * the JSON greeting of the peer's core.
	 */
	void	(*up)(void *context, const char *node, uint64_t server,
		    const char *hello);
	/* A link is down.  Unanswered frames may not have been delivered. */
	void	(*down)(void *context, const char *node, const char *why,
		    const struct link_reason *reason);
	/* Some data was received, possibly just a heartbeat. */
	void	(*heard)(void *context, const char *node);
	/* A frame with a type of LINK_FREE or above was received. */
	void	(*received)(void *context, const char *node, uint16_t type,
		    const void *bytes, size_t length);
	/*
	 * Check whether this key is pinned for the node. If so, its certificate
	 * is accepted even if it has expired or has another CA. This callback
	 * is optional.
	 */
	bool	(*knows)(void *context, const struct identity *identity);
	/* Decide on a connection after its greeting.  May be NULL. */
	enum link_screening (*screen)(void *context, struct link_claim *claim);
	/* The node's screen() has refused us with a code.  May be NULL. */
	void	(*screened)(void *context, const char *node, uint64_t code);
	/* A node asks to join.  Respond with links_joined(). */
	void	(*joining)(void *context, uint64_t joiner, const char *address,
		    const char *json);
	/* A connection was refused.  This can be frequent.  May be NULL. */
	void	(*refused)(void *context, const char *address, const char *why);
	/* Dialing a node failed.  This can be frequent.  May be NULL. */
	void	(*failed)(void *context, const char *node, const char *why,
		    const struct link_reason *reason);
};

/* All options are copied.  A time of 0 selects the default. */
struct links_options {
	struct uv_loop_s	*loop;
	const char		*directory; /* contains ca.crt and node.pem */
	uint64_t		 server;
	const char		*hello;
	uint32_t		 heartbeat_ms;
	uint32_t		 greeting_ms;
	struct links_events	 events;
};

struct link_status {
	bool		up;
	bool		dialed;		/* this node opened the connection */
	char		address[ADDRESS_BYTES];	/* peer's address */
	uint64_t	received_ms;	/* time since last input */
	/* The peer is silent, but its kernel responds. */
	bool		stands_still;
	uint32_t	round_trip_us;	/* 0 if not known yet */
	int64_t		expires_s;	/* certificate expiry, UNIX time */
	uint64_t	number;		/* node number; see tls/identity.h */
	char		key[65];	/* hash of the peer's public key */
	uint32_t	failures;	/* consecutive dial failures */
	char		why[LINKS_DETAIL_BYTES];	/* last error */
};

int	links_start(struct links **links, const struct links_options *options,
	    char detail[LINKS_DETAIL_BYTES]);
/* Listen on "ADDRESS:PORT" or "[ADDRESS]:PORT" instead of the old address. */
int	links_listen(struct links *links, const char *address,
	    char detail[LINKS_DETAIL_BYTES]);
/* Set the core's JSON greeting for future links.  Returns 0 or -ENOMEM. */
int	links_greet(struct links *links, const char *hello);
/* Close all links.  No more callbacks run, and the loop frees the memory. */
void	links_stop(struct links *links);

/*
 * Dial the node whenever there is no link to it, trying each address in turn.
 * This replaces any previous addresses.  They must be numeric, because
 * resolving names here would block the threads that write the log.  Returns
 * -EINVAL if an address is invalid.
 */
int	links_want(struct links *links, const char *node,
	    const char *const *addresses, size_t count);
/* Dial an address once, and link with whichever node responds there. */
void	links_probe(struct links *links, const char *address);
/* Stop dialing the node.  An existing link is kept. */
void	links_unwant(struct links *links, const char *node);
/* Call from down() to redial at once, rather than after a random delay. */
void	links_hurry(struct links *links, const char *node);
/* End the link to a node, and send it the reason. */
void	links_drop(struct links *links, const char *node, const char *why);
/* Do the same with the code LINK_REASON_SHUTDOWN. */
void	links_leave(struct links *links, const char *node, const char *why);

/*
 * Queue a copy of a frame.  Frames from one loop iteration are sent together.
 * Returns 0, -ENOTCONN if there is no link, -EMSGSIZE or -ENOMEM.  If the peer
 * reads too slowly, returns -ENOBUFS and ends the link, because the frame must
 * not be dropped.
 */
int	links_send(struct links *links, const char *node, uint16_t type,
	    const void *bytes, size_t length);
/*
 * Queue a frame that may be dropped.  If too much is already queued, return
 * -ENOBUFS and keep the link.
 */
int	links_offer(struct links *links, const char *node, uint16_t type,
	    const void *bytes, size_t length);
/* Return the number of bytes queued for a node. */
size_t	links_waiting(const struct links *links, const char *node);

/*
 * Respond to a joining() callback and close that connection.  Returns -ENOENT
 * if it has already closed.
 */
int	links_joined(struct links *links, uint64_t joiner, const char *json);

/*
 * Reload the certificates.  New links use them at once, and existing links are
 * redialed one at a time.
 */
int	links_renew(struct links *links, char detail[LINKS_DETAIL_BYTES]);

/* Get a link's status.  Returns -ENOENT if it neither exists nor is wanted. */
int	links_status(const struct links *links, const char *node,
	    struct link_status *status);
/* Get the identity of a linked node.  Returns -ENOTCONN if there is no link. */
int	links_identity(const struct links *links, const char *node,
	    struct identity *identity);

#endif
