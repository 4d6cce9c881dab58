/* The lines and the cursor of each kind of log. */
#include "serverlog/log_event.h"
#include "tests/unit/effector/conditions/scene.h"

#include <sys/stat.h>

#include "effector/logs/log_tail.h"

#define POLL	"GET /a 200\n"
#define AT(s)	"1970-01-01T00:00:0" #s "Z "

static struct log_input input;
static const json_t *reply;

/* Return the lines, and the cursor without the inode of a file. */
static const char *
read_log(void)
{
	const char *cursor;

	reply = keep(log_tail_parse(&input));
	cursor = json_get_text(reply, "cursor");
	return print("%s@%s", join(json_object_get(reply, "lines")),
	    str_has_prefix(cursor, "file-") ? strrchr(cursor, '-') + 1 :
	    cursor);
}

static void
write_log(const char *text)
{
	put_file("log", text);
}

static void
log_file(void)
{
	scene_make();
	write_log("a\nb\nc\n");
	input = (struct log_input){ .format = LOG_FORMAT_FILE, .limit = 2,
		.file = open_in_scene("log"), .after = "" };
}

static void
continue_at(int offset, unsigned int other_inode)
{
	struct stat status;

	CHECK(0, fstat(input.file, &status));
	input.after = print("file-%ju-%d", (uintmax_t)status.st_ino +
	    other_inode, offset);
}

static void
a_file_is_read_from_its_end_or_a_cursor(void)
{
	BASELINE_TEXT("b|c@6", log_file, read_log);
	VARY_TEXT("a|b|c@6", input.limit = 4);
	VARY_TEXT("@0", write_log(""));
	VARY_TEXT("@1", write_log("\n"));
	CHECK(1, json_array_size(json_object_get(reply, "lines")));
	VARY_TEXT("b|c@4", write_log("a\nb\nc"));
	VARY_TEXT("a|b@4", continue_at(0, 0));
	VARY_TEXT("c@6", continue_at(4, 0));
	VARY_TEXT("@6", continue_at(6, 0));
	VARY_TEXT("a|b@4", continue_at(7, 0));
	VARY_TEXT("a|b@4", continue_at(-1, 0));
	VARY_TEXT("a|b@4", continue_at(4, 1));
	VARY_TEXT("@4", write_log("a\nb\nc"), continue_at(4, 0));
	VARY_TEXT("@", input.file = -1);
	CHECK_TEXT("Bad file descriptor", json_get_text(reply, "problem"));
	VARY_TEXT("@", input.file = open_in_scene("."));
	CHECK_TEXT("Is a directory", json_get_text(reply, "problem"));
}

static void
colours_and_returns_are_removed(void)
{
	BASELINE_TEXT("b|c@6", log_file, read_log);
	VARY_TEXT("ab@12", write_log("a\033[1;31mb\r\r\n"));
	VARY_TEXT("abc@10", write_log("a\033[@b\033[~c\n"));
	VARY_TEXT("ab|c@8", write_log("a\033b\033\nc\033\n"));
	VARY_TEXT("a|b@9", write_log("a\033[\nb\033[1\n"));
	VARY_TEXT("|a@4", write_log("\r\na\n"));
}

