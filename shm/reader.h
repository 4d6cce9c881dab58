/*
 * The reader's handle.  All values used to compute addresses are copied here
 * and validated at attach time, so later changes to the header have no effect.
 */
#ifndef DROVER_SHM_READER_H
#define DROVER_SHM_READER_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include <drover/segment.h>

#include "shm/layout.h"

/* The validated geometry of a table. */
struct reader_table {
	uint32_t	row_bytes;
	uint32_t	rows_max;
	uint32_t	rows_per_leaf;
	uint32_t	first_column;
	uint32_t	columns;
};

struct reader_dictionary {
	uint32_t	first_word;
	uint32_t	words;
};

struct drover_segment {
	const unsigned char		*bytes;
	const struct segment_header	*header;
	const unsigned char		*pool;
	uint32_t			 pool_units;
	uint32_t			 small_units;
	uint32_t			 leaf_units;	/* a power of two */
	const struct segment_event_slot	*ring;
	uint32_t			 ring_slots;
	const void			*schema;
	size_t				 schema_bytes;
	const struct segment_schema_table *schema_tables[SEGMENT_TABLES_MAX];
	const struct segment_schema_column *schema_columns;
	uint32_t			 table_count;
	uint32_t			 dictionary_count;
	int				 descriptor;	/* -1 for an image */
	char				*path;		/* may be NULL */
	size_t				 size;
	uint64_t			 instance;
	struct reader_dictionary	*dictionaries;
	struct segment_schema_word	*words;
	struct reader_table		 tables[SEGMENT_TABLES_MAX];
};

/* Copy a text field, which the segment may not have terminated. */
static inline void
copy_text(char *to, const char *from, size_t bytes)
{
	memcpy(to, from, bytes);
	to[bytes - 1] = '\0';
}

/* Resolve a reference to a one-unit block.  Returns NULL if it is invalid. */
static inline const void *
reader_small(const struct drover_segment *segment, uint64_t reference)
{
	uint32_t unit = segment_reference_unit(reference);

	if (reference == 0 || unit >= segment->small_units)
		return NULL;
	return segment->pool + (size_t)unit * SEGMENT_UNIT_BYTES;
}

/* Resolve a reference to a leaf.  Returns NULL if it is invalid. */
static inline const unsigned char *
reader_leaf(const struct drover_segment *segment, uint64_t reference)
{
	uint32_t unit = segment_reference_unit(reference);

	if (reference == 0 || unit < segment->small_units ||
	    unit > segment->pool_units - segment->leaf_units ||
	    (unit & (segment->leaf_units - 1)) != 0)
		return NULL;
	return segment->pool + (size_t)unit * SEGMENT_UNIT_BYTES;
}

/* Return the reference to a table's top block, or 0 if it has none. */
uint64_t reader_top(const struct drover_snapshot *snapshot, uint32_t table);
/* Return the number of slots in use in a table, capped at its rows_max. */
uint32_t reader_used(const struct drover_snapshot *snapshot, uint32_t table);

/* Spin briefly and count the attempt.  Returns false after the last one. */
bool	reader_retry(unsigned int *attempt);

#endif
