/*
 * The shared state on this node.  It consists of the replicated log, the rules
 * that evaluate its entries, the store that persists the results, and the
 * in-memory model that other code reads.  All changes go through
 * shared_propose():
 *
 *   shared_propose() -> log -> rules_apply() -> store -> model -> changed()
 *
 * Entries that are applied together share one store transaction.  It is
 * committed before any of them is acknowledged or published (see
 * shared_commit()), and at the latest after SHARED_COMMIT_MS.  Events do not
 * wait for the commit, so a node that is killed before it emits them again.
 *
 * STATE/state.db is the store.  STATE/cluster holds the log and this node's
 * Raft server id.  Damage found while opening them is handled as follows:
 *
 *  - If the store is damaged or missing and the log is valid, the store is
 *    renamed and rebuilt from the log.
 *  - If the log of a single-node cluster is damaged, too short or missing and
 *    the store is valid, the log is renamed.  A new log starts after the last
 *    entry that the store has applied.
 *  - If both are damaged, the shared state is unavailable until a backup is
 *    restored.  The file state.lost records this across restarts.
 *
 * A new log takes a snapshot with its first entry.  Until then, the file
 * cluster/log.incomplete records that the log cannot rebuild the store.  Each
 * case emits an event, and is written to the audit log once a log is
 * available; the file state.mended holds the text until then.  Transient
 * errors, such as a full disk or a previous process that is still exiting, are
 * retried every few seconds.  None of this stops the node from monitoring.  If
 * the log fails while in use, the process exits with CHILD_EXIT_LOG.
 *
 * The file cluster/others records that other nodes replicate the log.  In that
 * case, a damaged log is abandoned together with its store, because a server
 * that has lost entries must not keep its identity.  Both are renamed, and the
 * node asks to be added again under a new id; see shared_forget().  If only
 * the store is lost, it is rebuilt from the log and the leader, and is
 * published once it has caught up.
 *
 * All functions must be called from the event loop thread.
 */
#ifndef DROVER_CORE_SHARED_H
#define DROVER_CORE_SHARED_H

#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "core/publish/events.h"
#include "lib/clock_step.h"
#include "raft/consensus.h"
#include "rules/apply.h"
#include "store/state.h"

/* Number of audit rows kept in memory for the segment. */
#define SHARED_AUDIT_ROWS	240
/* Entries missed during an absence emit events only if newer than this. */
#define SHARED_NEWS_MS		60000
#define SHARED_COMMIT_MS	20

enum shared_phase {
	SHARED_CLOSED,
	SHARED_OPENING,
	SHARED_WAITING,		/* opening will be retried */
	SHARED_FAILED,		/* needs repair by an operator */
	SHARED_READY,
	SHARED_CLOSING
};

enum checkpoint_pass { CHECKPOINT_NONE, CHECKPOINT_COPY, CHECKPOINT_RESET };

struct shared {
	/* The fields up to "context" are set before shared_start(). */
	uv_loop_t		*loop;
	const char		*directory;	/* the state directory */
	const char		*node;		/* name of this node */
	const struct event_sink	*sink;
	/*
	 * Receives the events of applied entries, which every member emits.
	 * If NULL, sink is used.
	 */
	const struct event_sink	*applied_sink;
	uint32_t		 snapshot_threshold;	/* 0 for the default */
	/* Called after the state has changed. */
	void			(*changed)(void *context);
	/*
	 * Called before changed() for each row that is added or removed,
	 * including the audit rows in memory.  A NULL change means that any
	 * row may have changed.  May be NULL.
	 */
	void			(*row_changed)(void *context,
				    const struct row_change *change);
	/*
	 * Called when the local state is abandoned.  The process must restart.
	 */
	void			(*forgotten)(void *context, const char *why);
	void			*context;

