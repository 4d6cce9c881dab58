#include "tests/unit/effector/steps/world.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include <drover/segment.h>

#include "collect/process_table.h"
#include "effector/rights/server_store.h"
#include "lib/file.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/scratch.h"

#define TESTS_MAX	64
#define FOREVER_MS		86400000

/* Declare a replacement with the type of the original, and start its body. */
#define MOCK(type, name, ...)						\
	extern __typeof__(name) __wrap_##name, __real_##name;		\
	type __wrap_##name(__VA_ARGS__)
#define UNUSED	__attribute__((unused))
#define BACKEND	UNUSED const struct config_backend_entry *backend
#define ASKED	UNUSED const struct step_context *asked

struct world world;
struct config world_config;
struct config_backend_entry world_backend;
struct step_context step;
char world_directory[SCRATCH_BYTES];

static char open_url[32], closed_url[32], last_call[256];
static size_t last_call_at, repeats;

static void __attribute__((format(printf, 1, 2)))
record(const char *format, ...)
{
	char call[sizeof(last_call)];
	va_list list;

	va_start(list, format);
	str_vfmt(call, sizeof(call), format, list);
	va_end(list);
	if (world.calls[0] != '\0' && strcmp(call, last_call) == 0) {
		world.calls[last_call_at] = '\0';
		str_add(world.calls, sizeof(world.calls), "*%zu", ++repeats);
		return;
	}
	str_add(world.calls, sizeof(world.calls), "%s%s",
	    world.calls[0] != '\0' ? " " : "", call);
	str_set(last_call, sizeof(last_call), call);
	last_call_at = strlen(world.calls);
	repeats = 1;
}

static void
pass_time(int64_t ms)
{
	world.now_ms += ms;
	/* An operation that waits forever must fail the test quickly. */
	if (world.now_ms > FOREVER_MS)
		abort();
}

static void
replace(char *text, size_t size, const char *old, const char *new)
{
	char rest[4096], *at = text;

	while (old[0] != '\0' && (at = strstr(at, old)) != NULL) {
		str_set(rest, sizeof(rest), at + strlen(old));
		*at = '\0';
		str_add(text, size, "%s%s", new, rest);
		at += strlen(new);
	}
}

void
world_reset(const char *script)
{
	world = (struct world){ .started_lives_ms = FOREVER_MS,
		.child_name = "one" };
	str_set(world.script, sizeof(world.script), script);
	replace(world.script, sizeof(world.script), "'", "\"");
	world_backend = *owner_make_backend("one", closed_url);
	world_backend.name = "one";
	world_config = (struct config){ .backends = &world_backend,
		.backend_count = 1, .node.name = "n1", .rpc.command = "",
		.router.listen = "127.0.0.1:2", .healing.drill_key_file = "" };
	step = (struct step_context){ .config = &world_config,
		.directory = world_directory, .logs = "/logs",
		.state_directory = world_directory,
		.runtime_directory = world_directory, .configuration = "-",
		.target = "n1/one", .argument = "tiny" };
}

void
world_use_command(bool listens)
{
	world_backend.command = "serve now";
	world_backend.url = listens ? open_url : closed_url;
}

void
world_set_child(pid_t pid, bool lives)
{
	world.child = (struct supervised_child){ .pid = pid };
	world.exit_ms[pid] = lives ? FOREVER_MS : 0;
}

void
world_write(const char *name, const char *text)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%.*s", world_directory,
	    (int)strcspn(name, "/"), name);
	if (strchr(name, '/') != NULL)
		(void)mkdir(path, 0700);
	str_setf(path, sizeof(path), "%s/%s", world_directory, name);
	CU_ASSERT_EQUAL(file_save(path, 0600,
	    &(struct file_piece){ text, strlen(text) }, 1), 0);
}

const char *
world_read(const char *name)
{
	static char text[256];
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", world_directory, name);
	return file_read_text(path, 0, text, sizeof(text)) < 0 ? "(missing)" :
	    text;
}

void
world_expect_text(const char *text, const char *expected, const char *file,
    unsigned int line)
{
	bool equal = strcmp(text, expected) == 0;

	if (!equal)
		printf("\n%s:%u:\nexpected: %s\n  actual: %s\n", file, line,
		    expected, text);
	(void)CU_assertImplementation(equal, line, "equal texts", file, "",
	    CU_FALSE);
}

