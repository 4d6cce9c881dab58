/*
 * Test how an operation's process chooses between a hook and built-in code, and
 * how it sends requests.  No process is started, and no request is sent.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/key_file.h"
#include "effector/builtin.h"
#include "effector/hook.h"
#include "effector/rights/server_user.h"
#include "effector/settings/server_secrets.h"
#include "http/http_curl.h"
#include "lib/file.h"
#include "rules/plan.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/effector/actions/trace.h"
#include "tests/unit/scratch.h"

static struct scene {
	const char	*configuration;
	/* The only operation with a hook, and the result of finding it. */
	const char	*hook;
	int		 hook_error;
	pid_t		 child;
	int		 child_status;
	char		 environment[512];
	/* If not 0, the output of a transfer is cut to this length. */
	size_t		 output_bytes;
	const char	*ca_text;
} scene;
/* The configuration that has not been freed; a process can exit with one. */
static struct config *open_config;
static char scratch[SCRATCH_BYTES], path[PATH_MAX];

MOCK(int, config_load, struct config **config, const char *file,
    struct config_errors *errors)
{
	int error = __real_config_load(config, file, errors);

	open_config = *config;
	return error;
}

MOCK(int, config_load_text, struct config **config, const char *name,
    const char *text, size_t length, struct config_errors *errors)
{
	int error = __real_config_load_text(config, name, text, length, errors);

	open_config = *config;
	return error;
}

MOCK(void, config_free, struct config *config)
{
	if (config == open_config)
		open_config = NULL;
	__real_config_free(config);
}

MOCK(void, exit, int status)
{
	trace_note("exit %d", status);
	trace_leave();
}

MOCK(int, hook_directory, char *directory, size_t size)
{
	str_set(directory, size, "hooks");
	return trace_error("hook_directory");
}

MOCK(int, hook_find, const char *directory, const char *op, bool probe,
    char *file, size_t size, char why[257])
{
	if (strcmp(op, scene.hook) != 0)
		return -ENOENT;
	str_setf(file, size, "%s/%s%s", directory, op, probe ? ".probe" : "");
	str_set(why, 257, scene.hook_error != 0 ? "unsafe" : "");
	return scene.hook_error;
}

MOCK(int, place_open, UNUSED const char *state, const char *name,
    char place[PLACE_BYTES])
{
	str_set(place, PLACE_BYTES, name);
	return trace_error(name);
}

MOCK(int, model_load, const struct step_context *asked)
{
	trace_note("load %s %s of %d in %s %s%s", asked->target,
	    asked->argument, (int)asked->plan, asked->directory, asked->logs,
	    asked->uses_copy ? " from copy" : "");
	return STEP_CODE_DONE;
}

MOCK(int, model_load_probe, const struct step_context *asked)
{
	trace_note("probe since %d", (int)asked->started_ms);
	return STEP_CODE_DONE;
}

MOCK(int, backend_restarted, const struct step_context *asked)
{
	trace_note("verify %s", asked->argument);
	return STEP_CODE_DONE;
}

MOCK(mode_t, umask, mode_t mask)
{
	str_add(scene.environment, sizeof(scene.environment), "%03o ", mask);
	return 0;
}

MOCK(int, clearenv, void)
{
	return trace_error("clearenv");
}

MOCK(int, setenv, const char *name, const char *value, UNUSED int replace)
{
	str_add(scene.environment, sizeof(scene.environment), "%s=%s ", name,
	    value);
	return trace_error(name);
}

MOCK(int, chdir, UNUSED const char *directory)
{
	return trace_error("chdir");
}

MOCK(int, execv, UNUSED const char *file, char *const words[])
{
	struct rlimit limit;

	CU_ASSERT(getrlimit(RLIMIT_CORE, &limit) == 0 && limit.rlim_max == 0);
	trace_words(words);
	if (trace_error("execv") == 0)
		trace_leave();
	return -1;
}

MOCK(pid_t, fork, void)
{
	return trace_error("fork") != 0 ? -1 : scene.child;
}

MOCK(pid_t, waitpid, pid_t pid, int *status, UNUSED int flags)
{
	struct sigaction action;

	CU_ASSERT(sigaction(SIGTERM, NULL, &action) == 0 &&
	    action.sa_handler == SIG_IGN);
	*status = scene.child_status;
	return trace_error("waitpid") != 0 ? -1 : pid;
}

