/*
 * Test the effector's loop: its startup, its sockets, and the processes that it
 * runs.  libuv is simulated, so no socket is bound and no process is started.
 */
#define main effector_main
int	effector_main(int argc, char **argv);
#include "effector/effector.c"	/* NOLINT: a whole program */
#undef main

#include <sys/fsuid.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "lib/file.h"
#include "process/config_copy.h"
#include "process/grant.h"
#include "tests/unit/effector/actions/trace.h"
#include "tests/unit/scratch.h"

#define RUNTIME		"/nonexistent"
#define CHILD_PID	70
#define HANDLES_MAX	128

static struct scene {
	struct child_options	 options;
	uid_t			 user, owner, peer;
	bool			 attended, in_drill, group_lives;
	/* The saved configuration, and a pipe for the output of a process. */
	int			 copy, output[2];
	/* The handles that were started, oldest first. */
	uv_process_t		*processes[HANDLES_MAX];
	uv_stream_t		*readers[HANDLES_MAX], *listeners[3];
	size_t			 process_count, reader_count, listener_count;
	uv_timer_t		*timer;
	uv_handle_t		*closing[HANDLES_MAX];
	size_t			 closing_count;
	/* The number of pipes and processes that have not been closed. */
	int			 open_handles;
	void			(*in_loop)(void);
	struct effector_message	 result;
} scene;
static char state[SCRATCH_BYTES];

MOCK(int, uv_loop_init, UNUSED uv_loop_t *loop)
{
	return trace_error("uv_loop_init");
}

MOCK(int, uv_run, UNUSED uv_loop_t *loop, UNUSED uv_run_mode mode)
{
	trace_note("loop");
	if (scene.in_loop != NULL)
		scene.in_loop();
	return 0;
}

MOCK(int, uv_pipe_init, UNUSED uv_loop_t *loop, uv_pipe_t *pipe, UNUSED int ipc)
{
	pipe->type = UV_NAMED_PIPE;
	pipe->read_cb = NULL;
	scene.open_handles++;
	return 0;
}

MOCK(int, uv_timer_init, UNUSED uv_loop_t *loop, uv_timer_t *timer)
{
	timer->type = UV_TIMER;
	timer->timer_cb = NULL;
	return 0;
}

MOCK(int, uv_timer_start, uv_timer_t *timer, uv_timer_cb callback,
    uint64_t first_ms, UNUSED uint64_t repeat_ms)
{
	CHECK(UV_TIMER, timer->type);
	trace_note("timer %d", (int)first_ms);
	timer->timer_cb = callback;
	scene.timer = timer;
	return 0;
}

MOCK(int, uv_timer_stop, uv_timer_t *timer)
{
	timer->timer_cb = NULL;
	return 0;
}

MOCK(int, uv_is_active, const uv_handle_t *timer)
{
	CHECK(UV_TIMER, timer->type);
	return ((const uv_timer_t *)timer)->timer_cb != NULL;
}

MOCK(void, uv_close, uv_handle_t *handle, uv_close_cb callback)
{
	scene.open_handles -= handle->type != UV_TIMER;
	handle->close_cb = callback;
	scene.closing[scene.closing_count++] = handle;
}

MOCK(int, uv_spawn, UNUSED uv_loop_t *loop, uv_process_t *process,
    const uv_process_options_t *options)
{
	char *words[ACT_ARGUMENTS + 1] = { NULL };

	for (size_t i = 1; options->args[i] != NULL; i++)
		words[i - 1] = options->args[i] == state ? "~" :
		    options->args[i];
	trace_words(words);
	CHECK(ACT_COPY_FD + 1, options->stdio_count);
	CHECK(scene.copy == -1 ? UV_IGNORE : UV_INHERIT_FD,
	    options->stdio[ACT_COPY_FD].flags);
	process->pid = CHILD_PID;
	process->exit_cb = options->exit_cb;
	scene.open_handles++;
	if (trace_error("uv_spawn") == 0)
		scene.processes[scene.process_count++] = process;
	return trace_error("uv_spawn");
}

MOCK(int, uv_read_start, uv_stream_t *stream, UNUSED uv_alloc_cb allocate,
    uv_read_cb callback)
{
	stream->read_cb = callback;
	scene.readers[scene.reader_count++] = stream;
	return 0;
}

