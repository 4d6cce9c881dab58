#include "capture/privileged/scope.h"

#include <netinet/tcp.h>

#include <ifaddrs.h>
#include <unistd.h>

#include <linux/rtnetlink.h>

#include "lib/str.h"

#define LISTENERS_MAX	(4 * CAPTURE_LISTENERS_MAX)

/* All sockets that listen on the server's port. */
struct port_listeners {
	const struct capture_target	*target;
	struct socket_end		 ends[LISTENERS_MAX];
	bool				 is_own[LISTENERS_MAX];
	size_t				 count, own_count;
	bool				 is_incomplete;
};

static void
add_listener(void *context, const struct socket_seen *seen)
{
	struct port_listeners *listeners = context;
	const struct capture_target *target = listeners->target;

	if (listeners->count == LISTENERS_MAX) {
		listeners->is_incomplete = true;
		return;
	}
	for (size_t i = 0; i < target->listener_count; i++)
		if (target->listeners[i] == seen->inode) {
			listeners->is_own[listeners->count] = true;
			listeners->own_count++;
		}
	listeners->ends[listeners->count++] = seen->local;
}

/* With SO_REUSEPORT, another program can fit as closely as the server. */
static bool
reaches_only_server(const struct port_listeners *listeners,
    const struct socket_end *end)
{
	int own = 0, other = 0;

	for (size_t i = 0; i < listeners->count; i++) {
		int *best = listeners->is_own[i] ? &own : &other;
		int fit = socket_end_fit(&listeners->ends[i], end);

		if (listeners->target->is_ipv6_only &&
		    IN6_IS_ADDR_V4MAPPED(&end->address) &&
		    IN6_IS_ADDR_UNSPECIFIED(&listeners->ends[i].address))
			continue;
		if (fit > *best)
			*best = fit;
	}
	return own > other;
}

static void
add_address(struct capture_scope *scope, struct port_listeners *listeners,
    struct socket_end end)
{
	end.port = scope->port;
	if (!reaches_only_server(listeners, &end))
		return;
	for (size_t i = 0; i < scope->count; i++)
		if (IN6_ARE_ADDR_EQUAL(&scope->addresses[i], &end.address))
			return;
	if (scope->count == CAPTURE_ADDRESSES_MAX)
		listeners->is_incomplete = true;
	else
		scope->addresses[scope->count++] = end.address;
}

static void
add_interfaces(struct capture_scope *scope, struct port_listeners *listeners)
{
	struct socket_end end;
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0) {
		listeners->is_incomplete = true;
		return;
	}
	for (const struct ifaddrs *one = list; one != NULL;
	    one = one->ifa_next) {
		if (one->ifa_addr == NULL ||
		    !socket_end_of(&end, (const void *)one->ifa_addr))
			continue;
		/* Each container adds such an address, which nobody calls. */
		if (!IN6_IS_ADDR_LINKLOCAL(&end.address) ||
		    !str_has_prefix(one->ifa_name, "veth"))
			add_address(scope, listeners, end);
	}
	freeifaddrs(list);
}

/* No interface lists the other addresses of 127.0.0.0/8, such as 127.0.1.1. */
static void
add_loopback(struct capture_scope *scope, struct port_listeners *listeners)
{
	const struct socket_end network = { .port = scope->port,
		.address.s6_addr = { [10] = 0xff, 0xff, IN_LOOPBACKNET } };

	scope->has_loopback_network = listeners->own_count ==
	    listeners->count && reaches_only_server(listeners, &network);
	for (size_t i = 0; i < listeners->count; i++)
		if (memcmp(&listeners->ends[i].address, &network.address,
		    sizeof(network.address) - 3) == 0)
			add_address(scope, listeners, listeners->ends[i]);
}

enum capture_port
capture_scope_read(struct capture_scope *scope,
    const struct capture_target *target)
{
	struct port_listeners listeners = { .target = target };
	struct socket_diag diag;
	int error = socket_diag_open(&diag);

	if (error == 0)
		error = socket_diag_dump(&diag, 1U << TCP_LISTEN,
		    SOCKET_DIAG_LOCAL, &target->port, 1, add_listener,
		    &listeners);
	socket_diag_close(&diag);
	if (error != 0)
		return CAPTURE_PORT_UNKNOWN;
	if (listeners.own_count == 0)
		return listeners.count == 0 ? CAPTURE_PORT_CLOSED :
		    CAPTURE_PORT_TAKEN;
	*scope = (struct capture_scope){ .port = target->port };
	add_interfaces(scope, &listeners);
	add_loopback(scope, &listeners);
	if (listeners.is_incomplete)
		return CAPTURE_PORT_UNKNOWN;
	return scope->count == 0 && listeners.own_count < listeners.count ?
	    CAPTURE_PORT_TAKEN : CAPTURE_PORT_SERVED;
}

int
capture_scope_watch_addresses(void)
{
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR };
	int error, fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, NETLINK_ROUTE);

	if (fd == -1)
		return -errno;
	if (bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) == 0)
		return fd;
	error = -errno;
	close(fd);
	return error;
}
