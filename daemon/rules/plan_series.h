/* Queries about benchmarks and rollouts.  No rule depends on them. */
#ifndef DROVER_RULES_PLAN_SERIES_H
#define DROVER_RULES_PLAN_SERIES_H

#include "rules/plan_work.h"

/* Return the ID of a benchmark or a rollout, which is its first plan's. */
int64_t	plan_get_series_id(const struct row_plan *plan);
/* Return whether both plans belong to the same rollout. */
bool	plan_shares_rollout(const struct row_plan *plan,
	    const struct row_plan *other);
/* Return why a plan that has succeeded has ended its rollout, or NULL. */
const char *plan_get_halt_reason(const struct row_plan *plan);

#endif
