/*
 * Raft membership changes.  Only the leader can make them, one at a time.
 * Each change is a log entry, and its callback runs when that is committed.
 *
 *	consensus_add()			add a spare, which gets no entries
 *	consensus_assign(SEAT_STANDBY)	replicate the log to it
 *	consensus_assign(SEAT_VOTER)	let it vote once it has caught up
 *	consensus_remove()		remove it
 *
 * Promote only standbys that are up to date, and no more than necessary,
 * because a voter counts towards the majority as soon as its entry is
 * appended.  If the log of a cluster of one does not cover its whole state,
 * call consensus_compact() before adding the first server.
 *
 * A removed server receives no more entries, so the log never informs it and
 * it keeps waiting for a leader.  A server that has lost any part of its log
 * must never return with the same ID; remove it and add it with a new one.
 */
#ifndef DROVER_RAFT_MEMBERSHIP_H
#define DROVER_RAFT_MEMBERSHIP_H

#include "raft/consensus.h"

struct consensus_server {
	uint64_t	 id;
	char		 address[CONSENSUS_ADDRESS_BYTES];
	enum consensus_seat raft_role;
	/* The fields below are valid only on the leader. */
	uint64_t	 match_index;	/* last index on its disk */
	int64_t		 answered_ms;	/* age of last response, or INT64_MAX */
	bool		 current; /* the server has all committed entries */
	/* The server has lost acknowledged entries. */
	bool		 lost_entries;
};

/*
 * List up to size servers of the current configuration.  Returns the total
 * number, which is 0 if this server has not been added to a cluster yet.
 */
size_t	consensus_servers(struct consensus *consensus,
	    struct consensus_server *servers, size_t size);

/*
 * Start a membership change.  If the result is 0, done is called once from the
 * loop.  It receives 0 if the change was committed, -ETIMEDOUT if a new voter
 * did not catch up, -ECANCELED on shutdown, or -ECONNABORTED if leadership was
 * lost, in which case the change may still take effect.
 *
 * Otherwise nothing has changed.  The result is then -EINVAL, -ENOMEM,
 * -ESHUTDOWN or one of:
 *
 *	-EREMOTE	this server is not the leader
 *	-EBUSY		another change or a transfer is in progress
 *	-EEXIST		the ID or address is already in use
 *	-ENOENT		no server has this ID
 *	-EALREADY	the server already has this role
 *	-EPERM		the target is this server; transfer leadership
 *	-E2BIG		there are too many servers
 */
int	consensus_add(struct consensus *consensus, uint64_t id,
	    const char *address, consensus_finished *done, void *context);
int	consensus_assign(struct consensus *consensus, uint64_t id,
	    enum consensus_seat raft_role, consensus_finished *done,
	    void *context);
int	consensus_remove(struct consensus *consensus, uint64_t id,
	    consensus_finished *done, void *context);

/* Return true from consensus_transfer() until its callback runs. */
bool	consensus_is_transferring(const struct consensus *consensus);

/*
 * Take a snapshot and discard the entries before it, so that a new server
 * receives the snapshot instead.  Returns -EPERM unless this is a cluster of
 * one.  done receives 0 once the snapshot is on disk, or -EIO if the state
 * machine could not produce it.
 */
int	consensus_compact(struct consensus *consensus,
	    consensus_finished *done, void *context);

#endif
