/* Describe the guard that blocks a plan.  These functions do no I/O. */
#ifndef DROVER_PLAN_OBSTACLE_H
#define DROVER_PLAN_OBSTACLE_H

#include "rules/guard.h"

#define OBSTACLE_BYTES	128

/* Format a denial, for example "G10 hold: hold 7 is in force". */
void	obstacle_format(const struct guard_answer *answer,
	    char text[OBSTACLE_BYTES]);
/*
 * Evaluate the guards against the facts in a log entry, as the rules module
 * will when it applies the entry.  Returns the first guard that blocks the plan
 * and writes its description, or returns GUARD_NONE.
 */
enum guard_number obstacle_find(const struct cluster_state *model,
	    const struct row_plan *plan, const struct entry *entry,
	    int64_t now_ms, char text[OBSTACLE_BYTES]);
/*
 * Add a description of the blocking guard to a plan.start entry, for the audit
 * log.  "text" must stay valid until the entry is encoded.
 */
void	obstacle_add(const struct cluster_state *model,
	    const struct row_plan *plan, struct entry *entry, int64_t now_ms,
	    char text[OBSTACLE_BYTES]);

#endif
