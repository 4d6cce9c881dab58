/*
 * Parse and format network addresses.  Users write HOST:PORT, while links need
 * the numeric form "ADDRESS:PORT" or "[ADDRESS%ZONE]:PORT".
 */
#ifndef DROVER_CLUSTER_ADDRESS_H
#define DROVER_CLUSTER_ADDRESS_H

#include <netinet/in.h>
#include <sys/socket.h>

#include <stdbool.h>
#include <stddef.h>

#define ADDRESS_BYTES		64	/* longest form, including NUL */
#define ADDRESS_HOST_BYTES	256

struct address_host {
	char	name[ADDRESS_HOST_BYTES];	/* without brackets */
	char	port[6];
};

/*
 * Parse HOST[:PORT], [IPV6][:PORT] or a bare IPv6 address, using port as the
 * default.  Returns -EINVAL if the text is invalid or there is no port.
 */
int	address_host_read(struct address_host *host, const char *text,
	    const char *port);
/* Check that text is a numeric address with a port. */
bool	address_is_valid(const char *text);
/* Format an IPv4 or IPv6 address with its port.  Other families yield "". */
void	address_write(const struct sockaddr *address, char text[ADDRESS_BYTES]);
/* Format an address without its port. */
void	address_write_bare(const struct sockaddr *address,
	    char text[ADDRESS_BYTES]);

/* srv.c */

#define SRV_TARGETS_MAX	16

struct srv_target {
	unsigned int		priority;	/* lower is preferred */
	unsigned int		weight;
	struct address_host	host;
};

/*
 * Query the given name server, or the system's if server is NULL.  This blocks
 * for the timeouts in resolv.conf(5).  Returns the number of targets, in order
 * of preference, or a negative errno with a one-line message in *why.
 */
int	srv_ask(const char *name, const struct sockaddr_in *server,
	    struct srv_target targets[SRV_TARGETS_MAX], const char **why);
/* Parse a DNS response.  Returns the number of targets, or -EBADMSG. */
int	srv_read(const unsigned char *response, size_t length,
	    struct srv_target targets[SRV_TARGETS_MAX]);

#endif
