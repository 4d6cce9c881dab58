/*
 * The trainer of the shipped weights.  It sees rows through the features of
 * the core (detect/features.h), and a failure is what the core takes for one:
 * it reads no labels.  The same rows give the same weights.
 */
#ifndef DROVER_BENCH_LLMSIM_TRAIN_H
#define DROVER_BENCH_LLMSIM_TRAIN_H

#include <stdio.h>

#include "detect/learner.h"
#include "tests/bench/llmsim.h"

/* Of nodes that are never left out. */
#define TRAIN_NO_FOLD	(-1)

/*
 * A recorded node, as it is and at other paces, with other rates of errors
 * and without some metrics, so that no weight relies on one simulator's ways.
 */
void	train_add(const struct llmsim_row *rows, size_t count, uint64_t seed,
	    int fold);
/* The nodes of llmsim_made.h. */
void	train_add_made(void);
/* Of all that was added but one fold, or TRAIN_NO_FOLD. */
void	train_fit(struct learner_weights *weights, int without);
/* As daemon/detect/weights.def. */
void	train_print(const struct learner_weights *weights, FILE *out);

#endif
