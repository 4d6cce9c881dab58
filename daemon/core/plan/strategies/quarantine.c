/* The quarantine strategy: stop sending new requests to a backend. */
#include "core/plan/strategies/common.h"

/* Require a redundant backend, because only an operator ends a quarantine. */
static const char *
check_quarantine(const struct planner_input *asked)
{
	if (strategy_is_engine_hung(asked))
		return "the routers already isolate the hung model";
	return strategy_check_redundancy(asked);
}

static void
build_quarantine(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_undoable(asked, plan, OPERATION_QUARANTINE,
	    OPERATION_RELEASE, "");
}

const struct strategy_ops strategy_ops_QUARANTINE = {
	.check = check_quarantine,
	.build_steps = build_quarantine,
};
