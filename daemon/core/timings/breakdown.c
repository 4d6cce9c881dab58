#include "core/timings/breakdown.h"

#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/token_speed.h"

/* A smaller share of all the time is not worth a remedy. */
#define LOSS_MIN_SHARE		0.2
#define DOMINANT_MS		10000
#define DOMINANT_REQUESTS	3
#define LONG_PROMPT		128	/* tokens, as in the phrase below */

static const struct {
	enum diagnosis_cause	 cause;
	const char		*phrase;	/* completes "8 s went to" */
	const char		*advice;
	const char		*ollama;	/* its advice, if different */
} losses[TIME_LOSSES] = {
	[LOSS_WAIT] = { DIAGNOSIS_OVERLOAD, "waiting for other requests",
	    "add slots or a replica, or send fewer requests at once",
	    "raise OLLAMA_NUM_PARALLEL, or send fewer requests at once" },
	[LOSS_LOAD] = { DIAGNOSIS_RELOAD, "loading the model after pauses",
	    "raise the server's idle timeout to keep the model loaded",
	    "raise keep_alive if the client sets it, and otherwise "
	    "OLLAMA_KEEP_ALIVE" },
	[LOSS_SWAP] = { DIAGNOSIS_RELOAD,
	    "loading the model again after another one was used",
	    "use one model, or models that fit in memory together",
	    "use models that fit in memory together, and check "
	    "OLLAMA_MAX_LOADED_MODELS and OLLAMA_KEEP_ALIVE" },
	[LOSS_RESIZE] = { DIAGNOSIS_RELOAD,
	    "loading the model again with another context size",
	    "use the same context size in all clients",
	    "use the same num_ctx in all clients" },
	[LOSS_MISS] = { DIAGNOSIS_CACHE, "prompt cache misses",
	    "keep each chat on one server, with its earlier turns unchanged",
	    NULL },
	[LOSS_UNCACHED] = { DIAGNOSIS_CACHE,
	    "prompts that missed the prompt cache",
	    "if they continue a chat, keep its tools, system prompt and "
	    "history unchanged; for a routed request, droverctl trace shows "
	    "what changed", NULL },
	[LOSS_PROMPT] = { DIAGNOSIS_OVERLOAD, "prompts of 128 tokens or more",
	    "shorten the prompts, or start them with the same text so that "
	    "the server can reuse it", NULL },
	[LOSS_PAGING] = { DIAGNOSIS_MEMORY,
	    "generating while the model was read from disk (major page faults)",
	    "free memory, raise the server's memory limit or use a smaller "
	    "model", NULL },
};

static const char *const miss_advice[CACHE_MISSES] = {
	[CACHE_MISS_TOOLS] = "make the client send the same tools in the same "
	    "order in every turn",
	[CACHE_MISS_SYSTEM] = "move whatever changes, such as the time, from "
	    "the system prompt to the last message",
	[CACHE_MISS_HISTORY] = "make the client append to a chat without "
	    "editing or dropping earlier messages",
	[CACHE_MISS_EVICTED] = "keep the model loaded, and give the server a "
	    "slot for each active chat",
	[CACHE_MISS_TRUNCATED] = "raise the context size, or start a new chat",
};

struct time_sums {
	double		total_ms, wait_ms, load_ms, prompt_ms, generation_ms;
	/* These cover the responses that show a speed. */
	double		timed_ms, timed_tokens;
	double		lost_ms[TIME_LOSSES], miss_ms[CACHE_MISSES];
	unsigned int	requests[TIME_LOSSES];
	double		loaded_ms;	/* when the last counted load ended */
};

static void
drop_oldest(struct breakdown *breakdown)
{
	memmove(breakdown->responses, breakdown->responses + 1,
	    --breakdown->count * sizeof(breakdown->responses[0]));
}

void
breakdown_add(struct breakdown *breakdown,
    const struct timed_response *response)
{
	if (breakdown->count == BREAKDOWN_REQUESTS)
		drop_oldest(breakdown);
	breakdown->responses[breakdown->count++] = *response;
}

void
breakdown_expire(struct breakdown *breakdown, int64_t now_ms)
{
	while (breakdown->count > 0 &&
	    now_ms - breakdown->responses[0].at_ms > BREAKDOWN_AGE_MS)
		drop_oldest(breakdown);
}

bool
breakdown_is_paging(const struct breakdown *breakdown)
{
	size_t paged = 0;

	for (size_t i = 1; i <= MIN(breakdown->count, 3); i++)
		paged += breakdown->responses[breakdown->count - i].paged;
	return paged >= 2;
}

static void
add_loss(struct time_sums *sums, enum time_loss loss, double ms)
{
	if (ms < LOSS_MIN_MS)
		return;
	sums->lost_ms[loss] += ms;
	sums->requests[loss]++;
}

/* Requests that have waited for the same load do not show that it recurs. */
static void
add_load(struct time_sums *sums, const struct timed_response *response)
{
	const struct request_timing *timing = &response->timing;
	double arrived_ms = (double)response->at_ms - timing->total_ms;

	if (timing->load_ms < LOSS_MIN_MS)
		return;
	sums->lost_ms[response->load_reason] += timing->load_ms;
	if (arrived_ms < sums->loaded_ms)
		return;
	sums->requests[response->load_reason]++;
	sums->loaded_ms = arrived_ms + timing->load_ms;
}

/*
 * A log does not link the turns of a chat.  A prompt may continue the previous
 * one if it is at least as long, and should then have found that one cached.
 */
