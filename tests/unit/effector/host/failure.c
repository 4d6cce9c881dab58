/* Test the clues from the owner, the last exit, errors and requests. */
#include <signal.h>

#include "tests/unit/effector/host/host.h"

#define RUNNING		DROVER_OWNER_STATE_RUNNING
#define STARTING	DROVER_OWNER_STATE_STARTING
#define STOPPED		DROVER_OWNER_STATE_STOPPED
#define MEMORY_ADVICE	"reduce the context size or the number of slots, " \
	"or add memory"
#define MEMORY_TOPICS	(TOPIC(MEMORY_LIMIT) | TOPIC(SIZE) | TOPIC(STORE))
#define FILES_ADVICE	"raise the server's limit on open files"

struct failure_case {
	const char		*unit, *container, *message, *error, *problem;
	enum drover_owner_state	 state;
	struct exit_record	 exit;
	bool			 runs, down, at_startup, missing;
	struct clue		 clue;
};

static void
prepare(const struct failure_case *row)
{
	host_reset();
	if (row->runs)
		(void)host_spawn_server(NULL);
	exam.unit = host_json(row->unit);
	exam.container = host_json(row->container);
	exam.owner_state = row->state;
	exam.owner_is_missing = row->missing;
	exam.exit = row->exit;
	exam.log_is_from_startup = row->at_startup;
	if (row->down)
		exam.symptoms.state = DROVER_BACKEND_STATE_DOWN;
	if (row->error != NULL)
		exam.symptoms.error = row->error;
	if (row->problem != NULL)
		APPEND(exam.owner_problem, "%s", row->problem);
	if (row->message != NULL)
		APPEND(exam.message, "%s", row->message);
	exam.known_error = known_error_match_log(exam.message);
}

static void
owner_explains_absent_server(void)
{
	static const struct failure_case cases[] = {
		{ .missing = true, .clue = CLUE(MISSING, CERTAIN, false, 0,
		    "s.service does not exist", "create it again") },
		{ .missing = true, .runs = true },
		{ .problem = "no response", .clue = CLUE(STOPPED, LIKELY, false,
		    0, "the container engine is unavailable: no response",
		    "start the container engine") },
		{ .unit = "{'LoadState':'masked'}", .clue = CLUE(START, CERTAIN,
		    true, 0, "systemd cannot start s.service, whose unit file "
		    "is masked", "run systemctl unmask s.service") },
		{ .unit = "{'LoadState':'bad-setting'}", .clue = CLUE(START,
		    CERTAIN, true, 0, "systemd cannot start s.service, whose "
		    "unit file is invalid", "run systemctl status s.service") },
		{ .unit = "{'LoadState':'loaded'}", .state = STOPPED,
		    .clue = CLUE(STOPPED, LIKELY, false, 0, "s.service was "
		    "stopped through systemd",
		    "run systemctl start s.service") },
		{ .unit = "{}", .state = STARTING },
		{ .unit = "{}", .state = STOPPED, .exit.count = 1 },
		{ .unit = "{}", .state = STOPPED, .message = "failed" },
		{ .container = "{}", .state = STOPPED },
	};
	static const struct clue unknown = CLUE(UNKNOWN, CONTEXT, false, 0,
	    "no unit, container or log of the server is known", "");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		prepare(&cases[i]);
		CU_ASSERT_TRUE(check_owner(&exam));
		EXPECT_CLUE(&cases[i].clue);
	}
	exam.owner.kind = DROVER_REPAIR_UNKNOWN;
	CU_ASSERT_FALSE(check_owner(&exam));
	EXPECT_CLUE(&unknown);
	exam.has_log = true;
	CU_ASSERT_FALSE(check_owner(&exam));
	CU_ASSERT_EQUAL(exam.clue_count, 0);
}

static void
advice_addresses_manager_of_user(void)
{
	prepare(&(struct failure_case){ .unit = "{}", .state = STOPPED });
	exam.owner.of_user = true;
	exam.owner.user = 1000;
	CU_ASSERT_TRUE(check_owner(&exam));
	EXPECT_TEXT(exam.clues[0].advice,
	    "run systemctl --user start s.service as user 1000");
}

