/*
 * Print a table for a person at a terminal: within its width, with units, plain
 * titles and local times.  Scripts get table_print() instead.
 *
 * A column is omitted if it has no value.  A minor column whose rows all have
 * the same text moves to a line below the table.  If the table is still too
 * wide, minor columns are dropped and named below it.  No cell is ever cut: a
 * reason is wrapped, or gets its own lines.  See terminal_columns.def.
 */
#ifndef DROVER_ANSWER_TERMINAL_TABLE_H
#define DROVER_ANSWER_TERMINAL_TABLE_H

#include <stdio.h>
#include <time.h>

#include "text/table.h"

struct terminal {
	FILE	*stream;
	int	 width;
	time_t	 now;		/* times of this day have no date */
};

/* Return the width of a stream's terminal, or 80 if it is unknown. */
int	terminal_get_width(FILE *stream);
/*
 * Print a table of at most LIST_COLUMNS_MAX columns.  "name" is that of its
 * segment table, or "".  The table's layout is neither used nor changed.
 */
void	terminal_print_table(const struct terminal *terminal, const char *name,
	    const struct text_table *table);

#endif
