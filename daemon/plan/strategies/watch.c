/* The watch strategy: wait for the fault to clear by itself. */
#include "detect/fault.h"
#include "plan/strategies/common.h"

/* Heat is predicted only minutes ahead, and the drain needs that time. */
static const char *
check_watch(const struct planner_input *asked)
{
	return asked->fault->class == FAULT_PREDICTED_GPU_THERMAL ?
	    "waiting would use up the warning time" : NULL;
}

static void
build_watch(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_WATCH, asked->fault, "");
}

const struct strategy_ops strategy_ops_WATCH = {
	.check = check_watch,
	.build_steps = build_watch,
};
