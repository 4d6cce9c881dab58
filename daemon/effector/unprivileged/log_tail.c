/* Splits a log into lines, and selects them.  This runs only without root. */
#include "effector/logs/log_tail.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/examine/examine.h"
#include "http/http_buffer.h"
#include "lib/str.h"
#include "lib/util.h"
#include "serverlog/log_event.h"
#include "text.h"
#include "text/utc.h"

#define CURSOR_LINE	"-- cursor: "
#define ESCAPE		'\033'
/* How far back a search for other lines than polls goes. */
#define SEARCH_BYTES	((size_t)4 << 20)

/* Return how many bytes of the log may be read at once. */
static size_t
get_window(const struct log_tail *tail, const char *after)
{
	return tail->hides_polls && after[0] == '\0' ? SEARCH_BYTES :
	    LOG_BYTES_MAX;
}

/* Skip an escape sequence: ESC [ up to and including its final byte. */
static const char *
after_colour(const char *at, const char *end)
{
	if (end - at < 2 || at[1] != '[')
		return at + 1;
	for (at += 2; at < end && (*at < '@' || *at > '~'); at++)
		;
	return at < end ? at + 1 : end;
}

static void
add_line(json_t *lines, const char *at, size_t length)
{
	char plain[LOG_LINE_BYTES], valid[3 * LOG_LINE_BYTES];
	const char *end = at + length;
	size_t used = 0;

	while (end > at && end[-1] == '\r')
		end--;
	while (at < end && used < sizeof(plain) - 1) {
		if (*at == ESCAPE)
			at = after_colour(at, end);
		else if (*at == '\0')
			at++;
		else
			plain[used++] = *at++;
	}
	plain[used] = '\0';
	text_valid(valid, sizeof(valid), plain);
	json_array_append_new(lines, json_string(valid));
}

/*
 * Return the start of the last "limit" lines.  The last may lack a newline.  If
 * the text was cut from a longer one, its partial first line is skipped.
 */
static const char *
first_line(const char *text, const char *end, bool cut, size_t limit)
{
	const char *at = cut ? memchr(text, '\n', (size_t)(end - text)) : NULL;

	if (at != NULL)
		text = at + 1;
	at = end;
	if (at > text && at[-1] == '\n')
		at--;
	for (; at > text; at--)
		if (at[-1] == '\n' && --limit == 0)
			break;
	return at;
}

/* Add up to "limit" complete lines. Returns the start of the next line. */
static const char *
add_lines(json_t *lines, const char *at, const char *end, size_t limit)
{
	const char *next;

	while (limit-- > 0 && at < end &&
	    (next = memchr(at, '\n', (size_t)(end - at))) != NULL) {
		add_line(lines, at, (size_t)(next - at));
		at = next + 1;
	}
	return at;
}

/* Return the offset for a cursor, or -1 if it is not a file cursor. */
static int64_t
place_of(const char *after, const struct stat *status)
{
	int64_t offset = 0;
	uint64_t inode = 0;

	if (sscanf(after, "file-%" SCNu64 "-%" SCNd64, &inode, &offset) != 2)
		return -1;
	return inode == status->st_ino && offset >= 0 &&
	    offset <= status->st_size ? offset : 0;
}

static void
read_part(struct log_tail *tail, const struct stat *status, const char *text,
    size_t length, int64_t offset, bool first, size_t limit)
{
	const char *end = text + length;
	const char *at = add_lines(tail->lines, first ?
	    first_line(text, end, offset > 0, limit) : text, end, limit);
	bool endless = at == text && length >= LOG_BYTES_MAX;

	if (at < end && (first || endless))
		add_line(tail->lines, at, (size_t)(end - at));
	if (endless)
		at = end;
	str_setf(tail->cursor, sizeof(tail->cursor), "file-%" PRIu64
	    "-%" PRId64, (uint64_t)status->st_ino, offset + (at - text));
}

static void
read_file(struct log_tail *tail, int file, size_t limit, const char *after,
    char problem[512])
{
	size_t window = get_window(tail, after);
	char *text = malloc(window);
	struct stat status;
	int64_t place, offset;
	ssize_t length;

	if (text == NULL || fstat(file, &status) != 0) {
		free(text);
		str_clip(problem, 512, strerror(errno));
		return;
	}
	place = place_of(after, &status);
	offset = place >= 0 ? place : MAX(status.st_size - (off_t)window, 0);
	length = pread(file, text, window, offset);
	if (length >= 0)
		read_part(tail, &status, text, (size_t)length, offset,
		    place < 0, limit);
	else
		str_clip(problem, 512, strerror(errno));
	free(text);
}

/*
 * Read all of journalctl's output, because the cursor is in the last line.  If
 * the output has no cursor, the old one is kept.  Returns true if the first
 * lines were dropped to fit the response.
 */
