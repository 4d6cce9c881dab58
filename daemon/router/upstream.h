/*
 * A request to a backend, to the router of its node, or to the core at a UNIX
 * socket, and the answer as it comes.  Connections are kept for the next
 * request; one that turns out to be closed when the request is sent is
 * replaced by a fresh one, once.
 *
 * What is called may stop the request; else it is gone after done() or
 * failed().
 */
#ifndef DROVER_ROUTER_UPSTREAM_H
#define DROVER_ROUTER_UPSTREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/dispatch.h"
#include "router/json_scan.h"
#include "router/reader.h"

/* To connect, and to prove who it is. */
#define UPSTREAM_CONNECT_MS	3000
/* A connection without a request is kept so long; many servers say 5 s, and
   another router router.idle_time. */
#define UPSTREAM_KEEP_MS	4000
#define UPSTREAM_KEEP_PEER_MS	60000
#define UPSTREAM_KEPT_MAX	256	/* of a worker */
/* A kept connection that closes so soon did so before it had the request. */
#define UPSTREAM_CROSSED_MS	500
/* A router that closes a new connection this soon has rejected it. */
#define UPSTREAM_REJECTED_MS	500

struct upstream_request;
struct connection;
struct worker;

struct upstream_events {
	/* The first bytes are there, and told next; may be NULL. */
	void	(*near)(void *context);
	struct reader_events	answer;
	void	(*done)(void *context);
	/* unreached: it cannot have seen any of the request. */
	void	(*failed)(void *context, bool unreached, const char *why);
};

struct upstream_options {
	const struct upstream	*upstream;
	/* Request line and headers without Host and the empty line; copied. */
	const char		*head;
	size_t			 head_bytes;
	/* Must stay until the end. */
	const char		*body;
	size_t			 body_bytes;
	struct json_patch	 patch;		/* of the body */
	/* The body is not here yet: so often as this is called, upstream_part()
	   may send some of it.  NULL: it is. */
	void			(*more)(void *context);
};

/*
 * NULL: it is known at once that it is not reached.  Nothing is called from
 * within.
 */
struct upstream_request *upstream_start(struct worker *worker,
	    const struct upstream_options *request,
	    const struct upstream_events *events, void *context);
/*
 * Sends some of the body, as it is.  0: go on; -EAGAIN: it is taken, but the
 * next has to wait until more() is called; -ENOMEM; others: it cannot be sent,
 * and an event follows.
 */
int	upstream_part(struct upstream_request *outgoing,
	    const uv_buf_t *parts, unsigned int count);
/* That was all of it. */
void	upstream_whole(struct upstream_request *outgoing);
/* Its connection is closed at once, which stops what is generated. */
void	upstream_stop(struct upstream_request *outgoing);
/*
 * Others hear of it from now on, and the body may go.  False: it is not sent
 * yet, and stays as it was.
 */
bool	upstream_hand_over(struct upstream_request *outgoing,
	    const struct upstream_events *events, void *context);
/* Whether more of the answer is read. */
void	upstream_pause(struct upstream_request *outgoing, bool paused);
/* How long nothing has come, in ms of the loop; *connected: it is there. */
uint64_t upstream_silent_ms(const struct upstream_request *outgoing,
	    bool *connected);
/* Check whether another node has stopped acknowledging the request's data. */
bool	upstream_is_dead(const struct upstream_request *outgoing);
/* Closes the connections that were kept for too long; all: every one. */
void	upstream_sweep(struct worker *worker, bool all);

#endif
