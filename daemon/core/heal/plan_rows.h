/* Convert plans, steps and strategy statistics to rows of core.seg. */
#ifndef DROVER_CORE_PLAN_ROWS_H
#define DROVER_CORE_PLAN_ROWS_H

#include "core/heal/healer.h"
#include "core/publish/publish.h"
#include "core/state/shared.h"

/*
 * Publish the newest plans. healer may be NULL.  Returns 0 or a negative
 * errno.
 */
int	plan_rows_publish(struct publisher *publisher,
	    const struct shared *shared, const struct healer *healer,
	    const struct cluster_state *model);

#endif
