/*
 * Test the router's system call filters.  Each case runs in a child, for which
 * this process acts as droverd's monitor.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/netlink.h>
#include <linux/seccomp.h>

#include "parent/monitor.h"
#include "router/seccomp.h"
#include "tests/unit/suite.h"

/* A number that no kernel uses. */
#define NO_SUCH_CALL	1000

/* Fail the child, and name the line. */
#define REQUIRE(condition)						\
	((condition) ? (void)0 : (dprintf(STDOUT_FILENO,		\
	    "\nline %d: %s\n", __LINE__, #condition), _exit(1)))
#define REQUIRE_ERROR(call, error) REQUIRE((call) == -1 && errno == (error))

static struct monitor monitor;
static char logged[16384];

static void
install_monitored(void)
{
	const struct child_confinement active = { 0 };
	int listener;

	REQUIRE(seccomp_install_allow_list(&listener) == 0);
	if (listener == -1)
		_exit(77);
	REQUIRE(child_report_confinement(&active, listener) == 0);
	close(listener);
}

static void
serve_child(int control, pid_t child)
{
	struct pollfd slots[2] = { { control, POLLIN, 0 }, { -1, POLLIN, 0 } };
	struct child_status message;
	ssize_t length = 1;
	int fd;

	monitor_init(&monitor);
	while (length != 0 && poll(slots, 2, -1) > 0) {
		length = child_message_receive(control, &message, &fd);
		if (length > 0)
			CU_ASSERT(monitor_accept(&monitor, &message, fd));
		monitor_refuse_calls(&monitor, child);
		slots[1].fd = monitor.listener;
	}
	monitor_close(&monitor);
}

/* Run a function in a child.  Returns false if the test must be skipped. */
static bool
run_child(void (*run)(void))
{
	int status, ends[2] = { -1, -1 }, saved = dup(STDERR_FILENO);
	FILE *log = tmpfile();
	bool attended;
	pid_t child;

	CU_ASSERT_FATAL(log != NULL &&
	    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0);
	child = fork();
	CU_ASSERT_FATAL(child != -1);
	if (child == 0) {
		dup2(ends[1], CHILD_CONTROL_FD);
		REQUIRE(child_attach(&attended) == 0 && attended);
		run();
		_exit(0);
	}
	close(ends[1]);
	dup2(fileno(log), STDERR_FILENO);
	serve_child(ends[0], child);
	dup2(saved, STDERR_FILENO);
	close(saved);
	close(ends[0]);
	rewind(log);
	logged[fread(logged, 1, sizeof(logged) - 1, log)] = '\0';
	fclose(log);
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &status, 0), child);
	if (status == W_EXITCODE(77, 0))
		suite_skip("the kernel provides no seccomp listener");
	else
		CU_ASSERT_EQUAL(status, 0);
	return status == 0;
}

static size_t
count_logged(const char *text)
{
	size_t count = 0;

	for (const char *at = logged; (at = strstr(at, text)) != NULL; at++)
		count++;
	return count;
}

static int
run_program(void)
{
	char *const words[] = { (char *)"false", NULL };

	return execv("/bin/false", words);
}

static void
try_unlisted_calls(void)
{
	REQUIRE_ERROR(run_program(), ENOSYS);
	REQUIRE_ERROR(fork(), ENOSYS);
	REQUIRE_ERROR(ptrace(PTRACE_TRACEME, 0, NULL, NULL), ENOSYS);
	REQUIRE_ERROR(unshare(CLONE_NEWUSER), ENOSYS);
	REQUIRE_ERROR(symlink("", ""), ENOSYS);
	REQUIRE_ERROR(chown("", 0, 0), ENOSYS);
}

static void
try_monitored(void)
{
	install_monitored();
	try_unlisted_calls();
}

static void
try_unmonitored(void)
{
	REQUIRE(seccomp_install_allow_list(NULL) == 0);
	try_unlisted_calls();
}

/* This happens when droverd executes a new version of itself. */
static void
try_with_closed_listener(void)
{
	int listener;

	REQUIRE(seccomp_install_allow_list(&listener) == 0);
	close(listener);
	try_unlisted_calls();
}

static void
unlisted_calls_fail(void)
{
	if (run_child(try_monitored))
		CU_ASSERT_EQUAL(count_logged("unexpected system call"), 6);
	(void)run_child(try_unmonitored);
	(void)run_child(try_with_closed_listener);
}

static void
try_arguments(void)
{
	const int stream = SOCK_STREAM | SOCK_CLOEXEC;
	struct rlimit limit;
	int fd, count;

	REQUIRE(seccomp_install_allow_list(NULL) == 0);
	REQUIRE(socket(AF_UNIX, stream, 0) != -1);
	REQUIRE(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE) != -1);
	REQUIRE((fd = socket(AF_INET, stream, IPPROTO_TCP)) != -1);
	REQUIRE_ERROR(socket(AF_INET, stream, IPPROTO_SCTP), ENOSYS);
	REQUIRE(socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0) != -1);
	/* These types select SCTP and DCCP. */
	REQUIRE_ERROR(socket(AF_INET, SOCK_SEQPACKET, 0), ENOSYS);
	REQUIRE_ERROR(socket(AF_INET6, SOCK_SEQPACKET, 0), ENOSYS);
	REQUIRE_ERROR(socket(AF_INET, SOCK_DCCP, 0), ENOSYS);
	REQUIRE_ERROR(socket(AF_INET6, SOCK_DCCP, 0), ENOSYS);
	REQUIRE_ERROR(socket(AF_INET, SOCK_RAW, IPPROTO_TCP), ENOSYS);
	REQUIRE_ERROR(socket(AF_INET6, SOCK_RAW, IPPROTO_UDP), ENOSYS);
	REQUIRE_ERROR(socket(AF_NETLINK, SOCK_RAW, NETLINK_AUDIT), ENOSYS);
	REQUIRE_ERROR(socket(AF_PACKET, SOCK_RAW, 0), ENOSYS);
	REQUIRE(ioctl(fd, FIONREAD, &count) == 0);
	REQUIRE_ERROR(ioctl(fd, TIOCSTI, "x"), ENOSYS);
	REQUIRE_ERROR(ioctl(fd, SECCOMP_IOCTL_NOTIF_SEND, NULL), ENOSYS);
	REQUIRE(fcntl(fd, F_SETFL, O_NONBLOCK) == 0);
	REQUIRE_ERROR(fcntl(fd, F_SETOWN, getppid()), ENOSYS);
	REQUIRE(prctl(PR_SET_NAME, "confined") == 0);
	REQUIRE_ERROR(prctl(PR_SET_PDEATHSIG, 0), ENOSYS);
	REQUIRE(getrlimit(RLIMIT_NOFILE, &limit) == 0);
	REQUIRE_ERROR(prlimit(getppid(), RLIMIT_NOFILE, NULL, &limit), ENOSYS);
	/* SIGURG is ignored by default. */
	REQUIRE(kill(getppid(), 0) == 0 && kill(getpid(), SIGURG) == 0);
	REQUIRE(raise(SIGURG) == 0);
	REQUIRE_ERROR(kill(getppid(), SIGURG), ENOSYS);
	REQUIRE_ERROR(syscall(SYS_tgkill, getppid(), getppid(), SIGURG),
	    ENOSYS);
}

