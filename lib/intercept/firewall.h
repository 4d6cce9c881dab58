/*
 * The nftables table that diverts a server's new connections, and the check of
 * the operator's own rules.  All functions run tools, and block.  Those that
 * return false store a sentence in "why".
 *
 * The table uses tproxy, which selects a listening socket without changing the
 * packet.  Every other rule therefore sees what it saw before, and the packet
 * reaches the server if that socket has been closed.
 */
#ifndef DROVER_INTERCEPT_FIREWALL_H
#define DROVER_INTERCEPT_FIREWALL_H

#include <stddef.h>
#include <sys/socket.h>

#include "intercept/record.h"

/* A diversion that is not renewed within this time ends by itself. */
#define FIREWALL_LEASE_MS	25000
#define FIREWALL_ADDRESSES_MAX	64

enum diversion_family {
	DIVERSION_IPV4,
	DIVERSION_IPV6,
	DIVERSION_FAMILIES
};

/* The addresses at which clients reach a server.  They have the same port. */
struct diversion {
	struct sockaddr_storage	addresses[FIREWALL_ADDRESSES_MAX];
	size_t			count;
	uint16_t		port;
	/* The number of addresses that this machine cannot connect to. */
	size_t			blocked;
};

/*
 * Create the table or renew its lease.  "targets" are the ports of the
 * transparent listeners on the loopback addresses, or 0 for a missing family.
 */
bool	firewall_divert(const char *backend, const struct diversion *diversion,
	    const uint16_t targets[DIVERSION_FAMILIES],
	    char why[INTERCEPT_TEXT_BYTES]);
/*
 * Like firewall_divert(), for a server that is down.  The kernel refuses its
 * connections as usual.  Once a socket listens, their SYNs are dropped until
 * the table changes again, so the clients' kernels repeat them.  This needs
 * the kernel module nft_socket.
 */
bool	firewall_delay(const char *backend, const struct diversion *diversion,
	    const uint16_t targets[DIVERSION_FAMILIES],
	    char why[INTERCEPT_TEXT_BYTES]);
void	firewall_remove(const char *backend);
/*
 * Check that the kernel supports the table, and that no rule depends on the
 * owner of a socket.  Such a rule would treat the router unlike the server.
 */
bool	firewall_check(char why[INTERCEPT_TEXT_BYTES]);

#endif
