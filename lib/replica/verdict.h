/*
 * The verdict on a replica: the set of reasons for which it may be unable to
 * serve.  The core, the router and the console all get it from here, and ask
 * whether it allows their purpose; see docs/dev/replicas.md.  Does no I/O.
 */
#ifndef DROVER_REPLICA_VERDICT_H
#define DROVER_REPLICA_VERDICT_H

#include <stdbool.h>

#include "replica/index.h"

/* This many consecutive failures in a log count against a replica. */
#define VERDICT_FAILURES	3

enum verdict_purpose {
	/* Show the replica as up. */
	FOR_SCREEN	= 1 << 0,
	/* Rely on it while a plan or a drain takes another one away. */
	FOR_SURVIVOR	= 1 << 1,
	/* Protect it from a plan that interrupts its server. */
	FOR_LOSS	= 1 << 2,
	/* Likewise for a plan that takes its whole node out of service. */
	FOR_DRAIN_LOSS	= 1 << 3,
	/* Count its slots in the priority and severity of faults. */
	FOR_WEIGHT	= 1 << 4,
	/* Count it among the wanted replicas, or load one on the backend. */
	FOR_PLACEMENT	= 1 << 5,
	/* Send it requests, if only as a last resort or to finish a drain. */
	FOR_ROUTING	= 1 << 6,

	/* These groups are for reasons.def. */
	FOR_READY	= FOR_SURVIVOR | FOR_LOSS | FOR_WEIGHT,
	FOR_WORK	= FOR_SCREEN | FOR_SURVIVOR | FOR_LOSS |
			    FOR_DRAIN_LOSS | FOR_PLACEMENT,
	FOR_ALL		= FOR_WORK | FOR_WEIGHT | FOR_ROUTING
};

enum verdict_bit {
#define REASON(NAME, purposes, text)	VERDICT_BIT_##NAME,
#include "replica/reasons.def"
#undef REASON
	VERDICT_BITS
};

enum verdict_reason {
#define REASON(NAME, purposes, text) \
	VERDICT_##NAME = (int)(1U << VERDICT_BIT_##NAME),
#include "replica/reasons.def"
#undef REASON

	VERDICT_OF_NODE = VERDICT_DRAINED | VERDICT_NODE_QUARANTINED |
	    VERDICT_NODE_DOWN | VERDICT_NODE_AWAY | VERDICT_NODE_SUSPECT |
	    VERDICT_NODE_UNKNOWN | VERDICT_DRAINING,
	/* The replica is out of service on purpose. */
	VERDICT_INTENDED = VERDICT_DRAINED | VERDICT_NODE_QUARANTINED |
	    VERDICT_PART_DRAINED | VERDICT_QUARANTINED,
	VERDICT_HANGS = VERDICT_HUNG | VERDICT_STUCK,
	/* The server responds to polls, but a fault says that requests fail. */
	VERDICT_FAILS = VERDICT_STUCK | VERDICT_CRASHED | VERDICT_GARBLED |
	    VERDICT_FAILING | VERDICT_EMPTY | VERDICT_UNLOADABLE,
	/* These can come from a forged log, or from one client's mistakes. */
	VERDICT_UNPROVEN = VERDICT_BREAKER_OPEN | VERDICT_FAILING_BY_LOG |
	    VERDICT_DOUBTED,
	/* Polls, routed requests or canaries show that it does not work. */
	VERDICT_BROKEN = VERDICT_DOWN | VERDICT_SILENT | VERDICT_ERROR |
	    VERDICT_HUNG | (VERDICT_FAILS & ~VERDICT_UNLOADABLE)
};

/* The tables that add to those of the index.  Each may be empty. */
struct verdict_source {
	struct replica_table	 routes, offloads, faults;
	/* See struct replica_source. */
	const void		*(*get_row)(const void *element);
	/* With "faults", set this to target_in_segment(). */
	void			 (*format_target)(char *target,
				    const char *node, const char *backend);
	/*
	 * The core judges simulated states too.  If this is set, it returns the
	 * enum drover_node_drain of a node, and the caller adds the faults and
	 * quarantines of backends itself.  The rows for these are then ignored.
	 */
	unsigned int		 (*get_drain)(const void *state,
				    const char *node);
	const void		*state;
};

/* Judge every backend and replica.  Repeat this after a row has changed. */
void	verdict_judge(struct replica_index *index,
	    const struct verdict_source *source);
/* After verdict_judge(), add an active fault or a quarantine of a backend. */
void	verdict_add_fault(struct replica_index *index,
	    const struct replica_backend *backend, const char *class,
	    enum drover_fault_state state, const char *device);
void	verdict_add_quarantine(struct replica_index *index,
	    const struct replica_backend *backend);

/* These return a set of enum verdict_reason. */
uint32_t verdict_of(const struct replica_entry *replica);
/* The reasons that apply to all its replicas. */
uint32_t verdict_of_server(const struct replica_backend *backend);
/* Likewise, plus the hangs and bad output of any one replica. */
uint32_t verdict_of_backend(const struct replica_backend *backend);
/* The row may be NULL.  Only the source's drains are read. */
uint32_t verdict_of_node(const struct drover_node_row *node,
	    const struct verdict_source *source);
/* The reasons that a confirmed fault of this class gives. */
uint32_t verdict_of_class(const char *class);

/* Return the first reason that rules out the purpose, or 0. */
uint32_t verdict_find_obstacle(uint32_t verdict, enum verdict_purpose purpose);
bool	verdict_allows(uint32_t verdict, enum verdict_purpose purpose);
/* Return the text for one reason, such as "is drained". */
const char *verdict_describe(uint32_t reason);

/*
 * Count the running requests that an interruption of the backend must wait for,
 * or only those that may be for a model, if it is not "".  Requests for hung
 * models are omitted if skips_hung is set.  Only the source's routes are read.
 */
double	verdict_count_awaited(const struct replica_backend *backend,
	    const struct verdict_source *source, const char *model,
	    bool skips_hung);

#endif
