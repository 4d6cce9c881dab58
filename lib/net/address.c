#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/loopback.h"
#include "net/address.h"
#include "lib/str.h"

#define DIGITS		"0123456789"
#define NAME_CHARACTERS	"ABCDEFGHIJKLMNOPQRSTUVWXYZ"			\
			"abcdefghijklmnopqrstuvwxyz" DIGITS "._-"
#define NOT_A_PORT	"has something other than a port after its host"

static bool
is_ipv6(const char *text)
{
	const char *zone = strchrnul(text, '%');
	char bare[INET6_ADDRSTRLEN];
	struct in6_addr address;

	return str_build(bare, sizeof(bare), "%.*s", (int)(zone - text),
	    text) == 0 && inet_pton(AF_INET6, bare, &address) == 1 &&
	    strlen(zone) != 1 && strlen(zone) < strlen("%25") + IF_NAMESIZE &&
	    zone[strspn(zone, NAME_CHARACTERS "%")] == '\0';
}

static const char *
parse_port(struct address_host *host, const char *text)
{
	size_t digits = strspn(text, DIGITS);
	unsigned long port = strtoul(text, NULL, 10);

	if (text[digits] != '\0')
		return NOT_A_PORT;
	if (digits > 0 && digits < sizeof(host->port) && port <= UINT16_MAX)
		str_setf(host->port, sizeof(host->port), "%lu", port);
	return host->port[0] == '\0' || port == 0 ?
	    "needs a port from 1 to 65535" : NULL;
}

const char *
address_host_parse(struct address_host *host, const char *text, size_t length)
{
	char copy[ADDRESS_HOST_BYTES + sizeof("[]:65535")], *name = copy, *rest;
	bool brackets = length > 0 && text[0] == '[';

	*host = (struct address_host){ 0 };
	if (length >= sizeof(copy) || memchr(text, '\0', length) != NULL)
		return "is not a host name or address";
	*(char *)mempcpy(copy, text, length) = '\0';
	host->is_bare_ipv6 = is_ipv6(copy);
	name += brackets;
	rest = name + (brackets || host->is_bare_ipv6 ? strcspn(name, "]") :
	    strspn(name, NAME_CHARACTERS));
	if (str_build(host->name, sizeof(host->name), "%.*s",
	    (int)(rest - name), name) != 0)
		return "has a host name that is too long";
	if (brackets && (*rest++ != ']' || !is_ipv6(host->name)))
		return "has no IPv6 address in its brackets";
	if (!brackets && strstr(rest, "::") != NULL)
		return ADDRESS_NEEDS_BRACKETS;
	if (host->name[0] == '\0')
		return "has no host";
	return *rest == ':' ? parse_port(host, rest + 1) :
	    *rest != '\0' ? NOT_A_PORT : NULL;
}

int
address_host_read(struct address_host *host, const char *text, const char *port)
{
	return address_host_parse(host, text, strlen(text)) == NULL &&
	    (host->port[0] != '\0' || parse_port(host, port) == NULL) ? 0 :
	    -EINVAL;
}

int
address_of_literal(struct sockaddr_storage *address, const char *host,
    uint16_t port)
{
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)address;
	struct sockaddr_in *four = (struct sockaddr_in *)address;
	const char *zone = strchrnul(host, '%');
	char bare[INET6_ADDRSTRLEN];

	memset(address, 0, sizeof(*address));
	if (inet_pton(AF_INET, host, &four->sin_addr) == 1) {
		four->sin_family = AF_INET;
		four->sin_port = htons(port);
		return 0;
	}
	if (str_build(bare, sizeof(bare), "%.*s", (int)(zone - host),
	    host) != 0 || inet_pton(AF_INET6, bare, &six->sin6_addr) != 1)
		return -EINVAL;
	six->sin6_family = AF_INET6;
	six->sin6_port = htons(port);
	/* The interface may appear later, so an unknown one is not an error. */
	if (*zone != '\0' &&
	    (six->sin6_scope_id = if_nametoindex(zone + 1)) == 0)
		six->sin6_scope_id = (uint32_t)strtoul(zone + 1, NULL, 10);
	return 0;
}

bool
address_is_wildcard(const char *host)
{
	struct in6_addr six;

	return strcmp(host, "0.0.0.0") == 0 ||
	    (inet_pton(AF_INET6, host, &six) == 1 &&
	    IN6_IS_ADDR_UNSPECIFIED(&six));
}

bool
address_is_loopback(const struct sockaddr *address)
{
	const struct sockaddr_in *four = (const void *)address;
	const struct sockaddr_in6 *six = (const void *)address;

	if (address->sa_family == AF_INET)
		return loopback_has_ipv4(&four->sin_addr);
	return address->sa_family == AF_INET6 && loopback_has(&six->sin6_addr);
}

socklen_t
address_length(const struct sockaddr_storage *address)
{
	return address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) :
	    sizeof(struct sockaddr_in);
}

bool
address_is_valid(const char *text)
{
	struct sockaddr_storage address;
	struct address_host host;

	return strlen(text) < ADDRESS_BYTES &&
	    address_host_read(&host, text, "") == 0 &&
	    address_of_literal(&address, host.name, 0) == 0 &&
	    (address.ss_family == AF_INET6) == (text[0] == '[');
}

void
address_write_bare(const struct sockaddr *address, char text[ADDRESS_BYTES])
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;
	char zone[IF_NAMESIZE];

	text[0] = '\0';
	if (address->sa_family == AF_INET)
		inet_ntop(AF_INET, &four->sin_addr, text, ADDRESS_BYTES);
	if (address->sa_family != AF_INET6)
		return;
	inet_ntop(AF_INET6, &six->sin6_addr, text, ADDRESS_BYTES);
	if (six->sin6_scope_id != 0 &&
	    if_indextoname(six->sin6_scope_id, zone) != NULL)
		str_add(text, ADDRESS_BYTES, "%%%s", zone);
}

void
address_write(const struct sockaddr *address, char text[ADDRESS_BYTES])
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;
	char bare[ADDRESS_BYTES];

	address_write_bare(address, bare);
	text[0] = '\0';
	if (address->sa_family == AF_INET6)
		str_fmt(text, ADDRESS_BYTES, "[%s]:%u", CLIP(bare, 55),
		    ntohs(six->sin6_port));
	if (address->sa_family == AF_INET)
		str_setf(text, ADDRESS_BYTES, "%s:%u", bare,
		    ntohs(four->sin_port));
}
