#include "text.h"

#include <string.h>
#include <wchar.h>

#include "lib/hash.h"

/* Return true if the character could control a terminal or disguise text. */
static bool
is_unsafe(uint32_t code)
{
	return code < 0x20 || (code >= 0x7f && code < 0xa0) ||
	    (code >= 0x2028 && code <= 0x202e) ||
	    (code >= 0x2066 && code <= 0x2069) ||
	    code == 0x200e || code == 0x200f || code == 0x61c ||
	    code == 0xfeff;
}

/* Decode and advance past one character, or one invalid byte. */
static uint32_t
decode_utf8(const char **text)
{
	uint32_t code;
	/* The terminating NUL makes a truncated character invalid. */
	size_t length = utf8_decode(*text, 4, &code);

	*text += length == 0 ? 1 : length;
	return length == 0 ? TEXT_REPLACEMENT : code;
}

uint32_t
text_next(const char **text)
{
	uint32_t code;

	if (**text == '\0')
		return 0;
	code = decode_utf8(text);
	return is_unsafe(code) ? TEXT_REPLACEMENT : code;
}

static void
copy_text(char *text, size_t size, const char *from, bool clean)
{
	char bytes[4];
	size_t length;
	uint32_t code;

	if (size == 0)
		return;
	while (*from != '\0') {
		code = clean ? text_next(&from) : decode_utf8(&from);
		length = utf8_encode(code, bytes);
		if (length >= size)
			break;
		memcpy(text, bytes, length);
		text += length;
		size -= length;
	}
	*text = '\0';
}

void
text_clean(char *text, size_t size, const char *from)
{
	copy_text(text, size, from, true);
}

void
text_valid(char *text, size_t size, const char *from)
{
	copy_text(text, size, from, false);
}

int
text_columns_of(uint32_t code, bool ascii)
{
	int columns;

	if (code < 0x7f || ascii)
		return 1;
	if (code == 0xad)	/* terminals disagree on the soft hyphen */
		return 0;
	columns = wcwidth((wchar_t)code);
	return columns < 0 ? 0 : columns;
}

int
text_columns(const char *text, bool ascii)
{
	uint32_t code;
	int columns = 0;

	while ((code = text_next(&text)) != 0)
		columns += text_columns_of(code, ascii);
	return columns;
}

bool
text_contains(const char *text, const char *needle)
{
	return strcasestr(text, needle) != NULL;
}

uint64_t
text_hash(uint64_t hash, const char *text)
{
	return hash_add(hash_string(hash, text), 0xff);
}