MOCK(int, uv_write, uv_write_t *request, UNUSED uv_stream_t *stream,
    const uv_buf_t buffers[], UNUSED unsigned int count, uv_write_cb callback)
{
	struct effector_message message;

	CHECK(0, effector_message_read(&message, buffers->base, buffers->len));
	trace_note("send %s", message.type == EFFECTOR_BEGIN ? "begin" :
	    message.text);
	if (trace_error("uv_write") == 0)
		callback(request, 0);
	return trace_error("uv_write");
}

MOCK(int, uv_fileno, UNUSED const uv_handle_t *handle, uv_os_fd_t *fd)
{
	*fd = scene.output[0];
	return trace_error("uv_fileno");
}

MOCK(int, uv_pipe_bind, uv_pipe_t *pipe, const char *path)
{
	mode_t mask = umask(0177);

	CHECK(UV_NAMED_PIPE, pipe->type);
	CHECK(0177, mask);
	trace_note("bind %s", basename(path));
	return trace_error(basename(path));
}

MOCK(int, uv_listen, uv_stream_t *stream, UNUSED int backlog,
    uv_connection_cb callback)
{
	stream->connection_cb = callback;
	scene.listeners[scene.listener_count++] = stream;
	return trace_error("uv_listen");
}

MOCK(int, uv_accept, UNUSED uv_stream_t *server, uv_stream_t *client)
{
	CHECK(UV_NAMED_PIPE, client->type);
	return trace_error("uv_accept");
}

MOCK(int, getsockopt, UNUSED int fd, UNUSED int level, UNUSED int name,
    void *value, UNUSED socklen_t *size)
{
	((struct ucred *)value)->uid = scene.peer;
	return trace_error("getsockopt");
}

MOCK(int, kill, pid_t pid, int number)
{
	CHECK(-CHILD_PID, pid);
	if (number != 0)
		trace_note("%s", number == SIGKILL ? "kill" : "term");
	return scene.group_lives ? 0 : -1;
}

MOCK(uid_t, geteuid, void)
{
	return scene.user;
}

MOCK(gid_t, getegid, void)
{
	return 0;
}

MOCK(int, setfsuid, uid_t user)
{
	trace_note("user %u", user);
	return 0;
}

MOCK(int, setfsgid, gid_t group)
{
	trace_note("group %u", group);
	return 0;
}

MOCK(int, stat, const char *path, struct stat *status)
{
	if (strcmp(path, RUNTIME) != 0)
		return __real_stat(path, status);
	*status = (struct stat){ .st_uid = scene.owner, .st_gid = 6 };
	return trace_error("stat") != 0 ? -1 : 0;
}

MOCK(int, unlink, const char *path)
{
	if (!str_has_prefix(path, RUNTIME "/"))
		return __real_unlink(path);
	trace_note("unlink");
	return 0;
}

MOCK(int, grant_router, UNUSED const char *path, unsigned int permissions)
{
	trace_note("grant %u", permissions);
	return trace_error("grant_router");
}

MOCK(int, prctl, int option, ...)
{
	CHECK(PR_SET_PDEATHSIG, option);
	trace_note("death signal");
	return 0;
}

MOCK(int, place_open, const char *directory, UNUSED const char *name,
    char path[PLACE_BYTES])
{
	str_set(path, PLACE_BYTES, directory);
	return trace_error("damage") != 0 ? -EUCLEAN : trace_error("place");
}

MOCK(int, act_saved_configuration, void)
{
	return scene.copy;
}

MOCK(void, act_save_configuration, UNUSED const char *path)
{
	trace_note("save");
}

MOCK(struct config *, child_begin, UNUSED const char *name,
    UNUSED const char *parent, UNUSED int argc, UNUSED char **argv,
    struct child_options *options, bool *attended)
{
	*options = scene.options;
	*attended = scene.attended;
	return act_configuration("-");
}

MOCK(void, child_loop_start, UNUSED struct child_loop *child,
    UNUSED uv_loop_t *loop, UNUSED bool attended,
    UNUSED void (*hung_up)(void *), UNUSED void *context)
{
	trace_note("ready");
}

MOCK(bool, drill_resume, UNUSED const char *directory)
{
	return scene.in_drill;
}

MOCK(void, drill_await_cleanup, void)
{
	trace_note("await");
}

