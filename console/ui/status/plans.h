/* Plans of the model, as several screens look them up.  Does no I/O. */
#ifndef DROVER_UI_PLANS_H
#define DROVER_UI_PLANS_H

#include <stdbool.h>

#include "data/model.h"

/* Did a person ask for it, and no fault? */
bool	plan_is_asked(const struct drover_plan_row *plan);
/* NULL: there is none. */
const struct drover_plan_row *plan_find(const struct model *model,
	    int64_t id);
/* Return the plan that covers a fault, or else its newest plan, or NULL. */
const struct drover_plan_row *plan_of_fault(const struct model *model,
	    int64_t fault);
/* That of the node which waits for a yes, the one of the worst fault first. */
const struct drover_plan_row *plan_of_node(const struct model *model,
	    const char *node);
/* Of all that wait for a person. */
int	plans_waiting(const struct model *model);
const struct drover_fault_row *plan_fault(const struct model *model,
	    const struct drover_plan_row *plan);
/*
 * Its steps in their order, without undoing that is not needed; returns how
 * many there are.
 */
#define PLAN_STEPS_MOST	32
int	plan_steps(const struct model *model,
	    const struct drover_plan_row *plan,
	    const struct drover_step_row *steps[PLAN_STEPS_MOST]);
/* "backend.restart n1/ollama: it answers again" */
void	step_text(const struct drover_step_row *step, char *text,
	    size_t size);
/* What a person can do to it: "APPROVE", "REJECT" or "BACK". */
bool	plan_takes(const struct drover_plan_row *plan, const char *event);
/* Can it be stopped, or did it do anything that can be undone? */
bool	plan_goes_back(const struct model *model,
	    const struct drover_plan_row *plan);
/*
 * What the steps do to requests that run: "3 requests that run on
 * n02/ollama are cut off".  False: nothing.
 */
#define PLAN_CUTS_BYTES	192
bool	plan_cuts(const struct model *model,
	    const struct drover_step_row *const *steps, int count,
	    char text[PLAN_CUTS_BYTES]);
/* "running; alice decided on it 5s ago" */
void	plan_decision(const struct drover_plan_row *plan, int64_t now_ns,
	    char *text, size_t size);
/* Is it for a person to do something about it? */
bool	plan_waits(const struct drover_plan_row *plan);
/* Can it still act? */
bool	plan_goes_on(const struct drover_plan_row *plan);
/* "waits for 1 of 2 approvals", "starts in 37s unless rejected" ... */
void	plan_phrase(const struct drover_plan_row *plan, int64_t now_ns,
	    char *text, size_t size);
/* Return whether the plan's impact column names any model. */
bool	plan_has_impact(const struct drover_plan_row *plan);

#endif
