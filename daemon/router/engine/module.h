/*
 * The interface through which the engine calls the modules above it.  main.c
 * lists the modules, and their hooks run in that order.  Every hook is
 * optional.
 */
#ifndef DROVER_ROUTER_ENGINE_MODULE_H
#define DROVER_ROUTER_ENGINE_MODULE_H

#include <stdbool.h>

struct router;
struct worker;

struct router_module {
	const char	*name;
	/* Main thread, before workers start.  Returns 0 or a negative errno. */
	int		(*init)(struct router *router);

	/* The other hooks run on a worker's thread. */

	/* Called at every sweep; see WORKER_SWEEP_MS. */
	void		(*worker_tick)(struct worker *worker);
	/* Called after worker_wake(). */
	void		(*worker_wake)(struct worker *worker);
	/* Return true to keep the worker out of idle mode. */
	bool		(*worker_is_busy)(const struct worker *worker);
	/* The worker has stopped accepting connections. */
	void		(*worker_leave)(struct worker *worker);
	/* The worker's loop is about to stop. */
	void		(*worker_stop)(struct worker *worker);
};

#endif