MOCK(void, act_main, UNUSED int argc, UNUSED char **argv)
{
	trace_note("act");
	trace_leave();
}

MOCK(void, log_main, UNUSED int argc, UNUSED char **argv)
{
	trace_note("log");
	trace_leave();
}

MOCK(void, store_main, UNUSED int argc, UNUSED char **argv)
{
	trace_note("store");
	trace_leave();
}

MOCK(void, transient_main, const char *name)
{
	trace_note("serve %s", name);
	trace_leave();
}

/* Let the newest process exit. */
static void
end_process(int status, int number)
{
	uv_process_t *process;

	CU_ASSERT_FATAL(scene.process_count > 0);
	process = scene.processes[--scene.process_count];
	process->exit_cb(process, status, number);
}

static void
run_close_callbacks(void)
{
	for (size_t i = 0; i < scene.closing_count; i++)
		scene.closing[i]->close_cb(scene.closing[i]);
	scene.closing_count = 0;
}

static void
reset(void)
{
	static int output[2];

	if (output[1] == 0)
		CU_ASSERT_FATAL(pipe2(output, O_NONBLOCK | O_CLOEXEC) == 0);
	run_close_callbacks();
	scene = (struct scene){ .options = { .runtime_directory = RUNTIME,
		.state_directory = state }, .user = 7, .owner = 5, .copy = -1,
		.output = { output[0], output[1] } };
	trace_failing = "";
	(void)trace_take();
}

/* Deliver text, or the end of the stream for NULL, to the newest reader. */
static void
deliver(const char *text)
{
	const uv_buf_t buffer = { .base = (char *)text };
	uv_stream_t *stream;

	CU_ASSERT_FATAL(scene.reader_count > 0);
	stream = scene.readers[scene.reader_count - 1];
	stream->read_cb(stream, text == NULL ? UV_EOF : (ssize_t)strlen(text),
	    &buffer);
}

static void
fire_timer(void)
{
	uv_timer_cb callback = scene.timer->timer_cb;

	CU_ASSERT_FATAL(callback != NULL);
	scene.timer->timer_cb = NULL;
	if (callback != NULL)
		callback(scene.timer);
}

static void
note_result(UNUSED void *context, const struct effector_message *message,
    bool probe)
{
	scene.result = *message;
	trace_note("%s %s: %s", probe ? "probed" : "result",
	    message->code == STEP_CODE_DONE ? "done" :
	    message->code == STEP_CODE_REFUSED ? "refused" :
	    message->code == STEP_CODE_NOT_NOW ? "later" : "unknown",
	    message->text);
}

static const struct effector_message load = { .plan = 1, .step = 2,
	.attempt = 3, .token = 4, .timeout_ms = 5000, .op = "model.load",
	.node = "n1", .target = "n1/a", .input = { "m", 7, 8 } };

static int
begin(const struct effector_message *message, bool probe)
{
	static const struct effect_setup setup = { .options = &scene.options,
		.done = note_result };

	return effect_begin(&setup, message, probe, 6);
}

static void
begin_load(void)
{
	reset();
	CHECK(0, begin(&load, false));
	(void)trace_take();
}

#define OPERANDS	"model.load n1 1.2.3 4 n1/a m 6 7 8>"

static void
operation_gets_its_arguments(void)
{
	struct effector_message task = { .op = "log.rotate" };

	reset();
	CHECK(0, begin(&load, false));
	end_process(STEP_CODE_DONE, 0);
	TRACED("<run --act ~ - " OPERANDS "<timer 5000><result done: done>");
	CU_ASSERT(scene.timer->timer_cb == NULL);
	scene.options.configuration = "file";
	scene.copy = 9;
	CHECK(0, begin(&load, true));
	end_process(99, 0);
	TRACED("<run --probe ~ file " OPERANDS "<timer 10000><probed unknown: "
	    "model.load.probe exited with status 99>");
	CHECK(0, begin(&task, false));
	(void)trace_take();
	end_process(STEP_CODE_DONE, 0);
	TRACED("<result done: >");
	trace_failing = "uv_spawn";
	CHECK(-EIO, begin(&load, false));
	CHECK(0, scene.open_handles);
	reset();
}

