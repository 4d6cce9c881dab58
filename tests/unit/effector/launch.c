/*
 * Test how a server's user is chosen, how a transient unit is created, and how
 * a container engine is called.  The users, systemd and the engine are mocks.
 */
#include <sys/stat.h>

#include <pwd.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/log_request.h"
#include "effector/rights/parser.h"
#include "effector/rights/path_walk.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "http/http_curl.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/expect.h"

#define MOCK(type, name, ...)						\
	extern __typeof__(name) __wrap_##name, __real_##name;		\
	type __wrap_##name(__VA_ARGS__)
#define UNUSED		__attribute__((unused))
#define NOTE(...)	str_add(host.calls, sizeof(host.calls), __VA_ARGS__)
#define SERVICE_USER	900

static struct {
	uid_t		 user, state_owner;
	const char	*users, *files;	/* the names and paths that exist */
	const char	*home, *last_user, *status, *group;
	const char	*failing;	/* a word of the failing command */
	const char	*description;
	long		 statuses[3];	/* of the engine's next responses */
	size_t		 requests, log_bytes;
	char		 calls[2048];
} host;
static struct config_backend_entry backend;
static const struct step_context step = { .directory = "/own",
	.state_directory = "/state" };

static void
reset(void)
{
	memset(&host, 0, sizeof(host));
	host.state_owner = SERVICE_USER;
	host.users = "ann drover nobody ollama root";
	host.files = "/engine";
	host.home = "/home";
	host.last_user = host.status = host.group = host.description = "";
	host.failing = "nothing";
	backend = *owner_make_backend("one", "");
}

static bool
is_listed(const char *list, const char *word)
{
	errno = ENOENT;
	return str_lists_word(list, word, strlen(word));
}

static const struct passwd accounts[] = {
	{ .pw_name = (char *)"root" },
	{ .pw_name = (char *)"ann", .pw_uid = 1000 },
	{ .pw_name = (char *)"drover", .pw_uid = SERVICE_USER },
	{ .pw_name = (char *)"ollama", .pw_uid = 901 },
	{ .pw_name = (char *)"nobody", .pw_uid = 65534 },
};

MOCK(struct passwd *, getpwnam, const char *name)
{
	static struct passwd entry;

	for (size_t i = 0; i < ARRAY_SIZE(accounts); i++)
		if (strcmp(accounts[i].pw_name, name) == 0 &&
		    str_lists_word(host.users, name, strlen(name))) {
			entry = accounts[i];
			entry.pw_dir = (char *)host.home;
			return &entry;
		}
	return NULL;
}

MOCK(struct passwd *, getpwuid, uid_t user)
{
	for (size_t i = 0; i < ARRAY_SIZE(accounts); i++)
		if (accounts[i].pw_uid == user)
			return __wrap_getpwnam(accounts[i].pw_name);
	return NULL;
}

MOCK(uid_t, geteuid, void)
{
	return host.user;
}

MOCK(int, identity_find, struct process_identity *identity, const char *name)
{
	identity->uid = __wrap_getpwnam(name)->pw_uid;
	return 0;
}

MOCK(int, identity_join_devices, UNUSED struct process_identity *identity,
    UNUSED const char *pattern)
{
	NOTE("gpus;");
	return 0;
}

MOCK(int, stat, UNUSED const char *path, struct stat *status)
{
	*status = (struct stat){ .st_uid = host.state_owner };
	return 0;
}

MOCK(int, access, const char *path, UNUSED int mode)
{
	return is_listed(host.files, path) ? 0 : -1;
}

MOCK(int, euidaccess, const char *path, int mode)
{
	return __wrap_access(path, mode);
}

MOCK(int, mkdir, const char *path, UNUSED mode_t mode)
{
	NOTE("mkdir %s;", path);
	return 0;
}

MOCK(int, file_read_line, const char *path, char *line, size_t size)
{
	CU_ASSERT_STRING_EQUAL(path, "/own/users/one");
	return str_copy(line, size, host.last_user);
}