/* Write a first line of NULs, so that the file has the given size. */
static void
write_long_log(off_t size, const char *end)
{
	FILE *stream = fopen(path_to("log"), "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	CHECK(0, fseeko(stream, size - (off_t)strlen(end), SEEK_SET));
	fputs(end, stream);
	CHECK(0, fclose(stream));
}

static void
long_logs_are_cut(void)
{
	BASELINE_TEXT("b|c@6", log_file, read_log);
	VARY_TEXT("a|b@262144", write_long_log(LOG_BYTES_MAX, "a\nb\n"));
	VARY_TEXT("b@262145", write_long_log(LOG_BYTES_MAX + 1, "a\nb\n"));
	VARY_TEXT("a|b@262145", write_long_log(LOG_BYTES_MAX + 1, "a\nb\n"),
	    input.hides_polls = true);
	VARY_TEXT("a@262144", write_long_log(LOG_BYTES_MAX, "a"),
	    continue_at(0, 0));
	VARY_TEXT("@0", write_long_log(LOG_BYTES_MAX - 1, "a"),
	    continue_at(0, 0));
	VARY_TEXT(print("%0*d@5001", LOG_LINE_BYTES - 1, 0),
	    write_log(print("%05000d\n", 0)));
}

static void
successful_polls_can_be_hidden(void)
{
	CHECK(true, log_event_has_trait("12 | 200 | 404 | HEAD \"/\"",
	    LOG_POLL));
	CHECK(true, log_event_has_trait("abc 1234 GET /a 200", LOG_POLL));
	CHECK(true, log_event_has_trait("x update_slots: all slots are idle",
	    LOG_POLL));
	CHECK(false, log_event_has_trait("GET /a 404 200", LOG_POLL));
	CHECK(false, log_event_has_trait("404 GET /a 200", LOG_POLL));
	CHECK(false, log_event_has_trait("POST /a 200", LOG_POLL));
	CHECK(false, log_event_has_trait("GET a /a 200", LOG_POLL));
	CHECK(false, log_event_has_trait("GET /a 200ms", LOG_POLL));
	BASELINE_TEXT("b|c@6", log_file, read_log);
	VARY_TEXT("b|c@39", write_log("a\n" POLL "b\n" POLL "c\n" POLL),
	    input.hides_polls = true);
	CHECK(2, json_get_integer(reply, "hidden"));
	VARY_TEXT("a@13", write_log("a\n" POLL "b\n"), continue_at(0, 0),
	    input.hides_polls = true);
}

static void
the_journal_ends_with_its_cursor(void)
{
	BASELINE_TEXT("b|c@6", log_file, read_log);
	VARY_TEXT("a|b|c@old", input.format = LOG_FORMAT_JOURNAL,
	    input.after = "old");
	CHECK(false, json_get_flag(reply, "dropped"));
	VARY_TEXT("a@new", input.format = LOG_FORMAT_JOURNAL,
	    write_log("a\n-- cursor: new"));
	VARY_TEXT("@old", input.format = LOG_FORMAT_JOURNAL,
	    write_log(print("-- cursor: %0*d\n", LOG_CURSOR_BYTES, 0)),
	    input.after = "old");
	VARY_TEXT("key [...]@13", write_log("key zebra123\n"),
	    secret_set_add(&exam.secrets, "zebra123", 8),
	    input.secrets = &exam.secrets);
}

static void
container_log(void)
{
	char *text = print(AT(1) "a\n" AT(2) "b\n" AT(2) "c\n" AT(3) "d\n");

	scene_make();
	input = (struct log_input){ .format = LOG_FORMAT_CONTAINER, .limit = 2,
		.text = { .text = text, .length = strlen(text) }, .after = "" };
}

static void
a_container_cursor_counts_the_lines_of_a_second(void)
{
	char frames[] = "\1\0\0\0\0\0\0\2ab\2\0\0\0\0\0\0\0\1\0\0\0\0\0\1\0cd";

	BASELINE_TEXT("c|d@container-3-1", container_log, read_log);
	VARY_TEXT("a|b@container-2-1", input.after = "container-0-0");
	VARY_TEXT("b|c@container-2-2", input.after = "container-1-1");
	VARY_TEXT("c|d@container-3-1", input.after = "container-2-1");
	VARY_TEXT("d@container-3-1", input.after = "container-2-2");
	VARY_TEXT("d@container-3-1", input.after = "container-2-9");
	VARY_TEXT("@container-3-1", input.after = "container-3-1");
	VARY_TEXT("x y|z@container-0-2", input.text = (struct buf){
	    .text = print("x y\nz\n"), .length = 6 });
	CHECK(4, container_strip_frames(frames, sizeof(frames) - 1));
	CHECK(0, memcmp(frames, "abcd", 4));
	CHECK(10, container_strip_frames(print("0123456789"), 10));
}

const struct suite_test logs_tests[] = {
	{ "a file is read from its end or a cursor",
	    a_file_is_read_from_its_end_or_a_cursor },
	{ "colours and returns are removed", colours_and_returns_are_removed },
	{ "long logs are cut", long_logs_are_cut },
	{ "successful polls can be hidden", successful_polls_can_be_hidden },
	{ "the journal ends with its cursor",
	    the_journal_ends_with_its_cursor },
	{ "a container cursor counts the lines of a second",
	    a_container_cursor_counts_the_lines_of_a_second },
	{ NULL, NULL },
};
