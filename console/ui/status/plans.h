/* Plan queries shared by several screens. These functions do no I/O. */
#ifndef DROVER_UI_PLANS_H
#define DROVER_UI_PLANS_H

#include <stdbool.h>

#include "data/model.h"

/*
 * Return true if the plan was requested by an operator, not caused by a fault.
 */
bool	plan_is_manual(const struct drover_plan_row *plan);
const struct drover_plan_row *plan_find(const struct model *model, int64_t id);
/* Return the plan that covers a fault, or else its newest plan, or NULL. */
const struct drover_plan_row *plan_of_fault(const struct model *model,
	    int64_t fault);
/* Return the node's highest-priority plan that awaits approval, or NULL. */
const struct drover_plan_row *plan_of_node(const struct model *model,
	    const char *node);
/* Return the number of plans that are waiting for an operator. */
int	plans_waiting(const struct model *model);
const struct drover_fault_row *plan_fault(const struct model *model,
	    const struct drover_plan_row *plan);
/*
 * Collect the steps in order, except cancelled undo steps. Returns the count.
 */
#define PLAN_STEPS_MOST	32
int	plan_steps(const struct model *model,
	    const struct drover_plan_row *plan,
	    const struct drover_step_row *steps[PLAN_STEPS_MOST]);
/* Format a step as "OPERATION TARGET ARGUMENT: RESULT". */
void	step_text(const struct drover_step_row *step, char *text, size_t size);
/* Return true if the state allows the event: "APPROVE", "REJECT" or "BACK". */
bool	plan_takes(const struct drover_plan_row *plan, const char *event);
/* Return true if the plan can be stopped or has steps that can be undone. */
bool	plan_goes_back(const struct model *model,
	    const struct drover_plan_row *plan);
/*
 * Describe the running requests that the steps would interrupt. Returns false
 * if no step stops a backend, or if the node is drained first.
 */
#define PLAN_CUTS_BYTES	192
bool	plan_cuts(const struct model *model,
	    const struct drover_step_row *const *steps, int count,
	    char text[PLAN_CUTS_BYTES]);
/* Format the state and decision, as in "running; approved by alice 5s ago". */
void	plan_decision(const struct drover_plan_row *plan, int64_t now_ns,
	    char *text, size_t size);
/* Return true if the plan is waiting for an operator. */
bool	plan_waits(const struct drover_plan_row *plan);
/* Return true if the plan has not finished. */
bool	plan_goes_on(const struct drover_plan_row *plan);
/* Describe a plan's progress, as in "starts in 37s unless rejected". */
void	plan_phrase(const struct drover_plan_row *plan, int64_t now_ns,
	    char *text, size_t size);
/* Return whether the plan's impact column names any model. */
bool	plan_has_impact(const struct drover_plan_row *plan);

#endif