static void
run_failures(const struct failure_case *cases, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		prepare(&cases[i]);
		exam.has_log = cases[i].message != NULL;
		CU_ASSERT_EQUAL(check_failure(&exam), exam.has_log ||
		    cases[i].error != NULL);
		EXPECT_CLUE(&cases[i].clue);
	}
}

static void
exit_is_described(void)
{
	static const struct failure_case cases[] = {
		{ .down = true },
		{ .exit = { .count = 1 }, .at_startup = true,
		    .clue = CLUE(EXIT, LIKELY, false, TOPICS_ANY,
		    "s.service exited with status 0", "") },
		{ .exit = { .count = 1, .status = -1 }, .clue = CLUE(EXIT,
		    LIKELY, false, TOPICS_ANY, "s.service exited", "") },
		{ .exit = { .count = 1, .status = 1 }, .at_startup = true,
		    .state = STARTING, .clue = CLUE(START, LIKELY, false,
		    TOPICS_ANY, "s.service exited with status 1", "") },
		{ .exit = { .count = 2 }, .at_startup = true, .state = STARTING,
		    .clue = CLUE(START, LIKELY, true, TOPICS_ANY,
		    "s.service keeps exiting with status 0", "") },
		{ .exit = { .count = 2 }, .at_startup = true, .state = RUNNING,
		    .clue = CLUE(START, LIKELY, false, TOPICS_ANY,
		    "s.service keeps exiting with status 0", "") },
		{ .exit = { .count = 2, .status = 203 }, .state = STARTING,
		    .clue = CLUE(EXIT, LIKELY, false, TOPICS_ANY,
		    "s.service keeps exiting with status 203", "") },
		{ .unit = "{}", .exit = { .count = 1, .status = 217 },
		    .clue = CLUE(EXIT, LIKELY, false, TOPIC(USER), "s.service "
		    "exited with status 217, because systemd cannot find its "
		    "user", "check User in its unit") },
		{ .exit = { .count = 1, .signal = SIGABRT,
		    .result = "watchdog" }, .clue = CLUE(EXIT, LIKELY, false,
		    TOPICS_ANY, "s.service was terminated by systemd's "
		    "watchdog", "remove WatchdogSec from its unit") },
		{ .exit = { .count = 2, .signal = SIGILL }, .clue = CLUE(EXIT,
		    LIKELY, false, TOPIC(PROGRAM), "s.service keeps being "
		    "killed by signal 4 (Illegal instruction)",
		    "install a build that suits this CPU") },
		{ .exit = { .count = 1, .signal = SIGILL },
		    .message = "too many open files",
		    .unit = "{'LimitNOFILESoft':'64'}", .clue = CLUE(FILES,
		    STRONG, false, TOPIC(FILE_LIMIT), "s.service was killed by "
		    "signal 4 (Illegal instruction): \"too many open files\"; "
		    "it may open 64 files", FILES_ADVICE) },
		{ .down = true, .message = "input/output error",
		    .clue = CLUE(EXIT, STRONG, false, TOPIC(STORE), "s.service "
		    "is not running; its last error was \"input/output error\"",
		    "check the disk and the kernel log") },
		{ .container = "{}", .state = STOPPED, .exit = { .count = 1,
		    .signal = SIGTERM }, .clue = CLUE(STOPPED, LIKELY, false, 0,
		    "s.service was stopped by signal 15 (Terminated), which "
		    "suggests a requested stop", "start the container") },
		{ .container = "{}", .state = STOPPED, .exit = { .count = 1,
		    .status = 1 }, .clue = CLUE(EXIT, LIKELY, false, TOPICS_ANY,
		    "s.service exited with status 1", "") },
		{ .unit = "{}", .state = STOPPED, .exit = { .count = 1,
		    .result = "success" }, .clue = CLUE(STOPPED, LIKELY, false,
		    0, "s.service exited with status 0, which suggests a "
		    "requested stop", "run systemctl start s.service") },
		{ .container = "{}", .state = STOPPED, .exit = { .count = 2 },
		    .clue = CLUE(EXIT, LIKELY, false, TOPICS_ANY,
		    "s.service keeps exiting with status 0", "") },
		{ .container = "{}", .state = STOPPED, .exit = { .count = 1 },
		    .message = "oops", .clue = CLUE(EXIT, LIKELY, false,
		    TOPICS_ANY, "s.service exited with status 0: \"oops\"",
		    "") },
		{ .exit = { .count = 1, .result = "oom-kill" },
		    .unit = "{'MemoryMax':'1610612736'}", .clue = CLUE(MEMORY,
		    CERTAIN, false, MEMORY_TOPICS, "s.service ran out of "
		    "memory, and the kernel killed it; its memory is limited "
		    "to 1.5 GiB", MEMORY_ADVICE) },
		{ .exit.result = "oom-kill", .clue = CLUE(MEMORY, CERTAIN,
		    false, MEMORY_TOPICS, "s.service ran out of memory, and "
		    "the kernel killed one of its processes", MEMORY_ADVICE) },
	};

	run_failures(cases, ARRAY_SIZE(cases));
}

