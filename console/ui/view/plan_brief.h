/*
 * Labelled lines that summarize a plan or a problem: what will change, whom it
 * will interrupt, and how to undo it.
 */
#ifndef DROVER_UI_PLAN_BRIEF_H
#define DROVER_UI_PLAN_BRIEF_H

#include "draw/canvas.h"
#include "view/view.h"

struct plan_brief {
	struct flow_line	lines[FLOW_ABOUT];
	int			count;
};

/* Append a line, unless it is empty or the brief is full. */
void	plan_brief_add(struct plan_brief *brief, enum role role,
	    const char *label, const char *format, ...)
	    __attribute__((format(printf, 4, 5)));
/*
 * Summarize a plan for a decision on it, for reading with VERB_PLAN, or below
 * its fault with VERB_FAULT.
 */
void	plan_brief_add_plan(struct plan_brief *brief,
	    const struct ui_data *data, const struct drover_plan_row *plan,
	    enum verb_id verb);
/* Add a fault's advice, as the alternative to a plan that awaits approval. */
void	plan_brief_add_advice(struct plan_brief *brief,
	    const struct drover_plan_row *plan, const char *advice);
/* Draw as much as fits.  Returns the rows used; a NULL grid only counts. */
int	plan_brief_draw(struct plan_brief *brief, struct panel area,
	    struct grid *grid);

/* Return true if a router has sent any request to a backend. */
bool	plan_brief_is_routed(const struct ui_data *data);
/* Return true if a step only diverts routed requests, and there are none. */
bool	plan_brief_omits(const struct ui_data *data,
	    const struct drover_plan_row *plan,
	    const struct drover_step_row *step);
/* Name a plan, as in "n1/ollama: restart the backend".  Returns the text. */
const char *plan_brief_title(const struct drover_plan_row *plan,
	    char text[STEP_BYTES]);

#endif
