/* Test the effector's child processes, and the validation of their results. */
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <fcntl.h>
#include <signal.h>

#include "effector/rights/parser.h"
#include "effector/rights/path_walk.h"
#include "effector/rights/server_store.h"
#include "effector/settings/server_state.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/effector/host/host.h"

#define BOOT_ID	"/proc/sys/kernel/random/boot_id"

static int
write_text(void *text, int output)
{
	return file_write_all(output, text, strlen(text));
}

static int
fail(void *context, int output)
{
	(void)context;
	(void)output;
	return -EDOM;
}

static int
die(void *context, int output)
{
	(void)context;
	(void)output;
	return raise(SIGKILL);
}

/* If there is a context, the child closes its output before it hangs. */
static int
hang(void *context, int output)
{
	if (context != NULL)
		close(output);
	return pause();
}

/* Run a task, which must leave neither a descriptor nor a process behind. */
static int
run(struct server_task task)
{
	int descriptors = descriptors_count();
	int error = server_user_run(NULL, &task);
	siginfo_t info;

	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	/* On a busy machine, a killed child may not have been awaited. */
	if (waitid(P_ALL, 0, &info, WEXITED) == 0)
		CU_ASSERT(error == -ETIMEDOUT || error == -EFBIG);
	return error;
}

static void
task_is_bounded_in_output_and_time(void)
{
	char three[] = "abc", result[4];
	struct server_task task = { .run = write_text, .context = three };
	struct buf text;

	host_reset();
	CU_ASSERT_EQUAL(run(task), -EFBIG);
	for (size_t size = 2; size <= 4; size++) {
		task.output = &text;
		task.output_max = size;
		text = (struct buf){ .grows = true };
		CU_ASSERT_EQUAL(run(task), size < 3 ? -EFBIG : 0);
		free(text.text);
		CU_ASSERT_EQUAL(server_user_run_fixed(NULL, &task, result,
		    size), size < 3 ? -EFBIG : size > 3 ? -EPROTO : 0);
		CU_ASSERT_PTR_NULL(task.output);
		(void)wait(NULL);
	}
	CU_ASSERT_EQUAL(run((struct server_task){ .run = fail }), -EDOM);
	CU_ASSERT_EQUAL(run((struct server_task){ .run = die }), -ECHILD);
	task = (struct server_task){ .run = hang, .timeout_ms = 30 };
	CU_ASSERT_EQUAL(run(task), -ETIMEDOUT);
	task.context = three;
	CU_ASSERT_EQUAL(run(task), -ETIMEDOUT);
}

struct inheritance {
	bool	is_open[6], errors_are_null, has_environment;
	int	dumpable, no_new_privileges, death_signal;
};

static int
report_inheritance(void *context, int output)
{
	struct inheritance found = { .has_environment = getenv("PATH") != NULL,
		.dumpable = prctl(PR_GET_DUMPABLE),
		.no_new_privileges = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) };
	struct stat input, errors;

	for (int i = 0; i < 6; i++)
		found.is_open[i] = fcntl(*(int *)context + i, F_GETFD) != -1;
	found.errors_are_null = fstat(STDIN_FILENO, &input) == 0 &&
	    fstat(STDERR_FILENO, &errors) == 0 && input.st_ino == errors.st_ino;
	(void)prctl(PR_GET_PDEATHSIG, &found.death_signal);
	return file_write_all(output, &found, sizeof(found));
}

static void
task_inherits_only_its_own_files(void)
{
	int first = 900, errors = dup(STDERR_FILENO), ends[2];
	struct server_task task = { .run = report_inheritance,
		.context = &first, .files = { 904, -1, 901, 902, 0, 905 } };
	struct inheritance found;

	host_reset();
	CU_ASSERT_FATAL(pipe(ends) == 0 && dup2(ends[1], STDERR_FILENO) != -1);
	for (int i = 0; i < 6; i++)
		CU_ASSERT_EQUAL(dup2(ends[0], first + i), first + i);
	for (int keeps = 0; keeps < 2; keeps++) {
		task.keeps_errors = keeps;
		CU_ASSERT_EQUAL(server_user_run_fixed(NULL, &task, &found,
		    sizeof(found)), 0);
		CU_ASSERT_EQUAL(found.errors_are_null, !keeps);
	}
	(void)dup2(errors, STDERR_FILENO);
	for (int i = 0; i < 6; i++) {
		CU_ASSERT_EQUAL(found.is_open[i], i == 1 || i == 2 || i == 4);
		close(first + i);
	}
	CU_ASSERT_EQUAL(found.death_signal, SIGKILL);
	CU_ASSERT(geteuid() != 0 || (found.dumpable == 0 &&
	    found.no_new_privileges == 1 && !found.has_environment));
	close(errors);
	close(ends[0]);
	close(ends[1]);
}

