/*
 * Combines all channels of all metrics into one score, and raises alarms.
 *
 * A channel's evidence is the logarithm of its sum over the metrics, so that
 * several kinds of deviation count for more than many correlated metrics.  The
 * score is the evidence divided by a level that grows with the number of
 * metrics, with the object's hourly peaks in the last week, and with its
 * recent alarms.  The threshold is 1, or a rarely exceeded peak if that is
 * higher.
 */
#include "detect/anomaly/usual_parts.h"
#include "lib/util.h"

/*
 * With many metrics, all channels have a weight of 1.  A single metric is
 * judged mainly by its daily profile, since quick changes are noise unless
 * other metrics change too.  The profile's weight is then multiplied by this
 * factor, and the other weights are divided by it.
 */
#define SINGLE_FACTOR	3.0f
/* Share of a single metric's evidence that carries over to the next period. */
#define LEAK		0.5f
/* The minimum divisor of the evidence, for a single metric. */
#define FLOOR		0.6f
/* Each recent alarm raises that minimum by HABIT / number of metrics. */
#define HABIT		0.2f
#define HABIT_MS	(10 * DAY_MS)
/* The divisor includes the peak that is exceeded once in this many hours. */
#define OFTEN_HOURS	6
/*
 * The threshold uses the peak that is exceeded once in this many hours, which
 * limits a noisy object to about three alarms in two days.
 */
#define SELDOM_HOURS	16
/* An alarm ends once the score has been low for this long. */
#define CALM_MS		HOUR_MS
/* Factor by which the evidence must grow to raise an active alarm again. */
#define WORSE		2
#define WORSE_AFTER_MS	(HOUR_MS / 4)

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
		float single = c == CHANNEL_SEASON ? SINGLE_FACTOR :
		    1 / SINGLE_FACTOR;

		worth[c] = log1pf(sums[c]) * (1 + (single - 1) / metrics);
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
	judge->stands = judge->calm_ms < CALM_MS;
	return judge->stands ? USUAL_STANDS : USUAL_OVER;
}

void
usual_joint_step(struct usual *usual, float metrics,
    const struct usual_period *period, struct usual_verdict *verdict)
{
	struct usual_judge *judge = &usual->judge;
	float now, level;

	now = evidence(usual, metrics, verdict);
	follow(&judge->evidence, period->unsure ? 0 : now, 1 - LEAK / metrics);
	level = (FLOOR + HABIT * judge->alarms / metrics) * sqrtf(metrics) +
	    judge->often;
	verdict->score = judge->evidence / level;
	verdict->threshold = usual->bar * larger(judge->seldom / level, 1);
	verdict->alarm = alarm_step(judge, !verdict->learning &&
	    !period->unsure && now > 0 && verdict->score > verdict->threshold,
	    period->length_ms);
	if (usual->clock.periods > RANK_SAMPLES_MIN)
		keep_peak(judge, period->length_ms);
}
