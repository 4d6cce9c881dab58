/*
 * Merge the entries sent to one server in one loop iteration into a single
 * message.  The engine creates a message per entry, which the receiver would
 * read, write and acknowledge separately.  Message order is preserved.
 */
#ifndef DROVER_CLUSTER_OUTBOX_H
#define DROVER_CLUSTER_OUTBOX_H

#include <raft.h>
#include <uv.h>

struct outbox;

/* The signature of raft_io.send. */
typedef int	outbox_way(struct raft_io *io, struct raft_io_send *request,
		    const struct raft_message *message, raft_io_send_cb done);

/* Returns NULL if out of memory. */
struct outbox *outbox_new(uv_loop_t *loop, struct raft_io *io, outbox_way *way);
/* Queue a message.  As with raft_io.send, done is not called after an error. */
int	outbox_send(struct outbox *outbox, struct raft_io_send *request,
	    const struct raft_message *message, raft_io_send_cb done);
/* Send all queued messages.  The loop frees the outbox later. */
void	outbox_close(struct outbox *outbox);

#endif
