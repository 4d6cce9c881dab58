/* Restricts the files that a process can open; see landlock(7). */
#ifndef DROVER_PROCESS_LANDLOCK_H
#define DROVER_PROCESS_LANDLOCK_H

#include <stdint.h>

/* What a rule permits for a file, or for everything below a directory. */
enum landlock_use {
	LANDLOCK_READ,		/* read files */
	LANDLOCK_BROWSE,	/* read files, and list directories */
	LANDLOCK_WRITE,		/* create, write and truncate files */
	LANDLOCK_MANAGE		/* all that, mkdir and unlink */
};

struct landlock {
	int		ruleset;
	int		version;	/* of the kernel's interface */
	int		error;		/* first failure to add a rule */
	uint64_t	handled;	/* the rights that need a rule */
};

/*
 * Start a set of rules that permits nothing.  Returns 0 or a negative errno,
 * which is -ENOTSUP if the kernel or this build has no Landlock.
 */
int	landlock_begin(struct landlock *landlock);
/* Add a rule.  Links are followed, and a path that is missing is ignored. */
void	landlock_permit(struct landlock *landlock, const char *path,
	    enum landlock_use use);
/*
 * Apply the rules to this thread and to the threads that it creates, and free
 * them.  Returns 0, or a negative errno if nothing has been restricted.
 */
int	landlock_enforce(struct landlock *landlock);

#endif