static void
arguments_are_restricted(void)
{
	(void)run_child(try_arguments);
}

static void *
call_without_signals(void *unused)
{
	sigset_t all;

	sigfillset(&all);
	REQUIRE(pthread_sigmask(SIG_SETMASK, &all, NULL) == 0);
	REQUIRE_ERROR(syscall(SYS_getpgid, 0), ENOSYS);
	return unused;
}

static void
try_in_thread(void)
{
	pthread_t thread;

	install_monitored();
	REQUIRE(pthread_create(&thread, NULL, call_without_signals, NULL) == 0);
	REQUIRE(pthread_join(thread, NULL) == 0);
}

static void
thread_without_signals_survives(void)
{
	char text[64];

	if (!run_child(try_in_thread))
		return;
	snprintf(text, sizeof(text), "system call %d (0,", SYS_getpgid);
	CU_ASSERT_EQUAL(count_logged(text), 1);
	CU_ASSERT_EQUAL(count_logged("\n"), 1);
}

static void
try_many_calls(void)
{
	install_monitored();
	for (int i = 0; i < 1000; i++)
		REQUIRE_ERROR(syscall(NO_SUCH_CALL + i / 10), ENOSYS);
}

static void
log_is_not_flooded(void)
{
	if (!run_child(try_many_calls))
		return;
	CU_ASSERT_EQUAL(count_logged("system call 1000 "), 1);
	CU_ASSERT_EQUAL(count_logged("\n"), MONITOR_CALLS_MAX);
	CU_ASSERT_EQUAL(count_logged("further calls are not logged"), 1);
}

static void
only_first_report_counts(void)
{
	struct child_status message = { .request = CHILD_REQUEST_MONITOR };

	monitor_init(&monitor);
	CU_ASSERT(monitor_accept(&monitor, &message, -1));
	message.confinement.filter = CHILD_FILTER_ALLOW_LIST;
	CU_ASSERT_FALSE(monitor_accept(&monitor, &message, STDIN_FILENO));
	CU_ASSERT_EQUAL(monitor.listener, -1);
	CU_ASSERT_EQUAL(monitor.confinement.filter, CHILD_FILTER_NONE);
}

static void
try_deny_list(void)
{
	REQUIRE(seccomp_install_deny_list() == 0);
	REQUIRE_ERROR(run_program(), EPERM);
	REQUIRE_ERROR(ptrace(PTRACE_TRACEME, 0, NULL, NULL), EPERM);
	REQUIRE(syscall(SYS_getpgid, 0) != -1);
}

static void
deny_list_permits_the_rest(void)
{
	(void)run_child(try_deny_list);
}

static const struct suite_test tests[] = {
	{ "unlisted calls fail with ENOSYS", unlisted_calls_fail },
	{ "the arguments of some calls are restricted",
	    arguments_are_restricted },
	{ "a thread that blocks signals survives, and its call is logged",
	    thread_without_signals_survives },
	{ "repeated calls do not flood the log", log_is_not_flooded },
	{ "only a router's first report counts", only_first_report_counts },
	{ "the deny list stops programs and tracing, and permits the rest",
	    deny_list_permits_the_rest },
};

SUITE_MAIN("router-seccomp", tests)
