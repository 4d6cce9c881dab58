/*
 * Derives backend metrics from the requests that pass through this node's
 * router, because model servers report little or nothing about their requests.
 *
 * Tokens are counted as they arrive, so that a long response shows continuous
 * progress and a slow backend is not mistaken for a hung one.  Values that the
 * server reports itself are left unchanged.
 *
 * Does no I/O.  The output is the metrics of metrics_backend.def.
 */
#ifndef DROVER_CORE_TRAFFIC_H
#define DROVER_CORE_TRAFFIC_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/backend.h"
#include "collect/backend_progress.h"
#include "core/sample/router_reader.h"
#include "core/publish/table_image.h"

/* A failure is counted for between one and two of these windows. */
#define TRAFFIC_WINDOW_MS	30000
/* Minimum number of requests for a meaningful failure rate. */
#define TRAFFIC_REQUESTS_MIN	5

/* The router's counters, summed over all models of a backend. */
struct traffic_sum {
	double	requests;
	double	failures;
};

/* The state for one backend.  Must be zeroed before first use. */
struct traffic {
	struct progress_counter	tokens;
	struct progress_counter	requests;
	struct traffic_sum	before;		/* at previous window's start */
	struct traffic_sum	begin;		/* at this window's start */
	int64_t			begin_ms;
	char			nonsense_model[96]; /* model with garbled
						       output, or "" */
	double			given;		/* total requests so far */
	double			ended;		/* finished since last step */
	int64_t			nonsense_ns;	/* router's time of garbling */
	int64_t			nonsense_ms;	/* when that was last seen */
	int64_t			sense_ms;	/* when it was cleared */
	bool			seen;
	bool			open;		/* a breaker is not closed */
};

/*
 * Update the metrics in status. now_ms is from CLOCK_BOOTTIME, and waiting is
 * the queue table of all nodes, or NULL.  Without a router the state is reset,
 * because the next router counts from zero.
 */
void	traffic_step(struct traffic *traffic,
	    const struct router_reader *router,
	    const struct table_image *waiting, int64_t now_ms,
	    struct backend_status *status);

#endif
