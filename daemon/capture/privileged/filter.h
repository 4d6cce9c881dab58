/*
 * The kernel's filter for a packet socket of the type SOCK_DGRAM.  It admits
 * the TCP packets that this machine receives for a server's addresses and port,
 * and those that it sends from them.  A packet on the loopback interface
 * therefore passes once, and a received packet never passes as the server's.
 */
#ifndef DROVER_CAPTURE_FILTER_H
#define DROVER_CAPTURE_FILTER_H

#include <netinet/in.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <linux/filter.h>

/* Older kernels give a socket 20 KiB for its filter by default. */
#define CAPTURE_ADDRESSES_MAX	128
#define CAPTURE_FILTER_LENGTH	(80 + 9 * CAPTURE_ADDRESSES_MAX)
/* The kernel builds no larger segment. */
#define CAPTURE_PACKET_BYTES	(512 * 1024)

struct capture_scope {
	/* An IPv4 address is ::ffff:a.b.c.d. */
	struct in6_addr	addresses[CAPTURE_ADDRESSES_MAX];
	size_t		count;
	uint16_t	port;
	bool		has_loopback_network;	/* all of 127.0.0.0/8 */
};

struct capture_filter {
	struct sock_filter	code[CAPTURE_FILTER_LENGTH];
	unsigned short		length;
};

void	capture_filter_build(struct capture_filter *filter,
	    const struct capture_scope *scope);
/*
 * Open a packet socket for all interfaces of this network namespace, with a
 * locked filter.  Returns it, or a negative errno.
 */
int	capture_filter_open(const struct capture_scope *scope);
/*
 * Close such a socket.  Any other process that holds it can read what is
 * queued, but receives nothing more.
 */
void	capture_filter_close(int fd);

#endif
