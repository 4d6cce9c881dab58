/*
 * Synthetic nodes for training the predictors.  They include normal activity
 * that the recorded simulator lacks: model loads, builds, downloads, GPUs that
 * heat up under load, stray errors, request bursts and briefly slow peers.
 * Leaks, cooling failures and slowdowns occur in between, with more varied
 * shapes and speeds than in the simulator.
 */
#ifndef DROVER_BENCH_LLMSIM_MADE_H
#define DROVER_BENCH_LLMSIM_MADE_H

#include "tests/bench/llmsim.h"

#define LLMSIM_MADE_ROWS	2160	/* ten seconds each */

/* Generate a node's rows from a seed.  If healthy is set, nothing fails. */
void	llmsim_make(uint64_t seed, bool healthy,
	    struct llmsim_row rows[LLMSIM_MADE_ROWS]);
/* Return a uniform random number from low to high.  Any initial state works. */
double	llmsim_between(uint64_t *state, double low, double high);

#endif
