/* The records of a text of comma-separated values, or separated otherwise. */
#ifndef DROVER_CONSOLE_DETECT_CSV_H
#define DROVER_CONSOLE_DETECT_CSV_H

#include <stdbool.h>
#include <stdio.h>

#define CSV_CELLS_MAX	2048
/* A longer cell is cut. */
#define CSV_CELL_BYTES	240

/* A place in a text; copy it to come back there. */
struct csv_place {
	const char	*at;
	size_t		 lines;		/* before it */
	char		 separator;
};

struct csv_record {
	size_t	line;
	size_t	count;		/* to the last cell that is not empty */
	size_t	filled;		/* cells that are not empty */
	bool	unclosed;	/* a quote runs to the end of the text */
	char	cells[CSV_CELLS_MAX + 1][CSV_CELL_BYTES];
};

/*
 * All of a stream as a string for free(3), without a byte order mark, and
 * in UTF-8 if that said UTF-16.  NULL with errno; EILSEQ if it is no text.
 */
char	*csv_read(FILE *stream);

/*
 * The next record that has anything in it, its cells without quotes and
 * blanks around them; false at the end.  Lines end in LF, CRLF or CR.  Of a
 * record that is too wide, count is CSV_CELLS_MAX + 1.
 */
bool	csv_next(struct csv_place *place, struct csv_record *record);
/* "" beyond the last. */
const char *csv_cell(const struct csv_record *record, size_t column);

#endif
