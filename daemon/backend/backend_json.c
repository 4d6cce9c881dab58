#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "backend/backend_json.h"
#include "lib/json_get.h"
#include "lib/util.h"

/*
 * Sanitizing of untrusted text for display.  A name or message from a server
 * must not be able to move the cursor, change colours or reverse the text
 * direction on a terminal.
 */

/*
 * Decode one UTF-8 character, rejecting overlong forms and surrogates (RFC
 * 3629).  Returns its length in bytes, or 0 if it is invalid.
 */
static size_t
decode(const unsigned char *from, size_t length, uint32_t *character)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	size_t bytes, i;

	if (from[0] < 0x80)
		bytes = 1;
	else if (from[0] >= 0xc2 && from[0] < 0xe0)
		bytes = 2;
	else if (from[0] >= 0xe0 && from[0] < 0xf0)
		bytes = 3;
	else if (from[0] >= 0xf0 && from[0] < 0xf5)
		bytes = 4;
	else
		return 0;
	if (bytes > length)
		return 0;
	*character = bytes == 1 ? from[0] : from[0] & (0x7fU >> bytes);
	for (i = 1; i < bytes; i++) {
		if ((from[i] & 0xc0) != 0x80)
			return 0;
		*character = *character << 6 | (from[i] & 0x3fU);
	}
	if (*character < least[bytes] || *character > 0x10ffff ||
	    (*character >= 0xd800 && *character < 0xe000))
		return 0;
	return bytes;
}

/* Return true for control characters, format characters and separators. */
static bool
is_harmful(uint32_t c)
{
	static const struct {
		uint32_t	first;
		uint32_t	last;
	} harmful[] = {
		{ 0x0000, 0x001f }, { 0x007f, 0x009f }, { 0x00ad, 0x00ad },
		{ 0x034f, 0x034f }, { 0x0600, 0x0605 }, { 0x061c, 0x061c },
		{ 0x06dd, 0x06dd }, { 0x070f, 0x070f }, { 0x115f, 0x1160 },
		{ 0x180b, 0x180f }, { 0x200b, 0x200f }, { 0x2028, 0x202e },
		{ 0x2060, 0x206f }, { 0x3164, 0x3164 }, { 0xe000, 0xf8ff },
		{ 0xfe00, 0xfe0f }, { 0xfeff, 0xfeff }, { 0xffa0, 0xffa0 },
		{ 0xfff0, 0xfffb }, { 0xfffe, 0xffff },
		{ 0x1d173, 0x1d17a }, { 0xe0000, 0x10ffff },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(harmful); i++)
		if (c >= harmful[i].first && c <= harmful[i].last)
			return true;
	return false;
}

size_t
backend_text_clean(char *to, size_t size, const char *from, size_t length)
{
	const unsigned char *bytes = (const unsigned char *)from;
	size_t at = 0, step, stored = 0;
	uint32_t character;

	while (at < length) {
		step = decode(bytes + at, length - at, &character);
		if (step == 0 || is_harmful(character)) {
			if (stored + 1 >= size)
				break;
			to[stored++] = '?';
			at += step == 0 ? 1 : step;
			continue;
		}
		if (stored + step >= size)
			break;
		memcpy(to + stored, from + at, step);
		stored += step;
		at += step;
	}
	if (size > 0)
		to[stored] = '\0';
	return stored;
}

/* Parse JSON and read its members. */

/*
 * Return an upper bound on the number of values in text, without allocating.
 * For input such as "[[],[],...", jansson needs forty times the input size.
 */
static size_t
values_at_most(const char *text, size_t length)
{
	size_t i, values = 1;

	for (i = 0; i < length; i++)
		values += text[i] == ',' || text[i] == '[' || text[i] == '{';
	return values;
}

static json_t *
parse(const char *text, size_t length, size_t flags)
{
	if (values_at_most(text, length) > BACKEND_JSON_VALUES_MAX)
		return NULL;
	return json_loadb(text, length, flags, NULL);
}

json_t *
backend_json_parse(const char *text, size_t length)
{
	return parse(text, length, 0);
}

json_t *
backend_json_parse_tokens(const char *text, size_t length)
{
	return parse(text, length, JSON_ALLOW_NUL);
}

double
backend_json_amount(const json_t *object, const char *key)
{
	double number = json_get_number(object, key);

	return isfinite(number) && number >= 0 ? number : NAN;
}

void
backend_json_text(const json_t *object, const char *key, char *to, size_t size)
{
	const json_t *value = json_object_get(object, key);

	to[0] = '\0';
	if (json_is_string(value))
		backend_text_clean(to, size, json_string_value(value),
		    json_string_length(value));
}
