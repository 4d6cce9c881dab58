/* The disk.clean strategy: remove unused model files. */
#include "core/plan/strategies/common.h"

static const char *
check_clean(const struct planner_input *asked)
{
	if (asked->store[0] == '\0')
		return "the model directory is unknown";
	return asked->store_clean ?
	    "no model files to remove there (partial downloads are kept for "
	    "a day)" : NULL;
}

static void
build_clean(const struct planner_input *asked, struct planner_plan *plan)
{
	size_t n = strategy_add_action(plan, OPERATION_DISK_CLEAN, asked->fault,
	    "");

	step_set_input(&plan->steps[n], asked->store, 0, asked->cleanup);
}

const struct strategy_ops strategy_ops_DISK_CLEAN = {
	.check = check_clean,
	.build_steps = build_clean,
};
