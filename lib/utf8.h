/* UTF-8 encoding and decoding (RFC 3629). */
#ifndef DROVER_LIB_UTF8_H
#define DROVER_LIB_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Encode a code point into a 4-byte buffer.  Returns the encoded length. */
static inline size_t
utf8_encode(uint32_t code, char *bytes)
{
	if (code < 0x80) {
		bytes[0] = (char)code;
		return 1;
	}
	if (code < 0x800) {
		bytes[0] = (char)(0xc0 | code >> 6);
		bytes[1] = (char)(0x80 | (code & 0x3f));
		return 2;
	}
	if (code < 0x10000) {
		bytes[0] = (char)(0xe0 | code >> 12);
		bytes[1] = (char)(0x80 | (code >> 6 & 0x3f));
		bytes[2] = (char)(0x80 | (code & 0x3f));
		return 3;
	}
	bytes[0] = (char)(0xf0 | code >> 18);
	bytes[1] = (char)(0x80 | (code >> 12 & 0x3f));
	bytes[2] = (char)(0x80 | (code >> 6 & 0x3f));
	bytes[3] = (char)(0x80 | (code & 0x3f));
	return 4;
}

/*
 * Decode the first character of a text of "length" bytes, which must not be 0.
 * Returns the character's length, or 0 if it is truncated, overlong, a
 * surrogate or out of range.  No byte after an invalid one is read.
 */
static inline size_t
utf8_decode(const char *text, size_t length, uint32_t *code)
{
	static const uint32_t min[] = { 0, 0, 0x80, 0x800, 0x10000 };
	const unsigned char *at = (const unsigned char *)text;
	size_t bytes = *at < 0xe0 ? 2 : *at < 0xf0 ? 3 : 4;

	*code = *at;
	if (*at < 0x80)
		return 1;
	if (*at < 0xc2 || *at > 0xf4 || bytes > length)
		return 0;
	*code &= 0x7fU >> bytes;
	for (size_t i = 1; i < bytes; i++) {
		if ((at[i] & 0xc0) != 0x80)
			return 0;
		*code = *code << 6 | (at[i] & 0x3fU);
	}
	return *code >= min[bytes] && *code <= 0x10ffff &&
	    (*code < 0xd800 || *code > 0xdfff) ? bytes : 0;
}

/* Return the last character boundary at or before an offset in the text. */
static inline size_t
utf8_boundary(const char *text, size_t offset)
{
	while (offset > 0 && ((unsigned char)text[offset] & 0xc0) == 0x80)
		offset--;
	return offset;
}

/*
 * Return the length of a text without the incomplete character that may end it.
 * No byte beyond "length" is read.
 */
static inline size_t
utf8_whole_length(const char *text, size_t length)
{
	for (size_t back = 1; back <= 3 && back <= length; back++) {
		unsigned char byte = (unsigned char)text[length - back];
		size_t needed = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;

		if (byte < 0x80)
			break;
		if (byte >= 0xc0)
			return back < needed ? length - back : length;
	}
	return length;
}

#endif
