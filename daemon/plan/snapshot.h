/*
 * Save the planner's input as JSON, including the state rows that it reads, so
 * that a decision can be reproduced later or elsewhere.  No I/O is done here.
 *
 *	{"version":1,"now_ms":..,"seed":..,"policy":{..},"models":[..],
 *	 "offers":[..],"slots":{..},"rows":{"fault":[..],"plan":[..],"arm":[..],
 *	 "setting":[..]}}
 *
 * Row fields that are 0 or "" are omitted.
 */
#ifndef DROVER_PLAN_SNAPSHOT_H
#define DROVER_PLAN_SNAPSHOT_H

#include <jansson.h>

#include "plan/planner.h"

struct snapshot;

/* Returns a new reference, or NULL if out of memory. */
json_t	*snapshot_write(const struct planner_case *asked);

/* Returns 0, -ENOMEM, or -EINVAL if malformed or of another version. */
int	snapshot_read(struct snapshot **snapshot, const json_t *value);
void	snapshot_free(struct snapshot *snapshot);
/* Return the planner's input, which is valid until the snapshot is freed. */
const struct planner_case *snapshot_case(const struct snapshot *snapshot);

#endif
