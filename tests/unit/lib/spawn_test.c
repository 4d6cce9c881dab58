/* Test what a started program inherits, and how failures are reported. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "lib/file.h"
#include "lib/spawn.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define WORDS(...)	((char *const *)(const char *[]){ __VA_ARGS__, NULL })

/* Run a program that must succeed, and return its standard output. */
static const char *
output_of(struct spawn_options options)
{
	static char text[8192];
	int ends[2] = { -1, -1 };
	pid_t pid;

	CU_ASSERT_EQUAL(pipe2(ends, O_CLOEXEC), 0);
	pid = spawn_program(&options, SPAWN_NULL, ends[1], SPAWN_INHERIT);
	close(ends[1]);
	memset(text, 0, sizeof(text));
	CU_ASSERT(file_read_all(ends[0], text, sizeof(text) - 1) >= 0);
	close(ends[0]);
	CU_ASSERT_EQUAL(spawn_wait(pid), 0);
	return text;
}

static pid_t
start(struct spawn_options options)
{
	return spawn_program(&options, SPAWN_NULL, SPAWN_NULL, SPAWN_NULL);
}

static int
refuse(const void *context)
{
	return *(const int *)context;
}

static int
set_variable(const void *value)
{
	return setenv("PREPARED", value, 1) == 0 ? 0 : -errno;
}

static void
failures_are_reported(void)
{
	const int error = -EPERM;
	pid_t pid = start((struct spawn_options){
	    .argv = WORDS("drover-no-such-program") });

	CU_ASSERT_EQUAL(pid, -ENOENT);
	CU_ASSERT_EQUAL(spawn_wait(pid), 127);
	CU_ASSERT_EQUAL(start((struct spawn_options){ .file = "/dev/null",
	    .argv = WORDS("true") }), -EACCES);
	CU_ASSERT_EQUAL(start((struct spawn_options){ .argv = WORDS("true"),
	    .prepare = refuse, .context = &error }), -EPERM);
	/* No zombie is left. */
	CU_ASSERT_EQUAL(waitpid(-1, NULL, WNOHANG), -1);
	CU_ASSERT_EQUAL(spawn_wait(start((struct spawn_options){
	    .argv = WORDS("sh", "-c", "exit 3") })), 3);
	CU_ASSERT_EQUAL(spawn_wait(start((struct spawn_options){
	    .argv = WORDS("sh", "-c", "kill -9 $$") })), -1);
}

static void
environment_is_passed(void)
{
	CU_ASSERT_STRING_EQUAL(output_of((struct spawn_options){
	    .argv = WORDS("env"), .environment = WORDS("A=1") }), "A=1\n");
	CU_ASSERT_STRING_EQUAL(output_of((struct spawn_options){
	    .argv = WORDS("printenv", "PREPARED"), .prepare = set_variable,
	    .context = "yes" }), "yes\n");
	CU_ASSERT_PTR_NULL(getenv("PREPARED"));
}

/* Check whether a set in /proc/PID/status contains a signal. */
static bool
has_signal(const char *status, const char *set, int number)
{
	const char *at = strstr(status, set);

	return at != NULL &&
	    (strtoull(at + strlen(set), NULL, 16) >> (number - 1) & 1) != 0;
}

static void
signals_are_reset_on_request(void)
{
	struct spawn_options options = {
		.argv = WORDS("cat", "/proc/self/status") };
	const char *status;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	sigprocmask(SIG_SETMASK, &set, NULL);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGUSR2, SIG_IGN);
	status = output_of(options);
	CU_ASSERT(has_signal(status, "SigBlk:", SIGUSR1));
	CU_ASSERT(!has_signal(status, "SigBlk:", SIGTERM));
	CU_ASSERT(has_signal(status, "SigIgn:", SIGPIPE));
	options.unblock_signals = options.default_sigpipe = true;
	status = output_of(options);
	CU_ASSERT(!has_signal(status, "SigBlk:", SIGUSR1));
	CU_ASSERT(!has_signal(status, "SigIgn:", SIGPIPE));
	CU_ASSERT(has_signal(status, "SigIgn:", SIGUSR2));
	sigprocmask(SIG_SETMASK, NULL, &set);
	CU_ASSERT(sigismember(&set, SIGUSR1) && !sigismember(&set, SIGTERM));
}

