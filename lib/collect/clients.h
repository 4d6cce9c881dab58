/*
 * Counting of the clients of local model servers.  The server sides of
 * established TCP connections are counted, excluding drover's own.
 *
 * A connection belongs to the server whose listening socket would accept it
 * now: the one bound to its local address, or else the one bound to the
 * wildcard address.  Thus a proxy on the same port of another local address is
 * not mistaken for the server behind it.  Connections are still counted after
 * the listener has closed, as during a graceful shutdown.
 *
 * Connections that the client has half-closed are not counted.
 */
#ifndef DROVER_COLLECT_CLIENTS_H
#define DROVER_COLLECT_CLIENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "collect/socket_diag.h"

/* One connection each for polling, canaries and model details. */
#define CLIENTS_OWN	3

struct client_count {
	/* All addresses that the server's URL resolves to, or none. */
	const struct sockaddr_storage *addresses;
	size_t	 address_count;
	/* The sockets of drover's own connections, or -1. */
	int	 own[CLIENTS_OWN];
	/* The server has responded to its last probe. */
	bool	 responds;
	/*
	 * A connection is idle after this long without traffic, unless a
	 * client is waiting for a response.
	 */
	uint32_t idle_ms;
	/*
	 * Output: the number of client connections.  NaN if the server is on
	 * another machine or in another network namespace (drover's own
	 * connection has no local server side), or if the kernel query fails.
	 */
	double	 connections;
	/* Output: connections that are waiting for a response. */
	size_t	 waiting;
	/* Output: idle connections. */
	size_t	 idle;
	/*
	 * Output: connections that are not idle yet, but have been sent a
	 * single segment: a short response, or the very start of a stream.
	 */
	size_t	 brief;
	/* Output: connections on which a response is being sent. */
	size_t	 answered;
	/* Output: connections whose client has stopped reading a response. */
	size_t	 blocked;
	/* Output: one of the clients that are waiting or being answered. */
	struct socket_end active_client;
	/* Output: the listening socket.  The inode is 0 if none was found. */
	uint64_t listener_inode;
	uint64_t listener_cgroup;	/* 0 if unknown */
	uint32_t listener_uid;
	uint16_t listener_port;
};

struct clients;
struct container_clients;

/* Create a counter for use by a single thread.  Returns 0 or -ENOMEM. */
int	clients_open(struct clients **clients);
void	clients_close(struct clients *clients);

/*
 * Count the clients of each server.  drover's own connections are excluded, as
 * are those of its router, given as a process ID or 0.  This does not block,
 * and costs the same for one server as for several.
 */
void	clients_count(struct clients *clients, struct client_count *counts,
	    size_t count, int router);
/*
 * Return the state for the server with this index in the last clients_count(),
 * and set "accounted"; see container_clients.h.  The counter owns the state.
 * Returns NULL if the server's address is not local, or on error.
 */
struct container_clients *clients_get_container(struct clients *clients,
	    size_t which, size_t *accounted);

#endif
