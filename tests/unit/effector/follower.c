/* Test the follower of a log that has two parts. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "effector/logs/log_follow.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/util.h"
#include "tests/unit/suite.h"
#include "tests/unit/vary.h"

#define ACCESS(s, status)						\
	"[GIN] 2026/01/02 - 10:00:0" #s " | " #status " |  200.1ms | "	\
	"127.0.0.1 | POST     \"/api/chat\"\n"
#define POLL								\
	"[GIN] 2026/01/02 - 10:00:00 | 200 |  1ms | "			\
	"127.0.0.1 | GET      \"/api/ps\"\n"
#define CRASH(s)							\
	"time=2026-01-02T10:00:0" #s ".500+01:00 level=ERROR source=a.go:1 " \
	"msg=\"llama-server terminated\" error=\"exit status 2\"\n"

static struct log_follower_input input;
static FILE *out, *err;

static void
add_text(int file, const char *text)
{
	CU_ASSERT_EQUAL(file_write_all(file, text, strlen(text)), 0);
	/* A write in the second of a line would affect its order. */
	(void)futimens(file, (struct timespec[2]){ { .tv_sec = 0 } });
}

/* The follower moves the offset of the descriptor, which this test shares. */
static FILE *
make_log(void)
{
	FILE *file = tmpfile();

	CU_ASSERT_FATAL(file != NULL &&
	    fcntl(fileno(file), F_SETFL, O_APPEND) == 0);
	return file;
}

static int64_t
get_inode(int file)
{
	struct stat status;

	CU_ASSERT_FATAL(fstat(file, &status) == 0);
	return (int64_t)status.st_ino;
}

/* Start from a position as version 0.15 has saved it. */
static void
begin(void)
{
	json_t *saved;

	out = make_log();
	err = make_log();
	saved = json_pack("{s:I, s:I, s:i}",
	    "ns", (json_int_t)clock_ns(CLOCK_REALTIME),
	    "inode", (json_int_t)get_inode(fileno(out)), "offset", 0);
	input = (struct log_follower_input){ .is_ollama = true, .source = 1,
		.parts = { { LOG_FRAMING_FILE, fileno(out) },
		    { LOG_FRAMING_FILE, fileno(err) } }, .part_count = 2 };
	CU_ASSERT(log_wire_read_position(&input.position, saved));
	json_decref(saved);
}

static void
end(void)
{
	fclose(out);
	fclose(err);
}

/*
 * Run a follower for one round, and keep its position.  In the expected text,
 * each request is its status, followed by "!" if an error has confirmed it.
 */
static void
expect_round(const char *expected)
{
	char line[LOG_REPORT_BYTES], seen[64] = "";
	struct log_status status;
	struct log_entry entry;
	json_t *report;
	FILE *reports;
	int ends[2];

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0 &&
	    shutdown(ends[0], SHUT_WR) == 0);
	input.core = ends[1];
	CU_ASSERT_EQUAL(log_follower_run(&input), 0);
	close(ends[1]);
	reports = fdopen(ends[0], "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(reports);
	while (fgets(line, sizeof(line), reports) != NULL) {
		report = json_loads(line, 0, NULL);
		if (log_wire_read_entry(&entry, report))
			str_add(seen, sizeof(seen), "<%d%s>",
			    entry.record.status,
			    entry.record.has_server_error ? "!" : "");
		else if (log_wire_read_status(&status, report))
			input.position = status.position;
		json_decref(report);
	}
	fclose(reports);
	CHECK_TEXT(expected, seen);
}

static void
two_files_are_read_in_order_and_once(void)
{
	begin();
	/* The second file has no position yet, so its old lines are skipped. */
	add_text(fileno(err), CRASH(0));
	add_text(fileno(out), ACCESS(1, 200));
	expect_round("<200>");
	add_text(fileno(out), ACCESS(2, 200) ACCESS(3, 500));
	add_text(fileno(err), CRASH(3));
	expect_round("<200><500!>");
	add_text(fileno(out), ACCESS(4, 200));
	expect_round("<200>");
	/* Only the second file is truncated. */
	CU_ASSERT_EQUAL(ftruncate(fileno(err), 0), 0);
	expect_round("");
	add_text(fileno(out), ACCESS(5, 500));
	add_text(fileno(err), CRASH(5));
	expect_round("<500!>");
	end();
}

