/* The two plans of a drill; see drover-drill(7). */
#include "core/plan/strategies/common.h"

/*
 * The undo step belongs to drill.begin, so that it also runs if the outcome of
 * drill.inject is unknown.  It copies the argument "abort" from drill.begin,
 * whose own argument the caller later sets to the time limit, fault and model.
 */
static void
build_injection(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_DRILL_BEGIN, asked->fault,
	    "abort");
	(void)strategy_add_action(plan, OPERATION_DRILL_INJECT, asked->fault,
	    "");
	strategy_add_undo(plan, OPERATION_DRILL_END, 0);
}

/* The first step exists so that the undo step has a completed step to undo. */
static void
build_observation(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_WATCH, asked->fault, "undo");
	(void)strategy_add_action(plan, OPERATION_DRILL_OBSERVE, asked->fault,
	    "");
	(void)strategy_add_action(plan, OPERATION_DRILL_END, asked->fault, "");
	strategy_add_undo(plan, OPERATION_DRILL_END, 0);
}

const struct strategy_ops
	strategy_ops_DRILL_KILL = { .build_steps = build_injection },
	strategy_ops_DRILL_FREEZE = { .build_steps = build_injection },
	strategy_ops_DRILL_ROUTER = { .build_steps = build_injection },
	strategy_ops_DRILL_OBSERVE = { .build_steps = build_observation };
