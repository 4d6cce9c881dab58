#include "net/liveness.h"
#include "router/engine/client.h"

void
peer_socket_watch(uv_tcp_t *tcp)
{
	uv_os_fd_t fd;

	if (uv_fileno((const uv_handle_t *)tcp, &fd) == 0)
		liveness_watch(fd, PEER_SOCKET_DEAD_MS);
}

bool
peer_socket_is_dead(const uv_tcp_t *tcp)
{
	uv_os_fd_t fd;

	return uv_fileno((const uv_handle_t *)tcp, &fd) == 0 &&
	    liveness_is_dead(fd, PEER_SOCKET_DEAD_MS);
}
