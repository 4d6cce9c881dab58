/* Decides whether a backend may return to service during a rollout. */
#ifndef DROVER_PLAN_ROLLOUT_H
#define DROVER_PLAN_ROLLOUT_H

#include "backend/bench.h"
#include "rules/model.h"

/* Results from before and after the restart.  A missing one is all zeros. */
struct rollout_results {
	struct bench	own[2];
	struct bench	peer[2];
};

/*
 * Return whether the backend passes, and describe the comparison in "text".
 * "tolerance" is the percentage by which it may have become slower.
 */
bool	rollout_judge(const struct rollout_results *results, double tolerance,
	    char text[257]);
/* Run a rollout.check step on its plan's results.  Returns a step code. */
int	rollout_check(const struct cluster_state *model,
	    const struct row_step *check, char text[257]);

#endif
