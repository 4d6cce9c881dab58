/* Estimates the tokens of an image from the size in its PNG or JPEG header. */
#include <string.h>

#include "lib/util.h"
#include "protocol/token_estimate.h"

/*
 * Many vision models have a token for each square of 28 pixels, and scale an
 * image that is very small or large.
 */
#define TOKEN_PIXELS	(28 * 28)
#define TOKENS_MIN	64
#define TOKENS_MAX	1600
#define TOKENS_UNKNOWN	1000

/* The first two bytes of each format. */
#define PNG_START	0x8950
#define JPEG_START	0xffd8

/* A base64 decoder for the text of a JSON string. */
struct image_reader {
	const char	*at, *end;
	uint32_t	 bits;
	unsigned int	 bit_count;
	bool		 ended;
};

static uint32_t
read_byte(struct image_reader *reader)
{
	static const char digits[64] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789+/";
	const char *digit;

	while (reader->bit_count < 8) {
		if (reader->at >= reader->end) {
			reader->ended = true;
			return 0;
		}
		/* Skip an escaped line break, but not an escaped slash. */
		if (reader->at[0] == '\\' && reader->at[1] != '/') {
			reader->at += 2;
			continue;
		}
		digit = memchr(digits, *reader->at++, sizeof(digits));
		if (digit == NULL)
			continue;
		reader->bits = reader->bits << 6 | (uint32_t)(digit - digits);
		reader->bit_count += 6;
	}
	reader->bit_count -= 8;
	return reader->bits >> reader->bit_count & 0xff;
}

/* Read a big-endian number.  Of a longer run, the last 4 bytes are returned. */
static uint32_t
read_number(struct image_reader *reader, uint32_t bytes)
{
	uint32_t number = 0;

	for (; bytes > 0 && !reader->ended; bytes--)
		number = number << 8 | read_byte(reader);
	return number;
}

/* Skip some bytes, and multiply the two numbers that follow them. */
static uint64_t
read_area(struct image_reader *reader, uint32_t skipped, uint32_t bytes)
{
	uint64_t area;

	(void)read_number(reader, skipped);
	area = read_number(reader, bytes);
	area *= read_number(reader, bytes);
	return reader->ended ? 0 : area;
}

/* Find a baseline, extended or progressive frame header (ITU T.81, B.2.2). */
static uint64_t
read_jpeg_area(struct image_reader *reader)
{
	uint32_t marker, length;

	for (;;) {
		marker = read_number(reader, 2);
		length = read_number(reader, 2);
		if (reader->ended || marker < 0xffc0 || length < 2)
			return 0;
		if (marker <= 0xffc2)
			return read_area(reader, 1, 2);
		(void)read_number(reader, length - 2);
	}
}

uint32_t
token_estimate_image(struct json_part source)
{
	struct image_reader reader = { 0 };
	const char *comma;
	uint64_t area = 0;
	uint32_t start;

	if (!json_part_has_text(source))
		return TOKENS_UNKNOWN;
	/* A data URL has a comma after its media type. */
	comma = memchr(source.at, ',', MIN(source.length, 64));
	reader.at = (comma != NULL ? comma : source.at) + 1;
	reader.end = source.at + source.length - 1;
	start = read_number(&reader, 2);
	if (start == PNG_START)
		area = read_area(&reader, 14, 4);
	else if (start == JPEG_START)
		area = read_jpeg_area(&reader);
	if (area == 0)
		return TOKENS_UNKNOWN;
	area = MAX(area / TOKEN_PIXELS, TOKENS_MIN);
	return (uint32_t)MIN(area, TOKENS_MAX);
}
