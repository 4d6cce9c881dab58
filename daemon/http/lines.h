/* A string builder that uses a fixed-size buffer. */
#ifndef DROVER_HTTP_LINES_H
#define DROVER_HTTP_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct lines {
	char	*text;
	size_t	 length, room;
	bool	 cut;		/* set if the buffer overflowed */
};

static inline void
lines_add(struct lines *lines, const char *bytes, size_t length)
{
	if (length > lines->room - lines->length) {
		lines->cut = true;
		return;
	}
	/* bytes may be NULL if length is 0. */
	if (length > 0)
		memcpy(lines->text + lines->length, bytes, length);
	lines->length += length;
}

static inline void
lines_text(struct lines *lines, const char *text)
{
	lines_add(lines, text, strlen(text));
}

static inline void
lines_number(struct lines *lines, uint64_t number)
{
	char digits[20];
	size_t at = sizeof(digits);

	do
		digits[--at] = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	lines_add(lines, digits + at, sizeof(digits) - at);
}

/* Append a number as exactly that many hexadecimal digits. */
static inline void
lines_hexadecimal(struct lines *lines, uint64_t number, unsigned int digits)
{
	char text[16];
	unsigned int i;

	for (i = digits; i > 0; number >>= 4)
		text[--i] = "0123456789abcdef"[number & 15];
	lines_add(lines, text, digits);
}

/* Append the size line of a chunk. */
static inline void
lines_chunk(struct lines *lines, size_t length)
{
	unsigned int digits = 1;

	while (digits < 16 && length >> 4 * digits > 0)
		digits++;
	lines_hexadecimal(lines, length, digits);
	lines_add(lines, "\r\n", 2);
}

/* Append a header line, "name: value" followed by CRLF. */
static inline void
lines_header(struct lines *lines, const char *name, const char *value)
{
	lines_text(lines, name);
	lines_add(lines, ": ", 2);
	lines_text(lines, value);
	lines_add(lines, "\r\n", 2);
}

#endif
