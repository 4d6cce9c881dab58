/*
 * Which faults come from others: causes.def says what makes what, and where
 * it is looked for, healing.md 3.8.  A fault gets no plan while its cause is
 * open: it ends with the cause, or is a fault of its own afterwards.
 * A fault on a node that is down or cut off waits until the node is up again.
 * These functions read only the state and do no I/O.
 */
#ifndef DROVER_RULES_CORRELATE_H
#define DROVER_RULES_CORRELATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/model.h"

/* A cause may be seen this much after what it made. */
#define CORRELATE_WINDOW_MS	30000

/*
 * The fault that it comes from, the first in the order of the table; NULL:
 * none that is live and believed.
 */
const struct row_fault *correlate_cause(const struct cluster_state *model,
	    const struct row_fault *fault);
/*
 * Return whether the fault has a cause, or is about to be cleared because its
 * cause has just ended.  Such a fault is not notified.
 */
bool	correlate_is_symptom(const struct cluster_state *model,
	    const struct row_fault *fault, int64_t now_ms);
/* Return whether the fault must get no plan because its cause is open. */
bool	correlate_waits(const struct cluster_state *model,
	    const struct row_fault *fault);

/* The pairs of the table by number; false past the last. */
bool	correlate_pair(size_t i, int64_t *root, int64_t *fault);

#endif
