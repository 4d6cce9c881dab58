/* Runs a task with the rights of a server's user; see server_user.h. */
#include "effector/rights/server_user.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/capability.h>

#include "collect/process_table.h"
#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/util.h"

/* The time in which a killed child exits, unless it is blocked. */
#define EXIT_MS		100

struct child {
	pid_t	pid;
	int	output;
	int64_t	deadline_ms;	/* in CLOCK_MONOTONIC, or INT64_MAX */
	bool	exited;
};

static struct process_identity nobody = { .uid = SERVER_USER_NOBODY,
	.gid = SERVER_USER_NOBODY, .groups = &nobody.gid, .group_count = 1 };

static void
find_nobody(void)
{
	struct passwd entry, *found = NULL;
	char texts[4096];

	(void)getpwnam_r("nobody", &entry, texts, sizeof(texts), &found);
	if (found != NULL) {
		nobody.uid = found->pw_uid;
		nobody.gid = found->pw_gid;
	}
}

/* A child could wait forever for a lock of NSS that another thread held. */
void
server_user_prepare(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, find_nobody);
}

static int
drop_capabilities(void)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = { 0 };

	return syscall(SYS_capset, &header, none) == 0 ? 0 : -errno;
}

/*
 * There is no other user in a user namespace that maps only root, or in a
 * container without CAP_SETUID.
 */
static int
become_nobody(void)
{
	int error = identity_assume(&nobody);

	return error == -EPERM || error == -EINVAL ? 0 : error;
}

static int
become_user(const struct server_user *user)
{
	int error;

	if (geteuid() != 0 || (user != NULL && user->identity.uid == 0))
		return 0;
	error = user != NULL ? identity_assume(&user->identity) :
	    become_nobody();
	if (error == 0)
		error = drop_capabilities();
	if (error == 0 && (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0 ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0))
		error = -errno;
	/* droverd's environment may contain secrets. */
	for (char **each = environ; each != NULL && *each != NULL; each++)
		explicit_bzero(*each, strlen(*each));
	(void)clearenv();
	return error;
}

static int
compare_files(const void *one, const void *other)
{
	return *(const int *)one - *(const int *)other;
}

/* A child that blocks must not hold a connection or a lock of its parent. */
static int
close_other_files(const struct server_task *task, int output)
{
	int kept[SERVER_TASK_FILES + 1] = { output };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	unsigned int next = STDERR_FILENO + 1;
	size_t count = 1;

	if (dup2(null, STDIN_FILENO) == -1 || dup2(null, STDOUT_FILENO) == -1 ||
	    (!task->keeps_errors && dup2(null, STDERR_FILENO) == -1))
		return -errno;
	for (size_t i = 0; i < SERVER_TASK_FILES && task->files[i] != 0; i++)
		if (task->files[i] > STDERR_FILENO)
			kept[count++] = task->files[i];
	qsort(kept, count, sizeof(*kept), compare_files);
	for (size_t i = 0; i < count; i++) {
		if ((unsigned int)kept[i] > next)
			spawn_close_range(next, (unsigned int)kept[i] - 1);
		next = (unsigned int)kept[i] + 1;
	}
	spawn_close_range(next, ~0U);
	return 0;
}

static void __attribute__((noreturn))
run_child(const struct server_user *user, const struct server_task *task,
    int output, pid_t parent)
{
	int error = become_user(user);

	/* A change of user clears this signal, so it is set afterwards. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		error = -ECHILD;
	if (error == 0)
		error = close_other_files(task, output);
	if (error == 0)
		error = task->run(task->context, output);
	_exit(-error);
}

static int
get_time_left(const struct child *child)
{
	if (child->deadline_ms == INT64_MAX)
		return -1;
	return (int)MAX(child->deadline_ms - clock_ms(CLOCK_MONOTONIC), 0);
}

static int
collect_output(const struct child *child, const struct server_task *task)
{
	struct pollfd slot = { .fd = child->output, .events = POLLIN };
	struct buf *output = task->output;
	char bytes[16384];
	ssize_t length;
	int ready;

	for (;;) {
		ready = poll(&slot, 1, get_time_left(child));
		if (ready == 0)
			return -ETIMEDOUT;
		length = ready < 0 ? -1 :
		    read(child->output, bytes, sizeof(bytes));
		if (length == 0)
			return 0;
		if (length < 0 && errno == EINTR)
			continue;
		if (length < 0)
			return -errno;
		if (output == NULL || (output->grows &&
		    output->length + (size_t)length > task->output_max))
			return -EFBIG;
		buf_add(output, bytes, (size_t)length);
		if (output->failed)
			return -EFBIG;
	}
}

/*
 * The user can stop the child after it has closed its output, so this wait
 * needs a limit too.  Old kernels have no descriptor to poll for a process.
 */
static int
await_exit(struct child *child)
{
	struct timespec pause = { .tv_nsec = 50000 };
	int flags = child->deadline_ms == INT64_MAX ? 0 : WNOHANG, status;
	pid_t found;

	while ((found = waitpid(child->pid, &status, flags)) != child->pid) {
		child->exited = found == -1 && errno != EINTR;
		if (child->exited)
			return -ECHILD;
		if (get_time_left(child) == 0)
			return -ETIMEDOUT;
		(void)nanosleep(&pause, NULL);
		pause.tv_nsec = MIN(2 * pause.tv_nsec, 20000000);
	}
	child->exited = true;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -ECHILD;
}

static void
kill_child(struct child *child, struct server_task *task)
{
	struct process_stat process;

	/* On a busy machine, the child may merely not have run. */
	task->blocked = process_read(child->pid, &process) &&
	    process.state != 'R';
	(void)kill(child->pid, SIGKILL);
	child->deadline_ms = clock_ms(CLOCK_MONOTONIC) + EXIT_MS;
	(void)await_exit(child);
}

int
server_user_run(const struct server_user *user, struct server_task *task)
{
	struct child child = { .deadline_ms = task->timeout_ms == 0 ?
		INT64_MAX : clock_ms(CLOCK_MONOTONIC) + task->timeout_ms };
	pid_t parent = getpid();
	int ends[2], error;

	task->blocked = false;
	if (user == NULL && geteuid() == 0)
		server_user_prepare();
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -errno;
	child.pid = fork();
	if (child.pid == 0)
		run_child(user, task, ends[1], parent);
	error = child.pid == -1 ? -errno : 0;
	close(ends[1]);
	child.output = ends[0];
	if (error == 0)
		error = collect_output(&child, task);
	if (error == 0)
		error = await_exit(&child);
	if (child.pid != -1 && !child.exited)
		kill_child(&child, task);
	close(child.output);
	return error;
}

int
server_user_run_fixed(const struct server_user *user, struct server_task *task,
    void *result, size_t size)
{
	struct buf output = { .text = result, .capacity = size };
	int error;

	task->output = &output;
	error = server_user_run(user, task);
	task->output = NULL;
	return error == 0 && output.length != size ? -EPROTO : error;
}
