#include "process/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/spawn.h"
#include "lib/str.h"
#include "process/child.h"

#define EXIT_NOT_RUN	127

static void
signals_default(void)
{
	sigset_t none;
	int number;

	for (number = 1; number < NSIG; number++)
		(void)signal(number, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

/*
 * First move all sockets above their target descriptors, so that none
 * overwrites another.  The control socket may be in the way too.
 */
static int
sockets_arrange(const struct launch_plan *plan, int *control)
{
	int lifted[LAUNCH_SOCKETS_MAX];
	int above = CHILD_SOCKETS_FD + (int)plan->socket_count;
	size_t i;

	*control = fcntl(*control, F_DUPFD, above);
	if (*control == -1)
		return -errno;
	for (i = 0; i < plan->socket_count; i++) {
		lifted[i] = fcntl(plan->sockets[i], F_DUPFD, above);
		if (lifted[i] == -1)
			return -errno;
	}
	for (i = 0; i < plan->socket_count; i++)
		if (dup2(lifted[i], CHILD_SOCKETS_FD + (int)i) == -1)
			return -errno;
	return 0;
}

static int
descriptors_arrange(const struct launch_plan *plan, int control)
{
	int null, input, error;

	null = open("/dev/null", O_RDWR);
	input = plan->input == NULL ? -1 :
	    open(plan->input, O_RDONLY | O_NONBLOCK);
	if (null == -1 || dup2(input != -1 ? input : null, STDIN_FILENO) == -1)
		return -errno;
	if (fcntl(STDERR_FILENO, F_GETFD) == -1 &&
	    dup2(null, STDERR_FILENO) == -1)
		return -errno;
	if (dup2(STDERR_FILENO, STDOUT_FILENO) == -1)
		return -errno;
	error = sockets_arrange(plan, &control);
	if (error != 0)
		return error;
	if (dup2(control, CHILD_CONTROL_FD) == -1)
		return -errno;
	spawn_close_range(CHILD_SOCKETS_FD + (unsigned int)plan->socket_count,
	    ~0U);
	return 0;
}

static int
limits_set(unsigned long descriptors)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == -1)
		return -errno;
	limit.rlim_cur = descriptors < limit.rlim_max ? descriptors :
	    limit.rlim_max;
	return setrlimit(RLIMIT_NOFILE, &limit) == -1 ? -errno : 0;
}

/* Prepare the child for exec.  On error, *stage names the failed step. */
static int
child_prepare(const struct launch_plan *plan, pid_t parent, int control,
    const char **stage)
{
	int error;

	*stage = "set up file descriptors for";
	error = descriptors_arrange(plan, control);
	if (error != 0)
		return error;
	*stage = "set resource limits for";
	error = limits_set(plan->descriptors);
	if (error != 0)
		return error;
	*stage = "switch user for";
	if (plan->identity != NULL) {
		error = identity_assume(plan->identity);
		if (error != 0)
			return error;
	}
	*stage = "protect";
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1 ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL) == -1)
		return -errno;
	/* The parent may have died before we requested the death signal. */
	if (getppid() != parent)
		_exit(EXIT_NOT_RUN);
	return 0;
}

static _Noreturn void
child_run(const struct launch_plan *plan, pid_t parent, int control)
{
	char message[256];
	const char *stage;
	bool attended;
	int error;

	setsid();
	signals_default();
	/* Only the parent talks to the service manager. */
	unsetenv("NOTIFY_SOCKET");
	unsetenv("WATCHDOG_USEC");
	unsetenv("WATCHDOG_PID");
	error = child_prepare(plan, parent, control, &stage);
	if (error == 0) {
		stage = "run";
		execv(plan->path, plan->arguments);
		error = -errno;
	}
	str_fmt(message, sizeof(message), "cannot %s %s: %s", stage,
	    plan->path, strerror(-error));
	if (child_attach(&attended) == 0)
		(void)child_report(DROVER_PROCESS_STATE_STOPPED, message);
	_exit(EXIT_NOT_RUN);
}

int
launch(const struct launch_plan *plan, pid_t *pid, int *control)
{
	pid_t parent, child;
	int error, pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    0, pair) == -1)
		return -errno;
	parent = getpid();
	child = fork();
	if (child == -1) {
		error = -errno;
		close(pair[0]);
		close(pair[1]);
		return error;
	}
	if (child == 0)
		child_run(plan, parent, pair[1]);
	close(pair[1]);
	*pid = child;
	*control = pair[0];
	return 0;
}
