#include <assert.h>

#include "schedule/balance.h"
#include "schedule/random.h"

#define ALIKE	1.5	/* times the least cost */

/* How good it is to have the model there, the best highest. */
static int
rank(const struct candidate *candidate, const struct balance *balance)
{
	int value = 0;

	if (balance->policy == SCHEDULE_AUTO && !balance->spreads)
		value = candidate->loaded ? 3 : candidate->loading ? 2 :
		    candidate->fits;
	/* With auto, lag is no reason to load the model a second time. */
	return 4 * value + 2 * !candidate->lags +
	    (balance->zone && candidate->near);
}

/* Puts those of the best rank first, and says how many they are. */
static size_t
keep_best(struct candidate *candidates, size_t count,
    const struct balance *balance)
{
	struct candidate moved;
	size_t i, kept = 0;
	int best = 0, value;

	for (i = 0; i < count; i++) {
		value = rank(&candidates[i], balance);
		if (value < best)
			continue;
		if (value > best)
			kept = 0;
		best = value;
		if (kept++ == i)
			continue;
		moved = candidates[kept - 1];
		candidates[kept - 1] = candidates[i];
		candidates[i] = moved;
	}
	return kept;
}

static bool
where_it_was(const struct candidate *candidates, size_t count,
    uint64_t stays_at, size_t *chosen)
{
	size_t i;

	for (i = 0; i < count && stays_at != 0; i++)
		if (candidates[i].id == stays_at) {
			*chosen = i;
			return true;
		}
	return false;
}

/* The highest hash wins, of those that would not have too much to do. */
static bool
where_it_belongs(const struct candidate *candidates, size_t count,
    uint64_t affinity, size_t *chosen)
{
	uint64_t hash, best = 0, load = 1, limit = 0;
	size_t i;
	bool found = false;

	for (i = 0; i < count; i++) {
		load += candidates[i].load;
		limit += candidates[i].limit;
	}
	for (i = 0; i < count; i++) {
		/* 4/5 of its load, without this one, is no more than its
		   part of all. */
		if (4 * candidates[i].load * limit >
		    5 * load * candidates[i].limit)
			continue;
		hash = hash_mix(candidates[i].id ^ affinity);
		if (found && hash <= best)
			continue;
		best = hash;
		*chosen = i;
		found = true;
	}
	return found;
}

/* What one more would cost there, to be compared only. */
static double
cost(const struct candidate *candidate, bool by_latency, float unknown_ms)
{
	double tpot_ms = (double)(candidate->tpot_ms > 0 ?
	    candidate->tpot_ms : unknown_ms);
	double load = candidate->load + 1.0;

	return by_latency ? load * tpot_ms : load / candidate->limit;
}

static size_t
of_two(const struct candidate *candidates, size_t count, bool by_latency,
    uint64_t random)
{
	size_t one = random % count;
	size_t other = (one + 1 + (random >> 32) % (count - 1)) % count;
	float known_ms = candidates[one].tpot_ms;

	/* One that is not known counts as the other. */
	if (!(known_ms > 0))
		known_ms = candidates[other].tpot_ms > 0 ?
		    candidates[other].tpot_ms : 1;
	return cost(&candidates[other], by_latency, known_ms) <
	    cost(&candidates[one], by_latency, known_ms) ? other : one;
}

/* One that is not known is tried as if it were the fastest. */
static float
fastest_of(const struct candidate *candidates, size_t count)
{
	float fastest_ms = 0;
	size_t i;

	for (i = 0; i < count; i++)
		if (candidates[i].tpot_ms > 0 && (fastest_ms == 0 ||
		    candidates[i].tpot_ms < fastest_ms))
			fastest_ms = candidates[i].tpot_ms;
	return fastest_ms == 0 ? 1 : fastest_ms;
}

