/*
 * Batches of restarts; see docs/dev/healing.md 3.7.  Restarting a server that
 * has no process disrupts nothing, so such plans need not take turns.  One of
 * them, the pilot, runs first, and the others start together once it has
 * worked.
 *
 * A batch has no row of its own.  A plan that has started in one stores the ID
 * of its pilot in series_id.  These functions do no I/O.
 */
#ifndef DROVER_RULES_BATCH_H
#define DROVER_RULES_BATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/guard.h"

/* A pilot that takes longer than this no longer keeps another from starting. */
#define BATCH_PILOT_MS	120000

/* Return whether the plan has started in a batch. */
bool	batch_includes(const struct row_plan *plan);
/* Return whether the plan has started in a batch, and has not helped. */
bool	batch_has_failed(const struct row_plan *plan);
/* Return whether the plan has started in a batch, or would do so now. */
bool	batch_admits(const struct guard_case *input);
/* Return the pilot for an admitted plan that starts now, possibly itself. */
int64_t	batch_find_pilot(const struct guard_case *input);

/* Guards G17 and G18.  They pass for a plan that is not admitted. */
struct guard_result batch_check_wait(const struct guard_case *input);
struct guard_result batch_check_stop(const struct guard_case *input);

#endif
