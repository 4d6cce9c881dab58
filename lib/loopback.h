/* Recognize the loopback addresses.  No name is resolved. */
#ifndef DROVER_LIB_LOOPBACK_H
#define DROVER_LIB_LOOPBACK_H

#include <stdbool.h>
#include <strings.h>

#include <arpa/inet.h>

static inline bool
loopback_has_ipv4(const struct in_addr *address)
{
	return ntohl(address->s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

/* The address may be a mapped IPv4 address. */
static inline bool
loopback_has(const struct in6_addr *address)
{
	return IN6_IS_ADDR_LOOPBACK(address) ||
	    (IN6_IS_ADDR_V4MAPPED(address) &&
	    address->s6_addr[12] == IN_LOOPBACKNET);
}

/* Check for "localhost", or for a literal without brackets. */
static inline bool
loopback_has_host(const char *host)
{
	struct in6_addr six;
	struct in_addr four;

	return strcasecmp(host, "localhost") == 0 ||
	    (inet_aton(host, &four) == 1 && loopback_has_ipv4(&four)) ||
	    (inet_pton(AF_INET6, host, &six) == 1 && loopback_has(&six));
}

#endif
