/*
 * Start a child process as specified in process/child.h.  The child inherits
 * only the control socket and the given sockets.  It has default signal
 * actions, its own session and the service's user.  It cannot gain privileges,
 * and is killed if the parent dies.
 */
#ifndef DROVER_PROCESS_LAUNCH_H
#define DROVER_PROCESS_LAUNCH_H

#include <stddef.h>
#include <sys/types.h>

#include "process/identity.h"

#define LAUNCH_SOCKETS_MAX	256

struct launch_plan {
	const char		*path;
	char *const		*arguments;	/* NULL-terminated */
	/* The user to run as, or NULL to keep the current user. */
	const struct process_identity *identity;
	unsigned long		 descriptors;	/* open file limit */
	const char		*input;		/* NULL for /dev/null */
	/* Passed to the child as descriptors 4 and up. */
	const int		*sockets;
	size_t			 socket_count;
};

/*
 * Fork and exec.  On success, *control is the parent's non-blocking end of the
 * control socket.  If exec fails, the child reports that on the socket and
 * exits with status 127.
 */
int	launch(const struct launch_plan *plan, pid_t *pid, int *control);

#endif
