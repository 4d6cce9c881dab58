#include <assert.h>
#include <math.h>

#include "schedule/silence.h"

#define SPEED_SLOW	20	/* assumed prompt tokens per second */
/* A lower sample reduces the estimate by 1/FIRST_FADES of the difference. */
#define FIRST_FADES	16
/*
 * Non-streaming estimates decay more slowly, because those responses vary more
 * in length.
 */
#define WHOLE_FADES	64
#define PROMPT_FADES	8

static double
prompts_ms(const struct silence *silence, uint64_t tokens)
{
	return 1000 * (double)tokens / (silence->speed > 0 ?
	    (double)silence->speed : SPEED_SLOW);
}

static float
usual_ms(const struct silence *silence, bool whole)
{
	return whole ? silence->whole_ms : silence->first_ms;
}

/* Return the longest normal wait for prompts with this many tokens in total. */
static int64_t
explained_ms(const struct silence *silence, uint64_t tokens, bool whole)
{
	int64_t least_ms = whole ? SILENCE_WHOLE_MIN_MS : SILENCE_MIN_MS;
	double ms = 3 * (double)usual_ms(silence, whole) +
	    2 * prompts_ms(silence, tokens);

	return ms > (double)least_ms ? (int64_t)ms : least_ms;
}

/* Return the silence threshold, or INT64_MAX if there is no baseline yet. */
static int64_t
threshold_ms(const struct silence *silence)
{
	bool whole = silence->whole > 0;

	return usual_ms(silence, whole) == 0 ? INT64_MAX :
	    explained_ms(silence, silence->tokens, whole);
}

void
silence_given(struct silence *silence, const struct silence_request *request,
    int64_t now_ms)
{
	if (silence->owed++ == 0)
		silence->received_ms = now_ms;
	silence->whole += request->whole;
	silence->tokens += request->prompt_tokens;
}

static void
remove_request(struct silence *silence, const struct silence_request *request)
{
	assert(silence->owed > 0);
	silence->owed--;
	silence->whole -= request->whole;
	silence->tokens -= request->prompt_tokens;
}

/*
 * Update an estimate of the normal wait.  An increase takes effect at once,
 * but is capped at about double, because the sample may come from a hang.
 */
static void
update_estimate(float *usual_ms, double took_ms, float fades)
{
	float took = took_ms < 1 ? 1 : (float)took_ms;
	float max = 2 * *usual_ms + 500;

	if (*usual_ms == 0 || (took > *usual_ms && took < max))
		*usual_ms = took;
	else if (took > *usual_ms)
		*usual_ms = max;
	else
		*usual_ms -= (*usual_ms - took) / fades;
}

static void
learn_baseline(struct silence *silence, const struct silence_request *request,
    int64_t took_ms)
{
	struct silence_baseline *baseline = &silence->baseline[request->whole];

	baseline->prompt_tokens += ((float)request->prompt_tokens -
	    baseline->prompt_tokens) /
	    (baseline->took_ms == 0 ? 1 : PROMPT_FADES);
	update_estimate(&baseline->took_ms, (double)took_ms,
	    request->whole ? WHOLE_FADES : FIRST_FADES);
}

void
silence_answered(struct silence *silence,
    const struct silence_request *request, int64_t took_ms, int64_t now_ms)
{
	double rest_ms = (double)took_ms -
	    prompts_ms(silence, request->prompt_tokens);

	remove_request(silence, request);
	silence_heard(silence, now_ms);
	silence->started++;
	learn_baseline(silence, request, took_ms);
	if (request->whole)
		update_estimate(&silence->whole_ms, rest_ms, WHOLE_FADES);
	else
		update_estimate(&silence->first_ms, rest_ms, FIRST_FADES);
}

/*
 * The time for the prompt is estimated in two ways, because either estimate
 * can be far too high.  The prompt speed may be unknown, and a response that
 * is mostly generation does not take longer in proportion to its prompt.
 */
int64_t
silence_overdue_ms(const struct silence *silence,
    const struct silence_request *request, double factor)
{
	const struct silence_baseline *baseline =
	    &silence->baseline[request->whole];
	double by_speed, by_length = factor * (double)baseline->took_ms;

	if (baseline->took_ms == 0)
		return 0;
	by_speed = by_length +
	    fmin(factor, 2) * prompts_ms(silence, request->prompt_tokens);
	by_length *= fmax(1, request->prompt_tokens /
	    fmax(1, (double)baseline->prompt_tokens));
	return (int64_t)fmax(SILENCE_MIN_MS, fmin(by_speed, by_length));
}

