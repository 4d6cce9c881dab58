/*
 * Guards for an operator's rollback of a plan that has succeeded; see R5 in
 * docs/dev/healing.md.  A rollback that must wait leaves the plan in the state
 * "succeeded", so it holds no locks and delays no repair.  These functions do
 * no I/O.
 */
#ifndef DROVER_RULES_ROLLBACK_H
#define DROVER_RULES_ROLLBACK_H

#include <stdbool.h>

#include "rules/guard.h"
#include "rules/plan_work.h"

/* Time for the effect of a rollback to show in the measurements. */
#define ROLLBACK_PAUSE_MS	10000

/* Return whether the step undoes another by taking capacity away. */
bool	rollback_step_disrupts(const struct cluster_state *state,
	    const struct row_step *step);
/* Return whether the guards apply to an operator's rollback of the plan. */
bool	rollback_is_guarded(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return whether the plan is being undone, and that takes capacity away. */
bool	rollback_is_disrupting(const struct cluster_state *state,
	    const struct row_plan *plan);
/*
 * Return whether the measurements may not yet show the capacity that a rollback
 * takes from a target other than the plan's.
 */
bool	rollback_is_recent(const struct guard_case *input);
/* Return whether a rollback of the plan was requested and has not started. */
bool	rollback_is_waiting(const struct row_plan *plan);
/*
 * Return whether a rollback would stop the plan or undo something.  This is
 * only for display; the rules do not depend on it.
 */
bool	rollback_has_effect(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return whether a plan.start entry would change a waiting rollback. */
bool	rollback_is_due(const struct cluster_state *state,
	    const struct row_plan *plan, const struct entry *entry,
	    int64_t now_ms);

/*
 * Apply plan.start or plan.reject to a plan whose rollback is waiting, and
 * store the plan.  Both return the reply.
 */
int	rollback_continue(struct plan_work *work);
int	rollback_cancel(struct plan_work *work);

#endif