	enum shared_phase	 phase;
	uv_timer_t		 retry;
	uv_timer_t		 commit;	/* active while a commit is
						   pending */
	/* Set before shared_open() in a multi-node cluster; otherwise NULL. */
	struct raft_uv_transport *transport;
	uint32_t		 election_timeout_ms;
	int64_t			 news_ms;	/* SHARED_NEWS_MS */
	/* This node is waiting to be added to the cluster. */
	bool			 joins;
	bool			 others;	/* other nodes replicate the
						   log */
	/* Missing entries are still arriving, so the state is not exposed. */
	bool			 catching_up;
	bool			 confirming;	/* a leader barrier is
						   pending */
	/* The reason why the state is unavailable, for callers. */
	enum reply		 why;
	char			 detail[160];
	char			 failure[160];	/* why the log is being
						   closed */
	/* Repairs to be written to the audit log; "" if none. */
	char			 repairs[513];
	struct state		*state;
	struct cluster_state		*current;
	struct consensus	*consensus;
	uv_work_t		 checkpoint;
	enum checkpoint_pass	 pass;
	/* Held by a thread that checkpoints or installs a snapshot. */
	pthread_mutex_t		 background;
	/* Holds the state and audit rows of a snapshot during installation. */
	struct shared		*staged;
	/* Changes made by the last applied entry. */
	struct changes		 changes;
	/* This node's own entries that the rules have refused. */
	struct refusals		*refusals;
	bool			 replaying;
	bool			 uncommitted;	/* a transaction is open */
	bool			 mending;	/* the log must be set aside */
	bool			 state_lost;	/* the store was damaged or
						   missing */
	bool			 log_short;	/* log files were lost as
						   well */
	/* The disk was last reported as full. */
	bool			 starved;
	/* The last check for expired holds, and the clock's steps. */
	struct {
		int64_t			holds_ms;
		struct clock_steps	steps;
	}			 watched;	/* in cluster time */
	uint64_t		 missed_index;	/* missed entries are applied
						   up to this index */
	/* The log was restarted and has no snapshot yet. */
	bool			 incomplete;
	/* The published fault table, or NULL. */
	struct table_image	*published;
	const struct table_image *published_backends;	/* may be NULL */
	/* The current window of the rate limit for fault and plan events. */
	struct {
		int64_t			end_ms, events;
	}			 window;
	/* Recent audit rows, and their indexes from oldest to newest. */
	struct row_audit	*audit;
	uint8_t			 audit_order[SHARED_AUDIT_ROWS];
	uint64_t		 audit_count;
	/*
	 * Time of the last request for a new certificate authority, by the
	 * wall clock of the leader at that time. 0 if there was none, or if it
	 * is older than the audit rows in memory.
	 */
	int64_t			 rekeyed_ms;
	int64_t			 rekeyed_at_ms;	/* rekeyed_ms in cluster time */
};

/*
 * Initialize without reading any files.  The caller zeroes the fields that it
 * does not set, and keeps the strings valid.  Returns 0 or -ENOMEM.
 */
int	shared_start(struct shared *shared);
/* Get or create this node's Raft server ID.  Returns 0 or a negative errno. */
int	shared_identify(struct shared *shared, uint64_t *id);
/*
 * Open the store and the log.  If both are valid, this completes before
 * returning; otherwise it continues from the event loop.  The state is ready
 * when shared_readable() does not return NULL.
 */
void	shared_open(struct shared *shared);
/* Start closing.  Run the loop until it is empty, then call shared_free(). */
void	shared_stop(struct shared *shared);
void	shared_free(struct shared *shared);

/* Return the state, or NULL with the reason in *why and *detail. */
const struct cluster_state *shared_readable(const struct shared *shared,
	    enum reply *why, const char **detail);

/* Like shared_readable(), for callers that do not need the reason. */
static inline const struct cluster_state *
shared_current(const struct shared *shared)
{
	return shared_readable(shared, NULL, NULL);
}

bool	shared_leads(const struct shared *shared);
/* Return the cluster time, or 0 if the shared state is not open. */
int64_t	shared_time_ms(const struct shared *shared);
/* Convert a cluster time to this node's wall time, in UNIX nanoseconds. */
int64_t	shared_wall_ns(const struct shared *shared, int64_t cluster_ms);
/*
 * Return the wall time of a start, corrected for steps of the clock before the
 * end.  An end_ms of 0 means now.
 */
int64_t	shared_start_wall_ms(const struct shared *shared, int64_t wall_ms,
	    int64_t cluster_ms, int64_t end_wall_ms, int64_t end_ms);
