/* The limit.lower strategy: admit fewer concurrent requests. */
#include "core/plan/strategies/common.h"
#include "detect/fault.h"

static const char *
check_lower(const struct planner_input *asked)
{
	if (asked->traffic.is_serial)
		return "the router sends no concurrent requests to limit";
	if (asked->fault->class == FAULT_CAP_SATURATED &&
	    asked->ready_slots <= asked->target_slots)
		return "no other replica could take the waiting requests";
	return asked->diagnosis.cause == DIAGNOSIS_CLOCK ||
	    asked->diagnosis.cause == DIAGNOSIS_GPU ?
	    "a lower limit cannot remove the cause" : NULL;
}

static void
build_lower(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_undoable(asked, plan, OPERATION_LIMIT_LOWER,
	    OPERATION_LIMIT_RESTORE, "");
}

const struct strategy_ops strategy_ops_LIMIT_LOWER = {
	.check = check_lower,
	.build_steps = build_lower,
};