void
world_expect_step(builtin_function *operation, int code, const char *output,
    const char *calls, const char *file, unsigned int line)
{
	char printed[2048] = "", actual[4096], expected[4096];
	int result, descriptors = descriptors_count();
	FILE *original = stdout;

	world.calls[0] = '\0';
	stdout = fmemopen(printed, sizeof(printed) - 1, "w");
	result = operation(&step);
	fclose(stdout);
	stdout = original;
	if (str_has_suffix(printed, "\n"))
		printed[strlen(printed) - 1] = '\0';
	replace(printed, sizeof(printed), world_backend.url, "URL");
	replace(printed, sizeof(printed), world_directory, "~");
	str_fmt(actual, sizeof(actual), "%d: %s [%s] %d open", result, printed,
	    calls != NULL ? world.calls : "",
	    descriptors_count() - descriptors);
	str_fmt(expected, sizeof(expected), "%d: %s [%s] 0 open", code, output,
	    calls != NULL ? calls : "");
	world_expect_text(actual, expected, file, line);
}

void
world_expect_steps(builtin_function *operation,
    const struct scripted_step *cases, size_t count, const char *file)
{
	for (size_t i = 0; i < count; i++) {
		world_reset(cases[i].script);
		world_expect_step(operation, cases[i].code, cases[i].output,
		    cases[i].calls, file, cases[i].line);
	}
}

/* The clock. */

MOCK(int, clock_gettime, clockid_t clock, struct timespec *time)
{
	int64_t ms = world.now_ms + (clock == CLOCK_BOOTTIME ? WORLD_BOOT_MS :
	    clock == CLOCK_REALTIME ? WORLD_UNIX_MS : 0);

	*time = (struct timespec){ ms / 1000, ms % 1000 * 1000000 };
	return 0;
}

MOCK(int, poll, struct pollfd *files, nfds_t count, int timeout_ms)
{
	if (count > 0)
		return __real_poll(files, count, timeout_ms);
	pass_time(timeout_ms);
	return 0;
}

MOCK(int, nanosleep, const struct timespec *time, UNUSED struct timespec *left)
{
	pass_time(time->tv_sec * 1000 + time->tv_nsec / 1000000);
	return 0;
}

MOCK(unsigned int, sleep, unsigned int seconds)
{
	pass_time(seconds * 1000L);
	return 0;
}

/* The server. */

static char *
find_response(char *line, const char *path)
{
	for (; *line != '\0'; line = strchr(line, ';') + 1)
		if (str_has_prefix(line, path) && line[strlen(path)] == ' ')
			return line;
	return NULL;
}

static long
respond(const char *path, const json_t *body, json_t **object)
{
	char *line = find_response(world.script, path), *text, *end;
	long status;

	record("%s", path);
	pass_time(world.response_ms);
	if (body != NULL) {
		text = json_dumps(body, JSON_COMPACT);
		str_clip(world.body, sizeof(world.body), text);
		replace(world.body, sizeof(world.body), "\"", "'");
		free(text);
	}
	*object = NULL;
	if (line == NULL) {
		*object = json_object();
		return 404;
	}
	status = strtol(line + strlen(path), &text, 10);
	end = strchr(text, ';');
	if (end > text) {
		*object = json_loadb(text, (size_t)(end - text), 0, NULL);
		CU_ASSERT_PTR_NOT_NULL(*object);
	}
	if (find_response(end + 1, path) != NULL)
		memmove(line, end + 1, strlen(end));
	return status;
}

MOCK(long, ask, BACKEND, const char *path, const json_t *body,
    UNUSED long wait_ms, json_t **object)
{
	return respond(path, body, object);
}

MOCK(long, ask_with, BACKEND, const char *path, json_t *body,
    UNUSED long wait_ms, json_t **object)
{
	long status = respond(path, body, object);

	json_decref(body);
	return status;
}

MOCK(long, ask_router, UNUSED const struct config *config, const char *path,
    const char *header, const json_t *body, UNUSED long wait_ms,
    json_t **object, FILE *head)
{
	char name[64];

	str_set(world.header, sizeof(world.header), header);
	str_setf(name, sizeof(name), "r%s", path);
	if (head != NULL)
		fputs("Drover-Backend: n1/one\r\n", head);
	return respond(name, body, object);
}

MOCK(bool, occupant_is_router, const char *listen)
{
	return listen[0] != '\0' && !world.router_is_off;
}

MOCK(void, ask_filter_error, BACKEND, UNUSED json_t *object)
{
	record("filter");
}

