/* A CSV parser with a configurable separator. */
#ifndef DROVER_CONSOLE_DETECT_CSV_H
#define DROVER_CONSOLE_DETECT_CSV_H

#include <stdbool.h>
#include <stdio.h>

#define CSV_CELLS_MAX	2048
/* Longer cells are truncated. */
#define CSV_CELL_BYTES	240

/* A position in the text. Copy it to return to that position later. */
struct csv_place {
	const char	*at;
	size_t		 lines;		/* number of lines consumed */
	char		 separator;
};

struct csv_record {
	size_t	line;
	size_t	count;		/* cells up to the last non-empty one */
	size_t	filled;		/* number of non-empty cells */
	bool	unclosed;	/* the text ended inside quotes */
	char	cells[CSV_CELLS_MAX + 1][CSV_CELL_BYTES];
};

/*
 * Read a whole stream into a string, which the caller frees. A byte order mark
 * is removed, and UTF-16 is converted to UTF-8. On failure, returns NULL and
 * sets errno; EILSEQ means that the input is not text.
 */
char	*csv_read(FILE *stream);

/*
 * Read the next non-empty record, stripping quotes and surrounding blanks from
 * its cells. Lines may end in LF, CRLF or CR. If the record has too many cells,
 * count is CSV_CELLS_MAX + 1. Returns false at the end of the text.
 */
bool	csv_next(struct csv_place *place, struct csv_record *record);
/* Return the text of a cell, or "" if the column is out of range. */
const char *csv_cell(const struct csv_record *record, size_t column);

#endif
