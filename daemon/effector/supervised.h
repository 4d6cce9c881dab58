/*
 * Backends that drover starts itself, from the command in the
 * configuration.  They outlive droverd; what is known of each stands in
 * STATE/effector/children/NAME: its pid, when that began (a pid is used
 * again), in which boot, and in which run of the service, "-": none.
 */
#ifndef DROVER_EFFECTOR_SUPERVISED_H
#define DROVER_EFFECTOR_SUPERVISED_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct supervised_child {
	pid_t		pid;
	int64_t		started_ms;	/* CLOCK_BOOTTIME */
	uint64_t	start_ticks;	/* field 22 of /proc/PID/stat */
	char		boot[40];
	char		run[40];
};

/* -ENOENT: it was never started here. */
int	supervised_read(const char *directory, const char *name,
	    struct supervised_child *child);
/* A process that somebody else started.  -ESRCH: there is none. */
int	supervised_of_pid(struct supervised_child *child, pid_t pid);
/* Is it that process, and does it run? */
bool	supervised_lives(const struct supervised_child *child);
/* By a signal, or a debugger? */
bool	supervised_is_stopped(const struct supervised_child *child);
/* /proc/PID/stat behind the name, read into text; NULL: it does not run. */
#define SUPERVISED_STAT_BYTES	1024
const char *supervised_stat(pid_t pid, char text[SUPERVISED_STAT_BYTES]);
/* Waits until it is gone; false: the time was over first. */
bool	supervised_ends(const struct supervised_child *child,
	    int64_t wait_ms);
/* Was it started since the machine was? */
bool	supervised_is_of_boot(const struct supervised_child *child);
/*
 * And since the service was?  systemd ends with the
 * service what that has started.
 */
bool	supervised_is_of_run(const struct supervised_child *child);
/*
 * SIGTERM to its group, or to it alone where it leads none, SIGKILL after
 * grace_ms; returns when it is gone.  -ETIMEDOUT: even that did not end it.
 */
int	supervised_stop(const struct supervised_child *child,
	    int64_t grace_ms);
/*
 * Starts command in a session of its own, as runner says, its output in log,
 * and records it.  A negative errno, that of the program that cannot be run
 * included.
 */
struct runner;
int	supervised_start(const char *directory, const char *name,
	    const char *command, const char *log,
	    const struct runner *runner);
/* The same of a command that is in words already. */
int	supervised_run(const char *directory, const char *name,
	    char *const words[], const char *log, const struct runner *runner);

#endif
