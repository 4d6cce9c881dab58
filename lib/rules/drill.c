/*
 * Tells the effects of a drill from real faults.  A drill is two plans.  The
 * first injects the fault, under the guards and locks of any disruptive plan.
 * Its successor only observes, so that drover can repair the fault meanwhile.
 */
#include <string.h>

#include "rules/plan_work.h"
#include "rules/strategy.h"

bool
plan_is_drill(const struct row_plan *plan)
{
	return plan->strategy >= STRATEGY_DRILL_KILL &&
	    plan->strategy <= STRATEGY_DRILL_OBSERVE;
}

/* The time limit matters if no leader is left to end the plan. */
bool
drill_is_running(const struct cluster_state *state, int64_t now_ms)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (plan_is_drill(plan) && plan_is_acting(plan->state) &&
		    now_ms - plan->start_ms < PLAN_DECIDE_MS)
			return true;
	return false;
}

/* A router drill has a node as its target, but causes no fault there. */
const struct row_plan *
drill_at(const struct cluster_state *state, const char *target, int64_t at_ms)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (plan->strategy == STRATEGY_DRILL_OBSERVE &&
		    strcmp(plan->target, target) == 0 &&
		    strcmp(plan->node, target) != 0 &&
		    at_ms >= plan->proposed_ms &&
		    (plan->end_ms == 0 || at_ms <= plan->end_ms))
			return plan;
	return NULL;
}

const struct row_plan *
drill_of_plan(const struct cluster_state *state, const struct row_plan *plan)
{
	return plan_is_asked(plan) ? NULL :
	    drill_at(state, plan->target, plan->proposed_ms);
}

bool
drill_explains(const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_plan *drill = drill_at(state, fault->target,
	    fault->open_ms);

	return drill != NULL && (drill->end_ms == 0 || fault->end_ms != 0);
}
