#include <errno.h>
#include <stdlib.h>

#include "detect/anomaly/usual_parts.h"

_Static_assert(sizeof(struct usual_track) + USUAL_NAME_MAX + 1 <=
    USUAL_METRIC_BYTES_MAX, "grew");

/*
 * A deviation's surprise is -log10 of its frequency in the history.  Only
 * surprise above a cutoff (the hinge) counts, which for one metric selects the
 * rarest 1.6 % of values.  In a long history such values occur by chance, so
 * the hinge grows with the logarithm of its length.
 */
#define HINGE		1.8f
#define HINGE_PERIODS	0.5f
#define PERIODS_SHORT	2000
#define PERIODS_LONG	20000
/* Weight, in periods, that the history keeps when the interval changes. */
#define CHANGED_PERIODS	USUAL_LEARN_PERIODS

static bool
names_valid(const struct usual_metric *metrics, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (metrics[i].name[0] == '\0' ||
		    strlen(metrics[i].name) > USUAL_NAME_MAX)
			return false;
		for (size_t j = 0; j < i; j++)
			if (strcmp(metrics[i].name, metrics[j].name) == 0)
				return false;
	}
	return count > 0;
}

struct usual *
usual_new(const struct usual_metric *metrics, size_t count)
{
	struct usual *usual;

	if (count > USUAL_METRICS_MAX || !names_valid(metrics, count)) {
		errno = EINVAL;
		return NULL;
	}
	usual = calloc(1, sizeof(*usual) + count * sizeof(usual->tracks[0]));
	if (usual == NULL)
		return NULL;
	usual->count = count;
	usual->bar = 1;
	for (size_t i = 0; i < count; i++) {
		struct usual_track *track = &usual->tracks[i];

		track->counter = metrics[i].counter;
		usual_means_reset(track);
		if ((track->name = strdup(metrics[i].name)) == NULL) {
			usual_free(usual);
			return NULL;
		}
	}
	return usual;
}

void
usual_free(struct usual *usual)
{
	if (usual == NULL)
		return;
	for (size_t i = 0; i < usual->count; i++)
		free(usual->tracks[i].name);
	free(usual);
}

static void
age(struct usual_baseline *baseline, const struct usual_period *period)
{
	for (size_t c = 0; c < CHANNELS; c++) {
		struct usual_rank *rank = &baseline->ranks[c];

		usual_rank_age(rank, period->changed &&
		    rank->total > CHANGED_PERIODS ?
		    CHANGED_PERIODS / rank->total : period->keep);
	}
}

bool
usual_step(struct usual *usual, int64_t time_ms, const double *row,
    struct usual_verdict *verdict)
{
	const struct usual_clock *clock = &usual->clock;
	struct usual_period period;
	float votes = 0, metrics = 0, hinge;
	bool ends;

	if (time_ms < 0 || time_ms > USUAL_TIME_MAX)
		return false;
	ends = usual_clock_row(&usual->clock, time_ms, &period);
	for (size_t i = 0; i < usual->count; i++)
		usual_means_add(&usual->tracks[i], period.row_seconds, row[i]);
	if (!ends)
		return false;
	for (size_t i = 0; i < usual->count; i++) {
		usual_means_close(&usual->tracks[i]);
		usual_channels_open(&usual->tracks[i], &period);
		metrics += usual->tracks[i].missed <= MISSED_MAX;
	}
	metrics = larger(metrics, 1);
	hinge = HINGE + larger(HINGE_PERIODS * log10f(smaller(
	    (float)clock->periods + 1, PERIODS_LONG) / PERIODS_SHORT), 0);
	usual_factors_step(usual);
	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];

		votes += usual_channels_step(track, &period, hinge);
		if (period.keep < 1 || period.changed)
			age(&track->baseline, &period);
	}
	usual_clock_vote(&usual->clock, votes / metrics);
	verdict->time_ms = time_ms;
	verdict->learning = clock->periods <= USUAL_LEARN_PERIODS ||
	    clock->span_ms <= USUAL_LEARN_MS || clock->settling > 0;
	usual_joint_step(usual, metrics, &period, verdict);
	return true;
}

void
usual_set_bar(struct usual *usual, double bar)
{
	usual->bar = bar > 0 ? bar : 1;
}

struct usual_learned
usual_learned(const struct usual *usual)
{
	return (struct usual_learned){
		.periods = (uint64_t)usual->clock.periods,
		.span_ms = usual->clock.span_ms,
		.last_ms = usual->clock.last_ms
	};
}

size_t
usual_bytes(const struct usual *usual)
{
	size_t bytes = sizeof(*usual);

	for (size_t i = 0; i < usual->count; i++)
		bytes += sizeof(usual->tracks[i]) +
		    strlen(usual->tracks[i].name) + 1;
	return bytes;
}
