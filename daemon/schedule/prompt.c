/*
 * Predict how long a route needs for a prompt.
 *
 * The scheduler remembers which prefixes it has sent to each route, and
 * assumes that they are cached there.  It measures what uncached and cached
 * tokens cost, so a server that does not keep its prompts attracts no requests.
 * A server processes prompts one after another, so a prompt's time runs from
 * the previous first token, and a new prompt waits for those before it.
 */
#include <math.h>

#include "lib/hash.h"
#include "schedule/internal.h"

#define SAMPLE_MIN	256	/* minimum prompt tokens in a timing sample */
#define DECAY		0.9f	/* of earlier samples */

/* Return the key of a prefix on a route, or on any route if that is NULL. */
static uint64_t
key_of(uint64_t prefix, const struct sched_model *model,
    const struct sched_route *route)
{
	return hash_mix(hash_mix(prefix ^ (route == NULL ? 0 :
	    route->id + route->unloads)) + model->id);
}

/* Return the tokens that were stored with the key, or 0. */
static uint32_t
look_up(const struct schedule *schedule, uint64_t key)
{
	const struct seen *seen = &schedule->seen[key % SCHEDULE_SEEN];

	return seen->tag == key >> 32 ? seen->tokens : 0;
}

static void
store(struct schedule *schedule, uint64_t key, uint32_t tokens)
{
	schedule->seen[key % SCHEDULE_SEEN] =
	    (struct seen){ (uint32_t)(key >> 32), tokens };
}

bool
route_has_prefix(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *route)
{
	return ticket->affinity != 0 && look_up(schedule,
	    key_of(ticket->affinity, route->model, route)) > 0;
}

void
prompt_find(const struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket)
{
	uint32_t count = ticket->marks == NULL ? 0 : ticket->marks->count;

	while (count > 0 && look_up(schedule,
	    key_of(ticket->marks->hashes[count - 1], model, NULL)) == 0)
		count--;
	ticket->seen_marks = count;
}

uint32_t
prompt_cached(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *route)
{
	uint32_t i = ticket->marks == NULL ? 0 : ticket->seen_marks, tokens = 0;

	for (; i > 0 && tokens == 0; i--)
		tokens = look_up(schedule, key_of(ticket->marks->hashes[i - 1],
		    route->model, route));
	if (ticket->shared_tokens > tokens &&
	    route_has_prefix(schedule, ticket, route))
		tokens = ticket->shared_tokens;
	if (route->id == ticket->home)
		tokens = MAX(tokens, ticket->cached_tokens);
	return MIN(tokens, ticket->prompt_tokens);
}

float
prompt_token_ms(const struct sched_route *route, bool cached)
{
	const struct prompt_cost *cost = &route->costs[cached];
	float ms = cost->ms - cost->output_tokens *
	    (route->tpot_ms > 0 ? route->tpot_ms : route->whole_tpot_ms);

	return ms > 0 ? ms / cost->tokens : 0;
}

float
prompt_ms(const struct ticket *ticket, const struct sched_route *route,
    uint32_t cached)
{
	float token_ms = prompt_token_ms(route, false);

	if (token_ms == 0)
		token_ms = route->model->prompt_token_ms;
	return token_ms * (float)(ticket->prompt_tokens - cached) +
	    fminf(token_ms, prompt_token_ms(route, true)) * (float)cached;
}

void
prompt_given(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	const struct sched_model *model = route->model;
	uint32_t i, count = ticket->marks == NULL ? 0 : ticket->marks->count;

	ticket->hit_tokens = prompt_cached(schedule, ticket, route);
	ticket->prompt_ms = (int64_t)prompt_ms(ticket, route,
	    ticket->hit_tokens);
	route->prompts_end_ms = MAX(now_ms, route->prompts_end_ms) +
	    ticket->prompt_ms;
	route->prompts_ms += ticket->prompt_ms;
	for (i = 0; i < count; i++) {
		store(schedule, key_of(ticket->marks->hashes[i], model, NULL),
		    1);
		/* A match at the last mark probably continues this prompt. */
		store(schedule, key_of(ticket->marks->hashes[i], model, route),
		    i + 1 == count ? ticket->prompt_tokens :
		    PROMPT_MARK_BYTES(i) / 4);
	}
}

static void
learn_cost(struct sched_route *route, const struct ticket *ticket, float ms,
    float output_tokens)
{
	uint32_t missed = ticket->prompt_tokens - ticket->hit_tokens;
	bool cached = ticket->hit_tokens > missed;
	struct prompt_cost *cost = &route->costs[cached];

	if (ticket->cold || ticket->prompt_tokens < SAMPLE_MIN)
		return;
	if (cached)
		ms -= (float)missed * prompt_token_ms(route, false);
	cost->ms = DECAY * cost->ms + ms;
	cost->tokens = DECAY * cost->tokens +
	    (float)MAX(missed, ticket->hit_tokens);
	cost->output_tokens = DECAY * cost->output_tokens + output_tokens;
	route->model->prompt_token_ms = prompt_token_ms(route, false);
}

void
prompt_ended(struct schedule *schedule, const struct ticket *ticket,
    bool processed, unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	int64_t since_ms = ticket->given_ms;

	if (!ticket->whole) {
		since_ms = MAX(since_ms, route->prompted_ms);
		route->prompted_ms = now_ms;
	}
	route->prompts_ms -= ticket->prompt_ms;
	/* The prompt of a non-streaming response may be finished already. */
	if (route->silence.whole == 0 ||
	    route->prompts_end_ms > now_ms + route->prompts_ms)
		route->prompts_end_ms = now_ms + route->prompts_ms;
	if (!processed)
		return;
	store(schedule, key_of(ticket->affinity, route->model, route), 1);
	learn_cost(route, ticket, (float)(now_ms - since_ms), (float)tokens);
}
