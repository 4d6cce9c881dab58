/*
 * Test how drover-spread supervises a group and an RPC server.  Its children
 * and its clock are simulated, and only its signals to itself are real.
 */
#define main spread_main
int	spread_main(int argc, char **argv);
#include "effector/spread/spread_main.c"	/* NOLINT: a whole program */
#undef main

#include "tests/unit/effector/actions/trace.h"

enum { HELP_PID = 40, TUNNEL_PID = 50, SERVER_PID = 60, FIRST_END = 1000 };

static struct scene {
	/* The remaining letters for poll() and child_configuration(). */
	const char		*events, *configurations;
	int64_t			 now_ms;
	/* The next input, whose length is negative if there is none. */
	const void		*input;
	ssize_t			 input_bytes;
	struct tunnel_report	 report;
	bool			 has_exited, floods;
	int			 status;	/* of a worker's child */
	int			 signals, open_ends, open_configs, identities;
	char			 pauses[128], failures[256], awaited[256];
} scene;
static bool is_child, changes_user;

static void
set_input(const void *input, size_t bytes)
{
	scene.input = input;
	scene.input_bytes = (ssize_t)bytes;
}

static void
set_report(struct tunnel_report report)
{
	scene.report = report;
	set_input(&scene.report, sizeof(report));
}

/*
 * The help has the option (H, or A and B in two parts), lacks it (h), never
 * ends (F) or ends (e).  The tunnel reports that it is ready (R), has lost a
 * member (L) or is unused (U).  The server exits (x), or SIGTERM arrives (T).
 * A worker's child exits for a restart (z).
 * The timeout (.), a minute (m) or one millisecond (1) passes.
 */
static void
play_event(char letter, struct pollfd *signals, int wait_ms);

MOCK(int, poll, struct pollfd *slots, nfds_t count, int wait_ms)
{
	CHECK(2, count);
	if (slots[1].fd == -1 && wait_ms != -1)
		str_add(scene.pauses, sizeof(scene.pauses), " %d", wait_ms);
	/* "+" joins events that happen at the same time. */
	do {
		if (*scene.events == '\0') {
			trace_note("still waiting");
			trace_leave();
		}
		play_event(*scene.events++, slots, wait_ms);
	} while (*scene.events == '+' && *++scene.events != '\0');
	return 1;
}

static void
play_event(char letter, struct pollfd *signals, int wait_ms)
{
	static const char *const helps[128] = { ['H'] = "-m --rpc -t",
		['A'] = "-m --r", ['B'] = "pc", ['h'] = "-m -t", ['e'] = "" };

	if (helps[(int)letter] != NULL)
		set_input(helps[(int)letter], strlen(helps[(int)letter]));
	else if (letter == 'R')
		set_report((struct tunnel_report){ TUNNEL_READY, "ports", "" });
	else if (letter == 'W')
		set_report((struct tunnel_report){ TUNNEL_READY, "", "n2" });
	else if (letter == 'L')
		set_report((struct tunnel_report){ TUNNEL_LOST, "n2: lost",
		    "n2:lost" });
	else if (letter == 'U')
		set_report((struct tunnel_report){ TUNNEL_UNUSED, "n2: idle",
		    "" });
	else if (letter == 'F')
		scene.floods = true;
	else if (letter == 'x' || letter == 'z' || letter == 'T') {
		scene.has_exited |= letter != 'T';
		scene.status = letter == 'z' ? 0 : 256;
		CHECK(0, raise(letter != 'T' ? SIGCHLD : SIGTERM));
		CHECK(1, __real_poll(signals, 1, 0));
	} else
		scene.now_ms += letter == '.' ? wait_ms :
		    letter == 'm' ? 60000 : 1;
}

MOCK(int, clock_gettime, UNUSED clockid_t clock, struct timespec *time)
{
	*time = (struct timespec){ scene.now_ms / 1000,
		scene.now_ms % 1000 * 1000000 };
	return 0;
}

MOCK(ssize_t, recv, int fd, void *bytes, size_t size, UNUSED int flags)
{
	ssize_t length = scene.input_bytes;

	CHECK(FIRST_END, fd);
	if (scene.floods) {
		CHECK(HELP_BYTES - 1, size);
		memset(bytes, 'a', size);
		return (ssize_t)size;
	}
	if (length > 0)
		memcpy(bytes, scene.input, (size_t)length);
	scene.input_bytes = -1;
	errno = EAGAIN;
	return length;
}

MOCK(int, socketpair, UNUSED int domain, UNUSED int type, UNUSED int protocol,
    int ends[2])
{
	if (trace_error("socketpair") != 0)
		return -1;
	ends[0] = FIRST_END;
	ends[1] = FIRST_END + 1;
	scene.open_ends += 2;
	return 0;
}

