/*
 * The strategies that take a whole node out of service: drain, gpu.reset,
 * node.reboot, node.fence and node.suspend.
 */
#include "core/plan/strategies/common.h"

/* Drain the node first, and return it to service once it works again. */
static void
add_drained(const struct planner_input *asked, struct planner_plan *plan,
    enum operation_number operation)
{
	const struct row_fault *fault = asked->fault;
	size_t drained = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_DRAIN, fault->node, fault->node);

	if (operation != OPERATION_NONE) {
		(void)strategy_add_action(plan, operation, fault,
		    fault->device);
		(void)strategy_add_step(plan, STEP_PHASE_RESTORE,
		    OPERATION_UNDRAIN, fault->node, fault->node);
	}
	strategy_add_undo(plan, OPERATION_UNDRAIN, drained);
}

static void
build_drain(const struct planner_input *asked, struct planner_plan *plan)
{
	add_drained(asked, plan, OPERATION_NONE);
}

static void
build_gpu_reset(const struct planner_input *asked, struct planner_plan *plan)
{
	add_drained(asked, plan, OPERATION_GPU_RESET);
}

static void
build_reboot(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_leader_transfer(asked, plan);
	add_drained(asked, plan, OPERATION_NODE_REBOOT);
}

static void
build_fence(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_leader_transfer(asked, plan);
	(void)strategy_add_action(plan, OPERATION_NODE_FENCE, asked->fault, "");
}

/* Without this voter, one more failure could cost the cluster its quorum. */
static const char *
check_suspend(const struct planner_input *asked)
{
	return asked->voter ? "a voter is never suspended" : NULL;
}

static void
build_suspend(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_NODE_SUSPEND, asked->fault,
	    "");
}

const struct strategy_ops strategy_ops_NODE_SUSPEND = {
	.check = check_suspend,
	.build_steps = build_suspend,
};

const struct strategy_ops strategy_ops_DRAIN = {
	.build_steps = build_drain,
};

const struct strategy_ops strategy_ops_GPU_RESET = {
	.build_steps = build_gpu_reset,
};

const struct strategy_ops strategy_ops_NODE_REBOOT = {
	.build_steps = build_reboot,
};

const struct strategy_ops strategy_ops_NODE_FENCE = {
	.build_steps = build_fence,
};
