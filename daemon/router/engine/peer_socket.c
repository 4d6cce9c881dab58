#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "router/engine/client.h"

#define IDLE_S		4
#define INTERVAL_S	1
#define ROUND_TRIP_MS	1000	/* a generous bound */

void
peer_socket_watch(uv_tcp_t *tcp)
{
	const int interval_s = INTERVAL_S;
	const int probes = (PEER_SOCKET_DEAD_MS / 1000 - IDLE_S) / INTERVAL_S;
	uv_os_fd_t fd;

	if (uv_fileno((const uv_handle_t *)tcp, &fd) != 0 ||
	    uv_tcp_keepalive(tcp, 1, IDLE_S) != 0)
		return;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s,
	    sizeof(interval_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
}

bool
peer_socket_is_dead(const uv_tcp_t *tcp)
{
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);
	uv_os_fd_t fd;

	if (uv_fileno((const uv_handle_t *)tcp, &fd) != 0 ||
	    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) != 0)
		return false;
	/*
	 * A live peer with a full buffer also causes retransmissions, at long
	 * intervals, but it responds to each of them.
	 */
	return info.tcpi_retransmits > 0 &&
	    info.tcpi_last_ack_recv >= PEER_SOCKET_DEAD_MS &&
	    info.tcpi_last_data_sent >= ROUND_TRIP_MS &&
	    info.tcpi_last_data_sent + ROUND_TRIP_MS <= info.tcpi_last_ack_recv;
}
