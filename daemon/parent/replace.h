/*
 * Replace the running router without downtime.  A new router starts with the
 * same sockets, and once it is ready the old one is signalled.  The old router
 * stops accepting connections, finishes its requests and exits.  It is tracked
 * here until then.
 */
#ifndef DROVER_PARENT_REPLACE_H
#define DROVER_PARENT_REPLACE_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "parent/process.h"

/* Maximum number of draining routers.  Beyond that, one is killed. */
#define REPLACE_FORMERS_MAX	4

struct replace {
	struct process	*process;	/* the router being replaced */
	/* The new router; valid while under_way is set. */
	struct process	 next;
	bool		 under_way;
	bool		 again;		/* another one is pending */
	/* A router from before an upgrade still accepts connections. */
	bool		 adopted;
	struct {
		pid_t	pid;
		int	control;
	}		 formers[REPLACE_FORMERS_MAX];
	size_t		 former_count;
};

/* Start a replacement.  If the process is not running, just start it. */
void	replace_begin(struct replace *replace, struct process *process,
	    int64_t now_ns);
/* Track an old router.  It would exit at once if "control" were closed. */
void	replace_keep(struct replace *replace, pid_t pid, int control);
/* Read the new router's messages, and switch over once it is ready. */
void	replace_listen(struct replace *replace, int64_t now_ns);
/* Handle an exit.  Returns true if pid was the new router or an old one. */
bool	replace_reaped(struct replace *replace, pid_t pid, int status,
	    int64_t now_ns);
/* Send a signal to the new router and to all old ones. */
void	replace_end(struct replace *replace, int number);
bool	replace_is_over(const struct replace *replace);

#endif