static void
record_identifies_one_process(void)
{
	static const struct {
		const char	*text, *run;	/* NULL if it is invalid */
	} records[] = {
		{ "2 100 5 b r\n", "r" }, { "2 100 5 b\n", "-" },
		{ "2 100 5\n", NULL }, { "1 100 5 b r\n", NULL },
	};
	struct supervised_child child;
	int descriptors = descriptors_count();
	pid_t pid;

	host_reset();
	pid = host_spawn(NULL);
	host_put(BOOT_ID, "b\n");
	for (size_t i = 0; i < ARRAY_SIZE(records); i++) {
		host_write("children/a", records[i].text);
		CU_ASSERT_EQUAL(supervised_read(host_scratch, "a", &child),
		    records[i].run != NULL ? 0 : -ENOENT);
		if (records[i].run != NULL)
			EXPECT_TEXT(child.run, records[i].run);
	}
	host_remove("children");
	/* The process must exist, because only its files are simulated. */
	host_put_stat(pid, 't', 1, 0);
	for (int length = 0; length <= 40; length += length == 0 ? 39 : 1) {
		(void)setenv("INVOCATION_ID", host_format("%.*d", length, 0),
		    1);
		CU_ASSERT(supervised_record(host_scratch, "a", pid) == 0 &&
		    supervised_read(host_scratch, "a", &child) == 0);
		CU_ASSERT_EQUAL(strlen(child.run), length == 39 ? 39 : 1);
		CU_ASSERT_TRUE(supervised_is_of_run(&child));
	}
	(void)setenv("INVOCATION_ID", "other", 1);
	CU_ASSERT_FALSE(supervised_is_of_run(&child));
	(void)unsetenv("INVOCATION_ID");
	CU_ASSERT(supervised_lives(&child) && supervised_is_stopped(&child));
	child.start_ticks++;
	CU_ASSERT(!supervised_lives(&child) && !supervised_is_stopped(&child));
	child.start_ticks--;
	host_put(BOOT_ID, "c\n");
	CU_ASSERT(!supervised_lives(&child) && !supervised_is_of_run(&child));
	host_put(BOOT_ID, "\n");
	CU_ASSERT_EQUAL(supervised_record(host_scratch, "a", pid), -EIO);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	host_remove("children");
}

