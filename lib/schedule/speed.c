#include "schedule/speed.h"

#include <math.h>

#include "lib/util.h"

#define WEIGHT		0.2f	/* of the newest sample in a mean */
/* A response that did not run alone raises alone_token_ms by at most this. */
#define SHARED_GROWTH	1.05f
#define COST_DECAY	0.95f	/* of earlier samples */
#define STALE_DECAY	0.25f
#define PERIOD_MS	1800000
#define RATE_ASSUMED	20	/* prompt tokens per second */
/* A lower sample reduces a bound by 1/FADES of the difference. */
#define FADES		16
/* Non-streaming responses vary more in length. */
#define NON_STREAMING_FADES 64
#define PROMPT_FADES	8
/* Assume a slow disk, at 100 MB/s. */
#define LOAD_BYTES_PER_MS 1e5

/*
 * The waits are multiples of expected_ms().  Moving a request discards the work
 * on its prompt, so it needs a longer wait than avoiding the route does.  A
 * non-streaming response sends nothing until it is complete, so its silence
 * never moves or refuses a request.
 */
static const struct wait_rule {
	double	multiple;
	double	least_ms, non_streaming_least_ms;
	double	added_ms;
	bool	adds_load;	/* Ollama reloads a model for other options */
} waits[] = {
	[SPEED_PREFER_OTHERS] =	 { 0, 8000, 8000, 0, false },
	[SPEED_AVOID] =		 { 1, SPEED_WAIT_MIN_MS, 30000, 0, false },
	[SPEED_REFUSE] =	 { 1, SPEED_WAIT_MIN_MS, INFINITY, 0, true },
	[SPEED_MOVE_OVERTAKEN] = { 2, 0, INFINITY, 10000, true },
	[SPEED_MOVE] =		 { 2, 4000, INFINITY, 10000, true },
};

static void
update_mean(float *mean, float sample)
{
	*mean += (*mean == 0 ? 1 : WEIGHT) * (sample - *mean);
}

/*
 * An increase takes effect at once, but is capped at about double, because the
 * sample may come from a hang.
 */
static void
update_bound(float *bound_ms, float ms, float fades)
{
	ms = fmaxf(1, ms);
	if (*bound_ms == 0)
		*bound_ms = ms;
	else if (ms > *bound_ms)
		*bound_ms = fminf(ms, 2 * *bound_ms + 500);
	else
		*bound_ms -= (*bound_ms - ms) / fades;
}

static double
slowest_prompt_ms(const struct route_speed *speed, uint64_t tokens)
{
	double rate = speed_slowest_prompt_rate(speed);

	return 1000 * (double)tokens / (rate > 0 ? rate : RATE_ASSUMED);
}

void
speed_set_size(struct route_speed *speed, double bytes)
{
	speed->load_ms = bytes > 0 ? (float)(bytes / LOAD_BYTES_PER_MS) : 0;
}

void
speed_add_first_byte(struct route_speed *speed, bool non_streaming,
    uint32_t prompt_tokens, float ms)
{
	struct speed_bound *bound = &speed->bounds[non_streaming];
	float fades = non_streaming ? NON_STREAMING_FADES : FADES;

	bound->prompt_tokens += ((float)prompt_tokens - bound->prompt_tokens) /
	    (bound->took_ms == 0 ? 1 : PROMPT_FADES);
	update_bound(&bound->took_ms, ms, fades);
	update_bound(&bound->rest_ms,
	    ms - (float)slowest_prompt_ms(speed, prompt_tokens), fades);
}

void
speed_add_first_token(struct route_speed *speed, uint32_t prompt_tokens,
    float ms)
{
	update_mean(&speed->first.ms, fmaxf(1, ms));
	update_mean(&speed->first.tokens, (float)MAX(1, prompt_tokens));
}

void
speed_add_prompt(struct route_speed *speed, bool cached, float tokens, float ms,
    int64_t now_ms)
{
	struct speed_cost *cost = &speed->costs[cached];

	/* Without a floor, cached samples would let the sums underflow. */
	if (now_ms - speed->cost_at_ms > SPEED_STALE_MS &&
	    speed->costs[false].tokens >= 1) {
		speed->costs[false].ms *= STALE_DECAY;
		speed->costs[false].tokens *= STALE_DECAY;
	}
	speed->cost_at_ms = now_ms;
	if (tokens == 0)
		return;
	cost->ms = COST_DECAY * cost->ms + ms;
	cost->tokens = COST_DECAY * cost->tokens + tokens;
}

void
speed_add_long_prompt(struct route_speed *speed, float tokens, float ms)
{
	update_mean(&speed->long_prompt_token_ms, ms / tokens);
}

