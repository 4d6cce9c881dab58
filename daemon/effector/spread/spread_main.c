/*
 * drover-spread RUNTIME STATE CONFIGURATION|- [BACKEND]
 *
 * Supervises a model that is spread over several nodes; see drover-spread(7).
 * The effector starts it like a backend, and it outlives droverd.  With
 * BACKEND it is the head of a group: it starts llama-server once every member
 * responds, and stops it when one is lost.  Without BACKEND it keeps a
 * member's RPC server running; see spread_worker.h.  It keeps the effector's
 * user, but children that read from the network run as another user.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/spread/spread_tunnel.h"
#include "effector/spread/spread_worker.h"
#include "effector/spread_status.h"
#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "process/child_configuration.h"
#include "process/command_line.h"
#include "process/log.h"
#include "replica/worker_row.h"

#define PAUSE_FIRST_MS		1000
/*
 * After the loss of a member, wait longer than a notification's default delay,
 * so that the fault is reported.  A plan can restart the group sooner.  A
 * longer pause would outlast what groups.c allows after a node's return.
 */
#define PAUSE_LOST_MS		20000
/* Maximum backoff when waiting for a member or restarting an RPC server. */
#define PAUSE_WAITING_MS	5000
/* A run of this length resets the backoff. */
#define STABLE_MS		60000
#define HELP_MS			60000
#define HELP_BYTES		((size_t)256 << 10)
#define MORE_WORDS_MAX		4

struct keeper {
	const char	*runtime, *state, *configuration;
	const char	*name;		/* backend name */
	char		 node[64];
	/* Last command that was verified to support RPC. */
	char		 command[1024];
	char		 directory[PLACE_BYTES];
	struct runner	 runner;
	/* Descriptor that receives SIGTERM and SIGCHLD. */
	int		 signals;
	bool		 ends;
	bool		 has_started;	/* llama-server has been started */
	/* The configuration while an RPC server runs. */
	const struct config *config;
	int64_t		 pause_ms;
	char		 status[SPREAD_STATUS_BYTES];
};

/* Wait for input on fd, which may be -1, or for a signal or the timeout. */
static void
await(struct keeper *keeper, int fd, int64_t wait_ms)
{
	struct pollfd slots[] = { { .fd = keeper->signals, .events = POLLIN },
		{ .fd = fd, .events = POLLIN } };
	struct signalfd_siginfo signal;

	(void)poll(slots, 2, (int)wait_ms);
	while (read(keeper->signals, &signal, sizeof(signal)) > 0)
		keeper->ends |= signal.ssi_signo == SIGTERM;
}

/* Back off exponentially, starting over if the last run lasted long enough. */
static void
pause_after(struct keeper *keeper, int64_t begun_ms, int64_t shortest_ms,
    int64_t longest_ms)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC), end_ms;

	keeper->pause_ms *= 2;
	if (keeper->pause_ms < shortest_ms ||
	    now_ms - begun_ms > STABLE_MS)
		keeper->pause_ms = shortest_ms;
	if (keeper->pause_ms > longest_ms)
		keeper->pause_ms = longest_ms;
	for (end_ms = now_ms + keeper->pause_ms; !keeper->ends &&
	    now_ms < end_ms; now_ms = clock_ms(CLOCK_MONOTONIC))
		await(keeper, -1, end_ms - now_ms);
}

static void
set_detail(const struct keeper *keeper, const char *suffix, const char *text)
{
	char name[NAME_MAX];

	str_setf(name, sizeof(name), "%s%s", keeper->name, suffix);
	(void)spread_status_write(keeper->runtime, name, text);
}

static void
set_status(struct keeper *keeper, const char *prefix, const char *text)
{
	char status[SPREAD_STATUS_BYTES];

	/* A failure without a member is the head's own. */
	if (prefix[0] == '\0')
		set_detail(keeper, SPREAD_LOST,
		    text[0] != '\0' ? SPREAD_HEAD_FAILED : "");
	str_fmt(status, sizeof(status), "%s%s", prefix, text);
	if (text[0] != '\0' && strcmp(status, keeper->status) != 0)
		log_warnx("%s%s", prefix, text);
	memcpy(keeper->status, status, sizeof(status));
	(void)spread_status_write(keeper->runtime, keeper->name, status);
}

static int
become_runner(const void *runner)
{
	return runner_become(runner);
}

/*
 * Run the command with extra arguments.  Its stdout is redirected to "output"
 * unless that is SPAWN_INHERIT.  Returns -1 on failure.
 */
static pid_t
spawn(const struct keeper *keeper, const char *command,
    const char *const *more, int output)
{
	char *words[COMMAND_WORDS_MAX + 1 + MORE_WORDS_MAX];
	const struct spawn_options options = { .argv = words,
		.unblock_signals = true, .default_sigpipe = true,
		.dies_with_parent = true, .prepare = become_runner,
		.context = &keeper->runner };
	int count = command_split(command, words);
	pid_t pid;

	if (count < 0) {
		log_warnx("cannot parse the backend's command");
		return -1;
	}
	do
		words[count++] = (char *)*more;
	while (*more++ != NULL);
	pid = spawn_program(&options, SPAWN_INHERIT, output, SPAWN_INHERIT);
	if (pid < 0)
		log_warnx("cannot run %s: %s", words[0], strerror(-pid));
	free(words[0]);
	return pid < 0 ? -1 : pid;
}

