/*
 * Derives a backend's published rates from the counters of its server and of
 * the router, so that they add up to the work done; see docs/counts.md.  Does
 * no I/O.
 */
#ifndef DROVER_CORE_THROUGHPUT_H
#define DROVER_CORE_THROUGHPUT_H

#include "collect/backend.h"

/* The rates cover this many seconds, as those of the models do. */
#define THROUGHPUT_SECONDS	10

/* The state for one backend.  Zero it before its first use. */
struct throughput_meter {
	struct throughput_count {
		double	server, router;	/* the last values of the counters */
		double	lead;		/* of the server over the router */
		double	canary;		/* still to be subtracted */
		double	total;
	}	counts[BACKEND_COUNTS];
	/* Earlier totals, about a second apart, and the oldest first. */
	struct throughput_mark {
		int64_t	at_ms;
		double	totals[BACKEND_COUNTS];
	}	marks[THROUGHPUT_SECONDS + 2];
	size_t	mark_count;
	int64_t	canary_ms;		/* the last canary that was seen */
	int64_t	active_ms;		/* the last sign of any work */
};

/* Set status->rate.  A counter that decreases has been reset. */
void	throughput_step(struct throughput_meter *meter,
	    const double routed[BACKEND_COUNTS], int64_t now_ms,
	    struct backend_status *status);

#endif
