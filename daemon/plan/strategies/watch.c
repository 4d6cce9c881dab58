/* The watch strategy: wait for the fault to clear by itself. */
#include "plan/strategies/common.h"

static void
build_watch(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_WATCH, asked->fault, "");
}

const struct strategy_ops strategy_ops_WATCH = {
	.build_steps = build_watch,
};
