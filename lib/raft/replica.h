/*
 * Adapts a state machine to the engine's struct raft_fsm.  It gives each entry
 * its index and time, skips entries that were already applied, and preserves
 * the last applied cluster time in snapshots.
 */
#ifndef DROVER_RAFT_REPLICA_H
#define DROVER_RAFT_REPLICA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <raft.h>

#include "raft/consensus.h"

#define FRAME_BYTES	32

struct frame_snapshot {
	uint64_t	 index;		/* state machine's applied index */
	int64_t		 time_ms;
	const void	*bytes;
	size_t		 length;
};

/* Encode the term and times of an entry.  Its payload is not read. */
void	frame_entry_write(const struct consensus_entry *entry,
	    unsigned char head[FRAME_BYTES]);
/*
 * Decode everything except the index.  entry->bytes points into frame.
 * Returns 0 or -EBADMSG.
 */
int	frame_entry_read(const void *frame, size_t length,
	    struct consensus_entry *entry);
void	frame_snapshot_write(const struct frame_snapshot *snapshot,
	    unsigned char head[FRAME_BYTES]);
int	frame_snapshot_read(const void *frame, size_t length,
	    struct frame_snapshot *snapshot);

struct replica {
	/* Set by the owner. */
	struct consensus_machine machine;
	const struct raft	*raft;
	void			*context;
	/* Returns the proposer's result buffer for an entry, or NULL. */
	struct consensus_result	*(*slot)(void *context, uint64_t index,
				    uint64_t term);
	/* fail() reports a fatal error of the state machine. */
	void			(*fail)(void *context, const char *text);
	void			(*notice)(void *context, const char *text);
	/* Internal state. */
	struct raft_fsm		 fsm;
	int64_t			 time_ms;	/* time of the last entry */
	uint64_t		 snapshot_index;
	/* Applied index of the snapshot on disk. */
	uint64_t		 snapshot_applied;
	struct frame_snapshot	 taken;		/* the snapshot being written */
	int			 snapshot_error;	/* of the last one */
	/* The failure was due to corruption. */
	bool			 damaged;
	unsigned char		 head[FRAME_BYTES];
	struct raft_buffer	 buffers[2];
};

/* Prepare fsm for raft_init().  The owner's fields must already be set. */
void	replica_init(struct replica *replica);
/* Call the machine's snapshot() or stage().  A worker thread may do this. */
int	replica_serialize(struct replica *replica);
void	replica_stage(struct replica *replica,
	    const struct raft_buffer *buffer);

#endif
