#include "effector/spread/spread_worker.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "collect/socket_diag.h"
#include "effector/server/supervised.h"
#include "effector/socket.h"
#include "effector/spread_status.h"
#include "lib/clock.h"
#include "lib/descriptor.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/dial.h"
#include "process/log.h"

#define PROBE_MS	1000
#define PROBE_START_MS	100
/* A shorter stop may be caused by a debugger. */
#define STOPPED_MS	5000
#define STALLED_MS	8000
/* The RPC server keeps a model in memory until its connection is closed. */
#define RESUME_MS	30000
#define ALL_STATES	(~0U)

struct rpc_run {
	const struct worker_options *options;
	struct socket_diag	 sockets;
	struct family		 family;
	pid_t			 pid;
	bool			 listens, has_unread, is_stopped, was_used;
	/* The connection to the RPC server, and its counts when it was new. */
	int			 session;
	struct spread_counts	 base;
	/* The router that has borrowed it, and the router that asks for it. */
	int			 lease, asker;
	struct spread_request	 request;
	int64_t			 probed_ms, returned_ms;
	/* The server's CPU time, and when it last ran or had nothing to do. */
	int64_t			 cpu_ns, ran_ms;
	char			 status[SPREAD_STATUS_BYTES];
};

static void
set_status(struct rpc_run *worker, const char *text)
{
	if (strcmp(text, worker->status) == 0)
		return;
	log_info("%s", text[0] != '\0' ? text : "the RPC server is ready");
	str_clip(worker->status, sizeof(worker->status), text);
	(void)spread_status_write(worker->options->runtime, SPREAD_WORKER,
	    text);
}

/* The command may be a script that runs the server as its child. */
static void
find_family(struct rpc_run *worker)
{
	struct family *family = &worker->family;

	family_of(family, worker->pid);
	if (family->count < FAMILY_MAX && supervised_of_pid(
	    &family->members[family->count], worker->pid) == 0)
		family->count++;
}

static void __attribute__((noreturn))
exit_with(struct rpc_run *worker, int status, const char *text)
{
	set_status(worker, text);
	if (worker->pid > 0)
		find_family(worker);
	(void)family_end(&worker->family);
	_exit(status);
}

static void
close_socket(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

static bool
write_map(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool done = fd != -1 && write(fd, text, strlen(text)) > 0;

	close_socket(&fd);
	return done;
}

/* Without root, a network namespace needs a user namespace. */
static bool
enter_user_namespace(void)
{
	char user[32], group[32];

	str_setf(user, sizeof(user), "%u %u 1", geteuid(), geteuid());
	str_setf(group, sizeof(group), "%u %u 1", getegid(), getegid());
	return unshare(CLONE_NEWUSER) == 0 &&
	    write_map("/proc/self/setgroups", "deny") &&
	    write_map("/proc/self/uid_map", user) &&
	    write_map("/proc/self/gid_map", group);
}

static bool
isolate(struct rpc_run *worker)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	bool done;
	int fd;

	if ((geteuid() != 0 && !enter_user_namespace()) ||
	    unshare(CLONE_NEWNET) != 0)
		return false;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	done = fd != -1 && ioctl(fd, SIOCSIFFLAGS, &loopback) == 0;
	close_socket(&fd);
	return done && socket_diag_open(&worker->sockets) == 0;
}

static void
end_session(struct rpc_run *worker)
{
	if (worker->session != -1) {
		worker->was_used |= worker->base.sent !=
		    spread_count_bytes(worker->session).sent;
		/* A router may hold a duplicate of the descriptor. */
		(void)shutdown(worker->session, SHUT_RDWR);
	}
	close_socket(&worker->session);
	close_socket(&worker->lease);
}

static void
begin_session(struct rpc_run *worker)
{
	const struct sockaddr_in server = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
		.sin_port = htons(worker->options->port) };
	struct sockaddr_storage address = { 0 };
	int fd;

	memcpy(&address, &server, sizeof(server));
	fd = dial_any(&address, 1, PROBE_MS);
	if (fd < 0)
		return;
	worker->session = fd;
	worker->base = spread_count_bytes(fd);
}

static void
check_exit(struct rpc_run *worker)
{
	char text[SPREAD_STATUS_BYTES];
	int status;

	if (waitpid(worker->pid, &status, WNOHANG) != worker->pid)
		return;
	worker->pid = 0;
	str_fmt(text, sizeof(text), "the RPC server %s %d",
	    WIFSIGNALED(status) ? "was killed by signal" : "exited with status",
	    WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	exit_with(worker, 1, text);
}

/* A gap in the stream would corrupt tensors, so the counts must be exact. */
static bool
can_resume(struct rpc_run *worker)
{
	struct pollfd session = { .fd = worker->session, .events = POLLRDHUP };
	struct pollfd signals = { .fd = worker->options->signals,
		.events = POLLIN };
	struct spread_counts counts;

	if (worker->session == -1)
		return false;
	if (poll(&session, 1, 0) != 0) {
		/* A dying process closes its sockets before it is reaped. */
		(void)poll(&signals, 1, PROBE_MS);
		check_exit(worker);
		return false;
	}
	counts = spread_count_bytes(worker->session);
	return counts.sent - worker->base.sent == worker->request.sent &&
	    counts.received - worker->base.received == worker->request.received;
}

/* The request waits while the server starts or another router is finishing. */
static void
serve_request(struct rpc_run *worker)
{
	bool resumes = worker->request.action == SPREAD_RESUME;

	if (worker->asker == -1 || !worker->listens ||
	    (resumes && worker->lease != -1))
		return;
	if (!resumes || !can_resume(worker))
		end_session(worker);
	if (worker->request.action == SPREAD_RESTART &&
	    (worker->was_used || worker->status[0] != '\0'))
		exit_with(worker, 0, SPREAD_RESTARTING);
	if (!resumes && !worker->is_stopped)
		begin_session(worker);
	if (worker->session != -1 &&
	    descriptor_send(worker->asker, "", 1, worker->session)) {
		worker->lease = worker->asker;
		worker->asker = -1;
	}
	close_socket(&worker->asker);
}

/* The core connects without a request, to see that this process runs. */
static void
accept_request(struct rpc_run *worker, int listener)
{
	struct pollfd client = { .events = POLLIN,
		.fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC) };
	struct spread_request request;

	if (client.fd != -1 && poll(&client, 1, PROBE_MS) == 1 &&
	    read(client.fd, &request, sizeof(request)) == sizeof(request)) {
		close_socket(&worker->asker);
		worker->asker = client.fd;
		worker->request = request;
	} else
		close_socket(&client.fd);
}

