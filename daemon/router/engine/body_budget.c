#include "router/engine/body_budget.h"

#include <errno.h>
#include <math.h>

#include "lib/util.h"

/*
 * Translating and sending a body makes copies, which are not counted.  Most of
 * a machine's memory belongs to the models, whereas a control group's limit is
 * usually meant for droverd alone.
 */
#define MACHINE_DIVISOR		8
#define GROUP_DIVISOR		4
#define BUDGET_BYTES_MAX	0x1p33
#define SHARES			16
/* The input of waiting requests may use this multiple of a pool's limit. */
#define UNREAD_FACTOR		2
/* A smaller burst is not worth a pass over the heap. */
#define BURST_BYTES_MIN		((size_t)8 << 20)

static const struct {
	size_t		body_max;
	unsigned int	share;
} pool_kinds[BODY_POOLS] = {
#define POOL(NAME, body_max, share)	{ body_max, share },
#include "router/engine/body_pools.def"
#undef POOL
};

size_t
body_budget_derive(double machine_bytes, double group_bytes)
{
	/* fmin() ignores an argument that is NaN. */
	return (size_t)fmin(fmin(machine_bytes / MACHINE_DIVISOR,
	    group_bytes / GROUP_DIVISOR),
	    fmin(BUDGET_BYTES_MAX, (double)(SIZE_MAX / 4)));
}

enum body_pool_id
body_pool_find(enum body_pool_id first, size_t bytes)
{
	while (bytes > pool_kinds[first].body_max)
		first++;
	return first;
}

size_t
body_pool_body_max(enum body_pool_id pool)
{
	return pool_kinds[pool].body_max;
}

void
body_budget_init(struct body_budget *budget)
{
	size_t i;

	uv_mutex_init(&budget->mutex);
	for (i = 0; i < BODY_POOLS; i++)
		TAILQ_INIT(&budget->pools[i].waiting);
}

static bool
has_space(const struct body_pool *pool, size_t bytes)
{
	return pool->held_bytes == 0 ||
	    pool->held_bytes + bytes <= pool->limit_bytes;
}

static void
move_claim(struct body_budget *budget, struct body_claim *claim,
    enum body_pool_id pool, size_t bytes)
{
	budget->pools[claim->pool].held_bytes -= claim->bytes;
	budget->pools[pool].held_bytes += bytes;
	budget->held_bytes = budget->held_bytes - claim->bytes + bytes;
	budget->peak_bytes = MAX(budget->peak_bytes, budget->held_bytes);
	claim->pool = pool;
	claim->bytes = bytes;
}

static void
leave_queue(struct body_budget *budget, struct body_claim *claim)
{
	struct body_pool *pool = &budget->pools[claim->wanted_pool];

	TAILQ_REMOVE(&pool->waiting, claim, link);
	pool->unread_bytes -= claim->unread_bytes;
}

/* Serve the later pools first, because a grant frees an earlier pool. */
static void
grant_waiting(struct body_budget *budget)
{
	struct body_pool *pool = budget->pools + BODY_POOLS;
	struct body_claim *claim;

	while (pool > budget->pools) {
		pool--;
		while ((claim = TAILQ_FIRST(&pool->waiting)) != NULL &&
		    has_space(pool, claim->wanted_bytes)) {
			leave_queue(budget, claim);
			move_claim(budget, claim, claim->wanted_pool,
			    claim->wanted_bytes);
			claim->granted = true;
			TAILQ_INSERT_TAIL(&claim->inbox->claims, claim, link);
			(void)uv_async_send(&claim->inbox->wake);
		}
	}
}

void
body_budget_resize(struct body_budget *budget, size_t bytes)
{
	size_t i;

	uv_mutex_lock(&budget->mutex);
	for (i = 0; i < BODY_POOLS; i++)
		budget->pools[i].limit_bytes =
		    bytes / SHARES * pool_kinds[i].share;
	grant_waiting(budget);
	uv_mutex_unlock(&budget->mutex);
}

