#include <stdint.h>
#include <string.h>

#include "lib/utf8.h"
#include "rules/line.h"

static bool
is_safe_to_print(uint32_t code)
{
	if (code < 0x20 || (code >= 0x7f && code < 0xa0))
		return false;
	return !(code >= 0x2028 && code <= 0x202e) &&
	    !(code >= 0x2066 && code <= 0x2069);
}

/* Return the first character's length, or 0 if it is invalid or unsafe. */
static size_t
valid_length(const char *text, size_t length)
{
	uint32_t code;
	size_t bytes = utf8_decode(text, length, &code);

	return is_safe_to_print(code) ? bytes : 0;
}

bool
line_is_valid(const char *text, size_t length)
{
	size_t at, bytes;

	for (at = 0; at < length; at += bytes) {
		bytes = valid_length(text + at, length - at);
		if (bytes == 0)
			return false;
	}
	return true;
}

void
line_make(char *text)
{
	size_t bytes, left = strlen(text);

	for (; left > 0; text += bytes, left -= bytes) {
		bytes = valid_length(text, left);
		if (bytes > 0)
			continue;
		*text = '?';
		bytes = 1;
	}
}
