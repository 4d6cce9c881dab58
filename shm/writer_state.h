/*
 * The writer's private state.  The writer keeps its own copy of all
 * references.  It writes the segment's blocks from that copy, and never
 * follows a reference that it has read from the segment.
 */
#ifndef DROVER_SHM_WRITER_STATE_H
#define DROVER_SHM_WRITER_STATE_H

#include <stdint.h>

#include "shm/file.h"
#include "shm/layout.h"
#include "shm/pool.h"
#include "shm/writer.h"

#define SLOT_FILLED	0x80000000u	/* flag ORed with a slot's generation */

struct writer_table {
	uint64_t	*leaves;	/* reference to each leaf */
	uint32_t	*slots;		/* generation and SLOT_FILLED */
	uint64_t	 directories[SEGMENT_FANOUT];
	uint64_t	 top;
	uint64_t	 dirty;		/* one bit per directory */
	uint32_t	 leaf_count;
	uint32_t	 row_bytes;
	uint32_t	 rows_max;
	uint32_t	 rows_per_leaf;
	uint32_t	 used;		/* including the open transaction */
	uint32_t	 used_before;	/* as last published */
};

/* A block written by the open transaction, and the reference it replaces. */
struct writer_change {
	uint64_t		*reference;
	uint64_t		 replaced;
	struct pool_block	 block;
	uint32_t		 table;
};

struct segment_writer {
	struct segment_file	 file;
	struct segment_header	*header;
	struct pool		 pool;
	uint64_t		 version;	/* last published version */
	uint64_t		 roots[SEGMENT_ROOTS_MAX];
	uint64_t		 now_ns; /* start time of the transaction */
	struct writer_table	*tables;
	uint32_t		 table_count;
	int			 error; /* first error in the transaction */
	struct writer_change	*leaf_changes;
	struct writer_change	*small_changes;
	uint32_t		*slots_before;	/* undo copy of changed slots */
	uint32_t		 leaf_change_count;
	uint32_t		 small_change_count;
	uint32_t		 slots_before_count;
	struct segment_event_slot *ring;
	uint64_t		 ring_head;
	uint32_t		 ring_slots;
};

/* Publish version 1, in which all tables are empty. */
int	segment_publish_first(struct segment_writer *writer);

#endif
