/* Test what is read about a server's past, and whole examinations. */
#include <sys/stat.h>

#include <fcntl.h>

#include "effector/diagnosis_json.h"
#include "tests/unit/effector/host/host.h"

#define ACTIVE		"ActiveState=active\nMainPID=7\n"
#define INACTIVE	"ActiveState=inactive\n"
#define FAILED(code, status)						\
	"ActiveState=failed\nExecMainCode=" #code "\nExecMainStatus="	\
	#status "\nResult=exit-code\n"
/* Journal entries: the second, and the fields.  The onset is at second 50. */
#define LINE(s, text)	#s " MESSAGE=" #text ";"
#define SYSTEMD(s, fields)	#s " UNIT=s " fields ";"
#define EXITED(s, status) \
	SYSTEMD(s, "EXIT_CODE=exited EXIT_STATUS=" #status)
#define RESTARTED(s)	SYSTEMD(s, "N_RESTARTS=1")
#define JOB(s, type, result) \
	SYSTEMD(s, "JOB_TYPE=" #type " JOB_RESULT=" #result)
#define STOPPING(s)	SYSTEMD(s, "JOB_TYPE=stop")

/* Make journalctl print these entries, with the newest first. */
static void
set_journal(const char *entries)
{
	char copy[1024], *rest = copy, *fields, *name, *line;
	json_t *entry;

	str_clip(copy, sizeof(copy), entries);
	while ((fields = strsep(&rest, ";")) != NULL && fields[0] != '\0') {
		entry = json_pack("{s:s}", "__REALTIME_TIMESTAMP", host_format(
		    "17000000%s000000", strsep(&fields, " ")));
		while ((name = strsep(&fields, "=")) != NULL)
			(void)json_object_set_new(entry, name,
			    json_string(strsep(&fields, " ")));
		line = json_dumps(entry, 0);
		host.journal = host_format("%s\n%s", line, host.journal);
		free(line);
		json_decref(entry);
	}
}

static pid_t
read_owner(void)
{
	pid_t pid = evidence_read_owner(&exam);

	history_parse_owner(&exam);
	return pid;
}

static void
read_file(void)
{
	evidence_open_log(&exam, &host_config, host_scratch);
	history_parse_file(&exam);
}

static const char *
summarize(void)
{
	const struct exit_record *exit = &exam.exit;
	char text[1024] = "";

	if (exit->count > 0)
		APPEND(text, "%d x status %d signal %d %s%s", exit->count,
		    exit->status, exit->signal, exit->result,
		    exam.log_is_from_startup ? "(startup)" : "");
	APPEND(text, "%s:", exam.stop_was_requested ? "(stopped)" : "");
	for (size_t i = 0; i < exam.log_count; i++)
		APPEND(text, " %s%s", exam.log[i].of_manager ? "systemd:" : "",
		    exam.log[i].text);
	return host_format("%s", text);
}

static void
failed_run_is_taken_from_journal(void)
{
	static const struct {
		const char	*properties;
		int		 up_s;
		const char	*journal, *summary;
	} cases[] = {
		{ ACTIVE, 0, LINE(40, a) LINE(41, b), ": a b" },
		{ ACTIVE, 0, LINE(40, a) EXITED(45, 3) RESTARTED(46)
		    LINE(47, b), "1 x status 3 signal 0 : a" },
		{ ACTIVE, 0, LINE(40, a) EXITED(44, 3) RESTARTED(46)
		    LINE(47, b), ": b" },
		{ ACTIVE, 40, LINE(40, a) EXITED(41, 3) RESTARTED(46),
		    "1 x status 3 signal 0 : a" },
		{ ACTIVE, 39, LINE(40, a) EXITED(41, 3) RESTARTED(46),
		    "1 x status 3 signal 0 (startup): a" },
		{ ACTIVE, 0, LINE(40, a) RESTARTED(46) LINE(47, b) RESTARTED(48)
		    LINE(49, c), "2 x status -1 signal 0 (startup): b" },
		{ ACTIVE, 0, LINE(40, a) EXITED(45, 3) JOB(46, start, done)
		    LINE(47, b), "1 x status 3 signal 0 : a b" },
		{ ACTIVE, 0, LINE(40, a) EXITED(45, 3) JOB(47, start, done)
		    LINE(48, b), "1 x status 3 signal 0 : a" },
		{ ACTIVE, 0, LINE(40, a) EXITED(45, 3) JOB(47, start, failed)
		    LINE(48, b), "1 x status 3 signal 0 : a b" },
		{ ACTIVE, 0, LINE(40, a) SYSTEMD(41, "JOB_TYPE=reload")
		    LINE(42, b), ": a b" },
		{ ACTIVE, 0, LINE(40, a) EXITED(46, 3) STOPPING(47) LINE(47, b)
		    JOB(48, stop, done) JOB(48, start, done) LINE(49, c),
		    ": c" },
		{ FAILED(1, 1), 0, LINE(40, a) STOPPING(47) EXITED(48, 1)
		    JOB(48, stop, done), "(stopped):" },
		{ FAILED(1, 1), 0, SYSTEMD(10, "PRIORITY=4 MESSAGE=a")
		    SYSTEMD(10, "PRIORITY=5 MESSAGE=b")
		    "11 USER_UNIT=s EXIT_CODE=dumped EXIT_STATUS=6;"
		    SYSTEMD(11, "UNIT_RESULT=core-dump")
		    SYSTEMD(12, "UNIT_RESULT=start-limit-hit"),
		    "1 x status -1 signal 6 core-dump: systemd:a" },
		{ FAILED(1, 2), 0, SYSTEMD(45, "UNIT_RESULT=timeout"),
		    "1 x status -1 signal 0 timeout(startup):" },
		{ FAILED(1, 2), 0, LINE(40, a) RESTARTED(45),
		    "1 x status 2 signal 0 exit-code: a" },
		{ FAILED(2, 9) "NRestarts=4\n", 0, "",
		    "5 x status -1 signal 9 exit-code:" },
		{ FAILED(1, 78) "NRestarts=4\n"
		    "ExecMainExitTimestampMonotonic=600000000\n", 0, "",
		    "1 x status 78 signal 0 exit-code:" },
		{ FAILED(0, 0), 0, "", ":" },
		{ ACTIVE "ExecMainCode=1\n", 0, "", ":" },
		{ INACTIVE "ExecMainCode=1\n", 0, "", ":" },
		{ INACTIVE "ExecMainCode=1\n", 0, LINE(40, a),
		    "1 x status 0 signal 0 : a" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_reset();
		host.properties = cases[i].properties;
		if (cases[i].up_s != 0)
			exam.symptoms.up_ms = ONSET_MS +
			    (cases[i].up_s - 50) * INT64_C(1000);
		set_journal(cases[i].journal);
		CU_ASSERT_EQUAL(read_owner(),
		    strstr(host.properties, "MainPID") != NULL ? 7 : 0);
		EXPECT_TEXT(summarize(), cases[i].summary);
		CU_ASSERT_EQUAL(exam.has_log, cases[i].journal[0] != '\0');
	}
	CU_ASSERT_EQUAL(exam.owner_state, DROVER_OWNER_STATE_STOPPED);
	EXPECT_TEXT(host.commands, "journalctl --quiet --no-pager "
	    "--reverse --lines=8000 --output=json --since=@1699999990 "
	    "--unit=s.service\n");
	host_reset();
	host.properties = "LoadState=not-found\n";
	CU_ASSERT_EQUAL(read_owner(), 0);
	CU_ASSERT(exam.owner_is_missing && exam.unit == NULL);
}

static void
colours_are_removed(void)
{
	static const char line[] = "\033[1;31ma\033[0m b\r\033[3";

	host_reset();
	host.properties = ACTIVE;
	host.journal = "{\"MESSAGE\":[27,91,109,99]}\n{\"MESSAGE\":null}\n";
	(void)read_owner();
	history_add_line(&exam, 0, line, strlen(line), false);
	EXPECT_TEXT(summarize(), ": c a b");
}

/* The onset is at 22:14:10. */
#define AT(time)	"2023-11-14T22:" time "Z"
#define CONTAINER(state, restarts, started, finished)			\
	"{'RestartCount':" #restarts ",'State':{" state ",'StartedAt':'" \
	AT(started) "','FinishedAt':'" AT(finished) "'}}"
#define UP		"'Status':'running','Pid':7"
#define DOWN(code)	"'Status':'exited','ExitCode':" #code

static void
failed_run_is_taken_from_container(void)
{
	static const struct {
		const char	*container, *summary;
	} cases[] = {
		{ CONTAINER(UP, 0, "00:00", "00:00"), ": b c d" },
		{ CONTAINER(UP, 1, "14:07", "14:04"), ": d" },
		{ CONTAINER(UP ",'OOMKilled':true", 1, "14:06", "14:05"),
		    "1 x status -1 signal 0 : b c" },
		{ CONTAINER(DOWN(1), 0, "14:06.1", "14:09"),
		    "1 x status 1 signal 0 : c d" },
		{ CONTAINER(DOWN(128), 1, "14:06.2", "14:09"),
		    "2 x status 128 signal 0 (startup): d" },
		{ CONTAINER(DOWN(0), 1, "14:06.2", "14:09"),
		    "1 x status 0 signal 0 : d" },
		{ CONTAINER(DOWN(137), 1, "14:06.2", "14:09"),
		    "2 x status 137 signal 9 (startup): d" },
		{ CONTAINER("'Status':'restarting'", 1, "14:06.2", "14:09"),
		    "2 x status 0 signal 0 (startup): d" },
		{ CONTAINER(DOWN(1), 3, "04:09", "14:09"),
		    "1 x status 1 signal 0 : a b c d" },
		{ CONTAINER(DOWN(255), 0, "14:07", "14:09"),
		    "1 x status 255 signal 0 : d" },
		{ CONTAINER(DOWN(137) ",'OOMKilled':true", 0, "00:00", "00:01"),
		    "1 x status 137 signal 9 oom-kill: a b c d" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_reset();
		exam.owner.kind = DROVER_REPAIR_CONTAINER;
		host.container = cases[i].container;
		host.container_log = AT("13:09") " a\n" AT("13:10") " b\n\n"
		    AT("14:06") " c\n" AT("14:08") " d\n";
		CU_ASSERT_EQUAL(read_owner(),
		    strstr(host.container, UP) != NULL ? 7 : 0);
		EXPECT_TEXT(summarize(), cases[i].summary);
	}
	CU_ASSERT_EQUAL(exam.owner_state, DROVER_OWNER_STATE_FAILED);
	for (int down = 0; down < 2; down++) {
		host_reset();
		exam.owner.kind = DROVER_REPAIR_CONTAINER;
		host.engine_is_down = down;
		CU_ASSERT_EQUAL(read_owner(), 0);
		CU_ASSERT_EQUAL(exam.owner_is_missing, !down);
	}
	EXPECT_TEXT(exam.owner_problem, "no response");
}

static void
log_file_is_read_if_recent(void)
{
	static const struct {
		/* The settings of the unit that name the files out and err. */
		const char	*out, *err;
		int		 age_s;
		bool		 of_user, has_output;
		const char	*summary;
	} cases[] = {
		{ "StandardOutput", "#StandardError", 60, .summary = ": out" },
		{ "StandardOutput", "#StandardError", 61, .summary = ":" },
		{ "StandardOutput", "StandardError", .summary = ": err" },
		{ "#StandardOutput", "#StandardError", .summary = ":" },
		{ "StandardOutput", "StandardError", .of_user = true,
		    .summary = ":" },
		{ "StandardOutput", "StandardError", .has_output = true,
		    .summary = ": a err" },
		{ "StandardOutput", "#StandardError", .has_output = true,
		    .summary = ": a" },
	};
	struct timespec times[2] = { { 0 } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_reset();
		host_write("out", "out\n");
		host_write("err", "err\n");
		times[1].tv_sec = ONSET_MS / 1000 - cases[i].age_s;
		CU_ASSERT_EQUAL(utimensat(AT_FDCWD, host_path("out"), times, 0),
		    0);
		host.unit_text = host_format("%s=append:%s\n%s=file:%s\n",
		    cases[i].out, host_path("out"), cases[i].err,
		    host_path("err"));
		exam.evidence.properties = strdup("");
		exam.owner.of_user = cases[i].of_user;
		if (cases[i].has_output)
			history_add_line(&exam, 0, "a", 1, false);
		read_file();
		EXPECT_TEXT(summarize(), cases[i].summary);
	}
	host_reset();
	host_backend.log = (char *)host_path("err");
	history_add_line(&exam, 0, "a", 1, true);
	exam.log_is_from_startup = true;
	read_file();
	EXPECT_TEXT(summarize(), ": systemd:a err");
	CU_ASSERT(exam.has_log && !exam.log_is_from_startup);
}

static struct diagnosis
diagnose(void)
{
	json_t *request = json_pack("{s:i, s:i, s:I}",
	    "class", FAULT_BACKEND_STUCK, "state", DROVER_BACKEND_STATE_SILENT,
	    "onset_ms", (json_int_t)ONSET_MS);
	json_t *response = examine_backend(&host_config, host_scratch,
	    &host_backend, request);
	struct diagnosis diagnosis;

	diagnosis_from_json(&diagnosis, response);
	json_decref(response);
	json_decref(request);
	return diagnosis;
}

static void
expect_stopped(pid_t pid)
{
	EXPECT_TEXT(diagnose().advice, host_format("resume it with kill -CONT "
	    "%d", pid));
}

static void
examination_covers_server_family(void)
{
	pid_t server, runner;

	host_reset();
	host_remove("working");
	EXPECT_TEXT(diagnose().evidence, "no unit, container or log of the "
	    "server is known");
	host_backend.unit = "s.service";
	host.properties = INACTIVE "LoadState=masked\n";
	CU_ASSERT_TRUE(diagnose().restart_is_useless);
	EXPECT_TEXT(diagnose().explanation, host_format("systemd cannot start "
	    "s.service%s, whose unit file is masked", geteuid() == 0 ? "" :
	    host_format(" of user %u", geteuid())));

	server = host_spawn_as(1, "ollama serve");
	runner = host_spawn_as(server, "ollama runner");
	host_put_stat(runner, 'T', server, 0);
	host.properties = host_format("ActiveState=active\nMainPID=%d\n",
	    server);
	expect_stopped(runner);
	host_put_stat(server, 'T', 1, 0);
	EXPECT_TEXT(diagnose().advice, host_format("resume it with kill -CONT "
	    "%d %d", server, runner));
	host_put_stat(server, 'S', 1, 0);

	/* If the unit runs nothing, the port belongs to another server. */
	host.properties = INACTIVE;
	host.occupant = (struct occupant){ .holder = server, .server = server,
		.port = 1 };
	CU_ASSERT_EQUAL(diagnose().cause, DIAGNOSIS_PORT);
	host_backend.unit = "";
	expect_stopped(runner);
	host.occupant.server = 0;
	expect_stopped(runner);
	host.occupant.forwards = true;
	CU_ASSERT_EQUAL(diagnose().cause, DIAGNOSIS_UNKNOWN);
}

static void
all_environment_files_are_kept(void)
{
	host_reset();
	host.properties = ACTIVE "EnvironmentFiles=/a\nEnvironmentFiles=/b\n";
	(void)read_owner();
	EXPECT_TEXT(json_string_value(json_object_get(exam.unit,
	    "EnvironmentFiles")), "/a\n/b");
}

#define ROUTINE	"slot print_timing: id  0 | task 7 | graphs reused = 1"

/* Read a file in which a line is repeated after the cause of a failure. */
static void
read_cause_before(const char *line, int count)
{
	FILE *file;

	host_reset();
	file = fopen(host_path("out"), "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs("cause\n", file);
	while (count-- > 0)
		fprintf(file, "%s\n", line);
	fclose(file);
	exam.evidence.log_file = open(host_path("out"), O_RDONLY | O_CLOEXEC);
	history_parse_file(&exam);
}

static void
routine_lines_do_not_displace_cause(void)
{
	read_cause_before(ROUTINE, 2000);
	EXPECT_TEXT(summarize(), ": cause " ROUTINE);
	read_cause_before("other", 1000);
	CU_ASSERT_FATAL(exam.log_count > 0);
	EXPECT_TEXT(exam.log[0].text, "other");
}

const struct suite_test history_tests[] = {
	{ "all environment files are kept",
	    all_environment_files_are_kept },
	{ "the failed run is taken from the journal",
	    failed_run_is_taken_from_journal },
	{ "colours are removed from the log", colours_are_removed },
	{ "the failed run is taken from a container",
	    failed_run_is_taken_from_container },
	{ "a log file is read if it is recent", log_file_is_read_if_recent },
	{ "routine lines do not displace the cause",
	    routine_lines_do_not_displace_cause },
	{ "an examination covers the server's family",
	    examination_covers_server_family },
	{ NULL, NULL }
};
