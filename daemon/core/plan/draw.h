/*
 * Random sampling from the strategy statistics.  Only the leader samples, and
 * the result is stored in a log entry, so members never have to reproduce it.
 * A seed still gives the same values on any machine with IEEE 754 doubles.
 *
 *	xoshiro256**	Blackman and Vigna, "Scrambled linear pseudorandom
 *			number generators", ACM TOMS 47, 2021
 *	gamma		Marsaglia and Tsang, "A simple method for generating
 *			gamma variables", ACM TOMS 26, 2000
 */
#ifndef DROVER_PLAN_DRAW_H
#define DROVER_PLAN_DRAW_H

#include <stddef.h>
#include <stdint.h>

#include "rules/row.h"

struct draw {
	uint64_t	state[4];
};

/* Seed the generator with the SHA-256 of the bytes.  Returns 0 or -ENOMEM. */
int	draw_seed(struct draw *draw, const void *bytes, size_t length);
uint64_t draw_number(struct draw *draw);
/* Return a uniform sample from [0, 1). */
double	draw_share(struct draw *draw);
/* Return a sample from Beta(a, b).  Both parameters must be positive. */
double	draw_beta(struct draw *draw, double a, double b);

/*
 * Return the one-sided 90% bounds of a strategy's success rate, between 0 and
 * 1, using the normal approximation of its Beta distribution.
 */
double	arm_lower_bound(const struct row_arm *arm);
double	arm_upper_bound(const struct row_arm *arm);

#endif
