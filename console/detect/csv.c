#include "layout.h"

#include "lib/str.h"

/*
 * Return the length in bytes of a leading blank, or 0.  Concatenated files have
 * a byte order mark, which is a blank without width, before each part.
 */
static size_t
blank_length(const char *at, char separator)
{
	if (*at == '\xef' && str_has_prefix(at, "\xef\xbb\xbf"))
		return 3;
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
