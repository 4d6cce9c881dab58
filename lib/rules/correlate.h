/*
 * Correlate faults with their causes, as listed in causes.def; see
 * docs/dev/healing.md 3.8.  A fault gets no plan while its cause is open.  It
 * either clears with the cause, or is treated on its own afterwards.  A fault
 * on a node that is down or isolated waits until the node is up again.  These
 * functions read only the state and do no I/O.
 */
#ifndef DROVER_RULES_CORRELATE_H
#define DROVER_RULES_CORRELATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/cluster_state.h"

/* A cause may be detected up to this long after its effect. */
#define CORRELATE_WINDOW_MS	30000

/* Return the fault's first active cause in table order, or NULL. */
const struct row_fault *correlate_cause(const struct cluster_state *state,
	    const struct row_fault *fault);
/* Return whether the classes and places allow root to have caused the fault. */
bool	correlate_can_cause(const struct row_fault *root,
	    const struct row_fault *fault);
/*
 * Return whether the fault has a cause, or is about to be cleared because its
 * cause has just ended.  No notification is sent for such a fault.
 */
bool	correlate_is_symptom(const struct cluster_state *state,
	    const struct row_fault *fault, int64_t now_ms);
/* Return whether the fault must get no plan because its cause is open. */
bool	correlate_waits(const struct cluster_state *state,
	    const struct row_fault *fault);
/*
 * Return the live plan that has taken the place of a superseded or expired one,
 * or NULL.  The result is only for display.
 */
const struct row_plan *correlate_replacement(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return the class that a class predicts, or else the class itself. */
int64_t	correlate_actual_class(int64_t class);
/* Return the prediction of the fault's last occurrence, if it came true. */
const struct row_prediction *correlate_hit(const struct cluster_state *state,
	    const struct row_fault *fault);

#endif