static void
last_line_is_the_result(void)
{
	static const struct {
		const char	*output;
		int		 status, signal;
		const char	*result, *measurements;
	} cases[] = {
		{ "a\nb\n\n\r\r\n", STEP_CODE_DONE, 0, "<result done: b>", "" },
		{ "a\n\tb\tc\r\r", STEP_CODE_NOT_NOW, 0, "<result later:  b c>",
		    "" },
		{ "a\n\036m\n", STEP_CODE_REFUSED, 0, "<result refused: a>",
		    "m" },
		{ "a", STEP_CODE_DONE, 9, "<result unknown: killed by signal "
		    "9>", "" },
		{ "a\033b", STEP_CODE_DONE, 0, "<result done: a?b>", "" },
		{ "token=abcdefgh", STEP_CODE_DONE, 0,
		    "<result done: token=[...]>", "" },
		{ "\036m\ntoken=abcdefgh", STEP_CODE_DONE, 0,
		    "<result done: token=abcdefgh>", "m" },
	};

	/* The output is read either before or after the exit. */
	for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
		begin_load();
		if (i % 2 == 0) {
			deliver(cases[i / 2].output);
			deliver("");
			deliver(NULL);
			TRACED("");
		} else
			CHECK(0, file_write_all(scene.output[1],
			    cases[i / 2].output, strlen(cases[i / 2].output)));
		end_process(cases[i / 2].status, cases[i / 2].signal);
		TRACED(cases[i / 2].result);
		CHECK_TEXT(cases[i / 2].measurements,
		    scene.result.measurements);
		CHECK(0, scene.open_handles);
	}
	reset();
}

static void
output_is_limited(void)
{
	static char output[EFFECT_OUTPUT_MAX];

	begin_load();
	deliver("\036");
	memset(output, 'm', EFFECT_OUTPUT_MAX - 4);
	deliver(output);
	deliver("\nabc");
	end_process(STEP_CODE_DONE, 0);
	TRACED("<result done: ab>");
	CHECK(MEASUREMENTS_BYTES - 1, strlen(scene.result.measurements));
	reset();
}

#define TIMED_OUT	"<result unknown: timed out after 5 s>"

static void
late_operation_is_killed_with_its_group(void)
{
	begin_load();
	fire_timer();
	end_process(STEP_CODE_DONE, 0);
	TRACED("<term><timer 2000>" TIMED_OUT);

	begin_load();
	scene.group_lives = true;
	fire_timer();
	fire_timer();
	end_process(0, SIGKILL);
	TRACED("<term><timer 2000><kill><timer 2000>" TIMED_OUT);

	/* The result waits for children that ignore SIGTERM. */
	begin_load();
	scene.group_lives = true;
	fire_timer();
	end_process(0, SIGTERM);
	TRACED("<term><timer 2000>");
	fire_timer();
	TRACED("<kill>" TIMED_OUT);

	/* An operation that ends in time may leave a server behind. */
	begin_load();
	scene.group_lives = true;
	end_process(STEP_CODE_DONE, 0);
	TRACED("<result done: done>");
	reset();
}

static struct reader_server server;

static const char *
open_stores(const char *failing, uid_t user, uid_t owner)
{
	mode_t mask = umask(022);

	reset();
	trace_failing = failing;
	scene.user = user;
	scene.owner = owner;
	trace_note("%d", store_server_open(&server, NULL, &scene.options));
	CHECK(022, umask(mask));
	return trace_take();
}

#define BIND(name)	"<unlink><bind " name ".sock>"
#define STORES		BIND("stores") "<grant 6>"
#define CANNOT_BIND(name) "<warn " RUNTIME "/" name ".sock: i/o error>"

static void
socket_belongs_to_the_core(void)
{
	CHECK_TEXT("<0>", open_stores("", 7, 7));
	CHECK_TEXT(STORES "<0>", open_stores("", 0, 0));
	CHECK_TEXT("<group 6><user 5>" STORES "<user 0><group 0><0>",
	    open_stores("", 0, 5));
	CHECK_TEXT("<-5>", open_stores("stat", 0, 0));
	CHECK_TEXT(BIND("stores") CANNOT_BIND("stores") "<-5>",
	    open_stores("stores.sock", 0, 0));
	CHECK_TEXT(STORES CANNOT_BIND("stores") "<-5>",
	    open_stores("uv_listen", 0, 0));
	CHECK_TEXT(STORES "<warn cannot give the router access to " RUNTIME
	    "/stores.sock><0>", open_stores("grant_router", 0, 0));
}

