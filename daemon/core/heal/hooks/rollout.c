/* The leader's hooks for one plan of a rollout.  series.c links the plans. */
#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/regression.h"
#include "replica/model_name.h"
#include "rules/plan_work.h"

/* Time for a replica that the plan has loaded to show in the rows. */
#define STANDBY_MS	60000

/*
 * Return whether the plan has yet to load the model on another backend.  One
 * that is only being considered has no ID, and no steps in the state.
 */
static bool
will_load(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const char *model)
{
	const struct row_step *step;

	if (plan->id == 0)
		return strcmp(plan->policy, PLAN_FORCED) != 0 &&
		    healer_find_offer(healer_get_service(healer, state),
		    plan->target, model).node != NULL;
	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (step->operation == OPERATION_MODEL_LOAD &&
		    strcmp(step->target, plan->target) != 0 &&
		    step->state != STEP_STATE_DONE &&
		    model_name_same(step->operand, model))
			return true;
	return false;
}

/*
 * Count the replicas that the plan loads first, so that it can start.  Guard G1
 * is checked again, without them, before the quarantine.
 */
static void
count_standbys(struct impact *impact, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct impact_model *model = impact->models;

	for (size_t i = 0; i < impact->count; i++, model++)
		if (model->ready == model->lost &&
		    will_load(healer, state, plan, model->name))
			model->ready++;
}

/* A step that a guard blocks has no time limit of its own. */
static bool
has_lost_standby(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_step *step, *load = NULL;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL &&
	    step->operation == OPERATION_MODEL_LOAD; n++)
		load = step;
	return load != NULL && step != NULL &&
	    step->state == STEP_STATE_READY &&
	    shared_time_ms(healer->shared) - load->end_ms >= STANDBY_MS;
}

static const char *
why_stop(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	if (regression_find(healer, state, plan))
		return healer->text;
	return has_lost_standby(healer, state, plan) ? "a guard still blocks "
	    "the plan after it has loaded another replica" : NULL;
}

/* The backend worked before, so any failure means that it has become worse. */
static enum plan_verdict
verify_rollout(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	enum plan_verdict verdict = regression_find(healer, state, plan) ?
	    PLAN_VERDICT_WORSE : healer_verify_repair(healer, state, plan);

	if (verdict == PLAN_VERDICT_HELPED)
		return regression_watch(healer, state, plan);
	return verdict == PLAN_VERDICT_NONE ? verdict : PLAN_VERDICT_WORSE;
}

const struct leader_hooks hooks_rollout = {
	.amend_impact = count_standbys,
	.why_stop = why_stop,
	.verify = verify_rollout,
	.successor = series_continue,
};
