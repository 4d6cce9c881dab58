/*
 * Classify a node that the leader cannot reach: node.isolated if there is
 * evidence that it is still running, otherwise node.down.  The evidence is
 * stored in the node's row, so every leader reaches the same result.
 */
#ifndef DROVER_RULES_ABSENCE_H
#define DROVER_RULES_ABSENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/fault.h"
#include "rules/cluster_state.h"
#include "text/stored/typed_values.h"

/* Grace period in which a lost link can reconnect without raising a fault. */
#define ABSENCE_PATH_MS	10000
/* The measurement of a node.down fault is a flag: 1 for a planned shutdown. */
#define ABSENCE_PLANNED_MILLI	1000

/* Return whether the node is down because a plan has suspended it. */
bool	absence_is_asleep(const struct row_node *node);
/* Return the plan that is suspending the node, or NULL. */
const struct row_plan *absence_suspension(const struct cluster_state *state,
	    const char *node);
/* Return whether every occurrence of the fault was an announced shutdown. */
bool	absence_was_planned(const struct row_fault *fault);
/* Return whether the class is node.down or node.isolated. */
bool	absence_is_class(int64_t class);
/* Return the class of fault to raise for the node, or FAULT_NONE. */
enum fault_class absence_class(const struct row_node *node, int64_t now_ms);
/*
 * Return whether a node.down or node.isolated fault still applies to the node.
 * "node" is NULL if the node has been removed.
 */
bool	absence_stands(const struct row_node *node, int64_t class);
/*
 * Return whether the observation needs a log entry: either the state has
 * changed, a suspect node has turned out to be isolated, or a suspended node
 * has failed to wake.
 */
bool	absence_is_news(const struct cluster_state *shared,
	    const struct row_node *node, int64_t state, enum absence_kind kind);

#endif
