/* The leader's hooks for one plan of a rollout.  series.c links the plans. */
#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/regression.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/plan_series.h"
#include "rules/rollback.h"
#include "text/stored/legacy_text.h"

/* Time for a replica that the plan has loaded to show in the rows. */
#define STANDBY_MS	60000
/* The earlier backends are checked at most this often. */
#define REVIEW_MS	1000

/*
 * Return whether the plan has yet to load the model on another backend.  A plan
 * that has not been proposed has no ID, and no steps in the state.
 */
static bool
will_load(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const char *model)
{
	const struct row_step *step;

	if (plan->id == 0)
		return strcmp(plan->policy, PLAN_FORCED) != 0 &&
		    healer_find_offer(healer_get_service(healer, state),
		    plan->target, model, true).node != NULL;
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

/* Return the reason if an earlier plan has ended the rollout, or else NULL. */
static const char *
why_ended(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_plan *other;

	STATE_EACH(other, state, PLAN) {
		if (!plan_shares_rollout(other, plan))
			continue;
		if (plan_get_halt_reason(other) != NULL)
			return plan_get_halt_reason(other);
		if (rollback_is_waiting(other) ||
		    other->state == PLAN_STATE_ROLLING_BACK ||
		    other->state == PLAN_STATE_ROLLED_BACK)
			return "an operator has rolled back an earlier backend";
	}
	return NULL;
}

static const char *
why_stop(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const char *why = why_ended(state, plan);

	if (why != NULL)
		return why;
	if (healer_claim_attempt(healer->reviews, plan->id, healer->now_ms,
	    REVIEW_MS) && regression_find(healer, state, plan))
		return healer->text;
	return has_lost_standby(healer, state, plan) ? "a guard still blocks "
	    "the plan after it has loaded another replica" : NULL;
}

/* End the rollout, but leave this plan's backend in service as it is. */
static enum plan_verdict
halt_rollout(struct healer *healer, const struct cluster_state *state,
    const char *why)
{
	bool has_code = state_meta(state)->feature_level > FEATURE_PREVIOUS;
	char reason[sizeof(healer->text)];

	str_clip(reason, sizeof(reason), why);
	str_fmt(healer->text, sizeof(healer->text), "%s%s",
	    has_code ? "" : LEGACY_HALTED, reason);
	healer->end_code = has_code ? PLAN_END_HALTED : PLAN_END_NONE;
	return PLAN_VERDICT_HELPED;
}

/*
 * The backend worked before, so any failure means that it has become worse.  No
 * guard applies to the undo that follows, so only confirmed evidence against
 * this very backend may start it.
 */
static enum plan_verdict
verify_rollout(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	enum plan_verdict verdict = healer_verify_repair(healer, state, plan);
	enum regression_result result;
	const char *why;

	if (verdict != PLAN_VERDICT_NONE && verdict != PLAN_VERDICT_HELPED)
		return PLAN_VERDICT_WORSE;
	result = regression_watch(healer, state, plan,
	    verdict == PLAN_VERDICT_HELPED);
	if (result == REGRESSION_PENDING)
		return PLAN_VERDICT_NONE;
	if (result == REGRESSION_CONFIRMED)
		return PLAN_VERDICT_WORSE;
	if (result == REGRESSION_LOGGED || regression_find(healer, state, plan))
		return halt_rollout(healer, state, healer->text);
	why = why_ended(state, plan);
	return why != NULL ? halt_rollout(healer, state, why) :
	    PLAN_VERDICT_HELPED;
}

const struct leader_hooks hooks_rollout = {
	.amend_impact = count_standbys,
	.why_stop = why_stop,
	.verify = verify_rollout,
	.successor = series_continue,
};
