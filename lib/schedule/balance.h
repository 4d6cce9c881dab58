/*
 * Choose among the backends that have a free slot.  No I/O is done here.
 *
 * Every policy prefers a backend that is responding to one that lags.
 *
 * The auto policy first prefers a backend that has the model loaded, then one
 * that is loading it, then one with enough free memory.  Next it prefers the
 * router's zone, if so configured.  A prompt then goes to the backend with the
 * lowest expected delay, computed from the prompts ahead of it, the part that
 * is not cached there, the load and the time per token.  The backend that has
 * cached the chat or prompt may cost somewhat more.  Near ties are broken by
 * rendezvous hashing (Thaler and Ravishankar 1998), but not in favour of a
 * backend with more requests.  A request without affinity goes to the better of
 * two random backends (power of two choices, Mitzenmacher 2001), so that
 * routers with the same information do not all choose the same one.
 *
 * The other policies ignore where the model is loaded.  Those that consider
 * load also honor chat and prompt affinity, unless the prompt's backend has
 * 25% more than its share of the load (bounded loads, Mirrokni et al. 2016).
 *
 * If affinity is disabled for a backend, the requests that hash to it are
 * balanced without affinity.  Those of other backends are not affected.
 *
 * With any policy, a part of a split request goes to the backend with the
 * fewest requests, because two parts on one backend are no faster than running
 * them in sequence.
 */
#ifndef DROVER_SCHEDULE_BALANCE_H
#define DROVER_SCHEDULE_BALANCE_H

#include "schedule/schedule.h"

/*
 * An output token adds about as much time to a batch as this many prompt
 * tokens.  Halving or doubling the value hardly changes the results.
 */
#define OUTPUT_TOKEN_COST	6

struct sched_route;

struct candidate {
	/* Backend ID, which is the same on all nodes. */
	uint64_t	id;
	struct sched_route	*route;		/* opaque to this module */
	/* Concurrency limit, which must be greater than load. */
	uint32_t	limit;
	uint32_t	load;
	float		tpot_ms;	/* 0 if unknown */
	/* Predicted time for the prompts ahead, and for this one. */
	float		wait_ms, prompt_ms;
	/* Time per uncached prompt token, or 0 if unknown. */
	float		token_ms;
	bool		loaded;
	/* The model has been requested, but is not yet loaded. */
	bool		loading;
	bool		lags;		/* see SPEED_PREFER_OTHERS */
	/* There is enough free memory to load the model. */
	bool		fits;
	bool		same_zone;	/* in the router's zone */
	uint8_t		draws;		/* enum schedule_affinity */
};

struct balance {
	enum schedule_policy	policy;
	bool			zone;		/* prefer the router's zone */
	bool			spreads;	/* part of a split request */
	uint64_t		affinity;	/* hash of the prompt, or 0 */
	/* ID of the backend that served the chat's last turn, or 0. */
	uint64_t		stays_at;
	/* ID of the backend to which that chat should move, or 0. */
	uint64_t		moves_to;
	/* ID of the only one that has cached the longest prefix, or 0. */
	uint64_t		cached_at;
	/* Other routers will look for the chat where its hash points. */
	bool			roams;
	float			tokens;		/* expected response length */
	uint64_t		random;		/* a random number */
	/* ID of the backend chosen last. */
	uint64_t		turn;
};

enum balance_reason {
	BALANCE_ONLY,		/* only one candidate */
	BALANCE_RANK,		/* only one candidate of the best rank */
	BALANCE_AFFINITY,
	BALANCE_LOAD,
	BALANCE_TURN,
	BALANCE_WEIGHT,
	BALANCE_LATENCY,
	BALANCE_TRIAL		/* a recovery trial, which is not balanced */
};

/* Return the index of the choice.  Reorders the array; count must not be 0. */
size_t	balance_choose(struct candidate *candidates, size_t count,
	    const struct balance *balance, enum balance_reason *reason);

#endif