MOCK(int, close, int fd)
{
	if (fd < FIRST_END)
		return __real_close(fd);
	scene.open_ends--;
	return 0;
}

MOCK(int, signalfd, int fd, const sigset_t *mask, int flags)
{
	if (trace_error("signalfd") != 0)
		return -1;
	return scene.signals = __real_signalfd(fd, mask, flags);
}

MOCK(pid_t, fork, void)
{
	trace_note("fork");
	scene.has_exited = false;
	return trace_error("fork") != 0 ? -1 : is_child ? 0 : TUNNEL_PID;
}

MOCK(pid_t, spawn_program, const struct spawn_options *options, UNUSED int in,
    int out, UNUSED int error)
{
	trace_words(options->argv);
	CU_ASSERT(options->dies_with_parent && options->unblock_signals &&
	    options->prepare == become_runner);
	scene.has_exited = false;
	if (out == FIRST_END + 1)
		return trace_error("help") != 0 ? -ENOENT : HELP_PID;
	return trace_error("server") != 0 ? -ENOENT : SERVER_PID;
}

MOCK(void, spawn_close_range, unsigned int first, unsigned int last)
{
	trace_note("close %u to %u", first, last);
}

MOCK(int, kill, pid_t pid, int number)
{
	trace_note("%s %d", number == SIGKILL ? "kill" : "term", pid);
	return 0;
}

MOCK(pid_t, waitpid, pid_t pid, int *status, int flags)
{
	if (flags == 0)
		trace_note("wait %d", pid);
	else if (status != NULL)
		*status = scene.status;
	else
		CHECK(SERVER_PID, pid);
	return flags == 0 || scene.has_exited ? pid : 0;
}

MOCK(int, fchown, int fd, uid_t user, gid_t group)
{
	trace_note("chown %d %u %u", fd, user, group);
	return trace_error("fchown");
}

/*
 * The backend is a group (g), a group with another command (o), not a group (n)
 * or missing (0).  There is an RPC server (r), one with a malformed command
 * (q), or an error (!).  The last letter repeats.
 */
MOCK(int, child_configuration, struct config **config, const char *path)
{
	static struct config_backend_entry backends[2];
	static struct config loaded;
	char letter = *scene.configurations;

	CU_ASSERT_PTR_NULL(path);
	scene.configurations += scene.configurations[1] != '\0';
	if (letter == '!')
		return -EINVAL;
	backends[0] = *owner_make_backend("small", "");
	backends[1] = (struct config_backend_entry){ .name = "big",
		.user = "ann", .spread = letter == 'n' ? "" : "n2",
		.command = letter == 'o' ? "other" : "llama -m a" };
	loaded = (struct config){ .backends = backends,
		.backend_count = letter == '0' ? 1 : 2, .rpc.port = 9,
		.rpc.user = "bob", .rpc.command = letter == 'r' ? "rpc -c" :
		letter == 'q' ? "'rpc" : "" };
	*config = &loaded;
	scene.open_configs++;
	return 0;
}

MOCK(void, config_free, UNUSED struct config *config)
{
	scene.open_configs--;
}

MOCK(void, config_node_name, UNUSED const struct config *config, char name[64])
{
	str_set(name, 64, "n1");
}

MOCK(int, place_open, UNUSED const char *state, UNUSED const char *name,
    UNUSED char path[PLACE_BYTES])
{
	return trace_error("place_open");
}

MOCK(int, runner_find, struct runner *runner,
    UNUSED const struct step_context *asked,
    UNUSED const struct config_backend_entry *backend)
{
	CHECK(0, scene.identities++);
	*runner = (struct runner){ .changes = changes_user, .identity.uid = 7,
		.identity.gid = 8 };
	return trace_error("runner_find");
}

MOCK(void, identity_free, UNUSED struct process_identity *identity)
{
	scene.identities = 0;
}

MOCK(int, spread_status_write, const char *runtime, const char *backend,
    const char *text)
{
	CHECK_TEXT("run", runtime);
	if (strcmp(backend, "big" SPREAD_LOST) == 0) {
		str_add(scene.failures, sizeof(scene.failures), "<%s>", text);
		return 0;
	}
	if (strcmp(backend, "big" SPREAD_AWAITED) == 0) {
		str_add(scene.awaited, sizeof(scene.awaited), "<%s>", text);
		return 0;
	}
	CHECK_TEXT("big", backend);
	trace_note("status %s", text);
	return 0;
}

void
tunnel_run(const struct tunnel_options *options)
{
	trace_note("tunnel %s %s %s/%s %s %d %d", options->runtime,
	    options->state, options->node, options->backend, options->members,
	    options->report, options->restarts);
	trace_leave();
}

void
worker_run(const struct worker_options *options)
{
	trace_note("worker %s %u", options->runtime, options->port);
	trace_note("pid %d", options->spawn(options->context));
	trace_leave();
}