static void
end_child(pid_t pid)
{
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		(void)waitpid(pid, NULL, 0);
}

/* llama-server lists --rpc in its --help only if built with RPC support. */
static bool
has_rpc(struct keeper *keeper, const char *command)
{
	static char help[HELP_BYTES];
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + HELP_MS, left_ms;
	size_t length = 0;
	ssize_t got = -1;
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		fatal(1, "socketpair: %s", strerror(errno));
	pid = spawn(keeper, command, (const char *[]){ "--help", NULL },
	    ends[1]);
	close(ends[1]);
	while (got != 0 && !keeper->ends && length < sizeof(help) - 1 &&
	    (left_ms = end_ms - clock_ms(CLOCK_MONOTONIC)) > 0) {
		await(keeper, ends[0], left_ms);
		got = recv(ends[0], help + length, sizeof(help) - 1 - length,
		    MSG_DONTWAIT);
		length += got > 0 ? (size_t)got : 0;
	}
	help[length] = '\0';
	close(ends[0]);
	end_child(pid);
	if (keeper->ends || strstr(help, "--rpc") != NULL)
		return true;
	set_status(keeper, "", length == 0 ?
	    "its command does not run, or does not "
	    "answer --help as llama-server does" : "this llama-server has no "
	    "RPC backend: build llama.cpp with -DGGML_RPC=ON");
	return false;
}

/* Start the tunnel process, and return the socket for its reports. */
static int
start_tunnel(const struct keeper *keeper, const char *members, pid_t *pid)
{
	struct tunnel_options options = { .runtime = keeper->runtime,
		.state = keeper->state, .node = keeper->node,
		.backend = keeper->name, .members = members,
		.runner = &keeper->runner, .restarts = !keeper->has_started };
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0 ||
	    (*pid = fork()) == -1)
		fatal(1, "cannot start the tunnel: %s", strerror(errno));
	if (*pid == 0) {
		options.report = ends[1];
		spawn_close_range(3, (unsigned int)ends[1] - 1);
		tunnel_run(&options);
	}
	close(ends[1]);
	return ends[0];
}

/* Receive a report from the tunnel.  Returns false if none is pending. */
static bool
receive_report(int tunnel, struct tunnel_report *report)
{
	ssize_t got = recv(tunnel, report, sizeof(*report), MSG_DONTWAIT);

	if (got == -1 && errno == EAGAIN)
		return false;
	if (got != sizeof(*report))
		*report = (struct tunnel_report){ .what = TUNNEL_LOST,
			.text = "its members: the tunnel has exited" };
	report->text[sizeof(report->text) - 1] = '\0';
	report->failure[sizeof(report->failure) - 1] = '\0';
	return true;
}

/*
 * Run the group once.  Returns true if it should be retried.  If llama-server
 * exits by itself, that is an ordinary fault to be handled by a plan.
 */
static bool
run_group(struct keeper *keeper, const struct config_backend_entry *backend,
    bool *started)
{
	struct tunnel_report report = { .what = TUNNEL_READY };
	pid_t tunnel, server = 0;
	int reports = start_tunnel(keeper, backend->spread, &tunnel);
	bool ended = false;

	while (report.what == TUNNEL_READY && !ended &&
	    !(keeper->ends && server == 0)) {
		await(keeper, reports, -1);
		if (keeper->ends && server > 0)
			(void)kill(server, SIGTERM);
		/*
		 * Check for the server's exit before reading the tunnel, so
		 * that the tunnel's report of the cause is not missed.
		 */
		ended = server > 0 && waitpid(server, NULL, WNOHANG) == server;
		if (!receive_report(reports, &report) ||
		    report.what != TUNNEL_READY)
			continue;
		set_detail(keeper, SPREAD_AWAITED, report.failure);
		if (server != 0 || keeper->ends)
			continue;
		set_status(keeper, "", "");
		log_info("connected to all members: %s", backend->spread);
		server = spawn(keeper, backend->command,
		    (const char *[]){ "--rpc", report.text, NULL },
		    SPAWN_INHERIT);
		ended = server == -1;
	}
	set_detail(keeper, SPREAD_AWAITED, "");
	/* Stopping the server can interrupt the connection to any member. */
	if (!keeper->ends)
		set_detail(keeper, SPREAD_LOST, report.what == TUNNEL_LOST ?
		    report.failure : SPREAD_HEAD_FAILED);
	if (report.what != TUNNEL_READY)
		set_status(keeper, report.what == TUNNEL_LOST ? "waits for " :
		    "", report.text);
	end_child(ended ? 0 : server);
	end_child(tunnel);
	close(reports);
	*started = server != 0;
	keeper->has_started |= *started;
	return report.what == TUNNEL_LOST;
}

