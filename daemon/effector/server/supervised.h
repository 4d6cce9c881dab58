/*
 * Backends that drover starts from their configured command.  They outlive
 * droverd.  STATE/effector/children/NAME records each one's pid, its start
 * time (since pids are reused), the boot ID, and the service's invocation ID
 * or "-".
 */
#ifndef DROVER_EFFECTOR_SUPERVISED_H
#define DROVER_EFFECTOR_SUPERVISED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Size above which the log of a server is rotated. */
#define SUPERVISED_LOG_BYTES	(16L * 1024 * 1024)
/* Time to wait for a process to exit after SIGKILL. */
#define SUPERVISED_KILL_MS	5000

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
/* Read the ID of this boot.  Returns 0 or a negative errno. */
int	supervised_read_boot(char boot[40]);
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
int	supervised_run(const char *directory, const char *name,
	    char *const words[], const char *log, const struct runner *runner);
/* Replace this process with the server.  Returns only on failure. */
int	supervised_exec(const char *name, char *const words[], const char *log,
	    const struct runner *runner);
/* Record a server that has just started.  A pid of 0 means that it exited. */
int	supervised_record(const char *directory, const char *name, pid_t pid);

/* family.c */

/* vLLM can have a worker and 32 compiler processes for each of 16 GPUs. */
#define FAMILY_MAX	1024
/* Size of a buffer for a command line or an environment. */
#define FAMILY_WORDS_BYTES	65536

struct family {
	struct supervised_child	members[FAMILY_MAX];
	size_t			count;
};

/*
 * Return true if drover started the process, or one of its ancestors, as the
 * named backend.
 */
bool	family_is_started(pid_t pid, const char *name);
/* Find all descendants of a running server. */
void	family_of(struct family *family, pid_t server);
/*
 * Find the leftovers of a server that drover started: the processes in its
 * session that have the backend's name in their environment.
 */
void	family_of_session(struct family *family,
	    const struct supervised_child *server, const char *name);
/*
 * Find runners whose server has exited and that have the same user, network
 * namespace and OLLAMA_HOST as the given server.
 */
void	family_orphans(struct family *family, pid_t server);
/*
 * Find the descendant of a server whose --model option is the given path or
 * model name.  Returns 0 or -ESRCH.
 */
int	family_runner(struct supervised_child *runner, pid_t server,
	    const char *model);
/*
 * Kill the members that are still alive, and return their number.  This waits
 * up to SUPERVISED_KILL_MS for all members to release their ports and memory.
 */
size_t	family_end(const struct family *family);

#endif
