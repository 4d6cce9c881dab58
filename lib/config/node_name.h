/*
 * droverd chooses the node's name once, and passes it to all of its processes
 * in this environment variable, which config_node_name() prefers to any other
 * source.  They therefore agree even if the host is renamed while they run.
 */
#ifndef DROVER_CONFIG_NODE_NAME_H
#define DROVER_CONFIG_NODE_NAME_H

#define NODE_NAME_ENVIRONMENT	"DROVER_OWN_NAME"

#endif
