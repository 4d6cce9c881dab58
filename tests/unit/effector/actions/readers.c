/*
 * Test the processes that serve logs.sock and stores.sock: which requests they
 * accept, and what they call.  No other process is started.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <drover/rows.h>

#include "backend/store_protocol.h"
#include "effector/builtin.h"
#include "effector/examine/examine.h"
#include "effector/hook.h"
#include "effector/logs/log_config.h"
#include "effector/logs/log_tail.h"
#include "effector/rights/parser.h"
#include "effector/server/dead_server.h"
#include "effector/settings/server_secrets.h"
#include "effector/settings/working_state.h"
#include "effector/socket.h"
#include "effector/stores/store_session.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/effector/actions/trace.h"

#define DISCOVERED	"http://127.0.0.1:11434"

static struct scene {
	struct config			 config;
	struct config_backend_entry	 backend;
	struct log_source		 source;
	/* The parser's reply, and how often it first reports dropped lines. */
	const char			*reply;
	int				 drops;
	int				 journal_status;
	struct store_selection		 selection;
	size_t				 selection_bytes;
	struct drover_backend_row	 row;
} scene;

static void
replace_all(char *text, char from, char to)
{
	while ((text = strchr(text, from)) != NULL)
		*text = to;
}

/* Returns a copy of JSON that has ' for ", valid until the next call. */
static char *
requote(const char *json)
{
	static char copy[1024];

	str_set(copy, sizeof(copy), json);
	replace_all(copy, '\'', '"');
	return copy;
}

MOCK(void, exit, int status)
{
	trace_note("exit %d", status);
	trace_leave();
}

MOCK(unsigned int, alarm, unsigned int seconds)
{
	trace_note("%s", seconds != 0 ? "alarm" : "no alarm");
	return 0;
}

MOCK(bool, log_config_load, struct log_config *part, UNUSED const char *path,
    UNUSED const char *backend)
{
	*part = (struct log_config){ .config = scene.config,
		.texts = json_object() };
	return trace_error("configuration") == 0;
}

MOCK(int, place_open, const char *state, const char *name,
    char path[PLACE_BYTES])
{
	str_setf(path, PLACE_BYTES, "%s/%s", state, name);
	return 0;
}

MOCK(bool, log_source_own, struct log_source *source, UNUSED char problem[512])
{
	*source = (struct log_source){ .file = 1000, .name = "own" };
	return true;
}

MOCK(bool, log_source_find, struct log_source *source,
    UNUSED const struct config *config, const struct log_backend *backend,
    char problem[512])
{
	CHECK_TEXT("state/backends", backend->logs);
	*source = scene.source;
	str_set(problem, 512, "no log");
	return trace_error("source") == 0;
}

MOCK(bool, log_access_check, UNUSED struct log_source *source,
    UNUSED char problem[512])
{
	return true;
}

MOCK(void, server_secrets_find, UNUSED struct secret_set *set,
    UNUSED const char *state, const struct config_backend_entry *backend)
{
	trace_note("secrets of %s", backend->name);
}

MOCK(void, secret_set_free, UNUSED struct secret_set *set)
{
	trace_note("forget");
}

MOCK(void, server_secrets_remember, UNUSED const char *state,
    const struct config_backend_entry *backend)
{
	trace_note("remember %s", backend->name);
}

MOCK(json_t *, hook_list, UNUSED const char *configured)
{
	return json_pack("[s]", "hooks");
}

MOCK(json_t *, owner_inspect, UNUSED const struct config *config,
    UNUSED const char *state, const char *name, const char *url)
{
	return json_pack("[s, s, s]", "inspected", name, url);
}

MOCK(json_t *, working_state_observe, UNUSED const struct config *config,
    UNUSED const char *state, UNUSED const json_t *request)
{
	return json_pack("[s]", "observed");
}

MOCK(json_t *, examine_backend, UNUSED const struct config *config,
    UNUSED const char *state, const struct config_backend_entry *backend,
    UNUSED const json_t *request)
{
	return json_pack("[s, s]", "examined", backend->name);
}

MOCK(bool, dead_server_confirm,
    UNUSED const struct config_backend_entry *backend, UNUSED const char *state)
{
	return true;
}

MOCK(json_t *, parser_run_json, UNUSED const struct server_user *user,
    UNUSED parser_json_function *parse, const void *context, UNUSED int file)
{
	const struct log_input *input = context;

	trace_note("parse %zu%s%s%s", input->limit, input->after,
	    input->secrets != NULL ? " filtered" : "",
	    input->hides_polls ? " quiet" : "");
	return json_loads(requote(scene.drops-- > 0 ? "{'dropped':true,"
	    "'lines':['z'],'cursor':''}" : scene.reply), 0, NULL);
}

