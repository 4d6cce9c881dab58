/*
 * Idle mode.  Without clients, the workers stop sweeping and the main thread
 * reads core.seg only when it publishes.  The first client ends idle mode, and
 * waits for a fresh routing table.
 */
#ifndef DROVER_ROUTER_ENGINE_IDLE_H
#define DROVER_ROUTER_ENGINE_IDLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

struct router_rest {
	uv_mutex_t	mutex;
	uv_cond_t	looked;
	uv_async_t	roused;		/* wakes the main thread */
	size_t		resting;	/* number of idle workers */
	bool		all;		/* the main thread is idle too */
};

/*
 * "on_wakeup" is called on the given loop, with "context" as the handle's data.
 * It must refresh the routing table and call idle_end().
 */
void	idle_init(struct router_rest *rest, uv_loop_t *loop,
	    uv_async_cb roused, void *context);

/* Main thread: enter idle mode and return true if all workers are idle. */
bool	idle_begin(struct router_rest *rest, size_t workers);
void	idle_end(struct router_rest *rest);

/*
 * Worker: enter and leave idle mode.  idle_wake() waits at most timeout_ms for
 * the main thread to refresh the routing table.
 */
void	idle_sleep(struct router_rest *rest);
void	idle_wake(struct router_rest *rest, uint64_t patience_ms);

#endif
