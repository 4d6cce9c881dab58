#include <stdbool.h>
#include <string.h>

#include "lib/byte_search.h"
#include "lib/util.h"
#include "protocol/json_member.h"
#include "protocol/token_count.h"

/* The longest token, in bytes, that is recognized in non-streaming text. */
#define PERIOD_MAX	8
/* The characters of rules, brackets, numbers and binary data. */
#define FILLERS		" -=_*#~+.:/^%()[]{}0123456789AFXfx"

/* The members that hold a token.  A name also matches as a suffix, so
   "content" covers "reasoning_content". */
static const struct alike_name {
	const char	*text;
	size_t		 length;
} names[] = {
#define NAME(text)	{ text, sizeof(text) - 1 }
	NAME("response\""),
	NAME("content\""),
	NAME("text\""),
	NAME("thinking\""),
	NAME("reasoning\""),
	NAME("delta\""),
#undef NAME
};
#define NAMES	ARRAY_SIZE(names)

/* Hash a string value.  Returns its end, or NULL if it is incomplete. */
static const char *
hash_value(const char *at, const char *end, uint32_t *hash)
{
	*hash = 2166136261u;
	for (; at < end && *at != '"'; at++) {
		*hash = (*hash ^ (unsigned char)*at) * 16777619u;
		if (*at == '\\' && ++at < end)
			*hash = (*hash ^ (unsigned char)*at) * 16777619u;
	}
	return at < end ? at : NULL;
}

/* Return the length of a string value, or 0 if it is incomplete. */
static size_t
value_length(const char *value, const char *end)
{
	const char *at = value;

	while ((at = byte_search_control(at, end, '"', '\\')) < end) {
		if (*at == '"')
			return (size_t)(at - value);
		at += *at == '\\' && end - at > 1 ? 2 : 1;
	}
	return 0;
}

/* Check for a complete, non-empty string after a name, which may be NULL. */
static bool
is_token(const char *name_end, const char *end, uint32_t *hash)
{
	const char *value = member_string(name_end, end), *after;

	if (value == NULL)
		return false;
	after = hash_value(value, end, hash);
	return after != NULL && after > value;
}

/*
 * Try the offset of the previous line, since most servers format all lines
 * alike.
 */
static bool
find_at_last_offset(const struct repeats *repeats, const char *line,
    const char *end, uint32_t *hash)
{
	const struct alike_name *name = &names[repeats->name];

	return repeats->at >= name->length && end - line > repeats->at &&
	    memcmp(line + repeats->at - name->length, name->text,
	    name->length) == 0 && is_token(line + repeats->at, end, hash);
}

static bool
find_token(struct repeats *repeats, const char *line, const char *end,
    uint32_t *hash)
{
	const char *at;
	size_t i;

	if (find_at_last_offset(repeats, line, end, hash))
		return true;
	for (i = 0; i < NAMES; i++) {
		at = member_find(line, end, names[i].text, ":\"");
		if (!is_token(at, end, hash))
			continue;
		repeats->at = at - line <= UINT16_MAX ?
		    (uint16_t)(at - line) : 0;
		repeats->name = (uint16_t)i;
		return true;
	}
	return false;
}

static bool
has_tool_call(const char *line, const char *end)
{
	uint32_t hash;

	return member_find(line, end, "\"tool_calls\"", ":[{") != NULL ||
	    member_find(line, end, "\"function_call\"", ":{") != NULL ||
	    is_token(member_find(line, end, "\"partial_json\"", ":\""), end,
	    &hash);
}

/*
 * Count a line without text. Fragments of a tool call count as tokens, but are
 * not checked for repetition, which is legitimate there.
 */
static void
count_other_line(struct repeats *repeats, const char *line, const char *end)
{
	uint32_t hash;

	if (has_tool_call(line, end))
		repeats->tokens++;
	else if (is_token(member_find(line, end, "\"finish_reason\"", ":\""),
	    end, &hash))
		repeats->ends++;
}

