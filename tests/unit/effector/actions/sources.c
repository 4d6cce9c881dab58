/*
 * Test where the log of a server is found, and how it is rotated.  The test
 * itself stands in for the server, and its units and containers are simulated.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/logs/log_tail.h"
#include "effector/rights/path_walk.h"
#include "effector/rights/server_user.h"
#include "effector/spread_status.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/effector/actions/trace.h"
#include "tests/unit/scratch.h"

static struct scene {
	struct config_backend_entry	 backend;
	/* The recorded owner, if its kind is set. */
	struct owner_search		 search;
	const char			*recorded_url, *groups;
	pid_t				 holder, server, recognized;
	uid_t				 link_owner;
	/* The files that the server has as its output, or NULL for a socket. */
	const char			*outputs[2];
	int				 output_flags, users;
	bool				 own;	/* droverd's log is wanted */
} scene;
static char scratch[SCRATCH_BYTES];

MOCK(int, path_walk, const char *path, struct path_owners *owners)
{
	*owners = (struct path_owners){ .link = scene.link_owner };
	if (scene.link_owner != 0 || trace_error("path_walk") != 0)
		return -EIO;
	return open(path[0] != '\0' ? path : ".", O_PATH | O_CLOEXEC);
}

MOCK(int, server_user_of_id, UNUSED struct server_user *user, uid_t uid)
{
	trace_note("as %u", uid);
	scene.users++;
	return trace_error("user");
}

MOCK(int, server_user_of_process, struct server_user *user, pid_t server)
{
	user->server = server;
	scene.users++;
	return trace_error("user");
}

MOCK(int, server_user_find, struct server_user *user, UNUSED const char *state,
    UNUSED const struct config_backend_entry *backend, UNUSED pid_t known)
{
	return __wrap_server_user_of_process(user, scene.server);
}

MOCK(void, server_user_free, UNUSED struct server_user *user)
{
	scene.users--;
}

MOCK(int, server_user_run, UNUSED const struct server_user *user,
    struct server_task *task)
{
	int error, lowest = dup(STDERR_FILENO);

	close(lowest);
	if (trace_error("reply") != 0)
		return 0;
	error = trace_error("rights") != 0 ? -EACCES :
	    task->run(task->context, -1);
	/* A real task leaves its file to be closed by its exit. */
	if (error == 0)
		close(lowest);
	return error;
}

MOCK(struct occupant, occupant_find,
    UNUSED const struct config_backend_entry *backend)
{
	return (struct occupant){ .holder = scene.holder,
		.server = scene.recognized };
}

MOCK(bool, owner_verify_occupant, UNUSED const char *state,
    UNUSED const struct config_backend_entry *backend,
    UNUSED const struct occupant *occupant)
{
	return trace_error("evidence") == 0;
}

MOCK(bool, holder_is_proxy, UNUSED int pid)
{
	return trace_error("proxy") != 0;
}

MOCK(size_t, process_read_file, UNUSED int pid, const char *name, char *text,
    size_t size)
{
	str_set(text, size, strcmp(name, "cgroup") == 0 ? scene.groups : "");
	return (size_t)strlen(text);
}

MOCK(int, owner_open_directory, UNUSED const char *state, UNUSED char *path)
{
	return trace_error("records");
}

MOCK(bool, owner_record_read, struct owner_record *record,
    UNUSED const char *directory, UNUSED const char *backend)
{
	str_set(record->url, sizeof(record->url), scene.recorded_url);
	return trace_error("record") == 0;
}

MOCK(bool, owner_find, struct owner_search *search, UNUSED const char *state,
    UNUSED const struct config_backend_entry *backend)
{
	*search = scene.search;
	return search->owner.kind != DROVER_REPAIR_UNKNOWN;
}

MOCK(bool, container_find, struct container *container,
    UNUSED const struct owner *owner)
{
	str_set(container->problem, sizeof(container->problem), "no engine");
	return trace_error("engine") == 0;
}

static void
make_file(const char *name, off_t size)
{
	int file = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CU_ASSERT(file != -1 && ftruncate(file, size) == 0);
	close(file);
}

