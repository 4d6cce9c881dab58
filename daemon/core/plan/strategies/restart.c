/* The strategies backend.restart and model.unload+restart. */
#include <string.h>

#include "core/plan/history.h"
#include "core/plan/precondition.h"
#include "core/plan/strategies/common.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/plan_work.h"
#include "shm/finding_table.h"

/* Return whether an earlier repair of this fault failed or was rejected. */
static bool
has_failed_repair(const struct planner_input *asked)
{
	const struct row_plan *plan;
	size_t i;

	for (i = 0; i < state_count(asked->state, ROW_TABLE_PLAN); i++) {
		plan = state_at(asked->state, ROW_TABLE_PLAN, i);
		if (plan->fault == asked->fault->id && plan->end_ms != 0 &&
		    strategy_effect(plan->strategy)->takes !=
		    STRATEGY_TAKES_NOTHING &&
		    plan->state != PLAN_STATE_SUCCEEDED &&
		    plan->state != PLAN_STATE_SUPERSEDED &&
		    !plan_is_withdrawn(plan))
			return true;
	}
	return false;
}

/* Return whether to try unloading the hung model before a full restart. */
static bool
prefers_unload(const struct planner_input *asked)
{
	const struct strategy *strategy;
	size_t i;

	if (!strategy_is_engine_hung(asked) || has_failed_repair(asked) ||
	    strategy_is_model_held(asked) ||
	    history_check(asked, STRATEGY_MODEL_UNLOAD) != NULL)
		return false;
	for (i = 0; i < PLANNER_ARMS_MAX &&
	    (strategy = strategy_for(FAULT_BACKEND_STUCK, i)) != NULL; i++)
		if (strategy->number == STRATEGY_MODEL_UNLOAD)
			return asked->bars[i] == NULL &&
			    policy_allows(&asked->policy, strategy->name);
	return false;
}

static const char *
check_restart(const struct planner_input *asked)
{
	const char *conflict = precondition_check_owner(
	    asked->backend.owner_state);

	/* Only a hook can decide what to restart on a node. */
	if (asked->backend.repair != DROVER_REPAIR_HOOK &&
	    strategy_check_backend(asked) != NULL)
		return strategy_check_backend(asked);
	/* An operator's request has no fault class. */
	if (conflict != NULL && asked->fault->class != 0)
		return conflict;
	if (planner_check_cause(asked) != NULL)
		return planner_check_cause(asked);
	if (prefers_unload(asked))
		return "unloading the hung model is tried first";
	return asked->backend.state == DROVER_BACKEND_STATE_LOADING ?
	    "the backend is loading its model" : NULL;
}

static const char *
check_unload_restart(const struct planner_input *asked)
{
	const char *why = strategy_check_unload(asked, false);

	return why == NULL ? check_restart(asked) : why;
}

/* Append a model, unless fewer than "spare" bytes of the argument remain. */
static void
add_model(struct row_step *step, const char *model, size_t spare)
{
	size_t used = strlen(step->argument);
	char models[sizeof(step->operand)];

	if (used + (used > 0) + strlen(model) + spare >= sizeof(step->argument))
		return;
	str_setf(models, sizeof(models), "%s%s%s", step->operand,
	    step->operand[0] == '\0' ? "" : " ", model);
	step_set_input(step, models, 0, step->number);
}

/*
 * List the models that the effector should reload after the restart, in order
 * of priority.  Omit them if the way of repair is unknown.
 *
 * A fault of one model clears only when that model works.  Load it even if it
 * is not in memory now, and load it last so that no other evicts it.
 */
void
strategy_name_models(const struct planner_input *asked, struct row_step *step)
{
	const struct row_fault *fault = asked->fault;
	/* A name that fills the field of any release may have been cut. */
	const char *last = (fault->class == FAULT_MODEL_OFFGPU ||
	    fault->class == FAULT_MODEL_FAILING ||
	    fault->class == FAULT_REQUESTS_FAILING) &&
	    finding_get_backend(fault->device) == NULL &&
	    strlen(fault->device) != ENTRY_NAME_MAX &&
	    strlen(fault->device) < sizeof(fault->device) - 1 ?
	    fault->device : "";
	size_t i;

	if (strategy_has_fixed_models(asked) ||
	    asked->backend.repair == DROVER_REPAIR_UNKNOWN)
		return;
	for (i = 0; i < asked->model_count; i++)
		if (last[0] == '\0' || !model_name_same(asked->models[i], last))
			add_model(step, asked->models[i],
			    strlen(last) + (last[0] != '\0'));
	if (last[0] != '\0')
		add_model(step, last, 0);
}

/*
 * Return whether the restart must wait for running requests to finish.  It does
 * not wait if the backend is dead, asleep or hung.
 */
static bool
must_settle(const struct planner_input *asked)
{
	bool stopped = asked->backend.state == DROVER_BACKEND_STATE_DOWN ||
	    asked->backend.state == DROVER_BACKEND_STATE_ASLEEP;

	return (asked->fault->class != 0 || !stopped) &&
	    !precondition_needs_proof(asked->fault->class) &&
	    strchr(asked->fault->target, '/') != NULL;
}

/*
 * Add the steps of a restart.  The backend is quarantined until the effector
 * has seen it generate output.  It is released before the repair is verified,
 * because verification needs real traffic.
 */
static void
add_restart(const struct planner_input *asked, struct planner_plan *plan,
    bool unload)
{
	const struct row_fault *fault = asked->fault;
	size_t held = strategy_add_step(plan, STEP_PHASE_ISOLATE,
	    OPERATION_QUARANTINE, fault->node, fault->target), n;

	if (must_settle(asked)) {
		n = strategy_add_step(plan, STEP_PHASE_ISOLATE,
		    OPERATION_BACKEND_SETTLE, fault->node, fault->target);
		if (fault->class == 0)
			plan->steps[n].timeout_ms = PRECONDITION_WAIT_MS;
	}
	if (unload)
		strategy_add_unloads(asked, plan);
	n = strategy_add_step(plan, STEP_PHASE_ACT, OPERATION_BACKEND_RESTART,
	    fault->node, fault->target);
	strategy_name_models(asked, &plan->steps[n]);
	(void)strategy_add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE,
	    fault->node, fault->target);
	strategy_add_undo(plan, OPERATION_RELEASE, held);
}

static void
build_restart(const struct planner_input *asked, struct planner_plan *plan)
{
	add_restart(asked, plan, false);
}

static void
build_unload_restart(const struct planner_input *asked,
    struct planner_plan *plan)
{
	add_restart(asked, plan, true);
}

const struct strategy_ops strategy_ops_BACKEND_RESTART = {
	.check = check_restart,
	.build_steps = build_restart,
};

const struct strategy_ops strategy_ops_UNLOAD_RESTART = {
	.check = check_unload_restart,
	.build_steps = build_unload_restart,
};
