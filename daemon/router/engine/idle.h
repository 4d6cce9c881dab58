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

struct router_idle {
	uv_mutex_t	mutex;
	uv_cond_t	refreshed;
	uv_async_t	wakeup;		/* wakes the main thread */
	size_t		idle_workers;
	bool		main_idle;	/* the main thread is idle too */
};

/*
 * The callback is run on the given loop, with "context" as the handle's data.
 * It must refresh the routing table and call idle_end().
 */
void	idle_init(struct router_idle *idle, uv_loop_t *loop,
	    uv_async_cb wakeup, void *context);

/* Main thread: enter idle mode and return true if all workers are idle. */
bool	idle_begin(struct router_idle *idle, size_t workers);
void	idle_end(struct router_idle *idle);

/*
 * Worker: enter and leave idle mode.  idle_wake() waits at most timeout_ms for
 * the main thread to refresh the routing table.
 */
void	idle_sleep(struct router_idle *idle);
void	idle_wake(struct router_idle *idle, uint64_t timeout_ms);

#endif
