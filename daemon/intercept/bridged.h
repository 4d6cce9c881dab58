/*
 * Diverts the IPv4 connections that arrive through a bridge, such as those of
 * Docker's containers.  With the kernel module br_netfilter, the nftables rules
 * run inside the bridge, and the kernel then discards their choice of a socket.
 *
 * A BPF program of the type sk_lookup makes that choice again, after the
 * firewall.  It has the same lease, and ends with its listener or this process.
 * It cannot replace the rules, because it sees no TTL by which to recognize
 * drover's own connections, and because most containers may not load it.
 */
#ifndef DROVER_INTERCEPT_BRIDGED_H
#define DROVER_INTERCEPT_BRIDGED_H

#include "intercept/firewall.h"

/*
 * Attach a program if one is needed, in place of *link, which is a descriptor
 * or -1.  Returns false if such clients will reach the server directly.
 */
bool	bridged_divert(int *link, const struct diversion *diversion,
	    int listener);
void	bridged_withdraw(int *link);

#endif