static void
journal_keeps_its_own_position(void)
{
	int ends[2];

	begin();
	CU_ASSERT_FATAL(pipe(ends) == 0);
	input.parts[1] = (struct log_part){ LOG_FRAMING_JOURNAL, ends[0] };
	input.position.journal_ns = 100 * NS_PER_S;
	add_text(fileno(out), ACCESS(2, 200) ACCESS(3, 500));
	add_text(ends[1], "101.000000 ollama[7]: " CRASH(3));
	expect_round("<200><500!>");
	/* journalctl repeats the lines of the position's second. */
	add_text(fileno(out), ACCESS(4, 200));
	add_text(ends[1], "101.000000 ollama[7]: " CRASH(3));
	expect_round("<200>");
	close(ends[0]);
	close(ends[1]);
	end();
}

/* Returns false if the follower ends before it reports an access line. */
static bool
reports_line(FILE *reports, int file, const char *text)
{
	char line[LOG_REPORT_BYTES];
	struct log_status status = { .understood = 0 };
	json_t *report;

	add_text(file, text);
	while (status.understood == 0 &&
	    fgets(line, sizeof(line), reports) != NULL) {
		report = json_loads(line, 0, NULL);
		(void)log_wire_read_status(&status, report);
		json_decref(report);
	}
	return status.understood > 0;
}

