/*
 * One score of all channels of all metrics, and the alarm that it raises.
 *
 * A channel's evidence is the logarithm of the sum over the metrics, so that
 * several ways of being unusual count for more than many metrics that tell
 * the same.  The score is the evidence over a level that the object's own
 * past sets: by rank again, among the peaks of the hours of the last week.
 */
#include "detect/usual_parts.h"

/* The share of the last period's evidence in this one's. */
#define LEAK		0.3f
/* The level of an object that has never stirred, over sqrt(metrics). */
#define FLOOR		0.62f
/* To that is added this much of the peak that is reached twice a day. */
#define PEAK_SHARE	0.5f
/* And this for each recent alarm; with many metrics the peaks see to that. */
#define HABIT		0.12f
#define HABIT_MS	(10 * DAY_MS)
/* An alarm is over when the score has been low for both of these. */
#define CALM_MS		HOUR_MS
#define CALM_PERIODS	24
/* An alarm that stands is raised again at so many times its worst. */
#define WORSE		2
#define WORSE_AFTER_MS	(HOUR_MS / 4)

/*
 * A single metric is judged by where it is: its quick moves are noise until
 * others move with it.  With n metrics a weight is 1/n of the first and the
 * rest of the second.
 */
static const struct {
	float	single, many;
} weights[CHANNELS] = {
	[CHANNEL_SEASON] =	{ 2, 0.75f },
	[CHANNEL_SHIFT] =	{ 1, 0 },
	[CHANNEL_RISE] =	{ 0, 1 },
	[CHANNEL_RATIO] =	{ 1, 1 },
	[CHANNEL_UNREST] =	{ 0, 1 },
	[CHANNEL_STEP] =	{ 0, 0.75f },
	[CHANNEL_JOLT] =	{ 0, 1 },
	[CHANNEL_ALONE] =	{ 0, 0.75f },
};

static void
cause_add(struct usual_verdict *verdict, struct usual_cause cause)
{
	size_t at = verdict->cause_count;

	if (at < USUAL_CAUSES)
		verdict->cause_count++;
	for (; at > 0 && verdict->causes[at - 1].share < cause.share; at--)
		if (at < USUAL_CAUSES)
			verdict->causes[at] = verdict->causes[at - 1];
	if (at < USUAL_CAUSES)
		verdict->causes[at] = cause;
}

static float
evidence(const struct usual *usual, float metrics,
    struct usual_verdict *verdict)
{
	float sums[CHANNELS] = { 0 }, worth[CHANNELS], total = 0;

	for (size_t i = 0; i < usual->count; i++)
		for (size_t c = 0; c < CHANNELS; c++)
			sums[c] += usual->tracks[i].excess[c];
	for (size_t c = 0; c < CHANNELS; c++) {
		worth[c] = sums[c] > 0 ? log1pf(sums[c]) * (weights[c].many +
		    (weights[c].single - weights[c].many) / metrics) : 0;
		total += worth[c];
		worth[c] /= larger(sums[c], TINY);
	}
	verdict->cause_count = 0;
	for (size_t i = 0; i < usual->count && total > 0; i++) {
		const struct usual_track *track = &usual->tracks[i];
		float part = 0;

		for (size_t c = 0; c < CHANNELS; c++)
			part += worth[c] * track->excess[c];
		if (part > 0)
			cause_add(verdict, (struct usual_cause){ i,
			    track->value, track->expected,
			    smaller(part / total, 1) });
	}
	return total;
}

/* Of the peaks kept, the one that was passed so many times a day. */
static float
peak_passed(const struct usual_judge *judge, int64_t times)
{
	float top[2 * PEAK_HOURS / 24 + 1] = { 0 };
	size_t last = (size_t)(times *
	    (judge->hours < PEAK_HOURS ? judge->hours : PEAK_HOURS) / 24);

	for (size_t hour = 0; hour < PEAK_HOURS; hour++) {
		float peak = judge->peaks[hour];
		size_t at = last;

		if (peak <= top[last])
			continue;
		for (; at > 0 && top[at - 1] < peak; at--)
			top[at] = top[at - 1];
		top[at] = peak;
	}
	return top[last];
}

/* An alarm counts as one peak: a long one must not blunt a whole week. */
static void
keep_peak(struct usual_judge *judge, int64_t length_ms)
{
	judge->peak = larger(judge->evidence, judge->peak);
	if ((judge->hour_ms += length_ms) < HOUR_MS)
		return;
	judge->hour_ms = 0;
	judge->peaks[judge->hours++ % PEAK_HOURS] =
	    judge->stands ? 0 : judge->peak;
	if (!judge->stands)
		judge->peak = 0;
	judge->daily = peak_passed(judge, 1);
	judge->twice_daily = peak_passed(judge, 2);
}

static enum usual_alarm
alarm_step(struct usual_judge *judge, bool high, int64_t length_ms)
{
	bool worse = judge->evidence >= WORSE * judge->worst &&
	    judge->raised_ms >= WORSE_AFTER_MS;

	follow(&judge->alarms, 0, (float)length_ms / HABIT_MS);
	judge->raised_ms += length_ms;
	judge->calm_ms = high ? 0 : judge->calm_ms + length_ms;
	if (high && (!judge->stands || worse)) {
		judge->stands = true;
		judge->alarms++;
		judge->raised_ms = 0;
		judge->worst = judge->evidence;
		return USUAL_RAISED;
	}
	if (!judge->stands)
		return USUAL_QUIET;
	judge->worst = larger(judge->evidence, judge->worst);
	judge->stands = judge->calm_ms < CALM_MS ||
	    judge->calm_ms < CALM_PERIODS * length_ms;
	return judge->stands ? USUAL_STANDS : USUAL_OVER;
}

void
usual_joint_step(struct usual *usual, const struct usual_period *period,
    struct usual_verdict *verdict)
{
	struct usual_judge *judge = &usual->judge;
	float metrics = 0, now;

	for (size_t i = 0; i < usual->count; i++)
		metrics += usual->tracks[i].missed <= MISSED_MAX;
	metrics = larger(metrics, 1);
	now = evidence(usual, metrics, verdict);
	follow(&judge->evidence, period->unsure ? 0 : now, 1 - LEAK);
	verdict->score = judge->evidence / larger(judge->daily,
	    (FLOOR + HABIT * judge->alarms / metrics) * sqrtf(metrics) +
	    PEAK_SHARE * judge->twice_daily);
	verdict->threshold = usual->bar;
	verdict->alarm = alarm_step(judge, !verdict->learning &&
	    !period->unsure && now > 0 && verdict->score > verdict->threshold,
	    period->length_ms);
	if (usual->clock.periods > RANK_SAMPLES_MIN)
		keep_peak(judge, period->length_ms);
}
