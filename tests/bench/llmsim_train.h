/*
 * Train the shipped predictor weights.  The trainer uses the core's features
 * (detect/predict/learned/features.h) and the core's definition of a failure,
 * and reads no labels.  Training is deterministic.
 */
#ifndef DROVER_BENCH_LLMSIM_TRAIN_H
#define DROVER_BENCH_LLMSIM_TRAIN_H

#include <stdio.h>

#include "detect/predict/learned/learner.h"
#include "tests/bench/llmsim.h"

/* The fold of nodes that are never held out. */
#define TRAIN_NO_FOLD	(-1)

/*
 * Add a recorded node, along with variants that have other speeds, other error
 * rates and missing metrics, so that the weights do not overfit one simulator.
 */
void	train_add(const struct llmsim_row *rows, size_t count, uint64_t seed,
	    int fold);
/* Add the synthetic nodes of llmsim_made.h. */
void	train_add_made(void);
/* Fit the weights to all folds except one, or to all with TRAIN_NO_FOLD. */
void	train_fit(struct learner_weights *weights, int without);
/*
 * Print the weights in the format of lib/detect/predict/learned/weights.def.
 */
void	train_print(const struct learner_weights *weights, FILE *out);

#endif
