#include <assert.h>
#include <math.h>

#include "lib/hash.h"
#include "schedule/balance.h"
#include "schedule/rules.h"
#include "lib/util.h"

#define ALIKE	1.1	/* costs within this factor count as equal */
/* A cache hit also saves capacity, so its backend may cost this much more. */
#define CACHED	1.6
#define MOVE_GAIN_MS	100	/* a chat does not move to save less */
/* Replaces ALIKE if the next turn will go to the highest hash anyway. */
#define ROAMING	4
/*
 * The weights of the delays that a prompt and a further stream cause to each
 * running response.  Halving or doubling either hardly changes the results.
 */
#define PROMPT_SHARE	0.4
#define STREAM_SHARE	0.03

/*
 * Rank a candidate by whether it has the model loaded, whether it lags, and
 * its zone.  Higher is better.
 */
static int
rank_candidate(const struct candidate *candidate, const struct balance *balance)
{
	int value = 0;

	if (balance->policy == SCHEDULE_AUTO && !balance->spreads)
		value = candidate->loaded ? 3 : candidate->loading ? 2 :
		    candidate->fits;
	/*
	 * With the auto policy, a lagging replica still ranks above a backend
	 * that would have to load the model.
	 */
	return 4 * value + 2 * !candidate->lags +
	    (balance->zone && candidate->same_zone);
}

