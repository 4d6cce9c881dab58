/*
 * Sizes the router's memory budget, and returns free memory to the kernel.
 * Main thread only.
 */
#ifndef DROVER_ROUTER_MEMORY_WATCH_H
#define DROVER_ROUTER_MEMORY_WATCH_H

#include <stdint.h>

struct router;

struct memory_watch {
	int64_t		measured_ms;	/* when the limits were last read */
	uint64_t	peak_connections;
};

/* Set up the budget.  Call this before the workers start. */
void	memory_watch_init(struct memory_watch *watch, struct router *router,
	    int64_t now_ms);
/* Follow changes of the limits, and release the memory of a past burst. */
void	memory_watch_poll(struct memory_watch *watch, struct router *router,
	    int64_t now_ms);

#endif
