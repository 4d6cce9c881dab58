/* Queries about benchmarks and rollouts.  No rule depends on them. */
#ifndef DROVER_RULES_PLAN_SERIES_H
#define DROVER_RULES_PLAN_SERIES_H

#include "rules/plan_work.h"

/* Return the ID of the first plan, which identifies a benchmark or rollout. */
int64_t	plan_get_series_id(const struct row_plan *plan);
/* Return whether both plans belong to the same rollout. */
bool	plan_shares_rollout(const struct row_plan *plan,
	    const struct row_plan *other);
/* Return whether a rollout's plan leaves its backend upgraded. */
bool	plan_keeps_upgrade(const struct row_plan *plan);
/* If a successful plan has halted its rollout, return the reason, else NULL. */
const char *plan_get_halt_reason(const struct row_plan *plan);

#endif
