/*
 * Decide which replicas of a model can serve a request.  An unknown property
 * never excludes a replica.  Requirements that are only inferred from the
 * request are relaxed if no available replica meets them, so that the server
 * has the last word.
 */
#ifndef DROVER_SCHEDULE_REPLICA_H
#define DROVER_SCHEDULE_REPLICA_H

#include "schedule/routes.h"

/* The reasons to exclude a replica, from the most to the least fundamental. */
enum replica_verdict {
	REPLICA_NOT_REQUESTED,	/* the request is pinned to another backend */
	REPLICA_OTHER_API,
	REPLICA_TRIED,
	REPLICA_OUT_OF_SERVICE,
	REPLICA_DRAINING,
	REPLICA_UNLIKE,		/* see struct replica_needs */
	REPLICA_INCAPABLE,
	REPLICA_TOO_SMALL,
	REPLICA_UNVERIFIED,
	REPLICA_SUITS
};

/* Check a replica against needs, which are the ticket's or relaxed ones. */
enum replica_verdict replica_check(const struct sched_route *route,
	    const struct ticket *ticket, const struct replica_needs *needs);
/* Return the ticket's needs, relaxed until an available replica meets them. */
struct replica_needs replica_relax(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* Return true if an available replica meets all of the ticket's needs. */
bool	replica_any_suits(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* Set "excluded" and "load_only" in a ticket that has just got its route. */
void	replica_explain(struct ticket *ticket, int64_t now_ms);
/* Record why the route declined the request, for later routing decisions. */
void	replica_learn(struct ticket *ticket);
/*
 * Return whether a replica is worth waiting for: it may be busy, but not
 * failing.
 */
bool	replica_is_available(const struct sched_route *route, int64_t now_ms);

#endif
