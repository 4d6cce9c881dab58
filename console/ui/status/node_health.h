/*
 * Summarize the health of a node, and rank nodes by their need for attention.
 */
#ifndef DROVER_UI_NODE_HEALTH_H
#define DROVER_UI_NODE_HEALTH_H

#include <stdbool.h>

#include "data/model.h"
#include "draw/sign.h"

#define STANDING_LINE_BYTES	288

/*
 * Return the node's state, or its drain state if it was taken out of service.
 */
struct sign node_health_sign(const struct drover_node_row *node);
/*
 * Return the worst enum drover_severity of the node's open faults and its
 * state. A drained node may be down without raising the severity.
 */
unsigned int node_health_severity(const struct drover_node_row *node);
/* Compare like strcmp(). The node that most needs attention sorts first. */
int	node_health_compare(const struct drover_node_row *a,
	    const struct drover_node_row *b);
/* Return true if the node is reachable, whether or not it is drained. */
bool	node_health_is_up(const struct drover_node_row *node);
/* Format "down since 00:05, 7m04s: REASON", or "" if the node is up. */
void	node_health_line(const struct drover_node_row *node, int64_t now_ns,
	    char line[STANDING_LINE_BYTES]);

#endif
