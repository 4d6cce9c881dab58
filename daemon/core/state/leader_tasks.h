/*
 * Housekeeping that the leader does for the whole cluster.  It registers each
 * node as the node describes itself, records whether the node is up, suspect
 * or down, and ends a drain when no requests are in flight.  It also raises
 * the feature level to what all voters support, records repairs in the audit
 * log, and limits how much cluster time a restart can lose.
 *
 * The tasks run after each tick and each entry.  At most one proposal is
 * outstanding at a time.
 */
#ifndef DROVER_CORE_LEADER_TASKS_H
#define DROVER_CORE_LEADER_TASKS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state/shared.h"
#include "text/stored/typed_values.h"

/* Maximum cluster time that a restart may lose while a deadline is pending. */
#define LEADER_TASKS_TIME_MS	60000

/* Maximum number of drains watched at once.  Further drains wait for a slot. */
#define LEADER_TASKS_DRAINS_MAX	64
/* How long to skip another node after an entry about it was rejected. */
#define LEADER_TASKS_PAUSE_MS		60000
#define LEADER_TASKS_PAUSED_MAX	16

/* The progress of one drain. */
struct drain_watch {
	int64_t	index;		/* log index of the drain; 0 if none */
	int64_t	zero_seen;	/* consecutive samples with no requests in
				   flight */
	int64_t	checked_ms;	/* time of the last counted sample */
};

/* A node's description of itself, and its observed state. */
struct leader_tasks_node {
	const char		*name;
	const char		*address;
	const char		*version;
	const char		*zone;
	uint64_t		 server;	/* Raft server id */
	int64_t			 level;		/* highest supported feature
						   level */
	const char		*key;		/* verified key; "" if
						   unknown */
	/* The verified key of its router; "" or NULL if it has none. */
	const char		*router_key;
	enum node_member	 member;	/* current Raft role */
	/* The node's description has been received. */
	bool			 says;
	/* Observed state; NODE_UNKNOWN until determined. */
	enum node_found		 found;
	const char		*reason;	/* reason for that state */
	struct absence		 absence;
	double			 in_flight;	/* NaN if unknown */
	int64_t			 sampled_ns;	/* when in_flight was sampled */
};

struct leader_tasks_drain {
	char			 node[65];
	int64_t			 sampled_ns;	/* time of the last sample
						   used */
	struct drain_watch	 watch;
};

struct leader_tasks_paused {
	char			 node[65];
	int64_t			 until_ms;
};

struct leader_tasks {
	struct shared		*shared;
	const char		*node;		/* name of this node */
	/* Schedule another run in the next loop iteration.  May be NULL. */
	void			(*soon)(void *context);
	void			*context;
	struct leader_tasks_drain	 drains[LEADER_TASKS_DRAINS_MAX];
	struct leader_tasks_paused	 paused[LEADER_TASKS_PAUSED_MAX];
	size_t			 paused_next;
	char			 about[65];	/* target of the last
						   proposal */
	int64_t			 now_ms;	/* time of the last sample */
	bool			 sampled;	/* this run has a new sample */
	uint64_t		 proposals;
	bool			 busy;		/* a proposal is outstanding */
	/* The outstanding proposal records a repair. */
	bool			 mending;
};

void	leader_tasks_init(struct leader_tasks *tasks, struct shared *shared,
	    const char *node, void (*soon)(void *context), void *context);
/*
 * Run the tasks. nodes lists all known nodes, including this one. now_ms is
 * the time of the last sample, and drains are checked once per sample.  Two
 * samples of in-flight requests count separately only if they are at least
 * interval_ms apart.
 */
void	leader_tasks_tick(struct leader_tasks *tasks,
	    const struct leader_tasks_node *nodes, size_t count,
	    int64_t now_ms, int64_t interval_ms);

/*
 * Return true if an entry should be proposed only to record the time.  After a
 * restart, cluster time resumes from the last entry.  This matters if that
 * entry is old and a hold or drain deadline has yet to expire, or if a
 * credential or a hold has expired since.  Does no I/O.
 */
bool	leader_tasks_time_is_due(const struct cluster_state *state,
	    int64_t cluster_ms);

/*
 * Update a drain with one sample.  Returns its new state, or DRAIN_NONE if
 * there is no change. now_ms is from any monotonic clock, and cluster_ms is
 * the cluster time.  Does no I/O.
 */
enum node_drain drain_watch_update(struct drain_watch *watch,
	    const struct row_node *node, double in_flight, int64_t now_ms,
	    int64_t cluster_ms, int64_t interval_ms);

#endif
