/* The state and the history of a unit or a container. */
#include "tests/unit/effector/conditions/scene.h"

#include <signal.h>

#define STATE(NAME)	DROVER_OWNER_STATE_##NAME
#define STOPPED_AT(us)	"ActiveState=failed\n"				\
	"ExecMainStartTimestampMonotonic=10\n"				\
	"ExecMainExitTimestampMonotonic=20\n"				\
	"ActiveExitTimestampMonotonic=" #us "\n"
#define RESUMED_AT(us)	"InactiveExitTimestampMonotonic=" #us "\n"
/* The second "s" of the day after the epoch. */
#define TIME(s)		"1970-01-02T00:00:" s "Z"

static void
a_unit_has_one_state(void)
{
	static const struct {
		enum drover_owner_state	 state;
		const char		*text;
	} cases[] = {
		{ STATE(RUNNING), "ActiveState=active\nMainPID=5" },
		{ STATE(STARTING), "ActiveState=reloading\nMainPID=5\n"
		    "ActiveEnterTimestampMonotonic=1000" },
		{ STATE(RUNNING), "ActiveState=active\n"
		    "ActiveEnterTimestampMonotonic=1000" },
		{ STATE(STOPPING), "ActiveState=deactivating\nJob=1" },
		{ STATE(STARTING), "ActiveState=activating" },
		{ STATE(STARTING), "ActiveState=inactive\nJob=1" },
		{ STATE(STOPPED), "Jobs=1\nJot=1\nActiveState=inactive" },
		{ STATE(UNKNOWN), "ActiveState=odd" },
		{ STATE(UNKNOWN), "ActiveState=inactive\nLoadState=not-found" },
		{ STATE(STOPPED), "ActiveState=failed\nLoadState=masked" },
		{ STATE(FAILED), STOPPED_AT(10) },
		{ STATE(STOPPED), STOPPED_AT(11) },
		{ STATE(FAILED), STOPPED_AT(20) },
		{ STATE(FAILED), STOPPED_AT(11) "Result=oom-kill" },
		{ STATE(START_LIMIT), STOPPED_AT(11) "Result=start-limit-hit" },
		{ STATE(FAILED), "ActiveState=failed\nNRestarts=1" },
		{ STATE(START_LIMIT), "ActiveState=failed\nNRestarts=5" },
		{ STATE(FAILED), "ActiveState=failed\nNRestarts=5\n"
		    "ExecMainExitTimestampMonotonic=10000000" },
		{ STATE(FAILED), STOPPED_AT(20) RESUMED_AT(20) },
		{ STATE(START_LIMIT), STOPPED_AT(20) RESUMED_AT(21) },
		{ STATE(FAILED), STOPPED_AT(20) RESUMED_AT(21)
		    "RestartMode=direct" },
		{ STATE(FAILED), "ActiveState=failed\n" RESUMED_AT(21) },
	};
	struct unit_status status;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		unit_parse(&status, cases[i].text, UNIT_STARTUP_MS);
		CHECK(cases[i].state, status.state);
	}
	unit_parse(&status, "ExecMainCode=1", 0);
	CHECK(false, status.killed);
	unit_parse(&status, "ExecMainCode=2", 0);
	CHECK(true, status.killed);
}

static bool
controls(const char *properties, const char *variable)
{
	static const char words[] = "AB=2\0A=1\0INVOCATION_ID=x\0C=3";

	return unit_parse_control(print("%s\nRefuseManualStart=no\n"
	    "RefuseManualStop=no\nInvocationID=x\nEnvironment=A=1 C=4\n",
	    properties), words, sizeof(words), variable);
}

static void
a_unit_controls_only_its_own_variables(void)
{
	bool errors;

	CHECK(true, controls("", "A"));
	CHECK(true, controls("", "D"));
	CHECK(false, controls("", "C"));
	CHECK(false, controls("RefuseManualStart=yes", "A"));
	CHECK(false, controls("RefuseManualStop=yes", "A"));
	CHECK(false, controls("InvocationID=y", "A"));
	CHECK(21, unit_parse_output("\nStandardOutput=file:/a\n", &errors) + 1);
	CHECK(23, unit_parse_output("#\\\n StandardError =file:/a", &errors));
	CHECK(18, unit_parse_output("StandardError=file:/a\n"
	    "StandardOutput=file:/b", &errors));
	CHECK(true, errors);
	CHECK(true, unit_parse_output("StandardOutput=null\nA=:/", &errors) ==
	    SIZE_MAX);
}