/* Each reading of the clock takes a second. */
MOCK(int, clock_gettime, UNUSED clockid_t clock, struct timespec *time)
{
	static time_t now_s = 100;

	*time = (struct timespec){ .tv_sec = now_s++ };
	return 0;
}

MOCK(const char *, http_curl_load, void)
{
	return trace_error("libcurl") != 0 ? "not found" : NULL;
}

MOCK(void FORMATS(2), http_curl_header, UNUSED struct http_curl *request,
    const char *format, ...)
{
	char line[256];
	va_list list;

	va_start(list, format);
	str_vfmt(line, sizeof(line), format, list);
	va_end(list);
	trace_note("%s", line);
}

MOCK(void, http_curl_free, UNUSED struct http_curl *request)
{
	trace_note("free");
}

MOCK(const char *, http_curl_perform, struct http_curl *request)
{
	char ca[16] = "";

	CU_ASSERT_FALSE(request->no_memory);
	if (scene.ca_text != NULL) {
		CU_ASSERT(str_has_prefix(request->ca, "/proc/self/fd/"));
		CHECK(0, file_read_line(request->ca, ca, sizeof(ca)));
		CHECK_TEXT(scene.ca_text, ca);
	}
	trace_note("%s %s %s", request->method != NULL ? request->method :
	    request->body != NULL ? "POST" : "GET", request->url,
	    request->body != NULL ? request->body : "-");
	fputs("head", request->head);
	request->status = strstr(request->url, "real:1/api/version") != NULL ?
	    200 : 201;
	request->response.text = "{\"error\":\"a\"}\n{}";
	request->response.length = strlen(request->response.text);
	return trace_error("transfer") != 0 ? "timed out" : NULL;
}

/* Run a transfer in this process, on a copy as in a child. */
MOCK(int, server_user_run, UNUSED const struct server_user *user,
    struct server_task *task)
{
	struct http_curl request = *(struct http_curl *)task->context;
	int output = memfd_create("output", MFD_CLOEXEC);
	int error = task->run(&request, output);

	trace_note("limit %d", task->timeout_ms);
	task->output->text = malloc(256);
	task->output->length = (size_t)pread(output, task->output->text,
	    scene.output_bytes != 0 ? scene.output_bytes : 256, 0);
	close(output);
	return error != 0 ? error : trace_error("child");
}

MOCK(int, key_file_read, const char *file, char key[KEY_FILE_BYTES])
{
	str_set(key, KEY_FILE_BYTES, file);
	return 0;
}

MOCK(void, server_secrets_filter_error, const char *state,
    UNUSED const struct config_backend_entry *backend, UNUSED json_t *response)
{
	trace_note("filter %s", state);
}

static void
reset(const char *hook)
{
	config_free(open_config);
	scene = (struct scene){ .configuration = "-", .hook = hook,
		.child = 70 };
	trace_failing = "";
	ask_hide_secrets(NULL);
}

static const char *flags = "0", *number = "0";

/* Run act_main(), and return its trace followed by its output. */
static const char *
act(const char *how, const char *op, const char *argument)
{
	const char *argv[] = { "drover-effector", how, "state",
		scene.configuration, op, "n1", "1.2.3", "4", "n1/a", argument,
		"6", flags, number, NULL };
	static char text[256];
	FILE *output = stdout;

	config_free(open_config);
	memset(text, 0, sizeof(text));
	stdout = fmemopen(text, sizeof(text) - 1, "w");
	CATCH(act_main(ACT_ARGUMENTS, (char **)argv));
	fclose(stdout);
	stdout = output;
	text[strcspn(text, "\n")] = '\0';
	if (text[0] != '\0')
		trace_note("%s", text);
	return trace_take();
}

#define ACT(op)		act("--act", op, "m")
#define PROBE(op)	act("--probe", op, "m")
#define LATER(text)	"<exit 10><" text ">"
#define REFUSED(text)	"<exit 20><" text ">"
#define UNKNOWN(text)	"<exit 30><" text ">"
#define LOADS		"<load n1/a m of 1 in effector backends"
#define IO_ERROR	"Input/output error"
#define RUNS(hook, argument) "<run hooks/" hook " n1 1.2.3 4 n1/a " argument ">"