MOCK(long, ask_unload, BACKEND, const char *model, long wait_ms)
{
	record("unload(%s,%ld)", model, wait_ms);
	return 200;
}

MOCK(void, ask_delete, BACKEND, const char *model, UNUSED long wait_ms)
{
	record("delete(%s)", model);
}

/* Processes. */

MOCK(int, kill, pid_t pid, int number)
{
	if (number != 0)
		record("kill(%d,%s)", (int)pid, sigabbrev_np(number));
	errno = world.kill_error;
	return world.kill_error == 0 ? 0 : -1;
}

MOCK(int, supervised_read, UNUSED const char *directory, const char *name,
    struct supervised_child *child)
{
	*child = world.child;
	return child->pid != 0 && strcmp(name, world.child_name) == 0 ? 0 :
	    -ENOENT;
}

MOCK(bool, supervised_lives, const struct supervised_child *child)
{
	return child->pid >= WORLD_PIDS ||
	    world.now_ms < world.exit_ms[child->pid];
}

MOCK(int, supervised_of_pid, struct supervised_child *child, pid_t pid)
{
	*child = (struct supervised_child){ .pid = pid };
	return __wrap_supervised_lives(child) ? 0 : -ESRCH;
}

MOCK(bool, supervised_is_stopped, UNUSED const struct supervised_child *child)
{
	return world.is_stopped;
}

MOCK(bool, supervised_is_of_boot, UNUSED const struct supervised_child *child)
{
	return !world.of_other_boot;
}

MOCK(bool, supervised_is_of_run, UNUSED const struct supervised_child *child)
{
	return !world.of_other_run;
}

MOCK(bool, supervised_ends, const struct supervised_child *child,
    int64_t wait_ms)
{
	record("await(%d,%ld)", (int)child->pid, (long)wait_ms);
	pass_time(MAX(MIN(wait_ms, world.exit_ms[child->pid] - world.now_ms),
	    0));
	return !__wrap_supervised_lives(child);
}

MOCK(int, supervised_stop, const struct supervised_child *child,
    int64_t grace_ms)
{
	record("stop(%d,%ld)", (int)child->pid, (long)grace_ms);
	if (world.stop_error == 0)
		world.exit_ms[child->pid] = 0;
	return world.stop_error;
}

MOCK(int, supervised_run, UNUSED const char *directory, const char *name,
    char *const words[], const char *log, UNUSED const struct runner *runner)
{
	record("run(%s,%s,%s)", name, basename(words[0]), log);
	if (world.start_error != 0)
		return world.start_error;
	str_set(world.child_name, sizeof(world.child_name), name);
	world.child = (struct supervised_child){ .pid = WORLD_STARTED_PID,
		.started_ms = WORLD_BOOT_MS + world.now_ms };
	world.exit_ms[WORLD_STARTED_PID] = world.now_ms +
	    world.started_lives_ms;
	return 0;
}

MOCK(int, transient_run, ASKED, const char *name, char *const words[],
    const char *log, const struct runner *runner)
{
	return __wrap_supervised_run("", name, words, log, runner);
}

MOCK(void, family_of, struct family *family, UNUSED pid_t server)
{
	family->count = world.leftovers;
}

MOCK(void, family_of_session, struct family *family,
    const struct supervised_child *server, UNUSED const char *name)
{
	record("session(%d)", (int)server->pid);
	family->count = world.leftovers;
}

MOCK(void, family_orphans, struct family *family, UNUSED pid_t server)
{
	record("orphans");
	family->count = world.leftovers;
}

MOCK(size_t, family_end, const struct family *family)
{
	return family->count;
}

MOCK(int, family_runner, struct supervised_child *runner, pid_t server,
    const char *model)
{
	record("runner(%d,%s)", (int)server, model);
	*runner = (struct supervised_child){ .pid = world.runner_pid };
	return runner->pid != 0 ? 0 : -ESRCH;
}

MOCK(struct occupant, occupant_find, BACKEND)
{
	return world.occupant;
}

MOCK(pid_t, occupant_find_holder, UNUSED const char *url)
{
	return world.occupant.holder;
}

MOCK(void, holder_name, int pid, char name[HOLDER_NAME_BYTES])
{
	str_setf(name, HOLDER_NAME_BYTES, "p%d", pid);
}

MOCK(bool, holder_is_proxy, UNUSED int pid)
{
	return world.holder_is_proxy;
}

MOCK(int, runner_find, struct runner *runner, ASKED, BACKEND)
{
	*runner = world.runner;
	return world.runner_error;
}

