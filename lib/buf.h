/*
 * A byte buffer with a sticky error flag, so that a caller can append many
 * times and check once.  The functions are inline because the router calls
 * them for every header and chunk.
 */
#ifndef DROVER_LIB_BUF_H
#define DROVER_LIB_BUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/vec.h"

/*
 * For a fixed buffer, set "text" and "capacity".  For a growing buffer, set
 * only "grows", and free "text" afterwards.
 */
struct buf {
	char	*text;		/* not NUL-terminated */
	size_t	 length, capacity;
	bool	 grows;
	bool	 failed;	/* some bytes did not fit and were dropped */
};

static inline void
buf_add(struct buf *buf, const char *bytes, size_t length)
{
	if (length > buf->capacity - buf->length && (!buf->grows ||
	    length > SIZE_MAX - buf->length ||
	    vec_reserve(&buf->text, &buf->capacity,
	    buf->length + length) != 0)) {
		buf->failed = true;
		return;
	}
	/* bytes may be NULL if length is 0. */
	if (length > 0)
		memcpy(buf->text + buf->length, bytes, length);
	buf->length += length;
}

static inline void
buf_text(struct buf *buf, const char *text)
{
	buf_add(buf, text, strlen(text));
}

static inline void
buf_number(struct buf *buf, uint64_t number)
{
	char digits[20];
	size_t at = sizeof(digits);

	do
		digits[--at] = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	buf_add(buf, digits + at, sizeof(digits) - at);
}

/* Append a number in hexadecimal, using a fixed number of digits. */
static inline void
buf_hex(struct buf *buf, uint64_t number, unsigned int digits)
{
	char text[16];
	unsigned int i;

	for (i = digits; i > 0; number >>= 4)
		text[--i] = "0123456789abcdef"[number & 15];
	buf_add(buf, text, digits);
}

/* Append the size line of an HTTP chunk. */
static inline void
buf_chunk_size(struct buf *buf, size_t length)
{
	unsigned int digits = 1;

	while (digits < 16 && length >> 4 * digits > 0)
		digits++;
	buf_hex(buf, length, digits);
	buf_add(buf, "\r\n", 2);
}

/* Append a header line, "name: value" followed by CRLF. */
static inline void
buf_header(struct buf *buf, const char *name, const char *value)
{
	buf_text(buf, name);
	buf_add(buf, ": ", 2);
	buf_text(buf, value);
	buf_add(buf, "\r\n", 2);
}

#endif
