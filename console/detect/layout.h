/* Detect the layout of a CSV table from its contents. */
#ifndef DROVER_CONSOLE_DETECT_LAYOUT_H
#define DROVER_CONSOLE_DETECT_LAYOUT_H

#include "csv.h"
#include "options.h"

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

#endif