static void
call_main(int argc)
{
	char *argv[] = { "drover-spread", "run", "state", "-",
		argc == 5 ? "big" : NULL, NULL };

	trace_note("exit %d", spread_main(argc, argv));
	CHECK(0, scene.open_ends);
	CHECK(0, scene.open_configs);
	CHECK(0, scene.identities);
	CU_ASSERT(signal(SIGPIPE, SIG_DFL) == SIG_IGN);
}

/* Run the program, and return its trace. */
static const char *
run(int argc, const char *failing, const char *configurations,
    const char *events)
{
	sigset_t none;

	scene = (struct scene){ .events = events, .now_ms = 100000,
		.configurations = configurations, .input_bytes = -1,
		.signals = -1 };
	trace_failing = failing;
	CATCH(call_main(argc));
	CHECK_TEXT("", scene.events);
	if (scene.signals != -1)
		close(scene.signals);
	sigemptyset(&none);
	CHECK(0, sigprocmask(SIG_SETMASK, &none, NULL));
	return trace_take();
}

#define GROUP(...)	run(5, __VA_ARGS__)
#define MEMBER(...)	run(4, __VA_ARGS__)

#define END(pid)	"<kill " #pid "><wait " #pid ">"
#define STATUS(text)	"<warn " text "><status " text ">"
#define CLEAR		"<status >"
#define ASKS		"<run llama -m a --help>"
#define HELP		ASKS END(40)
#define SERVES		"<fork>" CLEAR "<info connected to all members: n2>" \
			"<run llama -m a --rpc ports>"
#define LOST		STATUS("waits for n2: lost")
#define STOPS		CLEAR "<exit 0>"
#define NO_HELP		STATUS("its command does not run, or does not answer " \
			"--help as llama-server does") "<exit 1>"
#define NO_RPC		STATUS("this llama-server has no RPC backend: build " \
			"llama.cpp with -DGGML_RPC=ON") "<exit 1>"
#define CANNOT_RUN(name) "<warn cannot run " name ": No such file or directory>"

static void
command_must_support_rpc(void)
{
	CHECK_TEXT(HELP "<fork>" END(50) STOPS, GROUP("", "g", "A1BeT"));
	CHECK_TEXT(HELP NO_RPC, GROUP("", "g", "he"));
	CHECK_TEXT(HELP NO_RPC, GROUP("", "g", "F"));
	CHECK_TEXT(HELP NO_HELP, GROUP("", "g", "e"));
	CHECK_TEXT(HELP NO_HELP, GROUP("", "g", "m"));
	CHECK_TEXT(ASKS CANNOT_RUN("llama") NO_HELP, GROUP("help", "g", "e"));
	CHECK_TEXT(HELP STOPS, GROUP("", "g", "T"));
	/* The check is repeated only for a new command. */
	CHECK_TEXT(HELP "<fork>" LOST END(50) "<run other --help>" END(40)
	    NO_RPC, GROUP("", "go", "HeL.he"));
}

static void
server_runs_while_all_members_respond(void)
{
	CHECK_TEXT(HELP SERVES END(50) "<exit 1>", GROUP("", "g", "He1RR1x"));
	CHECK_TEXT(HELP SERVES LOST END(60) END(50) SERVES END(50) "<exit 1>",
	    GROUP("", "g", "HeRL.Rx"));
	CHECK_TEXT("<><n2:lost><><" SPREAD_HEAD_FAILED ">", scene.failures);
	CHECK_TEXT(HELP SERVES END(50) "<exit 1>", GROUP("", "g", "HeRWx"));
	CHECK_TEXT("<><n2><>", scene.awaited);
	/* A loss during a stop is no failure of the member. */
	(void)GROUP("", "g", "HeRT+L");
	CHECK_TEXT("<><>", scene.failures);
	/* A server that exits because of a lost member is started again. */
	CHECK_TEXT(HELP SERVES LOST END(50) STOPS, GROUP("", "g", "HeRx+LT"));
	CHECK_TEXT(HELP SERVES STATUS("n2: idle") END(60) END(50) "<exit 1>",
	    GROUP("", "g", "HeRU"));
	CHECK_TEXT(HELP SERVES CANNOT_RUN("llama") END(50) "<exit 1>",
	    GROUP("server", "g", "HeR"));
	CHECK_TEXT(HELP "<fork>" STATUS("waits for its members: the tunnel has "
	    "exited") END(50) STOPS, GROUP("", "g", "HeeT"));
	/* An unchanged reason is logged only once. */
	CHECK_TEXT(HELP "<fork>" LOST END(50) "<fork><status waits for n2: "
	    "lost>" END(50) STOPS, GROUP("", "g", "HeL.LT"));
}