/*
 * Check whether a healthy model may repeat this text, which has JSON's escapes.
 * White space pads JSON, and the items of lists and tables have separators.
 * Rules, numbers and binary data are plausible only after some other output,
 * whereas a model that computes NaN repeats itself from the first token.
 */
static bool
is_plausible_run(const char *text, size_t length, bool from_start)
{
	bool blank = true, filler = true;
	size_t i;

	for (i = 0; i < length; i++) {
		if (strchr(",;|", text[i]) != NULL)
			return true;
		if (text[i] == '\\' && i + 1 < length &&
		    strchr("nrt", text[i + 1]) != NULL)
			return true;
		blank = blank && text[i] == ' ';
		/* Dashes, lines and blocks are between U+2000 and U+2FFF. */
		if ((unsigned char)text[i] == 0xe2)
			i += 2;
		else if (length - i > 2 && memcmp(text + i, "\\u2", 3) == 0)
			i += 5;
		else if (strchr(FILLERS, text[i]) == NULL)
			filler = false;
	}
	return blank || (filler && !from_start);
}

/* Check whether the token in this line extends a run that may be garbage. */
static bool
extends_run(const struct repeats *repeats, const char *line, const char *end,
    uint32_t hash)
{
	const char *text, *after;

	if (repeats->count == 0 || hash != repeats->hash)
		return false;
	text = member_string(line + repeats->at, end);
	after = text == NULL ? NULL : hash_value(text, end, &hash);
	return after != NULL && !is_plausible_run(text, (size_t)(after - text),
	    repeats->count == repeats->tokens);
}

void
token_repeat_in_lines(struct repeats *repeats, const char *bytes, size_t length)
{
	const char *end = bytes + length, *line_end;
	uint32_t hash;

	for (; bytes < end; bytes = line_end + 1) {
		line_end = memchr(bytes, '\n', (size_t)(end - bytes));
		if (line_end == NULL)
			line_end = end;
		if (line_end - bytes < 2)
			continue;
		if (!find_token(repeats, bytes, line_end, &hash)) {
			count_other_line(repeats, bytes, line_end);
			continue;
		}
		repeats->count = extends_run(repeats, bytes, line_end, hash) ?
		    repeats->count + 1 : 1;
		repeats->tokens++;
		repeats->hash = hash;
	}
}

/* Count how often the last "period" bytes repeat at the end of the text. */
static uint32_t
count_repeats(const char *text, size_t length, size_t period)
{
	size_t same = 0;

	while (same + period < length &&
	    text[length - 1 - same] == text[length - 1 - same - period])
		same++;
	return (uint32_t)(same / period + 1);
}

/*
 * Find the generated text in the tail of a non-streaming response.  If its
 * start is not in the tail, take everything up to the first quote.
 */
static const char *
find_text(const char *tail, size_t length, size_t *text_length)
{
	const char *end = tail + length, *text;
	size_t i;

	for (i = 0; i < NAMES; i++) {
		text = member_string(member_find(tail, end, names[i].text,
		    ":\""), end);
		*text_length = text == NULL ? 0 : value_length(text, end);
		if (*text_length > 0)
			return text;
	}
	*text_length = value_length(tail, end);
	return tail;
}

uint32_t
token_repeat_in_tail(const char *tail, size_t length)
{
	const char *text = find_text(tail, length, &length);
	uint32_t max = 0, count;
	size_t period, best = 1;

	/* Ollama appends token IDs, which do not show what is repeated. */
	if (length > 2 && memcmp(text + length - 2, "],", 2) == 0)
		return 0;
	/* The numbers of an embedding are not tokens. */
	if (length < (size_t)2 * PERIOD_MAX ||
	    (text == tail && memchr(text, '.', length) != NULL))
		return 0;
	for (period = 1; period <= PERIOD_MAX; period++) {
		count = count_repeats(text, length, period);
		if (count > max) {
			max = count;
			best = period;
		}
	}
	/* A text that starts before the tail may have started with anything. */
	if (is_plausible_run(text + length - best, best,
	    text != tail && max * best == length))
		return 1;
	return max;
}