/* The tests work in a scratch directory, so that names are short. */
static void
enter(void)
{
	scratch_make(scratch, "effector-sources");
	CU_ASSERT_FATAL(chdir(scratch) == 0 && mkdir("backends", 0700) == 0 &&
	    symlink("out", "link") == 0);
	make_file("out", 0);
	make_file("err", 0);
}

static void
leave(void)
{
	CHECK(0, chdir("/"));
	scratch_remove(scratch);
}

static void
reset(void)
{
	scene = (struct scene){ .recorded_url = "http://127.0.0.1:1",
		.groups = "1:cpu:/other.service\n0::/a.slice/s.service\n",
		.holder = getpid(), .server = getpid(),
		.output_flags = O_WRONLY };
	scene.backend = *owner_make_backend("a", scene.recorded_url);
	trace_failing = "";
	CHECK(0, setenv("JOURNAL_STREAM", "1:1", 1));
}

/* Replace a standard descriptor, and return a copy of the old one. */
static int
redirect(int fd, const char *name)
{
	int saved = dup(fd);
	int file = name != NULL ? open(name, scene.output_flags) :
	    socket(AF_UNIX, SOCK_STREAM, 0);

	CU_ASSERT(saved != -1 && dup2(file, fd) == fd);
	close(file);
	return saved;
}

/* Return the trace, followed by the log's kind and name or by the problem. */
static const char *
find_log(void)
{
	const struct config config = { .backends = &scene.backend,
		.backend_count = 1 };
	const struct log_backend wanted = { "a", "", "backends", "state" };
	int saved[2], descriptors = descriptors_count();
	struct log_source source;
	char problem[512];
	bool found;

	fflush(stdout);
	for (int i = 0; i < 2; i++)
		saved[i] = redirect(STDOUT_FILENO + i, scene.outputs[i]);
	found = scene.own ? log_source_own(&source, problem) :
	    log_source_find(&source, &config, &wanted, problem);
	for (int i = 0; i < 2; i++) {
		(void)dup2(saved[i], STDOUT_FILENO + i);
		close(saved[i]);
	}
	if (found && source.second_name[0] != '\0') {
		trace_note("and %s", basename(source.second_name));
		if (source.second_file != -1)
			close(source.second_file);
	}
	/* Omit the remedies. */
	for (int i = 0; found && i < LOG_OUTPUTS; i++)
		if (source.missing[i][0] != '\0')
			trace_note("%.*s", (int)strcspn(source.missing[i], ";"),
			    source.missing[i]);
	if (!found)
		trace_note("%s", problem);
	else if (source.file == -1)
		trace_note("%s", source.name);
	else {
		trace_note("file %s", source.name[0] == '/' ?
		    basename(source.name) : source.name);
		close(source.file);
	}
	CHECK(descriptors, descriptors_count());
	CHECK(0, scene.users);
	return trace_take();
}

#define FINDS(expected, ...)						\
	do {								\
		reset();						\
		(void)(__VA_ARGS__);					\
		CHECK_TEXT(expected, find_log());			\
	} while (0)
#define LOG(path)	scene.backend.log = path
#define LINKED		scene.link_owner = 7
#define NOT_FOUND	"<cannot find the log of a: set its container, unit " \
			"or log in the configuration>"

static void
configured_log_must_be_a_regular_file(void)
{
	enter();
	FINDS("<file out>", LOG("out"));
	FINDS("<file backends/../out>", LOG("backends/../out"));
	FINDS("<none: No such file or directory>", LOG("none"));
	FINDS("<backends: not a regular file>", LOG("backends"));
	FINDS("<link: not a regular file>", LOG("link"));
	FINDS("<out: Input/output error>", LOG("out"),
	    trace_failing = "path_walk");
	/* A link in the path is followed with the rights of its owner. */
	FINDS("<as 7><file out>", LOG("out"), LINKED);
	FINDS("<as 7><link: not a regular file>", LOG("link"), LINKED);
	FINDS("<as 7><out: Input/output error>", LOG("out"), LINKED,
	    trace_failing = "user");
	FINDS("<as 7><out: Protocol error>", LOG("out"), LINKED,
	    trace_failing = "reply");
	leave();
}

static void
record_owner(enum drover_repair kind, pid_t server)
{
	scene.search = (struct owner_search){ .owner.kind = kind,
		.owner.name = "known", .server = server };
}

