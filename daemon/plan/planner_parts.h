/* Between the parts of the planner. */
#ifndef DROVER_PLAN_PLANNER_PARTS_H
#define DROVER_PLAN_PLANNER_PARTS_H

#include "plan/planner.h"

/* What is known of the strategy for this class; NULL: nothing yet. */
const struct row_arm *planner_learned(const struct planner_case *asked,
	    int64_t strategy);
/* Why the strategy cannot treat this fault here; NULL: it can. */
const char *planner_lacks(const struct planner_case *asked,
	    enum strategy_number strategy);
/* The same where a setting would let drover do it, and which. */
const char *planner_lacks_setting(const struct planner_case *asked,
	    enum strategy_number strategy);
/*
 * It serves, if slowly, and this would cut off who is being answered: that is
 * for a person to weigh.
 */
bool	planner_interrupts(const struct planner_case *asked,
	    enum strategy_number strategy);
/* The steps of the strategy, in their order, with their undoing. */
void	planner_steps(const struct planner_case *asked,
	    enum strategy_number strategy, struct planner_plan *plan);
/* The sentence shown first, and the reasons as JSON. */
void	planner_explain(const struct planner_case *asked,
	    struct planner_plan *plan);

#endif