static void
stop_kills_only_after_the_grace_period(void)
{
	struct supervised_child child;
	int descriptors = descriptors_count(), status;
	pid_t pid;

	host_reset();
	for (int ignores = 0; ignores < 2; ignores++) {
		pid = fork();
		if (pid == 0) {
			(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
			(void)signal(SIGTERM, ignores ? SIG_IGN : SIG_DFL);
			(void)raise(SIGSTOP);
			_exit(pause());
		}
		CU_ASSERT_FATAL(waitpid(pid, &status, WUNTRACED) == pid &&
		    supervised_of_pid(&child, pid) == 0);
		CU_ASSERT_EQUAL(supervised_stop(&child, ignores ? 20 : 5000),
		    0);
		CU_ASSERT_EQUAL(waitpid(pid, &status, 0), pid);
		CU_ASSERT_EQUAL(WTERMSIG(status), ignores ? SIGKILL : SIGTERM);
	}
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
}

static int
walk(const char *path)
{
	int descriptors = descriptors_count();
	struct path_owners owners;
	int found = path_walk(path, &owners);

	if (found >= 0)
		close(found);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	return MIN(found, 0);
}

static void
walk_has_the_limits_of_the_kernel(void)
{
	host_reset();
	host_write("walk/0", "");
	CU_ASSERT_EQUAL(walk("."), 0);
	CU_ASSERT_EQUAL(walk(host_path("walk//0")), 0);
	CU_ASSERT_EQUAL(walk(host_path("walk/0/a")), -ENOTDIR);
	CU_ASSERT_EQUAL(walk(host_path(host_format("%0*d", NAME_MAX, 0))),
	    -ENOENT);
	CU_ASSERT_EQUAL(walk(host_path(host_format("%0*d", NAME_MAX + 1, 0))),
	    -ENAMETOOLONG);
	for (int i = 1; i <= 41; i++)
		CU_ASSERT_EQUAL(symlink(host_format("%d", i - 1),
		    host_path(host_format("walk/%d", i))), 0);
	/* Only root's links are followed. */
	CU_ASSERT_EQUAL(walk(host_path("walk/40")),
	    geteuid() == 0 ? 0 : -ELOOP);
	CU_ASSERT_EQUAL(walk(host_path("walk/41")), -ELOOP);
	host_remove("walk");
}

static int
look_for_marker(int store, void *kept, int output)
{
	(void)output;
	return fcntl(*(int *)kept, F_GETFD) != -1 &&
	    faccessat(store, "marker", F_OK, 0) == 0 ? 0 : -EDOM;
}

static int
run_in_store(const struct server_store *store)
{
	int kept = open("/dev/null", O_RDONLY | O_CLOEXEC);
	int descriptors = descriptors_count();
	int error = server_store_run(store, look_for_marker,
	    &(struct server_task){ .context = &kept, .files = { kept } });

	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	close(kept);
	return error;
}

static void
store_is_opened_by_each_route(void)
{
	int descriptors = descriptors_count();
	struct server_store store = { .user.process = -1 };
	pid_t server;

	host_reset();
	host_write("store/marker", "");
	host_write("store/blobs/a", "");
	CU_ASSERT_EQUAL(symlink("store", host_path("link")), 0);
	str_set(store.path, sizeof(store.path), host_path("link"));
	CU_ASSERT_EQUAL(run_in_store(&store), 0);
	store.refuses_links = true;
	CU_ASSERT(run_in_store(&store) < 0);
	CU_ASSERT_EQUAL(server_store_of_path(&store, host_path("store")), 0);
	CU_ASSERT_EQUAL(run_in_store(&store), 0);
	server_store_close(&store);

	server = host_spawn(NULL);
	store = (struct server_store){ .user.process = -1 };
	CU_ASSERT_EQUAL(server_user_of_process(&store.user, server), 0);
	host_put_proc(server, "environ", host_format("OLLAMA_MODELS=%s",
	    host_path("store")));
	CU_ASSERT_EQUAL(server_store_verify(&store, "/tmp", false), -EACCES);
	CU_ASSERT_EQUAL(server_store_verify(&store, "/tmp", true), 0);
	CU_ASSERT_EQUAL(run_in_store(&store), -EDOM);
	CU_ASSERT_EQUAL(server_store_verify(&store, host_path("link"), false),
	    0);
	EXPECT_TEXT(store.path, host_path("store"));
	CU_ASSERT_EQUAL(run_in_store(&store), 0);
	/* In a container, the directory must be the one that was verified. */
	str_set(store.inner_path, sizeof(store.inner_path), store.path);
	CU_ASSERT_EQUAL(run_in_store(&store), 0);
	store.directory.st_ino++;
	CU_ASSERT_EQUAL(run_in_store(&store), -EPERM);
	host_reset();
	CU_ASSERT_EQUAL(run_in_store(&store), -ESRCH);
	server_store_close(&store);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	host_remove("link");
	host_remove("store");
}

static void
analysis_is_validated(void)
{
	static const struct {
		size_t	count;
		int	cause, weight;
		bool	valid;
	} cases[] = {
		{ CLUES_MAX, DIAGNOSIS_CAUSES - 1, CLUE_CERTAIN, true },
		{ CLUES_MAX + 1, DIAGNOSIS_EXIT, CLUE_LIKELY, false },
		{ 1, DIAGNOSIS_CAUSES, CLUE_LIKELY, false },
		{ 1, DIAGNOSIS_NONE, CLUE_LIKELY, false },
		{ 1, DIAGNOSIS_EXIT, CLUE_CERTAIN + 1, false },
		{ 1, DIAGNOSIS_EXIT, CLUE_LIKELY, true },
	};
	static struct analysis analysis;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_reset();
		memset(&analysis, 'x', sizeof(analysis));
		analysis.clue_count = cases[i].count;
		for (size_t j = 0; j < MIN(cases[i].count, CLUES_MAX); j++) {
			analysis.clues[j].cause = cases[i].cause;
			analysis.clues[j].weight = cases[i].weight;
		}
		CU_ASSERT_EQUAL(examine_accept(&exam, &analysis),
		    cases[i].valid);
		CU_ASSERT_EQUAL(exam.clue_count,
		    cases[i].valid ? cases[i].count : 0);
	}
	CU_ASSERT(memcmp(&exam.has_log, "\1", 1) == 0 &&
	    memcmp(&exam.clues->survives_restart, "\1", 1) == 0);
	CU_ASSERT_EQUAL(strlen(exam.clues->text), sizeof(exam.clues->text) - 1);
	CU_ASSERT_EQUAL(strlen(exam.clues->advice),
	    sizeof(exam.clues->advice) - 1);
	CU_ASSERT_EQUAL(strlen(exam.message), sizeof(exam.message) - 1);
	CU_ASSERT_EQUAL(strlen(exam.checked), sizeof(exam.checked) - 1);
}

