/*
 * The wanted contents of one table of the segment: rows by key, each in a
 * slot of its own for as long as it lives.  Between table_image_begin()
 * and table_image_end() the caller names every row there should be; rows
 * that were not named are removed.  At other times single rows may be named
 * and forgotten.  The image outlives the segment: it can be written again,
 * as a whole, into a larger one.
 */
#ifndef DROVER_CORE_TABLE_IMAGE_H
#define DROVER_CORE_TABLE_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shm/writer.h"

#define TABLE_IMAGE_KEY_BYTES	232

/* The key comes last: most of them end in the cache line of the others. */
struct table_image_row {
	unsigned char	*row;		/* row_bytes, NULL: slot is free */
	uint32_t	 filled;	/* times that the slot was taken */
	uint32_t	 next;		/* of its bucket: slot + 1, 0: none */
	bool		 named;
	char		 key[TABLE_IMAGE_KEY_BYTES];
};

struct table_image {
	struct table_image_row	*rows;	/* by slot */
	size_t			 slots;
	uint32_t		*buckets; /* as many as slots: slot + 1, or 0 */
	size_t			 next;	/* where the next key is expected */
	size_t			 taken;	/* no slot before it is free */
	uint64_t		 looked; /* at slots, ever: what rows cost */
	size_t			 row_bytes;
	uint32_t		 table;
	uint32_t		 rows_max; /* of a table of the segment */
	uint32_t		 slots_max; /* of all that it may fill */
	uint32_t		 left_out; /* have no room, also next time */
	/* Slots from, and before, which were named or freed; none: 0 and 0. */
	size_t			 touched_from, touched_to;
};

void	table_image_init(struct table_image *image, uint32_t table,
	    const struct segment_table *schema);
void	table_image_free(struct table_image *image);

void	table_image_begin(struct table_image *image);
/*
 * row is copied; its header must be zero.  *fresh, when not NULL, says
 * whether the key was not there before.  A new row that a full table has no
 * room for is counted in left_out, and no error.  -ENOMEM.
 */
int	table_image_name(struct table_image *image, const char *key,
	    const void *row, bool *fresh);
/* There need not be such a row. */
void	table_image_forget(struct table_image *image, const char *key);
/* The row kept under that key, NULL when there is none. */
const void *table_image_row(struct table_image *image, const char *key);
/*
 * Frees the slots that were not named, calling gone (may be NULL) with the
 * last contents of each.
 */
void	table_image_end(struct table_image *image,
	    void (*gone)(void *context, const void *row), void *context);

/*
 * Hand the image to the writer, which leaves alone what it has already;
 * returns what segment_put() returns.  -ENOSPC also where the segment is not
 * a wide one, and has to be.  Slots from most on are left alone.
 */
int	table_image_write(const struct table_image *image,
	    struct segment_writer *writer, uint32_t most);
/* The same for the slots that were touched since table_image_written(). */
int	table_image_write_touched(const struct table_image *image,
	    struct segment_writer *writer, uint32_t most);
void	table_image_written(struct table_image *image);
/* Slots up to and including the last filled one. */
uint32_t table_image_used(const struct table_image *image);
/* Rows in use. */
uint32_t table_image_count(const struct table_image *image);

#endif
