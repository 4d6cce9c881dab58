#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/shortage.h"
#include "lib/spawn.h"

#define EXIT_NOT_RUN	127

/*
 * Move a descriptor above the standard ones, so that installing one of those
 * cannot overwrite it.  The copy is closed by exec().
 */
static int
lift(int fd)
{
	return fd > STDERR_FILENO ? fd :
	    fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

static int
redirect(int fds[3])
{
	int i;

	for (i = 0; i < 3; i++) {
		if (fds[i] == SPAWN_INHERIT)
			continue;
		if (fds[i] == SPAWN_NULL)
			fds[i] = open("/dev/null", O_CLOEXEC |
			    (i == STDIN_FILENO ? O_RDONLY : O_WRONLY));
		if (fds[i] == -1 || (fds[i] = lift(fds[i])) == -1)
			return -errno;
	}
	for (i = 0; i < 3; i++)
		if (fds[i] != SPAWN_INHERIT && dup2(fds[i], i) == -1)
			return -errno;
	return 0;
}

/* Reset signal handlers, so that the parent's cannot run in the child. */
static void
reset_signals(const struct spawn_options *options, sigset_t *mask)
{
	struct sigaction action;
	int number;

	for (number = 1; number < NSIG; number++)
		if (sigaction(number, NULL, &action) == 0 &&
		    (action.sa_handler != SIG_IGN ||
		    (number == SIGPIPE && options->default_sigpipe)))
			(void)signal(number, SIG_DFL);
	if (options->unblock_signals)
		sigemptyset(mask);
	sigprocmask(SIG_SETMASK, mask, NULL);
}

/*
 * Set up the child and exec.  Returns only on failure, with a negative errno.
 */
static int
run_child(const struct spawn_options *options, int fds[3], pid_t parent)
{
	int error;

	if (options->new_session && setsid() == -1)
		return -errno;
	if ((error = redirect(fds)) != 0 || (options->prepare != NULL &&
	    (error = options->prepare(options->context)) != 0))
		return error;
	/* This comes last, because a change of user clears the death signal. */
	if (options->dies_with_parent && prctl(PR_SET_PDEATHSIG, SIGKILL) != 0)
		return -errno;
	if (options->dies_with_parent && getppid() != parent)
		return -ESRCH;
	execvpe(options->file != NULL ? options->file : options->argv[0],
	    options->argv,
	    options->environment != NULL ? options->environment : environ);
	return -errno;
}

pid_t
spawn_program(const struct spawn_options *options, int in, int out, int err)
{
	int fds[] = { in, out, err }, report[2], error;
	pid_t parent = getpid(), pid;
	sigset_t all, mask;

	/*
	 * The child reports errors on this pipe.  A successful exec closes it.
	 */
	if (pipe2(report, O_CLOEXEC) != 0)
		return -errno;
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	if ((pid = fork()) == 0) {
		report[1] = lift(report[1]);
		reset_signals(options, &mask);
		error = run_child(options, fds, parent);
		(void)file_write_all(report[1], &error, sizeof(error));
		_exit(EXIT_NOT_RUN);
	}
	error = pid == -1 ? -errno : 0;
	sigprocmask(SIG_SETMASK, &mask, NULL);
	close(report[1]);
	if (file_read_all(report[0], &error, sizeof(error)) > 0)
		(void)spawn_wait(pid);
	close(report[0]);
	return error != 0 ? error : pid;
}

int
spawn_wait(pid_t pid)
{
	int status;

	if (is_shortage(-pid))
		return -1;
	if (pid <= 0)
		return EXIT_NOT_RUN;
	while (waitpid(pid, &status, 0) == -1)
		if (errno != EINTR)
			return -1;
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void
spawn_close_range(unsigned int first, unsigned int last)
{
	long limit = sysconf(_SC_OPEN_MAX);

	if (syscall(__NR_close_range, first, last, 0) != 0)
		for (long fd = first; fd <= last && fd < limit; fd++)
			close((int)fd);
}
