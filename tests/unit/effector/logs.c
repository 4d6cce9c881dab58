/*
 * Test finding the systemd unit of a process, the arguments of journalctl, and
 * the filter for polls.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/logs/log_tail.h"
#include "effector/server/owner.h"
#include "effector/server/supervised.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "serverlog/log_event.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char place[SCRATCH_BYTES];

/* Install a fake journalctl that prints its arguments, one per line. */
static void
begin(void)
{
	char path[256];
	FILE *stream;

	scratch_make(place, "effector-logs");
	snprintf(path, sizeof(path), "%s/journalctl", place);
	stream = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs("#!/bin/sh\nprintf '%s\\n' \"$@\"\n", stream);
	fclose(stream);
	CU_ASSERT_EQUAL(chmod(path, 0700), 0);
	snprintf(path, sizeof(path), "%s:/usr/bin:/bin", place);
	CU_ASSERT_EQUAL(setenv("PATH", path, 1), 0);
}

static void
end(void)
{
	scratch_remove(place);
}

static void
is_of(const char *group, const char *unit, bool of_user, uid_t user)
{
	struct log_source source = { .file = -1 };

	CU_ASSERT_TRUE_FATAL(log_source_unit(&source, group));
	CU_ASSERT_STRING_EQUAL(source.name, unit);
	CU_ASSERT_EQUAL(source.of_user, of_user);
	CU_ASSERT_EQUAL(source.user, user);
}

static void
process_mapped_to_systemd_unit(void)
{
	struct log_source source = { .file = -1 };

	is_of("/system.slice/ollama.service", "ollama.service", false, 0);
	is_of("/user.slice/user-1000.slice/user@1000.service/app.slice/"
	    "llama.service", "llama.service", true, 1000);
	is_of("/user.slice/user-1000.slice/user@1000.service/"
	    "user@1001.service/x.service", "user@1001.service", true, 1000);
	/*
	 * The unit's own processes can name its sub-cgroups, so ignore those.
	 */
	is_of("/system.slice/ollama.service/ssh.service", "ollama.service",
	    false, 0);
	CU_ASSERT_FALSE(log_source_unit(&source, "/system.slice/"
	    "docker-12ab.scope/system.slice/ollama.service"));
	CU_ASSERT_FALSE(log_source_unit(&source, "/user.slice/"
	    "user-1000.slice/session-3.scope"));
	CU_ASSERT_FALSE(log_source_unit(&source, "/"));
}

/* Assert the trailing arguments of journalctl, which select the unit. */
static void
asks_for(const struct log_source *source, const char *wanted)
{
	char problem[512] = "", asked[2048] = "";
	struct log_tail tail = { .lines = NULL };
	const json_t *line;
	size_t i;

	CU_ASSERT_TRUE_FATAL(log_tail_read(&tail, source, 5, "", problem));
	json_array_foreach(tail.lines, i, line)
		if (i >= 6)
			snprintf(asked + strlen(asked), sizeof(asked) -
			    strlen(asked), "%s ", json_string_value(line));
	CU_ASSERT_STRING_EQUAL(asked, wanted);
	json_decref(tail.lines);
}

static void
user_unit_queried_for_user(void)
{
	struct log_source source = { .file = -1, .name = "llama.service" };

	begin();
	asks_for(&source, "--unit=llama.service ");
	source.of_user = true;
	source.user = geteuid();
	asks_for(&source, "--user-unit=llama.service ");
	source.user = 4242;
	asks_for(&source, "_SYSTEMD_USER_UNIT=llama.service _UID=4242 + "
	    "USER_UNIT=llama.service _UID=4242 ");
	end();
}

#define GIN(status, request)						\
	"[GIN] 2026/01/02 - 10:00:00 | " status " |  200.1us | 127.0.0.1 | " \
	request

