/*
 * Start a program in a child process.  Code that waits for the child in a
 * libuv loop calls uv_spawn() instead.
 */
#ifndef DROVER_LIB_SPAWN_H
#define DROVER_LIB_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

/* Values for a standard descriptor of the child. */
#define SPAWN_INHERIT	(-1)
#define SPAWN_NULL	(-2)	/* /dev/null */

/* Options for the child.  A zero field means "inherit from the parent". */
struct spawn_options {
	const char	*file;		/* default: argv[0]; searched in PATH */
	char *const	*argv;
	char *const	*environment;
	bool		 new_session;
	bool		 unblock_signals;
	bool		 default_sigpipe;
	bool		 dies_with_parent;	/* by SIGKILL */
	/*
	 * Called in the child, for example to switch user.  Returns 0 or a
	 * negative errno.  If the caller has other threads, it may call only
	 * async-signal-safe functions.
	 */
	int		(*prepare)(const void *context);
	const void	*context;
};

/*
 * Start a program with the given standard descriptors.  Returns its process ID
 * once it runs.  If any step up to exec() fails, reaps the child and returns
 * the negative errno of that step.
 */
pid_t	spawn_program(const struct spawn_options *options, int in, int out,
	    int err);
/*
 * Wait for the result of spawn_program() as a shell would: return the exit
 * status, or 127 if the program could not be run.  Returns -1 if the program
 * was killed, or if the system had no resources to start a process.
 */
int	spawn_wait(pid_t pid);
/* Close descriptors first to last, even on kernels before 5.9. */
void	spawn_close_range(unsigned int first, unsigned int last);

#endif