/* Move the candidates of the best rank to the front, and return their count. */
static size_t
keep_best(struct candidate *candidates, size_t count,
    const struct balance *balance)
{
	struct candidate moved;
	size_t i, kept = 0;
	int best = 0, value;

	for (i = 0; i < count; i++) {
		value = rank_candidate(&candidates[i], balance);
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

/* Choose the highest hash among the candidates that are not overloaded. */
static bool
choose_by_hash(const struct candidate *candidates, size_t count,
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
		/* Skip a candidate whose load is over 5/4 of its fair share. */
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

/* Return the relative cost of one more request on the candidate. */
static double
estimate_cost(const struct candidate *candidate, bool by_latency,
    float unknown_ms)
{
	double tpot_ms = (double)(candidate->tpot_ms > 0 ?
	    candidate->tpot_ms : unknown_ms);
	double load = candidate->load + 1.0;

	return by_latency ? load * tpot_ms : load / candidate->limit;
}

static size_t
choose_of_two(const struct candidate *candidates, size_t count, bool by_latency,
    uint64_t random)
{
	size_t one = random % count;
	size_t other = (one + 1 + (random >> 32) % (count - 1)) % count;
	float known_ms = candidates[one].tpot_ms;

	/* If one candidate's time per token is unknown, use the other's. */
	if (!(known_ms > 0))
		known_ms = candidates[other].tpot_ms > 0 ?
		    candidates[other].tpot_ms : 1;
	return estimate_cost(&candidates[other], by_latency, known_ms) <
	    estimate_cost(&candidates[one], by_latency, known_ms) ? other : one;
}

/*
 * Return the candidate with the lowest time per token, which is assumed for
 * unmeasured backends, or NULL if none is measured.
 */
static const struct candidate *
find_fastest(const struct candidate *candidates, size_t count)
{
	const struct candidate *fastest = NULL;
	size_t i;

	for (i = 0; i < count; i++)
		if (candidates[i].tpot_ms > 0 && (fastest == NULL ||
		    candidates[i].tpot_ms < fastest->tpot_ms))
			fastest = &candidates[i];
	return fastest;
}

static float
assumed_tpot_ms(const struct candidate *fastest)
{
	return fastest == NULL ? 1 : fastest->tpot_ms;
}

/* Return the delay that a request would suffer and cause, in milliseconds. */
static double
predict_cost(const struct candidate *candidate, const struct balance *balance,
    const struct candidate *fastest)
{
	double step_ms = estimate_cost(candidate, true,
	    assumed_tpot_ms(fastest));
	/* Batching is nearly free on a GPU, but not on a CPU. */
	double token_ms = fmax(STREAM_SHARE * step_ms, OUTPUT_TOKEN_COST *
	    (double)candidate->token_ms * (candidate->load + 1));

	/*
	 * An unmeasured backend needs this cap too, scaled by its prompt cost.
	 * Otherwise it would lose to equal backends, and never be measured.
	 */
	if (candidate->tpot_ms > 0)
		token_ms = fmin(token_ms, step_ms);
	else if (fastest != NULL && fastest->token_ms > 0)
		token_ms = fmin(token_ms, step_ms *
		    fmax(1, (double)(candidate->token_ms / fastest->token_ms)));
	return (double)candidate->wait_ms + (double)candidate->prompt_ms *
	    (1 + PROMPT_SHARE * candidate->load) +
	    fmax(1, balance->tokens) * token_ms;
}

/* Return the highest cost at which a request stays with its cached prompt. */
static double
tolerated_cost(double min, const struct balance *balance)
{
	double cached = rule_is_on(RULE_CACHED) ? CACHED : 1;

	if (balance->stays_at == 0)
		return cached * min;
	return cached * min + (rule_is_on(RULE_MOVE_GAIN) ? MOVE_GAIN_MS : 0);
}

/* Choose the highest hash among the candidates with nearly the lowest cost. */
static size_t
choose_soonest(const struct candidate *candidates, size_t count,
    const struct balance *balance)
{
	const struct candidate *fastest = find_fastest(candidates, count);
	const struct candidate *cheapest = candidates;
	double cost, min = INFINITY;
	uint64_t hash, highest = 0;
	size_t i, best = 0;

	for (i = 0; i < count; i++) {
		cost = predict_cost(&candidates[i], balance, fastest);
		if (cost < min) {
			min = cost;
			cheapest = &candidates[i];
		}
	}
	for (i = 0; i < count; i++) {
		cost = predict_cost(&candidates[i], balance, fastest);
		if (candidates[i].id == balance->cached_at &&
		    cost <= tolerated_cost(min, balance))
			return i;
		hash = hash_mix(candidates[i].id ^ balance->affinity);
		if (hash < highest ||
		    cost > (balance->roams ? ROAMING : ALIKE) * min)
			continue;
		/* The costs are too inexact to justify a higher load. */
		if (candidates[i].load > cheapest->load && !balance->roams &&
		    rule_is_on(RULE_EVEN_TIES))
			continue;
		highest = hash;
		best = i;
	}
	return best;
}

/* Start at a random position, so that ties are spread evenly. */
static size_t
choose_cheapest(const struct candidate *candidates, size_t count,
    bool by_latency, uint64_t random)
{
	size_t i, at, best = random % count;
	float fastest_ms = assumed_tpot_ms(find_fastest(candidates, count));

	for (i = 1; i < count; i++) {
		at = (random + i) % count;
		if (estimate_cost(&candidates[at], by_latency, fastest_ms) <
		    estimate_cost(&candidates[best], by_latency, fastest_ms))
			best = at;
	}
	return best;
}

/* Choose the lowest load.  On a tie, prefer a backend with the model loaded. */
static size_t
choose_idlest(const struct candidate *candidates, size_t count)
{
	size_t i, best = 0;

	for (i = 1; i < count; i++)
		if (2 * candidates[i].load + !candidates[i].loaded <
		    2 * candidates[best].load + !candidates[best].loaded)
			best = i;
	return best;
}

/* Choose the next higher ID, wrapping around to the lowest. */
static size_t
choose_next(const struct candidate *candidates, size_t count, uint64_t turn)
{
	size_t i, best = 0;

	/* Unsigned subtraction wraps around, so lower IDs come last. */
	for (i = 1; i < count; i++)
		if (candidates[i].id - turn - 1 <
		    candidates[best].id - turn - 1)
			best = i;
	return best;
}

static size_t
choose_by_weight(const struct candidate *candidates, size_t count,
    uint64_t random)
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

/* Returns false if the request has no affinity to any candidate. */
static bool
choose_by_affinity(const struct candidate *candidates, size_t count,
    const struct balance *balance, size_t *chosen)
{
	size_t i;

	for (i = 0; i < count && balance->moves_to != 0; i++)
		if (candidates[i].id == balance->moves_to && !balance->roams) {
			*chosen = i;
			return true;
		}
	for (i = 0; i < count && balance->stays_at != 0; i++)
		if (candidates[i].id == balance->stays_at) {
			/* Moving needs a known cost, and a lasting effect. */
			*chosen = candidates[i].token_ms == 0 ||
			    balance->roams ? i :
			    choose_soonest(candidates, count, balance);
			return candidates[i].draws != SCHEDULE_DRAWS_NONE;
		}
	if (balance->policy == SCHEDULE_AUTO)
		*chosen = choose_soonest(candidates, count, balance);
	else if (!choose_by_hash(candidates, count, balance->affinity, chosen))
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
		return choose_idlest(candidates, count);
	}
	*reason = BALANCE_AFFINITY;
	if (balance->affinity != 0 &&
	    balance->policy != SCHEDULE_ROUND_ROBIN &&
	    balance->policy != SCHEDULE_WEIGHTED &&
	    choose_by_affinity(candidates, count, balance, &chosen))
		return chosen;
	*reason = BALANCE_LOAD;
	switch (balance->policy) {
	case SCHEDULE_ROUND_ROBIN:
		*reason = BALANCE_TURN;
		return choose_next(candidates, count, balance->turn);
	case SCHEDULE_WEIGHTED:
		*reason = BALANCE_WEIGHT;
		return choose_by_weight(candidates, count, balance->random);
	case SCHEDULE_LATENCY:
		*reason = BALANCE_LATENCY;
		return choose_cheapest(candidates, count, true,
		    balance->random);
	case SCHEDULE_LEAST_LOADED:
		return choose_cheapest(candidates, count, false,
		    balance->random);
	default:
		return choose_of_two(candidates, count,
		    balance->policy == SCHEDULE_AUTO, balance->random);
	}
}
