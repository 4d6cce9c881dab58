/*
 * A filter for Raft messages into and out of the engine.  It works around bugs
 * in C-Raft 0.22.1 that appear with more than one server.  "Thesis" refers to
 * Ongaro's Raft dissertation.
 *
 * Incoming entries: the engine assumes that a configuration change is first in
 * its batch, and otherwise never treats it as committed.  We split batches so
 * that it is first.
 *
 * Incoming commit index: the engine applies committed entries before it has
 * written them.  After a crash the state would be ahead of the log, which
 * looks like lost entries.  On both followers and leaders, we therefore limit
 * the index to what is on the local disk.  The engine also applies entries
 * before acknowledging new ones, so under load we advance the index only every
 * 10 ms or 64 entries.
 *
 * Incoming vote requests: a standby refuses them, even if an entry that it has
 * not received made it a voter whose vote is essential.  Votes must not depend
 * on the configuration (thesis, 4.1), so we treat it as a voter while it
 * responds.  A voter refuses them until its own randomized timer expires,
 * which delays elections.  We make it forget its leader after the base
 * election timeout (thesis, 4.2.3).
 *
 * Incoming snapshots: one that arrives while another is being taken or
 * installed crashes the engine or leaks.  We drop it, and the leader resends
 * it.
 *
 * Outgoing snapshots: their address may have been freed, and their term may be
 * that of a newer snapshot.  We correct both.
 *
 * Outgoing responses while a snapshot is restored: they report an empty log,
 * which the leader would take for lost entries.  We send nothing meanwhile.
 *
 * Outgoing rejections of a stale term: they report an uninitialized log index,
 * which the sender believes if it has become leader again.  We set it to 0.
 *
 * Outgoing pre-vote rejections: they do not tell a candidate that its term is
 * stale.  If only that candidate has the whole log, no leader can be elected.
 * We include the current term.
 */
#ifndef DROVER_RAFT_MESSAGES_H
#define DROVER_RAFT_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "raft/consensus.h"

/* A response that acknowledges entries that the leader has not stored yet. */
struct held_response {
	uint64_t				id; /* 0 if the slot is free */
	struct raft_append_entries_result	result;
};

struct messages {
	/* Set by the owner. */
	struct raft		*raft;
	/* The engine's receive callback, and the underlying send function. */
	raft_io_recv_cb		 receive;
	int			(*send)(struct raft_io *io,
				    struct raft_io_send *request,
				    const struct raft_message *message,
				    raft_io_send_cb done);
	bool			 paused;	/* commit no further entries */
	bool			 silent;	/* drop outgoing messages */
	/* Internal state. */
	struct held_response	 held[CONSENSUS_SERVERS_MAX];
	/* The message being processed is stale. */
	bool			 refuses;
	uint64_t		 leader_commit;	/* as last received */
	/* The commit index after this server's last absence. */
	uint64_t		 missed_index;
	int64_t			 received_ms; /* last leader message, or 0 */
	int64_t			 back_ms; /* when the last absence ended */
	/* When the commit index was last advanced, on the engine's clock. */
	raft_time		 applied_ms;
	/* The snapshot that was most recently read for sending. */
	uint64_t		 snapshot_index;
	uint64_t		 snapshot_term;
};

/* Pass a message to the engine, taking ownership of its content. */
void	messages_receive(struct messages *messages,
	    struct raft_message *message);
/* Replay held responses after entries have reached the local disk. */
void	messages_stored(struct messages *messages);
/* Like raft_io.send, but always returns 0 and reports errors through done. */
int	messages_send(struct messages *messages,
	    struct raft_io_send *request, const struct raft_message *message,
	    raft_io_send_cb done);

#endif
