#include "core/plan/history.h"

#include "detect/fault.h"
#include "lib/util.h"
#include "rules/guard.h"
#include "rules/plan_work.h"

bool
history_includes(const struct planner_input *asked, const struct row_plan *plan)
{
	if (cover_is_shared(plan, asked->fault))
		return plan->end_ms >= asked->fault->since_ms;
	return plan->fault == asked->fault->id &&
	    plan->proposed_ms >= asked->fault->since_ms;
}

bool
history_is_relapse(const struct row_plan *plan)
{
	return plan_is_withdrawn(plan) && plan->acted_ms != 0;
}

static size_t
count_relapses(const struct planner_input *asked, int64_t strategy)
{
	const struct row_plan *plan;
	size_t count = 0;

	STATE_EACH(plan, asked->state, PLAN)
		count += history_includes(asked, plan) &&
		    history_is_relapse(plan) && plan->strategy == strategy;
	return count;
}

/*
 * Every strategy waits briefly, so that the fault can clear if the backend has
 * recovered.  The withdrawn strategy backs off exponentially.  After a relapse,
 * the backend is known to be broken, and the repair budget limits the attempts.
 */
bool
history_backs_off(const struct planner_input *asked,
    enum strategy_number strategy)
{
	int64_t backoff_ms = PLANNER_WITHDRAWN_MS, wait_ms;
	const struct row_plan *plan;

	STATE_EACH(plan, asked->state, PLAN) {
		if (!history_includes(asked, plan) ||
		    !plan_is_withdrawn(plan) || history_is_relapse(plan))
			continue;
		wait_ms = PLANNER_WITHDRAWN_MS;
		if (plan->strategy == (int64_t)strategy) {
			wait_ms = backoff_ms;
			backoff_ms = MIN(2 * backoff_ms, PLANNER_RETRY_MS);
		}
		if (asked->now_ms - plan->end_ms < wait_ms)
			return true;
	}
	return false;
}

int64_t
history_failed_risk(const struct planner_input *asked)
{
	const struct strategy *strategy;
	const struct row_plan *plan;
	int64_t risk = 0;

	STATE_EACH(plan, asked->state, PLAN) {
		strategy = strategy_find((unsigned int)plan->strategy);
		if (history_includes(asked, plan) && plan_has_failed(plan) &&
		    plan->id != asked->retry &&
		    !strategy_has(plan->strategy, TRAIT_PREFERRED) &&
		    strategy != NULL && !strategy_relieves(plan->strategy) &&
		    strategy->risk > risk)
			risk = strategy->risk;
	}
	return risk;
}

bool
history_ended_early(const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (step->operation == OPERATION_REPAIR_CHECK &&
		    step->state == STEP_STATE_DONE)
			return true;
	return false;
}

size_t
history_count_withdrawn(const struct planner_input *asked, int64_t strategy)
{
	const struct row_plan *plan;
	size_t count = 0;

	STATE_EACH(plan, asked->state, PLAN)
		count += history_includes(asked, plan) &&
		    plan_is_withdrawn(plan) &&
		    (strategy == STRATEGY_NONE || plan->strategy == strategy);
	return count;
}

const char *
history_check(const struct planner_input *asked, enum strategy_number strategy)
{
	const struct row_plan *plan;
	size_t i;

	/* Keep the last attempt of the budget for a restart. */
	if (strategy == STRATEGY_MODEL_UNLOAD &&
	    count_relapses(asked, strategy) >= PLANNER_TRIES_MAX - 1)
		return "its effect has not lasted";
	for (i = state_count(asked->state, ROW_TABLE_PLAN); i-- > 0;) {
		plan = state_at(asked->state, ROW_TABLE_PLAN, i);
		if (!history_includes(asked, plan) ||
		    plan->strategy != (int64_t)strategy)
			continue;
		if (plan->state == PLAN_STATE_REJECTED)
			return "rejected by an operator";
		/* Routine work may have no other strategy to try. */
		if (fault_kind_is_routine(plan->class) &&
		    asked->now_ms - plan->end_ms >= PLANNER_RETRY_MS)
			continue;
		if (plan_has_failed(plan) && plan->id == asked->retry)
			return NULL;
		if (plan_has_failed(plan) &&
		    !history_ended_early(asked->state, plan))
			return "already tried without success";
		if (strategy_relieves(strategy) &&
		    plan->state == PLAN_STATE_SUCCEEDED)
			return "already done";
		if (strategy_isolates(strategy) &&
		    plan->fault != asked->fault->id &&
		    plan->state == PLAN_STATE_SUCCEEDED)
			return "already done for another device";
	}
	return NULL;
}

int64_t
history_count_attempts(const struct planner_input *asked, bool all)
{
	const struct row_fault *fault = asked->fault;
	const struct row_plan *plan;
	int64_t count = 0;

	if (fault_kind_is_routine(fault->class))
		return 0;
	STATE_EACH(plan, asked->state, PLAN)
		if ((asked->now_ms - plan->start_ms < GUARD_ATTEMPTS_MS ||
		    (all && plan->fault == fault->id)) &&
		    plan_is_attempt_for(asked->state, plan, fault->class,
		    fault->target, fault->device))
			count++;
	return count;
}