MOCK(ssize_t, file_read_text, const char *path, UNUSED int flags, char *text,
    size_t size)
{
	str_clip(text, size, str_has_suffix(path, "/cgroup") ? host.group :
	    host.status);
	return (ssize_t)strlen(text);
}

MOCK(int, file_save, const char *path, UNUSED mode_t mode,
    const struct file_piece *pieces, UNUSED size_t count)
{
	NOTE("%s=%s;", path, (const char *)pieces->bytes);
	return 0;
}

MOCK(int, file_replace, const char *path, mode_t mode,
    const struct file_piece *pieces, UNUSED size_t count,
    UNUSED unsigned int flags)
{
	CU_ASSERT_EQUAL(mode, 0600);
	NOTE("%s=%s;", path, (const char *)pieces->bytes);
	return is_listed(host.failing, "write") ? -ENOSPC : 0;
}

MOCK(int, unit_run_tool, UNUSED const struct owner *owner,
    const char *const words[], char *output, size_t size)
{
	int status = 0;

	for (; *words != NULL; words++) {
		status |= strcmp(*words, host.failing) == 0;
		if (**words != '-' && **words != '/')
			NOTE("%s%s", *words, words[1] != NULL ? " " : ";");
	}
	if (output != NULL)
		str_clip(output, size, host.description);
	return status;
}

MOCK(bool, unit_read, struct unit_status *status,
    UNUSED const struct owner *owner)
{
	*status = (struct unit_status){ .pid = 7 };
	return true;
}

MOCK(int, supervised_record, UNUSED const char *directory,
    UNUSED const char *name, pid_t pid)
{
	NOTE("record %d;", (int)pid);
	return 0;
}

MOCK(int, supervised_run, UNUSED const char *directory, UNUSED const char *name,
    UNUSED char *const words[], UNUSED const char *log,
    UNUSED const struct runner *runner)
{
	NOTE("direct;");
	return 0;
}

MOCK(int, path_walk, UNUSED const char *path, struct path_owners *owners)
{
	*owners = (struct path_owners){ 0 };
	return -ENOENT;
}

MOCK(bool, parser_run, parser_function *parse, const void *input, void *result,
    UNUSED size_t size)
{
	parse(result, input);
	return true;
}

MOCK(const char *, http_curl_perform, struct http_curl *request)
{
	NOTE("%s %s;", request->body != NULL ? "POST" : "GET",
	    request->url + strlen("http://localhost/containers/"));
	request->status = host.statuses[host.requests++];
	if (request->status == 0)
		return "timeout";
	request->response = (struct buf){ .grows = true };
	buf_text(&request->response, request->status == 200 ?
	    host.description : "{\"message\":\"no\"}");
	buf_add(&request->response, "", 1);
	request->response.length = MAX(host.log_bytes,
	    request->response.length - 1);
	return NULL;
}

MOCK(int, builtin_report, int code, const char *format, ...)
{
	va_list list;

	va_start(list, format);
	str_vadd(host.calls, sizeof(host.calls), format, list);
	va_end(list);
	return code;
}

static const char *
choose_user(void)
{
	static char text[512];
	struct runner runner;
	int error;

	host.calls[0] = '\0';
	error = runner_find(&runner, &step, &backend);
	if (error != 0)
		return strerrorname_np(-error);
	str_fmt(text, sizeof(text), "%s%s%s%s%s", host.calls, runner.name,
	    runner.changes ? " changes" : "", runner.guessed ? " guessed" : "",
	    runner.serves ? " serves" : "");
	return text;
}

