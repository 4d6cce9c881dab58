/*
 * Read one table from a segment of any version into an array of the structs
 * defined in rows.h.
 */
#ifndef DROVER_SHM_TABLE_ROWS_H
#define DROVER_SHM_TABLE_ROWS_H

#include <drover/segment.h>

/* Must be zeroed before first use. */
struct table_rows {
	struct drover_binding	 binding;
	unsigned char		*rows;	/* binding.row_bytes per row */
	size_t			 count;
	size_t			 capacity;
};

/*
 * Call drover_binding_make().  This is required for each new segment.  After
 * an error, such as -ENOENT for an older segment, the table reads as empty.
 */
int	table_rows_bind(struct table_rows *rows,
	    const struct drover_segment *segment,
	    enum drover_core_table table);
/*
 * Append the snapshot's rows, including those in continuation tables.  Row
 * headers are cleared, because they describe the slots.  The segment is
 * untrusted, so no more than "max" slots are read from each table.  Returns 0
 * or -ENOMEM.
 */
int	table_rows_add(struct table_rows *rows,
	    const struct drover_snapshot *snapshot, uint32_t max);
/* Append an uninitialized row and return it, or NULL if out of memory. */
void	*table_rows_append(struct table_rows *rows);
/* Return row i, or NULL if i is out of range. */
void	*table_rows_at(const struct table_rows *rows, size_t i);
/* Free the rows.  The struct can be reused afterwards. */
void	table_rows_free(struct table_rows *rows);

#endif
