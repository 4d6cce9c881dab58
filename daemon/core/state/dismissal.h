/*
 * Recognizes a fault that has ended only because an operator rejected a plan,
 * so that it is not reported as resolved.  Does no I/O.
 */
#ifndef DROVER_CORE_DISMISSAL_H
#define DROVER_CORE_DISMISSAL_H

#include "core/publish/table_image.h"
#include "rules/cluster_state.h"

/*
 * Return the plan whose rejection has ended the fault, or NULL.  "backends" is
 * the published table, and may be NULL.
 */
const struct row_plan *dismissal_find(const struct cluster_state *state,
	    const struct table_image *backends, const struct row_fault *fault);

#endif
