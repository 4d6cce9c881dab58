#include <assert.h>

#include "schedule/silence.h"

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

void
silence_answered(struct silence *silence,
    const struct silence_request *request, int64_t now_ms)
{
	remove_request(silence, request);
	silence_heard(silence, now_ms);
	silence->started++;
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
silence_left(struct silence *silence, const struct route_speed *speed,
    const struct silence_request *request, int64_t now_ms)
{
	bool lasts = silence_lasts(silence, speed, SPEED_AVOID, now_ms);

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

/* Return when the pending requests will have waited too long, or INT64_MAX. */
static int64_t
deadline_ms(const struct silence *silence, const struct route_speed *speed,
    enum speed_wait consequence)
{
	bool whole = silence->whole > 0;

	if (silence->owed == 0 || !speed_has_bound(speed, whole))
		return INT64_MAX;
	return silence->received_ms +
	    speed_wait_ms(speed, consequence, whole, silence->tokens);
}

int64_t
silence_begins_ms(const struct silence *silence,
    const struct route_speed *speed)
{
	return silence->gone ? INT64_MIN :
	    deadline_ms(silence, speed, SPEED_AVOID);
}

bool
silence_lasts(const struct silence *silence, const struct route_speed *speed,
    enum speed_wait consequence, int64_t now_ms)
{
	if (silence->gone && silence->owed == 0)
		return now_ms < silence->trial_ms;
	/* Allow only one trial at a time. */
	if (silence->gone && consequence == SPEED_AVOID)
		return true;
	return now_ms > deadline_ms(silence, speed, consequence);
}
