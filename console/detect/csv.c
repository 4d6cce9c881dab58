#include "layout.h"

#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/vec.h"

#define MARK		"\xef\xbb\xbf"
#define CHUNK_BYTES	65536

static bool
is_utf16(const char *bytes, size_t length)
{
	return length >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 ||
	    memcmp(bytes, "\xfe\xff", 2) == 0);
}

/* Remove byte order marks.  Concatenated files have one for each part. */
static void
remove_marks(char *text)
{
	char *to = text;

	while (*text != '\0')
		if (*text == MARK[0] && str_has_prefix(text, MARK))
			text += strlen(MARK);
		else
			*to++ = *text++;
	*to = '\0';
}

/* Convert UTF-16 to a newly allocated UTF-8 string. Always frees the input. */
static char *
convert_utf16(char *bytes, size_t length)
{
	iconv_t converter = iconv_open("UTF-8", "UTF-16");
	size_t capacity = 2 * length;
	char *text = NULL, *from = bytes, *to;

	if ((intptr_t)converter != -1) {
		to = text = calloc(1, capacity + 1);
		if (text != NULL && (iconv(converter, &from, &length, &to,
		    &capacity) == SIZE_MAX || text + strlen(text) != to)) {
			free(text);
			text = NULL;
			errno = EILSEQ;
		}
		iconv_close(converter);
	}
	if (text != NULL)
		remove_marks(text);
	free(bytes);
	return text;
}

char *
csv_read(FILE *stream)
{
	size_t length = 0, size = 0, got;
	char *text = NULL;

	do {
		if (vec_reserve(&text, &size, length + CHUNK_BYTES + 1) != 0)
			goto failed;
		got = fread(text + length, 1, CHUNK_BYTES, stream);
		if (ferror(stream))
			goto failed;
		if (memchr(text + length, '\0', got) != NULL &&
		    !is_utf16(text, length + got)) {
			errno = EILSEQ;
			goto failed;
		}
		length += got;
	} while (got == CHUNK_BYTES);
	if (is_utf16(text, length))
		return convert_utf16(text, length);
	text[length] = '\0';
	remove_marks(text);
	return text;
failed:
	free(text);
	return NULL;
}

/*
 * Return the length in bytes of a leading space, tab or no-break space, or 0.
 */
static size_t
blank_length(const char *at, char separator)
{
	if (at[0] == '\xc2' && at[1] == '\xa0')
		return 2;
	return (*at == ' ' || *at == '\t') && *at != separator;
}

/*
 * Read one cell, up to the separator or the end of the line. Returns false if a
 * quote is not closed.
 */
static bool
read_cell(struct csv_place *place, char *cell)
{
	const char *at = place->at;
	size_t length = 0, kept = 0, skip;
	bool quoted = false;

	for (; *at != '\0'; at++) {
		if (!quoted && (*at == place->separator || *at == '\n' ||
		    *at == '\r'))
			break;
		place->lines += *at == '\n';
		if (*at == '"' && (quoted || length == 0)) {
			if (!quoted || at[1] != '"') {
				quoted = !quoted;
				continue;
			}
			at++;
		}
		if ((skip = blank_length(at, place->separator)) > 0) {
			at += skip - 1;
			if (length > 0 && length < CSV_CELL_BYTES - 1)
				cell[length++] = ' ';
		} else if (length < CSV_CELL_BYTES - 1) {
			cell[length++] = *at;
			kept = length;
		}
	}
	cell[kept] = '\0';
	place->at = at;
	return !quoted;
}

static void
read_record(struct csv_place *place, struct csv_record *record)
{
	record->line = place->lines + 1;
	record->count = record->filled = 0;
	for (size_t column = 0;; column += column < CSV_CELLS_MAX) {
		record->unclosed = !read_cell(place, record->cells[column]);
		record->total = column + 1;
		if (record->cells[column][0] != '\0') {
			record->count = column + 1;
			record->filled++;
		}
		if (*place->at != place->separator)
			break;
		place->at++;
	}
	place->at += *place->at == '\r';
	place->at += *place->at == '\n';
	place->lines++;
}

bool
csv_next(struct csv_place *place, struct csv_record *record)
{
	while (*place->at != '\0') {
		read_record(place, record);
		if (record->filled > 0)
			return true;
	}
	return false;
}

const char *
csv_cell(const struct csv_record *record, size_t column)
{
	return column < record->count ? record->cells[column] : "";
}