/* Of those that answer about as soon, the one that the prompt belongs to. */
static size_t
soonest(const struct candidate *candidates, size_t count, uint64_t affinity)
{
	float fastest_ms = fastest_of(candidates, count);
	double least = cost(&candidates[0], true, fastest_ms), one;
	uint64_t hash, highest = 0;
	size_t i, best = 0;

	for (i = 1; i < count; i++) {
		one = cost(&candidates[i], true, fastest_ms);
		if (one < least)
			least = one;
	}
	for (i = 0; i < count; i++) {
		hash = hash_mix(candidates[i].id ^ affinity);
		if (hash < highest ||
		    cost(&candidates[i], true, fastest_ms) > ALIKE * least)
			continue;
		highest = hash;
		best = i;
	}
	return best;
}

/* Begins anywhere, so that equals take turns. */
static size_t
cheapest(const struct candidate *candidates, size_t count, bool by_latency,
    uint64_t random)
{
	size_t i, at, best = random % count;
	float fastest_ms = fastest_of(candidates, count);

	for (i = 1; i < count; i++) {
		at = (random + i) % count;
		if (cost(&candidates[at], by_latency, fastest_ms) <
		    cost(&candidates[best], by_latency, fastest_ms))
			best = at;
	}
	return best;
}

/* Of equals, one that has the model loaded. */
static size_t
idlest(const struct candidate *candidates, size_t count)
{
	size_t i, best = 0;

	for (i = 1; i < count; i++)
		if (2 * candidates[i].load + !candidates[i].loaded <
		    2 * candidates[best].load + !candidates[best].loaded)
			best = i;
	return best;
}

/* The next higher id, or the lowest. */
static size_t
next_turn(const struct candidate *candidates, size_t count, uint64_t turn)
{
	size_t i, best = 0;

	/* Differences wrap around, as the turns do. */
	for (i = 1; i < count; i++)
		if (candidates[i].id - turn - 1 <
		    candidates[best].id - turn - 1)
			best = i;
	return best;
}

static size_t
by_weight(const struct candidate *candidates, size_t count, uint64_t random)
{
	uint64_t sum = 0;
	size_t i;

	for (i = 0; i < count; i++)
		sum += candidates[i].limit;
	random %= sum;
	for (i = 0; random >= candidates[i].limit; i++)
		random -= candidates[i].limit;
	return i;
}

/* False: it belongs nowhere. */
static bool
by_affinity(const struct candidate *candidates, size_t count,
    const struct balance *balance, size_t *chosen)
{
	if (where_it_was(candidates, count, balance->stays_at, chosen))
		return candidates[*chosen].draws != SCHEDULE_DRAWS_NONE;
	if (balance->policy == SCHEDULE_AUTO)
		*chosen = soonest(candidates, count, balance->affinity);
	else if (!where_it_belongs(candidates, count, balance->affinity,
	    chosen))
		return false;
	return candidates[*chosen].draws == SCHEDULE_DRAWS_PROMPTS;
}

size_t
balance_choose(struct candidate *candidates, size_t count,
    const struct balance *balance, enum balance_reason *reason)
{
	size_t chosen;

	assert(count > 0);
	*reason = count == 1 ? BALANCE_ONLY : BALANCE_RANK;
	count = keep_best(candidates, count, balance);
	assert(count > 0);
	if (count == 1)
		return 0;
	if (balance->spreads) {
		*reason = BALANCE_LOAD;
		return idlest(candidates, count);
	}
	*reason = BALANCE_AFFINITY;
	if (balance->affinity != 0 &&
	    balance->policy != SCHEDULE_ROUND_ROBIN &&
	    balance->policy != SCHEDULE_WEIGHTED &&
	    by_affinity(candidates, count, balance, &chosen))
		return chosen;
	*reason = BALANCE_LOAD;
	switch (balance->policy) {
	case SCHEDULE_ROUND_ROBIN:
		*reason = BALANCE_TURN;
		return next_turn(candidates, count, balance->turn);
	case SCHEDULE_WEIGHTED:
		*reason = BALANCE_WEIGHT;
		return by_weight(candidates, count, balance->random);
	case SCHEDULE_LATENCY:
		*reason = BALANCE_LATENCY;
		return cheapest(candidates, count, true, balance->random);
	case SCHEDULE_LEAST_LOADED:
		return cheapest(candidates, count, false, balance->random);
	default:
		return of_two(candidates, count,
		    balance->policy == SCHEDULE_AUTO, balance->random);
	}
}
