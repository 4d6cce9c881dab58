/*
 * Search for a class of bytes, eight at a time.  This is for the short strings
 * of protocols, for which several calls of memchr() would cost more.
 */
#ifndef DROVER_LIB_BYTE_SEARCH_H
#define DROVER_LIB_BYTE_SEARCH_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

#define BYTE_EACH(byte)	(UINT64_C(0x0101010101010101) * (uint8_t)(byte))

/*
 * Set the top bit of each byte that is below a limit of at most 128.  Only the
 * lowest mark is reliable, since a borrow can also mark the bytes above it.
 */
static inline uint64_t
byte_mark_below(uint64_t word, char limit)
{
	return (word - BYTE_EACH(limit)) & ~word & BYTE_EACH(0x80);
}

static inline uint64_t
byte_mark_equal(uint64_t word, char byte)
{
	return byte_mark_below(word ^ BYTE_EACH(byte), 1);
}

/* Return the first byte that is below a space or is one of two, or else end. */
static inline const char *
byte_search_control(const char *at, const char *end, char one, char other)
{
	uint64_t word, marks;

	for (; (size_t)(end - at) >= sizeof(word); at += sizeof(word)) {
		memcpy(&word, at, sizeof(word));
		word = le64toh(word);
		marks = byte_mark_below(word, ' ') |
		    byte_mark_equal(word, one) | byte_mark_equal(word, other);
		if (marks != 0)
			return at + __builtin_ctzll(marks) / 8;
	}
	while (at < end && (unsigned char)*at >= ' ' && *at != one &&
	    *at != other)
		at++;
	return at;
}

#endif
