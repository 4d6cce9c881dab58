/*
 * Decides which faults share a cause, and so form one incident; see
 * docs/dev/healing.md 3.8.  The console, "droverctl status", the report and
 * the notifications all read the result.  Plans do not depend on it.
 */
#ifndef DROVER_CORE_INCIDENTS_H
#define DROVER_CORE_INCIDENTS_H

#include <drover/rows.h>

#include "core/publish/table_image.h"
#include "rules/cluster_state.h"

/*
 * Set the column "incident" in the rows of the fault table, all of which must
 * just have been set, with the former value of that column or 0.  A fault that
 * has ended never represents an active one.  "nodes" is the node table.
 * Returns 0 or -ENOMEM.
 */
int	incidents_assign(struct table_image *faults,
	    const struct table_image *nodes, const struct cluster_state *state);
/*
 * Check whether a backend.unstable fault explains the known error of this name.
 * The error must say that a runner has died, or be the cause of the deaths.
 */
bool	incidents_deaths_explain(const struct drover_fault_row *unstable,
	    const char *name);

#endif