static void
builtin_runs_if_there_is_no_hook(void)
{
	reset("");
	CATCH(act_main(2, (char *[]){ "drover-effector", "--act", NULL }));
	TRACED("<exit 64>");
	CHECK_TEXT(LOADS "><exit 0>", ACT("model.load"));
	CU_ASSERT_PTR_NULL(open_config);
	ask_filter_error(NULL, NULL);
	TRACED("<filter state>");
	CHECK_TEXT("<probe since 6><exit 0>", PROBE("model.load"));
	CHECK_TEXT(REFUSED("a is not built in, and there is no hook of that "
	    "name"), ACT("a"));
	CHECK_TEXT(UNKNOWN("cannot determine whether tune.undo took effect"),
	    PROBE("tune.undo"));
	trace_failing = "effector";
	CHECK_TEXT(LATER("state: " IO_ERROR), ACT("model.load"));
	trace_failing = "backends";
	CHECK_TEXT(UNKNOWN("state: " IO_ERROR), PROBE("model.load"));
	reset("model.load");
	trace_failing = "hook_directory";
	CHECK_TEXT(LOADS "><exit 0>", ACT("model.load"));
}

static void
hook_takes_precedence(void)
{
	static const char *const steps[] = { "clearenv", "PATH", "LANG",
		"DROVER_OP", "DROVER_NODE", "DROVER_TARGET", "DROVER_ARGUMENT",
		"chdir" };

	reset("model.load");
	CHECK_TEXT(RUNS("model.load", "m"), ACT("model.load"));
	CHECK_TEXT("077 PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "
	    "DROVER_OP=model.load DROVER_NODE=n1 DROVER_TARGET=n1/a "
	    "DROVER_ARGUMENT=m ", scene.environment);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		trace_failing = steps[i];
		CHECK_TEXT(REFUSED(IO_ERROR), ACT("model.load"));
	}
	trace_failing = "execv";
	CHECK_TEXT(RUNS("model.load.probe", "m")
	    UNKNOWN("hooks/model.load.probe: " IO_ERROR), PROBE("model.load"));
	scene.hook_error = -EPERM;
	CHECK_TEXT(REFUSED("unsafe"), ACT("model.load"));
	scene.hook_error = -ENOEXEC;
	CHECK_TEXT(UNKNOWN("unsafe"), PROBE("model.load"));
	reset("settings.restore");
	CHECK_TEXT(RUNS("settings.restore", "m"), ACT("settings.restore"));
}

static void
hook_gets_its_form_of_the_input(void)
{
	number = "90";
	reset("disk.clean");
	CHECK_TEXT(RUNS("disk.clean", "m"), ACT("disk.clean"));
	flags = "1";
	reset("model.unload");
	CHECK_TEXT(RUNS("model.unload", "m"), ACT("model.unload"));
	flags = "4";
	reset("model.pull");
	CHECK_TEXT(RUNS("model.pull", "m"), ACT("model.pull"));
	reset("model.bench");
	CHECK_TEXT(RUNS("model.bench", "m peer"), ACT("model.bench"));
	flags = "16";
	reset("drill.begin");
	CHECK_TEXT(RUNS("drill.begin", "90 freeze m"), ACT("drill.begin"));
	flags = number = "0";
}

static void
upgrade_needs_a_way_back(void)
{
	reset("backend.upgrade");
	CHECK_TEXT(REFUSED("install the hooks backend.upgrade and "
	    "backend.downgrade first; see drover-rollout(7)"),
	    ACT("backend.upgrade"));
	CHECK_TEXT(RUNS("backend.upgrade.probe", "m"),
	    PROBE("backend.upgrade"));
	reset("backend.downgrade");
	CHECK_TEXT(REFUSED("backend.upgrade is not built in, and there is no "
	    "hook of that name"), ACT("backend.upgrade"));
	scene.hook_error = -EPERM;
	CHECK_TEXT(REFUSED("unsafe"), ACT("backend.upgrade"));
}

