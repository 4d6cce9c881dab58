#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "backend/backend_json.h"
#include "lib/json_get.h"
#include "lib/utf8.h"
#include "lib/util.h"

/*
 * Sanitizing of untrusted text for display.  A name or message from a server
 * must not be able to move the cursor, change colours or reverse the text
 * direction on a terminal.
 */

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
	size_t at = 0, step, stored = 0;
	uint32_t character;

	while (at < length) {
		step = utf8_decode(from + at, length - at, &character);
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

bool
backend_cannot_generate(long status, const char *message)
{
	/* llama-server sends status 500 if the model has no output layer. */
	return status == 400 || status == 404 || status == 501 ||
	    (status == 500 && strstr(message, "logits") != NULL);
}
