/*
 * Sends a request to a backend, to the router of its node, or to the core's
 * UNIX socket, and delivers the response incrementally.  Connections are kept
 * for reuse, unless they would occupy the server's threads.  If a reused one
 * turns out to be closed, the request is retried once on a new connection.
 *
 * A callback may stop the request.  Otherwise it is freed before done() or
 * failed() is called.
 */
#ifndef DROVER_ROUTER_UPSTREAM_UPSTREAM_H
#define DROVER_ROUTER_UPSTREAM_UPSTREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/key_file.h"
#include "http/http_connection.h"
#include "lib/json_scan.h"
#include "router/engine/dispatch.h"

struct buf;
struct request;
struct router;
struct upstream;

/* The timeout for connecting and for the TLS handshake. */
#define UPSTREAM_CONNECT_MS	3000
/*
 * How long idle connections are kept.  Many servers close them after 5 s, and
 * a peer after router.idle_time.
 */
#define UPSTREAM_KEEP_MS	4000
#define UPSTREAM_KEEP_PEER_MS	60000
#define UPSTREAM_KEPT_MAX	256	/* per worker */
/*
 * A reused connection that closes this soon was closed before the request
 * arrived.
 */
#define UPSTREAM_STALE_MS	500
/* A router that closes a new connection this soon has rejected it. */
#define UPSTREAM_REJECTED_MS	500

struct upstream_request;
struct connection;
struct worker;

struct upstream_events {
	/*
	 * Optional; called when the whole request has been sent, possibly from
	 * upstream_start().  It must not end the request.
	 */
	void	(*sent)(void *context);
	/* Optional; called just before the first bytes are parsed. */
	void	(*near)(void *context);
	struct http_response_events	response;
	void	(*done)(void *context);
	/* "unreached" means that the server cannot have seen the request. */
	void	(*failed)(void *context, bool unreached, const char *why);
};

struct upstream_options {
	const struct upstream	*upstream;
	/*
	 * These are copied.  The headers must not include Host or
	 * Content-Length.
	 */
	const char		*method, *target;
	const struct buf	*headers;
	/* The body must remain valid until the request ends. */
	const char		*body;
	size_t			 body_bytes;
	struct json_patch	 patch;		/* applied to the body */
	/* Initial read limit, or 0 for none. */
	size_t			 read_limit;
	/*
	 * Set if the body is streamed.  Each call allows upstream_part() to
	 * send more.
	 */
	void			(*more)(void *context);
};

/*
 * Start a request.  Returns NULL if it fails at once.  No result is reported
 * from here.
 */
struct upstream_request *upstream_start(struct worker *worker,
	    const struct upstream_options *request,
	    const struct upstream_events *events, void *context);
/*
 * Send part of a streamed body verbatim.  Returns 0, -EAGAIN if the data was
 * queued but the next part must wait for more(), or -ENOMEM.  Any other error
 * is followed by an event.
 */
int	upstream_part(struct upstream_request *outgoing,
	    const uv_buf_t *parts, unsigned int count);
/* Mark the streamed body as complete. */
void	upstream_end_body(struct upstream_request *outgoing);
/* Cancel a request and close its connection, which stops generation. */
void	upstream_stop(struct upstream_request *outgoing);
/*
 * Redirect the events to a new owner; the body may then be freed.  Returns
 * false, and changes nothing, if the request has not been sent yet.
 */
bool	upstream_hand_over(struct upstream_request *outgoing,
	    const struct upstream_events *events, void *context);
/* Limit each read of the response to room bytes.  A value of 0 pauses. */
void	upstream_watch(struct upstream_request *outgoing, size_t capacity);
/*
 * Return the ms since the last activity, and store whether the connection is
 * established.
 */
uint64_t upstream_silent_ms(const struct upstream_request *outgoing,
	    bool *connected);
/*
 * Give up a connection that is not established yet, and try the next address.
 * Returns false if there is none.  May call failed() before it returns true.
 */
bool	upstream_try_next_address(struct upstream_request *outgoing);
/* Check whether another node has accepted the connection and started TLS. */
bool	upstream_has_reached_peer(const struct upstream_request *outgoing);
/* Check whether a node or a host has stopped acknowledging the request. */
bool	upstream_is_dead(const struct upstream_request *outgoing);
/* Close the idle connections that have expired, or all of them. */
void	upstream_sweep(struct worker *worker, bool all);

/* credentials.c: decides which keys are sent with a request. */

/* Store the key that this router sends to a next hop, or "". */
void	credentials_get_key(struct router *router,
	    const struct upstream *upstream, char key[KEY_FILE_BYTES]);
/*
 * Add credentials to a request that manages models on another node.  Other
 * nodes do not trust a node that is not a Raft member.  Such a node therefore
 * forwards the client's key and redirects *upstream to a member, which checks
 * the key and passes the request on.
 */
void	credentials_forward(const struct request *request,
	    struct buf *lines, struct upstream *upstream);

/* Closes idle connections and polls remote clusters. */
extern const struct router_module upstream_module;

#endif
