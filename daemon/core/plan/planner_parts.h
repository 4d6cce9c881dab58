#ifndef DROVER_PLAN_PLANNER_PARTS_H
#define DROVER_PLAN_PLANNER_PARTS_H

#include "core/plan/planner.h"

/* Return the strategy's statistics for the fault's class, or NULL if none. */
const struct row_arm *planner_learned(const struct planner_input *asked,
	    int64_t strategy);
/* Return why the strategy cannot treat this fault, or NULL if it can. */
const char *planner_lacks(const struct planner_input *asked,
	    enum strategy_number strategy);
/*
 * Return whether the strategy would restart a backend that is degraded but
 * still serving requests.  Such a plan needs an operator's approval.
 */
bool	planner_interrupts(const struct planner_input *asked,
	    enum strategy_number strategy);
/* Fill in the strategy's steps in order, including the undo steps. */
void	planner_steps(const struct planner_input *asked,
	    enum strategy_number strategy, struct planner_plan *plan);
#define PLANNER_METHOD_BYTES	96
#define PLANNER_METHOD_LEAD	"; the restart goes"
/*
 * Write how a strategy restarts the backend, as in " through the unit NAME".
 * Returns false and writes "" if there is no unit, container or hook to name.
 */
bool	planner_name_method(const struct planner_input *asked,
	    enum strategy_number strategy, char text[PLANNER_METHOD_BYTES]);
/* Fill in the plan's one-sentence reason and its JSON explanation. */
void	planner_explain(const struct planner_input *asked,
	    struct planner_plan *plan);
/* Return whether a strategy starts a server that was stopped on purpose. */
bool	planner_overrides_stop(const struct planner_input *asked,
	    enum strategy_number strategy);
/* Store the slot counts, and the risk unless it is NULL, as measurements. */
void	planner_measure(const struct planner_input *asked,
	    enum strategy_number strategy, const struct risk *risk,
	    struct planner_plan *plan);

/* Return why waiting cannot end the fault, or NULL if it may. */
const char *planner_check_wait(const struct planner_input *asked);

#endif