static void
server_never_runs_as_root_unless_configured(void)
{
#define GUESSED(name)	"gpus;" name " changes guessed serves"
	static const struct {
		uid_t		 user, state_owner;
		const char	*configured, *last_user, *users, *choice;
	} cases[] = {
		{ 1000, 1000, "", "901", NULL, "" },
		{ 0, 0, "", "901", NULL, "" },
		{ 1000, 1000, "ann", "", NULL, "ann" },
		{ 1000, 1000, "ollama", "", NULL, "EPERM" },
		{ 0, SERVICE_USER, "bob", "", NULL, "ENOENT" },
		{ 0, SERVICE_USER, "root", "1000", NULL, "root serves" },
		{ 0, SERVICE_USER, "ann", "901", NULL, "ann changes serves" },
		{ 0, SERVICE_USER, "", "1000", NULL,
		    "gpus;ann changes serves" },
		{ 0, SERVICE_USER, "", "0", NULL, GUESSED("ollama") },
		{ 0, SERVICE_USER, "", "900", NULL, GUESSED("ollama") },
		{ 0, SERVICE_USER, "", "1000", "nobody", GUESSED("nobody") },
		{ 0, SERVICE_USER, "", "", "root", "ENOENT" },
	};
	static char home[PATH_MAX + 1];
	struct runner runner;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		host.user = cases[i].user;
		host.state_owner = cases[i].state_owner;
		host.last_user = cases[i].last_user;
		if (cases[i].users != NULL)
			host.users = cases[i].users;
		backend.user = (char *)cases[i].configured;
		EXPECT_TEXT(i, choose_user(), cases[i].choice);
	}
	/* A part of the home directory is another directory. */
	reset();
	backend.user = "ann";
	host.home = memset(home, 'h', 300);
	CU_ASSERT_EQUAL(runner_find(&runner, &step, &backend), 0);
	EXPECT_TEXT(0, runner.home, home);
	memset(home, 'h', PATH_MAX);
	EXPECT_TEXT(0, choose_user(), "ENAMETOOLONG");
}

static void
only_a_new_unprivileged_user_is_recorded(void)
{
	static const struct {
		const char	*status, *calls;
	} cases[] = {
		{ "", "" }, { "a\nUid:\t5\n", "" }, { "a\nUid:\t5\t0\n", "" },
		{ "a\nUid:\t5\t901\n", "" },
		{ "a\nUid:\t0\t5\n", "mkdir /own/users;/own/users/one=5\n;" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		host.last_user = "901";
		host.status = cases[i].status;
		runner_seen(&step, &backend, 7);
		EXPECT_TEXT(i, host.calls, cases[i].calls);
	}
}

static void
only_the_service_uses_a_transient_unit(void)
{
#define SERVICE	"0::/system.slice/droverd.service\n"
#define UNIT	"drover-backend-:a-1.service"
#define REQUEST	"mkdir /run/drover-backends;/run/drover-backends/+a-1=" \
	"{\"state\": \"/state\", \"log\": \"a.log\", \"words\": [\"serve\"], " \
	"\"environment\": [\"A=1\"], \"serves\": true, \"user\": \"ann\", " \
	"\"home\": \"/h\", \"groups\": [44]};"
#define STARTED	REQUEST "systemctl stop " UNIT ";systemd-run " UNIT " +a-1;"
	static const struct {
		uid_t		 user;
		const char	*group, *failing, *calls;
	} cases[] = {
		{ 0, SERVICE, "stop", STARTED "record 7;" },
		{ 0, SERVICE, "systemd-run", STARTED "direct;" },
		{ 0, SERVICE, "write", REQUEST "direct;" },
		{ 1000, SERVICE, "", "direct;" },
		{ 0, "0::/\n", "", "direct;" },
		{ 0, "0::/system.slice/ssh.service\n", "", "direct;" },
		{ 0, "0::/user@0.service/droverd.service\n", "", "direct;" },
	};
	static gid_t groups[] = { 44, 45 };
	static const struct runner runner = { .changes = true, .serves = true,
		.name = "ann", .home = "/h",
		.identity = { .groups = groups, .group_count = 1 } };
	char *words[] = { (char *)"serve", NULL }, **original = environ;
	char *variables[] = { (char *)"A=1", NULL };

	environ = variables;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		host.user = cases[i].user;
		host.group = cases[i].group;
		host.failing = cases[i].failing;
		EXPECT(i, transient_run(&step, "+a-1", words, "/logs/a.log",
		    &runner), 0);
		EXPECT_TEXT(i, host.calls, cases[i].calls);
	}
	environ = original;
}

