/*
 * Which of the backends that have a free slot gets a request.
 *
 * Every policy prefers a backend that is responding to one that lags.
 *
 * auto prefers, in this order: where the model is loaded (residency, not
 * occupancy), or is being loaded, or has memory for it; the zone, if that is
 * wanted; where the chat was, while it has a free slot.  A new prompt
 * goes where it is answered soonest, by the work there and its time for a
 * token; of those that are about as good, to where it belongs (rendezvous
 * hashing, Thaler and Ravishankar 1998).  What belongs nowhere goes, of two
 * that are drawn, to the better one (power of two choices, Mitzenmacher 2001:
 * several routers that know the same do not all choose the same).
 *
 * The other policies do what their name says, wherever the model is loaded;
 * those that look at the load keep chats where they are, too, and prompts
 * where they belong, unless that has a quarter more to do than the others
 * (bounded loads, Mirrokni and others 2016).
 *
 * A chat or a prompt whose backend does not draw it belongs nowhere; those of
 * the other backends stay where they are.
 *
 * With any policy a part of a request goes where the fewest run: two parts on
 * one backend take as long as one after the other.  Does no I/O.
 */
#ifndef DROVER_SCHEDULE_BALANCE_H
#define DROVER_SCHEDULE_BALANCE_H

#include "schedule/schedule.h"

struct sched_route;

struct candidate {
	uint64_t	id;		/* of the backend, the same anywhere */
	struct sched_route	*route;		/* the caller's */
	uint32_t	limit;		/* requests at once; more than load */
	uint32_t	load;
	float		tpot_ms;	/* 0: not known */
	bool		loaded;
	bool		loading;	/* asked for there, and not loaded */
	bool		lags;		/* silence_lags() */
	bool		fits;		/* there is memory free for it */
	bool		near;		/* in the zone of the router */
	uint8_t		draws;		/* enum schedule_affinity */
};

struct balance {
	enum schedule_policy	policy;
	bool			zone;		/* prefer what is near */
	bool			spreads;	/* a part of a request */
	uint64_t		affinity;	/* 0: none */
	uint64_t		stays_at;	/* the chat was there; 0 */
	uint64_t		random;		/* any number */
	uint64_t		turn;		/* id of the last choice */
};

enum balance_reason {
	BALANCE_ONLY,		/* there was no choice */
	BALANCE_RANK,		/* the only one where it is loaded, near */
	BALANCE_AFFINITY,
	BALANCE_LOAD,
	BALANCE_TURN,
	BALANCE_WEIGHT,
	BALANCE_LATENCY,
	BALANCE_TRIAL		/* it was not balanced at all */
};

/* Index of the one that is chosen; count > 0.  Reorders them. */
size_t	balance_choose(struct candidate *candidates, size_t count,
	    const struct balance *balance, enum balance_reason *reason);

#endif
