#include "tests/unit/effector/host/host.h"

#include <sys/prctl.h>
#include <sys/stat.h>

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <stdarg.h>

#include "effector/server/container.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "tests/unit/effector/stopped.h"

#define CHILDREN_MAX	16
#define TESTS_MAX	128
#define HANG_MS		120000

WRAP(builtin_report);
WRAP(container_describe);
WRAP(container_find);
WRAP(container_read_log);
WRAP(file_read_line);
WRAP(file_read_text);
WRAP(getpwuid);
WRAP(netns_of_process);
WRAP(occupant_find);
WRAP(occupant_find_holder);
WRAP(poll);
WRAP(spawn_program);
WRAP(spawn_wait);

struct host host;
struct examination exam;
struct config_backend_entry host_backend;
const struct config host_config = { .backends = &host_backend,
	.backend_count = 1, .collect.model_store = "" };
char host_scratch[] = "/tmp/effector-host.XXXXXX";

static json_t *replaced_files, *texts;
static pid_t children[CHILDREN_MAX];
static size_t child_count;
static int tool_status;

void
host_reset(void)
{
	while (child_count > 0)
		stopped_kill(children[--child_count]);
	history_release(&exam);
	evidence_release(&exam.evidence);
	(void)json_object_clear(replaced_files);
	(void)json_array_clear(texts);
	host = (struct host){ .properties = "", .unit_text = "", .journal = "",
		.container_log = "" };
	host_backend = *owner_make_backend("one", "");
	host_backend.name = "one";
	host_backend.url = HOST_URL;
	exam = (struct examination){ .backend = &host_backend,
		.symptoms = { .error = "", .onset_ms = ONSET_MS },
		.owner = { .kind = DROVER_REPAIR_UNIT, .name = "s.service" },
		.subject = "s.service" };
	/* The test's own control group is not part of the simulated host. */
	host_put("/proc/self/cgroup", "");
}

static pid_t
add_child(pid_t pid)
{
	CU_ASSERT_FATAL(pid > 0 && child_count < CHILDREN_MAX);
	children[child_count++] = pid;
	/* Hide the control groups of the machine that runs the test. */
	host_put_proc(pid, "cgroup", "0::/\n");
	return pid;
}

pid_t
host_spawn(void (*prepare)(void))
{
	int ends[2];
	char byte;
	pid_t pid;

	CU_ASSERT_FATAL(pipe(ends) == 0);
	pid = fork();
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		close(ends[0]);
		if (prepare != NULL)
			prepare();
		close(ends[1]);
		for (;;)
			pause();
	}
	close(ends[1]);
	CU_ASSERT_EQUAL(read(ends[0], &byte, 1), 0);
	close(ends[0]);
	return add_child(pid);
}

pid_t
host_spawn_server(void (*prepare)(void))
{
	exam.server = host_spawn(prepare);
	exam.processes[exam.process_count++] = exam.server;
	host_put_proc(exam.server, "comm", "server\n");
	return exam.server;
}

pid_t
host_spawn_as(pid_t parent, const char *command)
{
	pid_t pid = host_spawn(NULL);

	host_put_stat(pid, 'S', parent, 0);
	host_put_proc(pid, "cmdline", command);
	host_put_proc(pid, "comm", host_format("%.*s\n",
	    (int)strcspn(command, " "), command));
	return pid;
}

pid_t
host_spawn_shell(void)
{
	return add_child(stopped_start("/bin/sh", (const char *[]){ NULL }));
}

const char *
host_format(const char *format, ...)
{
	va_list list;
	json_t *text;

	va_start(list, format);
	text = json_vsprintf(format, list);
	va_end(list);
	(void)json_array_append_new(texts, text);
	return json_string_value(text);
}

void
host_put(const char *path, const char *text)
{
	(void)json_object_set_new(replaced_files, path, json_string(text));
}

void
host_put_proc(pid_t pid, const char *name, const char *text)
{
	host_put(host_format("/proc/%d/%s", (int)pid, name), text);
}

void
host_put_stat(pid_t pid, char state, pid_t parent, int ticks)
{
	host_put_proc(pid, "stat", host_format("%d (a) b) %c %d 0 0 0 0 0 0 0 "
	    "0 0 %d 0 0 0 20 0 1 0 100 0 0 0\n", (int)pid, state, (int)parent,
	    ticks));
}

void
host_join_unit(pid_t pid)
{
	host_put_proc(pid, "cgroup", host_format("0::/user.slice/user-%u.slice/"
	    "user@%u.service/app.slice/s.service\n", geteuid(), geteuid()));
}

