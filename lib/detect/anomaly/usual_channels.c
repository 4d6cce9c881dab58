/* Measures how one metric deviates from its baseline, in several channels. */
#include "detect/anomaly/usual_parts.h"

/* Changes below this share of the level are ignored. */
#define DEAD_BAND	0.002f
/* Share of the level that is added to keep ratios finite near zero. */
#define RATIO_PAD	0.05f
/* Periods that the short means need to recover after a gap. */
#define RUN_MIN		16
#define PERIODS_MAX	1e6f
#define VISITS_MIN	2
#define VISITS_MAX	60
/*
 * Limit a profile update to this multiple of the mean error, so that a single
 * event does not distort the profile.
 */
#define PROFILE_PULL	4
/* Holt's damped trend. */
#define HOLT_LEVEL	0.3f
#define HOLT_TREND	0.05f
#define HOLT_DAMPING	0.9f

static float
dead_band(const struct usual_baseline *b)
{
	return DEAD_BAND * fabsf(b->mean256) + TINY;
}

static float
forecast(const struct usual_baseline *b)
{
	return b->level + HOLT_DAMPING * b->trend;
}

/*
 * Return the expected value for a time slot, or NaN if it is unknown.
 * Weekdays and weekends substitute for each other if one has too little data.
 */
static float
profile_at(const struct usual_baseline *b, unsigned slot)
{
	if (b->visits[slot] < VISITS_MIN)
		slot = (slot + DAY_SLOTS) % (2 * DAY_SLOTS);
	return b->visits[slot] < VISITS_MIN ? NAN : b->profile[slot];
}

static void
learn_profile(struct usual_baseline *b, float x, unsigned slot, float rate)
{
	float miss = x - b->profile[slot], max = PROFILE_PULL * b->misses;

	if (b->visits[slot] > 0)
		follow(&b->misses, fabsf(miss), rate);
	if (b->visits[slot] > VISITS_MIN && max > 0)
		x = b->profile[slot] + within(miss, max);
	if (b->visits[slot] < VISITS_MAX)
		b->visits[slot]++;
	follow(&b->profile[slot], x, 1.0f / (float)b->visits[slot]);
}

/* Update the moving averages, using plain averages while values are few. */
static void
learn(struct usual_baseline *b, float x, unsigned slot)
{
	float all, run, move = b->run > 0 ? fabsf(x - b->last) : b->moves512;
	float ahead = forecast(b), before = b->mean16;

	b->periods = smaller(b->periods + 1, PERIODS_MAX);
	b->run = smaller(b->run + 1, PERIODS_MAX);
	all = 1 / b->periods;
	run = 1 / b->run;
	follow(&b->mean16, x, larger(run, 1.0f / 16));
	/*
	 * Shift the long means after a gap, so that a change during the gap is
	 * not seen as a rise.  The daily profile still detects such a change.
	 */
	if (b->run <= RUN_MIN && b->run < b->periods) {
		b->mean256 = within(b->mean256 + b->mean16 - before, VALUE_MAX);
		b->mean512 = within(b->mean512 + b->mean16 - before, VALUE_MAX);
	}
	follow(&b->mean64, x, larger(run, 1.0f / 64));
	follow(&b->mean256, x, larger(all, 1.0f / 256));
	follow(&b->mean512, x, larger(all, 1.0f / 512));
	follow(&b->moves12, move, larger(all, 1.0f / 12));
	follow(&b->moves512, move, larger(all, 1.0f / 512));
	b->level = ahead;
	follow(&b->level, x, larger(run, HOLT_LEVEL));
	follow(&b->trend, b->run > 1 ? HOLT_DAMPING * b->trend +
	    HOLT_LEVEL * HOLT_TREND * (x - ahead) : 0, 1);
	b->last = x;
	learn_profile(b, x, slot, larger(all, 1.0f / 512));
}

void
usual_channels_open(struct usual_track *track,
    const struct usual_period *period)
{
	struct usual_baseline *b = &track->baseline;

	if (period->gap)
		b->run = 0;
	track->step = b->run < RUN_MIN ? NAN : (track->value - forecast(b)) /
	    (b->moves512 + 5 * dead_band(b));
}

/* Return the better fit of the two candidate slots, or NaN if unknown. */
static float
expect(const struct usual_baseline *b, float x,
    const struct usual_period *period, float *vote)
{
	float own = profile_at(b, period->slot), rival;

	if (period->rival == period->slot || isnan(own))
		return own;
	if (isnan(rival = profile_at(b, period->rival)))
		return rival;
	*vote = (fabsf(x - own) - fabsf(x - rival)) /
	    (fabsf(x - own) + fabsf(x - rival) + b->misses + dead_band(b));
	return *vote > 0 ? rival : own;
}

float
usual_channels_step(struct usual_track *track,
    const struct usual_period *period, float hinge)
{
	struct usual_baseline *b = &track->baseline;
	float x = track->value, band = dead_band(b), vote = 0;
	float pad = RATIO_PAD * fabsf(b->mean256) + TINY;
	float off[CHANNELS], season, ratio;

	memset(track->excess, 0, sizeof(track->excess));
	if (isnan(x))
		return 0;
	season = expect(b, x, period, &vote);
	track->expected = isnan(season) ? b->mean512 : season;
	ratio = smaller((fabsf(x) + pad) / (fabsf(b->mean64) + pad), VALUE_MAX);
	off[CHANNEL_SEASON] = fabsf(x - season) - band;
	off[CHANNEL_RATIO] = fabsf(logf(larger(ratio, TINY))) - DEAD_BAND;
	off[CHANNEL_STEP] = fabsf(x - forecast(b)) - band;
	off[CHANNEL_UNUSED] = NAN;
	off[CHANNEL_ALONE] = off[CHANNEL_STEP] > 0 || b->moves512 > band ?
	    fabsf(track->step) : 0;
	learn(b, x, period->slot);
	off[CHANNEL_SHIFT] = fabsf(b->mean16 - b->mean512) - band;
	off[CHANNEL_RISE] = b->mean16 - b->mean256 - band;
	off[CHANNEL_UNREST] = b->moves12 > b->moves512 + band ?
	    log2f(b->moves12 / (b->moves512 + band)) : 0;
	for (size_t c = 0; c < CHANNELS; c++)
		if (!isnan(off[c]) && (b->run > RUN_MIN || c == CHANNEL_SEASON))
			track->excess[c] = larger(usual_rank_step(&b->ranks[c],
			    off[c]) - hinge, 0);
	return vote;
}
