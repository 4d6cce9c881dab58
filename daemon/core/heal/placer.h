/*
 * Placement on the leader: each move of plan/placement.h is a finding
 * (watch.h), of which come a fault and a plan as of any other.  Nothing that
 * matters is kept here: who begins to lead takes the moves from the faults that
 * are open, and gives each copy its idle time again.
 */
#ifndef DROVER_CORE_PLACER_H
#define DROVER_CORE_PLACER_H

#include <jansson.h>

#include "core/heal/healer.h"
#include "core/heal/watch.h"
#include "core/serving/serving.h"
#include "lib/time_scale.h"

/* Moves that stand at one time; others wait. */
#define PLACER_MOVES_MAX	64
/* After its start a core has not heard of the backends of all nodes. */
#define PLACER_GRACE_MS		policy_time(10000)

struct placer;

/* Beside the rows of the healer; they stay the caller's. */
struct placer_tables {
	const struct table_image	*devices;
	const struct table_image	*routes;
	const struct table_image	*queues;
};

/* NULL: no memory; all calls take that, and do nothing. */
struct placer *placer_new(const struct placer_tables *tables);
void	placer_free(struct placer *placer);

/* now_ms: of the last sample; it looks once for each. */
void	placer_look(struct placer *placer, const struct healer *healer,
	    int64_t now_ms);
/* What stands, until the next look; NULL: that is not known yet. */
const struct watch_finding *placer_findings(const struct placer *placer,
	    size_t *count);
/* As serving_models(), but none moves that no other backend could take. */
int	placer_drained(const struct placer *placer, const struct healer *healer,
	    const struct serving *serving, const char *const *nodes,
	    size_t node_count, struct serving_model **models);
/* The member "placements" of drover-api(7); NULL: no state, or no memory. */
json_t	*placer_list(const struct placer *placer, const struct healer *healer);

#endif