static void
connect_to(size_t listener, int status)
{
	CU_ASSERT_FATAL(listener < scene.listener_count);
	scene.listeners[listener]->connection_cb(scene.listeners[listener],
	    status);
}

static void
open_logs(void)
{
	reset();
	CHECK(0, log_server_open(&server, NULL, &scene.options));
	TRACED(BIND("logs"));
}

/* Make more connections than any limit, and count the readers. */
static double
count_readers(void)
{
	unsigned int count;

	for (int i = 0; i < 50; i++)
		connect_to(0, 0);
	count = server.readers;
	while (scene.process_count > 0)
		end_process(0, 0);
	run_close_callbacks();
	CHECK(0, server.readers);
	CHECK(1, scene.open_handles);
	return count;
}

static void
readers_serve_only_allowed_peers(void)
{
	BASELINE(32, open_logs, count_readers);
	VARY(32, scene.peer = scene.user);
	VARY(32, scene.peer = scene.owner);
	VARY(0, scene.peer = 8);
	VARY(0, trace_failing = "uv_accept");
	VARY(0, trace_failing = "uv_fileno");
	VARY(0, trace_failing = "getsockopt");
	VARY(48, open_stores("", 0, 0), scene.peer = 8);

	open_logs();
	connect_to(0, UV_EMFILE);
	connect_to(0, 0);
	end_process(0, 0);
	TRACED("<run --log ~ ->");
	(void)open_stores("uv_spawn", 0, 0);
	scene.options.configuration = "file";
	scene.copy = 9;
	connect_to(0, 0);
	TRACED("<run --store ~ file><warn cannot start a reader process: i/o "
	    "error>");
	CHECK(0, server.readers);
	reset();
}

static void
call_main(int argc, char **argv)
{
	trace_note("exit %d", effector_main(argc, argv));
}

/* Run the program with up to two arguments, and return its trace. */
static const char *
run(const char *first, const char *second)
{
	char *argv[] = { "drover-effector", (char *)first, (char *)second,
		NULL };

	CATCH(call_main(1 + (first != NULL) + (second != NULL), argv));
	return trace_take();
}

static void
expect_start(const char *expected, const char *failing, int line)
{
	int lowest = dup(STDERR_FILENO);

	close(lowest);
	trace_failing = failing;
	vary_check_text(__FILE__, line, expected, run("-r", RUNTIME));
	while (scene.process_count > 0)
		end_process(STEP_CODE_DONE, 0);
	if (failing[0] == '\0')
		CHECK(-1, fcntl(lowest, F_GETFD));
	reset();
}

#define STARTS(expected, failing) expect_start(expected, failing, __LINE__)
#define TASK(op)	"<run --act ~ - " op " - 0.0.0 0 -  0 0 0>"
#define LISTENS		"<save>" BIND("effector") BIND("logs")
#define READY		"<ready>" TASK("backend.start") "<timer 60000>"
#define ENDS_DRILL	TASK("drill.end") "<timer 600000>"

static void
startup_runs_each_stage(void)
{
	char warning[256];

	scratch_make(state, "effector-loop");
	reset();
	STARTS(LISTENS READY "<loop><exit 0>", "");
	CHECK_TEXT(RUNTIME, getenv(ACT_RUNTIME_ENVIRONMENT));
	CU_ASSERT(signal(SIGPIPE, SIG_DFL) == SIG_IGN);
	scene.attended = scene.in_drill = true;
	STARTS(LISTENS "<death signal>" READY ENDS_DRILL "<loop>" ENDS_DRILL
	    "<await><exit 0>", "");
	STARTS(LISTENS "<ready>" TASK("backend.start") "<warn cannot start the "
	    "task backend.start><loop><exit 0>", "uv_spawn");
	STARTS("<exit 73>", "uv_loop_init");
	str_setf(warning, sizeof(warning), "<warn %s/effector/journal: "
	    "Input/output error><exit 73>", state);
	STARTS(warning, "place");
	str_setf(warning, sizeof(warning), "<warn %s/effector/journal: the "
	    "journal is damaged; inspect it, then remove it><exit 73>", state);
	STARTS(warning, "damage");
	STARTS("<save>" BIND("effector") CANNOT_BIND("effector") "<exit 73>",
	    "effector.sock");
	STARTS(LISTENS CANNOT_BIND("logs") "<exit 73>", "logs.sock");
	scene.user = scene.owner = 0;
	STARTS(LISTENS BIND("stores") CANNOT_BIND("stores") "<exit 73>",
	    "stores.sock");
	scratch_remove(state);
}

