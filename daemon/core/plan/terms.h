/*
 * The terms of a plan: the facts outside its steps that determine what the
 * steps do.  They are stored among the plan's measurements, and the leader
 * replaces a plan whose terms have changed.  These functions do no I/O.
 */
#ifndef DROVER_PLAN_TERMS_H
#define DROVER_PLAN_TERMS_H

#include "core/plan/planner.h"

/* Return whether the effect of a step depends on the terms. */
bool	terms_affect(const struct row_step *step);
/*
 * Add the known terms of a step to a set.  This uses only the input's
 * diagnosis and cleanup, and the backend's repair method and owner.
 */
void	terms_add(struct measurements *set, const struct planner_input *input,
	    const struct row_step *step);
/* Describe a difference, or return NULL.  An unknown term never differs. */
const char *terms_compare(const struct measurements *former,
	    const struct measurements *present);

#endif
