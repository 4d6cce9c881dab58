/* Which plans have failed, and which of them an operator may retry. */
#include "rules/plan_work.h"
#include "rules/strategy.h"

static bool
has_retries(const struct cluster_state *state)
{
	return state_meta(state)->feature_level >= FEATURE_DIAGNOSIS;
}

bool
plan_has_failed(const struct row_plan *plan)
{
	return plan->state == PLAN_STATE_FAILED ||
	    (plan->state == PLAN_STATE_ROLLED_BACK && !plan_is_withdrawn(plan));
}

/* Return whether the strategy has failed in this occurrence of the fault. */
static bool
is_retry(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct row_plan *other;

	if (fault == NULL)
		return false;
	STATE_EACH(other, state, PLAN)
		if (other->fault == plan->fault &&
		    other->strategy == plan->strategy &&
		    other->proposed_ms >= fault->since_ms &&
		    plan_has_failed(other))
			return true;
	return false;
}

bool
plan_is_attended(const struct cluster_state *state, const struct row_plan *plan)
{
	return has_retries(state) && plan->mode >= PLAN_MODE_MANUAL &&
	    (strategy_has(plan->strategy, TRAIT_ATTENDED) ||
	    is_retry(state, plan));
}

bool
plan_can_retry(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);

	if (!has_retries(state) || !plan_has_failed(plan) || plan->kept != 0 ||
	    strategy_has(plan->strategy, TRAIT_WAITS))
		return false;
	/* The tuner and the placer decide on their own work again. */
	if (fault == NULL || fault_kind_is_routine(fault->class))
		return false;
	return plan->proposed_ms >= fault->since_ms &&
	    (fault->state == FAULT_STATE_OPEN ||
	    fault->state == FAULT_STATE_ESCALATED) &&
	    state_plan_of(state, fault->id) == NULL;
}
