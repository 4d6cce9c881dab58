/*
 * Combines all channels of all metrics into one score, and raises alarms.
 *
 * A channel's evidence is the logarithm of its sum over the metrics, so that
 * several kinds of deviation count for more than many correlated metrics.  The
 * score is the evidence divided by a level derived from the object's hourly
 * peaks in the last week.  The threshold is 1, or a rarely exceeded peak if
 * that is higher.
 */
#include "detect/usual_parts.h"
#include "lib/util.h"

/* Share of the previous period's evidence that carries over. */
#define LEAK		0.2f
/* LEAK_SINGLE divided by the number of metrics is added to LEAK. */
#define LEAK_SINGLE	0.25f
/* The minimum divisor of the evidence grows with the number of metrics. */
#define FLOOR		0.65f
#define FLOOR_POWER	0.45f
/* Each recent alarm raises the divisor by HABIT / number of metrics. */
#define HABIT		0.12f
#define HABIT_MS	(10 * DAY_MS)
/* Weight in the score's divisor of the peak exceeded once per OFTEN_HOURS. */
#define PEAK_SHARE	0.5f
#define OFTEN_HOURS	6
/*
 * The threshold uses the peak that is exceeded once in this many hours.  This
 * gives about one alarm a day, including repeated alarms.
 */
#define SELDOM_HOURS	30
/* An alarm ends once the score has been low for CALM_MS and CALM_PERIODS. */
#define CALM_MS		HOUR_MS
#define CALM_PERIODS	24
/* Factor by which the evidence must grow to raise an active alarm again. */
#define WORSE		2
#define WORSE_AFTER_MS	(HOUR_MS / 4)

/*
 * Channel weights.  A single metric is judged by its level, since quick
 * changes are noise unless other metrics change too.  With n metrics, the
 * weight is single / n + many * (1 - 1 / n).
 */
static const struct {
	float	single, many;
} weights[CHANNELS] = {
	[CHANNEL_SEASON] =	{ 2, 0.5f },
	[CHANNEL_SHIFT] =	{ 1, 0 },
	[CHANNEL_RISE] =	{ 0, 1 },
	[CHANNEL_RATIO] =	{ 1, 1 },
	[CHANNEL_UNREST] =	{ 0, 1 },
	[CHANNEL_STEP] =	{ 0, 0.5f },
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

/* Return the stored peak that is exceeded once in the given number of hours. */
static float
peak_passed(const struct usual_judge *judge, int64_t every)
{
	float top[PEAK_HOURS / OFTEN_HOURS + 1] = { 0 };
	size_t last = (size_t)(MIN(judge->hours, PEAK_HOURS) / every);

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

/*
 * Record the hourly peak.  An alarm counts as only one peak, so that a long
 * alarm does not reduce the sensitivity for a week.
 */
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
	judge->seldom = peak_passed(judge, SELDOM_HOURS);
	judge->often = peak_passed(judge, OFTEN_HOURS);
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
usual_joint_step(struct usual *usual, float metrics,
    const struct usual_period *period, struct usual_verdict *verdict)
{
	struct usual_judge *judge = &usual->judge;
	float now, level;

	now = evidence(usual, metrics, verdict);
	follow(&judge->evidence, period->unsure ? 0 : now,
	    1 - LEAK - LEAK_SINGLE / metrics);
	level = (FLOOR + HABIT * judge->alarms / metrics) *
	    powf(metrics, FLOOR_POWER) + PEAK_SHARE * judge->often;
	verdict->score = judge->evidence / level;
	verdict->threshold = usual->bar * larger(judge->seldom / level, 1);
	verdict->alarm = alarm_step(judge, !verdict->learning &&
	    !period->unsure && now > 0 && verdict->score > verdict->threshold,
	    period->length_ms);
	if (usual->clock.periods > RANK_SAMPLES_MIN)
		keep_peak(judge, period->length_ms);
}
