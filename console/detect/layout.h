/* The parts of drover-detect that recognize a table and parse its cells. */
#ifndef DROVER_CONSOLE_DETECT_LAYOUT_H
#define DROVER_CONSOLE_DETECT_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "options.h"

/*
 * cell.c: Parse numbers and times in the formats that people and spreadsheets
 * use.
 */

/*
 * Return the decimal mark of a number, '.' or ','. Returns 0 if there is none
 * or it is ambiguous, as in "12" and "1,234".
 */
char	cell_mark(const char *text);
/*
 * Parse a number, which may have thousands separators, an exponent or a unit.
 * mark is the decimal mark to assume if the text is ambiguous.  Returns the
 * size of the unit, such as 0.001 for "ms" and 1 for none, or 0 if the text is
 * not a number.  The value is stored as written.
 */
double	cell_number(const char *text, char mark, double *value);
/*
 * Return true for an IPv4 address.  One such as "192.168.178.101" is also a
 * valid number, so it is no evidence for the format or type of a column.
 */
bool	cell_is_address(const char *text);
/* Return true if the cell is empty or a placeholder such as "NaN" or "n/a". */
bool	cell_unknown(const char *text);

/*
 * Parse a date with an optional time of day and time zone (UTC by default).
 * Returns 0, -EINVAL if the text is not a date, or -EDOM if order is
 * DATES_UNKNOWN and the day and month are ambiguous.
 */
int	cell_date(const char *text, enum date_order order, int64_t *time_ms);
/* Parse a Unix time. Its magnitude determines the unit: s, ms, us or ns. */
bool	cell_epoch(const char *text, int64_t *time_ms);

/* csv.c: A CSV parser with a configurable separator. */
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
	size_t	total;		/* cells including empty ones at the end */
	size_t	filled;		/* number of non-empty cells */
	bool	unclosed;	/* the text ended inside quotes */
	char	cells[CSV_CELLS_MAX + 1][CSV_CELL_BYTES];
};

/*
 * Read the next non-empty record, stripping quotes and surrounding blanks from
 * its cells. Lines may end in LF, CRLF or CR. If the record has too many cells,
 * count is CSV_CELLS_MAX + 1. Returns false at the end of the text.
 */
bool	csv_next(struct csv_place *place, struct csv_record *record);
/* Return the text of a cell, or "" if the column is out of range. */
const char *csv_cell(const struct csv_record *record, size_t column);

/* Detect the layout of a CSV table from its contents. */
struct table_layout {
	struct csv_place	rows;		/* start of the data rows */
	/* count is 0 if there is no header */
	struct csv_record	header;
	size_t			columns;
	size_t			time;		/* index of the time column */
	/* times are dates, not numbers */
	bool			dated;
	/* times are spreadsheet day numbers */
	bool			serial;
	/* the next column has the time of day */
	bool			split;
	enum date_order		order;
	char			mark;		/* decimal mark */
};

/*
 * Detect the layout of text. name is the file name for error messages, and
 * record is scratch space. On failure, prints an error and returns false.
 */
bool	layout_find(struct table_layout *layout, const char *name,
	    const char *text, const struct detect_options *options,
	    struct csv_record *record);
/* Return true if the record has the header's title in its time column. */
bool	layout_is_header(const struct table_layout *layout,
	    const struct csv_record *record);
/* Parse the time of a row. The return values are those of cell_date(). */
int	layout_time(const struct table_layout *layout,
	    const struct csv_record *record, int64_t *time_ms);

/*
 * columns.c: Classify the columns of a table.  Some tables hold several series,
 * such as one row for each GPU; their label columns say which series a row
 * belongs to.
 */
struct table_column {
	double	unit;		/* of the first number; 0 if there is none */
	bool	label;
};

/* Read the table once and fill in columns.  record is scratch space. */
void	columns_classify(struct table_column columns[CSV_CELLS_MAX + 1],
	    const struct table_layout *layout, struct csv_record *record);
/* Return true for a comment, a header or a marker among the data rows. */
bool	columns_skip(const struct table_layout *layout,
	    const struct csv_record *record);

#endif