static struct container container;

static const struct container *
inspect(const char *description)
{
	scene_make();
	container = (struct container){ 0 };
	container_parse(&container, "c", parse(description));
	return &container;
}

static void
a_container_has_one_state(void)
{
	static const struct {
		enum drover_owner_state	 state;
		const char		*members, *text;
	} cases[] = {
		{ STATE(RUNNING), "'running'", "" },
		{ STATE(RUNNING), "'paused', 'Paused': true", "is paused" },
		{ STATE(STARTING), "'restarting'", "is restarting" },
		{ STATE(STOPPING), "'stopping'", "is stopping" },
		{ STATE(STOPPING), "'removing'", "is removing" },
		{ STATE(STOPPED), "'stopped'", "has exited with status 0" },
		{ STATE(FAILED), "'exited', 'ExitCode': 1",
		    "has exited with status 1" },
		{ STATE(STOPPED), "'x', 'ExitCode': 1, 'StoppedByUser': true",
		    "is x" },
		{ STATE(STOPPED), "'x', 'ExitCode': 143", "is x" },
		{ STATE(STOPPED), "'x', 'ExitCode': 137", "is x" },
		{ STATE(FAILED), "'exited', 'ExitCode': 137, 'OOMKilled': true",
		    "has exited with status 137 (out of memory)" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CHECK(cases[i].state, inspect(print("{'State': {'Status': %s}}",
		    cases[i].members))->owner_state);
		CHECK_TEXT(i == 0 ? "" : print("container c %s", cases[i].text),
		    container.state);
	}
	CHECK_TEXT("a-b", inspect("{'Name': '/a-b'}")->name);
	CHECK_TEXT("", inspect("{'Name': '/a b'}")->name);
	CHECK_TEXT("", inspect(print("{'Name': '%0128d'}", 0))->name);
	CHECK(64, strlen(inspect(print("{'Id': '%064d'}", 0))->id));
	CHECK_TEXT("", inspect(print("{'Id': '%065d'}", 0))->id);
}

static const char *
store_behind(const char *variable, const char *inside, const char *outside)
{
	return inspect(print("{'Config': {'Env': ['%s', 'HOME=/h']}, "
	    "'Mounts': [{'Destination': '/h/', 'Source': '/first'}, "
	    "{'Destination': '%s', 'Source': '%s'}]}", variable, inside,
	    outside))->store;
}

static void
stores_and_ports_are_translated(void)
{
	CHECK_TEXT("/first/.ollama/models", store_behind("", "/h", "/b"));
	CHECK_TEXT("/b/models", store_behind("HOME=", "/h/.ollama", "/b"));
	CHECK_TEXT("", store_behind("", "/h/.ollama", ""));
	CHECK_TEXT("/b", store_behind("OLLAMA_MODELS=/mm", "/mm", "/b"));
	CHECK_TEXT("", store_behind("OLLAMA_MODELS=/mm", "/m", "/b"));
	CHECK_TEXT("", store_behind("OLLAMA_MODELS=/mm", "/nn", "/b"));
	inspect("{'HostConfig': {'PortBindings': {'1/udp': [{'HostPort': '7'}],"
	    "'2/tcp': [{'HostPort': ''}, {'HostPort': '8'}]}}, "
	    "'NetworkSettings': {'Ports': {'2/tcp': [{'HostPort': '9'}, "
	    "{'HostPort': '9'}]}}}");
	CHECK(2, container.port_count);
	CHECK(8, container.ports[0]);
	CHECK(9, container.ports[1]);
	CHECK(0, inspect("{'HostConfig': {'NetworkMode': 'host', "
	    "'PortBindings': {'2/tcp': [{'HostPort': '8'}]}}}")->port_count);
}

static const char *
problem_of(const char *name, long status, const char *text)
{
	container = (struct container){ .owner.socket = "s" };
	str_set(container.owner.name, sizeof(container.owner.name), name);
	container_parse_reply(&container, &(struct container_reply){
	    .text = text, .status = status, .environment = "" });
	return print("%d %s", container.missing, container.problem);
}

static void
a_reply_must_describe_the_named_container(void)
{
	CHECK_TEXT("0 ", problem_of("db", 200, "[{\"Name\": \"/db\"}]"));
	CHECK_TEXT("1 there is no container db at s",
	    problem_of("db", 200, "{\"Name\": \"/other\"}"));
	CHECK_TEXT("0 ", problem_of("0123456789ab", 200, "{}"));
	CHECK_TEXT("1 there is no container 0123456789ab at s",
	    problem_of("0123456789ab", 404, "{}"));
	CHECK_TEXT("0 invalid description of container 0123456789ab from its "
	    "engine", problem_of("0123456789ab", 200, "x"));
	CHECK('1', problem_of("0123456789ab", 200, "[]")[0]);
	container_parse_error(&container, &(struct container_reply){
	    .text = "{\"message\": \"odd\"}", .status = 500 });
	CHECK_TEXT("s: odd (HTTP 500)", container.problem);
}

static const char *
history(void)
{
	char *text = print("%d exits, status %d, signal %d, %s:",
	    exam.exit.count, exam.exit.status, exam.exit.signal,
	    exam.exit.result);

	for (size_t i = 0; i < exam.log_count; i++)
		str_add(text, 256, " %s", exam.log[i].text);
	return text;
}

static char journal[4096], properties[64];

/* Add an entry at the front, because journalctl prints the newest first. */
static void
record(int at_ms, const char *members)
{
	json_t *entry = parse(print("{'__REALTIME_TIMESTAMP': '%d000', %s}",
	    at_ms, members));
	char *line = json_dumps(entry, 0);

	str_set(journal, sizeof(journal), print("%s\n%s", line, journal));
	free(line);
}

static void
report(int at_ms, const char *members)
{
	record(at_ms, print("'UNIT': 'u', %s", members));
}

static void
silent_unit(void)
{
	scene_make();
	journal[0] = '\0';
	str_set(properties, sizeof(properties), "Result=odd\nExecMainCode=1");
	exam.evidence.properties = properties;
	exam.evidence.journal = journal;
	exam.evidence.unit.exit_status = 9;
}

static void
failed_unit(void)
{
	silent_unit();
	record(1000, "'MESSAGE': 'a'");
	report(2000, "'EXIT_CODE': 'exited', 'EXIT_STATUS': '3'");
}

static const char *
owner_history(void)
{
	history_parse_owner(&exam);
	return history();
}

#define FAILED		"1 exits, status 3, signal 0, : a"
#define NO_EXIT		"0 exits, status 0, signal 0, :"

static void
the_journal_is_divided_into_runs(void)
{
	static const char later[] = "'MESSAGE': 'b'";
	static const char start[] = "'JOB_TYPE': 'start'";
	static const char stop[] = "'JOB_TYPE': 'stop'";

	BASELINE_TEXT(FAILED, failed_unit, owner_history);
	CHECK(false, exam.log_is_from_startup);
	VARY_TEXT(FAILED, exam.symptoms.up_ms = 999);
	CHECK(true, exam.log_is_from_startup);
	VARY_TEXT(FAILED, exam.symptoms.up_ms = 1000);
	CHECK(false, exam.log_is_from_startup);
	VARY_TEXT(FAILED " bc", record(2000,
	    "'MESSAGE': [98, 13, 27, 91, 49, 59, 50, 109, 99, 27, 91]"),
	    record(2000, "'MESSAGE': []"));
	VARY_TEXT(FAILED " b", report(2000, "'PRIORITY': '4', 'MESSAGE': 'b'"),
	    report(2000, "'PRIORITY': '5', 'MESSAGE': 'c'"));
	VARY_TEXT("1 exits, status 3, signal 0, x: a",
	    report(2000, "'UNIT_RESULT': 'x'"),
	    report(2000, "'UNIT_RESULT': 'y'"));
	VARY_TEXT(FAILED " b", report(3000, start), record(3001, later));
	VARY_TEXT(FAILED, report(3001, start), record(3001, later));
	VARY_TEXT(FAILED " b", report(3001, "'JOB_TYPE': 'start', "
	    "'JOB_RESULT': 'failed'"), record(3001, later));
	VARY_TEXT(FAILED, report(3001, "'JOB_TYPE': 'reload'"));
	VARY_TEXT(FAILED, report(3001, "'JOB_TYPE': 'stop', "
	    "'JOB_RESULT': 'done'"));
	VARY_TEXT("2 exits, status -1, signal 6, : b",
	    report(2000, "'N_RESTARTS': '1'"), record(2000, later),
	    record(2000, "'USER_UNIT': 'u', 'EXIT_CODE': 'dumped', "
	    "'EXIT_STATUS': '6'"));
	CHECK(true, exam.log_is_from_startup);
	VARY_TEXT(NO_EXIT, report(3000, stop), record(3000, later),
	    report(3000, "'UNIT_RESULT': 'x'"));
	CHECK(true, exam.stop_was_requested);
	VARY_TEXT(NO_EXIT " b", report(3000, stop), report(3000, start),
	    record(3000, later), exam.evidence.unit.pid = 5);
	CHECK(false, exam.stop_was_requested);
}

static void
properties_complete_the_journal(void)
{
	char text[] = "A=1\nA=2\nB\nEnvironmentFiles=a\nEnvironmentFiles=b";

	BASELINE_TEXT("1 exits, status 9, signal 0, odd:", silent_unit,
	    owner_history);
	CHECK(false, exam.has_log);
	VARY_TEXT("3 exits, status -1, signal 9, odd:",
	    exam.evidence.unit.restarts = 2, exam.evidence.unit.killed = true);
	VARY_TEXT(NO_EXIT, exam.evidence.unit.pid = 5);
	VARY_TEXT(NO_EXIT, exam.evidence.unit.state = STATE(STOPPED));
	VARY_TEXT("1 exits, status 9, signal 0, odd: a", record(1,
	    "'MESSAGE': 'a'"), exam.evidence.unit.state = STATE(STOPPED));
	VARY_TEXT(NO_EXIT, properties[0] = '\0');
	VARY_TEXT("1 exits, status -1, signal 0, x:",
	    report(1, "'UNIT_RESULT': 'x'"));
	VARY_TEXT("1 exits, status 0, signal 0, :",
	    report(1, "'EXIT_CODE': 'exited'"));
	CHECK(true, json_equal(keep(history_parse_properties(text)),
	    parse("{'A': '2', 'EnvironmentFiles': 'a\\nb'}")));
}

static void
describe_container(const char *members)
{
	json_t *object = parse(print("{'State': {'StartedAt': '" TIME("10")
	    "', 'FinishedAt': '" TIME("09") "', %s}}", members));
	char *text = json_dumps(object, 0);

	str_set(journal, sizeof(journal), text);
	free(text);
}

static void
failed_container(void)
{
	static char output[] = TIME("09.899") " a\n" TIME("09.900") " b\nx\n"
	    TIME("10") " c\n" TIME("11") " d\n";

	scene_make();
	describe_container("'ExitCode': 128");
	exam.evidence.description.text = journal;
	exam.evidence.has_container_log = true;
	exam.evidence.container_log = (struct buf){ .text = output,
		.length = strlen(output) };
}

static void
restart_container(int64_t failure_ms)
{
	exam.evidence.container.pid = 5;
	exam.evidence.container.restarts = 1;
	exam.symptoms.onset_ms = exam.symptoms.up_ms = DAY_MS + failure_ms;
}

static void
a_container_has_the_output_of_its_failed_run(void)
{
	BASELINE_TEXT("1 exits, status 128, signal 0, : b c d",
	    failed_container, owner_history);
	VARY_TEXT("1 exits, status 128, signal 0, :",
	    exam.evidence.has_container_log = false);
	VARY_TEXT("1 exits, status 137, signal 9, oom-kill: b c d",
	    describe_container("'ExitCode': 137, 'OOMKilled': true"));
	VARY_TEXT(print("1 exits, status %d, signal 0, : b c d", 128 + NSIG),
	    describe_container(print("'ExitCode': %d", 128 + NSIG)));
	VARY_TEXT("1 exits, status -1, signal 0, : a b c",
	    describe_container("'OOMKilled': true"), restart_container(14000));
	VARY_TEXT(NO_EXIT " c d", restart_container(14001));
	VARY_TEXT(NO_EXIT " d", restart_container(71000));
}

const struct suite_test owners_tests[] = {
	{ "a unit has one state", a_unit_has_one_state },
	{ "a unit controls only its own variables",
	    a_unit_controls_only_its_own_variables },
	{ "a container has one state", a_container_has_one_state },
	{ "stores and ports are translated", stores_and_ports_are_translated },
	{ "a reply must describe the named container",
	    a_reply_must_describe_the_named_container },
	{ "the journal is divided into runs",
	    the_journal_is_divided_into_runs },
	{ "properties complete the journal", properties_complete_the_journal },
	{ "a container has the output of its failed run",
	    a_container_has_the_output_of_its_failed_run },
	{ NULL, NULL },
};
