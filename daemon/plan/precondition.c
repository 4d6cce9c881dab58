#include "lib/str.h"
#include "plan/precondition.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "config/knob.h"
#include "detect/fault.h"
#include "rules/plan_work.h"

bool
precondition_needs_proof(int64_t class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK;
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
		return strstr(step->argument, PLAN_BY_FORCE) != NULL;
	case OPERATION_TUNE_TRY:
		return !knob_sets_router(step->argument);
	default:
		return false;
	}
}

enum precondition
precondition_of(const struct cluster_state *model, const struct row_plan *plan,
    const struct row_step *step)
{
	if (plan_is_asked(plan) || step->undo_of != 0 || !kills_work(step))
		return PRECONDITION_NONE;
	/* An earlier step may have killed the hung process already. */
	return precondition_needs_proof(plan->class) &&
	    !plan_has_disrupted(model, plan) ? PRECONDITION_HUNG :
	    PRECONDITION_IDLE;
}

bool
precondition_holds(enum precondition precondition, const char *operation,
    const struct precondition_evidence *evidence, char *reason, size_t size)
{
	bool unloads = strcmp(operation,
	    operation_find(OPERATION_MODEL_UNLOAD)->name) == 0;

	if (precondition == PRECONDITION_NONE || (evidence->proven && unloads))
		return true;
	if (precondition != PRECONDITION_IDLE && !evidence->proven) {
		str_copy(reason, size, evidence->doubt);
		return false;
	}
	/* One hung model does not justify aborting other models' requests. */
	if (isnan(evidence->in_flight))
		snprintf(reason, size, "cannot tell whether requests are in "
		    "flight; use droverctl restart to restart the backend "
		    "anyway");
	else if (evidence->in_flight > 0)
		snprintf(reason, size, "%s would cut %.0f request%s in flight",
		    operation, evidence->in_flight,
		    evidence->in_flight == 1 ? "" : "s");
	return evidence->in_flight <= 0;
}
