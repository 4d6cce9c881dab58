#include "core/plan/restarting.h"

#include <string.h>

#include "lib/util.h"
#include "rules/plan.h"
#include "rules/strategy.h"

/* Time allowed for a poll to find that a restarted backend is up. */
#define RETURN_MS	10000

static bool
is_planned_restart(const struct row_plan *plan)
{
	const struct strategy_effect *effect = strategy_effect(plan->strategy);

	return effect != NULL && effect->needs == STRATEGY_NEEDS_RESTART;
}

/*
 * Return true if the plan's current step is within its timeout.  Count from the
 * end of the previous step, so that retries and guards cannot extend the time.
 */
static bool
is_on_time(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms)
{
	int64_t since_ms = 0, timeout_ms = 0, n;
	const struct row_step *step;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++) {
		since_ms = MAX(since_ms, step->end_ms);
		if (step->state == STEP_STATE_READY ||
		    step->state == STEP_STATE_DISPATCHED ||
		    step->state == STEP_STATE_RUNNING)
			timeout_ms = step->timeout_ms + STEP_CLAIM_MS;
	}
	return now_ms < since_ms + timeout_ms;
}

static bool
has_just_restarted(const struct cluster_state *state,
    const struct row_plan *plan, int64_t now_ms)
{
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if ((step->operation == OPERATION_BACKEND_RESTART ||
		    step->operation == OPERATION_SETTINGS_RESTORE ||
		    step->operation == OPERATION_SETTINGS_UNDO ||
		    step->operation == OPERATION_TUNE_TRY ||
		    step->operation == OPERATION_TUNE_UNDO) &&
		    step->state == STEP_STATE_DONE &&
		    now_ms - step->end_ms < RETURN_MS)
			return true;
	return false;
}

bool
restarting_holds_requests(const struct cluster_state *state, const char *node,
    const char *target, bool is_up, int64_t now_ms)
{
	const struct row_curb *curb = state_curb(state, target);
	bool quarantined = curb != NULL && curb->quarantined != 0;
	const struct row_node *host;
	const struct row_plan *plan;

	if (!quarantined && is_up)
		return false;
	host = state_node(state, node);
	if (host == NULL || host->state == NODE_DOWN)
		return false;
	if (quarantined) {
		plan = state_plan(state, curb->quarantined);
		return plan != NULL && is_planned_restart(plan) &&
		    is_on_time(state, plan, now_ms);
	}
	/* A plan can release the backend before a poll has seen it return. */
	STATE_EACH(plan, state, PLAN)
		if (strcmp(plan->target, target) == 0 &&
		    is_planned_restart(plan) &&
		    has_just_restarted(state, plan, now_ms))
			return true;
	return false;
}

bool
restarting_has_begun(const struct cluster_state *state, const char *target)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (plan->state == PLAN_STATE_RUNNING &&
		    !strategy_has(plan->strategy, TRAIT_WAITS) &&
		    strcmp(plan->target, target) == 0)
			return true;
	return false;
}