static void
only_successful_reads_are_polls(void)
{
	static const struct {
		bool		 is_poll;
		const char	*line;
	} cases[] = {
		{ true, GIN("200", "GET      \"/api/ps\"") },
		{ true, "2026-01-02T10:00:00+0000 ollama[412]: "
		    GIN("200", "HEAD     \"/\"") },
		{ true, "INFO:     127.0.0.1:5000 - \"GET /metrics HTTP/1.1\" "
		    "200 OK" },
		{ true, "srv  log_server_r: request: GET /slots ::1 200" },
		{ true, "srv  update_slots: all slots are idle" },
		{ false, GIN("500", "GET      \"/api/tags\"") },
		{ false, GIN("200", "POST     \"/api/chat\"") },
		{ false, "Request ::1 \"GET /running HTTP/1.1\" 502 200" },
		{ false, "cannot GET the manifest after 200 attempts" },
		{ false, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(log_event_has_trait(cases[i].line, LOG_POLL),
		    cases[i].is_poll);
}

static void
expect_lines(struct log_tail *tail, const char *expected, size_t hidden)
{
	char *text = json_dumps(tail->lines, JSON_COMPACT);

	CU_ASSERT_STRING_EQUAL(text, expected);
	CU_ASSERT_EQUAL(tail->hidden, hidden);
	free(text);
	json_decref(tail->lines);
}

static void
limit_counts_only_other_lines(void)
{
	static const char poll[] = GIN("200", "GET \"/api/ps\"") "\n";
	const size_t polls = 2 * (size_t)LOG_BYTES_MAX / sizeof(poll);
	struct log_tail tail = { .hides_polls = true };
	char problem[512], after[LOG_CURSOR_BYTES];
	struct log_source source = { .file = -1 };
	FILE *file = tmpfile();

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	source.file = fileno(file);
	fputs("one\ntwo\nthree\n", file);
	for (size_t i = 0; i < polls; i++)
		fputs(poll, file);
	fflush(file);
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 2, "", problem));
	expect_lines(&tail, "[\"two\",\"three\"]", polls);
	memcpy(after, tail.cursor, sizeof(after));
	fprintf(file, "%sfour\n%s", poll, poll);
	fflush(file);
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 9, after, problem));
	expect_lines(&tail, "[\"four\"]", 2);
	/* The lines beyond the limit are left for the next read. */
	memcpy(after, tail.cursor, sizeof(after));
	fputs("five\nsix\nseven\n", file);
	fflush(file);
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 2, after, problem));
	expect_lines(&tail, "[\"five\",\"six\"]", 0);
	memcpy(after, tail.cursor, sizeof(after));
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 2, after, problem));
	expect_lines(&tail, "[\"seven\"]", 0);
	fclose(file);
}

static void
add_text(FILE *file, const char *text)
{
	CU_ASSERT(fputs(text, file) != EOF && fflush(file) == 0);
}

#define OUT(s)	"2026/01/02 - 10:00:0" #s
#define ERR(s)	"time=2026-01-02T10:00:0" #s "+01:00"

static void
two_outputs_are_merged(void)
{
	FILE *out = tmpfile(), *err = tmpfile();
	char problem[512], after[LOG_CURSOR_BYTES];
	struct log_source source = { .second_name = "err" };
	struct log_tail tail = { .lines = NULL };

	CU_ASSERT_FATAL(out != NULL && err != NULL);
	source.file = fileno(out);
	source.second_file = fileno(err);
	add_text(out, "a\nb\nc\n");
	add_text(err, "x\ny\nz\n");
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 4, "", problem));
	expect_lines(&tail, "[\"b\",\"c\",\"y\",\"z\"]", 0);
	memcpy(after, tail.cursor, sizeof(after));
	add_text(out, OUT(1) "\n" OUT(3) "\n");
	add_text(err, ERR(1.500) "\ncause\n" ERR(2.000) "\n");
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 9, after, problem));
	expect_lines(&tail, "[\"" ERR(1.500) "\",\"cause\",\"" OUT(1) "\",\""
	    ERR(2.000) "\",\"" OUT(3) "\"]", 0);
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 2, "", problem));
	expect_lines(&tail, "[\"" ERR(2.000) "\",\"" OUT(3) "\"]", 0);
	/* In small steps, each line is returned once. */
	for (size_t i = 0; i < 6; i++) {
		CU_ASSERT_TRUE(log_tail_read(&tail, &source, 1, after,
		    problem));
		CU_ASSERT_EQUAL(json_array_size(tail.lines), i < 5);
		json_decref(tail.lines);
		memcpy(after, tail.cursor, sizeof(after));
	}
	fclose(out);
	fclose(err);
}

