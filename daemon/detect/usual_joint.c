/* One score of all channels of all metrics, and the alarm that it raises. */
#include "detect/usual_parts.h"

#define THRESHOLD	6.0f
#define HABIT_WEIGHT	0.15f
#define HABIT_MS	(10 * DAY_MS)
#define REST_MS		HOUR_MS
#define CALM_MS		(10 * USUAL_PERIOD_MS)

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
score(const struct usual *usual, struct usual_verdict *verdict)
{
	float sums[CHANNELS] = { 0 }, worth[CHANNELS], total = 0;

	for (size_t i = 0; i < usual->count; i++)
		for (size_t c = 0; c < CHANNELS; c++)
			sums[c] += usual->tracks[i].excess[c];
	for (size_t c = 0; c < CHANNELS; c++) {
		worth[c] = sums[c] > 0 ? log1pf(sums[c]) : 0;
		total += worth[c];
		worth[c] /= larger(sums[c], 1e-9f);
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

void
usual_joint_step(struct usual *usual, const struct usual_period *period,
    struct usual_verdict *verdict)
{
	struct usual_judge *judge = &usual->judge;
	bool high;

	verdict->score = judge->score = score(usual, verdict);
	follow(&judge->habit, 0, (float)period->length_ms / HABIT_MS);
	verdict->threshold = usual->bar * THRESHOLD *
	    (1 + HABIT_WEIGHT * judge->habit);
	high = !verdict->learning && verdict->score >= verdict->threshold;
	judge->calm_ms = high ? 0 : judge->calm_ms + period->length_ms;
	judge->since_ms += period->length_ms;
	verdict->alarm = judge->stands ? USUAL_STANDS : USUAL_QUIET;
	if (high && !judge->stands) {
		verdict->alarm = USUAL_RAISED;
		judge->stands = true;
		judge->since_ms = 0;
		judge->habit++;
	} else if (judge->stands && judge->calm_ms >= CALM_MS &&
	    judge->since_ms >= REST_MS) {
		verdict->alarm = USUAL_OVER;
		judge->stands = false;
	}
}
