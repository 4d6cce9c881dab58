/*
 * A node's replicated log: all voters apply the same entries in the same
 * order.  It is built on C-Raft (libraft) and libuv, called "the engine" in
 * this module.  The wrapper guarantees that an acknowledged entry is never
 * lost silently.  A standalone node is a cluster of one and runs the same
 * code.
 *
 * Functions and callbacks run in the loop's thread, unless noted otherwise.
 * Functions return 0 or a negative errno.
 *
 * Directory: DIRECTORY/lock is held while the log is open.  DIRECTORY/log
 * holds the log and its snapshots in the engine's format.  It is created under
 * a temporary name and then renamed, and an existing log is never bootstrapped
 * again.  To abandon a log, rename DIRECTORY/log.  A new log starts at index
 * 1, so the state machine must then be empty or have its applied index reset
 * to 0.
 *
 * Fail-stop: after a failed write of the term, the vote or entries, the engine
 * no longer matches its disk.  watch.fatal then exits the process with status
 * 70, and the restarted process rereads the log.  A full disk is not fatal.
 * Proposals fail with -ENOSPC until space can be reserved again, reads
 * continue, and leadership moves to a voter with free space if there is one.
 *
 * Corruption found at startup: a torn entry or bad checksum in the open
 * segment truncates the log there, because the engine cannot distinguish a
 * crash from corruption (it reports "non-zero trail").  If the last closed
 * segment is corrupt, it and all later ones are renamed to corrupt-TIME-NAME.
 * Earlier corruption, a truncated closed segment, or corruption of both
 * metadata files prevents startup.  Truncation can lose acknowledged entries,
 * so startup also fails, with -ESTALE, if the log ends before the state
 * machine's applied index.  Otherwise new entries would reuse indexes that
 * were already applied.
 *
 * Multiple servers: each server has an ID that is never reused, and an address
 * for the transport (see raft/uv.h; drover uses node names).  One server
 * bootstraps the cluster.  The others start with an empty log and are added by
 * the leader; see raft/membership.h.  A server without a transport has no
 * peers and opens no port.
 *
 * A leader that does not hear from a majority for an election timeout steps
 * down, and its outstanding proposals fail with -ECONNABORTED.  Until then it
 * may not know that it was deposed; use consensus_barrier() to be sure.
 */
#ifndef DROVER_RAFT_CONSENSUS_H
#define DROVER_RAFT_CONSENSUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONSENSUS_EXIT_FATAL		70
#define CONSENSUS_COMMAND_BYTES_MAX	(1024 * 1024)
#define CONSENSUS_RESULT_BYTES		256
#define CONSENSUS_ADDRESS_BYTES		256
#define CONSENSUS_SERVERS_MAX		16
#define CONSENSUS_AWAY_MS		10000

struct uv_loop_s;
struct raft_uv_transport;
struct consensus;

/* A one-line error message for the operator. */
struct consensus_text {
	char	text[512];
};

/*
 * The node's clocks.  boot_ms is monotonic and includes time in suspend
 * (CLOCK_BOOTTIME).  wall_ms is used only for display.
 */
struct consensus_clock {
	void	*context;
	int64_t	(*boot_ms)(void *context);
	int64_t	(*wall_ms)(void *context);
};

struct consensus_options {
	const char	*directory;	/* must exist; not shared */
	uint64_t	 id; /* server ID; nonzero and never reused */
	const char	*address;	/* our address, as peers know it */
	bool		 bootstrap;	/* create a log if there is none */
	/*
	 * If there is no log, create an empty one and wait to be added by a
	 * leader.  Set this at every start until then, because a log that does
	 * not list this server is otherwise rejected.
	 */
	bool		 join;
	struct raft_uv_transport *transport;	/* NULL if no peers */
	struct consensus_clock clock;	/* NULL functions use system clocks */
	/* For the fields below, 0 selects the default shown in brackets. */
	uint32_t	 election_timeout_ms;	/* election timeout [1000] */
	uint32_t	 heartbeat_ms;		/* heartbeat interval [100] */
	/* Number of entries between snapshots [8192]. */
	uint32_t	 snapshot_threshold;
	/* Entries to keep before a snapshot, for lagging voters [4096]. */
	uint32_t	 snapshot_trailing;
	/* Segment size, at most 16 MiB; two are preallocated [2 MiB]. */
	uint32_t	 segment_bytes;
	/* Retry interval while the disk is full [500]. */
	uint32_t	 disk_retry_ms;
};

/* A log entry, as passed to the state machine. */
struct consensus_entry {
	uint64_t	 index;
	uint64_t	 term;
	int64_t		 time_ms;	/* cluster time; never decreases */
	int64_t		 wall_ms;	/* proposer's UNIX time */
	const void	*bytes; /* 8-byte aligned; valid during the call */
	size_t		 length;
};