static int64_t
rank(const char *line, time_t written_s)
{
	return log_merge_rank(line, strlen(line),
	    &(struct timespec){ written_s, 300 * NS_PER_MS });
}

static void
last_write_refines_an_access_line(void)
{
	CU_ASSERT(rank(OUT(1), 61) > rank(ERR(1.300), 61));
	CU_ASSERT(rank(OUT(1), 61) < rank(ERR(1.400), 61));
	CU_ASSERT(rank(OUT(1), 62) > rank(ERR(1.900), 62));
	CU_ASSERT_EQUAL(rank("2026-01-02 10:00:01,500 INFO", 61),
	    rank("2026-01-02T10:00:01Z", 61));
	CU_ASSERT_EQUAL(rank("no time\n" OUT(1), 61), 0);
}

static void
routine_lines_of_runner_are_hidden(void)
{
#define SLOT(function)	"slot " function ": id  0 | task -1 | "
#define JOURNAL		"2026-01-02T10:00:00+0000 ollama[412]: "
#define STOP		SLOT("     release") "stop processing: n_tokens = 5, "
	static const struct {
		bool		 is_hidden;
		const char	*line;
	} cases[] = {
		{ true, "srv  server_strea: conv_id= (empty=1)" },
		{ true, SLOT("get_availabl") " - skipping, slot is empty" },
		{ true, JOURNAL SLOT("launch_slot_") "sampler params:" },
		{ true, "\ttop_k = 40, top_p = 0.900" },
		{ true, JOURNAL "        mirostat = 0, mirostat_lr = 0.100" },
		{ true, STOP "truncated = 0" },
		{ false, STOP "truncated = 1" },
		{ false, "0.00.386.675 I " STOP "truncated = 0" },
		{ false, SLOT("  operator()") "got exception: new prompt, x" },
		{ false, JOURNAL "srv         alloc: failed to allocate memory "
		    "for prompt cache state: std::bad_alloc" },
		{ false, "error: invalid options[1]: top_k = -1" },
		{ false, GIN("200", "POST     \"/api/chat\"") },
		{ false, "slot " },
	};
	struct log_tail tail = { .hides_polls = true };
	struct log_source source = { .file = -1 };
	char problem[512];
	FILE *file;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		file = tmpfile();
		CU_ASSERT_PTR_NOT_NULL_FATAL(file);
		source.file = fileno(file);
		fprintf(file, "cause\n%s\n", cases[i].line);
		fflush(file);
		CU_ASSERT_TRUE_FATAL(log_tail_read(&tail, &source, 1, "",
		    problem));
		CU_ASSERT_STRING_EQUAL(json_string_value(json_array_get(
		    tail.lines, 0)), cases[i].is_hidden ? "cause" :
		    cases[i].line);
		json_decref(tail.lines);
		fclose(file);
	}
}

/* Return the name of the log that is found for a backend, or "". */
static const char *
find_log(struct config_backend_entry backend)
{
	static struct log_source source;
	const struct config config = { .backends = &backend,
		.backend_count = 1 };
	const struct log_backend wanted = { backend.name, "", place, place };
	char problem[512];

	if (!log_source_find(&source, &config, &wanted, problem))
		return "";
	if (source.file != -1)
		close(source.file);
	return source.name;
}

