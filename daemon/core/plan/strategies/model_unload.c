/* The model.unload strategy: free the memory of a model. */
#include "config/backend_kind.h"
#include "core/plan/strategies/common.h"
#include "detect/fault.h"

static const char *
check_unload(const struct planner_input *asked)
{
	if (planner_check_cause(asked) != NULL)
		return planner_check_cause(asked);
	if (strategy_is_model_held(asked))
		return "a request holds the model, so only a restart frees it";
	return strategy_check_unload(asked,
	    asked->fault->class == FAULT_BACKEND_STUCK);
}

/*
 * Add steps that unload and reload the models.  The backend is not quarantined,
 * so that its other models stay in service.  The routers isolate a hung model
 * until its engine has exited.
 */
static void
add_reload(const struct planner_input *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t i;

	strategy_add_unloads(asked, plan);
	for (i = 0; i < asked->model_count; i++)
		(void)strategy_add_action(plan, OPERATION_MODEL_LOAD, fault,
		    asked->models[i]);
}

/*
 * Add a step that unloads a surplus replica.  The undo step loads it without
 * pinning it, because it may not have been pinned before.
 */
static void
add_retirement(const struct planner_input *asked, struct planner_plan *plan)
{
	struct row_step *unload;

	/* Ollama lets a model finish its responses; llama-server does not. */
	if (backend_traits(asked->backend.kind)->starts_models)
		(void)strategy_add_action(plan, OPERATION_BACKEND_SETTLE,
		    asked->fault, asked->fault->device);
	unload = &plan->steps[plan->step_count];
	strategy_add_undoable(asked, plan, OPERATION_MODEL_UNLOAD,
	    OPERATION_MODEL_LOAD, asked->fault->device);
	step_set_input(unload, asked->fault->device, STEP_UNHURRIED, 0);
}

static void
build_unload(const struct planner_input *asked, struct planner_plan *plan)
{
	if (asked->fault->class == FAULT_BACKEND_STUCK)
		add_reload(asked, plan);
	else if (asked->fault->class == FAULT_PLACEMENT_IDLE)
		add_retirement(asked, plan);
	else
		strategy_add_undoable(asked, plan, OPERATION_MODEL_UNLOAD,
		    OPERATION_MODEL_LOAD, asked->models[0]);
}

const struct strategy_ops strategy_ops_MODEL_UNLOAD = {
	.check = check_unload,
	.build_steps = build_unload,
};