static void
unit_and_container_are_validated(void)
{
	static const struct unit_status invalid[] = { { .pid = -1 },
		{ .restarts = -1 }, { .restarts = INT_MAX },
		{ .active_ms = -1 },
		{ .state = DROVER_OWNER_STATE_START_LIMIT + 1 } };
	struct container container;
	struct unit_status status;

	for (size_t i = 0; i < ARRAY_SIZE(invalid); i++) {
		status = invalid[i];
		status.exit_status = 1;
		CU_ASSERT(!unit_check_status(&status) &&
		    status.exit_status == 0);
	}
	memset(&status, 2, sizeof(status));
	status.state = DROVER_OWNER_STATE_START_LIMIT;
	CU_ASSERT_TRUE(unit_check_status(&status));
	CU_ASSERT(memcmp(&status.killed, "\1\1\1", 3) == 0);

	memset(&container, 'x', sizeof(container));
	container.owner_state = DROVER_OWNER_STATE_START_LIMIT;
	container.port_count = CONTAINER_PORTS_MAX;
	CU_ASSERT_TRUE(container_check(&container));
	CU_ASSERT(memcmp(&container.missing, "\1\1\1\1", 4) == 0);
	CU_ASSERT(strlen(container.state) < sizeof(container.state) &&
	    strlen(container.store) < sizeof(container.store) &&
	    strlen(container.problem) < sizeof(container.problem));
	container.port_count++;
	CU_ASSERT_FALSE(container_check(&container));
	container.port_count = 0;
	container.owner_state++;
	CU_ASSERT_FALSE(container_check(&container));
	container = (struct container){ .name = "a/b" };
	CU_ASSERT_FALSE(container_check(&container));
}

static bool
accepts_set(json_t *set)
{
	json_t *state = json_object();
	bool accepted;

	server_state_accept_set(state, "set", set);
	accepted = json_object_size(state) == 1;
	json_decref(state);
	json_decref(set);
	return accepted;
}

static bool
accepts_item(size_t key_length, size_t place_length)
{
	return accepts_set(json_pack("{s:{s:s, s:s}}", host_format("f:%0*d",
	    (int)key_length - 2, 0), "value", "1", "place",
	    host_format("%0*d", (int)place_length, 0)));
}

/* Return the members that a function copies from a result, with ' for ". */
static const char *
accept_members(void (*accept)(json_t *, const json_t *), const char *text)
{
	json_t *state = json_object(), *result = host_json(text);
	char *dump, *quote;

	accept(state, result);
	dump = json_dumps(state, JSON_COMPACT);
	while ((quote = strchr(dump, '"')) != NULL)
		*quote = '\'';
	text = host_format("%s", dump);
	free(dump);
	json_decref(result);
	json_decref(state);
	return text;
}