/* The result that apply() returns to the proposer.  It is not replicated. */
struct consensus_result {
	size_t		length;
	_Alignas(8) unsigned char bytes[CONSENSUS_RESULT_BYTES];
};

/*
 * The state machine.  It must store the index of the last applied entry in the
 * same transaction as its state.  An error from apply(), or from restore()
 * after startup, is fatal.  An error from snapshot() causes a notice, and the
 * snapshot is retried after the next entry.
 */
struct consensus_machine {
	void	*context;
	/* Return the last applied index, or 0 if the state is empty. */
	uint64_t (*applied)(void *context);
	/* Apply an entry above applied(), which then returns its index. */
	int	(*apply)(void *context, const struct consensus_entry *entry,
		    struct consensus_result *result);
	/* Serialize the state.  The buffer must stay valid until release(). */
	int	(*snapshot)(void *context, const void **bytes, size_t *length);
	void	(*release)(void *context, const void *bytes);
	/* Replace the state with a snapshot whose applied index is index. */
	int	(*restore)(void *context, const void *bytes, size_t length,
		    uint64_t index);
	/*
	 * These optional functions keep slow work off the loop.  freeze() fixes
	 * the state to be serialized; snapshot() then runs in a worker thread,
	 * and its errors are fatal.  stage() runs in a worker thread before a
	 * leader's snapshot is restored, while no entries are applied.
	 */
	int	(*freeze)(void *context);
	void	(*stage)(void *context, const void *bytes, size_t length);
};

/* Callbacks for asynchronous errors and notices. */
struct consensus_watch {
	void	*context;
	/* Must exit the process with CONSENSUS_EXIT_FATAL. */
	void	(*fatal)(void *context, const char *text);
	/* Reports a condition to the operator.  May be NULL. */
	void	(*notice)(void *context, const char *text);
	/* Reports that damaged files were set aside.  May be NULL. */
	void	(*damaged)(void *context, const char *text);
};

/* A server's role in the Raft configuration. */
enum consensus_seat {
	CONSENSUS_SEAT_NONE,	/* not added yet, or removed */
	CONSENSUS_SEAT_SPARE,	/* does not receive the log */
	CONSENSUS_SEAT_STANDBY,	/* receives the log but does not vote */
	CONSENSUS_SEAT_VOTER
};

/* A server's current Raft state. */
enum consensus_role {
	CONSENSUS_STOPPED,
	CONSENSUS_VOTER,	/* follower, whether voter or standby */
	CONSENSUS_CANDIDATE,
	CONSENSUS_LEADER
};

struct consensus_status {
	enum consensus_role role;
	enum consensus_seat raft_role;
	uint32_t	voters;		/* voters in the configuration */
	uint32_t	servers;	/* including standbys and spares */
	uint64_t	term;
	uint64_t	commit_index;
	/* The leader's commit index; may be ahead of ours. */
	uint64_t	leader_commit;
	/*
	 * The last index committed while this server was away, or within a
	 * second of its return.  A server counts as away until it first hears
	 * from a leader, and again after CONSENSUS_AWAY_MS without one.
	 */
	uint64_t	missed_index;
	/* Last applied index, counting the engine's own entries. */
	uint64_t	applied_index;
	uint64_t	last_index;
	uint64_t	first_index;	/* oldest entry still in the log */
	uint64_t	snapshot_index;
	/* The applied index in the latest snapshot; 0 for an empty state. */
	uint64_t	snapshot_applied;
	uint64_t	leader_id;	/* 0 if unknown */
	char		leader_address[CONSENSUS_ADDRESS_BYTES];
	/*
	 * An upper bound on the staleness of local reads: the time since this
	 * server heard the leader, or INT64_MAX if it never did.  It is 0 on a
	 * leader that has heard from a majority within the election timeout.
	 */
	int64_t		contact_ms;
	int64_t		time_ms;	/* cluster time of the last entry */
	uint32_t	outstanding;	/* proposals in progress */
	/* The disk is full, so no more space can be reserved. */
	bool		starved;
	/* Count and latency of local log writes. */
	uint64_t	appends;
	uint32_t	append_last_us;
	uint32_t	append_mean_us;	/* over about the last 16 writes */
	uint32_t	append_longest_us;
};

/*
 * The outcome of a proposal.  The status is 0 (with index, term and result),
 * -ECONNABORTED if leadership was lost, or -ECANCELED on shutdown.  After an
 * error the entry may still be applied, so retry with the same request ID.
 */
struct consensus_outcome {
	int		 status;
	uint64_t	 index;
	uint64_t	 term;
	const struct consensus_result *result;	/* NULL after an error */
};

typedef void	consensus_done(void *context,
		    const struct consensus_outcome *outcome);