MOCK(pid_t, spawn_program, const struct spawn_options *options, UNUSED int in,
    UNUSED int out, UNUSED int error)
{
	/* The first words only select the format. */
	CHECK_TEXT("journalctl", options->argv[0]);
	trace_words(options->argv + 6);
	return 70;
}

MOCK(int, spawn_wait, UNUSED pid_t pid)
{
	return scene.journal_status;
}

MOCK(bool, container_read_log, struct container *container, int64_t since_s,
    size_t lines, struct buf *text)
{
	trace_note("engine %d %zu", (int)since_s, lines);
	text->text = strdup("a");
	str_set(container->problem, sizeof(container->problem), "no engine");
	return trace_error("engine") == 0;
}

MOCK(ssize_t, file_read_all, UNUSED int fd, void *bytes, size_t size)
{
	memcpy(bytes, &scene.selection, size);
	return (ssize_t)scene.selection_bytes;
}

MOCK(struct config *, act_inherit_configuration, UNUSED const char *path,
    UNUSED bool *uses_copy)
{
	return trace_error("configuration") != 0 ? NULL : &scene.config;
}

MOCK(void, config_free, UNUSED struct config *config)
{
	trace_note("free");
}

MOCK(void, config_node_name, UNUSED const struct config *config, char name[64])
{
	str_set(name, 64, "n1");
}

MOCK(void *, builtin_copy_table, UNUSED const struct step_context *asked,
    UNUSED const char *name, size_t row_bytes, int64_t *count)
{
	struct drover_backend_row *rows = calloc(2, row_bytes);

	/* The second row lies beyond the count, and must not be used. */
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	rows[0] = scene.row;
	rows[1] = (struct drover_backend_row){ .node = "n1", .name = "a",
		.url = DISCOVERED };
	*count = 1;
	return rows;
}

MOCK(int, server_user_find_running, UNUSED struct server_user *user,
    UNUSED const char *state, const struct config_backend_entry *backend)
{
	trace_note("user of %s", backend->name);
	return trace_error("user");
}

MOCK(int, server_store_verify, UNUSED struct server_store *store,
    const char *path, bool configured)
{
	trace_note("verify %s%s", path, configured ? " as configured" : "");
	return trace_error("verify");
}

MOCK(void, store_session_serve, UNUSED const struct server_store *store,
    UNUSED int socket)
{
	trace_note("serve");
}

MOCK(void, server_store_close, UNUSED struct server_store *store)
{
	trace_note("close");
}

static void
reset(void)
{
	scene = (struct scene){ .config = { .backends = &scene.backend,
		.backend_count = 1, .collect.model_store = "" },
		.backend = *owner_make_backend("a", ""),
		.source = { .file = 1000, .name = "a.log" },
		.reply = "{'lines':['x'],'cursor':'c','hidden':2}",
		.selection = { "a", "/store" },
		.selection_bytes = sizeof(scene.selection),
		.row = { .node = "n1", .name = "a", .url = DISCOVERED } };
	trace_failing = "";
	CHECK(0, setenv(ACT_RUNTIME_ENVIRONMENT, "run", 1));
}

static char *arguments[] = { "drover-effector", "--mode", "state", "-", NULL };

/* Serve a request, and return the trace followed by the response. */
static const char *
request_log(const char *request)
{
	static char response[1024], line[1024];
	FILE *input = stdin, *output = stdout;

	str_setf(line, sizeof(line), "%s\n", requote(request));
	memset(response, 0, sizeof(response));
	stdin = fmemopen(line, strlen(line), "r");
	stdout = fmemopen(response, trace_error("output") != 0 ? 2 :
	    sizeof(response) - 1, "w");
	CATCH(log_main(4, arguments));
	fclose(stdin);
	fclose(stdout);
	stdin = input;
	stdout = output;
	replace_all(response, '"', '\'');
	if (trace_error("output") == 0)
		trace_note("%s", response);
	return trace_take();
}

#define SERVED(calls, response)	"<alarm>" calls "<exit 0><" response ">"
#define LINES(source)	"{'source':'" source "','lines':['x'],'cursor':'c'," \
			"'hidden':2}"
#define READS(how)	"<secrets of a><parse " how "><forget>"
#define INVALID		SERVED("", "{'problem':'the configuration cannot be " \
			"read, or has changed'}")

