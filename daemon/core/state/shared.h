/*
 * Shared state on this node: the replicated log, the rules that decide on
 * its entries, the store that keeps what they decided, and the model that
 * everything reads.  The one door: shared_propose().
 *
 *	shared_propose() -> log -> rules_apply() -> store -> model -> changed()
 *
 * Entries that are applied together share a transaction of the store.  It
 * ends before the first of them is answered or shown (shared_commit()), and
 * after SHARED_COMMIT_MS in any case.  Events do not wait for that: a node
 * that is killed in between tells them again.
 *
 * STATE/state.db is the store, STATE/cluster the log and the id of this
 * server in it.  Damage that is found when they are opened:
 *
 *	store damaged or gone,		the file is renamed, the log gives
 *	log sound			all of it back
 *	log damaged, too short or gone,	for a cluster of one the log is
 *	store sound			renamed, and another begins behind
 *					what the store has applied
 *	both				nothing is guessed: there is no shared
 *					state until a backup is restored; the
 *					file state.lost says so from one start
 *					to the next
 *
 * A log that began again takes a snapshot with its first entry; until that
 * is there the file cluster/log.incomplete says that it could not give the
 * store back.  Each is an event, and an entry of the audit once there is a
 * log again, which the file state.mended remembers.  What can pass (a full
 * disk, another process that still ends) is tried again every few seconds;
 * nothing here stops the node from showing what it sees.  A log that fails
 * while it is in use ends the process with CHILD_EXIT_LOG.
 *
 * Where others have the log too, which the file cluster/others says, a log
 * that is damaged is given up with its store: this server would not be the
 * one that it was.  Both are kept under other names, and it asks to be added
 * again, under another id (shared_forget.c).  A store alone is given back,
 * by the log and by the leader, and shown when it has caught up.
 *
 * Everything belongs to the loop's thread.
 */
#ifndef DROVER_CORE_SHARED_H
#define DROVER_CORE_SHARED_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "cluster/consensus.h"
#include "core/publish/events.h"
#include "rules/apply.h"
#include "store/state.h"

/* What is kept of the audit for the segment. */
#define SHARED_AUDIT_ROWS	240
/* So long what the others decided while this node was away is news. */
#define SHARED_NEWS_MS		60000
#define SHARED_COMMIT_MS	20

enum shared_phase {
	SHARED_CLOSED,
	SHARED_OPENING,
	SHARED_WAITING,		/* to try again */
	SHARED_FAILED,		/* until somebody mends it */
	SHARED_READY,
	SHARED_CLOSING
};

struct shared {
	enum shared_phase	 phase;
	uv_loop_t		*loop;
	uv_timer_t		 retry;
	uv_timer_t		 commit;	/* runs while one is due */
	const char		*directory;	/* the state directory */
	const char		*node;		/* name of this node */
	const struct event_sink	*sink;
	const struct event_sink	*applied_sink;
	uint32_t		 snapshot_threshold;
	/* Something was applied: the model is another. */
	void			(*changed)(void *context);
	/*
	 * Before that, of each row that comes or goes, among them those of
	 * the audit that is kept; with NULL: any may have.  May be NULL.
	 */
	void			(*row_changed)(void *context,
				    const struct row_change *change);
	/* What was here is given up: the process is to begin again. */
	void			(*forgotten)(void *context, const char *why);
	void			*context;
	/* Of a cluster with others, before shared_open(); else NULL. */
	struct raft_uv_transport *transport;
	uint32_t		 election_timeout_ms;
	int64_t			 news_ms;	/* SHARED_NEWS_MS */
	bool			 joins;		/* it waits to be added */
	bool			 others;	/* have the log as well */
	/* The leader still sends what is missing: nothing is shown yet. */
	bool			 catching_up;
	bool			 confirming;	/* that it leads with all */
	/* Why there is none, for callers. */
	enum reply		 why;
	char			 detail[160];
	char			 failure[160];	/* of the log being closed */
	/* To be said in the audit, "" if nothing. */
	char			 mended[513];
	struct state		*state;
	struct cluster_state		*model;
	struct consensus	*consensus;
	struct changes		 changes;	/* of the entry applied last */
	bool			 replaying;
	bool			 uncommitted;	/* a transaction is open */
	bool			 mending;	/* the log is to be set aside */
	bool			 state_lost;	/* it was damaged, or gone */
	bool			 log_short;	/* and files of the log too */
	bool			 starved;	/* as last told */
	int64_t			 watched_ms;	/* cluster time of that */
	uint64_t		 missed_index;	/* all until then is applied */
	/* The log does not have all: it began again, without a snapshot yet. */
	bool			 incomplete;
	/* The last acts, a ring; count is of all that were ever put. */
	struct row_audit	*audit;
	uint64_t		 audit_count;
	/*
	 * When another authority was asked for last, by the clock of who led
	 * then; 0: never, or longer ago than the audit kept.
	 */
	int64_t			 rekeyed_ms;
	int64_t			 rekeyed_at_ms;	/* the same in cluster time */
};

