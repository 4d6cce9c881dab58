/*
 * Predict how long a route needs for a prompt.
 *
 * The scheduler remembers which prefixes it has sent to each route, and
 * assumes that they are cached there.  It measures what uncached and cached
 * tokens cost, so a server that does not keep its prompts attracts no requests.
 * A server processes prompts one after another, so a prompt's time runs from
 * the previous first token, and a new prompt waits for those before it.
 * A non-streaming response is charged its share of the server's time instead.
 */
#include <math.h>

#include "lib/hash.h"
#include "schedule/internal.h"

/* Minimum prompt tokens in a sample, normally and on a slow route. */
#define SAMPLE_MIN	256
#define SLOW_SAMPLE_MIN	16
#define SLOW_MS		200
/* On a CPU, a cost is in doubt only after this many durations of a request. */
#define STALE_REQUESTS	10
/* A prompt is long if it costs this many times as much as the output. */
#define LONG_PROMPT	2

/* Return the key of a prefix on a route, or on any route if that is NULL. */
static uint64_t
key_of(uint64_t prefix, const struct sched_model *model,
    const struct sched_route *route)
{
	return hash_mix(hash_mix(prefix ^ (route == NULL ? 0 :
	    route->id + route->memory.unloads)) + model->id);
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
	ticket->cache.seen_marks = count;
}

uint32_t
prompt_cached(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *route)
{
	uint32_t i = ticket->marks == NULL ? 0 : ticket->cache.seen_marks,
	    tokens = ticket->cached_tokens;

	for (; i > 0 && tokens == 0; i--)
		tokens = look_up(schedule, key_of(ticket->marks->hashes[i - 1],
		    route->model, route));
	if (ticket->shared_tokens > tokens &&
	    route_has_prefix(schedule, ticket, route))
		tokens = ticket->shared_tokens;
	if (route->id == ticket->cache.affinity_backend)
		tokens = MAX(tokens, ticket->cache.tokens);
	return MIN(tokens, ticket->prompt_tokens);
}

float
prompt_assumed_ms(const struct sched_route *route, int64_t now_ms)
{
	float own_ms = speed_prompt_token_ms(&route->speed, false);
	float other_ms = route->model->prompt_token_ms;
	int64_t age_ms = now_ms - route->speed.cost_at_ms;

	if (own_ms == 0)
		return other_ms;
	/* The slower a server is, the more it costs to test its speed again. */
	if (pace_is_compute_bound(route) &&
	    (float)age_ms <= STALE_REQUESTS * route->stats.mean_ms &&
	    rule_is_on(RULE_SLOW_RETEST))
		return own_ms;
	/* A route that was slow once must get requests to show otherwise. */
	return age_ms > SPEED_STALE_MS ? MIN(own_ms, other_ms) : own_ms;
}

float
prompt_ms(const struct ticket *ticket, const struct sched_route *route,
    uint32_t cached, int64_t now_ms)
{
	float token_ms = prompt_assumed_ms(route, now_ms);
	float cached_ms = speed_prompt_token_ms(&route->speed, true);

	return token_ms * (float)(ticket->prompt_tokens - cached) +
	    fminf(token_ms, cached_ms) * (float)cached;
}

