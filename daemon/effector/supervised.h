/*
 * Backends that drover starts from their configured command.  They outlive
 * droverd.  STATE/effector/children/NAME records each one's pid, its start
 * time (since pids are reused), the boot ID, and the service's invocation ID
 * or "-".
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

/* Read a backend's record.  Returns -ENOENT if it was never started here. */
int	supervised_read(const char *directory, const char *name,
	    struct supervised_child *child);
/* Describe a process that drover did not start.  Returns -ESRCH if none. */
int	supervised_of_pid(struct supervised_child *child, pid_t pid);
/* Return true if the recorded process is still running. */
bool	supervised_lives(const struct supervised_child *child);
/* Return true if the process is stopped by a signal or a debugger. */
bool	supervised_is_stopped(const struct supervised_child *child);
/* Wait for the process to exit.  Returns false on timeout. */
bool	supervised_ends(const struct supervised_child *child, int64_t wait_ms);
/* Return true if the process was started during this boot. */
bool	supervised_is_of_boot(const struct supervised_child *child);
/*
 * Return true if the process was started during this boot and this run of the
 * service.  systemd kills a service's children when it stops the service.
 */
bool	supervised_is_of_run(const struct supervised_child *child);
/*
 * Send SIGTERM to the process's group, or to the process if it leads none, and
 * SIGKILL after grace_ms.  Returns 0 once it has exited, or -ETIMEDOUT.
 */
int	supervised_stop(const struct supervised_child *child, int64_t grace_ms);
/*
 * Start the command in a new session as the user in "runner", with its output
 * in "log", and record the process.  Returns 0 or a negative errno, including
 * errors from exec.
 */
struct runner;
int	supervised_start(const char *directory, const char *name,
	    const char *command, const char *log,
	    const struct runner *runner);
/* Like supervised_start(), with an argument vector. */
int	supervised_run(const char *directory, const char *name,
	    char *const words[], const char *log, const struct runner *runner);

#endif
