/* The strategies bench and rollout, for one backend; see drover-rollout(7). */
#include "core/plan/strategies/common.h"

static void
build_bench(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_MODEL_BENCH, asked->fault,
	    asked->fault->device);
}

/* Measure the backend and its peer at the same time. */
static void
add_measurement(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct planner_offer *peer = &asked->offers[0];
	struct row_step *step;

	build_bench(asked, plan);
	if (asked->offer_count == 0 || !peer->ready)
		return;
	step = &plan->steps[strategy_add_step(plan, STEP_PHASE_ACT,
	    OPERATION_MODEL_BENCH, peer->node, peer->target)];
	step_set_input(step, peer->model, STEP_PEER, 0);
	step->after = step[-1].after;
}

static void
add_load(struct planner_plan *plan, const char *node, const char *target,
    const char *model)
{
	step_set_input(&plan->steps[strategy_add_step(plan, STEP_PHASE_CAPACITY,
	    OPERATION_MODEL_LOAD, node, target)], model, 0, 0);
}

/*
 * Load the offers that are only stored.  Guard G12 assumes that the first step
 * runs on the plan's node, so start with the model that is to be measured.
 */
static void
add_standbys(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct planner_offer *offer = asked->offers;
	const struct row_fault *fault = asked->fault;

	for (size_t i = 0; i < asked->offer_count; i++, offer++) {
		if (offer->ready)
			continue;
		if (plan->step_count == 0)
			add_load(plan, fault->node, fault->target,
			    fault->device);
		add_load(plan, offer->node, offer->target, offer->model);
	}
}

/*
 * Quarantine the backend instead of draining its node, so that the node's other
 * backends stay in service.
 */
static void
build_rollout(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t held, upgraded = 0, check, released;
	struct row_step *undo;

	add_standbys(asked, plan);
	held = strategy_add_step(plan, STEP_PHASE_ISOLATE, OPERATION_QUARANTINE,
	    fault->node, fault->target);
	(void)strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_BACKEND_SETTLE, fault->node, fault->target);
	add_measurement(asked, plan);
	if (asked->new_version[0] != '\0')
		upgraded = strategy_add_action(plan, OPERATION_BACKEND_UPGRADE,
		    fault, asked->new_version);
	strategy_name_models(asked, &plan->steps[strategy_add_action(plan,
	    OPERATION_BACKEND_RESTART, fault, "")]);
	add_measurement(asked, plan);
	check = strategy_add_action(plan, OPERATION_ROLLOUT_CHECK, fault, "");
	step_set_input(&plan->steps[check], "", 0, asked->tolerance);
	released = strategy_add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE,
	    fault->node, fault->target);
	if (upgraded != 0) {
		strategy_add_undo(plan, OPERATION_QUARANTINE, released);
		strategy_add_undo(plan, OPERATION_BACKEND_SETTLE, released);
		undo = strategy_add_undo(plan, OPERATION_BACKEND_DOWNGRADE,
		    upgraded);
		step_set_input(undo, asked->old_version, 0, 0);
		undo = strategy_add_undo(plan, OPERATION_BACKEND_RESTART,
		    upgraded);
		step_set_input(undo, "", 0, 0);
		strategy_name_models(asked, undo);
	} else {
		/* With no version to return to, a failure bars the release. */
		undo = strategy_add_undo(plan, OPERATION_ROLLOUT_CHECK, held);
		step_set_input(undo, "", 0, asked->tolerance);
	}
	strategy_add_undo(plan, OPERATION_RELEASE, held);
}

const struct strategy_ops strategy_ops_BENCH = { .build_steps = build_bench };

const struct strategy_ops strategy_ops_ROLLOUT = {
	.build_steps = build_rollout,
};
