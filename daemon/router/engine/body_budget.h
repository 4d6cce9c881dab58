/*
 * Accounts for the memory of buffered request bodies, which all workers share.
 * A request reserves its body's size before reading it.  If the body's pool is
 * full, the request waits in order of arrival.  An empty pool admits a body of
 * any size, so no request waits forever.  All functions are thread-safe.
 */
#ifndef DROVER_ROUTER_ENGINE_BODY_BUDGET_H
#define DROVER_ROUTER_ENGINE_BODY_BUDGET_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#define BODY_SMALL_BYTES	((size_t)64 << 10)
#define BODY_MEDIUM_BYTES	((size_t)1 << 20)

enum body_pool_id {
#define POOL(NAME, body_max, share)	POOL_##NAME,
#include "router/engine/body_pools.def"
#undef POOL
	BODY_POOLS
};

/* A request's reservation.  Zero it before use. */
struct body_claim {
	/* The memory that is reserved. */
	size_t			 bytes;
	enum body_pool_id	 pool;
	/* The remaining fields are used only while the claim waits. */
	enum body_pool_id	 wanted_pool;
	size_t			 wanted_bytes;
	size_t			 unread_bytes;
	struct body_inbox	*inbox;		/* NULL unless it waits */
	bool			 granted;	/* it is in the inbox */
	TAILQ_ENTRY(body_claim)	 link;
};

TAILQ_HEAD(body_claims, body_claim);

/* The claims of one loop that have been granted after a wait. */
struct body_inbox {
	uv_async_t		 wake;
	struct body_claims	 claims;
};

struct body_pool {
	size_t			 limit_bytes, held_bytes;
	size_t			 unread_bytes;	/* of the waiting claims */
	struct body_claims	 waiting;
};

struct body_budget {
	uv_mutex_t		 mutex;
	struct body_pool	 pools[BODY_POOLS];
	size_t			 held_bytes, peak_bytes;
};

/* What a request asks for. */
struct body_demand {
	enum body_pool_id	 pool;
	size_t			 bytes;
	/* The input that its connection may buffer while the request waits. */
	size_t			 unread_bytes;
	struct body_inbox	*inbox;
};

/*
 * Return the budget for a machine and a control group with this much memory.
 * group_bytes is NaN if the group has no limit.
 */
size_t	body_budget_derive(double machine_bytes, double group_bytes);
/* Initialize a zeroed budget.  Call body_budget_resize() before using it. */
void	body_budget_init(struct body_budget *budget);
void	body_budget_resize(struct body_budget *budget, size_t bytes);
/*
 * Return true, once, when most of the memory of a burst has been released, so
 * that the caller can return it to the kernel.
 */
bool	body_budget_has_ebbed(struct body_budget *budget);

/* Return the first pool from "first" on that accepts a body of this size. */
enum body_pool_id body_pool_find(enum body_pool_id first, size_t bytes);
/* Return the size of the largest body that belongs in a pool. */
size_t	body_pool_body_max(enum body_pool_id pool);

/* The callback runs on the loop after a grant, with context as its data. */
void	body_inbox_init(struct body_inbox *inbox, uv_loop_t *loop,
	    uv_async_cb granted, void *context);
/* Remove and return the oldest granted claim, or NULL. */
struct body_claim *body_inbox_next(struct body_budget *budget,
	    struct body_inbox *inbox);

/*
 * Replace the claim's reservation.  Returns 0 on success, -EAGAIN if the claim
 * waits and will arrive in the inbox, or -ENOBUFS if too many claims wait.
 *
 * A claim that already holds memory keeps it while it waits, and is never
 * refused.  It must ask for a later pool, which rules out a deadlock.
 */
int	body_claim_reserve(struct body_budget *budget, struct body_claim *claim,
	    const struct body_demand *demand);
/*
 * End any wait, and account for memory that is already in use, even if that
 * exceeds the pool's limit.  A size of 0 releases the claim.
 */
void	body_claim_set(struct body_budget *budget, struct body_claim *claim,
	    enum body_pool_id pool, size_t bytes);
void	body_claim_release(struct body_budget *budget,
	    struct body_claim *claim);
/* Check whether more than half of the claim's pool is in use. */
bool	body_claim_is_crowded(struct body_budget *budget,
	    const struct body_claim *claim);

#endif