void
prompt_given(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	const struct sched_model *model = route->model;
	uint32_t i, count = ticket->marks == NULL ? 0 : ticket->marks->count;

	ticket->attempt.hit_tokens = prompt_cached(schedule, ticket, route);
	ticket->prompt_ms = (int64_t)prompt_ms(ticket, route,
	    ticket->attempt.hit_tokens, now_ms);
	route->prompts.end_ms = MAX(now_ms, route->prompts.end_ms) +
	    ticket->prompt_ms;
	route->prompts.pending_ms += ticket->prompt_ms;
	if (route->silence.owed == 1)
		route->prompts.explained_ms = route->prompts.pending_ms;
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
add_sample(struct sched_route *route, bool cached, float ms, float tokens,
    int64_t now_ms)
{
	speed_add_prompt(&route->speed, cached, tokens, ms, now_ms);
	if (!cached)
		route->model->prompt_token_ms =
		    speed_prompt_token_ms(&route->speed, false);
}

/* Learn from the time that a stream's first token took. */
static void
learn_from_stream(struct sched_route *route, const struct ticket *ticket,
    float ms, int64_t now_ms)
{
	uint32_t missed = ticket->prompt_tokens - ticket->attempt.hit_tokens;
	uint32_t tokens = MAX(missed, ticket->attempt.hit_tokens);
	bool cached = ticket->attempt.hit_tokens > missed;

	/* Prompts in one batch end together, which would hide the saving. */
	if (cached && (ticket->attempt.overlaps || route->silence.owed > 0))
		tokens = 0;
	if (cached)
		ms -= (float)missed *
		    speed_prompt_token_ms(&route->speed, false);
	add_sample(route, cached, ms, (float)tokens, now_ms);
}

/* On a fast route, the time for a short prompt is mostly fixed overhead. */
static bool
is_too_short(const struct sched_route *route, const struct ticket *ticket,
    float ms)
{
	float normal_ms = ticket->non_streaming ? route->stats.mean_ms :
	    route->speed.first.ms;

	if (normal_ms == 0)
		normal_ms = ms;
	return ticket->prompt_tokens <
	    (normal_ms < SLOW_MS ? SAMPLE_MIN : SLOW_SAMPLE_MIN);
}

static void
learn_cost(struct sched_route *route, const struct ticket *ticket, float ms,
    unsigned int output_tokens, int64_t now_ms)
{
	float missed = (float)(ticket->prompt_tokens -
	    ticket->attempt.hit_tokens);
	float output = OUTPUT_TOKEN_COST * (float)MAX(1, output_tokens);
	float known_ms = speed_prompt_token_ms(&route->speed, false);

	if (ticket->attempt.cold ||
	    (ticket->non_streaming && now_ms < route->model->streamed_ms))
		return;
	if (is_too_short(route, ticket, ms)) {
		/* Otherwise only a slow route would update the model's cost. */
		if (known_ms > 0 && known_ms < route->model->prompt_token_ms)
			route->model->prompt_token_ms = known_ms;
		return;
	}
	if (ticket->non_streaming) {
		add_sample(route, false, ms, missed + output, now_ms);
		if (missed > LONG_PROMPT * output)
			speed_add_long_prompt(&route->speed, missed, ms);
		return;
	}
	learn_from_stream(route, ticket, ms, now_ms);
	route->model->streamed_ms = now_ms + SPEED_STALE_MS;
}

/*
 * An unfinished response shows a lower bound of the route's cost.  Otherwise a
 * route on which every client times out would never be found to be slow.
 */
static void
learn_from_unfinished(struct sched_route *route, const struct ticket *ticket,
    float ms, int64_t now_ms)
{
	const struct sched_model *model = route->model;
	float tokens = OUTPUT_TOKEN_COST * model->mean_tokens +
	    (float)(ticket->prompt_tokens - ticket->attempt.hit_tokens);

	if (!ticket->non_streaming || ticket->attempt.cold ||
	    now_ms < model->streamed_ms || model->mean_tokens == 0 ||
	    (float)(now_ms - ticket->attempt.dispatched_ms) <= model->mean_ms)
		return;
	if (ms > tokens * prompt_assumed_ms(route, now_ms) &&
	    model->prompt_token_ms > 0 && rule_is_on(RULE_UNFINISHED))
		speed_add_prompt(&route->speed, false, tokens, ms, now_ms);
}

/* Return when the server was free to begin the prompt of a stream. */
static int64_t
prompt_start_ms(const struct sched_route *route, const struct ticket *ticket)
{
	int64_t start_ms = MAX(ticket->attempt.dispatched_ms,
	    route->prompts.finished_ms);

	/* With one slot, the previous request shows when this one got it. */
	if (route->slots.running == 1 && route->slots.most_streams <= 1 &&
	    rule_is_on(RULE_SINGLE_SLOT))
		return MAX(route->prompts.freed_ms, start_ms);
	return start_ms;
}

void
prompt_ended(struct schedule *schedule, const struct ticket *ticket,
    bool processed, unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	/* A duration would mostly show how many requests ran at once. */
	float ms = (float)(route->prompts.share_ms - ticket->attempt.share_ms);

	if (!ticket->non_streaming) {
		ms = (float)(now_ms - prompt_start_ms(route, ticket));
		route->prompts.finished_ms = now_ms;
	}
	route->prompts.pending_ms -= ticket->prompt_ms;
	if (processed ||
	    route->prompts.pending_ms < route->prompts.explained_ms)
		route->prompts.explained_ms = route->prompts.pending_ms;
	/* The prompt of a non-streaming response may be finished already. */
	if (route->silence.whole == 0 ||
	    route->prompts.end_ms > now_ms + route->prompts.pending_ms)
		route->prompts.end_ms = now_ms + route->prompts.pending_ms;
	if (route->pace.requests_left > 0)
		route->model->wake_ms = INT64_MIN;
	if (!processed) {
		learn_from_unfinished(route, ticket, ms, now_ms);
		return;
	}
	store(schedule, key_of(ticket->affinity, route->model, route), 1);
	if (!ticket->non_streaming)
		active_prompt_ended(ticket, ms, now_ms);
	learn_cost(route, ticket, ms, tokens, now_ms);
}
