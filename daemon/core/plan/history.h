/* What the earlier plans for a fault mean for the next one.  Does no I/O. */
#ifndef DROVER_PLAN_HISTORY_H
#define DROVER_PLAN_HISTORY_H

#include "core/plan/planner.h"

/* Return whether a plan treated or covered this occurrence of the fault. */
bool	history_includes(const struct planner_input *asked,
	    const struct row_plan *plan);
/* Return why earlier plans rule the strategy out, or NULL. */
const char *history_check(const struct planner_input *asked,
	    enum strategy_number strategy);
/* Return whether a strategy must wait because a plan was withdrawn. */
bool	history_backs_off(const struct planner_input *asked,
	    enum strategy_number strategy);
/* Count the withdrawn plans of one strategy, or of all for STRATEGY_NONE. */
size_t	history_count_withdrawn(const struct planner_input *asked,
	    int64_t strategy);
/*
 * Return whether a plan was withdrawn because its backend worked and then
 * failed again.  No other plan is withdrawn after it has acted.
 */
bool	history_is_relapse(const struct row_plan *plan);
/* Return whether a plan skipped its last stage, because a check succeeded. */
bool	history_ended_early(const struct cluster_state *state,
	    const struct row_plan *plan);
/*
 * Return the highest base risk of the strategies that have failed.  Strategies
 * that only mitigate the fault, or treat one suspected cause, are ignored.
 */
int64_t	history_failed_risk(const struct planner_input *asked);
/*
 * Count the repair attempts as guard G4 does.  If "all" is set, include the
 * fault's own plans regardless of age.
 */
int64_t	history_count_attempts(const struct planner_input *asked, bool all);

#endif
