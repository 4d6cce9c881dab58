/*
 * Nodes that are made up, for the trainer of the predictors.  They have what
 * real machines do all day without failing and the recorded simulator lacks:
 * models that are loaded, builds, downloads, a GPU that heats up with its
 * load, stray errors, bursts of requests, peers that hiccup.  Between these
 * come leaks, failures of cooling and slow answers, in more shapes and paces
 * than it has.
 */
#ifndef DROVER_BENCH_LLMSIM_MADE_H
#define DROVER_BENCH_LLMSIM_MADE_H

#include "tests/bench/llmsim.h"

#define LLMSIM_MADE_ROWS	2160	/* of ten seconds */

/* The same seed gives the same rows.  healthy: nothing fails. */
void	llmsim_make(uint64_t seed, bool healthy,
	    struct llmsim_row rows[LLMSIM_MADE_ROWS]);
/* From low to high; state begins as any number. */
double	llmsim_between(uint64_t *state, double low, double high);

#endif
