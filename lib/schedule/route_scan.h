/* The state of one search for a route, shared by its two source files. */
#ifndef DROVER_SCHEDULE_ROUTE_SCAN_H
#define DROVER_SCHEDULE_ROUTE_SCAN_H

#include "schedule/internal.h"

/*
 * Maximum number of candidates.  A longer list is scanned from a random
 * position, which is the same for all requests with the same affinity.
 */
#define CHOICES_MAX	32
#define SWAP_CHECK_MS	50	/* interval at which a swap is reconsidered */

struct scan {
	struct candidate	 choices[CHOICES_MAX];
	size_t			 count, considered;
	struct route_search	*search;
	/* The sleeping backend that is quickest to wake, or NULL. */
	const struct backend	*sleeper;
	const struct schedule	*schedule;
	const struct ticket	*ticket;
	struct replica_needs	 needs;		/* relaxed */
	int64_t			 now_ms;
	/* Skip the routes with any of these reasons in avoid.def. */
	unsigned int		 avoided;
	/* Some backend is loading the model. */
	bool			 loading;
	/* A backend may start loading the model within a second. */
	bool			 soon;
	/* A healthy route refuses every request. */
	bool			 refusing;
	/* Another healthy route does not. */
	bool			 accepting;
	/* Scan only other clusters. */
	bool			 in_remote_cluster;
	/* The healthy routes, their load, and how many of them are full. */
	unsigned int		 healthy, load, full;
	bool			 has_local;	/* one of them is local */
	/* Accept the full routes of other nodes. */
	bool			 overbooks;
};

static inline void
wake_by(struct route_search *search, int64_t then_ms)
{
	search->later_ms = MIN(then_ms, search->later_ms);
}

/* Add the route to the candidates if it can start the request now. */
void	scan_route(struct scan *scan, struct sched_route *route);
/* Consider count routes starting at first, until the candidate list is full. */
void	scan_list(struct scan *scan, struct sched_route **first,
	    uint32_t count, uint64_t random);

#endif
