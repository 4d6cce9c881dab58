#include "text/stored/fault_parts.h"

#include <string.h>

#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"
#include "text/fault_text.h"

/* A part that the explanation cuts off is kept if this much of it remains. */
#define REMAINDER_MIN	24
/* The widths of the numbers.  A span is a start and a length. */
#define SUMMARY_BITS	7
#define NAME_BITS	6
#define START_BITS	9
#define LENGTH_BITS	8

/*
 * The first bit of each number in the column "parts", which flight logs store.
 * They end below bit 53, so that any reader of JSON preserves them.
 */
enum {
	SUMMARY_LENGTH = 0,
	ERROR_LENGTH = 7,
	SERVER_LENGTH = 13,
	QUOTATION_SPAN = 19,
	CHANGE_SPAN = 36
};

static uint64_t
find_span(const char *text, const char *part)
{
	size_t start = 0, longest = 0;

	for (size_t i = 0; text[i] != '\0'; i++) {
		size_t length = 0;

		while (part[length] != '\0' && part[length] == text[i + length])
			length++;
		if (length > longest) {
			start = i;
			longest = length;
		}
	}
	if (part[longest] != '\0' && longest < REMAINDER_MIN)
		return 0;
	return start | utf8_boundary(part, longest) << START_BITS;
}

void
fault_parts_store(struct drover_fault_row *row, const struct fault_parts *parts)
{
	bool has_cause = parts->summary[0] != '\0' ||
	    parts->known_error[0] != '\0';
	char start[sizeof(row->evidence)];

	str_fmt(start, sizeof(start), "%s%s%s", parts->server,
	    parts->server[0] != '\0' ? ": " : "", parts->summary);
	if (parts->known_error[0] != '\0')
		str_add(start, sizeof(start), " (%s)", parts->known_error);
	memset(row->evidence, 0, sizeof(row->evidence));
	(void)fault_text_join(row->evidence, sizeof(row->evidence), start,
	    has_cause ? "; " : "", parts->evidence);
	row->parts = (int64_t)(strlen(parts->summary) << SUMMARY_LENGTH |
	    strlen(parts->known_error) << ERROR_LENGTH |
	    strlen(parts->server) << SERVER_LENGTH |
	    find_span(row->explanation, parts->quotation) << QUOTATION_SPAN |
	    find_span(row->explanation, parts->change) << CHANGE_SPAN);
}

static size_t
get_bits(int64_t positions, unsigned int first, unsigned int count)
{
	return (uint64_t)positions >> first & ((1U << count) - 1);
}

/* An export removes private texts, but keeps the positions. */
static void
copy_range(char *part, size_t size, const char *text, size_t start,
    size_t length)
{
	str_clip(part, MIN(size, length + 1), start + length <= strlen(text) ?
	    text + utf8_boundary(text, start) : "");
}

static void
copy_span(char *part, size_t size, const char *text, int64_t positions,
    unsigned int first)
{
	copy_range(part, size, text, get_bits(positions, first, START_BITS),
	    get_bits(positions, first + START_BITS, LENGTH_BITS));
}

const struct fault_parts *
fault_parts_load(struct fault_parts *parts, const char *explanation,
    const char *evidence, int64_t positions)
{
	size_t server = get_bits(positions, SERVER_LENGTH, NAME_BITS);
	size_t summary = get_bits(positions, SUMMARY_LENGTH, SUMMARY_BITS);
	size_t name = get_bits(positions, ERROR_LENGTH, NAME_BITS);
	size_t used = server > 0 ? server + strlen(": ") : 0;

	copy_range(parts->server, sizeof(parts->server), evidence, 0, server);
	copy_range(parts->summary, sizeof(parts->summary), evidence, used,
	    summary);
	used += summary;
	copy_range(parts->known_error, sizeof(parts->known_error), evidence,
	    used + strlen(" ("), name);
	if (name > 0)
		used += name + strlen(" ()");
	if (summary + name > 0)
		used += strlen("; ");
	str_clip(parts->evidence, sizeof(parts->evidence), evidence +
	    utf8_boundary(evidence, MIN(used, strlen(evidence))));
	copy_span(parts->quotation, sizeof(parts->quotation), explanation,
	    positions, QUOTATION_SPAN);
	copy_span(parts->change, sizeof(parts->change), explanation, positions,
	    CHANGE_SPAN);
	if (parts->summary[0] == '\0')
		(void)fault_text_join(parts->summary, sizeof(parts->summary),
		    explanation, "", "");
	return parts;
}
