/*
 * What the servers say to each other, on its way into and out of the
 * engine.  C-Raft 0.22.1 makes mistakes with some of it, which show when
 * there are several servers; they are kept from it here.
 *
 * Coming in:
 * - Entries.  One that changes the servers is taken for the first of its
 *   batch, and then never counts as committed: so it becomes the first.
 * - What is committed.  The engine applies it before it has written it.  A
 *   server that is killed then has a state that its log does not reach,
 *   which looks like a log that lost entries: so it is told of no more
 *   than it has on disk, as a voter and as the leader.
 *   And it applies before it acknowledges what came with that news: so while
 *   entries come in a row it is told only every 10 ms.
 * - Requests for a vote.  A standby refuses them, also when it is a voter
 *   by an entry that it has not got yet and nobody can lead without it
 *   (thesis, 4.1: votes do not depend on the configuration): so it is one
 *   for as long as it answers.
 *   A voter refuses them until its own timer has run out, so that a leader
 *   is elected when the slower half has: so it holds on to its leader for
 *   the election timeout and no longer (thesis, 4.2.3).
 * - Snapshots.  One that comes while another is written, or taken, crashes
 *   the engine or is never freed: so it is not taken; it comes again.
 *
 * Going out:
 * - Snapshots.  Their address can be freed by then, and their term is that
 *   of another, if one was taken meanwhile: so they get the right ones.
 * - Refusals of what comes from a term that is over.  They promise to have
 *   the log up to where a variable that was never set says, and who leads
 *   again by then believes it: so they promise nothing.
 * - Refusals of a pre-vote.  They do not tell a candidate that its term is
 *   an old one; if it is the only one with all of the log, nobody can lead
 *   any more: so they do.
 */
#ifndef DROVER_CLUSTER_MESSAGES_H
#define DROVER_CLUSTER_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "cluster/consensus.h"

/* An answer that promises more than the leader has on disk itself. */
struct held_answer {
	uint64_t				id;	/* 0: free */
	struct raft_append_entries_result	result;
};

struct messages {
	/* Set by the owner. */
	struct raft		*raft;
	/* How the engine takes them, and how they go out. */
	raft_io_recv_cb		 receive;
	int			(*send)(struct raft_io *io,
				    struct raft_io_send *request,
				    const struct raft_message *message,
				    raft_io_send_cb done);
	/* Kept here. */
	struct held_answer	 held[CONSENSUS_SERVERS_MAX];
	bool			 refuses;	/* the message being taken */
	uint64_t		 leader_commit;	/* as the leader said last, */
	uint64_t		 missed_index;	/* first after a long silence */
	int64_t			 heard_ms;	/* when it did last; 0: never */
	int64_t			 back_ms;	/* when that silence ended */
	raft_time		 applied_ms;	/* last let; the io's clock */
	/* The snapshot that was read last, to be sent. */
	uint64_t		 snapshot_index;
	uint64_t		 snapshot_term;
};

/* Takes the message over, as the engine does. */
void	messages_receive(struct messages *messages,
	    struct raft_message *message);
/* Entries have come to the disk of this server. */
void	messages_stored(struct messages *messages);
/* A follower knows of none until it hears one again. */
void	messages_forget_leader(struct raft *raft);
/* As raft_io.send; never returns an error, but tells done of it. */
int	messages_send(struct messages *messages,
	    struct raft_io_send *request, const struct raft_message *message,
	    raft_io_send_cb done);

#endif
