/* Allocation and retirement of segment blocks. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "shm/access.h"
#include "shm/mutant.h"
#include "shm/pool.h"

/*
 * Reserve an eighth of the pool.  That is plenty for dense tables, where one
 * directory serves 64 leaves.  It also suits a series of small transactions,
 * each using one leaf and three small blocks, because both classes then fill
 * at a similar rate.  A tiny pool needs at least two copies of the root and of
 * each table's top block and directory.
 */
uint32_t
pool_small_units(uint32_t pool_units, uint32_t tables)
{
	uint32_t min = 2 * (segment_root_count(tables) + 2 * tables);

	return (uint32_t)segment_whole(MAX(pool_units / 8, min),
	    SEGMENT_LEAF_UNITS);
}

static int
class_init(struct pool_class *class, uint32_t first, uint32_t end,
    uint32_t units)
{
	class->units = units;
	class->capacity = (end - first) / units;
	class->fresh = first;
	class->fresh_end = first + class->capacity * units;
	class->head = 0;
	class->count = 0;
	class->retired = calloc(class->capacity, sizeof(*class->retired));
	return class->retired == NULL ? -ENOMEM : 0;
}

int
pool_init(struct pool *pool, void *units, uint32_t pool_units,
    uint32_t small_units, uint64_t *horizon_word, uint64_t hold_ns)
{
	int error;

	memset(pool, 0, sizeof(*pool));
	if (pool_units > SEGMENT_UNITS_MAX ||
	    small_units + 2 * SEGMENT_LEAF_UNITS > pool_units)
		return -ENOSPC;
	pool->units = units;
	pool->horizon_word = horizon_word;
	pool->hold_ns = hold_ns;
	error = class_init(&pool->small, 0, small_units, 1);
	if (error == 0)
		error = class_init(&pool->leaves, small_units, pool_units,
		    SEGMENT_LEAF_UNITS);
	if (error != 0)
		pool_free(pool);
	return error;
}

void
pool_free(struct pool *pool)
{
	free(pool->small.retired);
	free(pool->leaves.retired);
	pool->small.retired = NULL;
	pool->leaves.retired = NULL;
}

static void
class_pop(struct pool_class *class, struct pool_block *block)
{
	*block = class->retired[class->head];
	class->head = class->head + 1 == class->capacity ? 0 : class->head + 1;
	class->count--;
}

/*
 * Step 1 of the write protocol: raise the horizon before reusing a block.
 *
 * A reader of any version up to last_version must be able to detect the reuse.
 * The fence orders the horizon before every later store to the block, so a
 * reader that sees any of the new bytes also sees the new horizon.
 *
 * Blocks are retired only after the new root is stored, so last_version is
 * always older than the current version.  The horizon therefore never passes
 * the published version, which stays readable wherever the writer crashes.
 */
static void
raise_horizon(struct pool *pool, uint64_t last_version)
{
	if (last_version + 1 <= pool->horizon)
		return;
	pool->horizon = last_version + 1;
	MUTANT_RAISE_HORIZON(pool);
	segment_fence_release();
}

/*
 * Prefer a retired block that is older than the hold time: it is probably
 * still in the CPU cache, and readers should have finished with it.  Next, use
 * a block that was never used.  Reuse a recently retired block only as a last
 * resort.  That invalidates a slow reader's snapshot, which is better than
 * failing the transaction.
 */
int
pool_alloc(struct pool *pool, struct pool_class *from, uint64_t now_ns,
    struct pool_block *block)
{
	if (from->fresh != from->fresh_end && (from->count == 0 ||
	    now_ns - from->retired[from->head].retired_ns < pool->hold_ns)) {
		block->unit = from->fresh;
		block->last_version = 0;
		block->retired_ns = 0;
		from->fresh += from->units;
		return 0;
	}
	if (from->count == 0)
		return -ENOSPC;
	class_pop(from, block);
	raise_horizon(pool, block->last_version);
	return 0;
}

void
pool_unalloc(struct pool_class *from, const struct pool_block *block)
{
	/* A block that was never published can return to the fresh range. */
	if (block->last_version == 0 &&
	    block->unit + from->units == from->fresh) {
		from->fresh = block->unit;
		return;
	}
	assert(from->count < from->capacity);
	from->head = from->head == 0 ? from->capacity - 1 : from->head - 1;
	from->retired[from->head] = *block;
	from->count++;
}

void
pool_retire(struct pool_class *to, uint32_t unit, uint64_t last_version,
    uint64_t now_ns)
{
	struct pool_block *block;
	uint32_t tail;

	assert(to->count < to->capacity);
	tail = to->head + to->count;
	if (tail >= to->capacity)
		tail -= to->capacity;
	block = &to->retired[tail];
	block->unit = unit;
	block->last_version = last_version;
	block->retired_ns = now_ns;
	to->count++;
}
