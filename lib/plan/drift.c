#include "plan/drift.h"

#include <math.h>

#include "lib/util.h"

/* The variance of the drift per value, relative to that of the noise. */
static const double rates[] = { 0, 0.01, 0.03, 0.1, 0.3, 1, 3, 10 };

/*
 * The extra prior weight of a steady level, and the gap that halves it.  With
 * equal weights, a clear step in a steady series would often remain uncertain.
 */
#define STEADY_WEIGHT	4
#define STEADY_GAP	4

struct drift_fit {
	double	size, variance;
	double	log_likelihood;
};

/*
 * Fit the step by generalized least squares.  One Kalman filter removes the
 * level from both the values and a unit step, which leaves a regression with
 * independent errors.
 */
static struct drift_fit
fit_step(const struct drift_series *series, double rate)
{
	double level = series->values[0], unit_level = 0, uncertainty = 1;
	double units = 0, products = 0, squares = 0, determinant = 1;
	double freedom = (double)series->count - 2;
	double error, unit_error, variance, noise;
	size_t i;

	for (i = 1; i < series->count; i++) {
		uncertainty += rate * (i == series->before ? 1 + series->gap :
		    1);
		variance = uncertainty + 1;
		error = series->values[i] - level;
		unit_error = (i >= series->before) - unit_level;
		units += unit_error * unit_error / variance;
		products += unit_error * error / variance;
		squares += error * error / variance;
		determinant *= variance;
		uncertainty /= variance;
		level += uncertainty * error;
		unit_level += uncertainty * unit_error;
	}
	/* The floor gives a series without noise a finite likelihood. */
	noise = fmax((squares - products * products / units) / freedom, 1e-12);
	return (struct drift_fit){
		.size = products / units, .variance = noise / units,
		.log_likelihood =
		    -(log(determinant * units) + freedom * log(noise)) / 2
	};
}

struct drift_step
drift_estimate_step(const struct drift_series *series)
{
	struct drift_fit fits[ARRAY_SIZE(rates)];
	double best = -INFINITY, weight, weights = 0, sizes = 0, squares = 0;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(rates); i++) {
		fits[i] = fit_step(series, rates[i]);
		best = fmax(best, fits[i].log_likelihood);
	}
	for (i = 0; i < ARRAY_SIZE(rates); i++) {
		weight = exp(fits[i].log_likelihood - best);
		if (rates[i] == 0)
			weight *= 1 +
			    STEADY_WEIGHT * exp2(-series->gap / STEADY_GAP);
		weights += weight;
		sizes += weight * fits[i].size;
		squares += weight *
		    (fits[i].variance + fits[i].size * fits[i].size);
	}
	sizes /= weights;
	return (struct drift_step){
		.size = sizes,
		.error = sqrt(fmax(0, squares / weights - sizes * sizes)),
		.freedom = (double)series->count - 2
	};
}
