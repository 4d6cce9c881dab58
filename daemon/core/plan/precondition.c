#include "core/plan/precondition.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "config/knob.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "rules/batch.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"

bool
precondition_needs_proof(int64_t class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK;
}

bool
precondition_needs_dead(enum precondition precondition)
{
	return precondition == PRECONDITION_DEAD ||
	    precondition == PRECONDITION_DEAD_APPROVED;
}

/*
 * Return whether the step aborts running requests.  GPU resets and reboots are
 * not included, because they run only after the node has been drained.
 */
static bool
kills_work(const struct row_step *step)
{
	switch (step->operation) {
	case OPERATION_BACKEND_RESTART:
		return true;
	case OPERATION_MODEL_UNLOAD:
		return (step->flags & STEP_FORCE) != 0;
	case OPERATION_TUNE_TRY:
		return !knob_sets_router(step->operand);
	default:
		return false;
	}
}

enum precondition
precondition_of(const struct cluster_state *state, const struct row_plan *plan,
    const struct row_step *step)
{
	/* After a first attempt, any process is one that the plan started. */
	if (batch_includes(plan) && !plan_has_disrupted(state, plan) &&
	    (step->operation == OPERATION_BACKEND_RESTART ||
	    step->operation == OPERATION_SETTINGS_RESTORE))
		return plan->mode >= PLAN_MODE_MANUAL ?
		    PRECONDITION_DEAD_APPROVED : PRECONDITION_DEAD;
	if (plan_is_asked(plan) || step->undo_of != 0 || !kills_work(step))
		return PRECONDITION_NONE;
	if (strategy_has(plan->strategy, TRAIT_ATTENDED))
		return plan->class == FAULT_BACKEND_STUCK &&
		    !plan_has_disrupted(state, plan) ? PRECONDITION_STALLED :
		    PRECONDITION_OWNER;
	/* An earlier step may have killed the hung process already. */
	if (!precondition_needs_proof(plan->class) ||
	    plan_has_disrupted(state, plan))
		return PRECONDITION_IDLE;
	return plan->class == FAULT_BACKEND_CRASH &&
	    plan->mode >= PLAN_MODE_MANUAL ? PRECONDITION_DOWN :
	    PRECONDITION_HUNG;
}

const char *
precondition_check_owner(enum drover_owner_state state)
{
	switch (state) {
	case DROVER_OWNER_STATE_STARTING:
		return "the server is already being started";
	case DROVER_OWNER_STATE_STOPPING:
		return "the server is being stopped";
	case DROVER_OWNER_STATE_LOOPING:
		return "repeated restarts have not helped";
	default:
		return NULL;
	}
}

/* The owner's state may have changed since the leader made the plan. */
static const char *
find_owner_conflict(enum precondition precondition,
    const struct precondition_evidence *evidence)
{
	bool approved = precondition >= PRECONDITION_DOWN &&
	    precondition != PRECONDITION_DEAD;

	if (!approved && evidence->owner_is_stale)
		return "it is not yet known why the server has stopped";
	if (!approved && evidence->owner_state == DROVER_OWNER_STATE_STOPPED)
		return "the server was stopped on purpose; use droverctl start";
	return precondition_check_owner(evidence->owner_state);
}

bool
precondition_holds(enum precondition precondition, const char *operation,
    const struct precondition_evidence *evidence, char *reason, size_t size)
{
	bool unloads = strcmp(operation,
	    operation_find(OPERATION_MODEL_UNLOAD)->name) == 0;
	bool restores = strcmp(operation,
	    operation_find(OPERATION_SETTINGS_RESTORE)->name) == 0;
	/* Restoring the settings is the remedy for the owner's crash loop. */
	const char *conflict = restores ? NULL :
	    find_owner_conflict(precondition, evidence);

	if (precondition == PRECONDITION_NONE || (evidence->proven && unloads))
		return true;
	if (conflict != NULL) {
		str_clip(reason, size, conflict);
		return false;
	}
	if (precondition == PRECONDITION_OWNER ||
	    (precondition == PRECONDITION_STALLED &&
	    (evidence->stalled || evidence->proven)))
		return true;
	if (precondition != PRECONDITION_IDLE && !evidence->proven) {
		str_clip(reason, size, evidence->doubt);
		return false;
	}
	/* One hung model does not justify aborting other models' requests. */
	if (isnan(evidence->in_flight))
		str_fmt(reason, size, "cannot tell whether requests are in "
		    "flight; use droverctl restart to restart the backend "
		    "anyway");
	else if (evidence->in_flight > 0)
		str_fmt(reason, size, "%s would cut %.0f request%s in flight",
		    operation, evidence->in_flight,
		    evidence->in_flight == 1 ? "" : "s");
	return evidence->in_flight <= 0;
}
