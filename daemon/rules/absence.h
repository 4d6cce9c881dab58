/*
 * Classify a node that the leader cannot reach: node.isolated if there is
 * evidence that it is still running, otherwise node.down.  The evidence is
 * stored in the node's state reason, so every leader reaches the same result.
 */
#ifndef DROVER_RULES_ABSENCE_H
#define DROVER_RULES_ABSENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/fault.h"
#include "rules/model.h"

/* Prefix of an isolated node's state reason, since MODEL_FEATURE_LEARNING. */
#define ABSENCE_CUT_OFF	"cut off"
/* Grace period in which a lost link can reconnect without raising a fault. */
#define ABSENCE_PATH_MS	10000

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
 * changed, or a suspect node has turned out to be isolated.
 */
bool	absence_is_news(const struct cluster_state *model,
	    const struct row_node *node, int64_t state, const char *reason);

#endif
