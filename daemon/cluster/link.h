/*
 * One link: a connection over which two nodes prove to each other who they
 * are, greet, and then send frames and beats.  Which links there are, and
 * what their frames mean, is for links.c.
 *
 * What is written waits for the end of the turn of the loop and goes out at
 * once; what ends a link does the same.  So no function here calls back.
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
	LINK_GREETING,		/* up to the greeting of the peer */
	LINK_JOINER,		/* of who wants to join: never a link */
	LINK_GREETED,		/* not taken yet */
	LINK_TAKEN,
	LINK_LEAVING,		/* another one was taken instead */
	LINK_OVER		/* ends with this turn, or has ended */
};

struct link;
struct link_common;
TAILQ_HEAD(link_list, link);

struct link_events {
	/* The peer has proved who it is: link->peer, unless it joins. */
	void	(*ready)(struct link *link);
	/* Its greeting: link->hello and link->greeting. */
	void	(*greeted)(struct link *link);
	/* All others but beats, and the last of a link. */
	void	(*came)(struct link *link, const struct link_frame *frame);
	void	(*heard)(struct link *link);
	/* What waited has become less. */
	void	(*sent)(struct link *link);
	/* The last call: link->why, and what state it had. */
	void	(*over)(struct link *link, enum link_state state);
	/* One more link is gone. */
	void	(*closed)(struct link_common *common);
};

/* What the links of a loop share. */
struct link_common {
	uv_loop_t			*loop;
	const struct link_events	*events;
	void				*owner;		/* of links.c */
	SSL_CTX				*context;	/* of new links */
	unsigned int			 generation;	/* of that */
	uint32_t			 heartbeat_ms;
	uint32_t			 greeting_ms;
	uv_prepare_t			 turn;
	struct link_list		 due;	/* at the end of the turn */
	struct stream_scratch		 scratch;
};

struct link {
	struct stream		 stream;	/* first: leads to its link */
	struct link_common	*common;
	void			*owner;		/* of links.c */
	TAILQ_ENTRY(link)	 of_all;
	TAILQ_ENTRY(link)	 of_guests;
	bool			 is_guest;
	TAILQ_ENTRY(link)	 of_due;
	bool			 is_due;
	enum link_state		 state;
	enum link_state		 ended_from;
	bool			 dialed;
	bool			 anew;		/* beside one that is there */
	struct sockaddr_storage	 address;	/* of the peer */
	struct tls_peer		 peer;
	struct link_hello	 hello;		/* of the peer */
	char			*greeting;	/* of its core: JSON */
	uint64_t		 id;		/* at both ends */
	unsigned int		 generation;	/* of our certificate */
	uv_connect_t		 connect;
	uv_timer_t		 timer;		/* until it is taken */
	unsigned int		 handles;
	char			 why[LINKS_DETAIL_BYTES];

	struct link_frames	 frames;
	bool			 held;		/* frames wait to be read */
	bool			 moved;		/* nothing more comes here */

	unsigned char		*output;
	size_t			 output_bytes;
	size_t			 output_room;
	size_t			 sending;	/* on its way to the peer */

	unsigned int		 silent;	/* heartbeats */
	unsigned int		 silent_most;
	uint64_t		 echo_us;	/* of the last beat */
	uint64_t		 echo_at_us;
	uint32_t		 round_trip_us;
	uint64_t		 since_ms;	/* it began, or was taken */
	uint64_t		 renew_ms;	/* not dialed again before */
	uint64_t		 heard_ms;
	uint64_t		 sent_bytes;
	uint64_t		 came_bytes;
};

void	link_common_start(struct link_common *common);

/* NULL: no memory.  It may be over already. */
struct link *link_accept(struct link_common *common, uv_stream_t *listener);
/* What was accepted may greet. */
void	link_secure(struct link *link);
struct link *link_dial(struct link_common *common,
	    const struct sockaddr_storage *address);

/* -ENOMEM; nothing happens to a link that is over. */
int	link_write(struct link *link, uint16_t type, const void *first,
	    size_t first_bytes, const void *rest, size_t rest_bytes);
size_t	link_waiting(const struct link *link);
/* It has greeted, and is taken. */
void	link_take(struct link *link);
/* Taken, or begun, so lately that another one may have begun with it. */
bool	link_is_young(const struct link *link);
/* Who joins has so long from now on. */
void	link_wait(struct link *link, uint64_t wait_ms);
/* Read no more frames, or go on with those that wait. */
void	link_hold(struct link *link, bool held);
/* End it; why is told to the peer where told is set. */
void	link_end(struct link *link, bool told, const char *format, ...)
	    __attribute__((format(printf, 3, 4)));
/* At once and without over(); without a word, but that of link_end(). */
void	link_close(struct link *link);

/* link_beat.c; the last one is to be called each heartbeat. */
void	link_begin_beats(struct link *link);
void	link_take_beat(struct link *link, const struct link_frame *frame);
/* Nothing comes, but the kernel there acknowledges what is sent. */
bool	link_stands_still(const struct link *link);
void	link_beat(struct link *link);

#endif