typedef void	consensus_finished(void *context, int status);
typedef void	consensus_closed(void *context);

/*
 * Lock the directory, create the log if there is none and bootstrap or join is
 * set, and read the metadata.  options, machine and watch are copied.  Errors:
 *
 *	-EBUSY		the directory is in use
 *	-ENOENT		there is no log and none may be created
 *	-ESTALE		there is no log, but entries were applied
 *	-EUCLEAN	the metadata is corrupt
 *	-ENOSPC		there is no space to create a log
 */
int	consensus_open(struct uv_loop_s *loop,
	    const struct consensus_options *options,
	    const struct consensus_machine *machine,
	    const struct consensus_watch *watch,
	    struct consensus **consensus, struct consensus_text *diagnostic);
/*
 * Read the log, restore the snapshot if it is newer than the state machine,
 * and apply the entries known to be committed.  A cluster of one is the leader
 * and up to date on return.  Other servers learn of later commits from their
 * leader.  After an error, only consensus_close() may be called.  Errors:
 *
 *	-ESTALE		the log ends before the applied index
 *	-EUCLEAN	the log is corrupt or belongs to another server
 *	-EBADMSG	an entry or snapshot has invalid content
 *	-EIO		disk error
 */
int	consensus_start(struct consensus *consensus,
	    struct consensus_text *diagnostic);
/*
 * Fail all outstanding requests with -ECANCELED and free the log.  The closed
 * callback runs from the loop once cleanup is complete.
 */
void	consensus_close(struct consensus *consensus,
	    consensus_closed *closed, void *context);

/*
 * Abandon the log by renaming it to DIRECTORY/log.ENDING.N.  The new name is
 * stored in "aside", which must hold PATH_MAX bytes, and is empty if there was
 * no log.  Returns -EBUSY if a process has the log open.
 */
int	consensus_set_aside(const char *directory, const char *ending,
	    char *aside, struct consensus_text *diagnostic);

/*
 * Propose an entry.  The bytes are copied, and length must be a multiple of 8.
 * If this returns 0, done is called exactly once, from the loop.  Otherwise
 * nothing was proposed, and the result is -EINVAL, -EMSGSIZE, -ENOMEM or:
 *
 *	-EREMOTE	this server is not the leader
 *	-ENOSPC		the disk is full
 *	-EBUSY		the reserved space is used up; retry shortly
 *	-ESHUTDOWN	the log is closing, not started or has failed
 */
int	consensus_propose(struct consensus *consensus, const void *bytes,
	    size_t length, consensus_done *done, void *context);
/*
 * Call done once every entry that any leader acknowledged before this call has
 * been applied here, so that reads in done are not stale.  This costs one log
 * entry, except on a sole voter, which calls done before returning.  Errors
 * are the same as for consensus_propose().
 */
int	consensus_barrier(struct consensus *consensus,
	    consensus_finished *done, void *context);
/*
 * Transfer leadership to the voter with this ID, or to the most up-to-date one
 * if id is 0.  Use this before stopping or draining the leader.  done receives
 * 0 on success, or -EAGAIN if this server is still the leader.  A sole voter
 * calls done with 0 before returning.  Proposals fail with -EBUSY during the
 * transfer.
 *
 * Returns -EREMOTE if this is not the leader, -EALREADY if a transfer is in
 * progress, or -ENOENT if no other voter has this ID.
 */
int	consensus_transfer(struct consensus *consensus, uint64_t id,
	    consensus_finished *done, void *context);

/*
 * Stop or resume applying entries.  They are still replicated and written.  An
 * election or a change of voters may apply some despite the pause.
 */
void	consensus_pause(struct consensus *consensus, bool paused);
/* Send the commit index to the followers now, ahead of the next heartbeat. */
void	consensus_send_commit(struct consensus *consensus);
/*
 * Report that the link to a server was lost.  If it is the leader, half of the
 * election timeout is treated as already elapsed.
 */
void	consensus_lost(struct consensus *consensus, const char *address);

/*
 * Set the number of entries between snapshots, effective from the next entry.
 * A value of 0 restores the one given to consensus_open().
 */
void	consensus_set_snapshot_threshold(struct consensus *consensus,
	    uint32_t entries);
void	consensus_status(struct consensus *consensus,
	    struct consensus_status *status);
/*
 * Return cluster time: the time of the last applied entry plus the
 * CLOCK_BOOTTIME that this server has run since then.  It never decreases,
 * even across leader changes, and is used to timestamp proposals.  An idle
 * leader logs it once a minute, or every ten minutes if it is the only server,
 * so a restarted server is at most that far behind.
 */
int64_t	consensus_time_ms(struct consensus *consensus);
/* Compute the disk usage of the log and snapshots by reading the directory. */
int	consensus_log_bytes(struct consensus *consensus, uint64_t *bytes);

#endif
