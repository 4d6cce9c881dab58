/*
 * Select the tables, columns and row order to print. The options -t, -c and -s
 * are resolved against the schema of the segment; the default columns come from
 * shown.def.
 */
#ifndef DROVER_STAT_SELECTION_H
#define DROVER_STAT_SELECTION_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/segment.h>

#include "options.h"

#define SELECTION_TABLES_MAX	64

struct selection_table {
	struct drover_table	 table;
	struct drover_column	*columns;
	/* maximum width printed so far */
	int			*widths;
	uint32_t		 count;
	bool			 chosen;	/* columns were named with -c */
	bool			 sorted;
	bool			 reversed;
	struct drover_column	 sort;
	/* columns "id" and "n", if any */
	struct drover_column	 numbers[2];
	uint32_t		 number_count;
};

struct stat_selection {
	struct selection_table	 tables[SELECTION_TABLES_MAX];
	uint32_t		 count;
};

/*
 * Build the selection from the options. Without -t and -c, the default tables
 * depend on the output format; -f with table output shows only the node table.
 * Returns 0, or prints an error and returns an exit status.
 */
int	selection_make(struct stat_selection *selection,
	    const struct drover_segment *segment,
	    const struct stat_options *options);
void	selection_free(struct stat_selection *selection);

/*
 * Return the used rows of a table and store their number in *count. Rows are
 * sorted as requested and then by ID, because the segment reuses slots. The
 * caller frees the array. Returns NULL if the table has no slots or memory runs
 * out.
 */
const void **selection_rows(const struct selection_table *table,
	    const struct drover_snapshot *snapshot, uint32_t *count);

#endif
