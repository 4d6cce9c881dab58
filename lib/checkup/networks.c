#include "checkup/networks.h"

#include <arpa/inet.h>

#include <fnmatch.h>
#include <ifaddrs.h>
#include <stdio.h>

#include "lib/loopback.h"
#include "lib/str.h"
#include "lib/util.h"

#define IPV4_PREFIX	96
/* A shorter route, such as a VPN's 0.0.0.0/1, leads to the internet. */
#define ROUTE_PREFIX_MIN 8

static struct in6_addr
map_ipv4(in_addr_t four)
{
	return (struct in6_addr){ .s6_addr32 = { 0, 0, htonl(0xffff), four } };
}

bool
network_parse(struct in6_addr *address, const char *text)
{
	*address = map_ipv4(0);
	return inet_pton(AF_INET, text, &address->s6_addr32[3]) == 1 ||
	    inet_pton(AF_INET6, text, address) == 1;
}

const char *
network_format(const struct in6_addr *address, char text[INET6_ADDRSTRLEN])
{
	if (IN6_IS_ADDR_V4MAPPED(address))
		(void)inet_ntop(AF_INET, &address->s6_addr32[3], text,
		    INET6_ADDRSTRLEN);
	else
		(void)inet_ntop(AF_INET6, address, text, INET6_ADDRSTRLEN);
	return text;
}

bool
network_has(const struct in6_addr *network, unsigned int prefix,
    const struct in6_addr *address)
{
	unsigned int bytes = prefix / 8, bits = prefix % 8;

	return memcmp(network->s6_addr, address->s6_addr, bytes) == 0 &&
	    (bits == 0 || (network->s6_addr[bytes] ^
	    address->s6_addr[bytes]) >> (8 - bits) == 0);
}

bool
network_is_wildcard(const struct in6_addr *address)
{
	return IN6_IS_ADDR_UNSPECIFIED(address) ||
	    (IN6_IS_ADDR_V4MAPPED(address) && address->s6_addr32[3] == 0);
}

static enum network_kind
classify_interface(const struct ifaddrs *interface)
{
	static const char *const bridges[] = { "docker*", "br-????????????",
		"podman*", "cni*", "lxcbr*", "lxdbr*", "incusbr*", "virbr*" };

	for (size_t i = 0; i < ARRAY_SIZE(bridges); i++)
		if (fnmatch(bridges[i], interface->ifa_name, 0) == 0)
			return NETWORK_CONTAINERS;
	return (interface->ifa_flags & IFF_POINTOPOINT) != 0 ||
	    str_has_prefix(interface->ifa_name, "zt") ? NETWORK_VPN :
	    NETWORK_LAN;
}

static void
add_interface(struct networks *networks, const struct ifaddrs *interface)
{
	struct attached_network network = {
		.kind = classify_interface(interface) };
	struct sockaddr_in6 six;
	struct sockaddr_in four;

	if (interface->ifa_addr->sa_family == AF_INET) {
		memcpy(&four, interface->ifa_addr, sizeof(four));
		network.address = map_ipv4(four.sin_addr.s_addr);
		memcpy(&four, interface->ifa_netmask, sizeof(four));
		network.prefix = IPV4_PREFIX +
		    (unsigned int)__builtin_popcount(four.sin_addr.s_addr);
	} else if (interface->ifa_addr->sa_family == AF_INET6) {
		memcpy(&six, interface->ifa_addr, sizeof(six));
		network.address = six.sin6_addr;
		/* A home's subnets usually share one delegated /56. */
		network.prefix = network.kind == NETWORK_LAN ? 56 : 64;
	} else {
		return;
	}
	str_clip(network.interface, sizeof(network.interface),
	    interface->ifa_name);
	if (!IN6_IS_ADDR_LINKLOCAL(&network.address) &&
	    networks->count < NETWORKS_MAX)
		networks->list[networks->count++] = network;
}

/* A tunnel often has a single address, and routes for its peers. */
static void
add_routes(struct networks *networks)
{
	FILE *stream = fopen("/proc/net/route", "re");
	unsigned int target, gateway, mask;
	char line[256];

	if (stream == NULL)
		return;
	while (networks->count < NETWORKS_MAX &&
	    fgets(line, sizeof(line), stream) != NULL)
		if (sscanf(line, "%*s %x %x %*s %*s %*s %*s %x", &target,
		    &gateway, &mask) == 3 && gateway == 0 &&
		    __builtin_popcount(mask) >= ROUTE_PREFIX_MIN)
			networks->list[networks->count++] =
			    (struct attached_network){ map_ipv4(target),
			    IPV4_PREFIX + __builtin_popcount(mask),
			    NETWORK_ROUTE, "" };
	fclose(stream);
}

void
networks_read(struct networks *networks)
{
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0)
		return;
	networks->count = 0;
	for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next)
		if (at->ifa_addr != NULL && at->ifa_netmask != NULL &&
		    (at->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP)
			add_interface(networks, at);
	freeifaddrs(list);
	add_routes(networks);
}

const struct attached_network *
networks_find(const struct networks *networks, enum network_kind kind)
{
	const struct attached_network *at = networks->list, *found = NULL;

	/* Docker's host-gateway is the address of its default bridge. */
	for (; at < networks->list + networks->count; at++)
		if (at->kind == kind && IN6_IS_ADDR_V4MAPPED(&at->address) &&
		    (found == NULL || strcmp(at->interface, "docker0") == 0))
			found = at;
	return found;
}

const struct attached_network *
networks_find_own(const struct networks *networks,
    const struct in6_addr *address)
{
	for (size_t i = 0; i < networks->count; i++)
		if (networks->list[i].kind != NETWORK_ROUTE &&
		    IN6_ARE_ADDR_EQUAL(&networks->list[i].address, address))
			return &networks->list[i];
	return NULL;
}

static bool
is_private(const struct in6_addr *address)
{
	static const struct {
		const char	*address;
		unsigned int	 prefix;
	} ranges[] = {
		{ "10.0.0.0", IPV4_PREFIX + 8 },
		{ "100.64.0.0", IPV4_PREFIX + 10 },	/* also Tailscale */
		{ "169.254.0.0", IPV4_PREFIX + 16 },
		{ "172.16.0.0", IPV4_PREFIX + 12 },
		{ "192.168.0.0", IPV4_PREFIX + 16 },
		{ "198.18.0.0", IPV4_PREFIX + 15 },
		{ "fc00::", 7 },
		{ "fe80::", 10 },
	};
	struct in6_addr range;

	for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
		if (network_parse(&range, ranges[i].address) &&
		    network_has(&range, ranges[i].prefix, address))
			return true;
	return false;
}

enum address_origin
networks_classify(const struct networks *networks,
    const struct in6_addr *address)
{
	const struct attached_network *at = networks->list;

	if (loopback_has(address) ||
	    networks_find_own(networks, address) != NULL)
		return FROM_MACHINE;
	for (; at < networks->list + networks->count; at++)
		if (network_has(&at->address, at->prefix, address))
			return at->kind == NETWORK_CONTAINERS ? FROM_CONTAINER :
			    FROM_NETWORK;
	return is_private(address) ? FROM_NETWORK : FROM_PUBLIC;
}