static void
log_request_is_validated(void)
{
	reset();
	CATCH(log_main(3, arguments));
	TRACED("<exit 64>");
	CHECK_TEXT("<alarm><exit 64><>", request_log("{'limit':1}"));
	CHECK_TEXT("<alarm><exit 64><>", request_log("{'backend'"));
	CHECK_TEXT(SERVED(READS("1 filtered"), LINES("a.log")),
	    request_log("{'backend':'a','limit':1}"));
	CHECK_TEXT(SERVED(READS("1000 filtered"), LINES("a.log")),
	    request_log("{'backend':'a','limit':0}"));
	CHECK_TEXT(SERVED(READS("1000@c filtered quiet"), LINES("a.log")),
	    request_log("{'backend':'a','limit':1001,'after':'@c',"
	    "'hides_polls':true}"));
	trace_failing = "source";
	CHECK_TEXT(SERVED("", "{'problem':'no log'}"),
	    request_log("{'backend':'a'}"));
	trace_failing = "output";
	CHECK_TEXT("<alarm><exit 73>", request_log("{'backend':'','hooks':"
	    "true}"));
	/* droverd's own log needs no configuration. */
	trace_failing = "configuration";
	CHECK_TEXT(INVALID, request_log("{'backend':'a'}"));
	CHECK_TEXT(SERVED("<parse 1000><forget>", LINES("own")),
	    request_log("{'backend':''}"));
	trace_failing = "";
	scene.reply = "{'problem':'too large'}";
	CHECK_TEXT(SERVED(READS("1000 filtered"), "{'problem':'too large'}"),
	    request_log("{'backend':'a'}"));
}

static void
flag_selects_the_query(void)
{
	static const struct {
		const char	*request, *result;
	} cases[] = {
		{ "{'backend':'','hooks':true}", SERVED("", "['hooks']") },
		{ "{'backend':'a','url':'u','inspect':true}",
		    SERVED("", "['inspected','a','u']") },
		{ "{'backend':'a','observe':true}",
		    SERVED("<remember a>", "['observed']") },
		{ "{'backend':'a','diagnose':true}",
		    SERVED("", "['examined','a']") },
		{ "{'backend':'a','confirm_dead':true}",
		    SERVED("", "{'dead':true}") },
		{ "{'backend':'b','observe':true}", INVALID },
		{ "{'backend':'','diagnose':true}", INVALID },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		CHECK_TEXT(cases[i].result, request_log(cases[i].request));
		trace_failing = "configuration";
		CHECK_TEXT(INVALID, request_log(cases[i].request));
	}
	reset();
	scene.config.backend_count = 0;
	CHECK_TEXT(SERVED("", "{'problem':'no model server listens at the "
	    "backend's address'}"),
	    request_log("{'backend':'b','observe':true}"));
}

/* Read up to four lines, and return the trace and the outcome. */
static const char *
read_tail(const char *after)
{
	struct log_tail tail = { .hides_polls = false };
	int descriptors = descriptors_count();
	char problem[512];

	if (log_tail_read(&tail, &scene.source, 4, after, problem))
		trace_note("%zu lines", json_array_size(tail.lines));
	else
		trace_note("%s", problem);
	json_decref(tail.lines);
	CHECK(descriptors, descriptors_count());
	return trace_take();
}

#define FIRST		"<run --lines=4 --unit=s><parse 4>"
#define NEXT(lines)	"<run --lines=" #lines " --after-cursor=@c --unit=s>" \
			"<parse " #lines "@c>"

static void
journal_is_followed_without_gaps(void)
{
	reset();
	scene.source = (struct log_source){ .file = -1, .name = "s" };
	CHECK_TEXT(NEXT(4) "<1 lines>", read_tail("@c"));
	CHECK_TEXT(FIRST "<1 lines>", read_tail("file-1"));
	CHECK_TEXT(FIRST "<1 lines>", read_tail("container-1-1"));
	scene.drops = 9;
	CHECK_TEXT(FIRST "<1 lines>", read_tail(""));
	CHECK_TEXT(NEXT(4) NEXT(2) NEXT(1) "<1 lines>", read_tail("@c"));
	scene.drops = 1;
	CHECK_TEXT(NEXT(4) NEXT(2) "<1 lines>", read_tail("@c"));

	/* An error of journalctl counts only if it has returned nothing. */
	scene.journal_status = 1;
	CHECK_TEXT(FIRST "<1 lines>", read_tail(""));
	scene.reply = "{'lines':['x'],'cursor':''}";
	CHECK_TEXT(FIRST "<1 lines>", read_tail(""));
	scene.reply = "{'lines':[],'cursor':'','hidden':1}";
	CHECK_TEXT(FIRST "<0 lines>", read_tail(""));
	scene.reply = "{'lines':[],'cursor':''}";
	CHECK_TEXT(FIRST "<journalctl cannot read the log of s>",
	    read_tail(""));
	scene.journal_status = 127;
	CHECK_TEXT(FIRST "<cannot read the log of s: journalctl not found>",
	    read_tail(""));
	scene.journal_status = 0;
	CHECK_TEXT(FIRST "<0 lines>", read_tail(""));
}

