/*
 * The strategies that act on the model that the fault or the operator names:
 * model.load, model.pull, model.place, model.repair and model.remove.
 */
#include "core/plan/strategies/common.h"

static const char *
check_model(const struct planner_input *asked)
{
	if (strategy_has_fixed_models(asked))
		return "the backend's models are fixed at startup";
	return asked->fault->device[0] == '\0' ? "no model is specified" : NULL;
}

static void
build_load(const struct planner_input *asked, struct planner_plan *plan)
{
	strategy_add_undoable(asked, plan, OPERATION_MODEL_LOAD,
	    OPERATION_MODEL_UNLOAD, asked->fault->device);
}

static void
build_pull(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_MODEL_PULL, asked->fault,
	    asked->fault->device);
}

static void
build_place(const struct planner_input *asked, struct planner_plan *plan)
{
	if (asked->backend.lacks_model)
		build_pull(asked, plan);
	strategy_add_undoable(asked, plan, OPERATION_MODEL_KEEP,
	    OPERATION_MODEL_UNLOAD, asked->fault->device);
}

static void
build_repair(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_MODEL_REPAIR, asked->fault,
	    asked->fault->device);
}

static void
build_remove(const struct planner_input *asked, struct planner_plan *plan)
{
	(void)strategy_add_action(plan, OPERATION_MODEL_REMOVE, asked->fault,
	    asked->fault->device);
}

const struct strategy_ops strategy_ops_MODEL_REMOVE = {
	.build_steps = build_remove,
};

const struct strategy_ops strategy_ops_MODEL_LOAD = {
	.check = check_model,
	.build_steps = build_load,
};

const struct strategy_ops strategy_ops_MODEL_PULL = {
	.check = check_model,
	.build_steps = build_pull,
};

const struct strategy_ops strategy_ops_MODEL_PLACE = {
	.check = check_model,
	.build_steps = build_place,
};

const struct strategy_ops strategy_ops_MODEL_REPAIR = {
	.check = check_model,
	.build_steps = build_repair,
};
