#include <stdint.h>
#include <string.h>

#include "rules/line.h"

/* Return the length of the sequence that starts with lead, or 0 if invalid. */
static size_t
character_bytes(unsigned char lead)
{
	if (lead < 0x80)
		return 1;
	if (lead >= 0xc2 && lead <= 0xdf)
		return 2;
	if (lead >= 0xe0 && lead <= 0xef)
		return 3;
	return lead >= 0xf0 && lead <= 0xf4 ? 4 : 0;
}

static bool
is_safe_to_print(uint32_t code)
{
	if (code < 0x20 || (code >= 0x7f && code < 0xa0))
		return false;
	return !(code >= 0x2028 && code <= 0x202e) &&
	    !(code >= 0x2066 && code <= 0x2069);
}

/* Reject overlong encodings, surrogates, and invalid or unsafe characters. */
static bool
is_valid_character(uint32_t code, size_t bytes)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };

	return code >= least[bytes] && code <= 0x10ffff &&
	    (code < 0xd800 || code > 0xdfff) && is_safe_to_print(code);
}

/* Return the length of the first character in text, or 0 if it is invalid. */
static size_t
valid_length(const char *text, size_t length)
{
	const unsigned char *at = (const unsigned char *)text;
	size_t i, bytes = character_bytes(*at);
	uint32_t code;

	if (bytes == 0 || length < bytes)
		return 0;
	code = bytes == 1 ? *at : *at & (0xffU >> (bytes + 1));
	for (i = 1; i < bytes; i++) {
		if ((at[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (at[i] & 0x3fU);
	}
	return is_valid_character(code, bytes) ? bytes : 0;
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
