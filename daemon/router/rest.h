/*
 * A router without clients rests: its workers do not sweep, and the main thread
 * looks at what the core shows only when it shows something itself.  The first
 * client ends that, and is served by a table that was looked at for it.
 */
#ifndef DROVER_ROUTER_REST_H
#define DROVER_ROUTER_REST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

struct router_rest {
	uv_mutex_t	mutex;
	uv_cond_t	looked;
	uv_async_t	roused;		/* wakes the main thread */
	size_t		resting;	/* workers */
	bool		all;		/* and the main thread */
};

/* roused is called in that loop, with context as data, to look and to call
   rest_end(). */
void	rest_init(struct router_rest *rest, uv_loop_t *loop,
	    uv_async_cb roused, void *context);

/* Of the main thread.  True: so many workers rest, and now it does too. */
bool	rest_begin(struct router_rest *rest, size_t workers);
void	rest_end(struct router_rest *rest);

/* Of a worker, in turns.  It waits so long at most for the main thread. */
void	rest_lie_down(struct router_rest *rest);
void	rest_get_up(struct router_rest *rest, uint64_t patience_ms);

#endif
