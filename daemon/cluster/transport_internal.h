/* Internals shared by transport.c and transport_channel.c. */
#ifndef DROVER_CLUSTER_TRANSPORT_INTERNAL_H
#define DROVER_CLUSTER_TRANSPORT_INTERNAL_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <raft.h>
#include <raft/uv.h>

#include "cluster/links_internal.h"
#include "cluster/transport.h"

#define CHANNEL_READ_BYTES	((size_t)64 << 10)

/* Our end of a socket pair whose other end belongs to the engine. */
struct channel {
	uv_pipe_t		 pipe;
	struct transport	*transport;
	struct server		*server;	/* NULL while closing */
	uint64_t		 number;
	bool			 stopped;	/* paused by flow control */
};

/* Another node with which we have streams. */
struct server {
	SLIST_ENTRY(server)	 others;
	char			 name[IDENTITY_NAME_BYTES];
	struct channel		*out; /* stream written by our engine */
	struct channel		*in; /* stream written by the peer's engine */
};

struct transport {
	struct raft_uv_transport raft;		/* must be first */
	struct links		*links;
	struct transport_options options;
	uint64_t		 id;		/* our server ID */
	uint64_t		 numbers;	/* last stream ID used */
	raft_uv_accept_cb	 accept;	/* NULL if not listening */
	raft_uv_transport_close_cb closed;
	SLIST_HEAD(, server)	 servers;
	unsigned int		 channels;	/* not yet freed */
	char			 read[CHANNEL_READ_BYTES];
};

/* Open a channel.  Returns NULL if out of memory or file descriptors. */
struct channel *channel_open(struct transport *transport,
	    struct server *server, uv_stream_t **engine);
/* Close a channel.  Our engine sees the end of the stream. */
void	channel_close(struct channel *channel);
/* Close a channel, and also end the stream on the other node. */
void	channel_break(struct channel *channel);
/* Pass received data to the engine. */
void	channel_write(struct channel *channel, const struct link_frame *frame);
/* Resume reading from the engine if the link's queue has drained enough. */
void	channel_sent(struct channel *channel);

#endif
