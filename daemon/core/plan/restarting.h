/* Decides when requests wait for a backend that a plan is restarting. */
#ifndef DROVER_PLAN_RESTARTING_H
#define DROVER_PLAN_RESTARTING_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/cluster_state.h"

/*
 * Return true if requests that no other replica can serve should wait for the
 * target.  This ends at the deadline of the plan's current step at the latest.
 * is_up is the result of the last poll, and now_ms the cluster time.
 */
bool	restarting_holds_requests(const struct cluster_state *state,
	    const char *node, const char *target, bool is_up, int64_t now_ms);
/* Return true if a plan is acting on the target, and not merely watching it. */
bool	restarting_has_begun(const struct cluster_state *state,
	    const char *target);

#endif