static void
sigterm_is_passed_to_the_server(void)
{
	CHECK_TEXT(HELP SERVES "<term 60><term 60>" END(50) STOPS,
	    GROUP("", "g", "HeRTx"));
	CHECK_TEXT(HELP "<fork>" END(50) STOPS, GROUP("", "g", "HeT+R"));
}

static void
group_follows_the_configuration(void)
{
	CHECK_TEXT(CLEAR "<exit 1>", GROUP("", "n", ""));
	CHECK_TEXT(CLEAR "<exit 1>", GROUP("", "0", ""));
	CHECK_TEXT(CLEAR "<exit 1>", GROUP("", "!0", "."));
}

static void
retries_back_off(void)
{
	(void)GROUP("", "!", "....1T");
	CHECK_TEXT(" 1000 2000 4000 5000 5000 4999", scene.pauses);
	(void)GROUP("", "g", "HeRL.RL.RL.RL.LT");
	CHECK_TEXT(" 20000 20000 20000 20000 5000", scene.pauses);
	(void)MEMBER("", "r", "x.x.zx.xT");
	CHECK_TEXT(" 1000 2000 4000 5000", scene.pauses);
	/* Only a run of more than a minute resets the delay. */
	(void)MEMBER("", "r", "x.mx.m1xT");
	CHECK_TEXT(" 1000 2000 1000", scene.pauses);
}

#define WORKER	"<fork><worker run 9>"
#define RPC	"<run rpc -c --host 127.0.0.1 --port 9>"

static void
rpc_server_is_kept_running(void)
{
	CHECK_TEXT("<exit 1>", MEMBER("", "0", ""));
	CHECK_TEXT("<fork><fork><exit 1>", MEMBER("", "rr0", "1x.x."));
	CHECK_TEXT("<fork><fork><exit 1>", MEMBER("", "rr0", "zz"));
	CHECK_TEXT("<exit 1>", MEMBER("", "!0", "."));
	CHECK_TEXT("<fork><term 50><exit 0>", MEMBER("", "r", "T+x"));
	CHECK_TEXT("<fork><exit 1>", MEMBER("fork", "r0", "."));
	is_child = true;
	CHECK_TEXT(WORKER RPC "<pid 60>", MEMBER("", "r", ""));
	CHECK_TEXT(WORKER RPC CANNOT_RUN("rpc") "<pid -1>",
	    MEMBER("server", "r", ""));
	CHECK_TEXT(WORKER "<warn cannot parse the backend's command><pid -1>",
	    MEMBER("", "q", ""));
	is_child = false;
}

static void
children_get_their_user_and_descriptors(void)
{
	changes_user = true;
	CHECK_TEXT("<chown 2 7 8><fork><exit 1>", MEMBER("", "r0", "z"));
	CHECK_TEXT("<chown 2 7 8><warn cannot change the owner of the log>"
	    "<fork><exit 1>", MEMBER("fchown", "r0", "z"));
	changes_user = false;
	is_child = true;
	CHECK_TEXT(HELP "<fork><close 3 to 1000><tunnel run state n1/big n2 "
	    "1001 1>", GROUP("", "g", "He"));
	is_child = false;
}

#define FATAL(text)	"<fatal " text ": Input/output error><exit 1>"

static void
fatal_errors_are_explained(void)
{
	CHECK_TEXT("<fatal usage: drover-spread runtime state configuration "
	    "[backend]><exit 64>", run(3, "", "0", ""));
	CHECK_TEXT("<fatal cannot initialize in state><exit 1>",
	    GROUP("signalfd", "g", ""));
	CHECK_TEXT("<fatal cannot initialize in state><exit 1>",
	    GROUP("place_open", "g", ""));
	CHECK_TEXT(FATAL("cannot switch to user ann"),
	    GROUP("runner_find", "g", ""));
	CHECK_TEXT(FATAL("cannot switch to user bob"),
	    MEMBER("runner_find", "r", ""));
	CHECK_TEXT(FATAL("socketpair"), GROUP("socketpair", "g", ""));
	CHECK_TEXT(HELP "<fork>" FATAL("cannot start the tunnel"),
	    GROUP("fork", "g", "He"));
}

static const struct suite_test tests[] = {
	{ "the command must support RPC", command_must_support_rpc },
	{ "the server runs while all members respond",
	    server_runs_while_all_members_respond },
	{ "SIGTERM is passed to the server", sigterm_is_passed_to_the_server },
	{ "a group follows the configuration",
	    group_follows_the_configuration },
	{ "retries back off", retries_back_off },
	{ "the RPC server is kept running", rpc_server_is_kept_running },
	{ "children get their user and descriptors",
	    children_get_their_user_and_descriptors },
	{ "fatal errors are explained", fatal_errors_are_explained },
};

SUITE_MAIN("effector-keeper", tests)
