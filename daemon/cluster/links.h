/*
 * The links of a node with the others of its cluster: one connection of
 * mutual TLS 1.3 for two nodes, whoever dialed it, which carries everything
 * both ways.  So a node that nobody can dial is as good as any other.
 *
 * Who is at either end its certificate alone says, and then admit().
 * Two nodes that dial each other at once keep one link: the one whose name
 * sorts first chooses, the other obeys.  A link that is dialed again because
 * certificates were replaced goes on where the old one stops: nothing is
 * lost or changes its order, and neither down() nor up() is called.
 *
 * Everything here belongs to the thread of the loop.  The functions of
 * struct links_events are called by the loop alone, never out of a call;
 * they may make any call but links_stop().  What they are given is valid
 * during them.  Calls return 0 or a negative errno value; detail is one
 * line then.
 */
#ifndef DROVER_CLUSTER_LINKS_H
#define DROVER_CLUSTER_LINKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/address.h"
#include "cluster/link_frame.h"

#define LINKS_DETAIL_BYTES	256
#define LINKS_ADDRESSES_MAX	8	/* of one node */

#define LINKS_HEARTBEAT_MS	500
/* Heartbeats without a byte of the peer that end a link; and so many times
   as many where its machine still acknowledges what is sent to it. */
#define LINKS_SILENCE		6
#define LINKS_PATIENCE		10
#define LINKS_GREETING_MS	3000
/* Connections that were accepted and are no links yet; of one address. */
#define LINKS_GREETINGS		512
#define LINKS_GREETINGS_ADDRESS	256
#define LINKS_JOINING_MS	30000
/* Output that waits: more is not offered, and more ends the link. */
#define LINKS_OFFER_BYTES	((size_t)256 << 10)
#define LINKS_WAITING_BYTES_MAX	((size_t)16 << 20)

struct identity;
struct links;
struct uv_loop_s;

struct links_events {
	void	*context;
	/*
	 * The certificate is of this cluster and in force; may this node
	 * have a link?  detail, which is told to it, says why not.
	 */
	bool	(*admit)(void *context, const struct identity *identity,
		    char detail[LINKS_DETAIL_BYTES]);
	/* server: its id in the log, or 0; hello: the JSON of its core. */
	void	(*up)(void *context, const char *node, uint64_t server,
		    const char *hello);
	/* What was sent and not answered may not have come. */
	void	(*down)(void *context, const char *node, const char *why);
	/* Bytes came, beats among them. */
	void	(*heard)(void *context, const char *node);
	/* A frame of a type from LINK_FREE on. */
	void	(*came)(void *context, const char *node, uint16_t type,
		    const void *bytes, size_t length);
	/* Is that node known by that key?  Then its certificate may have
	   expired, or be of another authority.  NULL: none is. */
	bool	(*knows)(void *context, const struct identity *identity);
	/* Who is no member yet asks; to be answered by links_joined(). */
	void	(*joining)(void *context, uint64_t joiner, const char *address,
		    const char *json);
	/* Somebody was not let in; may come often.  NULL: not asked for. */
	void	(*refused)(void *context, const char *address,
		    const char *why);
	/* A node that was dialed has no link: likewise. */
	void	(*failed)(void *context, const char *node, const char *why);
};

/* All of it is copied; 0 stands for the default. */
struct links_options {
	struct uv_loop_s	*loop;
	const char		*directory;	/* ca.crt, node.pem */
	uint64_t		 server;
	const char		*hello;
	uint32_t		 heartbeat_ms;
	uint32_t		 greeting_ms;
	struct links_events	 events;
};

struct link_status {
	bool		up;
	bool		dialed;		/* by this node */
	char		address[ADDRESS_BYTES];	/* of the peer */
	uint64_t	heard_ms;	/* how long ago */
	bool		stands_still;	/* silent, but its machine is there */
	uint32_t	round_trip_us;	/* 0: not known yet */
	uint64_t	sent_bytes;	/* of frames */
	uint64_t	came_bytes;
	int64_t		expires_s;	/* its certificate; UNIX time */
	uint64_t	number;		/* in it: tls/identity.h */
	char		key[65];	/* that it proved; likewise */
	uint32_t	failures;	/* to dial it, one after the other */
	char		why[LINKS_DETAIL_BYTES];	/* it last failed */
};

int	links_start(struct links **links, const struct links_options *options,
	    char detail[LINKS_DETAIL_BYTES]);
/*
 * Accept links at "ADDRESS:PORT" or "[ADDRESS]:PORT", and no more at the
 * former one.
 */
int	links_listen(struct links *links, const char *address,
	    char detail[LINKS_DETAIL_BYTES]);
/* Another JSON of the core, for links that begin from now on.  -ENOMEM. */
int	links_greet(struct links *links, const char *hello);
/*
 * Ends them all; nothing is called any more.  The memory goes when the loop
 * has run.
 */
void	links_stop(struct links *links);

/*
 * Dial node, at one address after the other, whenever there is no link
 * with it.  Addresses are numbers: names are resolved elsewhere, as it
 * would be done by the threads that write the log.  Replaces the former
 * addresses.  -EINVAL: one of them is none.
 */
int	links_want(struct links *links, const char *node,
	    const char *const *addresses, size_t count);
/* Dial it no more; a link that is there stays. */
void	links_unwant(struct links *links, const char *node);
/* Within down(): it is dialed again at once, not some time in a heartbeat. */
void	links_hurry(struct links *links, const char *node);
/* End the link with it; why is told to it. */
void	links_drop(struct links *links, const char *node, const char *why);

/*
 * Send a frame, of which a copy is taken; those of one turn of the loop go
 * together.  -ENOTCONN: there is no link; -EMSGSIZE; -ENOMEM; -ENOBUFS: the
 * node reads too slowly, and because this had to come, the link ends.
 */
int	links_send(struct links *links, const char *node, uint16_t type,
	    const void *bytes, size_t length);
/* What can be left out: -ENOBUFS while much waits, and nothing happens. */
int	links_offer(struct links *links, const char *node, uint16_t type,
	    const void *bytes, size_t length);
/* Bytes that wait to be sent to it. */
size_t	links_waiting(const struct links *links, const char *node);

/* The answer to joining(), which ends that connection; -ENOENT: it left. */
int	links_joined(struct links *links, uint64_t joiner, const char *json);

/*
 * The files of the directory were replaced: new links use them at once,
 * those that are there are dialed again one after the other.
 */
int	links_renew(struct links *links, char detail[LINKS_DETAIL_BYTES]);

/* -ENOENT: there is neither a link nor the wish for one. */
int	links_status(const struct links *links, const char *node,
	    struct link_status *status);

#endif
