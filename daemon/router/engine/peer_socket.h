/*
 * Detect that the host at the other end of a connection between routers is
 * gone.  TCP_USER_TIMEOUT is not used: it also aborts a connection whose peer
 * is alive but does not read, as happens whenever a client reads slowly.
 */
#ifndef DROVER_ROUTER_ENGINE_PEER_SOCKET_H
#define DROVER_ROUTER_ENGINE_PEER_SOCKET_H

#include <stdbool.h>

#include <uv.h>

/* A peer that acknowledges nothing for this long is dead. */
#define PEER_SOCKET_DEAD_MS	10000

/* Enable keep-alive probes, which fail an idle connection to a dead peer. */
void	peer_socket_watch(uv_tcp_t *tcp);
/*
 * Check whether data is being retransmitted to a dead peer.  The kernel sends
 * no keep-alive probes then, so the caller must poll this.
 */
bool	peer_socket_is_dead(const uv_tcp_t *tcp);

#endif
