/*
 * Check that the access log is followed across rotation, truncation and
 * restarts.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../scratch.h"
#include "../suite.h"
#include "exporter/exporter.h"

static char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 16],
    former[SCRATCH_BYTES + 16];
static struct tail tail;

static void
begin(void)
{
	scratch_make(directory, "tail");
	snprintf(path, sizeof(path), "%s/access.log", directory);
	snprintf(former, sizeof(former), "%s/access.log.1", directory);
}

static void
end(void)
{
	tail_close(&tail);
	scratch_remove(directory);
}

static void
add(const char *name, const char *text)
{
	FILE *file = fopen(name, "a");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* Return the next line, or "" if there is none. */
static const char *
next(void)
{
	static char copy[64];
	size_t length;
	const char *line = tail_line(&tail, &length);

	snprintf(copy, sizeof(copy), "%.*s", line == NULL ? 0 : (int)length,
	    line == NULL ? "" : line);
	return copy;
}

static void
only_complete_lines_returned(void)
{
	begin();
	add(path, "before\n");
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	CU_ASSERT_STRING_EQUAL(next(), "");
	add(path, "one\ntw");
	CU_ASSERT_STRING_EQUAL(next(), "one");
	CU_ASSERT_STRING_EQUAL(next(), "");
	add(path, "o\n");
	CU_ASSERT_STRING_EQUAL(next(), "two");
	end();
}

static void
reading_continues_in_next_log(void)
{
	int i;

	begin();
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	add(path, "one\n");
	tail_poll(&tail);
	CU_ASSERT_STRING_EQUAL(next(), "one");
	CU_ASSERT_EQUAL(rename(path, former), 0);
	add(path, "three\n");
	/* A router may still write to the old file after the rotation. */
	tail_poll(&tail);
	add(former, "two\n");
	CU_ASSERT_STRING_EQUAL(next(), "two");
	for (i = 0; i < 3; i++) {
		CU_ASSERT_STRING_EQUAL(next(), "");
		tail_poll(&tail);
	}
	CU_ASSERT_STRING_EQUAL(next(), "three");
	/* The log is truncated. */
	CU_ASSERT_EQUAL(truncate(path, 0), 0);
	tail_poll(&tail);
	add(path, "four\n");
	CU_ASSERT_STRING_EQUAL(next(), "four");
	end();
}

/* The exporter stops reading while its queue is full. */
static void
rotated_log_finished_after_pause(void)
{
	int i;

	begin();
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	add(path, "one\ntwo\n");
	tail_poll(&tail);
	CU_ASSERT_STRING_EQUAL(next(), "one");
	add(path, "three\nunfinished");
	CU_ASSERT_EQUAL(rename(path, former), 0);
	add(path, "four\n");
	for (i = 0; i < 10; i++)
		tail_poll(&tail);
	CU_ASSERT_STRING_EQUAL(next(), "two");
	CU_ASSERT_STRING_EQUAL(next(), "three");
	for (i = 0; i < 3; i++) {
		CU_ASSERT_STRING_EQUAL(next(), "");
		tail_poll(&tail);
	}
	CU_ASSERT_STRING_EQUAL(next(), "four");
	end();
}

static void
new_reader_resumes_at_last_position(void)
{
	struct queue_place place;

	begin();
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	add(path, "one\ntwo\n");
	tail_poll(&tail);
	CU_ASSERT_STRING_EQUAL(next(), "one");
	place = tail.place;
	tail_close(&tail);
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, &place), 0);
	CU_ASSERT_STRING_EQUAL(next(), "two");
	tail_close(&tail);
	/* The log was rotated while the reader was stopped. */
	CU_ASSERT_EQUAL(rename(path, former), 0);
	add(path, "three\n");
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, &place), 0);
	CU_ASSERT_STRING_EQUAL(next(), "two");
	end();
}

static void
unterminated_line_skipped(void)
{
	size_t i;

	begin();
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	for (i = 0; i < TAIL_LINE_BYTES_MAX / 16 + 10; i++)
		add(path, "0123456789abcdef");
	add(path, "\nnext\n");
	tail_poll(&tail);
	/*
	 * The tail of the overlong line is returned first, as an invalid line.
	 */
	CU_ASSERT_STRING_NOT_EQUAL(next(), "next");
	CU_ASSERT_STRING_EQUAL(next(), "next");
	end();
}

static void
two_rotations_lose_no_file(void)
{
	static const char *const lines[] = { "one", "two", "three" };

	begin();
	CU_ASSERT_EQUAL_FATAL(tail_open(&tail, directory, NULL), 0);
	add(path, "one\n");
	tail_poll(&tail);
	CU_ASSERT_EQUAL(rename(path, former), 0);
	add(path, "two\n");
	CU_ASSERT_EQUAL(rename(path, former), 0);
	add(path, "three\n");
	for (int line = 0; line < 3; line++) {
		CU_ASSERT_STRING_EQUAL(next(), lines[line]);
		for (int i = 0; i < 3; i++) {
			CU_ASSERT_STRING_EQUAL(next(), "");
			tail_poll(&tail);
		}
	}
	end();
}

static const struct suite_test tests[] = {
	{ "two rotations lose no file", two_rotations_lose_no_file },
	{ "only complete lines are returned", only_complete_lines_returned },
	{ "reading continues in the next log", reading_continues_in_next_log },
	{ "a rotated log is finished after a pause",
	    rotated_log_finished_after_pause },
	{ "a new reader resumes at the last position",
	    new_reader_resumes_at_last_position },
	{ "an unterminated line is skipped", unterminated_line_skipped },
};

SUITE_MAIN("exporter-tail", tests)
