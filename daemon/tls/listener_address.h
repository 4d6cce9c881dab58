/* Parse and discover listening addresses.  Does not depend on libuv. */
#ifndef DROVER_TLS_LISTENER_ADDRESS_H
#define DROVER_TLS_LISTENER_ADDRESS_H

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
 * Find the local address that would be used to reach "ADDRESS:PORT".  This
 * only queries the kernel's routes and sends nothing.  Returns false if there
 * is currently no such address.
 */
bool	listener_own(const char *other, char host[LISTENER_HOST_BYTES]);
/* Find the address used for the default route, or else for any interface. */
bool	listener_own_any(char host[LISTENER_HOST_BYTES]);

#define NAMES_BYTES	1024
#define NAMES_HOSTS	"/etc/hosts"
#define NAMES_RESOLVER	"/etc/resolv.conf"

/* Append a name, unless it is a duplicate, is invalid or does not fit. */
void	names_add(char names[NAMES_BYTES], const char *name);
/*
 * Append the host part of HOST, HOST:PORT, ADDRESS, ADDRESS:PORT or
 * [ADDRESS]:PORT, unless it is a wildcard address.
 */
void	names_add_place(char names[NAMES_BYTES], const char *place);
/*
 * Append the short and fully qualified host names.  The domain comes from the
 * hosts file, or else from the first domain in the resolver file.
 */
void	names_add_host(char names[NAMES_BYTES], const char *host,
	    const char *hosts, const char *resolver);
/* Append the interface addresses that other machines can use. */
void	names_add_addresses(char names[NAMES_BYTES]);

#endif
