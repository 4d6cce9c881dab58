/*
 * The interface between the planner and the healing strategies.  For each row
 * NAME of strategies.def, a file in this directory defines strategy_ops_NAME.
 * The callbacks do no I/O.  See docs/dev/extending.md for an example.
 */
#ifndef DROVER_PLAN_STRATEGIES_OPS_H
#define DROVER_PLAN_STRATEGIES_OPS_H

#include "core/plan/planner.h"

/* Only build_steps is required. */
struct strategy_ops {
	/*
	 * Return NULL if the strategy applies to the fault, or else the reason
	 * as a static string that needs no escaping in JSON.
	 */
	const char *(*check)(const struct planner_input *asked);
	/*
	 * Append the steps to an empty plan, with the undo steps last.  Called
	 * only if the strategy applies.  Add capacity before removing any, and
	 * restore service only after verification.
	 */
	void	(*build_steps)(const struct planner_input *asked,
		    struct planner_plan *plan);
	/* Write the plan's reason, in place of the standard sentence. */
	void	(*describe)(const struct planner_input *asked, char *text,
		    size_t size);
	/*
	 * Return true if this case needs no restart command, although
	 * strategies.def says that the strategy does.
	 */
	bool	(*avoids_restart)(const struct planner_input *asked);
};

#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)								\
	extern const struct strategy_ops strategy_ops_##NAME;
#include <drover/tables/strategies.def>
#undef STRATEGY

/* Return the callbacks of a strategy.  STRATEGY_NONE has those of watch. */
const struct strategy_ops *strategy_get_ops(enum strategy_number strategy);

#endif
