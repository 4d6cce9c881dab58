/*
 * Placement on the leader.  Each move from plan/placement.h becomes a finding
 * (see reconcile.h), which leads to a fault and a plan like any other.  No
 * essential state is kept here: a new leader recovers the moves from the open
 * faults, and restarts the idle timer of each replica.
 */
#ifndef DROVER_CORE_PLACER_H
#define DROVER_CORE_PLACER_H

#include <jansson.h>

#include "core/heal/healer.h"
#include "core/faults/reconcile.h"
#include "core/serving/serving.h"
#include "lib/time_scale.h"

/* Maximum number of active moves.  Further moves wait. */
#define PLACER_MOVES_MAX	64
/* Time that a starting core needs to learn the backends of all nodes. */
#define PLACER_GRACE_MS		policy_time(10000)

struct placer;

/*
 * Create a placer, which reads the published devices besides the healer's rows.
 * Returns NULL if out of memory; all other functions accept that.
 */
struct placer *placer_new(const struct table_image *devices);
void	placer_free(struct placer *placer);

/* Update the moves, once per sample. now_ms is the time of the last sample. */
void	placer_update(struct placer *placer, const struct healer *healer,
	    int64_t now_ms);
/* Return the findings until the next update, or NULL if not yet known. */
const struct reconcile_finding *placer_get_findings(const struct placer *placer,
	    size_t *count);
/*
 * Like serving_models(), but mark a model as moving only if a backend can take
 * it.
 */
int	placer_preview_drain(const struct placer *placer,
	    const struct healer *healer,
	    const struct serving *serving, const char *const *nodes,
	    size_t node_count, struct serving_model **models);
/*
 * Build the member "placements" of drover-api(7).  Returns NULL if the shared
 * state is unavailable or if out of memory.
 */
json_t	*placer_list(const struct placer *placer, const struct healer *healer);

#endif
