/*
 * The lines with which the Plan screen and a plan's dialog start: what will
 * change, whom it will interrupt, and how to undo it.
 */
#ifndef DROVER_UI_PLAN_BRIEF_H
#define DROVER_UI_PLAN_BRIEF_H

#include "data/ui_data.h"
#include "state/flow.h"

struct plan_brief {
	struct flow_line	lines[FLOW_ABOUT];
	int			count;
};

/* Summarize a plan for a decision on it, or for reading with VERB_PLAN. */
void	plan_brief_make(struct plan_brief *brief, const struct ui_data *data,
	    const struct drover_plan_row *plan, enum verb_id verb);

#endif