/* Do the same for the start in a copy of a fault, prediction or plan. */
void	shared_restate(const struct shared *shared, enum row_table table,
	    void *row);
/* Return the index of the last applied entry, in the state's numbering. */
int64_t	shared_applied(const struct shared *shared);
/*
 * Call once per tick.  Reports expired holds, and a disk that has filled up or
 * has free space again.
 */
void	shared_watch(struct shared *shared);
/*
 * Commit the applied entries to the store.  On failure, the process exits as
 * it does when the log fails.
 */
void	shared_commit(struct shared *shared);
/* Return the severity of an unavailable or read-only shared state. */
enum drover_severity shared_severity(const struct shared *shared);
/* Return audit row i, where 0 is the newest, or NULL past the last. */
const struct row_audit *shared_audit(const struct shared *shared, uint64_t i);

typedef void	shared_done(void *context, const struct rules_result *result);

/*
 * Propose an entry, after filling in its version and timestamps. done is
 * called exactly once, possibly before this function returns, with the result
 * of the rules or with a reply code of 5000 or above.  After such a code the
 * entry may still be applied, unless the code is NOT_LEADER, NO_LEADER,
 * NO_ROOM, BUSY or a reason given by shared_readable().
 */
void	shared_propose(struct shared *shared, struct entry *entry,
	    shared_done *done, void *context);
/*
 * Like shared_propose(), with this node as the system caller.  The entry's
 * facts are marked as measured at the current index and time.
 */
void	shared_propose_own(struct shared *shared, const char *node,
	    struct entry *entry, shared_done *done, void *context);

/*
 * Evaluate an entry against the current state without applying it.  The caller
 * zeroes changes beforehand and frees it afterwards.
 */
int	shared_preview(struct shared *shared, struct entry *entry,
	    struct changes *changes);

/*
 * shared_marks.c: rename the store and the log, and remove the server id.
 * They must not be open.
 */
int	shared_forget(struct shared *shared, const char *why);
/* shared_marks.c: clear the repair text once it is in the audit log. */
void	shared_repair_logged(struct shared *shared);
/* shared_open.c: mark the log as complete after a snapshot was written. */
void	shared_log_is_complete(struct shared *shared);
/* Log the text and exit with CHILD_EXIT_LOG. */
_Noreturn void shared_fail(const char *text);
/* Mark the store as caught up, including any entries that it had lost. */
void	shared_is_whole(struct shared *shared);
/* Emit the event for a hold that has reached the end of its time. */
void	shared_report_expired_hold(struct shared *shared,
	    const struct row_hold *hold);
/* shared_machine.c: the state machine that the log drives. */
extern const struct consensus_machine shared_machine;
int	shared_load(struct shared *shared);
/* Notify the callbacks that the whole model may have changed. */
void	shared_all_changed(struct shared *shared);

/*
 * replicas.c: detects Raft members whose state has diverged.  Each member
 * reports its last applied index and a hash over all entries up to that index.
 * Members are rarely at the same index at the same time, so this node keeps its
 * own hashes for the most recent entries.
 */
#define REPLICAS_KEPT		256
#define REPLICAS_MEMBERS_MAX	32

struct replica_point {
	int64_t	index;
	char	chain[24];
};

struct replica_state {
	char		node[65];
	int64_t		index;		/* last reported index */
	unsigned int	odd;		/* consecutive mismatches */
};

/*
 * Consecutive mismatches that indicate divergence.  A single one may be due to
 * corruption in transit.
 */
#define REPLICAS_ODD		2

/* Recent state hashes.  Must be zeroed before first use. */
struct replicas {
	struct replica_point	retained[REPLICAS_KEPT]; /* ring buffer */
	size_t			next;
	struct replica_state		members[REPLICAS_MEMBERS_MAX];
};

/* Record this node's hash at an index. */
void	replicas_note(struct replicas *replicas, int64_t index,
	    const char *chain);
/*
 * Record another member's hash.  Returns true if its state has diverged, that
 * is, if two consecutive comparisons failed.  A real divergence persists,
 * because each hash includes the previous one.
 */
bool	replicas_differ(struct replicas *replicas, const char *node,
	    int64_t index, const char *chain);

#endif
