/*
 * The parent's side of a router's confinement.  The kernel suspends each system
 * call that is not on the router's allow list.  The parent logs it and makes it
 * fail, so a compromised router can neither hide such a call nor permit it.
 */
#ifndef DROVER_PARENT_MONITOR_H
#define DROVER_PARENT_MONITOR_H

#include "process/child.h"

/* The number of different calls that are logged for one process. */
#define MONITOR_CALLS_MAX	16

struct monitor {
	int				listener;	/* -1 if none */
	struct child_confinement	confinement;
	/* The router's first message has arrived, so it may be compromised. */
	bool				sealed;
	bool				unpublished;
	size_t				call_count;
	int				calls[MONITOR_CALLS_MAX];
};

void	monitor_init(struct monitor *monitor);
/* Close the listener.  Unexpected calls still fail, but are not logged. */
void	monitor_close(struct monitor *monitor);
/*
 * Examine a control message and its descriptor, which may be -1.  Returns true
 * if the monitor now owns the descriptor.
 */
bool	monitor_accept(struct monitor *monitor,
	    const struct child_status *message, int fd);
/* Refuse the calls that are waiting, and log each kind of call once. */
void	monitor_refuse_calls(struct monitor *monitor, pid_t pid);
/*
 * Write MONITOR_FILE if its content has changed.  shares_user means that a
 * service runs its router as the core's user.
 */
void	monitor_publish(struct monitor *monitor, pid_t pid, bool shares_user,
	    const char *runtime);
void	monitor_unpublish(const char *runtime);

#endif
