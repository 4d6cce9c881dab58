/* The tune strategy: try another value of a knob; see drover-tuning(7). */
#include <stdio.h>

#include "config/knob.h"
#include "core/plan/strategies/common.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "plan/trial.h"

static bool
is_router_knob(const struct planner_input *asked)
{
	return knob_sets_router(asked->fault->device);
}

/* An offer needs no peer, because requests wait during its restart. */
static const char *
check_trial(const struct planner_input *asked)
{
	const struct row_plan *plan;

	if (!tuning_is_offer(asked->fault))
		return strategy_check_redundancy(asked);
	STATE_EACH(plan, asked->state, PLAN)
		if (plan->fault == asked->fault->id && plan->end_ms != 0)
			return "the trial is offered only once";
	return NULL;
}

/*
 * Attach tune.undo to the step before tune.try, so that it also runs if the
 * outcome of tune.try is unknown.
 */
static void
add_tune_undo(struct planner_plan *plan, const struct row_fault *fault,
    size_t before_try)
{
	strategy_add_undo(plan, OPERATION_TUNE_UNDO, before_try);
	step_set_input(&plan->steps[plan->step_count - 1], fault->device, 0, 0);
}

/* A router knob needs no restart, so the backend stays in service. */
static void
add_router_trial(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t watched = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_WATCH, fault->node, fault->target), kept;

	(void)strategy_add_action(plan, OPERATION_TUNE_TRY, fault,
	    fault->device);
	kept = strategy_add_action(plan, OPERATION_TUNE_KEEP, fault,
	    fault->device);
	plan->steps[kept].phase = STEP_PHASE_RESTORE;
	add_tune_undo(plan, fault, watched);
}

/* Wait until the backend is idle before each restart, including the undo. */
static void
add_backend_trial(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t held = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_QUARANTINE, fault->node, fault->target), settled,
	    released, kept;

	settled = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_BACKEND_SETTLE, fault->node, fault->target);
	(void)strategy_add_action(plan, OPERATION_TUNE_TRY, fault,
	    fault->device);
	released = strategy_add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE,
	    fault->node, fault->target);
	kept = strategy_add_action(plan, OPERATION_TUNE_KEEP, fault,
	    fault->device);
	plan->steps[kept].phase = STEP_PHASE_RESTORE;
	strategy_add_undo(plan, OPERATION_QUARANTINE, released);
	strategy_add_undo(plan, OPERATION_BACKEND_SETTLE, released);
	add_tune_undo(plan, fault, settled);
	strategy_add_undo(plan, OPERATION_RELEASE, held);
}

static void
build_trial(const struct planner_input *asked, struct planner_plan *plan)
{
	if (is_router_knob(asked))
		add_router_trial(asked, plan);
	else
		add_backend_trial(asked, plan);
}

static void
describe_trial(const struct planner_input *asked, char *text, size_t size)
{
	const struct row_fault *fault = asked->fault;
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	if (tuning_is_offer(fault)) {
		str_fmt(text, size, "%s %s.  Running requests finish, and "
		    "new ones wait for the restart.  The value is kept only if "
		    "it helps.  This is offered only once", fault->target,
		    CLIP(fault->text, 128));
		return;
	}
	str_fmt(text, size, "%s of %s %s: %s; "
	    "%s, and the value is kept only if performance improves",
	    kind == NULL ? "?" : kind->name, fault->target, fault->device,
	    CLIP(fault->text, 256), is_router_knob(asked) ?
	    "the backend stays in service" :
	    "the backend is restarted when it is idle");
}

const struct strategy_ops strategy_ops_TUNE = {
	.check = check_trial,
	.build_steps = build_trial,
	.describe = describe_trial,
	.avoids_restart = is_router_knob,
};