static void
own_engine_is_preferred(void)
{
#define OWN	"/run/user/5/"
#define DOCKER	"docker.sock"
#define PODMAN	"podman/podman.sock"
	static const struct {
		const char	*files, *socket;
	} cases[] = {
		{ "/run/" DOCKER " " OWN DOCKER, OWN DOCKER },
		{ "/run/" DOCKER " " OWN PODMAN, "/run/" DOCKER },
		{ "/run/" PODMAN " " OWN PODMAN, OWN PODMAN },
		{ "/run/user/6/" DOCKER, "/run/" PODMAN },
	};
	struct owner owner;

	reset();
	host.user = 5;
	backend.container = "c";
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host.files = cases[i].files;
		owner = container_configured(&backend);
		EXPECT_TEXT(i, owner.socket, cases[i].socket);
	}
	backend.container_socket = "/engine";
	owner = container_configured(&backend);
	EXPECT_TEXT(0, owner.socket, "/engine");
	EXPECT_TEXT(0, owner.name, "c");
}

#define DESCRIPTION(more)	"{\"Id\":\"f0\",\"Name\":\"/c\"" more "}"
#define PLAIN		DESCRIPTION("")
#define REMOVABLE	DESCRIPTION(",\"HostConfig\":{\"AutoRemove\":true}")
#define QUERY		"GET c/json;"
#define STOP		"POST f0/stop?t=10;"
#define CANNOT		"cannot stop container c: "
#define INVALID		"invalid response about container c from its engine"

static void
container_is_controlled_by_its_id(void)
{
	static const struct {
		const char	*description;
		long		 statuses[3];
		int		 code;
		const char	*calls;
	} cases[] = {
		{ PLAIN, { 200, 204 }, STEP_CODE_DONE, QUERY STOP },
		{ PLAIN, { 200, 304 }, STEP_CODE_DONE, QUERY STOP },
		{ PLAIN, { 200, 500 }, STEP_CODE_REFUSED,
		    QUERY STOP CANNOT "/engine: no (HTTP 500)" },
		{ PLAIN, { 200, 0 }, STEP_CODE_UNKNOWN,
		    QUERY STOP CANNOT "no response from /engine: timeout" },
		{ PLAIN, { 0 }, STEP_CODE_REFUSED,
		    QUERY CANNOT "no response from /engine: timeout" },
		{ PLAIN, { 404 }, STEP_CODE_REFUSED,
		    QUERY CANNOT "there is no container c at /engine" },
		{ DESCRIPTION(",\"State\":{\"Paused\":true}"),
		    { 200, 500, 204 }, STEP_CODE_DONE,
		    QUERY "POST f0/unpause?t=10;" STOP },
		{ REMOVABLE, { 200 }, STEP_CODE_REFUSED, QUERY CANNOT
		    "it was created with --rm, and would be deleted" },
		{ "{\"Id\":\"..\",\"Name\":\"c\"}", { 200 }, STEP_CODE_REFUSED,
		    QUERY CANNOT INVALID },
		{ "{\"Id\":\"a/b\",\"Name\":\"c\"}", { 200 }, STEP_CODE_REFUSED,
		    QUERY CANNOT INVALID },
		{ DESCRIPTION(",\"State\":{\"Pid\":-1}"), { 200 },
		    STEP_CODE_REFUSED, QUERY CANNOT INVALID },
		{ DESCRIPTION(",\"RestartCount\":-1"), { 200 },
		    STEP_CODE_REFUSED, QUERY CANNOT INVALID },
		{ DESCRIPTION(",\"RestartCount\":2147483647"), { 200 },
		    STEP_CODE_REFUSED, QUERY CANNOT INVALID },
		{ "{\"Id\":\"c0\",\"Name\":\"/other\"}", { 200 },
		    STEP_CODE_REFUSED,
		    QUERY CANNOT "there is no container c at /engine" },
	};
	const struct owner owner = { .name = "c", .socket = "/engine" };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		host.description = cases[i].description;
		memcpy(host.statuses, cases[i].statuses, sizeof(host.statuses));
		EXPECT(i, container_control(&owner, "stop"), cases[i].code);
		EXPECT_TEXT(i, host.calls, cases[i].calls);
	}
	reset();
	host.description = REMOVABLE;
	host.statuses[0] = host.statuses[1] = 200;
	EXPECT(0, container_control(&owner, "restart"), STEP_CODE_DONE);
	reset();
	host.files = "";
	EXPECT(0, container_control(&owner, "stop"), STEP_CODE_REFUSED);
	EXPECT_TEXT(0, host.calls, CANNOT "cannot open /engine: No such file "
	    "or directory; start the engine or set container_socket");
}

