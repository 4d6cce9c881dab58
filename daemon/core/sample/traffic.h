/*
 * What requests tell of a backend: the router of this node sees each of
 * them, and model servers tell little of them, or nothing.
 *
 * Tokens are counted while they come, so that a long answer is progress all
 * the time, and slow but moving is never taken for stuck.  What a server
 * tells itself is left as it is.
 *
 * Does no I/O: times come in, and values of metrics_backend.def go out.
 */
#ifndef DROVER_CORE_TRAFFIC_H
#define DROVER_CORE_TRAFFIC_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/backend.h"
#include "collect/backend_progress.h"
#include "core/sample/router_reader.h"
#include "core/publish/table_image.h"

/* Failures count for one to two of these. */
#define TRAFFIC_WINDOW_MS	30000
/* Fewer requests say nothing of how many fail. */
#define TRAFFIC_REQUESTS_MIN	5

/* Counters of the router, all models of a backend together. */
struct traffic_sum {
	double	requests;
	double	failures;
};

/* Of one backend; zero it before its first use. */
struct traffic {
	struct progress_counter	tokens;
	struct progress_counter	requests;
	struct traffic_sum	before;		/* the last window */
	struct traffic_sum	begin;		/* this one */
	int64_t			begin_ms;
	char			nonsense_model[96]; /* that talks it; "" */
	double			given;		/* requests, so far */
	double			ended;		/* since the last step */
	int64_t			nonsense_ns;	/* as the router says */
	int64_t			nonsense_ms;	/* when it last said so */
	int64_t			sense_ms;	/* when it took that back */
	bool			seen;
	bool			open;		/* a breaker is, or half */
};

/*
 * now_ms: of CLOCK_BOOTTIME.
 * waiting: the table queue of all nodes, or NULL.  Without a router nothing
 * is known, and the next one counts again.
 */
void	traffic_step(struct traffic *traffic,
	    const struct router_reader *router,
	    const struct table_image *waiting, int64_t now_ms,
	    struct backend_status *status);

#endif
