/*
 * Open TCP connections without an event loop.  Failures are negative errno
 * values.  Any thread may call these functions.
 */
#ifndef DROVER_NET_DIAL_H
#define DROVER_NET_DIAL_H

#include <sys/socket.h>

#include <stddef.h>
#include <stdint.h>

/*
 * Return the time for the next of the untried addresses.  Each gets an equal
 * share, so that one that drops packets leaves time for the others.
 */
static inline int64_t
dial_share_ms(int64_t left_ms, size_t untried)
{
	return left_ms > 0 ? left_ms / (int64_t)untried : 0;
}

/*
 * drover's own connections have this unusual TTL, which exempts them from
 * interception.  Unlike a packet mark, it needs no privileges and does not
 * affect routing.  Any program can set it, but only gains direct access to a
 * server that it could already use.
 */
#define DIAL_OWN_HOPS	97
void	dial_mark_own(int fd);

/* Return a marked, non-blocking socket, without Nagle's delay. */
int	dial_open(const struct sockaddr_storage *address);
/* Start to connect.  Returns 0 unless the attempt has already failed. */
int	dial_start(int fd, const struct sockaddr_storage *address);
/* Wait for the result.  Returns -ETIMEDOUT if the attempt is still pending. */
int	dial_wait(int fd, int64_t timeout_ms);

/*
 * Try the addresses in order, within one time limit.  Returns a connected
 * socket, which the caller must close, or else the error of the first address
 * to which this host has a route.
 */
int	dial_any(const struct sockaddr_storage *addresses, size_t count,
	    int64_t timeout_ms);

#endif
