#include "effector/builtin.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "process/child.h"
#include "process/log.h"

#define EXIT_POLL_MS	20

#define BOOT_ID		"/proc/sys/kernel/random/boot_id"

int
supervised_read_boot(char boot[40])
{
	int error = file_read_line(BOOT_ID, boot, 40);

	return error == 0 && boot[0] == '\0' ? -EIO : error;
}

/* Return the start time of a process, or 0 if it is not running. */
static uint64_t
read_start(pid_t pid)
{
	struct process_stat process;

	return process_read(pid, &process) && process.state != 'X' ?
	    process.start_ticks : 0;
}

static int
record_path(const char *directory, const char *name, char path[4096])
{
	return str_build(path, 4096, "%s/children/%s", directory, name);
}

int
supervised_read(const char *directory, const char *name,
    struct supervised_child *child)
{
	char path[4096];
	FILE *stream;
	int pid = 0, got, error = record_path(directory, name, path);

	memset(child, 0, sizeof(*child));
	if (error != 0)
		return error;
	stream = fopen(path, "re");
	if (stream == NULL)
		return -errno;
	str_setf(child->run, sizeof(child->run), "-");
	got = fscanf(stream, "%d %" SCNu64 " %" SCNd64 " %39s %39s", &pid,
	    &child->start_ticks, &child->started_ms, child->boot, child->run);
	fclose(stream);
	child->pid = pid;
	return got >= 4 && pid > 1 ? 0 : -ENOENT;
}

bool
supervised_is_of_boot(const struct supervised_child *child)
{
	char boot[40];

	return supervised_read_boot(boot) == 0 &&
	    strcmp(boot, child->boot) == 0;
}

/* Return systemd's invocation ID for this run of the service, or "-". */
static const char *
this_run(void)
{
	const char *run = getenv("INVOCATION_ID");

	return run == NULL || run[0] == '\0' || strlen(run) >= 40 ? "-" : run;
}

bool
supervised_is_of_run(const struct supervised_child *child)
{
	return supervised_is_of_boot(child) &&
	    strcmp(child->run, this_run()) == 0;
}

int
supervised_of_pid(struct supervised_child *child, pid_t pid)
{
	*child = (struct supervised_child){ .pid = pid,
		.start_ticks = read_start(pid) };
	return child->start_ticks == 0 ? -ESRCH :
	    supervised_read_boot(child->boot);
}

bool
supervised_lives(const struct supervised_child *child)
{
	return supervised_is_of_boot(child) && child->start_ticks != 0 &&
	    read_start(child->pid) == child->start_ticks;
}

bool
supervised_is_stopped(const struct supervised_child *child)
{
	struct process_stat process;

	return process_read(child->pid, &process) &&
	    process.start_ticks == child->start_ticks &&
	    (process.state == 'T' || process.state == 't');
}

/* pidfd_open(2) needs Linux 5.3, and a container's filter can refuse it. */
static bool
poll_for_exit(const struct supervised_child *child, int64_t wait_ms)
{
	for (; wait_ms > 0 && supervised_lives(child); wait_ms -= EXIT_POLL_MS)
		(void)poll(NULL, 0, EXIT_POLL_MS);
	return !supervised_lives(child);
}

/* Use a pidfd to wait without polling. */
bool
supervised_ends(const struct supervised_child *child, int64_t wait_ms)
{
	struct pollfd slot = { .events = POLLIN };

	slot.fd = (int)syscall(SYS_pidfd_open, child->pid, 0);
	if (slot.fd == -1)
		return poll_for_exit(child, wait_ms);
	/* A process is a zombie while its other threads free its resources. */
	if (supervised_lives(child) || read_start(child->pid) == 0)
		(void)poll(&slot, 1, (int)wait_ms);
	close(slot.fd);
	return !supervised_lives(child);
}

int
supervised_stop(const struct supervised_child *child, int64_t grace_ms)
{
	/*
	 * Signal the process group only if the process leads it; otherwise the
	 * group may be a shell's.
	 */
	pid_t whom = getpgid(child->pid) == child->pid ? -child->pid :
	    child->pid;

	if (!supervised_lives(child))
		return 0;
	/* A stopped process must be continued to handle SIGTERM. */
	(void)kill(whom, SIGCONT);
	(void)kill(whom, SIGTERM);
	if (supervised_ends(child, grace_ms))
		return 0;
	(void)kill(whom, SIGKILL);
	return supervised_ends(child, SUPERVISED_KILL_MS) ? 0 : -ETIMEDOUT;
}

int
supervised_record(const char *directory, const char *name, pid_t pid)
{
	char path[4096], boot[40], line[160];
	int error = supervised_read_boot(boot);

	/* If this fails, file_save() reports the error. */
	if (record_path(directory, "", path) == 0)
		(void)mkdir(path, 0700);
	if (error == 0)
		error = record_path(directory, name, path);
	if (error != 0)
		return error;
	str_setf(line, sizeof(line), "%d %" PRIu64 " %" PRId64 " %s %s\n",
	    (int)pid, read_start(pid), clock_ms(CLOCK_BOOTTIME), boot,
	    this_run());
	return file_save(path, 0666,
	    &(struct file_piece){ line, strlen(line) }, 1);
}

static int
open_log(const char *log, const struct runner *runner)
{
	int fd = open(log, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW |
	    O_CLOEXEC, 0600);

	/* The server must own the log in order to open /dev/stderr. */
	if (fd != -1 && runner->changes && fchown(fd, runner->identity.uid,
	    runner->identity.gid) != 0)
		log_warn("cannot change the owner of %s", log);
	return fd;
}

struct server_identity {
	const char		*name;
	const struct runner	*runner;
};

static int
become_server(const void *context)
{
	const struct server_identity *server = context;

	return setenv(CHILD_BACKEND_ENVIRONMENT, server->name, 1) != 0 ?
	    -errno : runner_become(server->runner);
}

int
supervised_run(const char *directory, const char *name, char *const words[],
    const char *log, const struct runner *runner)
{
	const struct server_identity server = { name, runner };
	const struct spawn_options options = { .argv = words,
		.new_session = true, .unblock_signals = true,
		.prepare = become_server, .context = &server };
	int fd = open_log(log, runner);
	pid_t pid;

	if (fd == -1)
		return -errno;
	pid = spawn_program(&options, SPAWN_NULL, fd, fd);
	close(fd);
	return pid < 0 ? pid : supervised_record(directory, name, pid);
}

int
supervised_exec(const char *name, char *const words[], const char *log,
    const struct runner *runner)
{
	const struct server_identity server = { name, runner };
	int error, fd = open_log(log, runner);

	if (fd == -1 || dup2(fd, STDOUT_FILENO) == -1 ||
	    dup2(fd, STDERR_FILENO) == -1)
		return -errno;
	error = become_server(&server);
	if (error != 0)
		return error;
	execvp(words[0], words);
	return -errno;
}
