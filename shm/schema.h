/*
 * Serialization of the writer's static schema into the segment, where readers
 * look up tables and columns by name.
 */
#ifndef DROVER_SHM_SCHEMA_H
#define DROVER_SHM_SCHEMA_H

#include <stddef.h>
#include <stdint.h>

#include "shm/layout.h"
#include "shm/writer.h"

/* Return 0, or -EINVAL if the schema cannot be stored in a segment. */
int	segment_schema_check(const struct segment_schema *schema);
size_t	segment_schema_bytes(const struct segment_schema *schema);
/* Write the schema into segment_schema_bytes() bytes and return its hash. */
uint64_t segment_schema_store(const struct segment_schema *schema, void *bytes);
uint64_t segment_schema_hash(const void *bytes, size_t length);

/* The locations of the parts of a stored schema. */
struct segment_schema_map {
	struct segment_schema_head		 head;
	uint32_t				 table_count;
	const struct segment_schema_table	*tables[SEGMENT_TABLES_MAX];
	const struct segment_schema_column	*columns;
	const struct segment_schema_dictionary	*dictionaries;
	const struct segment_schema_word	*words;
};

/*
 * Locate the parts of an untrusted schema, without validating their contents.
 * Returns 0, or -EBADMSG if they do not fit in "length" bytes.
 */
int	segment_schema_locate(struct segment_schema_map *map, const void *bytes,
	    size_t length);

static inline uint32_t
segment_rows_per_leaf(uint32_t row_bytes)
{
	return SEGMENT_LEAF_BYTES / row_bytes;
}

static inline uint32_t
segment_leaves(uint32_t rows, uint32_t row_bytes)
{
	uint32_t per_leaf = segment_rows_per_leaf(row_bytes);

	return (rows + per_leaf - 1) / per_leaf;
}

#endif
