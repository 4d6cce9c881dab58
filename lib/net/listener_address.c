#include "net/listener_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fnmatch.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "lib/util.h"
#include "net/address.h"

/* Documentation addresses (RFC 5737, RFC 3849), which use the default route. */
#define WORLD_IPV4	"192.0.2.1:9"
#define WORLD_IPV6	"[2001:db8::1]:9"
/* IPV6_PREFER_SRC_PUBLIC; linux/in6.h conflicts with netinet/in.h. */
#define PREFER_PUBLIC	0x0002
#define AUTOMATIC	0xa9fe0000	/* 169.254.0.0/16 */

int
listener_address(const char *text, struct sockaddr_storage *address)
{
	struct address_host host;

	/* Port 0 is allowed here, and lets the kernel choose. */
	(void)address_host_parse(&host, text, strlen(text));
	return host.port[0] == '\0' ? -EINVAL : address_of_literal(address,
	    host.name, (uint16_t)atoi(host.port));
}

bool
listener_host(const struct sockaddr *address, char host[LISTENER_HOST_BYTES])
{
	const struct sockaddr_in6 *six = (const void *)address;
	const struct sockaddr_in *four = (const void *)address;
	char text[INET6_ADDRSTRLEN];

	if (address->sa_family == AF_INET) {
		inet_ntop(AF_INET, &four->sin_addr, host, INET_ADDRSTRLEN);
		return four->sin_addr.s_addr != INADDR_ANY &&
		    (ntohl(four->sin_addr.s_addr) & 0xffff0000) != AUTOMATIC;
	}
	if (address->sa_family != AF_INET6 ||
	    IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr) ||
	    IN6_IS_ADDR_UNSPECIFIED(&six->sin6_addr))
		return false;
	inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text));
	str_setf(host, LISTENER_HOST_BYTES, "[%s]", text);
	return true;
}

bool
listener_own(const char *other, char host[LISTENER_HOST_BYTES])
{
	struct sockaddr_storage there = { 0 }, here = { 0 };
	socklen_t length = sizeof(here);
	bool found = false;
	int fd;

	if (listener_address(other, &there) != 0)
		return false;
	fd = socket(there.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return false;
	/* Avoid temporary privacy addresses, which expire. */
	if (there.ss_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES,
		    &(int){ PREFER_PUBLIC }, sizeof(int));
	if (connect(fd, (const struct sockaddr *)&there, sizeof(there)) == 0 &&
	    getsockname(fd, (struct sockaddr *)&here, &length) == 0)
		found = listener_host((const struct sockaddr *)&here, host);
	close(fd);
	return found;
}

/* How likely other machines are to reach an interface, least likely first. */
enum reach {
	REACH_NONE,
	REACH_GUESTS,		/* a bridge for containers or VMs */
	REACH_TUNNEL,
	REACH_NETWORK,
	REACH_DEFAULT_ROUTE
};

static enum reach
rate_interface(const struct ifaddrs *one, bool has_default_route)
{
	static const char *const for_guests[] = {
		"br-????????????", "cni*", "docker*", "incusbr*", "lx[cd]br*",
		"podman*", "virbr*"
	};

	if ((one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP)
		return has_default_route ? REACH_DEFAULT_ROUTE : REACH_NONE;
	if ((one->ifa_flags & IFF_POINTOPOINT) != 0)
		return REACH_TUNNEL;
	if (has_default_route)
		return REACH_DEFAULT_ROUTE;
	for (size_t i = 0; i < ARRAY_SIZE(for_guests); i++)
		if (fnmatch(for_guests[i], one->ifa_name, 0) == 0)
			return REACH_GUESTS;
	return (one->ifa_flags & IFF_RUNNING) != 0 ? REACH_NETWORK :
	    REACH_GUESTS;
}

bool
listener_own_any(char host[LISTENER_HOST_BYTES])
{
	char routed[LISTENER_HOST_BYTES] = "", own[LISTENER_HOST_BYTES];
	enum reach reach, best = REACH_NONE;
	struct ifaddrs *list, *one;

	if (listener_own(WORLD_IPV4, host) || listener_own(WORLD_IPV6, host))
		str_set(routed, sizeof(routed), host);
	if (getifaddrs(&list) != 0)
		return routed[0] != '\0';
	/* The list has the IPv4 addresses first, so they win a tie. */
	for (one = list; one != NULL; one = one->ifa_next) {
		if (one->ifa_addr == NULL || !listener_host(one->ifa_addr, own))
			continue;
		reach = rate_interface(one, strcmp(own, routed) == 0);
		if (reach > best) {
			best = reach;
			str_set(host, LISTENER_HOST_BYTES, own);
		}
	}
	freeifaddrs(list);
	return best != REACH_NONE || routed[0] != '\0';
}
