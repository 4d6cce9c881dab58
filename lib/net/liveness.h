/*
 * Detect that the host at the other end of a TCP connection is gone.  A host
 * that acknowledges packets is alive, even if its process reads nothing.
 */
#ifndef DROVER_NET_LIVENESS_H
#define DROVER_NET_LIVENESS_H

#include <stdbool.h>

/*
 * Make the kernel probe the peer, and fail an idle connection after dead_ms
 * without a response.  dead_ms must be at least 2000.
 */
void	liveness_watch(int fd, unsigned int dead_ms);
/*
 * Check whether data has been waiting for a peer that has not responded for
 * dead_ms.  The kernel would keep trying for many minutes, so the caller must
 * poll this.  Before Linux 6.15, a peer that dies while its buffer is full is
 * detected only after three window probes, which are up to two minutes apart.
 */
bool	liveness_is_dead(int fd, unsigned int dead_ms);

/*
 * Fail the connection if the peer accepts no data for timeout_ms, or remove the
 * limit if that is 0.  This also ends the connection to a live peer that does
 * not read, so it suits only protocols that require the peer to keep reading.
 */
void	liveness_limit_sending(int fd, unsigned int timeout_ms);

#endif
