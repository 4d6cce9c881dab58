/*
 * Takes from each metric what moves them all: the first principal components
 * of the standardised metrics, followed by Oja's rule with deflation.
 */
#include "detect/usual_parts.h"

#define STANDARD_MAX	T(smax, 6)
#define RATE		T(prate, 0.005f)

static void
deflate(struct usual *usual, size_t factor)
{
	float norm = 0, along = 0, energy = 1, rate;

	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];
		float *loading = &track->baseline.loadings[factor];

		/* Any start will do that differs between the factors. */
		if (track->baseline.periods == 0)
			*loading = (i >> factor & 1) != 0 ? 0.1f : -0.1f;
		norm += *loading * *loading;
		along += *loading * track->alone;
		energy += track->alone * track->alone;
	}
	norm = 1 / sqrtf(larger(norm, 1e-6f));
	along *= norm;
	rate = RATE * 4 * along / (energy + (float)usual->count);
	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];
		float *loading = &track->baseline.loadings[factor];

		*loading *= norm;
		if (isnan(track->value))
			continue;
		track->alone -= along * *loading;
		follow(loading, *loading + rate * track->alone, 1);
	}
}

void
usual_factors_step(struct usual *usual)
{
	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];
		const struct usual_baseline *b = &track->baseline;

		track->standard = isnan(track->value) ? 0 :
		    (track->value - b->mean512) / (b->spread +
		    0.01f * fabsf(b->mean512) + 1 / VALUE_MAX);
		track->standard = smaller(larger(track->standard,
		    -STANDARD_MAX), STANDARD_MAX);
		track->alone = track->standard;
	}
	for (size_t factor = 0; factor < FACTORS; factor++)
		if (usual->count > 2 * (factor + 1))
			deflate(usual, factor);
}