void
speed_add_prompt_rate(struct route_speed *speed, float tokens_per_s,
    int64_t now_ms)
{
	if (!(tokens_per_s > 0))
		return;
	if (speed->slowest == 0 || now_ms - speed->period_ms >= PERIOD_MS) {
		speed->slowest_before = speed->slowest;
		speed->slowest = tokens_per_s;
		speed->period_ms = now_ms;
	} else
		speed->slowest = MIN(tokens_per_s, speed->slowest);
}

/*
 * Other requests can only slow a response down, so trust its faster samples.
 * "growth" limits the effect of a slower one.
 */
static void
update_alone(struct route_speed *speed, float ms, bool alone, float growth)
{
	if (speed->alone_token_ms == 0)
		speed->alone_token_ms = ms;
	else if (alone)
		speed->alone_token_ms = (speed->alone_token_ms + ms) / 2;
	else
		speed->alone_token_ms = MIN(ms, growth * speed->alone_token_ms);
}

float
speed_add_response(struct route_speed *speed,
    const struct speed_response *response, int64_t now_ms)
{
	float ms = response->tokens < 2 ? 0 :
	    response->generation_ms / (float)(response->tokens - 1);

	if (response->streaming && response->tokens >= SPEED_TOKENS_MIN) {
		/* A route that was slow gets too few samples to average. */
		if (now_ms - speed->token_at_ms >= SPEED_STALE_MS)
			speed->token_ms = 0;
		update_mean(&speed->token_ms, ms);
		speed->token_at_ms = now_ms;
	}
	/* Tokens that arrive in a burst do not show the server's speed. */
	if (ms >= 1) {
		update_alone(speed, ms, response->alone, SHARED_GROWTH);
		return ms;
	}
	/* The total time includes any wait for a slot, which has no bound. */
	if (response->work > 0)
		update_alone(speed, response->took_ms / response->work,
		    response->alone, 1);
	return 0;
}

float
speed_prompt_token_ms(const struct route_speed *speed, bool cached)
{
	const struct speed_cost *cost = &speed->costs[cached];

	return cost->ms > 0 ? cost->ms / cost->tokens : 0;
}

double
speed_slowest_prompt_rate(const struct route_speed *speed)
{
	if (speed->slowest_before > 0 && speed->slowest_before < speed->slowest)
		return (double)speed->slowest_before;
	return (double)speed->slowest;
}

float
speed_first_token_ms(const struct route_speed *speed, uint64_t prompt_tokens)
{
	if (speed->first.ms == 0)
		return 0;
	return speed->first.ms *
	    fmaxf(1, (float)prompt_tokens / speed->first.tokens);
}

bool
speed_has_bound(const struct route_speed *speed, bool non_streaming)
{
	return speed->bounds[non_streaming].took_ms > 0;
}

/* Return the longest wait that healthy work explains, with a margin. */
static double
expected_ms(const struct route_speed *speed, bool non_streaming,
    uint64_t tokens)
{
	return 3 * (double)speed->bounds[non_streaming].rest_ms +
	    2 * slowest_prompt_ms(speed, tokens);
}

int64_t
speed_wait_ms(const struct route_speed *speed, enum speed_wait consequence,
    bool non_streaming, uint64_t prompt_tokens)
{
	const struct wait_rule *rule = &waits[consequence];
	double least_ms = non_streaming ? rule->non_streaming_least_ms :
	    rule->least_ms;
	double ms = rule->multiple *
	    expected_ms(speed, non_streaming, prompt_tokens);

	ms = MAX(least_ms, ms) + rule->added_ms +
	    (rule->adds_load ? (double)speed->load_ms : 0);
	return ms < (double)SPEED_NEVER_MS ? (int64_t)ms : SPEED_NEVER_MS;
}

/*
 * The time for the prompt is estimated in two ways, because either estimate
 * can be far too high.  The prompt speed may be unknown, and a response that
 * is mostly generation does not take longer in proportion to its prompt.
 */
int64_t
speed_overdue_ms(const struct route_speed *speed, bool non_streaming,
    uint32_t prompt_tokens, double factor)
{
	const struct speed_bound *bound = &speed->bounds[non_streaming];
	double by_speed, by_length = factor * (double)bound->took_ms;

	if (bound->took_ms == 0)
		return 0;
	by_speed = by_length +
	    fmin(factor, 2) * slowest_prompt_ms(speed, prompt_tokens);
	by_length *= fmax(1, prompt_tokens /
	    fmax(1, (double)bound->prompt_tokens));
	return (int64_t)fmax(SPEED_WAIT_MIN_MS, fmin(by_speed, by_length));
}