static void
settings_are_validated(void)
{
	static const struct {
		const char	*set;
		bool		 valid;
	} cases[] = {
		{ "{'v:GOMAXPROCS':{'value':'2'}}", true },
		{ "{'v:GOMAXPROCS':{'value':'2\\n3'}}", false },
		{ "{'v:GOMAXPROCS':{}}", false },
		{ "{'v:OTHER':{'value':'2'}}", false },
		{ "{'v:OTHER':{'value':'2','hidden':true}}", true },
		{ "{'v:OTHER':{'value':'2\\n3','hidden':true}}", false },
		{ "{'vOTHER':{'value':'2','hidden':true}}", false },
		{ "{'':{'value':'2','hidden':true}}", false },
		{ "{'f:/a':{'value':'1 2'}}", true },
		{ "{'f:/a':{'value':'1\\n2'}}", false },
		{ "[]", false },
	};
	static const char definition[] = "{'definition':{},'quotas':{},"
	    "'edited_ms':1,'executable':'/a','environment_files':true}";
	static const char files[] = "{'files':{},'files_at_start':{},"
	    "'since_ms':1,'store':'/a'}";

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(accepts_set(host_json(cases[i].set)),
		    cases[i].valid);
	CU_ASSERT_TRUE(accepts_item(SETTING_KEY_BYTES - 1, PATH_MAX - 1));
	CU_ASSERT_FALSE(accepts_item(SETTING_KEY_BYTES, 1));
	CU_ASSERT_FALSE(accepts_item(3, PATH_MAX));
	EXPECT_TEXT(accept_members(server_definition_accept, definition),
	    definition);
	EXPECT_TEXT(accept_members(server_definition_accept, "{'edited_ms':0,"
	    "'executable':'/a\\nb','uid':0}"), "{}");
	EXPECT_TEXT(accept_members(server_state_accept_files, files), files);
	EXPECT_TEXT(accept_members(server_state_accept_files,
	    "{'since_ms':99999999999999,'store':'a'}"), "{}");
}

static void
only_regular_unit_files_are_read(void)
{
	int descriptors = descriptors_count();
	json_t *names, *files, *entry;
	char summary[256] = "";
	size_t i;

	host_reset();
	host_write("unit/a", "a");
	host_write("unit/s.d/b", "b");
	for (i = 0; i < 257; i++)
		host_write(host_format("unit/many/%zu", i), "");
	names = json_pack("{s:[s, s, s, s, i], s:[i, s]}", "unit",
	    host_path("unit/a"), host_path("unit/s.d/b"), "/dev/zero",
	    host_path("unit/none.d/c"), 1, "environment", 1,
	    host_path("unit/many/*"));
	files = server_owner_load_files(names);
	json_array_foreach(json_object_get(files, "unit"), i, entry)
		APPEND(summary, "<%s %d %d>", json_get_text(entry, "text"),
		    json_get_integer(entry, "changed_ms") > 0,
		    json_get_integer(entry, "directory_ms") > 0);
	EXPECT_TEXT(summary, "<a 1 0><b 1 1>< 0 0>< 0 0>");
	CU_ASSERT_EQUAL(json_array_size(json_object_get(files, "environment")),
	    256);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	json_decref(files);
	json_decref(names);
	host_remove("unit");
}

static int listeners[2];

static void
keep_one_listener(void)
{
	close(listeners[1]);
}

static uint16_t
listen_on_loopback(int *fd)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);

	*fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_FATAL(bind(*fd, (struct sockaddr *)&address, length) == 0 &&
	    listen(*fd, 1) == 0 &&
	    getsockname(*fd, (struct sockaddr *)&address, &length) == 0);
	return ntohs(address.sin_port);
}

static json_t *
read_state(pid_t server)
{
	static const struct owner none;

	return server_state_read(&(struct state_source){ .owner = &none,
	    .state_directory = host_scratch, .backend = &host_backend,
	    .server = server });
}

static const char *
get_value(const json_t *state, const char *set, const char *key)
{
	return json_get_text(json_object_get(json_object_get(state, set), key),
	    "value");
}

static void
state_has_the_address_start_and_libraries(void)
{
	int64_t before_ms = clock_ms(CLOCK_REALTIME);
	uint16_t port = listen_on_loopback(&listeners[0]);
	json_t *state, *item;
	const char *key;
	int descriptors, libraries = 0;
	pid_t one, two;

	host_reset();
	(void)listen_on_loopback(&listeners[1]);
	one = host_spawn(keep_one_listener);
	two = host_spawn(NULL);
	close(listeners[0]);
	close(listeners[1]);
	state = read_state(two);
	EXPECT_TEXT(get_value(state, STATE_PROCESS, "p:the address"), "");
	json_decref(state);
	descriptors = descriptors_count();
	host_put("/sys/module/amdgpu/version", "6.1\n");
	state = read_state(one);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	EXPECT_TEXT(get_value(state, STATE_PROCESS, "p:the address"),
	    host_format("127.0.0.1:%u", port));
	/* The kernel counts the start in ticks. */
	CU_ASSERT(json_get_integer(state, "started_ms") > before_ms - 1000);
	CU_ASSERT(json_get_integer(state, "since_ms") >=
	    json_get_integer(state, "started_ms"));
	for (int i = 0; i < 2; i++) {
		key = i == 0 ? STATE_FILES : STATE_FILES_AT_START;
		EXPECT_TEXT(get_value(state, key, "p:the AMD driver"), "6.1");
		EXPECT_TEXT(get_value(state, key, "p:the NVIDIA driver"),
		    STATE_MISSING);
		CU_ASSERT(get_value(state, key, "p:the kernel")[0] != '\0');
	}
	json_object_foreach(json_object_get(state, STATE_FILES), key, item)
		libraries += strstr(key, "/libc.so") != NULL;
	CU_ASSERT(libraries > 0);
	json_decref(state);
}

