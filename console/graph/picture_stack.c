/* librrd draws one plot in an image, so join the images of several panels. */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <arpa/inet.h>
#include <zlib.h>

#include "lib/str.h"
#include "lib/util.h"
#include "picture_parts.h"

/* The offsets of the fields at the start of a PNG file. */
enum { PNG_CHUNKS = 8, PNG_WIDTH = 16, PNG_HEIGHT = 20, PNG_DEPTH = 24,
	PNG_COLOUR = 25, PNG_INTERLACE = 28, PNG_HEAD_BYTES = 29 };
enum { COLOUR_RGB = 2, COLOUR_RGBA = 6 };
enum { FILTER_NONE, FILTER_SUB, FILTER_UP, FILTER_AVERAGE, FILTER_PAETH };
/* A chunk has a length and a type before its data, and a checksum after it. */
#define CHUNK_FRAME	12

static uint32_t
read_number(const unsigned char *bytes)
{
	uint32_t number;

	memcpy(&number, bytes, sizeof(number));
	return ntohl(number);
}

static void
write_chunk(FILE *stream, const char *type, const unsigned char *data,
    size_t length)
{
	uLong sum = crc32(crc32(0, (const Bytef *)type, 4), data, (uInt)length);

	fwrite(&(uint32_t){ htonl((uint32_t)length) }, 4, 1, stream);
	fputs(type, stream);
	fwrite(data, 1, length, stream);
	fwrite(&(uint32_t){ htonl((uint32_t)sum) }, 4, 1, stream);
}

/* Decompress the rows of a PNG image.  Returns true if they fill the buffer. */
static bool
inflate_rows(const struct picture_image *image, unsigned char *rows,
    size_t size)
{
	z_stream stream = { .avail_out = (uInt)size };
	int status = inflateInit(&stream);
	size_t at = PNG_CHUNKS;

	stream.next_out = rows;
	while (status == Z_OK && at + CHUNK_FRAME <= image->length) {
		unsigned char *chunk = image->bytes + at;

		stream.next_in = chunk + 8;
		stream.avail_in = read_number(chunk);
		at += CHUNK_FRAME + (size_t)stream.avail_in;
		if (at <= image->length && memcmp(chunk + 4, "IDAT", 4) == 0)
			status = inflate(&stream, Z_NO_FLUSH);
	}
	inflateEnd(&stream);
	return status == Z_STREAM_END && stream.avail_out == 0;
}

/*
 * The filter of an image's first row assumes zeros above it.  Change it to a
 * filter that ignores the row above.
 */
static void
detach_row(unsigned char *row, size_t row_bytes, size_t pixel_bytes)
{
	if (row[0] == FILTER_AVERAGE)
		for (size_t i = 1 + pixel_bytes; i < row_bytes; i++)
			row[i] += row[i - pixel_bytes] / 2;
	row[0] = row[0] == FILTER_SUB || row[0] == FILTER_PAETH ? FILTER_SUB :
	    FILTER_NONE;
}

static bool
has_format(const struct picture_image *image, const unsigned char *first)
{
	const unsigned char *own = image->bytes;

	return image->length >= PNG_HEAD_BYTES &&
	    memcmp(own, first, PNG_HEIGHT) == 0 && own[PNG_DEPTH] == 8 &&
	    own[PNG_INTERLACE] == 0 && own[PNG_COLOUR] == first[PNG_COLOUR] &&
	    (own[PNG_COLOUR] == COLOUR_RGB || own[PNG_COLOUR] == COLOUR_RGBA);
}

static int
write_png(FILE *stream, const unsigned char *first, uint32_t height,
    const unsigned char *rows, size_t size)
{
	uLongf length = compressBound(size);
	unsigned char head[PNG_HEAD_BYTES], *packed = malloc(length);

	if (packed == NULL || compress(packed, &length, rows, size) != Z_OK) {
		free(packed);
		return -ENOMEM;
	}
	memcpy(head, first, sizeof(head));
	memcpy(head + PNG_HEIGHT, &(uint32_t){ htonl(height) }, 4);
	fwrite(head, 1, PNG_CHUNKS, stream);
	write_chunk(stream, "IHDR", head + PNG_WIDTH, sizeof(head) - PNG_WIDTH);
	write_chunk(stream, "IDAT", packed, length);
	write_chunk(stream, "IEND", packed, 0);
	free(packed);
	return 0;
}

int
picture_stack_png(FILE *stream, const struct picture_image *images, int count)
{
	const unsigned char *first = images[0].bytes;
	size_t pixel_bytes, row_bytes, used = 0, size;
	uint32_t height = 0;
	unsigned char *rows;
	int error = 0;

	for (int i = 0; i < count; i++) {
		if (!has_format(&images[i], first))
			return -ENOTSUP;
		height += read_number(images[i].bytes + PNG_HEIGHT);
	}
	if (height == 0)
		return -EBADMSG;
	pixel_bytes = first[PNG_COLOUR] == COLOUR_RGB ? 3 : 4;
	row_bytes = 1 + pixel_bytes * read_number(first + PNG_WIDTH);
	if ((rows = calloc(height, row_bytes)) == NULL)
		return -ENOMEM;
	for (int i = 0; error == 0 && i < count; i++) {
		size = row_bytes * read_number(images[i].bytes + PNG_HEIGHT);
		if (size > 0 && inflate_rows(&images[i], rows + used, size))
			detach_row(rows + used, row_bytes, pixel_bytes);
		else
			error = -EBADMSG;
		used += size;
	}
	if (error == 0)
		error = write_png(stream, first, height, rows, used);
	free(rows);
	return error;
}

/* Copy what the root element contains, and make its identifiers unique. */
static int
copy_elements(FILE *stream, const struct picture_image *image, int number)
{
	static const char *const openers[] = { " id=\"", "href=\"#", "url(#" };
	char *text = strndup((const char *)image->bytes, image->length);
	const char *at, *end;

	if (text == NULL)
		return -ENOMEM;
	if ((at = strstr(text, "<svg")) == NULL ||
	    (at = strchr(at, '>')) == NULL ||
	    (end = strstr(at, "</svg>")) == NULL) {
		free(text);
		return -EBADMSG;
	}
	while (++at < end) {
		for (size_t i = 0; i < ARRAY_SIZE(openers); i++)
			if (str_has_prefix(at, openers[i])) {
				fprintf(stream, "%sp%d-", openers[i], number);
				at += strlen(openers[i]);
			}
		fputc(*at, stream);
	}
	free(text);
	return 0;
}

int
picture_stack_svg(FILE *stream, const struct picture_image *images, int count)
{
	unsigned long width = images[0].width, height = 0, y = 0;
	int error = 0;

	for (int i = 0; i < count; i++)
		height += images[i].height;
	fprintf(stream, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
	    "<svg xmlns=\"http://www.w3.org/2000/svg\" "
	    "xmlns:xlink=\"http://www.w3.org/1999/xlink\" width=\"%lupt\" "
	    "height=\"%lupt\" viewBox=\"0 0 %lu %lu\">\n", width, height, width,
	    height);
	for (int i = 0; error == 0 && i < count; i++) {
		fprintf(stream, "<svg y=\"%lu\" width=\"%lu\" height=\"%lu\">",
		    y, width, images[i].height);
		error = copy_elements(stream, &images[i], i);
		fputs("</svg>\n", stream);
		y += images[i].height;
	}
	fputs("</svg>\n", stream);
	return error;
}
