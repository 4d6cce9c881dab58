/*
 * The leader's part in an operator's decision on a plan: the current policy for
 * a retry, and the measurements for a rollback.  Call these functions from the
 * core's loop.
 */
#ifndef DROVER_CORE_HEAL_DECISIONS_H
#define DROVER_CORE_HEAL_DECISIONS_H

#include "core/heal/healer.h"

/*
 * Add the facts that the rules need for an approval or a rollback, and leave
 * other entries unchanged.  Returns REPLY_OK, or REPLY_NOT_ABLE with the reason
 * in "asked" if a retry is forbidden, or a rollout cannot be undone yet.
 */
enum reply decisions_add_facts(const struct healer *healer, struct entry *entry,
	    struct healer_request *asked);
/* Advance a waiting rollback.  Returns true if an entry was proposed. */
bool	decisions_advance_rollback(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/* Add "guarded" and the warnings about capacity to a rollback's preview. */
void	decisions_preview_rollback(const struct healer *healer, int64_t id,
	    json_t *preview);

#endif