MOCK(void, runner_seen, ASKED, BACKEND, pid_t pid)
{
	record("user(%d)", (int)pid);
}

MOCK(void, server_store_remember, UNUSED const char *state, BACKEND,
    UNUSED const char *volume)
{
	record("store");
}

/* Units and containers. */

MOCK(bool, owner_find, struct owner_search *search, UNUSED const char *state,
    BACKEND)
{
	*search = world.search;
	return search->owner.kind != DROVER_REPAIR_UNKNOWN;
}

MOCK(bool, tune_unit, ASKED, BACKEND, UNUSED const struct owner *owner)
{
	record("tune");
	return !world.cannot_tune;
}

MOCK(int, unit_restart, const struct owner *owner)
{
	record("restart(%s)", owner->name);
	return world.control_code;
}

MOCK(int, unit_control, const struct owner *owner, const char *verb)
{
	record("%s(%s)", verb, owner->name);
	return world.control_code;
}

MOCK(bool, unit_read, struct unit_status *status,
    UNUSED const struct owner *owner)
{
	*status = world.unit;
	return true;
}

MOCK(int, container_control, const struct owner *owner, const char *action)
{
	record("container-%s(%s)", action, owner->name);
	return world.control_code;
}

MOCK(bool, container_find, struct container *container,
    UNUSED const struct owner *owner)
{
	record("inspect");
	*container = world.container;
	return container->problem[0] == '\0';
}

/* The core's segment.  An attachment is a descriptor, so that leaks show. */

static int attachment;

MOCK(int, drover_segment_path, UNUSED const char *directory, const char *name,
    char *path, size_t size)
{
	return str_copy(path, size, name);
}

MOCK(int, drover_segment_attach, struct drover_segment **segment,
    UNUSED const char *path)
{
	*segment = NULL;
	attachment = open("/dev/null", O_RDONLY | O_CLOEXEC);
	return 0;
}

MOCK(void, drover_segment_detach, UNUSED struct drover_segment *segment)
{
	close(attachment);
}

MOCK(void, drover_segment_info, UNUSED const struct drover_segment *segment,
    struct drover_segment_info *info)
{
	*info = (struct drover_segment_info){ .writer_pid = 0 };
}

MOCK(int, drover_table_find, UNUSED const struct drover_segment *segment,
    const char *name)
{
	return strcmp(name, "request") == 0 ? 0 : -ENOENT;
}

MOCK(int, drover_table_describe, UNUSED const struct drover_segment *segment,
    UNUSED uint32_t table, struct drover_table *shape)
{
	*shape = (struct drover_table){ .row_bytes = sizeof(world.request),
		.rows_max = 3 };
	return 0;
}

MOCK(int64_t, drover_table_copy, UNUSED const struct drover_segment *segment,
    UNUSED uint32_t table, void *rows, UNUSED uint32_t capacity,
    UNUSED uint64_t *version)
{
	if (world.now_ms < world.request_until_ms)
		memcpy(rows, &world.request, sizeof(world.request));
	return 2;
}

/* Reserve a port for the life of the program. */
static bool
open_port(char url[32], bool listens)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t length = sizeof(address);

	if (fd == -1 || bind(fd, (struct sockaddr *)&address, length) != 0 ||
	    (listens && listen(fd, 128) != 0) ||
	    getsockname(fd, (struct sockaddr *)&address, &length) != 0)
		return false;
	str_setf(url, 32, "http://127.0.0.1:%u", ntohs(address.sin_port));
	return true;
}

int
main(int argc, char **argv)
{
#define WORLD_LIST(name)	name##_tests,
	static const struct suite_test *const lists[] = {
		WORLD_SUITES(WORLD_LIST) };
	struct suite_test tests[TESTS_MAX];
	char command[SCRATCH_BYTES + 16];
	size_t count = 0;
	int status;

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		for (size_t j = 0; lists[i][j].name != NULL; j++) {
			if (count == TESTS_MAX)
				return 2;
			tests[count++] = lists[i][j];
		}
	str_set(world_directory, SCRATCH_BYTES, "/tmp/effector-steps.XXXXXX");
	if (!open_port(open_url, true) || !open_port(closed_url, false) ||
	    mkdtemp(world_directory) == NULL)
		return 2;
	status = suite_run("effector-steps", tests, count, argc, argv);
	str_setf(command, sizeof(command), "rm -rf %s", world_directory);
	return system(command) == 0 ? status : 2;
}