static void
session_is_new_on_request(void)
{
	struct spawn_options options = { .argv = WORDS("true") };
	pid_t pid = start(options);

	CU_ASSERT_EQUAL(getsid(pid), getsid(0));
	CU_ASSERT_EQUAL(spawn_wait(pid), 0);
	options.new_session = true;
	pid = start(options);
	CU_ASSERT_EQUAL(getsid(pid), pid);
	CU_ASSERT_EQUAL(spawn_wait(pid), 0);
}

/* With standard input closed, the pipe for the output is descriptor 0. */
static void
low_descriptors_are_not_overwritten(void)
{
	int saved = dup(STDIN_FILENO), ends[2];
	char text[16] = "";
	pid_t pid;

	CU_ASSERT_FATAL(pipe2(ends, O_CLOEXEC) == 0);
	dup3(ends[1], STDIN_FILENO, O_CLOEXEC);
	close(ends[1]);
	pid = spawn_program(&(struct spawn_options){
	    .argv = WORDS("echo", "kept") }, SPAWN_NULL, STDIN_FILENO,
	    SPAWN_INHERIT);
	close(STDIN_FILENO);
	CU_ASSERT_EQUAL(file_read_all(ends[0], text, sizeof(text) - 1), 5);
	CU_ASSERT_STRING_EQUAL(text, "kept\n");
	CU_ASSERT_EQUAL(spawn_wait(pid), 0);
	close(ends[0]);
	dup2(saved, STDIN_FILENO);
	close(saved);
}

static void
child_dies_with_parent(void)
{
	int status = 0;
	pid_t parent;

	CU_ASSERT_FATAL(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0);
	if ((parent = fork()) == 0)
		_exit(start((struct spawn_options){
		    .argv = WORDS("sleep", "60"),
		    .dies_with_parent = true }) < 0);
	CU_ASSERT_EQUAL(spawn_wait(parent), 0);
	CU_ASSERT(wait(&status) > 0);
	CU_ASSERT(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

/* Make close_range() fail in this process, as it does before Linux 5.9. */
static bool
imitate_old_kernel(void)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		    offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_close_range, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { ARRAY_SIZE(filter), filter };

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static bool
closes_only_the_range(void)
{
	for (int fd = 50; fd <= 53; fd++)
		dup2(STDERR_FILENO, fd);
	spawn_close_range(51, 52);
	if (fcntl(50, F_GETFD) == -1 || fcntl(51, F_GETFD) != -1 ||
	    fcntl(52, F_GETFD) != -1 || fcntl(53, F_GETFD) == -1)
		return false;
	spawn_close_range(51, ~0U);
	return fcntl(50, F_GETFD) != -1 && fcntl(53, F_GETFD) == -1;
}

static void
ranges_are_closed_on_any_kernel(void)
{
	pid_t pid = fork();

	if (pid == 0)
		_exit(!closes_only_the_range() || !imitate_old_kernel() ||
		    !closes_only_the_range());
	CU_ASSERT_EQUAL(spawn_wait(pid), 0);
}

static void
lack_of_descriptors_is_not_a_missing_program(void)
{
	struct rlimit before;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_NOFILE, &before), 0);
	CU_ASSERT_EQUAL(setrlimit(RLIMIT_NOFILE,
	    &(struct rlimit){ 0, before.rlim_max }), 0);
	pid = start((struct spawn_options){ .argv = WORDS("true") });
	CU_ASSERT_EQUAL(setrlimit(RLIMIT_NOFILE, &before), 0);
	CU_ASSERT_EQUAL(pid, -EMFILE);
	CU_ASSERT_EQUAL(spawn_wait(pid), -1);
}

static const struct suite_test tests[] = {
	{ "a lack of descriptors is not a missing program",
	    lack_of_descriptors_is_not_a_missing_program },
	{ "failures are reported", failures_are_reported },
	{ "the environment is passed", environment_is_passed },
	{ "signals are reset on request", signals_are_reset_on_request },
	{ "the session is new on request", session_is_new_on_request },
	{ "low descriptors are not overwritten",
	    low_descriptors_are_not_overwritten },
	{ "the child dies with its parent", child_dies_with_parent },
	{ "ranges are closed on any kernel", ranges_are_closed_on_any_kernel },
};

SUITE_MAIN("lib-spawn", tests)
