#include "schedule/pool.h"

#include <math.h>

#include "lib/hash.h"
#include "schedule/internal.h"

#define CHECK_MS	250
#define CLAIM_MS	1000
/* A higher class may pass a claim this many times as often. */
#define CLASS_PASSES	4
/* Leave space for the chat template, a canary and errors of the estimate. */
#define SPARE_TOKENS	32
#define PROMPT_MARGIN	1.03f
/* A prompt shows the density if its bytes exceed its estimate by this much. */
#define SAMPLE_MIN	128
#define DENSITY_MAX	3.0f
/* Clients send a limit of this size or more by default, and rarely reach it. */
#define PLAUSIBLE_MAX	4096
/* The most output that is assumed after an exhaustion, unless more was seen. */
#define GUESS_MAX	2048
/* Estimates rise at once, and fall by these shares of the difference. */
#define DENSITY_WEIGHT	0.25f
#define UNUSED_WEIGHT	0.5f
#define OUTPUT_WEIGHT	0.125f

void
pool_update(struct sched_route *route, uint32_t shared_tokens)
{
	struct token_pool *pool = &route->pool;
	uint32_t context = route->replica.context_limit;

	/* A server that is restarting or asleep reports no sizes. */
	if (!route->loaded) {
		shared_tokens = pool->listed;
		context = pool->context;
	}
	if (pool->listed == shared_tokens && pool->context == context &&
	    !route->backend->restarted)
		return;
	*pool = (struct token_pool){ .tokens = shared_tokens,
		.listed = shared_tokens, .context = context,
		.reserved = pool->reserved };
}

/* A request that was queued before the pool was known has not been measured. */
static struct ticket_size
size_of(const struct ticket *ticket)
{
	if (ticket->size.results > 0 ||
	    (ticket->needs.capabilities & MODEL_EMBEDDING) != 0)
		return ticket->size;
	return (struct ticket_size){ .estimate = ticket->prompt_tokens,
		.bytes = (uint32_t)MIN(4 * (uint64_t)ticket->prompt_tokens,
		    UINT32_MAX), .results = 1 };
}

static bool
has_tools(const struct ticket *ticket)
{
	return (ticket->needs.capabilities & MODEL_TOOLS) != 0;
}

/* Until the server has counted a prompt, assume a token for each byte. */
static float
expect_prompt(const struct token_pool *pool, const struct ticket *ticket,
    const struct ticket_size *size)
{
	bool which = has_tools(ticket) && pool->has_density[true];
	float density = pool->has_density[which] ? pool->density[which] : 1;

	return PROMPT_MARGIN * ((float)size->estimate + density *
	    (float)(size->bytes - MIN(size->estimate, size->bytes)));
}

/* Return the most tokens that one request can have in its slot. */
static float
slot_tokens(const struct token_pool *pool)
{
	return (float)(pool->context > 0 ? pool->context : pool->tokens);
}

/* Return whether the limit may have been chosen for this very request. */
static bool
is_plausible(const struct token_pool *pool, uint32_t limit)
{
	return limit > 0 && limit < PLAUSIBLE_MAX &&
	    (float)limit < slot_tokens(pool);
}

static float
expect_output(const struct token_pool *pool, const struct ticket *ticket,
    uint32_t limit)
{
	float most = limit > 0 ? (float)limit : slot_tokens(pool);

	/* Only a few retries are allowed, so assume the worst. */
	if (ticket->retry.exhaustions > 0)
		return most;
	return fminf(most, fmaxf(pool->output,
	    is_plausible(pool, limit) ? most * (1 - pool->unused) : 0));
}

static uint32_t
need_of(const struct token_pool *pool, const struct ticket *ticket)
{
	const struct ticket_size size = size_of(ticket);
	float results = (float)size.results, tokens;

	if (size.bytes == 0)
		return 0;
	if (ticket->retry.exhaustions > 1)
		return pool->tokens;
	tokens = expect_prompt(pool, ticket, &size) +
	    results * (expect_output(pool, ticket, size.limit) + SPARE_TOKENS);
	return (uint32_t)fminf(fminf(tokens, results * slot_tokens(pool)),
	    (float)pool->tokens);
}

static uint64_t
key_of(const struct ticket *ticket)
{
	return hash_mix(ticket->caller ^
	    hash_mix((uint64_t)ticket->prompt_tokens << 32 |
	    ticket->size.limit)) | 1;
}

bool
pool_fits(const struct sched_route *route, const struct ticket *ticket)
{
	const struct token_pool *pool = &route->pool;

	return pool->reserved + need_of(pool, ticket) <= pool->tokens;
}

/* Return the tokens that this request must leave for an earlier one. */
static uint32_t
claimed_from(const struct pool_claim *claim, const struct ticket *ticket,
    int64_t now_ms)
{
	if (now_ms >= claim->until_ms || claim->key == key_of(ticket) ||
	    claim->passes < POOL_PASSES_MAX *
	    (ticket->class > claim->class ? CLASS_PASSES : 1u))
		return 0;
	return claim->tokens;
}

static void
renew_claim(struct pool_claim *claim, const struct ticket *ticket,
    uint32_t need, int64_t now_ms)
{
	uint64_t key = key_of(ticket);

	if (claim->key != key && now_ms < claim->until_ms)
		return;
	*claim = (struct pool_claim){ .key = key, .until_ms = now_ms + CLAIM_MS,
		.tokens = need, .passes = claim->key == key ? claim->passes : 0,
		.class = ticket->class };
}

