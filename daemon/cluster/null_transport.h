/*
 * A struct raft_uv_transport for a server without peers.  It opens no port and
 * makes no connections.  The engine does not try to connect while the
 * configuration has only one server.
 */
#ifndef DROVER_CLUSTER_NULL_TRANSPORT_H
#define DROVER_CLUSTER_NULL_TRANSPORT_H

#include <raft/uv.h>

void	null_transport_init(struct raft_uv_transport *transport);

#endif
