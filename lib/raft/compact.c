/*
 * Compact the log of a single-server cluster, so that it starts after a
 * snapshot.
 *
 * C-Raft takes a snapshot at the first event after enough entries have been
 * applied.  We therefore append a barrier, and set both the snapshot threshold
 * and the number of trailing entries to 1.  With no trailing entries, C-Raft
 * would treat the snapshot as one received from a leader and overwrite newer
 * entries.
 */
#include <errno.h>
#include <stdlib.h>

#include "raft/consensus_internal.h"
#include "raft/membership.h"

struct compaction {
	struct raft_barrier	 barrier;
	struct consensus	*consensus;
	bool			 waits;		/* waiting for the snapshot */
	consensus_finished	*done;
	void			*context;
};

static void
finish_compaction(struct compaction *compaction, int status)
{
	struct consensus *consensus = compaction->consensus;

	consensus->compaction = NULL;
	consensus_set_snapshots(consensus);
	compaction->done(compaction->context, status);
	free(compaction);
}

static void
on_barrier_applied(struct raft_barrier *barrier, int raft_status)
{
	struct compaction *compaction = barrier->data;
	struct consensus *consensus = compaction->consensus;

	if (raft_status != 0) {
		finish_compaction(compaction,
		    consensus_ended(consensus, raft_status));
		return;
	}
	consensus->replica.snapshot_error = 0;
	raft_set_snapshot_threshold(&consensus->raft, 1);
	raft_set_snapshot_trailing(&consensus->raft, 1);
	compaction->waits = true;
}

void
consensus_compact_step(struct consensus *consensus)
{
	struct compaction *compaction = consensus->compaction;
	const struct raft *raft = &consensus->raft;

	if (compaction == NULL || !compaction->waits)
		return;
	if (consensus->phase == PHASE_CLOSING)
		finish_compaction(compaction, -ECANCELED);
	else if (consensus->replica.snapshot_error != 0)
		finish_compaction(compaction, -EIO);
	else if (!engine_is_taking_snapshot(raft) &&
	    engine_snapshot_index(raft) >= compaction->barrier.index)
		finish_compaction(compaction, 0);
}

int
consensus_compact(struct consensus *consensus, consensus_finished *done,
    void *context)
{
	struct compaction *compaction;
	int error;

	error = consensus_refusal(consensus);
	if (error != 0)
		return error;
	if (engine_servers(&consensus->raft)->n != 1)
		return -EPERM;
	if (consensus->compaction != NULL || consensus->change != NULL ||
	    engine_is_taking_snapshot(&consensus->raft))
		return -EBUSY;
	compaction = calloc(1, sizeof(*compaction));
	if (compaction == NULL)
		return -ENOMEM;
	compaction->barrier.data = compaction;
	compaction->consensus = consensus;
	compaction->done = done;
	compaction->context = context;
	error = raft_barrier(&consensus->raft, &compaction->barrier,
	    on_barrier_applied);
	if (error != 0) {
		free(compaction);
		return consensus_not_taken(consensus, error);
	}
	consensus->compaction = compaction;
	return 0;
}
