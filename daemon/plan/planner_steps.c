/* Checks whether a strategy applies and builds its steps; see strategies/. */
#include "plan/planner_parts.h"
#include "plan/strategies/ops.h"

const char *
planner_lacks_setting(const struct planner_case *asked,
    enum strategy_number strategy)
{
	const struct strategy_effect *effect = strategy_effect(strategy);
	const struct strategy_ops *ops = strategy_get_ops(strategy);
	enum drover_repair repair = asked->backend.repair;

	if (effect == NULL || effect->needs == STRATEGY_NEEDS_NOTHING)
		return NULL;
	if (effect->needs == STRATEGY_NEEDS_RESTART &&
	    (ops->avoids_restart == NULL || !ops->avoids_restart(asked)) &&
	    (repair == DROVER_REPAIR_NONE ||
	    repair == DROVER_REPAIR_UNLISTED))
		return "it needs a container, a command or a unit for the "
		    "backend in drover.conf(5)";
	return repair == DROVER_REPAIR_UNLISTED ?
	    "it needs the backend in drover.conf(5)" : NULL;
}

const char *
planner_lacks(const struct planner_case *asked, enum strategy_number strategy)
{
	const struct strategy_ops *ops = strategy_get_ops(strategy);
	const char *why = planner_lacks_setting(asked, strategy);

	return why == NULL && ops->check != NULL ? ops->check(asked) : why;
}

/* Extend the timeouts, or a slow load would never finish. */
static void
extend_timeouts(const struct planner_case *asked, struct planner_plan *plan)
{
	int64_t bytes = asked->backend.bytes;
	struct row_step *step = plan->steps;

	for (; step < plan->steps + plan->step_count; step++)
		if (step->operation == OPERATION_BACKEND_RESTART ||
		    step->operation == OPERATION_TUNE_TRY ||
		    step->operation == OPERATION_TUNE_UNDO ||
		    step->operation == OPERATION_MODEL_LOAD ||
		    step->operation == OPERATION_MODEL_KEEP)
			step->timeout_ms += bytes > 0 ?
			    1000 * (bytes / PLANNER_LOAD_BYTES) :
			    PLANNER_LOAD_MS;
}

/* Apply the configured tries, except to operations that cannot be repeated. */
static void
set_tries(const struct planner_case *asked, struct planner_plan *plan)
{
	struct row_step *step = plan->steps;

	for (; asked->tries > 0 && step < plan->steps + plan->step_count;
	    step++)
		if (operation_find(step->operation)->idempotence < 3)
			step->tries = asked->tries;
}

void
planner_steps(const struct planner_case *asked, enum strategy_number strategy,
    struct planner_plan *plan)
{
	plan->step_count = 0;
	strategy_get_ops(strategy)->build_steps(asked, plan);
	extend_timeouts(asked, plan);
	set_tries(asked, plan);
}
