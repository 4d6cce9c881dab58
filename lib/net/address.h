/*
 * Parse and format network addresses.  Users write HOST:PORT, while links need
 * the numeric form "ADDRESS:PORT" or "[ADDRESS%ZONE]:PORT".
 */
#ifndef DROVER_NET_ADDRESS_H
#define DROVER_NET_ADDRESS_H

#include <netinet/in.h>
#include <sys/socket.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ADDRESS_BYTES		64	/* longest form, including NUL */
#define ADDRESS_HOST_BYTES	256
#define ADDRESS_NEEDS_BRACKETS	"has an IPv6 address without brackets"

struct address_host {
	char	name[ADDRESS_HOST_BYTES];	/* without brackets */
	char	port[6];			/* empty if absent */
	bool	is_bare_ipv6;			/* written without brackets */
};

/*
 * Parse "length" bytes as HOST[:PORT], [IPV6][:PORT] or a bare IPv6 address,
 * which may have a %ZONE.  Returns NULL, or a static phrase such as "has no
 * host".  Port 0 is stored, although it is refused.
 */
const char *address_host_parse(struct address_host *host, const char *text,
	    size_t length);
/*
 * Parse a whole string, with port as the default port.  Returns -EINVAL if
 * the text is invalid or there is no port.
 */
int	address_host_read(struct address_host *host, const char *text,
	    const char *port);
/*
 * Parse an IPv4 or IPv6 address without brackets.  An IPv6 address may end in
 * %ZONE, the name or index of an interface.  Returns 0 or -EINVAL.
 */
int	address_of_literal(struct sockaddr_storage *address, const char *host,
	    uint16_t port);
/* Return true if a host is a literal that stands for all local addresses. */
bool	address_is_wildcard(const char *host);
bool	address_is_loopback(const struct sockaddr *address);
/* Return the length of an IPv4 or IPv6 address, for system calls. */
socklen_t address_length(const struct sockaddr_storage *address);
/* Check that text is a numeric address with a port. */
bool	address_is_valid(const char *text);
/* Format an IPv4 or IPv6 address with its port.  Other families yield "". */
void	address_write(const struct sockaddr *address, char text[ADDRESS_BYTES]);
/* Format an address without its port. */
void	address_write_bare(const struct sockaddr *address,
	    char text[ADDRESS_BYTES]);

#endif
