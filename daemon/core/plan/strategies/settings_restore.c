/*
 * The settings.restore strategy: return a systemd service to its last working
 * settings; see drover-changes(7).  The step carries only a digest of the
 * values, because the effector must not accept any from the cluster.
 */
#include <stdio.h>

#include "core/plan/precondition.h"
#include "core/plan/strategies/common.h"
#include "lib/str.h"

/* Requests that are still running after this time are cut. */
#define SETTLE_MS	15000

static const char *
check_restore(const struct planner_input *asked)
{
	if (!asked->diagnosis.blames_settings)
		return "no setting that drover can restore is suspected";
	if (asked->backend.owner_state == DROVER_OWNER_STATE_STOPPED)
		return "the server was stopped on purpose";
	return NULL;
}

static void
build_restore(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t held = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_QUARANTINE, fault->node, fault->target), settle, restart;

	/* A server that still responds may be serving other models. */
	if (!precondition_needs_proof(fault->class) &&
	    asked->backend.state == DROVER_BACKEND_STATE_UP) {
		settle = strategy_add_step(plan, STEP_PHASE_ISOLATE,
		    OPERATION_BACKEND_SETTLE, fault->node, fault->target);
		plan->steps[settle].timeout_ms = SETTLE_MS;
	}
	restart = strategy_add_step(plan, STEP_PHASE_ACT,
	    OPERATION_SETTINGS_RESTORE, fault->node, fault->target);
	step_set_input(&plan->steps[restart], "", 0, asked->diagnosis.offer);
	strategy_name_models(asked, &plan->steps[restart]);
	(void)strategy_add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE,
	    fault->node, fault->target);
	(void)strategy_add_undo(plan, OPERATION_SETTINGS_UNDO, restart);
	/* The undo step needs no models. */
	step_set_input(&plan->steps[plan->step_count - 1], "", 0, 0);
	(void)strategy_add_undo(plan, OPERATION_RELEASE, held);
}

static void
describe_restore(const struct planner_input *asked, char *text, size_t size)
{
	str_fmt(text, size, "restart %s with its last working settings: %s",
	    asked->fault->target, asked->diagnosis.restores);
}

const struct strategy_ops strategy_ops_SETTINGS_RESTORE = {
	.check = check_restore,
	.build_steps = build_restore,
	.describe = describe_restore,
};