#define UNIT	record_owner(DROVER_REPAIR_UNIT, 0)

static void
owner_has_the_log(void)
{
	enter();
	FINDS("<s.service>", scene.backend.command = "server");
	make_file("backends/a.log", 0);
	FINDS("<file state/backends/a.log>", scene.backend.command = "server");
	FINDS("<container c>", scene.backend.container = "c");
	FINDS("<no engine>", scene.backend.container = "c",
	    trace_failing = "engine");
	FINDS("<known>", UNIT);
	FINDS("<container known>", record_owner(DROVER_REPAIR_CONTAINER, 70));
	FINDS("<s.service>", record_owner(DROVER_REPAIR_UNIT, 70));
	FINDS("<s.service>", UNIT, trace_failing = "records");
	FINDS("<s.service>", UNIT, trace_failing = "record");
	FINDS("<s.service>", UNIT, scene.recorded_url = "http://127.0.0.1:2");
	leave();
}

#define OUTPUTS(out, err)	scene.outputs[0] = out, scene.outputs[1] = err

static void
process_reveals_its_log(void)
{
	enter();
	FINDS("<file out>", OUTPUTS("out", "out"));
	FINDS("<s.service>", OUTPUTS("out", "err"),
	    scene.output_flags = O_RDONLY);
	FINDS("<old.service>", scene.groups = "1:name=systemd:/old.service\n");
	FINDS(NOT_FOUND, scene.holder = scene.server = 1);
	FINDS(NOT_FOUND, scene.holder++);
	FINDS(NOT_FOUND, trace_failing = "proxy");
	FINDS(NOT_FOUND, trace_failing = "evidence");
	FINDS("<s.service>", trace_failing = "evidence",
	    record_owner(DROVER_REPAIR_UNIT, getpid()));
	FINDS(NOT_FOUND, trace_failing = "user");
	leave();
}

#define NO_UNIT		scene.groups = "0::/\n"
#define RECOGNIZED	scene.recognized = getpid()
#define ERRORS_GO(to)	"<its standard error goes to " to ">"
#define CLOSED		"a file that the server's user cannot read"

static void
both_outputs_are_read(void)
{
	enter();
	FINDS("<and err><file out>", OUTPUTS("out", "err"));
	FINDS("<and s.service><file out>", OUTPUTS("out", NULL));
	FINDS("<and s.service><file err>", OUTPUTS(NULL, "err"));
	/* The configuration names only one of them. */
	FINDS("<and err><file out>", OUTPUTS("out", "err"), RECOGNIZED,
	    LOG("out"));
	FINDS("<and err><file out>", OUTPUTS("out", "err"), RECOGNIZED,
	    LOG("err"));
	FINDS("<and s.service><file err>", OUTPUTS(NULL, "err"), RECOGNIZED,
	    scene.backend.unit = "s.service");
	FINDS("<and s.service><file err>", OUTPUTS(NULL, "err"), RECOGNIZED,
	    scene.backend.unit = "s");
	/* A server outside the configured unit cannot replace its log. */
	FINDS("<t.service>", OUTPUTS("out", "err"), RECOGNIZED,
	    scene.backend.unit = "t.service");
	FINDS("<s.service>", OUTPUTS("out", "err"), RECOGNIZED,
	    scene.backend.unit = "s.service",
	    scene.groups = "0::/user@54321.service/s.service\n");
	FINDS("<file out>", OUTPUTS("err", "err"), RECOGNIZED, LOG("out"));
	leave();
}

