#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/address.h"
#include "lib/str.h"

static int
read_port(struct address_host *host, const char *port)
{
	size_t length = strspn(port, "0123456789");

	if (length == 0 || length >= sizeof(host->port) ||
	    port[length] != '\0' || atoi(port) < 1 || atoi(port) > 65535)
		return -EINVAL;
	memcpy(host->port, port, length + 1);
	return 0;
}

int
address_host_read(struct address_host *host, const char *text, const char *port)
{
	const char *begin = text, *end, *colon = strrchr(text, ':');

	if (text[0] == '[') {
		begin++;
		end = strchr(text, ']');
		if (end == NULL || (end[1] != '\0' && end[1] != ':'))
			return -EINVAL;
		colon = end[1] == ':' ? end + 1 : NULL;
	} else {
		/* More than one colon means a bare IPv6 address. */
		if (colon != NULL && strchr(text, ':') != colon)
			colon = NULL;
		end = colon != NULL ? colon : text + strlen(text);
	}
	if (end == begin || (size_t)(end - begin) >= sizeof(host->name))
		return -EINVAL;
	memcpy(host->name, begin, (size_t)(end - begin));
	host->name[end - begin] = '\0';
	return read_port(host, colon != NULL ? colon + 1 : port);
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
