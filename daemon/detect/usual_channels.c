/* In which ways one metric is unlike what was expected of it. */
#include "detect/usual_parts.h"

/* A move by less than this share of the level is none. */
#define DEAD_BAND	T(dead, 0.002f)
#define MISSED_MAX	3
/* After a gap the short means need this many periods to hold again. */
#define RUN_MIN		16
#define PERIODS_MAX	1e6f
#define VISITS_MIN	2
#define VISITS_MAX	T(visits, 25)
#define HINGE		T(hinge, 2)

/* What the profile says of a slot; NaN if it has not been seen. */
static float
profile_at(const struct usual_baseline *b, unsigned slot)
{
	if (b->visits[slot] < VISITS_MIN)
		slot = (slot + DAY_SLOTS) % (2 * DAY_SLOTS);
	return b->visits[slot] < VISITS_MIN ? NAN : b->profile[slot];
}

static float
squash(float value)
{
	return copysignf(log2f(1 + fabsf(value)), value);
}

#define SHAPE_UNIT	8
#define SHAPE_NEAR	T(near, 1.5f)

/* The distance to the nearest shape seen, if this one is new; else 0. */
static float
shape_step(struct usual_baseline *b, float x, float band)
{
	float scale = 1 / (b->spread + b->moves512 + band + 1 / VALUE_MAX);
	float axes[SHAPE_AXES] = {
		(x - b->mean512) * scale, (b->mean4 - b->mean512) * scale,
		(b->mean16 - b->mean512) * scale, (x - b->last) * scale,
		b->moves12 * scale
	};
	int32_t far[SHAPES] = { 0 }, nearest = INT32_MAX;
	uint8_t now[SHAPE_AXES];
	float distance;

	for (size_t a = 0; a < SHAPE_AXES; a++) {
		now[a] = (uint8_t)smaller(larger(128.5f + SHAPE_UNIT *
		    squash(T(gain, 2) * axes[a]), 1), 255);
		for (size_t s = 0; s < SHAPES; s++) {
			int16_t apart = (int16_t)(now[a] - b->shapes[a][s]);

			far[s] += (uint16_t)(apart * apart);
		}
	}
	for (size_t s = 0; s < SHAPES; s++)
		nearest = far[s] < nearest ? far[s] : nearest;
	distance = sqrtf((float)nearest) / SHAPE_UNIT;
	if (distance < SHAPE_NEAR)
		return 0;
	b->shape_next %= SHAPES;
	for (size_t a = 0; a < SHAPE_AXES; a++)
		b->shapes[a][b->shape_next] = now[a];
	b->shape_next++;
	return b->periods > RUN_MIN + 1 ? distance : 0;
}

static void
learn(struct usual_baseline *b, float x, float forecast, unsigned slot)
{
	float all, run, move = b->run > 0 ? fabsf(x - b->last) : b->moves512;

	b->periods = smaller(b->periods + 1, PERIODS_MAX);
	b->run = smaller(b->run + 1, PERIODS_MAX);
	all = 1 / b->periods;
	run = 1 / b->run;
	follow(&b->mean4, x, larger(run, 1.0f / 4));
	follow(&b->mean16, x, larger(run, 1.0f / 16));
	follow(&b->mean64, x, larger(run, 1.0f / 64));
	follow(&b->mean256, x, larger(all, 1.0f / 256));
	follow(&b->mean512, x, larger(all, 1.0f / 512));
	follow(&b->moves12, move, larger(all, 1.0f / 12));
	follow(&b->moves512, move, larger(all, 1.0f / 512));
	follow(&b->spread, fabsf(x - b->mean512), larger(all, 1.0f / 512));
	b->level = forecast;
	follow(&b->level, x, larger(run, 0.3f));
	follow(&b->trend, b->run > 1 ?
	    0.9f * b->trend + 0.015f * (x - forecast) : 0, 1);
	b->last = x;
	if (b->visits[slot] < VISITS_MAX)
		b->visits[slot]++;
	follow(&b->profile[slot], x, 1.0f / b->visits[slot]);
}

float
usual_channels_step(struct usual_track *track,
    const struct usual_period *period)
{
	struct usual_baseline *b = &track->baseline;
	float x = track->value, r[CHANNELS], band, forecast, pad, vote = 0;
	float season, rival;

	memset(track->excess, 0, sizeof(track->excess));
	if (period->gap || track->missed > MISSED_MAX)
		b->run = 0;
	if (isnan(x)) {
		track->missed += track->missed <= MISSED_MAX;
		return 0;
	}
	track->missed = 0;
	band = DEAD_BAND * fabsf(b->mean256);
	season = profile_at(b, period->slot);
	rival = profile_at(b, period->rival);
	if (period->rival != period->slot && !isnan(season + rival)) {
		vote = (fabsf(x - season) - fabsf(x - rival)) /
		    (fabsf(x - season) + fabsf(x - rival) + b->spread + band +
		    1 / VALUE_MAX);
		season = vote > 0 ? rival : season;
	}
	track->expected = isnan(season) ? b->mean512 : season;
	forecast = b->level + 0.9f * b->trend;
	pad = 0.05f * fabsf(b->mean256) + 1 / VALUE_MAX;
	r[CHANNEL_SEASON] = fabsf(x - season) - band;
	r[CHANNEL_RATIO] = fabsf(logf((fabsf(x) + pad) /
	    (fabsf(b->mean64) + pad))) - DEAD_BAND;
	r[CHANNEL_STEP] = fabsf(x - forecast) - band;
	r[CHANNEL_SHAPE] = b->run >= RUN_MIN ? shape_step(b, x, band) : NAN;
	r[CHANNEL_ALONE] = fabsf(x - b->mean512) > band ?
	    fabsf(track->alone) : 0;
	learn(b, x, forecast, period->slot);
	r[CHANNEL_SHIFT] = fabsf(b->mean16 - b->mean512) - band;
	r[CHANNEL_RISE] = b->mean16 - b->mean256 - band;
	r[CHANNEL_UNREST] = b->moves12 > band + b->moves512 ?
	    log2f(b->moves12 / (b->moves512 + band + 1 / VALUE_MAX)) : 0;
	for (size_t c = 0; c < CHANNELS; c++)
		if (!isnan(r[c]) && (b->run > RUN_MIN || c == CHANNEL_SEASON))
			track->excess[c] = larger(usual_rank_step(&b->ranks[c],
			    r[c]) - HINGE, 0);
	return vote;
}
