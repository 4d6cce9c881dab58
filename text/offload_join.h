/*
 * Appends the columns of a segment's offload table to its model rows.  A
 * joined row is a model row followed by an offload row, and is read with the
 * usual functions of libdrover.
 */
#ifndef DROVER_TEXT_OFFLOAD_JOIN_H
#define DROVER_TEXT_OFFLOAD_JOIN_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/segment.h>

#include "lib/map.h"

#define OFFLOAD_JOIN_KEYS	3
#define OFFLOAD_JOIN_COLUMNS	6

struct offload_join {
	const struct drover_segment *segment;
	struct drover_table	models, offloads;
	struct drover_column	model_keys[OFFLOAD_JOIN_KEYS];
	struct drover_column	offload_keys[OFFLOAD_JOIN_KEYS];
	struct drover_column	state, memory, memory_gpu;
	/* The appended columns, with their offsets in a joined row. */
	struct drover_column	columns[OFFLOAD_JOIN_COLUMNS];
	size_t			column_count;	/* fewer in older segments */
	size_t			row_bytes;	/* of a joined row */
	struct map		rows;
};

/* Prepare a join.  Returns false if the segment lacks a table or a column. */
bool	offload_join_init(struct offload_join *join,
	    const struct drover_segment *segment);
/* Add an offload row, which must remain valid.  Returns 0 or -ENOMEM. */
int	offload_join_add(struct offload_join *join, const void *row);
/* Write the joined form of a model row to "joined", which has row_bytes. */
void	offload_join_fill(const struct offload_join *join, const void *row,
	    void *joined);
void	offload_join_free(struct offload_join *join);

#endif
