/* librrd draws one plot in an image, so join the images of several panels. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <png.h>

#include "lib/str.h"
#include "lib/util.h"
#include "picture_parts.h"

/* Decode an image into rows of RGBA pixels, unless it has another width. */
static bool
decode_png(const struct picture_image *image, unsigned long width,
    unsigned char *rows)
{
	png_image png = { .version = PNG_IMAGE_VERSION };
	bool fits = png_image_begin_read_from_memory(&png, image->bytes,
	    image->length) && png.width == width && png.height == image->height;

	png.format = PNG_FORMAT_RGBA;
	fits = fits && png_image_finish_read(&png, NULL, rows, 0, NULL);
	png_image_free(&png);
	return fits;
}

int
picture_stack_png(FILE *stream, const struct picture_image *images, int count)
{
	png_image png = { .version = PNG_IMAGE_VERSION,
		.width = images[0].width, .format = PNG_FORMAT_RGBA };
	size_t row_bytes = (size_t)PNG_IMAGE_ROW_STRIDE(png), y = 0;
	unsigned char *rows;
	int error = 0;

	for (int i = 0; i < count; i++)
		png.height += images[i].height;
	if (png.height == 0 || row_bytes == 0)
		return -EBADMSG;
	if ((rows = calloc(png.height, row_bytes)) == NULL)
		return -ENOMEM;
	for (int i = 0; error == 0 && i < count; y += images[i++].height)
		if (!decode_png(&images[i], png.width, rows + y * row_bytes))
			error = -EBADMSG;
	if (error == 0 &&
	    !png_image_write_to_stdio(&png, stream, 0, rows, 0, NULL))
		error = -ENOMEM;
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
