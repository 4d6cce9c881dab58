/*
 * Steps that change only the shared state.  The state machine executes them in
 * the entry that dispatches them, so they take effect exactly once.
 */
#ifndef DROVER_RULES_STEP_EFFECT_H
#define DROVER_RULES_STEP_EFFECT_H

#include "rules/plan_work.h"

/*
 * Execute a step and describe the outcome in result.  Returns an enum
 * step_code, or -1 for a drain, which continues until a later entry ends it.
 */
int	step_effect(struct plan_work *work, const struct row_step *step,
	    char result[257]);

#endif
