/*
 * Apply rate limiting (G3) and flap damping (G8) to plans, using the rows of
 * the shared state.  The arithmetic is in rules/rate_limit.h.
 */
#ifndef DROVER_RULES_PLAN_RATE_H
#define DROVER_RULES_PLAN_RATE_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/applying.h"

/*
 * Return whether the rate limit, or flap damping, allows the plan to run.  If
 * not, *have and *need are set to the actual and required values.
 */
bool	plan_rate_allows(const struct cluster_state *model,
	    const struct row_plan *plan, int64_t now_ms, int64_t *have,
	    int64_t *need);
bool	plan_flap_allows(const struct cluster_state *model,
	    const struct row_plan *plan, int64_t now_ms, int64_t *have,
	    int64_t *need);
/* Raise the class's limit if the plan helped, or reset it and back off. */
void	plan_rate_ended(struct applying *applying,
	    const struct row_plan *plan, bool helped);
/* Add the penalty for a recurrence of the fault. */
void	plan_flap_add(struct applying *applying, const struct row_fault *fault);

#endif
