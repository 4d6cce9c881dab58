/*
 * Hands the workers' usage counters to the core, as one JSON file per second
 * in STATE/usage-spool.  Files outlast both processes, and an old and a new
 * router can write them side by side.  Main thread only.
 */
#ifndef DROVER_ROUTER_USAGE_SPOOL_H
#define DROVER_ROUTER_USAGE_SPOOL_H

#include <limits.h>

#include <uv.h>

#include "lib/json_writer.h"

struct router;

/* Must be zeroed before first use. */
struct usage_spool {
	uv_work_t		work;
	struct json_writer	text;		/* not written yet */
	char			path[PATH_MAX];
	_Atomic bool		writing; /* a thread owns the fields above */
	bool			queued;		/* the work request is in use */
	int			error;		/* last error logged */
};

/* Start writing the counters on a thread, if there are any. */
void	usage_spool_flush(struct usage_spool *spool, struct router *router,
	    uv_loop_t *loop);
/* Write the remaining counters, after the workers and the loop have stopped. */
void	usage_spool_finish(struct usage_spool *spool, struct router *router);

#endif