static void
podman_needs_no_socket(void)
{
#define PODMAN_RUN(verb) "systemd-run env INVOCATION_ID podman container " \
	verb " c;"
	const struct owner owner = { .name = "c", .socket = "/engine",
		.podman = true };
	struct container container;

	reset();
	(void)container_find(&container, &owner);
	EXPECT_TEXT(0, host.calls, QUERY);
	reset();
	host.files = "";
	host.description = "[" PLAIN "]";
	EXPECT(0, container_control(&owner, "stop"), STEP_CODE_DONE);
	EXPECT_TEXT(0, host.calls, PODMAN_RUN("inspect") PODMAN_RUN("stop"));
	host.failing = "stop";
	EXPECT(0, container_control(&owner, "stop"), STEP_CODE_REFUSED);
	host.failing = "inspect";
	host.description = "[]";
	CU_ASSERT(!container_find(&container, &owner) && container.missing);
	host.description = "";
	CU_ASSERT(!container_find(&container, &owner) && !container.missing);
	EXPECT_TEXT(0, container.problem,
	    "podman inspect c exited with status 1");
}

static void
oversized_log_is_requested_again(void)
{
#define LOG(query)	"GET f0/logs?stdout=1&stderr=1&timestamps=1&" query ";"
#define HALF		((size_t)8 << 20)
	static const struct {
		int64_t		 since_s;
		size_t		 lines, bytes;
		const char	*calls;
	} cases[] = {
		{ 0, LOG_LINES_MAX + 1, HALF + 1, LOG("since=0") },
		{ -1, LOG_LINES_MAX, HALF + 1, LOG("tail=1000") },
		{ -1, LOG_LINES_MAX + 1, HALF, LOG("tail=1001") },
		{ -1, LOG_LINES_MAX + 1, HALF + 1,
		    LOG("tail=1001") LOG("tail=1000") },
	};
	struct container container = { .id = "f0", .owner.socket = "/engine" };
	struct buf text;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		host.statuses[0] = host.statuses[1] = 200;
		host.log_bytes = cases[i].bytes;
		EXPECT(i, container_read_log(&container, cases[i].since_s,
		    cases[i].lines, &text), true);
		EXPECT_TEXT(i, host.calls, cases[i].calls);
		free(text.text);
	}
}

static const struct suite_test tests[] = {
	{ "a server never runs as root unless that is configured",
	    server_never_runs_as_root_unless_configured },
	{ "only a new unprivileged user is recorded",
	    only_a_new_unprivileged_user_is_recorded },
	{ "only the service uses a transient unit",
	    only_the_service_uses_a_transient_unit },
	{ "the user's own engine is preferred", own_engine_is_preferred },
	{ "a container is controlled by its ID",
	    container_is_controlled_by_its_id },
	{ "Podman needs no socket", podman_needs_no_socket },
	{ "an oversized log is requested again",
	    oversized_log_is_requested_again },
};

SUITE_MAIN("effector-launch", tests)
