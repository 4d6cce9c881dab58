/*
 * Implements the contract of child.h for a process with a libuv loop: it sends
 * heartbeats, handles SIGHUP, and stops on SIGTERM or when the parent dies.
 */
#ifndef DROVER_PROCESS_CHILD_LOOP_H
#define DROVER_PROCESS_CHILD_LOOP_H

#include <stdbool.h>

#include <uv.h>

struct child_loop {
	uv_timer_t	 heart;
	uv_poll_t	 control;
	uv_signal_t	 terminate;
	uv_signal_t	 hangup;
	void		(*hung_up)(void *context);
	/* May be set after the start to handle SIGTERM; must stop the loop. */
	void		(*terminated)(void *context);
	void		*context;
	bool		 is_up;		/* readiness was reported */
};

/*
 * Start the handlers.  They stop the loop when the process should exit.
 * SIGHUP never stops it, and calls hung_up if that is not NULL.
 */
void	child_loop_start(struct child_loop *child, uv_loop_t *loop,
	    bool attended, void (*hung_up)(void *context), void *context);

#endif
