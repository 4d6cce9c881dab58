/* The networks to which this machine is attached, and what lies beyond them. */
#ifndef DROVER_CHECKUP_NETWORKS_H
#define DROVER_CHECKUP_NETWORKS_H

#include <net/if.h>
#include <netinet/in.h>

#include <stdbool.h>
#include <stddef.h>

#define NETWORKS_MAX	128

enum network_kind {
	NETWORK_LAN,
	NETWORK_CONTAINERS,
	NETWORK_VPN,
	NETWORK_ROUTE	/* it needs no gateway, but we have no address in it */
};

/* As in struct socket_end, an IPv4 address is ::ffff:a.b.c.d. */
struct attached_network {
	struct in6_addr		address;
	unsigned int		prefix;		/* out of 128 bits */
	enum network_kind	kind;
	char			interface[IF_NAMESIZE];
};

struct networks {
	size_t			count;
	struct attached_network	list[NETWORKS_MAX];
};

enum address_origin {
	FROM_MACHINE,
	FROM_CONTAINER,
	FROM_NETWORK,	/* a private or attached network, or a VPN */
	FROM_PUBLIC
};

/* Read the networks, except loopback.  On failure, they are left unchanged. */
void	networks_read(struct networks *networks);
/* Return the first IPv4 network of a kind, or NULL. */
const struct attached_network *networks_find(const struct networks *networks,
	    enum network_kind kind);
/* Return the network in which this machine has the address, or NULL. */
const struct attached_network *networks_find_own(
	    const struct networks *networks, const struct in6_addr *address);
enum address_origin networks_classify(const struct networks *networks,
	    const struct in6_addr *address);

/* Parse a numeric address of either family.  Returns false if it is invalid. */
bool	network_parse(struct in6_addr *address, const char *text);
/* Format an address, and return the buffer. */
const char *network_format(const struct in6_addr *address,
	    char text[INET6_ADDRSTRLEN]);
#define NETWORK_TEXT(address)						\
	network_format(address, (char[INET6_ADDRSTRLEN]){ "" })
/* Return true if two addresses agree in their first "prefix" bits. */
bool	network_has(const struct in6_addr *network, unsigned int prefix,
	    const struct in6_addr *address);
bool	network_is_wildcard(const struct in6_addr *address);

#endif
