/*
 * A transport for the engine (raft/uv.h) that carries its streams over the
 * links between nodes.  A server's address is its node name.  The engine uses
 * one end of a socket pair, and we convert between the other end and link
 * frames.
 *
 * Only a small part of a long stream, such as a snapshot, is queued on a link
 * at any time, so that it does not delay other traffic.
 */
#ifndef DROVER_RAFT_TRANSPORT_H
#define DROVER_RAFT_TRANSPORT_H

#include <stdbool.h>
#include <stdint.h>

struct links;
struct raft_uv_transport;

struct transport_options {
	void	*context;
	/*
	 * Check that a node may act as the given Raft server, which lets it
	 * vote and lead.  If NULL, any node may act as any server.
	 */
	bool	(*speaks)(void *context, const char *node, uint64_t server);
	/* Check that we may send Raft traffic to a node.  NULL allows all. */
	bool	(*reaches)(void *context, const char *node);
};

/*
 * Create a transport for consensus_open(), or return NULL if out of memory.
 * Call this before any link is dialed or accepted.  links must stay valid
 * until the log is closed.  options is copied and may be NULL.
 */
struct raft_uv_transport *transport_new(struct links *links,
	    const struct transport_options *options);
/* Free the transport, after the log was closed or if it was never opened. */
void	transport_free(struct raft_uv_transport *transport);
/*
 * Initialize the transport of a server without peers, which opens no port.  The
 * engine does not try to connect while it is the only server.
 */
void	null_transport_init(struct raft_uv_transport *transport);

#endif
