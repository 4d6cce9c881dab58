/*
 * The parent's main loop.  It starts, supervises and stops the child
 * processes, and reports their status to the core and the service manager.
 */
#ifndef DROVER_PARENT_RUN_H
#define DROVER_PARENT_RUN_H

#include "parent/notify.h"
#include "parent/process.h"
#include "parent/settings.h"

struct run_plan {
	const struct process_setup	*setup;
	struct notify			*notify;
	char				**argv;		/* for an upgrade */
	int				 broker;	/* socket, or -1 */
	/* The reason why each process is disabled, or NULL if it is enabled. */
	const char			*unwanted[PROCESSES];
	struct settings			*settings;
};

/* Run until SIGTERM or SIGINT, stop all children and return an exit status. */
int	run(const struct run_plan *plan);
/*
 * Kill all children and their orphans except backends, giving up at
 * CLOCK_MONOTONIC time give_up_ns.  signals is a signalfd for SIGCHLD.
 */
void	orphans_end(int signals, int64_t give_up_ns);

#endif
