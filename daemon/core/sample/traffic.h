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
	/* Counters at the start of the previous window. */
	struct traffic_sum	before;
	/* Counters at the start of this window. */
	struct traffic_sum	begin;
	int64_t			begin_ms;
	char			nonsense_model[96]; /* model with garbled
						       output, or "" */
	double			given;		/* total requests so far */
	/* Requests finished since the last step. */
	double			ended;
	/* The router's timestamp of the last garbled output. */
	int64_t			nonsense_ns;
	/* When garbled output was last seen. */
	int64_t			nonsense_ms;
	/* When the garbled output was found to have ended. */
	int64_t			sense_ms;
	bool			seen;
	/* A circuit breaker is open or half open. */
	bool			open;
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
