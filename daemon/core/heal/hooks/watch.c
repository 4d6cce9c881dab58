/* The leader's hooks for the watch strategy. */
#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/plan/planner_parts.h"
#include "lib/str.h"

/* End the wait as soon as it is known that nothing will restart the server. */
static enum plan_verdict
verify_watch(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	enum plan_verdict verdict = healer_verify_repair(healer, state, plan);
	struct planner_input input;
	const char *why;

	if (verdict != PLAN_VERDICT_NONE || fault == NULL ||
	    fault->class != FAULT_BACKEND_CRASH)
		return verdict;
	healer_build_case(healer, state, fault, &input);
	why = planner_check_wait(&input);
	if (why == NULL || input.backend.state != DROVER_BACKEND_STATE_DOWN)
		return PLAN_VERDICT_NONE;
	str_clip(healer->text, sizeof(healer->text), why);
	return PLAN_VERDICT_NO_EFFECT;
}

const struct leader_hooks hooks_watch = {
	.verify = verify_watch,
};