/* Return the cause for a container that ran from 1970 until "ended_ms". */
static enum diagnosis_cause
explain_container(const char *policy, int status, int64_t ended_ms)
{
	prepare(&(struct failure_case){ .state = STOPPED,
	    .exit = { .count = 1, .status = status, .at_ms = ended_ms } });
	exam.container = host_json(host_format(
	    "{'HostConfig':{'RestartPolicy':{'Name':'%s'}}}", policy));
	exam.evidence.container.started_ns = NS_PER_S;
	(void)check_failure(&exam);
	return exam.clues[0].cause;
}

static void
shutdown_is_not_a_stop(void)
{
	static const struct clue missed = CLUE(START, STRONG, false, 0,
	    "s.service has not started since the machine booted, and "
	    "has no restart policy",
	    "start it, and set its restart policy to unless-stopped");
	static const struct clue podman = CLUE(START, STRONG, false, 0,
	    "s.service has not started since the machine booted",
	    "start it; at boot, Podman needs the restart policy \"always\" "
	    "and podman-restart.service");
	const int64_t before_boot_ms = 2000, after_boot_ms = INT64_MAX / 2;

	(void)explain_container("no", 0, before_boot_ms);
	EXPECT_CLUE(&missed);
	/* After a power failure, Docker records the exit when it starts. */
	(void)explain_container("", 255, after_boot_ms);
	EXPECT_CLUE(&missed);
	CU_ASSERT_EQUAL(explain_container("no", 0, after_boot_ms),
	    DIAGNOSIS_STOPPED);
	CU_ASSERT_EQUAL(explain_container("unless-stopped", 0, before_boot_ms),
	    DIAGNOSIS_STOPPED);
	CU_ASSERT_EQUAL(explain_container("no", 1, before_boot_ms),
	    DIAGNOSIS_EXIT);
	(void)explain_container("unless-stopped", 0, before_boot_ms);
	exam.clue_count = 0;
	exam.owner.podman = true;
	(void)check_failure(&exam);
	EXPECT_CLUE(&podman);
}

