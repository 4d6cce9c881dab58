/*
 * Estimate a step in a series whose level also drifts.  No I/O is done here.
 *
 * Other work on a machine changes its speed over seconds and minutes.  Two
 * periods can then differ by much more than the scatter within each suggests.
 * The series is therefore modelled as a random walk plus independent noise (the
 * local level model, Harvey 1989).  A short series hardly shows how fast it
 * drifts, so the estimate averages over all rates, weighted by likelihood.
 */
#ifndef DROVER_PLAN_DRIFT_H
#define DROVER_PLAN_DRIFT_H

#include <stddef.h>

/* Evenly spaced values, except for a gap at the step. */
struct drift_series {
	const double	*values;
	size_t		 count;
	size_t		 before;	/* values before the step */
	double		 gap;		/* values that are missing there */
};

struct drift_step {
	double	size;
	double	error;		/* standard error */
	double	freedom;	/* its degrees of freedom */
};

/* Estimate the step.  The series needs at least two values on each side. */
struct drift_step drift_estimate_step(const struct drift_series *series);

#endif