bool
body_budget_has_ebbed(struct body_budget *budget)
{
	bool ebbed;

	uv_mutex_lock(&budget->mutex);
	ebbed = budget->peak_bytes >= BURST_BYTES_MIN &&
	    budget->held_bytes <= budget->peak_bytes / 4;
	if (ebbed)
		budget->peak_bytes = budget->held_bytes;
	uv_mutex_unlock(&budget->mutex);
	return ebbed;
}

void
body_inbox_init(struct body_inbox *inbox, uv_loop_t *loop, uv_async_cb granted,
    void *context)
{
	uv_async_init(loop, &inbox->wake, granted);
	inbox->wake.data = context;
	TAILQ_INIT(&inbox->claims);
}

static void
end_wait(struct body_budget *budget, struct body_claim *claim)
{
	if (claim->inbox == NULL)
		return;
	if (claim->granted)
		TAILQ_REMOVE(&claim->inbox->claims, claim, link);
	else
		leave_queue(budget, claim);
	claim->inbox = NULL;
	claim->granted = false;
}

struct body_claim *
body_inbox_next(struct body_budget *budget, struct body_inbox *inbox)
{
	struct body_claim *claim;

	uv_mutex_lock(&budget->mutex);
	claim = TAILQ_FIRST(&inbox->claims);
	if (claim != NULL)
		end_wait(budget, claim);
	uv_mutex_unlock(&budget->mutex);
	return claim;
}

static int
start_wait(struct body_pool *pool, struct body_claim *claim,
    const struct body_demand *demand)
{
	if (claim->bytes == 0 && pool->unread_bytes + demand->unread_bytes >
	    UNREAD_FACTOR * pool->limit_bytes)
		return -ENOBUFS;
	claim->wanted_pool = demand->pool;
	claim->wanted_bytes = demand->bytes;
	claim->unread_bytes = demand->unread_bytes;
	claim->inbox = demand->inbox;
	pool->unread_bytes += demand->unread_bytes;
	TAILQ_INSERT_TAIL(&pool->waiting, claim, link);
	return -EAGAIN;
}

int
body_claim_reserve(struct body_budget *budget, struct body_claim *claim,
    const struct body_demand *demand)
{
	struct body_pool *pool = &budget->pools[demand->pool];
	int error = 0;
	bool grows;

	uv_mutex_lock(&budget->mutex);
	if (TAILQ_EMPTY(&pool->waiting) && has_space(pool, demand->bytes)) {
		grows = claim->bytes > 0;
		move_claim(budget, claim, demand->pool, demand->bytes);
		if (grows)
			grant_waiting(budget);
	} else {
		error = start_wait(pool, claim, demand);
	}
	uv_mutex_unlock(&budget->mutex);
	return error;
}

void
body_claim_set(struct body_budget *budget, struct body_claim *claim,
    enum body_pool_id pool, size_t bytes)
{
	bool others_wait;

	uv_mutex_lock(&budget->mutex);
	others_wait = claim->inbox != NULL ||
	    !TAILQ_EMPTY(&budget->pools[claim->pool].waiting);
	end_wait(budget, claim);
	move_claim(budget, claim, pool, bytes);
	if (others_wait)
		grant_waiting(budget);
	uv_mutex_unlock(&budget->mutex);
}

void
body_claim_release(struct body_budget *budget, struct body_claim *claim)
{
	/* Another thread changes the size only while the claim waits. */
	if (claim->inbox != NULL || claim->bytes > 0)
		body_claim_set(budget, claim, POOL_SMALL, 0);
}

bool
body_claim_is_crowded(struct body_budget *budget,
    const struct body_claim *claim)
{
	const struct body_pool *pool = &budget->pools[claim->pool];
	bool crowded;

	uv_mutex_lock(&budget->mutex);
	crowded = pool->held_bytes > pool->limit_bytes / 2;
	uv_mutex_unlock(&budget->mutex);
	return crowded;
}