static void
configured_logs_are_tried_in_order(void)
{
	struct config_backend_entry backend = *owner_make_backend("one", "");
	char path[256];

	begin();
	snprintf(path, sizeof(path), "%s/one.log", place);
	close(open(path, O_WRONLY | O_CREAT, 0600));
	CU_ASSERT_STRING_EQUAL(find_log(backend), "");
	backend.unit = "one.service";
	CU_ASSERT_STRING_EQUAL(find_log(backend), "one.service");
	backend.command = "server";
	CU_ASSERT_PTR_NOT_NULL(strstr(find_log(backend), "/backends/one.log"));
	backend.log = path;
	CU_ASSERT_STRING_EQUAL(find_log(backend), path);
	end();
}

static void
discovered_backend_may_have_no_log(void)
{
	struct log_backend wanted = { "one", "http://127.0.0.1:1", place,
		place };
	const struct config config = { .backend_count = 0 };
	struct log_source source;
	char problem[512];

	begin();
	CU_ASSERT_EQUAL(setenv("OLLAMA_HOST", "127.0.0.1:1", 1), 0);
	CU_ASSERT_FALSE(log_source_find(&source, &config, &wanted, problem));
	CU_ASSERT_PTR_NOT_NULL(strstr(problem, "cannot find the log of one"));
	/* The core cannot select the log of another service by its port. */
	wanted.url = "http://127.0.0.1:2";
	CU_ASSERT_FALSE(log_source_find(&source, &config, &wanted, problem));
	CU_ASSERT_STRING_EQUAL(problem, "there is no backend named one");
	end();
}

static void
full_log_is_rotated(void)
{
	const struct step_context context = { .logs = place };
	struct stat status;
	char path[256];

	begin();
	snprintf(path, sizeof(path), "%s/one.log", place);
	close(open(path, O_WRONLY | O_CREAT, 0600));
	CU_ASSERT_EQUAL(truncate(path, SUPERVISED_LOG_BYTES + 1), 0);
	CU_ASSERT_EQUAL(log_rotate(&context), STEP_CODE_DONE);
	CU_ASSERT_TRUE(stat(path, &status) == 0 && status.st_size == 0);
	snprintf(path, sizeof(path), "%s/one.log.1", place);
	CU_ASSERT_TRUE(stat(path, &status) == 0 &&
	    status.st_size == SUPERVISED_LOG_BYTES);
	end();
}

static void
container_cursor_is_not_sent_to_journal(void)
{
	struct log_source source = { .file = -1, .name = "llama.service" };
	struct log_tail tail = { .lines = NULL };
	char problem[512];

	begin();
	CU_ASSERT_TRUE(log_tail_read(&tail, &source, 5, "container-17-2",
	    problem));
	CU_ASSERT_STRING_EQUAL(tail.cursor, "");
	json_decref(tail.lines);
	end();
}

static const struct suite_test tests[] = {
	{ "only successful reads are polls", only_successful_reads_are_polls },
	{ "the limit counts only other lines", limit_counts_only_other_lines },
	{ "two outputs are merged", two_outputs_are_merged },
	{ "the last write refines an access line",
	    last_write_refines_an_access_line },
	{ "the routine lines of a runner are hidden",
	    routine_lines_of_runner_are_hidden },
	{ "a process is mapped to its systemd unit",
	    process_mapped_to_systemd_unit },
	{ "a user unit is queried for its user", user_unit_queried_for_user },
	{ "configured logs are tried in order",
	    configured_logs_are_tried_in_order },
	{ "a discovered backend may have no log",
	    discovered_backend_may_have_no_log },
	{ "a full log is rotated", full_log_is_rotated },
	{ "a container's cursor is not sent to the journal",
	    container_cursor_is_not_sent_to_journal },
};

SUITE_MAIN("effector-logs", tests)