static void
only_an_accepted_file_is_pruned(void)
{
	static const char *const copies[] = { "#a", "#b", "#", "#a\n" };
	char path[PATH_MAX];

	scratch_make(state, "effector-loop");
	str_setf(path, sizeof(path), "%s/drover.conf", state);
	CHECK(0, file_save(path, 0600, &(struct file_piece){ "#a", 2 }, 1));
	for (size_t i = 0; i < ARRAY_SIZE(copies); i++) {
		reset();
		scene.options.configuration = path;
		scene.copy = config_copy_create(copies[i], strlen(copies[i]));
		CHECK(i == 0, strstr(run("-r", RUNTIME), ".prune ") != NULL);
		while (scene.process_count > 0)
			end_process(STEP_CODE_DONE, 0);
		close(scene.copy);
	}
	scratch_remove(state);
}

static void
option_selects_the_mode(void)
{
	reset();
	CHECK_TEXT("<act>", run("--act", NULL));
	CHECK_TEXT("<act>", run("--probe", NULL));
	CHECK_TEXT("<log>", run("--log", NULL));
	CHECK_TEXT("<store>", run("--store", NULL));
	CHECK_TEXT("<serve a>", run("--serve", "a"));
	trace_failing = "uv_loop_init";
	CHECK_TEXT("<exit 73>", run("--serve", NULL));
	CHECK_TEXT("<exit 73>", run(NULL, NULL));
}

static void
send_as_core(enum effector_message_type type)
{
	struct effector_message message = load;
	char line[EFFECTOR_LINE_MAX];

	message.type = type;
	CU_ASSERT(effector_message_write(&message, line, sizeof(line)) > 0);
	deliver(line);
}

static void
talk_as_core(void)
{
	int handles;

	(void)trace_take();
	deliver("started");
	end_process(STEP_CODE_DONE, 0);
	TRACED("<timer 10000><info backend.start: started>");
	handles = scene.open_handles;
	connect_to(0, UV_EMFILE);
	CHECK(handles, scene.open_handles);
	connect_to(0, 0);
	deliver("");
	send_as_core(EFFECTOR_DISPATCH);
	TRACED("<timer 1000><send begin>");

	/* A new connection replaces the old one, and its incomplete line. */
	deliver("{");
	connect_to(0, 0);
	CHECK(handles + 1, scene.open_handles);
	trace_failing = "uv_write";
	send_as_core(EFFECTOR_DISPATCH);
	TRACED("<send begin><send begin>");
	trace_failing = "";
	deliver("nonsense\n");
	CHECK(handles, scene.open_handles);
	connect_to(0, 0);
	deliver(NULL);
	CHECK(handles, scene.open_handles);
	TRACED("<send begin>");
}

static void
reconnect_as_core(void)
{
	(void)trace_take();
	connect_to(0, 0);
	TRACED("<timer 1000><send the effector exited during the step>");
	deliver(NULL);
}

static void
newest_connection_is_the_core(void)
{
	scratch_make(state, "effector-loop");
	reset();
	scene.in_loop = talk_as_core;
	STARTS("<exit 0>", "");
	scene.in_loop = reconnect_as_core;
	STARTS("<exit 0>", "");
	scratch_remove(state);
}

static const struct suite_test tests[] = {
	{ "an operation gets its arguments", operation_gets_its_arguments },
	{ "the last line is the result", last_line_is_the_result },
	{ "the output is limited", output_is_limited },
	{ "a late operation is killed with its group",
	    late_operation_is_killed_with_its_group },
	{ "a socket belongs to the core", socket_belongs_to_the_core },
	{ "readers serve only allowed peers",
	    readers_serve_only_allowed_peers },
	{ "the startup runs each stage", startup_runs_each_stage },
	{ "only an accepted file is pruned", only_an_accepted_file_is_pruned },
	{ "an option selects the mode", option_selects_the_mode },
	{ "the newest connection is the core", newest_connection_is_the_core },
};

SUITE_MAIN("effector-loop", tests)
