/*
 * Stops the idle backends of this node, and starts them again when a router
 * reports requests that wait for them.  Wakes suspended nodes likewise; see
 * drover-sleep(7).  Like routing, this needs no leader, so it uses the
 * published rows and not the shared state.
 */
#ifndef DROVER_CORE_SLEEP_H
#define DROVER_CORE_SLEEP_H

#include "core/module.h"

struct effector_message;

struct sleep {
	const struct core_services *core;
	/* When the node was last in use and last checked, in CLOCK_BOOTTIME. */
	int64_t	used_ms, checked_ms;
	/* The node has been idle for node.idle_suspend. */
	bool	idle;
};

extern const struct core_module sleep_module;

/* Advance a backend's phase.  backends_update() calls this with the module. */
void	sleep_update_backend(void *context, struct backend_entry *entry,
	    struct backend_status *status);
/* Handle the effector's result of stopping or starting a backend. */
void	sleep_task_done(struct sleep *module,
	    const struct effector_message *result);

#endif