json_t *
host_json(const char *text)
{
	char copy[4096], *quote = copy;
	json_t *value;

	if (text == NULL)
		return NULL;
	str_clip(copy, sizeof(copy), text);
	while ((quote = strchr(quote, '\'')) != NULL)
		*quote = '"';
	value = json_loads(copy, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL(value);
	return value;
}

const char *
host_path(const char *name)
{
	return host_format("%s/%s", host_scratch, name);
}

void
host_write(const char *name, const char *text)
{
	FILE *stream;

	for (const char *at = name; (at = strchr(at, '/')) != NULL; at++)
		(void)mkdir(host_path(host_format("%.*s", (int)(at - name),
		    name)), 0755);
	stream = fopen(host_path(name), "we");
	CU_ASSERT_PTR_NOT_NULL(stream);
	if (stream != NULL) {
		fputs(text, stream);
		fclose(stream);
	}
}

const char *
host_read(const char *name)
{
	char text[4096];

	return __real_file_read_text(host_path(name), 0, text,
	    sizeof(text)) < 0 ? "(missing)" : host_format("%s", text);
}

static int
remove_entry(const char *path, const struct stat *status, int type,
    struct FTW *position)
{
	(void)status;
	(void)type;
	(void)position;
	return remove(path);
}

void
host_remove(const char *name)
{
	(void)nftw(host_path(name), remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

void
host_expect_text(const char *text, const char *expected, const char *file,
    unsigned int line)
{
	bool equal = text != NULL && strcmp(text, expected) == 0;

	if (!equal)
		printf("\n%s:%u:\nexpected: %s\n  actual: %s\n", file, line,
		    expected, text != NULL ? text : "(null)");
	(void)CU_assertImplementation(equal, line, "equal texts", file, "",
	    CU_FALSE);
}

static const char *
format_clue(const struct clue *clue)
{
	return host_format("[cause %d, weight %d, survives %d, topics %x] "
	    "%s -> %s", clue->cause, clue->weight, clue->survives_restart,
	    clue->topics, clue->text, clue->advice);
}

void
host_expect_clue(const struct clue *expected, const char *file,
    unsigned int line)
{
	char actual[4096] = "", wanted[4096] = "";

	for (size_t i = 0; i < exam.clue_count; i++)
		APPEND(actual, "%s", format_clue(&exam.clues[i]));
	for (const char *at = format_clue(expected);
	    expected->text[0] != '\0' && *at != '\0'; at++)
		if (*at == '#')
			APPEND(wanted, "%d", (int)exam.server);
		else if (*at == '~')
			APPEND(wanted, "%s", host_scratch);
		else
			APPEND(wanted, "%c", *at);
	host_expect_text(actual, wanted, file, line);
	exam.clue_count = 0;
}

ssize_t
__wrap_file_read_text(const char *path, int flags, char *text, size_t size)
{
	char key[PATH_MAX] = "";
	const char *contents;
	size_t length = 0;

	for (const char *at = path; *at != '\0'; at++)
		if (at[0] != '/' || at[1] != '/')
			key[length++] = *at;
	contents = json_string_value(json_object_get(replaced_files, key));
	if (contents == NULL && !str_has_prefix(key, "/sys/"))
		return __real_file_read_text(path, flags, text, size);
	str_clip(text, size, contents != NULL ? contents : "");
	length = strlen(text);
	if (length > 0 && (str_has_suffix(key, "/cmdline") ||
	    str_has_suffix(key, "/environ"))) {
		for (size_t i = 0; i < length; i++)
			if (text[i] == ' ')
				text[i] = '\0';
		text[++length] = '\0';
	}
	return contents != NULL ? (ssize_t)length : -ENOENT;
}

int
__wrap_file_read_line(const char *path, char *line, size_t size)
{
	if (json_object_get(replaced_files, path) == NULL &&
	    !str_has_prefix(path, "/sys/"))
		return __real_file_read_line(path, line, size);
	if (__wrap_file_read_text(path, 0, line, size) < 0)
		return -ENOENT;
	line[strcspn(line, "\n")] = '\0';
	return 0;
}

/* Like "systemctl show", print only the properties that were requested. */
static void
print_properties(int output, const char *option)
{
	const char *requested = host_format(",%s,", strchr(option, '=') + 1);
	size_t length;

	for (const char *at = host.properties; *at != '\0'; at += length + 1) {
		length = strcspn(at, "\n");
		if (strstr(requested, host_format(",%.*s,",
		    (int)strcspn(at, "="), at)) != NULL)
			dprintf(output, "%.*s\n", (int)length, at);
	}
}

/* The last arguments of systemd-run are a directory, a file and its text. */
static const char *
update_file(char *const *argv, size_t count)
{
	const char *path = host_format("%s/%s", argv[count - 3],
	    argv[count - 2]), *text = argv[count - 1];
	bool removes = str_has_prefix(argv[count - 5], "rm ");
	const char *name, *command;

	if (!str_has_prefix(path, host_scratch))
		return host_format("%s %s\n%s", removes ? "remove" : "write",
		    path, text);
	name = path + strlen(host_scratch) + 1;
	command = host_format("%s %s\n", removes ? "remove" : "write",
	    argv[count - 2]);
	if (host.failing != NULL && strstr(command, host.failing) != NULL)
		return command;
	if (removes)
		host_remove(name);
	else
		host_write(name, text);
	return command;
}

pid_t
__wrap_spawn_program(const struct spawn_options *options, int in, int out,
    int err)
{
	char *const *argv = options->argv, command[2048] = "";
	size_t count;

	(void)in;
	(void)err;
	for (count = 0; argv[count] != NULL; count++)
		if (!str_has_prefix(argv[count], "--property=") &&
		    !str_has_prefix(argv[count], "--output-fields="))
			APPEND(command, "%s%c", argv[count],
			    argv[count + 1] != NULL ? ' ' : '\n');
	if (count < 3)
		abort();
	if (strcmp(argv[0], "systemd-run") == 0 && count > 5)
		str_clip(command, sizeof(command), update_file(argv, count));
	else if (strcmp(argv[0], "journalctl") == 0)
		dprintf(out, "%s", host.journal);
	else if (strcmp(argv[2], "cat") == 0)
		dprintf(out, "%s", host.unit_text);
	else if (strcmp(argv[2], "show") == 0 && count > 3)
		print_properties(out, argv[3]);
	if (strcmp(argv[2], "show") != 0)
		APPEND(host.commands, "%s", command);
	tool_status = host.failing != NULL &&
	    strstr(command, host.failing) != NULL;
	return 0;
}

int
__wrap_spawn_wait(pid_t pid)
{
	(void)pid;
	return tool_status;
}

bool
__wrap_container_describe(struct container *container,
    const struct owner *owner, struct buf *text)
{
	json_t *object = host_json(host.container);

	*container = (struct container){ .owner = *owner,
		.missing = object == NULL && !host.engine_is_down };
	*text = (struct buf){ .text = json_dumps(object, 0) };
	if (text->text != NULL) {
		text->length = strlen(text->text);
		container_parse(container, owner->name, object);
	} else
		APPEND(container->problem, "%s", container->missing ?
		    "no such container" : "no response");
	json_decref(object);
	return host.container != NULL;
}

bool
__wrap_container_find(struct container *container, const struct owner *owner)
{
	struct buf text;
	bool found = __wrap_container_describe(container, owner, &text);

	free(text.text);
	return found;
}

bool
__wrap_container_read_log(struct container *container, int64_t since_s,
    size_t lines, struct buf *text)
{
	(void)container;
	CU_ASSERT(since_s < 0 && lines > 0);
	*text = (struct buf){ .grows = true };
	if (host.container_log[0] != '\0')
		buf_text(text, host.container_log);
	return true;
}

struct occupant
__wrap_occupant_find(const struct config_backend_entry *backend)
{
	(void)backend;
	return host.occupant;
}

pid_t
__wrap_occupant_find_holder(const char *url)
{
	(void)url;
	return host.occupant.holder;
}

uint64_t
__wrap_netns_of_process(int pid)
{
	return pid == host.isolated ? 2 : 1;
}

struct passwd *
__wrap_getpwuid(uid_t user)
{
	static char name[] = HOST_USER;
	static struct passwd entry = { .pw_name = name,
		.pw_dir = host_scratch };

	entry.pw_uid = user;
	return &entry;
}

/* No time limit may expire merely because the machine is busy. */
int
__wrap_poll(struct pollfd *files, nfds_t count, int timeout_ms)
{
	return __real_poll(files, count, timeout_ms >= 1000 ? HANG_MS :
	    timeout_ms);
}

int
__wrap_builtin_report(int code, const char *format, ...)
{
	va_list list;

	va_start(list, format);
	(void)vsnprintf(host.report, sizeof(host.report), format, list);
	va_end(list);
	return code;
}

int
main(int argc, char **argv)
{
#define HOST_LIST(name)	name##_tests,
	static const struct suite_test *const lists[] = {
		HOST_SUITES(HOST_LIST) };
	struct suite_test tests[TESTS_MAX];
	size_t count = 0;
	int status;

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		for (size_t j = 0; lists[i][j].name != NULL; j++) {
			if (count == TESTS_MAX)
				return 2;
			tests[count++] = lists[i][j];
		}
	(void)umask(022);
	if (mkdtemp(host_scratch) == NULL || chmod(host_scratch, 0755) != 0)
		return 2;
	replaced_files = json_object();
	texts = json_array();
	status = suite_run("effector-host", tests, count, argc, argv);
	host_remove("");
	host_reset();
	json_decref(replaced_files);
	json_decref(texts);
	return status;
}