static void
missing_output_is_named(void)
{
	enter();
	CHECK(0, mkfifo("pipe", 0600));
	FINDS(ERRORS_GO("/dev/null") "<file out>", OUTPUTS("out", "/dev/null"));
	FINDS(ERRORS_GO("/dev/null") "<s.service>", OUTPUTS(NULL, "/dev/null"));
	FINDS(ERRORS_GO("a socket") "<file out>", OUTPUTS("out", NULL),
	    NO_UNIT);
	FINDS(ERRORS_GO("a pipe") "<file out>", OUTPUTS("out", "pipe"),
	    scene.output_flags = O_RDWR);
	FINDS("<s.service>", OUTPUTS("pipe", "pipe"),
	    scene.output_flags = O_RDWR);
	FINDS("<its standard output goes to /dev/null><file err>",
	    OUTPUTS("/dev/null", "err"));
	FINDS("<cannot find the log of a: its standard output goes to a "
	    "socket; send it to a file or the journal, or set its container, "
	    "unit or log in the configuration>", NO_UNIT);
	/* Naming one file gives no right to the other. */
	FINDS(ERRORS_GO(CLOSED) "<file out>", OUTPUTS("out", "err"), RECOGNIZED,
	    LOG("out"), trace_failing = "rights");
	FINDS(ERRORS_GO(CLOSED) "<s.service>", OUTPUTS(NULL, "err"),
	    trace_failing = "rights");
	leave();
}

#define OWN		scene.own = true
#define NO_OWN_LOG	"<droverd logs to its standard error, which is " \
			"neither a file nor the journal>"

static void
own_log_is_the_standard_error(void)
{
	enter();
	FINDS("<file err>", OWN, OUTPUTS("out", "err"));
	FINDS("<s.service>", OWN);
	FINDS(NO_OWN_LOG, OWN, OUTPUTS("out", "err"), trace_failing = "user");
	FINDS(NO_OWN_LOG, OWN, unsetenv("JOURNAL_STREAM"));
	FINDS(NO_OWN_LOG, OWN, scene.groups = "");
	leave();
}

static off_t
size_of(const char *name)
{
	struct stat status;

	return stat(name, &status) == 0 ? status.st_size : -1;
}

static void
only_a_full_log_is_rotated(void)
{
	int descriptors = descriptors_count();

	enter();
	CHECK(-1, log_rotate_count("."));
	make_file("backends/a.log", SUPERVISED_LOG_BYTES);
	CHECK(0, log_rotate_count("."));
	make_file("backends/b.log", SUPERVISED_LOG_BYTES + 1);
	make_file("backends/c.log", SUPERVISED_LOG_BYTES + 1);
	/* A link must not receive the copy. */
	CHECK(0, symlink("../out", "backends/c.log.1"));
	CHECK(2, log_rotate_count("."));
	CHECK(0, log_rotate(&(struct step_context){ .logs = "backends" }));
	CHECK(SUPERVISED_LOG_BYTES, size_of("backends/a.log"));
	CHECK(SUPERVISED_LOG_BYTES, size_of("backends/b.log.1"));
	CHECK(0, size_of("backends/b.log"));
	CHECK(0, size_of("backends/c.log"));
	CHECK(0, size_of("out"));
	CHECK(descriptors, descriptors_count());
	leave();
}

static void
status_of_a_group_is_printable(void)
{
	char text[SPREAD_STATUS_BYTES] = "", long_text[2 * sizeof(text)] = "";

	enter();
	CHECK(0, spread_status_write(".", "a", ""));
	CHECK(0, spread_status_write(".", "a", "\037 ~\177"));
	CHECK(true, spread_status_read(".", "a", text));
	CHECK_TEXT("? ~?", text);
	memset(long_text, 'a', sizeof(long_text) - 1);
	CHECK(0, spread_status_write(".", "a", long_text));
	CHECK(SPREAD_STATUS_BYTES - 1, size_of("spread.a"));
	CHECK(0, spread_status_write(".", "a", ""));
	CHECK(-1, size_of("spread.a"));
	make_file("spread.a", 0);
	CHECK(false, spread_status_read(".", "a", text));
	CHECK(-ENOTDIR, spread_status_write("out", "a", ""));
	leave();
}

static const struct suite_test tests[] = {
	{ "a configured log must be a regular file",
	    configured_log_must_be_a_regular_file },
	{ "the owner has the log", owner_has_the_log },
	{ "a process reveals its log", process_reveals_its_log },
	{ "both outputs are read", both_outputs_are_read },
	{ "a missing output is named", missing_output_is_named },
	{ "droverd's own log is its standard error",
	    own_log_is_the_standard_error },
	{ "only a full log is rotated", only_a_full_log_is_rotated },
	{ "the status of a group is printable",
	    status_of_a_group_is_printable },
};

SUITE_MAIN("effector-sources", tests)