static void
restart_by_hook_is_verified(void)
{
	reset("backend.restart");
	CHECK_TEXT("<verify m><exit 0>", ACT("backend.restart"));
	CU_ASSERT(signal(SIGTERM, SIG_DFL) == SIG_DFL);
	CHECK_TEXT(RUNS("backend.restart.probe", ""), PROBE("backend.restart"));
	trace_failing = "waitpid";
	CHECK_TEXT("<exit 30>", ACT("backend.restart"));
	trace_failing = "fork";
	CHECK_TEXT(LATER(IO_ERROR), ACT("backend.restart"));
	trace_failing = "";
	scene.child_status = W_EXITCODE(STEP_CODE_REFUSED, 0);
	CHECK_TEXT("<exit 20>", ACT("backend.restart"));
	scene.child_status = W_EXITCODE(0, SIGKILL);
	CHECK_TEXT("<exit 30>", ACT("backend.restart"));
	scene.child = 0;
	CHECK_TEXT(RUNS("backend.restart", ""), ACT("backend.restart"));
	(void)signal(SIGTERM, SIG_DFL);
}

static void
write_file(const char *text)
{
	str_setf(path, sizeof(path), "%s/file", scratch);
	CHECK(0, file_replace(path, 0600, &(struct file_piece){ text,
	    strlen(text) }, 1, FILE_UNSYNCED));
}

static const char *
act_with_copy(const char *how, const char *op)
{
	const char *calls;

	CHECK(ACT_COPY_FD, dup2(act_saved_configuration(), ACT_COPY_FD));
	calls = act(how, op, "m");
	CHECK(-1, fcntl(ACT_COPY_FD, F_GETFD));
	return calls;
}

#define UNREADABLE	LATER("the configuration cannot be read")

static void
last_valid_configuration_is_the_fallback(void)
{
	int descriptors;

	reset("drill.end");
	scratch_make(scratch, "effector-act");
	scene.configuration = path;
	/* Keep the copy away from the descriptor at which a child gets it. */
	CHECK(ACT_COPY_FD, dup2(STDERR_FILENO, ACT_COPY_FD));
	act_save_configuration(NULL);
	CHECK(-1, act_saved_configuration());
	write_file("healing:\n  hooks: /old\n");
	act_save_configuration(path);
	descriptors = descriptors_count();
	write_file("healing:\n  hooks: /new\n");
	act_save_configuration(path);
	CU_ASSERT_PTR_NULL(open_config);
	write_file("nonsense: 1\n");
	act_save_configuration(path);
	CHECK(descriptors, descriptors_count());
	CHECK_TEXT(UNREADABLE, ACT("model.load"));
	CHECK(descriptors, descriptors_count());

	CHECK_TEXT(LOADS " from copy><exit 0>",
	    act_with_copy("--act", "model.load"));
	CHECK_TEXT("<run /new/drill.end n1 1.2.3 4 n1/a m>",
	    act_with_copy("--act", "drill.end"));
	CHECK_TEXT(UNREADABLE, act_with_copy("--act", "drill.begin"));
	CHECK_TEXT(UNREADABLE, act_with_copy("--act", "tune.try"));
	scene.hook = "tune.try";
	CHECK_TEXT("<run /new/tune.try.probe n1 1.2.3 4 n1/a m>",
	    act_with_copy("--probe", "tune.try"));
	write_file("healing:\n  hooks: /file\n");
	CHECK_TEXT("<run /file/tune.try n1 1.2.3 4 n1/a m>",
	    act_with_copy("--act", "tune.try"));
	scratch_remove(scratch);
}

static struct config_backend_entry backend;

static void
reset_backend(void)
{
	reset("");
	backend = *owner_make_backend("a", "http://host:1/base");
}

/* Send a GET, and return the trace followed by the status and the error. */
static const char *
get(long wait_ms)
{
	int descriptors = descriptors_count();
	json_t *object;
	long status = ask(&backend, "/a", NULL, wait_ms, &object);

	trace_note("%ld %s", status, ask_error(object));
	json_decref(object);
	CHECK(descriptors, descriptors_count());
	return trace_take();
}

#define JSON		"<Content-Type: application/json>"
#define GETS		JSON "<GET http://host:1/base/a -><limit 0><free>"

static void
request_has_the_credentials_of_its_backend(void)
{
	reset_backend();
	CHECK_TEXT(GETS "<201 a>", get(0));
	CHECK(2e9, ask_get_overhead_ns());
	CHECK_TEXT(JSON "<GET http://host:1/base/a -><limit 5001><free>"
	    "<201 a>", get(1));
	backend.key_file = "k";
	ask_hide_secrets("state");
	CHECK_TEXT("<Authorization: Bearer k>" GETS "<filter state><201 a>",
	    get(0));

	reset_backend();
	scratch_make(scratch, "effector-act");
	write_file(scene.ca_text = "authority");
	backend.ca = path;
	CHECK_TEXT(GETS "<201 a>", get(0));
	scratch_remove(scratch);
}

