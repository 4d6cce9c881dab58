/*
 * Entries that go to one server in one turn of the loop go in one message.
 * The engine makes a message of each, and the other side then reads, writes
 * and acknowledges each by itself.  The order of all messages stays.
 */
#ifndef DROVER_CLUSTER_OUTBOX_H
#define DROVER_CLUSTER_OUTBOX_H

#include <raft.h>
#include <uv.h>

struct outbox;

/* As raft_io.send. */
typedef int	outbox_way(struct raft_io *io, struct raft_io_send *request,
		    const struct raft_message *message, raft_io_send_cb done);

/* NULL: no memory. */
struct outbox *outbox_new(uv_loop_t *loop, struct raft_io *io, outbox_way *way);
/* As raft_io.send: after an error done is not called. */
int	outbox_send(struct outbox *outbox, struct raft_io_send *request,
	    const struct raft_message *message, raft_io_send_cb done);
/* Sends what waits; the memory goes when the loop has run. */
void	outbox_close(struct outbox *outbox);

#endif