bool
pool_holds(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms, int64_t *later_ms)
{
	struct token_pool *pool = &route->pool;
	uint32_t need = need_of(pool, ticket);

	if (need == 0 || pool->reserved + need +
	    claimed_from(&pool->claim, ticket, now_ms) <= pool->tokens)
		return false;
	if (ticket->state == TICKET_WAITS)
		renew_claim(&pool->claim, ticket, need, now_ms);
	*later_ms = MIN(now_ms + CHECK_MS, *later_ms);
	return true;
}

void
pool_reserve(struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct token_pool *pool = &route->pool;

	ticket->attempt.reserved = need_of(pool, ticket);
	pool->reserved += ticket->attempt.reserved;
	if (pool->claim.key == key_of(ticket))
		pool->claim = (struct pool_claim){ 0 };
	else if (now_ms < pool->claim.until_ms && ticket->attempt.reserved > 0)
		pool->claim.passes++;
}

void
pool_extend(struct ticket *ticket)
{
	struct sched_route *route = ticket->route;
	struct token_pool *pool = &route->pool;
	const struct ticket_size size = size_of(ticket);
	uint32_t used = (uint32_t)fminf(expect_prompt(pool, ticket, &size) +
	    (float)ticket->report.stream_events, (float)pool->tokens);

	if (size.bytes == 0 || used <= ticket->attempt.reserved)
		return;
	pool->reserved += used - ticket->attempt.reserved;
	ticket->attempt.reserved = used;
}

static void
learn_density(struct token_pool *pool, const struct ticket *ticket)
{
	const struct ticket_size *size = &ticket->size;
	bool which = has_tools(ticket);
	float sample, *density = &pool->density[which];

	/* The count of a resumed prompt includes the earlier output. */
	if (ticket->report.prompt_counted == 0 || ticket->report.resumes ||
	    size->results != 1 ||
	    size->bytes < (uint64_t)size->estimate + SAMPLE_MIN)
		return;
	sample = ((float)ticket->report.prompt_counted -
	    (float)size->estimate) / (float)(size->bytes - size->estimate);
	sample = fminf(fmaxf(sample, 0), DENSITY_MAX);
	if (!pool->has_density[which] || sample > *density)
		*density = sample;
	else
		*density += DENSITY_WEIGHT * (sample - *density);
	pool->has_density[which] = true;
}

static void
learn_output(struct token_pool *pool, const struct ticket *ticket, float tokens)
{
	uint32_t limit = ticket->size.limit;
	float unused;

	if (ticket->report.resumes)
		tokens += (float)ticket->retry.generated;
	if (is_plausible(pool, limit)) {
		unused = fmaxf(0, 1 - tokens / (float)limit);
		pool->unused = fminf(unused, pool->unused +
		    UNUSED_WEIGHT * (unused - pool->unused));
	}
	/* A response that reaches its limit says nothing about longer ones. */
	if (pool->output > 0 && (limit == 0 || tokens < (float)limit))
		pool->output += OUTPUT_WEIGHT * (tokens - pool->output);
	if (pool->output > 0)
		pool->output = fmaxf(pool->output, tokens);
}

/* A size that had to be guessed only grows, as requests show that it must. */
static void
raise_guess(struct token_pool *pool, float tokens)
{
	if (pool->context == 0)
		pool->tokens = MAX(pool->tokens,
		    (uint32_t)fminf(tokens, (float)INT32_MAX));
}

/*
 * Either the prompts or the responses were longer than expected, so distrust
 * both estimates.  If no context size is known, take a little less than what
 * was running.  The first request to fail may be much smaller than the others,
 * so each one that was admitted without a reservation adds to that guess.
 */
static void
learn_exhaustion(struct sched_route *route, const struct ticket *ticket,
    float tokens)
{
	struct token_pool *pool = &route->pool;
	uint32_t limit = ticket->size.limit;

	if (pool->tokens == 0)
		pool->tokens = pool->context;
	if (ticket->attempt.reserved == 0)
		raise_guess(pool, 0.75f * MAX(2.0f, (float)route->in_flight) *
		    ((float)size_of(ticket).bytes + tokens));
	for (size_t i = 0; i < ARRAY_SIZE(pool->density); i++)
		pool->has_density[i] &= pool->density[i] > 1;
	pool->unused = 0;
	pool->output = fmaxf(pool->output, is_plausible(pool, limit) ?
	    (float)limit : fmaxf(2 * tokens,
	    fminf((float)pool->tokens / 8, GUESS_MAX)));
}

/*
 * Holding requests cannot prevent what a single one has caused.  Another
 * cluster has many servers, and its routers hold requests themselves.
 */
static bool
is_preventable(const struct sched_route *route, const struct ticket *ticket)
{
	return !route->in_remote_cluster &&
	    (route->in_flight + route->others > 1 ||
	    route->stats.shared_ms >= ticket->attempt.dispatched_ms);
}

void
pool_release(struct ticket *ticket, enum ticket_outcome outcome,
    unsigned int tokens)
{
	struct sched_route *route = ticket->route;

	if (outcome == TICKET_DONE && tokens > 0) {
		learn_density(&route->pool, ticket);
		learn_output(&route->pool, ticket,
		    (float)tokens / (float)MAX(1, ticket->size.results));
		if (route->pool.tokens > 0 && ticket->size.results == 1)
			raise_guess(&route->pool, (float)tokens +
			    (float)ticket->report.prompt_counted);
	} else if (outcome == TICKET_CROWDED) {
		ticket->retry.exhaustions++;
		ticket->retry.generated += tokens;
		if (is_preventable(route, ticket))
			learn_exhaustion(route, ticket, (float)tokens);
	}
	route->pool.reserved -= ticket->attempt.reserved;
	ticket->attempt.reserved = 0;
}
