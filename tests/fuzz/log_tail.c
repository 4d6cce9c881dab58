/*
 * Fuzz the readers of logs.  The input starts with three bytes: the format, the
 * limit on lines, and flags.  A cursor follows, then a form feed, and the log.
 * Flag 1 hides polls, and flag 2 repeats the log until it exceeds one response.
 */
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "effector/logs/log_tail.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "serverlog/log_event.h"
#include "tests/fuzz/support.h"

#define HIDES_POLLS	1
#define REPEATS		2
/* Shorter logs would be repeated too often for a fast run. */
#define REPEATED_MIN	512
#define FORMATS		(LOG_FORMAT_CONTAINER + 1)
#define WRITTEN_S	INT64_C(1767323045)

static struct buf log_text = { .grows = true };

static void
check_line(const struct log_input *input, const json_t *line)
{
	const char *text = json_string_value(line);

	REQUIRE(text != NULL && strlen(text) == json_string_length(line));
	/* A replacement character takes three bytes. */
	REQUIRE(strlen(text) < 3 * LOG_LINE_BYTES);
	REQUIRE(strpbrk(text, "\n\033") == NULL);
	REQUIRE(!input->hides_polls || !log_event_has_trait(text, LOG_POLL));
}

/* Return the reply, which the caller releases. */
static json_t *
read_log(struct log_input input)
{
	char *copy = fuzz_text((struct fuzz_input){
	    (const uint8_t *)log_text.text, log_text.length });
	json_t *reply, *lines, *line;
	struct log_tail tail;
	size_t i;

	input.text = (struct buf){ .text = copy, .length = log_text.length };
	REQUIRE(lseek(input.file, 0, SEEK_SET) == 0);
	reply = log_tail_parse(&input);
	free(copy);
	lines = json_object_get(reply, "lines");
	REQUIRE(json_is_array(lines) &&
	    json_get_text(reply, "problem")[0] == '\0');
	json_array_foreach(lines, i, line)
		check_line(&input, line);
	/* journalctl applies the limit itself, and supplies the cursor. */
	if (log_tail_accept(&tail, reply))
		json_decref(tail.lines);
	else
		REQUIRE(input.format == LOG_FORMAT_JOURNAL);
	REQUIRE(json_array_size(lines) <= input.limit ||
	    input.format == LOG_FORMAT_JOURNAL);
	REQUIRE(json_dumpb(reply, NULL, 0, JSON_COMPACT) <
	    LOG_ANSWER_BYTES_MAX);
	return reply;
}

/* Following a file in small steps must return each complete line once. */
static void
check_following(struct log_input input)
{
	json_t *reply = json_pack("{s:s}", "cursor", "file-0-0"), *next;
	size_t expected = 0, count;

	for (size_t i = 0; i < log_text.length; i++)
		expected += log_text.text[i] == '\n';
	input.hides_polls = false;
	input.limit += expected / 4;
	do {
		input.after = json_get_text(reply, "cursor");
		next = read_log(input);
		json_decref(reply);
		reply = next;
		count = json_array_size(json_object_get(reply, "lines"));
		REQUIRE(count <= input.limit && count <= expected);
		expected -= count;
	} while (count > 0);
	REQUIRE(expected == 0);
	json_decref(reply);
}

/* The file was last written in the second of the corpus's lines. */
static void
check_seeking(int file)
{
	const struct stat status = { .st_size = (off_t)log_text.length,
		.st_mtim.tv_sec = WRITTEN_S };
	off_t offset = log_seek_time(file, &status,
	    (WRITTEN_S - 30) * NS_PER_S);

	REQUIRE(offset >= 0 && offset <= status.st_size);
	REQUIRE(offset == 0 || offset == status.st_size ||
	    log_text.text[offset - 1] == '\n');
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input rest = { data, size };
	struct log_input input = { .format = fuzz_byte(&rest) % FORMATS,
		.file = memfd_create("log", MFD_CLOEXEC) };
	uint8_t flags;
	char *after;

	input.limit = 1 + (size_t)fuzz_byte(&rest);
	flags = fuzz_byte(&rest);
	input.hides_polls = (flags & HIDES_POLLS) != 0;
	input.after = after = fuzz_text(fuzz_part(&rest, '\f'));
	log_text.length = 0;
	REQUIRE(vec_reserve(&log_text.text, &log_text.capacity, 1) == 0);
	do
		buf_add(&log_text, (const char *)rest.data, rest.size);
	while ((flags & REPEATS) != 0 && rest.size >= REPEATED_MIN &&
	    log_text.length <= LOG_BYTES_MAX);
	REQUIRE(!log_text.failed && write(input.file, log_text.text,
	    log_text.length) == (ssize_t)log_text.length);
	json_decref(read_log(input));
	if (input.format == LOG_FORMAT_FILE &&
	    log_text.length < LOG_BYTES_MAX) {
		check_following(input);
		check_seeking(input.file);
	}
	close(input.file);
	free(after);
	return 0;
}