static void
errors_of_running_server_are_quoted(void)
{
	static const struct failure_case cases[] = {
		{ .error = "oops", .message = "runner: oops, twice",
		    .clue = CLUE(ERROR, LIKELY, false, TOPICS_ANY,
		    "requests fail with \"oops, twice\"", "") },
		{ .error = "oops", .message = "out of memory",
		    .unit = "{'LimitAS':'2684354560'}", .clue = CLUE(MEMORY,
		    STRONG, false, MEMORY_TOPICS | TOPIC(GPU), "requests fail "
		    "with \"oops\", and the log says \"out of memory\"; its "
		    "address space is limited to 2.5 GiB", MEMORY_ADVICE) },
		{ .error = "too many open files", .message = "out of memory",
		    .clue = CLUE(FILES, STRONG, false, TOPIC(FILE_LIMIT),
		    "requests fail with \"too many open files\"",
		    FILES_ADVICE) },
		{ .message = "sha256-0123456789abc or sha256-0123456789ab!",
		    .clue = CLUE(ERROR, CONTEXT, false, 0, "the log says "
		    "\"sha256-0123456789ab... or sha256-0123456789ab!\"", "") },
		{ .message = "permission denied", .clue = CLUE(ERROR, CONTEXT,
		    false, 0, "the log says \"permission denied\"", "") },
		{ .message = "no space left", .clue = CLUE(SPACE, LIKELY, false,
		    TOPIC(STORE), "the log says \"no space left\"",
		    "free some disk space") },
		{ .message = "too many open files",
		    .unit = "{'LimitNOFILESoft':'4096'}", .clue = CLUE(FILES,
		    LIKELY, false, TOPIC(FILE_LIMIT),
		    "the log says \"too many open files\"", FILES_ADVICE) },
		{ .message = "bad_alloc", .clue = CLUE(MEMORY, LIKELY, false,
		    MEMORY_TOPICS | TOPIC(GPU), "the log says \"bad_alloc\"",
		    MEMORY_ADVICE) },
		{ .message = "thread creation failed",
		    .unit = "{'TasksMax':'20','LimitNPROC':'30'}",
		    .clue = CLUE(TASKS, LIKELY, false, TOPIC(TASK_LIMIT) |
		    TOPIC(MEMORY_LIMIT), "the log says \"thread creation "
		    "failed\"; it may have 20 processes and threads",
		    "raise the server's limit on processes and threads") },
	};

	run_failures(cases, ARRAY_SIZE(cases));
}

static void
stall_differs_from_rejection(void)
{
	static const struct {
		enum fault_class class;
		const char	*error;
		int		 exits;
		bool		 stalled;
	} cases[] = {
		{ FAULT_BACKEND_STUCK, "", 0, true },
		{ FAULT_BACKEND_STUCK, "", 1, false },
		{ FAULT_BACKEND_EMPTY, "", 0, false },
		{ FAULT_BACKEND_BADOUTPUT, "", 0, false },
		{ FAULT_MODEL_MISSING, "", 0, false },
		{ FAULT_MODEL_OFFGPU, "", 0, false },
		{ FAULT_MODEL_FAILING, "oops", 0, false },
		{ FAULT_MODEL_FAILING, "load Timed out", 0, true },
		{ FAULT_MODEL_FAILING, "Gateway Timeout", 0, true },
		{ FAULT_MODEL_FAILING, "context deadline exceeded", 0, true },
	};

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		exam.symptoms.class = cases[i].class;
		exam.symptoms.error = cases[i].error;
		exam.exit.count = cases[i].exits;
		CU_ASSERT_EQUAL(examine_is_stalled(&exam), cases[i].stalled);
	}
}

#define OLDEST(WEIGHT, text)						\
	CLUE(REQUEST, WEIGHT, false, 0, text, "stop that client and set " \
	    "its max_tokens or num_predict, or give the server more slots")
#define OCCUPIES	"a long request occupies the server: the oldest, " \
	"r1 from bob, has run for 15 s"