static void
find_runner(struct keeper *keeper, const struct config_backend_entry *backend)
{
	const struct step_context asked = { .directory = keeper->directory,
		.state_directory = keeper->state };
	int error;

	identity_free(&keeper->runner.identity);
	error = runner_find(&keeper->runner, &asked, backend);
	if (error != 0)
		fatal(1, "cannot switch to user %s: %s", backend->user,
		    strerror(-error));
	/* The server must own the log in order to open /dev/stderr. */
	if (keeper->runner.changes && fchown(STDERR_FILENO,
	    keeper->runner.identity.uid, keeper->runner.identity.gid) != 0)
		log_warn("cannot change the owner of the log");
}

/* Like run_group(), with the current configuration. */
static bool
try_group(struct keeper *keeper, const struct config *config, bool *started)
{
	const struct config_backend_entry *backend = config->backends;
	const struct config_backend_entry *end = backend +
	    config->backend_count;

	while (backend < end && strcmp(backend->name, keeper->name) != 0)
		backend++;
	if (backend == end || backend->spread[0] == '\0') {
		set_status(keeper, "", "");
		return false;
	}
	config_node_name(config, keeper->node);
	find_runner(keeper, backend);
	if (strcmp(keeper->command, backend->command) != 0 &&
	    !has_rpc(keeper, backend->command))
		return false;
	str_set(keeper->command, sizeof(keeper->command), backend->command);
	return !keeper->ends && run_group(keeper, backend, started);
}

static void
keep_group(struct keeper *keeper)
{
	struct config *config;
	bool goes_on = true, started;
	int64_t begun_ms;

	while (goes_on && !keeper->ends) {
		begun_ms = clock_ms(CLOCK_MONOTONIC);
		started = false;
		if (child_configuration(&config, keeper->configuration) == 0) {
			goes_on = try_group(keeper, config, &started);
			config_free(config);
		}
		if (goes_on)
			pause_after(keeper, begun_ms, started ?
			    PAUSE_LOST_MS : PAUSE_FIRST_MS, started ?
			    PAUSE_LOST_MS : PAUSE_WAITING_MS);
	}
	if (keeper->ends)
		set_status(keeper, "", "");
}

static pid_t
spawn_rpc_server(void *context)
{
	const struct keeper *keeper = context;
	char port[24];

	str_setf(port, sizeof(port), "%" PRIu64,
	    (uint64_t)keeper->config->rpc.port);
	return spawn(keeper, keeper->config->rpc.command, (const char *[]){
	    "--host", "127.0.0.1", "--port", port, NULL }, SPAWN_INHERIT);
}

/*
 * Run the RPC server once, from a child that leaves this network namespace.
 * Returns true if the head has asked for a restart.
 */
static bool
run_member(struct keeper *keeper, const struct config *config)
{
	const struct config_backend_entry server = { .name = GROUP_WORKER,
		.user = config->rpc.user };
	const struct worker_options options = { .runtime = keeper->runtime,
		.port = (uint16_t)config->rpc.port, .signals = keeper->signals,
		.spawn = spawn_rpc_server, .context = keeper };
	int status = -1;
	pid_t pid;

	keeper->config = config;
	find_runner(keeper, &server);
	pid = fork();
	if (pid == 0)
		worker_run(&options);
	while (pid > 0 && waitpid(pid, &status, WNOHANG) == 0) {
		await(keeper, -1, -1);
		if (keeper->ends)
			(void)kill(pid, SIGTERM);
	}
	return status == 0;
}

static void
keep_member(struct keeper *keeper)
{
	struct config *config;
	bool goes_on = true, restarts;
	int64_t begun_ms;

	while (goes_on && !keeper->ends) {
		begun_ms = clock_ms(CLOCK_MONOTONIC);
		restarts = false;
		/* The file may be invalid because it is being edited. */
		if (child_configuration(&config, keeper->configuration) == 0) {
			goes_on = config->rpc.command[0] != '\0';
			restarts = goes_on && run_member(keeper, config);
			config_free(config);
		}
		/* A plan that restarts the group must not have to wait long. */
		if (goes_on && !restarts)
			pause_after(keeper, begun_ms, PAUSE_FIRST_MS,
			    PAUSE_WAITING_MS);
	}
}

int
main(int argc, char **argv)
{
	static struct keeper keeper;
	sigset_t signals;

	log_init("spread", LOG_LEVEL_INFO);
	if (argc != 4 && argc != 5)
		fatal(CHILD_EXIT_USAGE, "usage: drover-spread runtime state "
		    "configuration [backend]");
	keeper = (struct keeper){ .runtime = argv[1], .state = argv[2],
		.configuration = strcmp(argv[3], "-") == 0 ? NULL : argv[3],
		.name = argv[4] };
	(void)signal(SIGPIPE, SIG_IGN);
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGCHLD);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	keeper.signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
	if (keeper.signals == -1 ||
	    place_open(keeper.state, "effector", keeper.directory) != 0)
		fatal(1, "cannot initialize in %s", keeper.state);
	if (keeper.name == NULL)
		keep_member(&keeper);
	else
		keep_group(&keeper);
	identity_free(&keeper.runner.identity);
	return keeper.ends ? 0 : 1;
}
