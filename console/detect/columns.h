/*
 * Classify the columns of a table.  Some tables hold several series, such as
 * one row for each GPU; their label columns say which series a row belongs to.
 */
#ifndef DROVER_CONSOLE_DETECT_COLUMNS_H
#define DROVER_CONSOLE_DETECT_COLUMNS_H

#include "layout.h"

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