static void
long_request_is_blamed_only_if_server_works(void)
{
	static const struct {
		enum fault_class class;
		int		 seconds, tokens, waiting;
		double		 cpus;
		struct clue	 clue;
	} cases[] = {
		{ FAULT_CAP_SATURATED, 14, 1, 3, 1, NO_CLUE },
		{ FAULT_CAP_SATURATED, 14, 0, 4, 0.24, NO_CLUE },
		{ FAULT_CAP_SATURATED, 14, 1, 4, 0, CLUE(OVERLOAD, LIKELY,
		    false, 0, "the server has a backlog of 4 requests",
		    "add slots or replicas, or limit the clients") },
		{ FAULT_REQUESTS_FAILING, 15, 0, 0, 0.25,
		    OLDEST(LIKELY, OCCUPIES) },
		{ FAULT_REQUESTS_FAILING, 15, 1, 0, 0.24,
		    OLDEST(LIKELY, OCCUPIES " and generated 1 tokens") },
		{ FAULT_REQUESTS_FAILING, 15, 9, 0, 0.25,
		    OLDEST(STRONG, OCCUPIES " and generated 9 tokens") },
		{ FAULT_BACKEND_SLOW, 15, 9, 4, 1, OLDEST(CONTEXT, "the oldest "
		    "request, r1 from bob, has run for 15 s and generated 9 "
		    "tokens") },
	};

	host_reset();
	CU_ASSERT_FALSE(check_requests(&exam));
	(void)host_spawn_server(NULL);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		exam.symptoms = (struct symptoms){ .class = cases[i].class,
			.error = "", .request = "r1", .caller = "bob",
			.request_s = cases[i].seconds,
			.request_tokens = cases[i].tokens,
			.waiting = cases[i].waiting };
		exam.cpus_used = cases[i].cpus;
		CU_ASSERT_TRUE(check_requests(&exam));
		EXPECT_CLUE(&cases[i].clue);
	}
	/* On a slow server, every request of a backlog takes this long. */
	exam.symptoms.class = FAULT_CAP_SATURATED;
	exam.symptoms.previous_s = 14;
	exam.symptoms.sender = "ann";
	exam.symptoms.sent = 3;
	CU_ASSERT_TRUE(check_requests(&exam));
	EXPECT_TEXT(clue_find_best(&exam)->text,
	    "the server has a backlog of 4 requests, mostly from ann");
	exam.symptoms.error = "oops";
	CU_ASSERT_FALSE(check_requests(&exam));
}

/* The planner proposes no restart for an overload. */
static void
starved_server_still_processes_prompts(void)
{
	static const double cpus[] = { 0.04, 0.05, 0.18, 1 };

	for (size_t i = 0; i < ARRAY_SIZE(cpus); i++) {
		host_reset();
		(void)host_spawn_server(NULL);
		exam.symptoms = (struct symptoms){ .error = "",
			.class = FAULT_REQUESTS_FAILING,
			.has_long_prompts = true };
		exam.cpus_used = cpus[i];
		CU_ASSERT_TRUE(check_requests(&exam));
		CU_ASSERT_EQUAL(exam.clue_count == 1 &&
		    exam.clues[0].cause == DIAGNOSIS_OVERLOAD, i > 0);
	}
}

static void
small_batch_has_no_long_request(void)
{
	static const struct {
		int		 seconds, previous_s;
		enum clue_weight weight;
	} cases[] = {
		{ 44, 2, CLUE_CONTEXT }, { 45, 2, CLUE_STRONG },
		{ 119, 30, CLUE_CONTEXT }, { 120, 30, CLUE_STRONG },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_reset();
		(void)host_spawn_server(NULL);
		exam.symptoms = (struct symptoms){ .class = FAULT_CAP_SATURATED,
			.error = "", .request = "r1", .caller = "bob",
			.request_s = cases[i].seconds, .request_tokens = 9,
			.previous_s = cases[i].previous_s, .waiting = 2 };
		exam.cpus_used = 1;
		CU_ASSERT_TRUE(check_requests(&exam));
		CU_ASSERT_EQUAL_FATAL(exam.clue_count, 1);
		CU_ASSERT_EQUAL(exam.clues[0].weight, cases[i].weight);
	}
}

