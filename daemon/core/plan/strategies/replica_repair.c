/* The replica.repair strategy: replace a member's copy of the shared state. */
#include "core/plan/strategies/common.h"

static void
build_repair(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_leader_transfer(asked, plan);
	(void)strategy_add_action(plan, OPERATION_REPLICA_REPAIR, asked->fault,
	    "");
}

const struct strategy_ops strategy_ops_REPLICA_REPAIR = {
	.build_steps = build_repair,
};