/* A pause could separate a request's line from its task's in the other file. */
static void
rotation_does_not_interrupt_two_outputs(void)
{
	char name[] = "/tmp/drover-follower-XXXXXX";
	int file = mkostemp(name, O_APPEND), ends[2], status;
	FILE *reports;
	pid_t child;

	begin();
	input.parts[0].file = file;
	CU_ASSERT_FATAL(file != -1 &&
	    socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
	reports = fdopen(ends[0], "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(reports);
	input.core = ends[1];
	input.position.inode = get_inode(file);
	if ((child = fork()) == 0)
		_exit(log_follower_run(&input) != 0);
	close(ends[1]);
	CU_ASSERT(reports_line(reports, file, POLL));
	CU_ASSERT_EQUAL(unlink(name), 0);
	CU_ASSERT(reports_line(reports, file, POLL));
	CU_ASSERT(reports_line(reports, file, ACCESS(1, 200)));
	CU_ASSERT_EQUAL(shutdown(ends[0], SHUT_WR), 0);
	CU_ASSERT(waitpid(child, &status, 0) == child && status == 0);
	fclose(reports);
	close(file);
	end();
}

/* Both times count from 10:00:00 UTC.  The position is 1 ms after "since_s". */
static void
expect_new_lines(time_t written_s, time_t since_s, const char *expected)
{
	/* The year is 2126, so that the file is older than the position. */
	const time_t base_s = 4923021600;

	begin();
	add_text(fileno(out), "[GIN] 2126/01/02 - 10:00:01 | 404 |  1ms | "
	    "127.0.0.1 | POST     \"/api/chat\"\nA line without a time\n"
	    "[GIN] 2126/01/02 - 10:00:05 | 200 |  200.1ms | "
	    "127.0.0.1 | POST     \"/api/chat\"\nAnother one\n");
	CU_ASSERT_EQUAL(futimens(fileno(out), (struct timespec[2]){ { 0 },
	    { .tv_sec = base_s + written_s } }), 0);
	input.position = (struct log_position){
		.ns = (base_s + since_s) * NS_PER_S + NS_PER_MS };
	expect_round(expected);
	end();
}

static void
unknown_file_is_read_by_time(void)
{
	const time_t zones_s[] = { 0, -20700, 28800, -50400, 43200 };

	for (size_t i = 0; i < ARRAY_SIZE(zones_s); i++) {
		expect_new_lines(zones_s[i] + 7, zones_s[i], "<404><200>");
		expect_new_lines(zones_s[i] + 7, zones_s[i] + 1, "<200>");
		expect_new_lines(zones_s[i] + 7, zones_s[i] + 5, "");
	}
	/* No zone explains these times of the last write. */
	expect_new_lines(300, -30, "");
	expect_new_lines(-86393, -86400, "");
}

/* Check that reading from 10:00:01 UTC starts between "old" and "new". */
static void
expect_seek(const char *old, const char *new)
{
	/* 2026-01-02T10:00:05Z */
	const int64_t written_s = 1767348005;
	FILE *file = make_log();
	struct stat status;

	add_text(fileno(file), old);
	add_text(fileno(file), new);
	CU_ASSERT_FATAL(fstat(fileno(file), &status) == 0);
	status.st_mtim.tv_sec = written_s;
	CU_ASSERT_EQUAL(log_seek_time(fileno(file), &status,
	    (written_s - 4) * NS_PER_S), (off_t)strlen(old));
	fclose(file);
}

static void
old_lines_are_not_mistaken_for_new_ones(void)
{
	expect_seek(ACCESS(0, 200), "slot: a task\n" ACCESS(2, 200));
	expect_seek("[GIN] 2026/01/02 - 10:59:00 | 200 |\n", ACCESS(2, 200));
	expect_seek("[GIN] 2026/01/02 - 09:45:02 | 200 |\n",
	    "time=2026-01-02T10:00:04.000Z level=INFO\n");
	/* This line names its zone, so it is an hour old. */
	expect_seek(CRASH(3) "slot: a task\n", "");
	expect_seek(CRASH(3) "slot: a task\n",
	    "time=2026-01-02T12:00:02.000+02:00 level=INFO\n");
	expect_seek("time=2026-01-02T06:30:00.999-03:30 level=INFO\n",
	    "time=2026-01-02T06:30:01.000-03:30 level=INFO\n");
}

static void
damaged_timestamps_do_not_end_the_search(void)
{
	expect_seek(ACCESS(0, 200), ACCESS(2, 200)
	    "time=2026-13-02T10:00:03.000Z\n"
	    "time=2026-01-02T10:00:03.000+99:99\n"
	    "[GIN] 2026/01/02 - 99:00:03 | 200 |\n"
	    "time=2026-01-02T10:0");
	expect_seek("time=2026-01-02T10:00:00.1Z\n",
	    "time=2026-01-02T10:00:02.123456Z\n");
}

/* Return a text of "count" copies of a line.  The caller frees it. */
static char *
repeat_line(const char *line, size_t count)
{
	size_t length = strlen(line);
	char *text = calloc(count * length + 1, 1);

	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	for (size_t i = 0; i < count; i++)
		(void)mempcpy(text + i * length, line, length);
	return text;
}

static void
only_the_last_mib_is_searched(void)
{
	size_t count = 1048576 / strlen(ACCESS(2, 200));
	char *old = repeat_line(ACCESS(0, 200), 2 * count);
	char *new = repeat_line(ACCESS(2, 200), count);

	expect_seek(old, ACCESS(2, 200));
	expect_seek(old, new);
	/* These lines are new too, but precede the last MiB. */
	expect_seek(new, new);
	free(old);
	free(new);
}

static const struct suite_test tests[] = {
	{ "old lines are not mistaken for new ones",
	    old_lines_are_not_mistaken_for_new_ones },
	{ "an unknown file is read by time", unknown_file_is_read_by_time },
	{ "damaged timestamps do not end the search",
	    damaged_timestamps_do_not_end_the_search },
	{ "only the last MiB is searched", only_the_last_mib_is_searched },
	{ "two files are read in order, and once",
	    two_files_are_read_in_order_and_once },
	{ "the journal keeps its own position",
	    journal_keeps_its_own_position },
	{ "a rotation does not interrupt two outputs",
	    rotation_does_not_interrupt_two_outputs },
};

SUITE_MAIN("effector-follower", tests)