static void
lasting_errors_rule_out_a_restart(void)
{
	static const struct {
		const char	*error, *logged;
		bool		 lasts;
	} cases[] = {
		{ "unable to load model", "unknown model architecture", true },
		{ "unknown pre-tokenizer type", NULL, true },
		{ "Context size has been exceeded.", NULL, true },
		{ "increase the physical batch size", NULL, true },
		{ "unable to load model", "out of memory", false },
		{ "unable to load model", "unable to allocate CPU buffer",
		    true },
		{ "model requires more system memory", NULL, true },
		{ "llama-server process has terminated: exit status 1: failed "
		    "to allocate buffer for kv cache", NULL, true },
		{ "EOF", "unknown model architecture", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		prepare(&(struct failure_case){ .runs = true,
		    .error = cases[i].error, .message = cases[i].logged });
		exam.symptoms.state = DROVER_BACKEND_STATE_UP;
		CU_ASSERT_TRUE(check_failure(&exam));
		CU_ASSERT_EQUAL(exam.clues[0].survives_restart, cases[i].lasts);
		exam.symptoms.status = 400;
		CU_ASSERT_TRUE(check_failure(&exam));
		CU_ASSERT_FALSE(exam.clues[1].survives_restart);
	}
}

static void
clue_has_typed_parts(void)
{
	static const struct {
		const char	*error, *matched, *logged;
		const char	*name, *summary, *quotation;
	} cases[] = {
		{ "oops", NULL, NULL, "", "the server says \"oops\"", "oops" },
		{ "cut short", "disk_full", NULL, "disk_full",
		    "the disk is full", "cut short" },
		{ "bad magic", "of_a_newer_router", NULL, "model_damaged",
		    "the model's file is damaged", "bad magic" },
		{ "unable to load model", "load_failed", "no space left",
		    "disk_full", "the disk is full", "no space left" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		prepare(&(struct failure_case){ .error = cases[i].error,
		    .message = cases[i].logged });
		exam.symptoms.known_error = cases[i].matched;
		CU_ASSERT_TRUE(check_failure(&exam));
		EXPECT_TEXT(exam.clues[0].known_error, cases[i].name);
		EXPECT_TEXT(exam.clues[0].summary, cases[i].summary);
		EXPECT_TEXT(exam.clues[0].quotation, cases[i].quotation);
	}
}

static void
clean_stop_is_no_crash(void)
{
	static const char earlier[] = "0.01.2 E srv send_error: task id = 1, "
	    "error: Context size has been exceeded.";
	static const char cleanup[] = "0.01.5 I srv operator(): cleaning up "
	    "before exit...";
	static const struct {
		struct exit_record	 exit;
		const char		*line;
		bool			 is_clean;
	} cases[] = {
		{ { .count = 1 }, "", true },
		{ { .count = 0 }, cleanup, true },
		{ { .count = 1, .signal = SIGINT }, "", true },
		{ { .count = 1, .signal = SIGTERM, .result = "timeout" }, "",
		    false },
		{ { .count = 1, .status = 1 }, cleanup, false },
		{ { .count = 2 }, cleanup, false },
		{ { .count = 1 }, "RuntimeError: the engine has died", false },
		{ { .count = 1 }, "panic: out of range", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		prepare(&(struct failure_case){ .down = true,
		    .exit = cases[i].exit });
		history_add_line(&exam, 0, earlier, strlen(earlier), false);
		history_add_line(&exam, 0, cases[i].line, strlen(cases[i].line),
		    false);
		message_choose(&exam);
		(void)check_failure(&exam);
		CU_ASSERT_EQUAL(exam.clues[0].cause, cases[i].is_clean ?
		    DIAGNOSIS_STOPPED : DIAGNOSIS_EXIT);
	}
}

static void
examine_direct_failure(const char *name, char *line)
{
	char discovery[] = "time=2027-01-01T13:24:57.000Z level=ERROR "
	    "msg=\"failure during llama-server GPU discovery\" "
	    "error=\"llama-server binary not found\"";
	struct exam_line log[] = { { .text = discovery }, { .text = line } };
	bool has_both = name[0] != '\0' && line[0] != '\0';

	prepare(&(struct failure_case){ .runs = true });
	exam.symptoms.kind = DROVER_BACKEND_KIND_OLLAMA;
	exam.symptoms.state = DROVER_BACKEND_STATE_UP;
	exam.symptoms.has_logged_failures = true;
	exam.symptoms.known_error = name;
	exam.log = has_both ? log : log + 1;
	exam.log_count = has_both ? 2 : 1;
	message_choose(&exam);
	(void)check_failure(&exam);
	exam.log = NULL;
	exam.log_count = 0;
}

static void
error_of_direct_requests_is_the_cause(void)
{
	char line[] = "time=2027-01-01T13:24:58.000Z level=INFO "
	    "source=sched.go:591 msg=\"failed to create server\" model=a "
	    "error=\"error starting llama-server: llama-server binary not "
	    "found (checked: /lib/ollama/llama-server, /build/llama-server)\"";
	char other[] = "";
	const struct known_error *error;

	examine_direct_failure("runner_missing", line);
	CU_ASSERT_EQUAL_FATAL(exam.clue_count, 1);
	EXPECT_TEXT(exam.clues[0].summary, "Ollama's llama-server is missing");
	EXPECT_TEXT(exam.clues[0].advice,
	    "reinstall the server and its libraries");
	CU_ASSERT_PTR_NOT_NULL(strstr(exam.clues[0].text, "binary not found"));
	CU_ASSERT_TRUE(exam.clues[0].survives_restart);

	/* The line is not blamed for failures that the core cannot name. */
	examine_direct_failure("", line);
	CU_ASSERT_EQUAL(exam.clue_count, 0);

	for (size_t i = 0; (error = known_error_at(i)) != NULL; i++) {
		examine_direct_failure(error->name, other);
		CU_ASSERT_EQUAL_FATAL(exam.clue_count, 1);
		EXPECT_TEXT(exam.clues[0].known_error, error->name);
	}
}

#define FAILED_LOAD(reason)						\
	"time=2027-01-01T13:24:58.000Z level=INFO source=sched.go:641 "	\
	"msg=\"Load failed\" model=/a error=\"llama-server process has " \
	"terminated: exit status 1: error loading model: " reason "\""

static void
reason_of_failed_load_is_quoted(void)
{
	char unknown[] = FAILED_LOAD("invalid rope type");
	char known[] = FAILED_LOAD("tensor 'output_norm.weight' not found");

	examine_direct_failure("runner_exited", unknown);
	CU_ASSERT_EQUAL_FATAL(exam.clue_count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(exam.clues[0].text, "invalid rope type"));

	examine_direct_failure("model_tensor_missing", known);
	CU_ASSERT_EQUAL_FATAL(exam.clue_count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(exam.clues[0].text, "output_norm"));
	CU_ASSERT_TRUE(exam.clues[0].survives_restart);
}

const struct suite_test failure_tests[] = {
	{ "a starved server still processes prompts",
	    starved_server_still_processes_prompts },
	{ "the reason of a failed load is quoted",
	    reason_of_failed_load_is_quoted },
	{ "the error of direct requests is the cause",
	    error_of_direct_requests_is_the_cause },
	{ "a clue has the error's name, a summary and the quotation",
	    clue_has_typed_parts },
	{ "a clean stop is not reported as a crash", clean_stop_is_no_crash },
	{ "lasting errors rule out a restart",
	    lasting_errors_rule_out_a_restart },
	{ "the owner explains an absent server", owner_explains_absent_server },
	{ "the advice addresses the service manager of a user",
	    advice_addresses_manager_of_user },
	{ "an exit is described", exit_is_described },
	{ "a shutdown is not a requested stop", shutdown_is_not_a_stop },
	{ "the errors of a running server are quoted",
	    errors_of_running_server_are_quoted },
	{ "a stall is distinguished from a rejection",
	    stall_differs_from_rejection },
	{ "a long request is blamed only if the server works",
	    long_request_is_blamed_only_if_server_works },
	{ "a small batch has no long request",
	    small_batch_has_no_long_request },
	{ NULL, NULL }
};
