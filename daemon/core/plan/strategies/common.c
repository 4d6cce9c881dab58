#include <string.h>

#include "config/backend_kind.h"
#include "core/plan/strategies/common.h"
#include "detect/fault.h"
#include "lib/str.h"

#define TRIES	2

/* Placement faults are exempt, because placement.c makes the same check. */
bool
strategy_has_fixed_models(const struct planner_input *asked)
{
	return asked->backend.kind != DROVER_BACKEND_KIND_UNKNOWN &&
	    !fault_kind_is_placement(asked->fault->class) &&
	    !backend_traits(asked->backend.kind)->manages_models;
}

const char *
strategy_check_backend(const struct planner_input *asked)
{
	return strchr(asked->fault->target, '/') == NULL ?
	    "no backend is known to be at fault" : NULL;
}

const char *
strategy_check_unload(const struct planner_input *asked, bool stuck)
{
	enum drover_backend_state state = asked->backend.state;

	if (strategy_check_backend(asked) != NULL)
		return strategy_check_backend(asked);
	if (strategy_has_fixed_models(asked))
		return "the backend cannot unload models";
	if (asked->model_count == 0)
		return "no model is loaded";
	if (state != DROVER_BACKEND_STATE_UP &&
	    (stuck || state != DROVER_BACKEND_STATE_UNKNOWN))
		return "the backend is not responding";
	return stuck && asked->backend.repair == DROVER_REPAIR_UNKNOWN ?
	    "its droverd cannot kill a hung runner" : NULL;
}

bool
strategy_is_engine_hung(const struct planner_input *asked)
{
	return asked->fault->class == FAULT_BACKEND_STUCK &&
	    asked->backend.kind != DROVER_BACKEND_KIND_UNKNOWN &&
	    strategy_check_unload(asked, true) == NULL;
}

bool
strategy_is_model_held(const struct planner_input *asked)
{
	return asked->fault->class == FAULT_BACKEND_STUCK &&
	    asked->diagnosis.cause == DIAGNOSIS_REQUEST &&
	    asked->backend.repair != DROVER_REPAIR_NONE;
}

const char *
strategy_check_redundancy(const struct planner_input *asked)
{
	return asked->ready_slots <= asked->target_slots ?
	    "no other backend serves its models" : NULL;
}

size_t
strategy_add_step(struct planner_plan *plan, enum step_phase phase,
    enum operation_number operation, const char *node, const char *target)
{
	struct row_step *step = &plan->steps[plan->step_count];

	memset(step, 0, sizeof(*step));
	step->n = (int64_t)plan->step_count;
	step->phase = phase;
	step->operation = operation;
	step->timeout_ms = operation_find(operation)->timeout_ms;
	step->tries = operation_find(operation)->idempotence < 3 ? TRIES : 1;
	step->state = STEP_STATE_WAITING;
	str_set(step->node, sizeof(step->node), node);
	str_set(step->target, sizeof(step->target), target);
	/* Depend on all earlier steps.  Undo steps are always added last. */
	step->after = (INT64_C(1) << plan->step_count) - 1;
	return plan->step_count++;
}

struct row_step *
strategy_add_undo(struct planner_plan *plan, enum operation_number operation,
    size_t of)
{
	const struct row_step done = plan->steps[of];
	size_t n = strategy_add_step(plan, STEP_PHASE_RESTORE, operation,
	    done.node, done.target);

	step_set_input(&plan->steps[n], done.operand, 0, 0);
	plan->steps[n].undo_of = (int64_t)of + 1;
	plan->steps[n].after = 0;
	return &plan->steps[n];
}

size_t
strategy_add_action(struct planner_plan *plan, enum operation_number operation,
    const struct row_fault *fault, const char *argument)
{
	size_t n = strategy_add_step(plan, STEP_PHASE_ACT, operation,
	    fault->node, fault->target);

	step_set_input(&plan->steps[n], argument, 0, 0);
	return n;
}

void
strategy_add_undoable(const struct planner_input *asked,
    struct planner_plan *plan, enum operation_number operation,
    enum operation_number undo, const char *argument)
{
	strategy_add_undo(plan, undo, strategy_add_action(plan, operation,
	    asked->fault, argument));
}

/*
 * If the backend is hung, allow the effector to kill the runner.  Only the
 * stored snapshots of early releases have an unknown repair method.
 */
void
strategy_add_unloads(const struct planner_input *asked,
    struct planner_plan *plan)
{
	bool by_force = asked->fault->class == FAULT_BACKEND_STUCK &&
	    asked->backend.repair != DROVER_REPAIR_UNKNOWN;
	size_t i, n;

	for (i = 0; i < asked->model_count; i++) {
		n = strategy_add_action(plan, OPERATION_MODEL_UNLOAD,
		    asked->fault, "");
		step_set_input(&plan->steps[n], asked->models[i],
		    by_force ? STEP_FORCE : 0, 0);
	}
}

void
strategy_add_leader_transfer(const struct planner_input *asked,
    struct planner_plan *plan)
{
	if (asked->is_leader)
		(void)strategy_add_step(plan, STEP_PHASE_ROLES,
		    OPERATION_LEADER_TRANSFER,
		    asked->fault->node, asked->fault->node);
}
