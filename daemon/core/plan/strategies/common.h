/* Checks and step builders that several strategies use. */
#ifndef DROVER_PLAN_STRATEGIES_COMMON_H
#define DROVER_PLAN_STRATEGIES_COMMON_H

#include "core/plan/strategies/ops.h"

/* Return true if the backend's models are fixed at startup. */
bool	strategy_has_fixed_models(const struct planner_input *asked);
/* Return NULL if the fault's target is a backend, or else a reason. */
const char *strategy_check_backend(const struct planner_input *asked);
/*
 * Return why the backend's models cannot be unloaded, or NULL if they can.
 * "stuck" means that a hung runner may have to be killed.
 */
const char *strategy_check_unload(const struct planner_input *asked,
    bool stuck);
/*
 * Return true if the backend hangs but its models can still be unloaded.  A
 * server with one engine for each model still responds if an engine hangs.
 */
bool	strategy_is_engine_hung(const struct planner_input *asked);
/*
 * Return true if direct requests hold a hung model in the server, which can be
 * restarted.  Neither an unload nor the death of the runner ends them.
 */
bool	strategy_is_model_held(const struct planner_input *asked);
/* Return NULL if another backend serves the target's models, or a reason. */
const char *strategy_check_redundancy(const struct planner_input *asked);

/* Append a step and return its number. */
size_t	strategy_add_step(struct planner_plan *plan, enum step_phase phase,
	    enum operation_number operation, const char *node,
	    const char *target);
/* Append an undo step for step number "of", copying its target and argument. */
struct row_step *strategy_add_undo(struct planner_plan *plan,
	    enum operation_number operation, size_t of);
/* Append a step that acts on the fault's target, and return its number. */
size_t	strategy_add_action(struct planner_plan *plan,
	    enum operation_number operation, const struct row_fault *fault,
	    const char *argument);
/* Append a step that acts on the fault's target, and its undo step. */
void	strategy_add_undoable(const struct planner_input *asked,
	    struct planner_plan *plan, enum operation_number operation,
	    enum operation_number undo, const char *argument);
/* Append a model.unload step for each model of the backend. */
void	strategy_add_unloads(const struct planner_input *asked,
	    struct planner_plan *plan);
/* Append the models to reload to the argument of a restart (restart.c). */
void	strategy_name_models(const struct planner_input *asked,
	    struct row_step *step);
/* Append a leadership transfer if the fault's node is the leader. */
void	strategy_add_leader_transfer(const struct planner_input *asked,
	    struct planner_plan *plan);

#endif