static int64_t
trial_pause_ms(const struct silence *silence)
{
	int64_t pause_ms = (int64_t)SILENCE_TRIAL_MS << silence->failed_trials;

	return pause_ms < SILENCE_TRIAL_MAX_MS ? pause_ms :
	    SILENCE_TRIAL_MAX_MS;
}

void
silence_abandoned(struct silence *silence, int64_t dispatched_ms,
    int64_t now_ms)
{
	if (silence->gone && dispatched_ms >= silence->trial_ms &&
	    trial_pause_ms(silence) < SILENCE_TRIAL_MAX_MS)
		silence->failed_trials++;
	if (silence->abandoned < SILENCE_ABANDONED_MAX)
		silence->abandoned++;
	silence->abandoned_ms = now_ms;
	silence->gone |= silence->abandoned == SILENCE_ABANDONED_MAX;
	silence->trial_ms = now_ms + trial_pause_ms(silence);
}

bool
silence_is_ejected(const struct silence *silence)
{
	return silence->gone && silence->abandoned > 0;
}

void
silence_left(struct silence *silence, const struct silence_request *request,
    int64_t now_ms)
{
	bool lasts = silence_lasts(silence, now_ms);

	remove_request(silence, request);
	if (!lasts || silence->owed > 0)
		return;
	silence->gone = true;
	silence->trial_ms = now_ms + trial_pause_ms(silence);
}

void
silence_heard(struct silence *silence, int64_t now_ms)
{
	silence->received_ms = now_ms;
	silence->gone = false;
	silence->abandoned = silence->failed_trials = 0;
}

bool
silence_lags(const struct silence *silence, int64_t now_ms)
{
	return now_ms - silence->received_ms > SILENCE_LAG_MS;
}

int64_t
silence_begins_ms(const struct silence *silence)
{
	int64_t patience;

	if (silence->gone)
		return INT64_MIN;
	patience = silence->owed == 0 ? INT64_MAX : threshold_ms(silence);
	return patience == INT64_MAX ? INT64_MAX :
	    silence->received_ms + patience;
}

bool
silence_lasts(const struct silence *silence, int64_t now_ms)
{
	/* Allow only one trial at a time. */
	if (silence->gone)
		return silence->owed > 0 || now_ms < silence->trial_ms;
	return now_ms > silence_begins_ms(silence);
}

/*
 * Return whether the silence has lasted longer than the threshold multiplied
 * by "times", plus the model's load time and more_ms.
 */
static bool
outlasts(const struct silence *silence, int64_t now_ms, int64_t times,
    int64_t more_ms)
{
	int64_t patience = threshold_ms(silence);

	return silence->owed > 0 && silence->whole == 0 &&
	    patience < INT64_MAX / 4 &&
	    now_ms - silence->received_ms > times * patience + more_ms +
	    (int64_t)silence->load_ms;
}

bool
silence_is_lost(const struct silence *silence, int64_t now_ms)
{
	return outlasts(silence, now_ms, 2, SILENCE_LOST_MS);
}

bool
silence_is_sure(const struct silence *silence, int64_t now_ms)
{
	return silence->owed == 0 ? silence_lasts(silence, now_ms) :
	    outlasts(silence, now_ms, 1, 0);
}

bool
silence_exceeds(const struct silence *silence, uint64_t tokens,
    int64_t waited_ms)
{
	return waited_ms > explained_ms(silence, tokens, false);
}

bool
silence_is_passed(const struct silence *silence,
    const struct silence_request *request, int64_t waited_ms, uint32_t started,
    unsigned int limit)
{
	double ms = 6 * (double)silence->first_ms + 4 * prompts_ms(silence,
	    request->prompt_tokens) + (double)silence->load_ms;

	return !request->whole && silence->first_ms > 0 &&
	    (double)waited_ms > ms + SILENCE_LOST_MS &&
	    silence->started - started > 2 * limit;
}

void
prompt_speed_add(struct prompt_speed *speed, float tokens_per_s, int64_t now_ms)
{
	if (!(tokens_per_s > 0))
		return;
	if (speed->slowest == 0 ||
	    now_ms - speed->turned_ms >= PROMPT_SPEED_TURN_MS) {
		speed->before = speed->slowest;
		speed->slowest = tokens_per_s;
		speed->turned_ms = now_ms;
	} else if (speed->slowest > tokens_per_s)
		speed->slowest = tokens_per_s;
}

double
prompt_speed_slowest(const struct prompt_speed *speed)
{
	if (speed->before > 0 && speed->before < speed->slowest)
		return (double)speed->before;
	return (double)speed->slowest;
}
