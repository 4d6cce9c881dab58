/*
 * Test that a confined router process cannot run programs or trace others.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include "router/seccomp.h"
#include "tests/unit/suite.h"

static void *
run_program(void *refused)
{
	char *const words[] = { (char *)"true", NULL };

	(void)execv("/bin/true", words);
	*(int *)refused = errno == EPERM;
	return NULL;
}

/* Return an exit status: 0 on success, or 77 if seccomp is unavailable. */
static int
try(void)
{
	int refused = 0, file;
	pthread_t thread;
	pid_t child;

	if (confine() != 0)
		return 77;
	/* The filter also applies to threads that are created later. */
	if (pthread_create(&thread, NULL, run_program, &refused) != 0 ||
	    pthread_join(thread, NULL) != 0 || !refused)
		return 1;
	child = fork();
	if (child == 0) {
		(void)pause();
		_exit(0);
	}
	errno = 0;
	refused = ptrace(PTRACE_ATTACH, child, NULL, NULL) == -1 &&
	    errno == EPERM;
	(void)kill(child, SIGKILL);
	if (!refused || waitpid(child, NULL, 0) != child)
		return 2;
	file = open("/proc/self/status", O_RDONLY);
	return file == -1 ? 3 : close(file);
}

static void
no_program_is_run_and_no_process_traced(void)
{
	int status;
	pid_t child = fork();

	CU_ASSERT_FATAL(child != -1);
	if (child == 0)
		_exit(try());
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &status, 0), child);
	CU_ASSERT(WIFEXITED(status));
	CU_ASSERT(WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 77);
	if (WEXITSTATUS(status) == 77)
		suite_skip("cannot install a seccomp filter");
}

static const struct suite_test tests[] = {
	{ "no program is run and no process traced",
	    no_program_is_run_and_no_process_traced },
};

SUITE_MAIN("router-seccomp", tests)
