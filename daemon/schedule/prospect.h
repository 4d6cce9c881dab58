/* Predicts what would happen to a request, to choose among several models. */
#ifndef DROVER_SCHEDULE_PROSPECT_H
#define DROVER_SCHEDULE_PROSPECT_H

#include "schedule/schedule.h"

struct prospect {
	bool		known;		/* a backend has the model */
	bool		available;	/* the request would not be refused */
	bool		healthy;	/* a healthy backend could serve it */
	bool		suits;		/* see replica_any_suits() */
	bool		free;		/* it would start without waiting */
	unsigned int	waiting;	/* queued requests */
	unsigned int	slots;		/* at least 1 */
};

/* Evaluate a ticket that has not been submitted.  No statistics change. */
struct prospect prospect_of(struct schedule *schedule,
	    const struct ticket *ticket, int64_t now_ms);

#endif
