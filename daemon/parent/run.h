/*
 * The parent's main loop.  It starts, supervises and stops the child
 * processes, and reports their status to the core and the service manager.
 */
#ifndef DROVER_PARENT_RUN_H
#define DROVER_PARENT_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "parent/notify.h"
#include "parent/process.h"

struct run_plan {
	const struct process_setup	*setup;
	struct notify			*notify;
	/* The reason why each process is disabled, or NULL if it is enabled. */
	const char			*unwanted[PROCESSES];
	/* Returns the router sockets that the configuration requires. */
	void				(*ports)(void *argument,
					    struct ports_wanted *wanted);
	/* Returns the time that the router has to finish its requests. */
	int64_t				(*stop_ms)(void *argument);
	/* Reloads the configuration.  Returns false if it was rejected. */
	bool				(*reload)(void *argument);
	void				*argument;
};

/* Run until SIGTERM or SIGINT, stop all children and return an exit status. */
int	run(const struct run_plan *plan);

#endif
