/*
 * measure FILE COMMAND...: run a test, and write its elapsed time and its CPU
 * time, in seconds, to FILE.  tests/run schedules tests by these figures.
 *
 * Tests kill daemons whose children then have no parent to account for them,
 * so this program adopts orphans; time(1) would miss their CPU time.
 *
 * The test runs in a session of its own.  drover recognizes an orphan by a
 * parent in another session, and a kernel with scheduler autogroups divides the
 * CPU among sessions, so that a test with many busy threads starves no other.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "lib/clock.h"

static volatile sig_atomic_t test;

/* Signals from the terminal do not reach the test's session by themselves. */
static void
stop_test(int number)
{
	(void)number;
	if (test > 0)
		kill(-test, SIGTERM);
}

static double
seconds(struct timeval time)
{
	return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static void
write_times(const char *path, int64_t start_ms)
{
	struct rusage usage;
	FILE *file;

	if (getrusage(RUSAGE_CHILDREN, &usage) == -1 ||
	    (file = fopen(path, "we")) == NULL) {
		warn("cannot write %s", path);
		return;
	}
	fprintf(file, "%.1f %.1f\n",
	    (double)(clock_ms(CLOCK_MONOTONIC) - start_ms) / 1000,
	    seconds(usage.ru_utime) + seconds(usage.ru_stime));
	fclose(file);
}

int
main(int argc, char **argv)
{
	int64_t start_ms = clock_ms(CLOCK_MONOTONIC);
	pid_t pid;
	int status;

	if (argc < 3)
		errx(EX_USAGE, "usage: measure FILE COMMAND [ARGUMENT...]");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	signal(SIGHUP, stop_test);
	signal(SIGINT, stop_test);
	signal(SIGTERM, stop_test);
	if ((test = fork()) == -1)
		err(EX_OSERR, "cannot fork");
	if (test == 0) {
		setsid();
		execvp(argv[2], argv + 2);
		err(127, "cannot run %s", argv[2]);
	}
	while ((pid = wait(&status)) != test)
		if (pid == -1 && errno != EINTR)
			err(EX_OSERR, "cannot wait for %s", argv[2]);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		continue;
	write_times(argv[1], start_ms);
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	fprintf(stderr, "FAIL: killed by signal %d\n", WTERMSIG(status));
	return 128 + WTERMSIG(status);
}
