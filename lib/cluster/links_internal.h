/* Internals shared by the links*.c files and the Raft transport. */
#ifndef DROVER_CLUSTER_LINKS_INTERNAL_H
#define DROVER_CLUSTER_LINKS_INTERNAL_H

#include <sys/queue.h>

#include "cluster/link.h"
#include "tls/context.h"

#define LINKS_PATH_BYTES	4096

/* Another node to which we have a link, or want one. */
struct link_peer {
	char			 name[IDENTITY_NAME_BYTES]; /* must be first */
	LIST_ENTRY(link_peer)	 others;
	struct links		*links;
	struct link		*link;		/* the active link */
	struct link		*previous;	/* old link being drained */
	struct link		*dialing;
	unsigned int		 uses;		/* links that refer to it */
	bool			 full; /* reading is paused by links_hold() */
	bool			 awaited; /* links_await() has been called */
	uint64_t		 server;	/* Raft server ID, or 0 */
	/* Addresses to dial.  If there are none, the peer is not dialed. */
	struct sockaddr_storage	*addresses;
	size_t			 count;
	size_t			 next;
	uint64_t		 dial_ms;	/* loop time of next attempt */
	uint32_t		 failures;
	char			 why[LINKS_DETAIL_BYTES];
	bool			 hurried; /* links_hurry() has been called */
};

LIST_HEAD(peer_list, link_peer);

/* The handler for frames from LINK_LOG_OPEN to LINK_LOG_BREAK. */
struct links_carrier {
	void	*context;
	void	(*down)(void *context, const char *node);
	void	(*received)(void *context, const char *node,
		    const struct link_frame *frame);
	/* Called once after links_await(), when some output has been sent. */
	void	(*sent)(void *context, const char *node);
};

struct links {
	struct link_common	 common;
	struct links_events	 events;
	struct tls_known	 known;
	struct links_carrier	 carrier;	/* zeroed if there is none */
	char			 directory[LINKS_PATH_BYTES];
	struct identity		 identity;	/* this node's identity */
	uint64_t		 server;
	char			*hello;
	uv_tcp_t		*listener;
	struct peer_list	 peers;
	void			*by_name;	/* tsearch(3) tree of peers */
	struct link_list	 all;
	/* Accepted connections that are not links yet. */
	struct link_list	 guests;
	unsigned int		 guest_count;
	uint64_t		 joiners; /* last ID given to a joining node */
	uv_timer_t		 dialer;
	uv_timer_t		 heartbeat;
	uint64_t		 renew_ms;	/* earliest next renewal */
	unsigned int		 handles;	/* open libuv handles */
};

/* Count a closed handle, and free "links" when the last one has closed. */
void	links_handle_gone(struct links *links);
bool	links_is_up(const struct links *links, const char *node);

extern const struct link_events links_peer_events;

struct link_peer *peer_find(const struct links *links, const char *node);
/* Find or create a peer.  Returns NULL on failure. */
struct link_peer *peer_get(struct links *links, const char *node);
/* Free a peer that is no longer listed.  The type suits tdestroy(3). */
void	peer_free(void *peer);
/* Free a peer, unless it still has links or addresses to dial. */
void	peer_forget(struct link_peer *peer);
/* Register a link.  peer is NULL if it is not known yet. */
void	links_add(struct links *links, struct link *link,
	    struct link_peer *peer);
/*
 * Pause or resume reading from a node.  Heartbeats are not read either, so
 * keep the pause short.
 */
void	links_hold(struct links *links, const char *node, bool held);
void	links_await(struct links *links, const char *node);

/* Remove a link from the list of joining nodes' links, if it is listed. */
void	guest_leaves(struct links *links, struct link *link);
void	guest_asks(struct link *link, const struct link_frame *frame);
void	guest_refused(struct links *links, const struct link *link);

/* Schedule a redial after a lost link or a failed attempt. */
void	dialer_lost(struct link_peer *peer);
void	dialer_failed(struct link_peer *peer, const char *why);
/* Dial a replacement for the current link, if this node dialed it. */
void	dialer_renew(struct link_peer *peer);

#endif