static double
estimate_miss(const struct request_timing *timing,
    const struct request_timing *previous)
{
	if (previous == NULL || timing->miss_ms > 0 ||
	    timing->load_ms >= LOSS_MIN_MS ||
	    !(timing->prompt_tokens >= previous->prompt_tokens) ||
	    !(timing->cached_tokens < previous->prompt_tokens / 2))
		return 0;
	return timing->prompt_ms *
	    (previous->prompt_tokens - timing->cached_tokens) /
	    (timing->prompt_tokens - timing->cached_tokens);
}

static void
add_response(struct time_sums *sums, const struct timed_response *response,
    const struct request_timing *previous)
{
	const struct request_timing *timing = &response->timing;
	double uncached_ms = estimate_miss(timing, previous);

	sums->total_ms += timing->total_ms;
	sums->wait_ms += timing->wait_ms;
	sums->load_ms += timing->load_ms;
	sums->prompt_ms += timing->prompt_ms;
	sums->generation_ms += timing->generation_ms;
	if (token_speed(timing->tokens, timing->generation_ms) > 0) {
		sums->timed_ms += timing->generation_ms;
		sums->timed_tokens += timing->tokens;
	}
	add_loss(sums, LOSS_WAIT, timing->wait_ms);
	add_load(sums, response);
	add_loss(sums, LOSS_MISS, timing->miss_ms);
	sums->miss_ms[timing->miss] += timing->miss_ms;
	if (response->paged) {
		add_loss(sums, LOSS_PAGING, timing->generation_ms);
	} else if (timing->prompt_tokens >= LONG_PROMPT && timing->tokens > 0) {
		/* An embedding has no output, and cannot avoid its input. */
		add_loss(sums, LOSS_UNCACHED, uncached_ms);
		add_loss(sums, LOSS_PROMPT, timing->prompt_ms -
		    timing->miss_ms - uncached_ms);
	}
}

static void
describe_parts(const struct time_sums *sums, const char *model, size_t count,
    char *text, size_t size)
{
	double rest_ms = sums->total_ms - sums->wait_ms - sums->load_ms -
	    sums->prompt_ms - sums->generation_ms;
	const struct {
		double		 ms;
		const char	*name;
	} parts[] = { { sums->wait_ms, "waiting" },
		{ sums->load_ms, "loading" },
		{ sums->prompt_ms, "reading prompts" },
		{ sums->generation_ms, "generating" },
		{ rest_ms > sums->total_ms / 10 ? rest_ms : 0,
		    "that the server does not break down" } };
	const char *separator = ":";

	str_fmt(text, size, "%s took %.1f s for its last ", CLIP(model, 60),
	    sums->total_ms / 1000);
	if (count > 1)
		str_add(text, size, "%zu ", count);
	str_add(text, size, "complete response%s", count > 1 ? "s" : "");
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		/* A shorter part would be shown as zero. */
		if (parts[i].ms < 50)
			continue;
		str_add(text, size, "%s %.1f s %s", separator,
		    parts[i].ms / 1000, parts[i].name);
		separator = ",";
	}
	if (sums->timed_ms > 0)
		str_add(text, size, " (%.1f tokens/s)",
		    1000 * sums->timed_tokens / sums->timed_ms);
}

/* A model must be loaded once, and a prompt must be read once. */
static enum time_loss
find_largest_loss(const struct time_sums *sums)
{
	double largest_ms = LOSS_MIN_SHARE * sums->total_ms;
	enum time_loss largest = LOSS_NONE;

	for (enum time_loss loss = LOSS_WAIT; loss < TIME_LOSSES; loss++)
		if (sums->lost_ms[loss] > largest_ms &&
		    (sums->requests[loss] > 1 || loss == LOSS_MISS ||
		    loss == LOSS_WAIT)) {
			largest = loss;
			largest_ms = sums->lost_ms[loss];
		}
	return largest;
}

static void
explain_miss(const struct time_sums *sums, struct breakdown_result *result)
{
	enum cache_miss worst = CACHE_MISS_UNKNOWN;

	for (enum cache_miss miss = worst; miss < CACHE_MISSES; miss++)
		if (sums->miss_ms[miss] > sums->miss_ms[worst])
			worst = miss;
	if (worst == CACHE_MISS_UNKNOWN)
		return;
	str_add(result->phrase, sizeof(result->phrase), ", as %s",
	    timing_describe_miss(worst));
	result->advice = miss_advice[worst];
}

void
breakdown_explain(const struct breakdown *breakdown, const char *model,
    enum drover_backend_kind kind, struct breakdown_result *result)
{
	const struct timed_response *responses = breakdown->responses;
	struct time_sums sums = { .total_ms = 0 };
	enum time_loss loss;

	for (size_t i = 0; i < breakdown->count; i++)
		add_response(&sums, &responses[i],
		    i > 0 ? &responses[i - 1].timing : NULL);
	/* Paging prolongs every other part too, but it may have ended. */
	if (breakdown_is_paging(breakdown)) {
		loss = LOSS_PAGING;
	} else {
		sums.lost_ms[LOSS_PAGING] = 0;
		loss = find_largest_loss(&sums);
	}
	*result = (struct breakdown_result){ .loss = loss };
	describe_parts(&sums, model, breakdown->count, result->parts,
	    sizeof(result->parts));
	if (loss == LOSS_NONE)
		return;
	result->dominates = loss == LOSS_PAGING ||
	    (sums.requests[loss] >= DOMINANT_REQUESTS &&
	    sums.lost_ms[loss] >= fmax(DOMINANT_MS, sums.total_ms / 2));
	result->cause = losses[loss].cause;
	result->advice = losses[loss].ollama != NULL &&
	    backend_traits(kind)->ollama_api ? losses[loss].ollama :
	    losses[loss].advice;
	result->lost_ms = sums.lost_ms[loss];
	str_clip(result->phrase, sizeof(result->phrase), losses[loss].phrase);
	if (loss == LOSS_MISS)
		explain_miss(&sums, result);
}
