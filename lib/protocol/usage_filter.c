#include <string.h>

#include "protocol/token_count.h"

#define ASKED	"\"include_usage\":true"

static bool
change_options(struct json_part options, struct json_patch *patch)
{
	static const char *const names[] = { "include_usage" };
	struct json_part asked;

	if (json_members(options, names, &asked, 1, NULL) != 0 ||
	    !(json_part_none(asked) || json_part_starts(asked, 'f')))
		return false;
	if (asked.at == NULL)
		*patch = (struct json_patch){ json_part_inside(options),
		    json_part_empty(options, '{') ? ASKED : ASKED "," };
	else
		*patch = (struct json_patch){ asked, "true" };
	return true;
}

bool
usage_request(const struct json_index *body, struct json_patch *patch)
{
	static const char *const names[] = { "stream", "stream_options" };
	struct json_part values[2];

	if (json_index_members(body, names, values, 2) != 0 ||
	    !json_part_starts(values[0], 't'))
		return false;
	if (json_part_starts(values[1], '{'))
		return change_options(values[1], patch);
	if (!json_part_none(values[1]))
		return false;
	if (values[1].at == NULL)
		*patch = (struct json_patch){ json_part_inside(body->json),
		    "\"stream_options\":{" ASKED "}," };
	else
		*patch = (struct json_patch){ values[1], "{" ASKED "}" };
	return true;
}

/*
 * Find the usage member, including its comma.  Sets *alone if the event
 * carries nothing else.  With a null usage, it was sent for another purpose.
 */
static struct json_part
find_usage(struct json_part event, bool *alone)
{
	struct json_part key, value, usage = { 0 };
	struct json_scan scan;
	const char *before = NULL;
	bool no_choices = false, has_counts = false;

	*alone = false;
	if (json_scan_begin(&scan, event, '{') != 0)
		return usage;
	while (json_scan_next(&scan, &key, &value) > 0) {
		if (json_part_reads(key, "\"choices\""))
			no_choices = json_part_empty(value, '[');
		if (json_part_reads(key, "\"usage\"")) {
			has_counts = !json_part_none(value);
			usage.at = before != NULL ? before : key.at;
			usage.length = (size_t)(scan.at - usage.at) +
			    (before == NULL && scan.at < scan.end &&
			    *scan.at == ',');
		}
		before = scan.at;
	}
	*alone = no_choices && has_counts;
	return usage;
}

static bool
is_blank(const char *line, size_t length)
{
	return line[0] == '\n' || (length == 2 && line[0] == '\r');
}

/* Filter a server-sent event, which here is one data line and an empty line. */
static void
filter_line(struct usage_filter *filter, const char *line, size_t length)
{
	struct json_part usage = { 0 };
	bool behind = filter->dropped, alone = false;
	const char *rest;

	filter->dropped = false;
	if (behind && is_blank(line, length))
		return;
	if (length > 5 && memcmp(line, "data:", 5) == 0)
		usage = find_usage((struct json_part){ line + 5, length - 5 },
		    &alone);
	if (usage.at == NULL) {
		json_writer_add(&filter->output, line, length);
		return;
	}
	filter->dropped = alone;
	if (alone)
		return;
	rest = usage.at + usage.length;
	json_writer_add(&filter->output, line, (size_t)(usage.at - line));
	json_writer_add(&filter->output, rest, (size_t)(line + length - rest));
}

/* Handle all or part of a line.  "whole" is true if the line ends here. */
static void
filter_part(struct usage_filter *filter, const char *part, size_t length,
    bool whole)
{
	struct json_writer *held = &filter->held;

	if (filter->passes) {
		json_writer_add(&filter->output, part, length);
		filter->passes = !whole;
		return;
	}
	if (whole && held->length == 0) {
		filter_line(filter, part, length);
		return;
	}
	json_writer_add(held, part, length);
	if (!whole && held->length <= USAGE_LINE_BYTES_MAX)
		return;
	if (whole)
		filter_line(filter, held->bytes, held->length);
	else
		json_writer_add(&filter->output, held->bytes, held->length);
	filter->passes = !whole;
	held->length = 0;
}

static const char *
get_output(struct usage_filter *filter, size_t *length)
{
	*length = filter->output.length;
	if (filter->output.failed || filter->held.failed)
		return NULL;
	return filter->output.bytes != NULL ? filter->output.bytes : "";
}

/*
 * Check whether data can bypass the filter because it has no "usage" member.
 * Generated text cannot match, because its quotes are escaped.
 */
static bool
is_plain(const struct usage_filter *filter, const char *bytes, size_t length)
{
	static const char name[] = "\"usage\"";

	return filter->held.length == 0 && !filter->dropped &&
	    !filter->passes && length > 0 && bytes[length - 1] == '\n' &&
	    memmem(bytes, length, name, sizeof(name) - 1) == NULL;
}

const char *
usage_remove(struct usage_filter *filter, const char *bytes, size_t *length)
{
	const char *end = bytes + *length, *newline, *next;

	if (is_plain(filter, bytes, *length))
		return bytes;
	filter->output.length = 0;
	for (; bytes < end; bytes = next) {
		newline = memchr(bytes, '\n', (size_t)(end - bytes));
		next = newline == NULL ? end : newline + 1;
		filter_part(filter, bytes, (size_t)(next - bytes),
		    newline != NULL);
	}
	return get_output(filter, length);
}

const char *
usage_rest(struct usage_filter *filter, size_t *length)
{
	filter->output.length = 0;
	if (filter->held.length > 0)
		filter_line(filter, filter->held.bytes, filter->held.length);
	filter->held.length = 0;
	return get_output(filter, length);
}

void
usage_free(struct usage_filter *filter)
{
	json_writer_free(&filter->held);
	json_writer_free(&filter->output);
}