static void
see_socket(void *context, const struct socket_seen *seen)
{
	struct rpc_run *worker = context;

	/* A listener has no remote port. */
	if (seen->remote.port != 0) {
		worker->has_unread |= seen->unread > 0;
	} else if (!worker->listens) {
		worker->listens = true;
		find_family(worker);
	}
}

/*
 * The server accepts one client at a time, so it cannot be sent a test request.
 * Check its processes and its socket instead.  Only a stop is proof enough to
 * end the session, because an idle process may be waiting for its GPU.
 */
static void
probe(struct rpc_run *worker, int64_t now_ms)
{
	bool stopped = false;
	int64_t cpu_ns = 0;

	worker->probed_ms = now_ms;
	worker->has_unread = false;
	(void)socket_diag_dump(&worker->sockets, ALL_STATES, SOCKET_DIAG_LOCAL,
	    &worker->options->port, 1, see_socket, worker);
	if (!worker->listens)
		return;
	for (size_t i = 0; i < worker->family.count; i++) {
		stopped |= supervised_is_stopped(&worker->family.members[i]);
		cpu_ns += clock_cpu_ns(worker->family.members[i].pid);
	}
	if (cpu_ns != worker->cpu_ns || !(stopped || worker->has_unread))
		worker->ran_ms = now_ms;
	worker->cpu_ns = cpu_ns;
	worker->is_stopped = stopped && now_ms - worker->ran_ms >= STOPPED_MS;
	set_status(worker, worker->is_stopped ?
	    "the RPC server is stopped (by SIGSTOP or a debugger)" :
	    now_ms - worker->ran_ms >= STALLED_MS ?
	    "the RPC server is idle although it has a request" : "");
	if (worker->is_stopped || (worker->lease == -1 &&
	    now_ms - worker->returned_ms > RESUME_MS))
		end_session(worker);
}

static void
serve(struct rpc_run *worker, int listener)
{
	struct pollfd slots[] = { { .fd = listener, .events = POLLIN },
		{ .fd = worker->lease, .events = POLLIN },
		{ .fd = worker->options->signals, .events = POLLIN } };
	int interval_ms = worker->listens ? PROBE_MS : PROBE_START_MS;
	struct signalfd_siginfo signal;
	int64_t now_ms;

	(void)poll(slots, ARRAY_SIZE(slots), interval_ms);
	now_ms = clock_ms(CLOCK_MONOTONIC);
	while (read(worker->options->signals, &signal, sizeof(signal)) > 0)
		if (signal.ssi_signo == SIGTERM)
			exit_with(worker, 1, SPREAD_ABSENT);
	check_exit(worker);
	if (slots[1].revents != 0) {
		close_socket(&worker->lease);
		worker->returned_ms = now_ms;
	}
	if (slots[0].revents != 0)
		accept_request(worker, listener);
	if (now_ms - worker->probed_ms >= interval_ms / 2)
		probe(worker, now_ms);
	serve_request(worker);
}

void
worker_run(const struct worker_options *options)
{
	static struct rpc_run worker;
	static struct effector_socket socket = { .shared = true };
	static uv_loop_t loop;
	char text[SPREAD_STATUS_BYTES];
	uv_os_fd_t listener;

	worker.options = options;
	worker.session = worker.lease = worker.asker = -1;
	set_status(&worker, SPREAD_STARTING);
	if (uv_loop_init(&loop) != 0 || socket_open(&socket, &loop,
	    options->runtime, SPREAD_SOCKET, NULL, NULL) != 0 ||
	    uv_fileno((uv_handle_t *)&socket.server, &listener) != 0)
		exit_with(&worker, 1, "cannot create " SPREAD_SOCKET);
	if (!isolate(&worker)) {
		str_fmt(text, sizeof(text), "cannot create a network namespace "
		    "for the RPC server: %s", strerror(errno));
		exit_with(&worker, 1, text);
	}
	/* Set this last, because a change of credentials clears it. */
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	worker.pid = options->spawn(options->context);
	if (worker.pid == -1)
		exit_with(&worker, 1, "cannot run rpc.command; see its log");
	for (;;)
		serve(&worker, listener);
}