static void
monitor_reads_the_files_of_a_thread(void)
{
	static union query_response response;
	struct query query = { .number = 9 };
	int descriptors = descriptors_count();
	char text[64];
	pid_t monitor;

	host_reset();
	query.pid = host_spawn_server(NULL);
	host_put_proc(query.pid, "task/9/syscall", "202");
	host_put_proc(query.pid, "task/9/wchan", "futex");
	query.subject = QUERY_SYSTEM_CALL;
	CU_ASSERT_EQUAL(monitor_respond(&exam, &query, &response), 3);
	query.subject = QUERY_DESCRIPTOR;
	query.number = 999;
	CU_ASSERT_EQUAL(monitor_respond(&exam, &query, &response), 0);
	host.occupant.holder = 5;
	monitor = monitor_start(&exam);
	CU_ASSERT_FATAL(monitor > 0);
	/* Only the monitor still sees the former values. */
	host.occupant.holder = 6;
	host_put_proc(query.pid, "task/9/wchan", "other");
	CU_ASSERT_EQUAL(query_number(&exam, QUERY_HOLDER, 0, 0), 5);
	(void)query_text(&exam, QUERY_WAIT_CHANNEL, query.pid, 9, text,
	    sizeof(text));
	EXPECT_TEXT(text, "futex");
	monitor_stop(&exam, monitor);
	CU_ASSERT_EQUAL(waitpid(monitor, NULL, WNOHANG), -1);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
}

/* Count the descriptors, except for those that place_open() keeps for good. */
static int
count_files(void)
{
	struct stat scratch, parent;
	int count = descriptors_count();

	CU_ASSERT_EQUAL(stat(host_scratch, &scratch), 0);
	for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
		count -= fstatat(fd, "..", &parent, 0) == 0 &&
		    parent.st_ino == scratch.st_ino;
	return count;
}

static void
examination_leaves_nothing_open(void)
{
	json_t *request = host_json("{}");
	int descriptors = count_files();
	pid_t server;

	host_reset();
	server = host_spawn_as(1, "ollama serve");
	host.occupant = (struct occupant){ .holder = server, .server = server,
		.port = 1, .user = geteuid() };
	host_write("server.log", "open /nonexistent/a: permission denied\n");
	host_backend.log = (char *)host_path("server.log");
	json_decref(examine_backend(&host_config, host_scratch, &host_backend,
	    request));
	json_decref(owner_inspect(&host_config, host_scratch, "one", ""));
	CU_ASSERT_EQUAL(count_files(), descriptors);
	json_decref(request);
}

const struct suite_test children_tests[] = {
	{ "a task is bounded in output and time",
	    task_is_bounded_in_output_and_time },
	{ "a task inherits only its own files",
	    task_inherits_only_its_own_files },
	{ "a record identifies one process", record_identifies_one_process },
	{ "a stop kills only after the grace period",
	    stop_kills_only_after_the_grace_period },
	{ "a walk has the limits of the kernel",
	    walk_has_the_limits_of_the_kernel },
	{ "a store is opened by each route", store_is_opened_by_each_route },
	{ "an analysis is validated", analysis_is_validated },
	{ "a unit and a container are validated",
	    unit_and_container_are_validated },
	{ "settings are validated", settings_are_validated },
	{ "only regular unit files are read",
	    only_regular_unit_files_are_read },
	{ "a state has the address, the start and the libraries",
	    state_has_the_address_start_and_libraries },
	{ "the monitor reads the files of a thread",
	    monitor_reads_the_files_of_a_thread },
	{ "an examination leaves nothing open",
	    examination_leaves_nothing_open },
	{ NULL, NULL }
};
