/*
 * Admit requests by their tokens where the slots of a server share one context,
 * which is called the pool here.  If the pool runs out, llama-server fails
 * every running request.  Each request therefore reserves its prompt and its
 * expected output, and waits until that fits.  No I/O is done here.
 *
 * The table gives the size of the pool if the server's options are known.
 * Otherwise the first exhaustion shows that there is one.  The density of
 * prompts and the length of responses are learned from the server's counts.
 */
#ifndef DROVER_SCHEDULE_POOL_H
#define DROVER_SCHEDULE_POOL_H

#include <stdbool.h>
#include <stdint.h>

#include "schedule/schedule.h"

/* A request is given up after the pool has run out under it this often. */
#define POOL_EXHAUSTIONS_MAX	3
/* This many requests may pass one that does not fit yet. */
#define POOL_PASSES_MAX		8

/* The queued request for which the pool will be drained. */
struct pool_claim {
	/* Identifies the request, also if another router sends it again. */
	uint64_t	key;
	int64_t		until_ms;	/* the claim lapses unless renewed */
	uint32_t	tokens, passes;
	enum schedule_class class;
};

struct token_pool {
	uint32_t	tokens;		/* size; 0 if nothing is shared */
	/* The table's size and slot context, to detect a new configuration. */
	uint32_t	listed, context;
	uint64_t	reserved;
	/*
	 * Where the server's counts lie between the estimate of a prompt (0)
	 * and its bytes (1), without and with tools.
	 */
	float		density[2];
	bool		has_density[2];
	/* The share of a plausible token limit that responses leave unused. */
	float		unused;
	/* The length of a long response; 0 before the first exhaustion. */
	float		output;
	struct pool_claim claim;
};

struct sched_route;

/* Apply a row of the table.  Call this after replica.context_limit is set. */
void	pool_update(struct sched_route *route, uint32_t shared_tokens);
/*
 * The following functions must be called only if the route has a pool.
 *
 * Return whether the request fits beside those that are running.
 */
bool	pool_fits(const struct sched_route *route, const struct ticket *ticket);
/*
 * Return true, and lower *later_ms, if the request must wait.  A queued request
 * may acquire the claim.
 */
bool	pool_holds(struct sched_route *route, const struct ticket *ticket,
	    int64_t now_ms, int64_t *later_ms);
/* Reserve tokens for a request that has just got its route. */
void	pool_reserve(struct ticket *ticket, int64_t now_ms);
/* Extend the reservation of a stream that is outgrowing it. */
void	pool_extend(struct ticket *ticket);
/*
 * Release the reservation, and learn from the attempt.  Call this for any route
 * if the attempt has a reservation or its outcome is TICKET_CROWDED.
 */
void	pool_release(struct ticket *ticket, enum ticket_outcome outcome,
	    unsigned int tokens);

#endif
