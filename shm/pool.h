/*
 * The writer's block allocator.  It tracks which blocks are free and when they
 * were retired, and raises the horizon before a block is reused.
 *
 * All allocator state is in the writer's private memory, so a process that
 * corrupts the mapping cannot influence the writer.
 */
#ifndef DROVER_SHM_POOL_H
#define DROVER_SHM_POOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shm/layout.h"

/* A block that is no longer part of the current version. */
struct pool_block {
	uint64_t	last_version;	/* last version that used the block */
	uint64_t	retired_ns;
	uint32_t	unit;
};

/* The blocks of one size.  Retired blocks form a ring, oldest first. */
struct pool_class {
	struct pool_block	*retired;
	uint32_t		 capacity;	/* capacity of the ring */
	uint32_t		 head;		/* index of the oldest entry */
	uint32_t		 count;
	uint32_t		 fresh; /* first unit that was never used */
	uint32_t		 fresh_end;
	uint32_t		 units;		/* units per block */
};

struct pool {
	unsigned char		*units;
	uint64_t		*horizon_word;	/* points into the segment */
	uint64_t		 horizon; /* private copy of *horizon_word */
	uint64_t		 hold_ns;
	struct pool_class	 small;
	struct pool_class	 leaves;
};

/* Return how many of the pool's units to reserve for one-unit blocks. */
uint32_t pool_small_units(uint32_t pool_units, uint32_t tables);

int	pool_init(struct pool *pool, void *units, uint32_t pool_units,
	    uint32_t small_units, uint64_t *horizon_word, uint64_t hold_ns);
void	pool_free(struct pool *pool);

/*
 * Allocate a block.  If it is not published after all, pass *block to
 * pool_unalloc().  Returns 0, or -ENOSPC if no block is free.
 */
int	pool_alloc(struct pool *pool, struct pool_class *from, uint64_t now_ns,
	    struct pool_block *block);
/* Undo the most recent pool_alloc() that has not been undone yet. */
void	pool_unalloc(struct pool_class *from, const struct pool_block *block);
/* Retire a block.  last_version is the last version that refers to it. */
void	pool_retire(struct pool_class *to, uint32_t unit,
	    uint64_t last_version, uint64_t now_ns);

static inline void *
pool_address(const struct pool *pool, uint32_t unit)
{
	return pool->units + (size_t)unit * SEGMENT_UNIT_BYTES;
}

#endif
