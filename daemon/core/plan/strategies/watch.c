/* The watch strategy: wait for the fault to clear by itself. */
#include <string.h>

#include "core/plan/history.h"
#include "core/plan/planner_parts.h"
#include "core/plan/precondition.h"
#include "core/plan/strategies/common.h"
#include "detect/fault.h"
#include "rules/fault.h"

/* The plan may be for another fault, because a hang can follow a crash. */
static bool
follows_relapse(const struct planner_input *asked)
{
	const struct row_fault *fault = asked->fault;
	const struct row_plan *plan;

	if (!precondition_needs_proof(fault->class))
		return false;
	STATE_EACH(plan, asked->state, PLAN)
		if (history_is_relapse(plan) &&
		    strcmp(plan->target, fault->target) == 0 &&
		    asked->now_ms - plan->end_ms < FAULT_QUIET_MS)
			return true;
	return false;
}

/*
 * A server that drover has started from a command has no other owner.  If no
 * owner is known at all, an unknown supervisor may yet restart the server.
 */
static bool
stays_dead(const struct planner_input *asked)
{
	switch (asked->backend.owner_state) {
	case DROVER_OWNER_STATE_FAILED:
	case DROVER_OWNER_STATE_START_LIMIT:
		return true;
	case DROVER_OWNER_STATE_STOPPED:
	case DROVER_OWNER_STATE_REMOVED:
		return asked->diagnosis.is_dead;
	case DROVER_OWNER_STATE_UNKNOWN:
		return asked->diagnosis.is_dead &&
		    asked->backend.repair == DROVER_REPAIR_COMMAND;
	default:
		return false;
	}
}

const char *
planner_check_wait(const struct planner_input *asked)
{
	return asked->fault->class == FAULT_BACKEND_CRASH && stays_dead(asked) ?
	    "the server's owner will not start it again" : NULL;
}

static const char *
check_watch(const struct planner_input *asked)
{
	const char *why = planner_check_wait(asked);

	/* Heat is predicted only minutes ahead, and a drain needs that time. */
	if (asked->fault->class == FAULT_PREDICTED_GPU_THERMAL)
		return "waiting would use up the warning time";
	if (why != NULL)
		return why;
	return follows_relapse(asked) ?
	    "the backend has failed again after a repair" : NULL;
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