static void
container_is_read_from_its_cursor(void)
{
	reset();
	scene.source.container.id[0] = 'c';
	CHECK_TEXT("<engine -1 1000><parse 4><1 lines>", read_tail(""));
	trace_failing = "engine";
	CHECK_TEXT("<engine 17 1000><no engine>", read_tail("container-17-2"));
	CHECK_TEXT("<engine -1 1000><no engine>", read_tail("container-17"));
}

static void
reply_of_the_parser_is_validated(void)
{
	static const char *const replies[] = { "", "{'cursor':''}",
		"{'lines':[]}", "{'lines':['a',1],'cursor':''}",
		"{'lines':[],'cursor':'','hidden':-1}" };
	char cursor[LOG_CURSOR_BYTES + 1] = "";

	reset();
	memset(cursor, 'c', LOG_CURSOR_BYTES);
	CHECK_TEXT("<invalid cursor: expected at most 511 bytes>",
	    read_tail(cursor));
	CU_ASSERT(str_has_suffix(read_tail(cursor + 1), "<1 lines>"));
	for (size_t i = 0; i < ARRAY_SIZE(replies); i++) {
		scene.reply = replies[i];
		CHECK_TEXT("<parse 4><cannot parse the log of a.log>",
		    read_tail(""));
	}
}

#define STORE(expected, ...)						\
	do {								\
		reset();						\
		(void)(__VA_ARGS__);					\
		CATCH(store_main(4, arguments));			\
		TRACED("<alarm>" expected);				\
	} while (0)
#define FILL(field)	memset(field, 'a', sizeof(field))
#define DISCOVERS	scene.config.backend_count = 0
#define USER		"<user of a>"
#define SERVES		"<free><no alarm><serve><close><exit 0>"
#define DECLINES	"<free><no alarm><close><exit 0>"

static void
store_selection_is_validated(void)
{
	char name[16];

	reset();
	CATCH(store_main(3, arguments));
	TRACED("<alarm><exit 64>");
	CHECK(0, prctl(PR_GET_NAME, name));
	CHECK_TEXT("drover-store", name);
	STORE("<exit 64>", unsetenv(ACT_RUNTIME_ENVIRONMENT));
	STORE("<exit 64>", scene.selection_bytes--);
	STORE("<exit 64>", scene.selection.path[0] = '.');
	STORE("<exit 64>", FILL(scene.selection.path),
	    scene.selection.path[0] = '/');
	STORE("<exit 64>", FILL(scene.selection.backend));
	STORE("<exit 64>", scene.selection.backend[1] = '/');
}

static void
only_the_store_of_a_known_server_is_served(void)
{
	STORE(USER "<verify /store>" SERVES, 0);
	STORE(USER "<verify /store as configured>" SERVES,
	    scene.config.collect.model_store = "/store");
	STORE(USER "<verify /store>" DECLINES, trace_failing = "verify");
	STORE(USER DECLINES, trace_failing = "user");
	STORE(DECLINES, trace_failing = "configuration");
	STORE(DECLINES, scene.backend.name = "b");
	STORE(USER "<verify /store>" SERVES, DISCOVERS);
	STORE(DECLINES, DISCOVERS, scene.row.node[1] = '2');
	STORE(DECLINES, DISCOVERS, scene.row.name[0] = 'b');
	STORE(DECLINES, DISCOVERS, FILL(scene.row.url));
}

static const struct suite_test tests[] = {
	{ "a log request is validated", log_request_is_validated },
	{ "a flag selects the query", flag_selects_the_query },
	{ "the journal is followed without gaps",
	    journal_is_followed_without_gaps },
	{ "a container is read from its cursor",
	    container_is_read_from_its_cursor },
	{ "the reply of the parser is validated",
	    reply_of_the_parser_is_validated },
	{ "a store selection is validated", store_selection_is_validated },
	{ "only the store of a known server is served",
	    only_the_store_of_a_known_server_is_served },
};

SUITE_MAIN("effector-readers", tests)
