/* Computes the mean of a gauge, or the rate of a counter, over one period. */
#include "detect/anomaly/usual_parts.h"

void
usual_means_reset(struct usual_track *track)
{
	track->count = NAN;
	track->sum = track->weight = 0;
	track->missed = 0;
}

static void
count(struct usual_track *track, double seconds, double value)
{
	if (seconds == 0)
		track->count = NAN;
	track->count_seconds += seconds;
	if (!isfinite(value)) {
		if (track->missed > MISSED_MAX)
			track->count = NAN;
		return;
	}
	/* Skip a counter reset, because the growth before it is unknown. */
	if (value >= track->count) {
		track->sum += value - track->count;
		track->weight += track->count_seconds;
	}
	track->count = value;
	track->count_seconds = 0;
}

void
usual_means_add(struct usual_track *track, double seconds, double value)
{
	if (track->counter)
		count(track, seconds, value);
	else if (isfinite(value)) {
		track->sum += value;
		track->weight++;
	}
}

void
usual_means_close(struct usual_track *track)
{
	double mean = track->weight > 0 ? track->sum / track->weight : NAN;

	track->value = fabs(mean) < VALUE_MAX ? (float)mean : NAN;
	track->sum = track->weight = 0;
	if (track->missed > MISSED_MAX)
		track->baseline.run = 0;
	if (!isnan(track->value))
		track->missed = 0;
	else if (track->missed <= MISSED_MAX)
		track->missed++;
}
