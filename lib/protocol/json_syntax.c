
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/utf8.h"
#include "protocol/json_index.h"
#include "protocol/json_member.h"

#define DEPTH_MAX	2048

/* A check returns NULL, or a description of the error at the cursor. */
struct cursor {
	const char	*at, *end;
};

/* Advance if the next byte is in the set. */
static bool
accept_byte(struct cursor *cursor, const char *set)
{
	if (cursor->at == cursor->end || *cursor->at == '\0' ||
	    strchr(set, *cursor->at) == NULL)
		return false;
	cursor->at++;
	return true;
}

static bool
accept_token(struct cursor *cursor, const char *token)
{
	size_t length = strlen(token);

	cursor->at = member_skip_space(cursor->at, cursor->end);
	if ((size_t)(cursor->end - cursor->at) < length ||
	    memcmp(cursor->at, token, length) != 0)
		return false;
	cursor->at += length;
	return true;
}

static bool
accept_digits(struct cursor *cursor)
{
	const char *first = cursor->at;

	while (cursor->at < cursor->end && *cursor->at >= '0' &&
	    *cursor->at <= '9')
		cursor->at++;
	return cursor->at > first;
}

static bool
accept_number(struct cursor *cursor)
{
	(void)accept_byte(cursor, "-");
	if ((!accept_byte(cursor, "0") && !accept_digits(cursor)) ||
	    (accept_byte(cursor, ".") && !accept_digits(cursor)))
		return false;
	if (!accept_byte(cursor, "eE"))
		return true;
	(void)accept_byte(cursor, "+-");
	return accept_digits(cursor);
}

/* Accept a character of several bytes (RFC 3629, section 4). */
static bool
accept_utf8(struct cursor *cursor)
{
	uint32_t code;
	size_t length = utf8_decode(cursor->at,
	    (size_t)(cursor->end - cursor->at), &code);

	cursor->at += length;
	return length > 0;
}

static bool
accept_escape(struct cursor *cursor)
{
	int i;

	if (!accept_byte(cursor, "u"))
		return accept_byte(cursor, "\"\\/bfnrt");
	for (i = 0; i < 4; i++, cursor->at++)
		if (cursor->at == cursor->end || hex_digit(*cursor->at) < 0)
			return false;
	return true;
}

/* Check the rest of a string, after its opening quote. */
static const char *
check_string(struct cursor *cursor)
{
	unsigned char byte;

	while (cursor->at < cursor->end) {
		byte = (unsigned char)*cursor->at;
		if (byte < ' ')
			return "a control character in a string must be "
			    "escaped";
		if (byte < 0x80)
			cursor->at++;
		else if (!accept_utf8(cursor))
			return "the text is not UTF-8";
		if (byte == '"')
			return NULL;
		if (byte == '\\' && !accept_escape(cursor))
			return "invalid escape sequence";
	}
	return "the string is not terminated";
}

static const char *
check_name(struct cursor *cursor)
{
	const char *error = accept_token(cursor, "\"") ? check_string(cursor) :
	    "expected a member name in double quotes";

	return error != NULL || accept_token(cursor, ":") ? error :
	    "expected ':'";
}

static const char *
check_value(struct cursor *cursor, int depth)
{
	const bool object = accept_token(cursor, "{");
	const char *error, *close = object ? "}" : "]";

	if (!object && accept_token(cursor, "\""))
		return check_string(cursor);
	if (!object && !accept_token(cursor, "["))
		return accept_token(cursor, "true") ||
		    accept_token(cursor, "false") ||
		    accept_token(cursor, "null") || accept_number(cursor) ?
		    NULL : "expected a value";
	if (depth == DEPTH_MAX)
		return "the value is nested too deeply";
	if (accept_token(cursor, close))
		return NULL;
	do {
		error = object ? check_name(cursor) : NULL;
		if (error == NULL)
			error = check_value(cursor, depth + 1);
	} while (error == NULL && accept_token(cursor, ","));
	if (error != NULL || accept_token(cursor, close))
		return error;
	return object ? "expected ',' or '}'" : "expected ',' or ']'";
}

const char *
json_syntax_error(struct json_part json)
{
	static _Thread_local char message[128];
	struct cursor cursor = { json.at, json.at + json.length };
	const char *error = check_value(&cursor, 0), *at;
	size_t line = 1, column = 1;

	if (error == NULL) {
		cursor.at = member_skip_space(cursor.at, cursor.end);
		if (cursor.at == cursor.end)
			return NULL;
		error = "expected the end of the text";
	}
	for (at = json.at; at < cursor.at; at++) {
		line += *at == '\n';
		column = *at == '\n' ? 1 : column + ((*at & 0xc0) != 0x80);
	}
	str_fmt(message, sizeof(message),
	    "invalid JSON at line %zu, column %zu (offset %td): %s", line,
	    column, cursor.at - json.at, error);
	return message;
}
