/* Test the follower of a log that has two parts. */
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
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
get_inode(FILE *file)
{
	struct stat status;

	CU_ASSERT_FATAL(fstat(fileno(file), &status) == 0);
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
	    "inode", (json_int_t)get_inode(out), "offset", 0);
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

static const struct suite_test tests[] = {
	{ "two files are read in order, and once",
	    two_files_are_read_in_order_and_once },
	{ "the journal keeps its own position",
	    journal_keeps_its_own_position },
};

SUITE_MAIN("effector-follower", tests)
