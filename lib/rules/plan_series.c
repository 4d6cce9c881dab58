#include "rules/plan_series.h"

#include <string.h>

#include "rules/rollback.h"
#include "rules/strategy.h"
#include "text/stored/legacy_text.h"

int64_t
plan_get_series_id(const struct row_plan *plan)
{
	return plan->series_id != 0 ? plan->series_id : plan->id;
}

bool
plan_shares_rollout(const struct row_plan *plan, const struct row_plan *other)
{
	return plan->strategy == STRATEGY_ROLLOUT &&
	    other->strategy == STRATEGY_ROLLOUT &&
	    plan_get_series_id(plan) == plan_get_series_id(other);
}

bool
plan_keeps_upgrade(const struct row_plan *plan)
{
	return plan->strategy == STRATEGY_ROLLOUT &&
	    plan->state == PLAN_STATE_SUCCEEDED &&
	    plan->series_version[0] != '\0' && !rollback_is_waiting(plan);
}

const char *
plan_get_halt_reason(const struct row_plan *plan)
{
	/* A stored row is hashed, so it cannot get the code afterwards. */
	bool is_halted = plan->end_code == PLAN_END_NONE ?
	    legacy_is_halted(plan->end_reason) :
	    plan->end_code == PLAN_END_HALTED;

	return is_halted && plan->strategy == STRATEGY_ROLLOUT &&
	    plan->state == PLAN_STATE_SUCCEEDED ?
	    plan->end_reason + strlen(LEGACY_HALTED) : NULL;
}
