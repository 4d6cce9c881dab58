/* Parse and discover listening addresses.  Does not depend on libuv. */
#ifndef DROVER_NET_LISTENER_ADDRESS_H
#define DROVER_NET_LISTENER_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

/* Includes the brackets around an IPv6 address. */
#define LISTENER_HOST_BYTES	(INET6_ADDRSTRLEN + 2)

/*
 * Parse a numeric "ADDRESS:PORT" or "[ADDRESS]:PORT".  An IPv6 address may
 * have a %ZONE suffix.  Returns 0 or -EINVAL.
 */
int	listener_address(const char *text, struct sockaddr_storage *address);

/*
 * Format an address without its port.  Returns false for an unspecified or
 * link-local address, which other hosts cannot use.
 */
bool	listener_host(const struct sockaddr *address,
	    char host[LISTENER_HOST_BYTES]);
/*
 * Find the local address that would be used to reach "ADDRESS:PORT".  This
 * only queries the kernel's routes and sends nothing.  Returns false if there
 * is currently no such address.
 */
bool	listener_own(const char *other, char host[LISTENER_HOST_BYTES]);
/*
 * Find the address that other machines most likely reach.  It is that of the
 * default route, unless that route leads into a VPN and there is a LAN too.
 */
bool	listener_own_any(char host[LISTENER_HOST_BYTES]);

#endif
