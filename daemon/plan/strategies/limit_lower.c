/* The limit.lower strategy: admit fewer concurrent requests. */
#include "plan/strategies/common.h"

static void
build_lower(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_undoable(asked, plan, OPERATION_LIMIT_LOWER,
	    OPERATION_LIMIT_RESTORE, "");
}

const struct strategy_ops strategy_ops_LIMIT_LOWER = {
	.build_steps = build_lower,
};