struct shared_options {
	uv_loop_t		*loop;
	const char		*directory;
	const char		*node;
	const struct event_sink	*sink;
	/* Of what was applied, which every member tells; NULL: the same. */
	const struct event_sink	*applied_sink;
	void			(*changed)(void *context);
	void			(*row_changed)(void *context,
				    const struct row_change *change);
	void			(*forgotten)(void *context, const char *why);
	void			*context;
	uint32_t		 snapshot_threshold;	/* 0: the usual one */
};

/* The strings stay the caller's and in place.  Nothing is read yet. */
int	shared_start(struct shared *shared,
	    const struct shared_options *options);
/*
 * The id of this server in the log, which is made where there is none.
 * 0 or a negative errno.
 */
int	shared_identify(struct shared *shared, uint64_t *id);
/*
 * Reads store and log, before this returns where both are sound; else it
 * goes on from the loop.  It is ready when model() is not NULL.
 */
void	shared_open(struct shared *shared);
/* The loop has to run until nothing is left in it; then shared_free(). */
void	shared_stop(struct shared *shared);
void	shared_free(struct shared *shared);

/* NULL while there is none; then *why and *detail say why. */
const struct cluster_state *shared_model(const struct shared *shared,
	    enum reply *why, const char **detail);
bool	shared_leads(const struct shared *shared);
/* Cluster time; 0 while there is no shared state. */
int64_t	shared_time_ms(const struct shared *shared);
/* Wall time of this node, UNIX ns, at a cluster time. */
int64_t	shared_wall_ns(const struct shared *shared, int64_t cluster_ms);
/* Index of the last entry applied, as the model counts. */
int64_t	shared_applied(const struct shared *shared);
/*
 * Once a tick: tells of a disk that became full, or has room again, and of
 * holds that ended by themselves.
 */
void	shared_watch(struct shared *shared);
/*
 * What was applied is in the store when this returns, or the process ends
 * as it does for a log that fails.
 */
void	shared_commit(struct shared *shared);
/* How bad it is that there is no shared state, or that it takes no acts. */
enum drover_severity shared_severity(const struct shared *shared);
/* Row i of the audit kept, 0 the newest; NULL past the last. */
const struct row_audit *shared_audit(const struct shared *shared,
	    uint64_t i);

typedef void	shared_done(void *context, const struct rules_result *result);

/*
 * Proposes the entry, of which version and times are filled in here.  done
 * is called exactly once, perhaps before this returns, with what the rules
 * decided, or a reply from 5000 on: then it may still come, unless it is
 * NOT_LEADER, NO_LEADER, NO_ROOM, BUSY or what model() would say.
 */
void	shared_propose(struct shared *shared, struct entry *entry,
	    shared_done *done, void *context);
/* What the entry would come to just now; changes nothing.  changes begin as
   zero, and the caller frees them. */
int	shared_preview(struct shared *shared, struct entry *entry,
	    struct changes *changes);

/*
 * shared_forget.c: what was here gets other names, before it is opened or
 * when it is closed; then there is neither a log nor an id.
 */
int	shared_forget(struct shared *shared, const char *why);
/* shared_marks.c: what was mended stands in the audit now. */
void	shared_mended_told(struct shared *shared);
/* shared_open.c: a snapshot was written. */
void	shared_log_is_complete(struct shared *shared);
/* Ends the process with CHILD_EXIT_LOG. */
_Noreturn void shared_fail(const char *text);
/* The store has all that there is, also what it had lost. */
void	shared_is_whole(struct shared *shared);
/* shared_machine.c: what the log drives. */
extern const struct consensus_machine shared_machine;
int	shared_load(struct shared *shared);
/* The model is another, and not by one entry. */
void	shared_all_changed(struct shared *shared);

#endif
