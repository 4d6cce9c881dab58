/* What the files of the links, and the transport of the log, share. */
#ifndef DROVER_CLUSTER_LINKS_INTERNAL_H
#define DROVER_CLUSTER_LINKS_INTERNAL_H

#include <sys/queue.h>

#include "cluster/link.h"
#include "tls/context.h"

#define LINKS_PATH_BYTES	4096

/* Another node with which there is a link, or should be one. */
struct link_peer {
	char			 name[IDENTITY_NAME_BYTES];	/* first */
	LIST_ENTRY(link_peer)	 others;
	struct links		*links;
	struct link		*link;		/* the one that was taken */
	struct link		*former;	/* is read to its end first */
	struct link		*dialing;
	unsigned int		 uses;		/* links that belong to it */
	bool			 full;		/* see links_hold() */
	bool			 awaited;	/* see links_await() */
	uint64_t		 server;	/* in the log; or 0 */
	/* Where to dial it; no addresses: it is not to be dialed. */
	struct sockaddr_storage	 addresses[LINKS_ADDRESSES_MAX];
	size_t			 count;
	size_t			 next;
	uint64_t		 dial_ms;	/* on the clock of the loop */
	uint32_t		 failures;
	char			 why[LINKS_DETAIL_BYTES];
	bool			 hurried;	/* links_hurry() */
};

LIST_HEAD(peer_list, link_peer);

/* Who has the frames from LINK_LOG_OPEN to LINK_LOG_BREAK. */
struct links_carrier {
	void	*context;
	void	(*down)(void *context, const char *node);
	void	(*came)(void *context, const char *node,
		    const struct link_frame *frame);
	/* Once after links_await(): less waits to be sent. */
	void	(*sent)(void *context, const char *node);
};

struct links {
	struct link_common	 common;
	struct links_events	 events;
	struct tls_known	 known;		/* the same, for TLS */
	struct links_carrier	 carrier;	/* zeros: there is none */
	char			 directory[LINKS_PATH_BYTES];
	struct identity		 identity;	/* of this node */
	uint64_t		 server;
	char			*hello;
	uv_tcp_t		*listener;
	struct peer_list	 peers;
	void			*by_name;	/* of them, for tsearch(3) */
	struct link_list	 all;
	struct link_list	 guests;	/* accepted, not taken yet */
	unsigned int		 guest_count;
	uint64_t		 joiners;	/* ever */
	uv_timer_t		 dialer;
	uv_timer_t		 heartbeat;
	uint64_t		 renew_ms;	/* the next is dialed again */
	unsigned int		 handles;	/* that are not closed */
};

/* links.c */
void	links_handle_gone(struct links *links);
bool	links_is_up(const struct links *links, const char *node);

/* links_peers.c */
extern const struct link_events links_peer_events;

struct link_peer *peer_find(const struct links *links, const char *node);
/* Made where there is none; NULL: no memory. */
struct link_peer *peer_get(struct links *links, const char *node);
/* Unless a link belongs to it, or it is to be dialed. */
void	peer_forget(struct link_peer *peer);
/* peer may be NULL: it is not known yet. */
void	links_add(struct links *links, struct link *link,
	    struct link_peer *peer);
void	links_carry(struct links *links, const struct links_carrier *carrier);
/* Read nothing of this node for now, beats included: keep it short. */
void	links_hold(struct links *links, const char *node, bool held);
void	links_await(struct links *links, const char *node);

/* links_guests.c */
void	guest_comes(uv_stream_t *listener, int status);
/* It is through, or gone; nothing happens to who is no guest. */
void	guest_leaves(struct links *links, struct link *link);
void	guest_asks(struct link *link, const struct link_frame *frame);
void	guest_refused(struct links *links, const struct link *link);

/* links_dial.c */
/* And the heartbeats of all links. */
void	dialer_start(struct links *links);
/* Its link is gone; or it could not be dialed. */
void	dialer_lost(struct link_peer *peer);
void	dialer_failed(struct link_peer *peer, const char *why);
/* Beside the link that is there, if this node dialed it. */
void	dialer_renew(struct link_peer *peer);

#endif
