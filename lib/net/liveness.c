#include "net/liveness.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "lib/util.h"

/* This option was added in Linux 6.15.  Older kernels refuse it. */
#ifndef TCP_RTO_MAX_MS
#define TCP_RTO_MAX_MS	44
#endif
/* The lowest value that the kernel accepts for that option. */
#define BACKOFF_MIN_MS	1000U
/* One probe may be lost while the next is still in flight. */
#define PROBES_DEAD	3

static void
set_option(int fd, int level, int name, unsigned int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

void
liveness_watch(int fd, unsigned int dead_ms)
{
	const unsigned int dead_s = dead_ms / 1000;
	const unsigned int idle_s = MAX(dead_s * 2 / 5, 1U);
	const unsigned int interval_s = MAX(dead_s / 10, 1U);

	set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, idle_s);
	set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, interval_s);
	set_option(fd, IPPROTO_TCP, TCP_KEEPCNT,
	    (dead_s - idle_s) / interval_s);
	set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	/* Keep the probes of a full buffer frequent enough for dead_ms. */
	set_option(fd, IPPROTO_TCP, TCP_RTO_MAX_MS,
	    MAX(dead_ms / PROBES_DEAD, BACKOFF_MIN_MS));
}

bool
liveness_is_dead(int fd, unsigned int dead_ms)
{
	const unsigned int round_trip_ms = dead_ms / 10; /* a generous bound */
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) != 0 ||
	    info.tcpi_last_ack_recv < dead_ms)
		return false;
	/*
	 * A live peer with a full buffer also causes probes or retransmissions,
	 * at long intervals, but it responds to each of them.
	 */
	if (info.tcpi_probes >= PROBES_DEAD)
		return true;
	return info.tcpi_retransmits > 0 &&
	    info.tcpi_last_data_sent >= round_trip_ms &&
	    info.tcpi_last_data_sent + round_trip_ms <= info.tcpi_last_ack_recv;
}

void
liveness_limit_sending(int fd, unsigned int timeout_ms)
{
	set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, timeout_ms);
}
