/* How a table is laid out, found by looking at it. */
#ifndef DROVER_CONSOLE_DETECT_LAYOUT_H
#define DROVER_CONSOLE_DETECT_LAYOUT_H

#include "csv.h"
#include "options.h"

struct table_layout {
	struct csv_place	rows;		/* where they begin */
	struct csv_record	header;		/* count 0: there is none */
	size_t			columns;
	size_t			time;		/* its column */
	bool			dated;		/* else in UNIX time */
	bool			serial;		/* or in a sheet's days */
	bool			split;		/* time of day in the next */
	enum date_order		order;
	char			mark;		/* decimal */
};

/*
 * False after a complaint about the file of that name.  record is room to
 * work in.
 */
bool	layout_find(struct table_layout *layout, const char *name,
	    const char *text, const struct detect_options *options,
	    struct csv_record *record);
/* The time of a row; returns as cell_date() does. */
int	layout_time(const struct table_layout *layout,
	    const struct csv_record *record, int64_t *time_ms);

#endif
