/*
 * Removes common movement from each metric's step.  The first principal
 * components are tracked by Oja's rule with deflation.
 */
#include "detect/anomaly/usual_parts.h"

/* Limit on a step, so that one metric cannot dominate a principal component. */
#define STEP_MAX	6
#define RATE		0.02f

static void
deflate(struct usual *usual, size_t factor)
{
	float norm = 0, along = 0, energy = 0, rate;

	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];
		float *loading = &track->baseline.loadings[factor];

		if (isnan(track->step))
			continue;
		/* Any initial value works if it differs between the factors. */
		if (*loading == 0)
			*loading = (i >> factor & 1) != 0 ? 0.01f : -0.01f;
		norm += *loading * *loading;
		along += *loading * track->rest;
		energy += track->rest * track->rest;
	}
	norm = 1 / sqrtf(larger(norm, 1e-6f));
	along *= norm;
	rate = RATE * along / (energy + (float)usual->count);
	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];
		float *loading = &track->baseline.loadings[factor];

		if (isnan(track->step))
			continue;
		*loading *= norm;
		track->rest -= along * *loading;
		track->step -= along * *loading;
		follow(loading, *loading + rate * track->rest, 1);
	}
}

void
usual_factors_step(struct usual *usual)
{
	size_t known = 0;

	for (size_t i = 0; i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];

		track->rest = within(track->step, STEP_MAX);
		known += !isnan(track->step);
	}
	/* With too few metrics, the factors would explain everything. */
	for (size_t factor = 0; factor < FACTORS; factor++)
		if (known > 2 * (factor + 1))
			deflate(usual, factor);
}
