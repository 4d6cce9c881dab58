#include "net/dial.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/util.h"
#include "net/address.h"

/* An IPv6 socket can carry either protocol. */
void
dial_mark_own(int fd)
{
	const int hops = DIAL_OWN_HOPS;

	(void)setsockopt(fd, IPPROTO_IP, IP_TTL, &hops, sizeof(hops));
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, &hops,
	    sizeof(hops));
}

int
dial_open(const struct sockaddr_storage *address)
{
	int fd = socket(address->ss_family,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd == -1)
		return -errno;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 },
	    sizeof(int));
	dial_mark_own(fd);
	return fd;
}

int
dial_start(int fd, const struct sockaddr_storage *address)
{
	return connect(fd, (const struct sockaddr *)address,
	    address_length(address)) == 0 || errno == EINPROGRESS ? 0 : -errno;
}

int
dial_wait(int fd, int64_t timeout_ms)
{
	const int64_t until_ms = clock_ms(CLOCK_MONOTONIC) + timeout_ms;
	struct pollfd slot = { .fd = fd, .events = POLLOUT };
	socklen_t length = sizeof(int);
	int error = 0, ready;

	while ((ready = poll(&slot, 1,
	    (int)MIN(MAX(timeout_ms, 0), INT_MAX))) == -1 && errno == EINTR)
		timeout_ms = until_ms - clock_ms(CLOCK_MONOTONIC);
	if (ready == 0)
		return -ETIMEDOUT;
	if (ready == -1 ||
	    getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) != 0)
		return -errno;
	return -error;
}

static int
dial_one(const struct sockaddr_storage *address, int64_t timeout_ms)
{
	int error, fd = dial_open(address);

	if (fd < 0)
		return fd;
	error = dial_start(fd, address);
	if (error == 0)
		error = dial_wait(fd, timeout_ms);
	if (error == 0)
		return fd;
	close(fd);
	return error;
}

int
dial_any(const struct sockaddr_storage *addresses, size_t count,
    int64_t timeout_ms)
{
	const int64_t until_ms = clock_ms(CLOCK_MONOTONIC) + timeout_ms;
	int error = -EADDRNOTAVAIL, result;

	for (size_t i = 0; i < count; i++) {
		result = dial_one(&addresses[i], dial_share_ms(until_ms -
		    clock_ms(CLOCK_MONOTONIC), count - i));
		if (result >= 0)
			return result;
		if (error == -EADDRNOTAVAIL || error == -EAFNOSUPPORT ||
		    error == -ENETUNREACH)
			error = result;
	}
	return error;
}
