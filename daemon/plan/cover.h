/*
 * One plan for each action and target.  Several faults can call for the same
 * action, such as three hot GPUs for one drain; the first plan covers them all.
 * These functions read only the state and do no I/O.
 */
#ifndef DROVER_PLAN_COVER_H
#define DROVER_PLAN_COVER_H

#include <stdbool.h>

#include "rules/model.h"

/* Return whether a plan for another device of this target covers the fault. */
bool	cover_is_shared(const struct row_plan *plan,
	    const struct row_fault *fault);
/* Return another fault's plan that also covers this fault, or NULL. */
const struct row_plan *cover_find(const struct cluster_state *model,
	    const struct row_fault *fault);
/*
 * Return the plan to show for a fault that has none of its own, or NULL.  This
 * includes a plan for another class that applies one of the fault's remedies.
 */
const struct row_plan *cover_find_shown(const struct cluster_state *model,
	    const struct row_fault *fault);
/*
 * Return a live plan that takes the same action as the given one and will
 * start no later, or NULL.  A plan that is not proposed yet has the id 0.
 */
const struct row_plan *cover_find_duplicate(const struct cluster_state *model,
	    const struct row_plan *plan);

#endif