static bool
parse_journal(struct log_tail *tail, FILE *stream, size_t window)
{
	size_t capacity = 0, taken = 0;
	bool dropped = false;
	char *line = NULL;
	ssize_t length;

	while ((length = getline(&line, &capacity, stream)) > 0) {
		if (line[length - 1] == '\n')
			line[--length] = '\0';
		if (str_has_prefix(line, CURSOR_LINE)) {
			if (strlen(line + strlen(CURSOR_LINE)) <
			    sizeof(tail->cursor))
				str_set(tail->cursor, sizeof(tail->cursor),
				    line + strlen(CURSOR_LINE));
			continue;
		}
		add_line(tail->lines, line, (size_t)length);
		taken += json_string_length(json_array_get(tail->lines,
		    json_array_size(tail->lines) - 1));
		for (; taken > window; dropped = true) {
			taken -= json_string_length(json_array_get(
			    tail->lines, 0));
			json_array_remove(tail->lines, 0);
		}
	}
	free(line);
	return dropped;
}

/*
 * Podman's timestamps have whole seconds only.  The cursor therefore consists
 * of a second and the number of lines from that second that were returned.
 */
void
log_tail_parse_container(struct log_tail *tail, const char *at, size_t length,
    size_t limit, const char *after)
{
	const char *end = at + length, *from = at, *next, *space;
	int64_t last_s = 0, count = 0, skip, line_s;
	size_t window = get_window(tail, after);
	char stamp[48];

	if (sscanf(after, LOG_CONTAINER_CURSOR, &last_s, &count) != 2)
		from = first_line(end - MIN(length, window), end,
		    length > window, limit);
	for (skip = count; json_array_size(tail->lines) < limit &&
	    (next = memchr(at, '\n', (size_t)(end - at))) != NULL &&
	    at - from < (ptrdiff_t)window; at = next + 1) {
		space = memchr(at, ' ', (size_t)(next - at));
		str_fmt(stamp, sizeof(stamp), "%.*s",
		    space == NULL ? 0 : (int)(space - at), at);
		line_s = utc_read(stamp) / NS_PER_S;
		if (skip > 0 && line_s <= last_s) {
			skip -= line_s == last_s;
			from = next + 1;
			continue;
		}
		skip = 0;
		count = line_s > last_s ? 1 : count + (line_s == last_s);
		last_s = MAX(last_s, line_s);
		space = line_s == 0 ? at : space + 1;
		if (at >= from)
			add_line(tail->lines, space, (size_t)(next - space));
	}
	str_setf(tail->cursor, sizeof(tail->cursor), "container-%" PRId64
	    "-%" PRId64, last_s, count);
}

/* Remove polls and routine lines.  Keep "limit" lines, within "room" bytes. */
static void
remove_polls(struct log_tail *tail, size_t limit, size_t room)
{
	size_t i = json_array_size(tail->lines);
	json_t *kept = json_array(), *line;

	while (i > 0 && json_array_size(kept) < limit) {
		line = json_array_get(tail->lines, --i);
		if (log_event_has_trait(json_string_value(line),
		    LOG_POLL | LOG_ROUTINE)) {
			tail->hidden++;
			continue;
		}
		if (json_string_length(line) > room)
			break;
		room -= json_string_length(line);
		json_array_insert(kept, 0, line);
	}
	json_decref(tail->lines);
	tail->lines = kept;
}

static bool
read_stream(struct log_tail *tail, const struct log_input *input)
{
	FILE *stream = fdopen(dup(input->file), "r");
	const char *after = input->after;
	bool dropped;

	/* A cursor that is too long names no line, so reading starts anew. */
	if (str_copy(tail->cursor, sizeof(tail->cursor), after) != 0)
		after = "";
	if (stream == NULL)
		return false;
	dropped = parse_journal(tail, stream, get_window(tail, after));
	fclose(stream);
	return dropped;
}

static void
filter_lines(json_t *lines, const struct log_input *input)
{
	char text[3 * LOG_LINE_BYTES];
	json_t *line;
	size_t i;

	json_array_foreach(lines, i, line) {
		str_clip(text, sizeof(text), json_string_value(line));
		secret_remove(text, sizeof(text), input->secrets, SECRET_MARK);
		if (input->hides_prompts)
			quote_filter_line(text, sizeof(text));
		if (json_string_set(line, text) != 0)
			(void)json_string_set(line, SECRET_MARK);
	}
}

json_t *
log_tail_parse(const struct log_input *input)
{
	struct log_tail tail = { .lines = json_array(),
		.hides_polls = input->hides_polls };
	size_t count = log_tail_count(input), length;
	char problem[512] = "", cursor[3 * LOG_CURSOR_BYTES];
	bool dropped = false;

	if (input->format == LOG_FORMAT_FILE)
		read_file(&tail, input->file, count, input->after, problem);
	else if (input->format == LOG_FORMAT_JOURNAL)
		dropped = read_stream(&tail, input);
	else {
		length = container_strip_frames(input->text.text,
		    input->text.length);
		log_tail_parse_container(&tail, http_buffer_text(&input->text),
		    length, count, input->after);
	}
	if (tail.hides_polls && input->after[0] == '\0')
		remove_polls(&tail, input->limit, LOG_BYTES_MAX);
	else if (tail.hides_polls)
		remove_polls(&tail, SIZE_MAX, SIZE_MAX);
	if (input->secrets != NULL || input->hides_prompts)
		filter_lines(tail.lines, input);
	text_valid(cursor, sizeof(cursor), tail.cursor);
	return json_pack("{s:o, s:s, s:I, s:b, s:s}", "lines", tail.lines,
	    "cursor", cursor, "hidden", (json_int_t)tail.hidden,
	    "dropped", dropped, "problem", problem);
}
