/* The mean of a gauge, or the rate of a counter, over one period. */
#include "detect/usual_parts.h"

void
usual_means_reset(struct usual_track *track)
{
	track->count_ms = -1;
	track->sum = track->weight = 0;
	track->missed = 0;
}

void
usual_means_add(struct usual_track *track, int64_t time_ms, double value)
{
	if (!isfinite(value)) {
		track->count_ms = -1;
		return;
	}
	if (!track->counter) {
		track->sum += value;
		track->weight++;
		return;
	}
	/* How far a counter got before it began anew is not known. */
	if (track->count_ms >= 0 && time_ms >= track->count_ms &&
	    value >= track->count) {
		track->sum += value - track->count;
		track->weight += (double)(time_ms - track->count_ms) / 1000;
	}
	track->count = value;
	track->count_ms = time_ms;
}

void
usual_means_close(struct usual_track *track)
{
	double mean = track->weight > 0 ? track->sum / track->weight : NAN;

	track->value = fabs(mean) < VALUE_MAX ? (float)mean : NAN;
	track->sum = track->weight = 0;
}
