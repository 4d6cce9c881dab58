/*
 * One plan for each action and target.  Several faults can call for the same
 * action, such as three hot GPUs for one drain; the first plan covers them all.
 * These functions read only the state and do no I/O.
 */
#include "core/plan/planner.h"

#include <inttypes.h>
#include <string.h>

#include "lib/str.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"

bool
cover_is_shared(const struct row_plan *plan, const struct row_fault *fault)
{
	return plan->class == fault->class && !plan_is_asked(plan) &&
	    strcmp(plan->device, fault->device) != 0 &&
	    strcmp(plan->target, fault->target) == 0 &&
	    !strategy_has(plan->strategy, TRAIT_PER_DEVICE);
}

static bool
has_remedy(const struct row_fault *fault, enum strategy_number number)
{
	const struct strategy *strategy;
	size_t i;

	for (i = 0; (strategy = strategy_for((unsigned int)fault->class, i)) !=
	    NULL; i++)
		if (strategy->number == number)
			return true;
	return false;
}

/* Return whether the fault's node is still drained because of this plan. */
static bool
keeps_drained(const struct cluster_state *state, const struct row_plan *plan,
    const struct row_fault *fault)
{
	const struct row_node *node;
	char owner[32];

	if (plan->strategy != STRATEGY_DRAIN ||
	    strcmp(plan->target, fault->target) != 0 ||
	    !has_remedy(fault, STRATEGY_DRAIN))
		return false;
	node = state_node(state, plan->node);
	str_setf(owner, sizeof(owner), "plan/%" PRId64, plan->id);
	return node != NULL && node->drain != DRAIN_NONE &&
	    strcmp(node->drain_who, owner) == 0;
}

const struct row_plan *
cover_find(const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (plan->fault != fault->id &&
		    ((cover_is_shared(plan, fault) &&
		    plan_is_live(plan->state)) ||
		    keeps_drained(state, plan, fault)))
			return plan;
	return NULL;
}

const struct row_plan *
cover_find_shown(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_plan *plan = cover_find(state, fault);

	if (plan != NULL)
		return plan;
	STATE_EACH(plan, state, PLAN)
		if (plan_is_live(plan->state) &&
		    !strategy_has(plan->strategy, TRAIT_WAITS) &&
		    strcmp(plan->target, fault->target) == 0 &&
		    has_remedy(fault, (enum strategy_number)plan->strategy) &&
		    (!strategy_has(plan->strategy, TRAIT_PER_DEVICE) ||
		    strcmp(plan->device, fault->device) == 0))
			return plan;
	return NULL;
}

/* Compare two plans' actions.  Watch plans must also have the same class. */
static bool
is_same_action(const struct row_plan *plan, const struct row_plan *other)
{
	return plan->strategy == other->strategy &&
	    strcmp(plan->target, other->target) == 0 &&
	    (!strategy_has(plan->strategy, TRAIT_WAITS) ||
	    plan->class == other->class) &&
	    (!strategy_has(plan->strategy, TRAIT_PER_DEVICE) ||
	    strcmp(plan->device, other->device) == 0);
}

/*
 * Return whether "other" will start no later than "plan".  An automatic repair
 * must not wait for a plan that needs approval, or for one that is blocked by a
 * guard specific to another fault class.
 */
static bool
starts_no_later(const struct row_plan *other, const struct row_plan *plan)
{
	if (other->state != PLAN_STATE_PROPOSED)
		return other->class == plan->class ||
		    (other->blocked_by != GUARD_FLAP &&
		    other->blocked_by != GUARD_PACE &&
		    other->blocked_by != GUARD_ATTEMPTS);
	if (other->mode != plan->mode)
		return other->mode < plan->mode;
	return plan->id == 0 || other->id < plan->id;
}

const struct row_plan *
cover_find_duplicate(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_plan *other;

	STATE_EACH(other, state, PLAN)
		if (other->id != plan->id && !plan_is_asked(other) &&
		    is_same_action(plan, other) && plan_is_live(other->state) &&
		    starts_no_later(other, plan))
			return other;
	return NULL;
}