static void
failed_transfer_has_no_response(void)
{
	reset_backend();
	trace_failing = "transfer";
	CHECK_TEXT(GETS "<201 >", get(0));
	trace_failing = "child";
	CHECK_TEXT(GETS "<0 >", get(0));
	trace_failing = "libcurl";
	CHECK_TEXT("<warn cannot load libcurl to query model servers: not "
	    "found>" GETS "<201 a>", get(0));
	CHECK_TEXT(GETS "<201 a>", get(0));
	/* The output has a summary of three numbers, and then the headers. */
	scene.output_bytes = 1;
	CHECK_TEXT(GETS "<0 >", get(0));
	scene.output_bytes = 3 * sizeof(long) + strlen("hea");
	CHECK_TEXT(GETS "<0 >", get(0));
}

#define UNLOADS	"{\"model\": \"m\", \"stream\": false, \"keep_alive\": 0}>" \
		"<limit 0><free>"

static void
model_requests_have_their_bodies(void)
{
	json_t *object;

	reset_backend();
	CHECK(201, ask_unload(&backend, "m", 0));
	TRACED(JSON "<GET http://host:1/base/api/version?drover -><limit 8000>"
	    "<free>" JSON "<POST http://host:1/base/api/generate " UNLOADS);
	ask_delete(&backend, "m", 0);
	TRACED(JSON "<DELETE http://host:1/base/api/delete "
	    "{\"model\": \"m\"}><limit 0><free>");
	CHECK(0, ask_with(&backend, "/a", NULL, 0, &object));
	TRACED("");
	/* Only a server that has passed the test gets the mark. */
	backend = *owner_make_backend("a", "http://real:1");
	CHECK(201, ask_unload(&backend, "m", 0));
	(void)trace_take();
	CHECK(201, ask_unload(&backend, "m", 0));
	TRACED(JSON "<POST http://real:1/api/generate?drover " UNLOADS);
}

static const char *
post_to_router(const char *listen, const char *certificate)
{
	const struct config config = { .router.listen = (char *)listen,
		.router.certificate = (char *)certificate };
	json_t *body = json_object(), *object;
	char head[16] = "";
	FILE *stream = fmemopen(head, sizeof(head), "w");
	long status = ask_router(&config, "/a", "A: b", body, 0, &object,
	    stream);

	fclose(stream);
	trace_note("%ld %s", status, head);
	json_decref(object);
	json_decref(body);
	return trace_take();
}

#define POSTS(url)	"<A: b>" JSON "<POST " url "/a {}><limit 0><free>" \
			"<201 head>"

static void
router_is_reached_at_its_address(void)
{
	reset("");
	CHECK_TEXT(POSTS("http://host:1"), post_to_router("host:1", ""));
	CHECK_TEXT(POSTS("http://127.0.0.1:1"),
	    post_to_router("0.0.0.0:1", ""));
	CHECK_TEXT(POSTS("https://127.0.0.1:1"), post_to_router("[::]:1", "c"));
	CHECK_TEXT("<0 >", post_to_router("", ""));
}

static const struct suite_test tests[] = {
	{ "built-in code runs if there is no hook",
	    builtin_runs_if_there_is_no_hook },
	{ "a hook takes precedence", hook_takes_precedence },
	{ "a hook gets its own form of the input",
	    hook_gets_its_form_of_the_input },
	{ "an upgrade needs a way back", upgrade_needs_a_way_back },
	{ "a restart by a hook is verified", restart_by_hook_is_verified },
	{ "the last valid configuration is the fallback",
	    last_valid_configuration_is_the_fallback },
	{ "a request has the credentials of its backend",
	    request_has_the_credentials_of_its_backend },
	{ "a failed transfer has no response",
	    failed_transfer_has_no_response },
	{ "model requests have their bodies",
	    model_requests_have_their_bodies },
	{ "the router is reached at its address",
	    router_is_reached_at_its_address },
};

SUITE_MAIN("effector-act", tests)
