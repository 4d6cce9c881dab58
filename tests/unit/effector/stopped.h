/* A process for tests that inspect a server through /proc. */
#ifndef DROVER_TESTS_EFFECTOR_STOPPED_H
#define DROVER_TESTS_EFFECTOR_STOPPED_H

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CUnit/CUnit.h>

/* Run a shell with an environment, and wait until it has stopped itself. */
static inline pid_t
stopped_start(const char *shell, const char *const *environment)
{
	pid_t pid = fork();
	int status;

	CU_ASSERT_FATAL(pid != -1);
	if (pid == 0) {
		execle(shell, "sh", "-c", "kill -STOP $$", NULL, environment);
		_exit(1);
	}
	CU_ASSERT_FATAL(waitpid(pid, &status, WUNTRACED) == pid &&
	    WIFSTOPPED(status));
	return pid;
}

static inline void
stopped_kill(pid_t pid)
{
	(void)kill(pid, SIGKILL);
	(void)waitpid(pid, NULL, 0);
}

#endif
