/* The leader's hooks for the model.unload strategy. */
#include "core/heal/hooks.h"
#include "detect/fault.h"
#include "rules/plan_work.h"

/* Return true if the plan unloads the model that it names, and no other. */
static bool
unloads_one(const struct row_plan *plan)
{
	return plan_is_asked(plan) || plan->class == FAULT_PLACEMENT_IDLE;
}

static void
adjust_scope(const struct cluster_state *state, const struct row_plan *plan,
    struct impact_scope *scope)
{
	const struct row_step *step = state_step(state, plan->id, 0);

	/* A hang's plan unloads only the hung models, and loads them again. */
	if (unloads_one(plan))
		scope->model = plan->device;
	else if (plan->class == FAULT_BACKEND_STUCK)
		scope->backend = NULL;
	else if (step != NULL)
		scope->model = step->operand;
}

/* Skip the canary, because it would load a model. */
static void
amend_facts(const struct healer *healer, const struct row_plan *plan,
    const struct drover_backend_row *backend, struct verify_facts *facts)
{
	(void)healer;
	(void)backend;
	if (unloads_one(plan))
		facts->reported = true;
}

const struct leader_hooks hooks_model_unload = {
	.scope = adjust_scope,
	.amend_facts = amend_facts,
};
