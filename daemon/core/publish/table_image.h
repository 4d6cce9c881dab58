/*
 * The desired contents of one segment table.  Rows are identified by key, and
 * each keeps its slot for its lifetime.  Between table_image_begin() and
 * table_image_end(), the caller sets every row that should exist, and all
 * other rows are removed.  At other times, single rows may be set or removed.
 * The image outlives the segment, so it can be written in full to a larger
 * one.
 */
#ifndef DROVER_CORE_TABLE_IMAGE_H
#define DROVER_CORE_TABLE_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shm/writer.h"

#define TABLE_IMAGE_KEY_BYTES	232

/* The key is last, so that short keys share a cache line with the rest. */
struct table_image_row {
	unsigned char	*row; /* row_bytes of data; NULL if the slot is free */
	uint32_t	 filled;	/* number of times the slot was used */
	uint32_t	 next;		/* hash chain: slot + 1, or 0 at the
					   end */
	bool		 named;
	char		 key[TABLE_IMAGE_KEY_BYTES];
};

struct table_image {
	struct table_image_row	*rows;	/* indexed by slot */
	size_t			 slots;
	/* Hash buckets, one per slot; each holds slot + 1, or 0. */
	uint32_t		*buckets;
	size_t			 next;	/* expected slot of the next key */
	size_t			 taken;	/* all lower slots are in use */
	uint64_t		 looked; /* total slot visits, a measure of
					    cost */
	size_t			 row_bytes;
	uint32_t		 table;
	uint32_t		 rows_max; /* capacity of one segment table */
	uint32_t		 slots_max; /* capacity including overflow
					       tables */
	/* Number of rows omitted, less those that will fit next time. */
	uint32_t		 left_out;
	/* Half-open range of slots that were set or freed; both 0 if none. */
	size_t			 touched_from, touched_to;
};

/* Return the first row at or after *slot and advance, or NULL at the end. */
static inline void *
table_image_next(const struct table_image *image, size_t *slot)
{
	void *row = NULL;

	while (row == NULL && *slot < image->slots)
		row = image->rows[(*slot)++].row;
	return row;
}

/* Run the following statement with "row" pointing to each row in turn. */
#define TABLE_IMAGE_EACH(row, image)					\
	for (size_t row##_slot = 0;					\
	    ((row) = table_image_next(image, &row##_slot)) != NULL;)

void	table_image_init(struct table_image *image, uint32_t table,
	    const struct segment_table *schema);
void	table_image_free(struct table_image *image);

void	table_image_begin(struct table_image *image);
/*
 * Insert or update a row.  The row is copied, and its header must be zero.  A
 * new row that does not fit is counted in left_out and is not an error.
 * Returns 0 or -ENOMEM.
 */
int	table_image_name(struct table_image *image, const char *key,
	    const void *row);
/* Remove the row with this key, if there is one. */
void	table_image_forget(struct table_image *image, const char *key);
/* Return the row with this key, or NULL if there is none. */
const void *table_image_row(struct table_image *image, const char *key);
/*
 * Remove the rows that were not set since table_image_begin().  If gone is not
 * NULL, it is called with the last contents of each.
 */
void	table_image_end(struct table_image *image,
	    void (*gone)(void *context, const void *row), void *context);

/*
 * Write the slots below index "max" to the segment; the writer skips
 * unchanged rows.  Returns the result of segment_put(), or -ENOSPC if the rows
 * need the wide schema and the segment does not have it.  Unless "all" is set,
 * only the slots that changed since table_image_written() are written.
 */
int	table_image_write(const struct table_image *image,
	    struct segment_writer *writer, uint32_t max, bool all);
void	table_image_written(struct table_image *image);
/* Return the number of slots up to and including the last one in use. */
uint32_t table_image_used(const struct table_image *image);
/* Return the number of rows. */
uint32_t table_image_count(const struct table_image *image);

#endif
