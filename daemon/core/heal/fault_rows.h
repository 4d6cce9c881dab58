/*
 * Converts the faults of the shared state to rows of core.seg, adding their
 * impact on service and their priority, which are computed locally.
 */
#ifndef DROVER_CORE_FAULT_ROWS_H
#define DROVER_CORE_FAULT_ROWS_H

#include "core/heal/healer.h"
#include "core/publish/publish.h"

/*
 * Publish the faults of the shared state, and a local one that is not stored
 * there.  healer, model and local may each be NULL.  Returns 0 or -ENOMEM;
 * rows that do not fit into the table are omitted.
 */
int	fault_rows_publish(struct publisher *publisher,
	    const struct healer *healer, const struct cluster_state *model,
	    const struct row_fault *local);

#endif
