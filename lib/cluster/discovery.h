/*
 * Discover addresses of other nodes, beyond those in the replicated state,
 * from configured seeds, SRV records and multicast DNS.  Also discover this
 * node's external address.
 *
 * All functions run in the loop's thread, and none of them blocks.
 */
#ifndef DROVER_CLUSTER_DISCOVERY_H
#define DROVER_CLUSTER_DISCOVERY_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

#include <uv.h>

#include "net/address.h"

struct discovery;

#define FINDER_SEEDS_MAX	16
#define FINDER_ADDRESSES_MAX	32
#define FINDER_TEXT_BYTES	200

struct finder_options {
	/*
	 * A space-separated list of HOST[:PORT], or srv:NAME for that name's
	 * SRV records.  May be empty.
	 */
	const char	*seeds;
	const char	*port;		/* default port for seeds */
	const char	*stun;		/* HOST[:PORT], or "" to disable */
	/* Name server for SRV queries, or NULL to use resolv.conf. */
	const struct sockaddr_in *name_server;
};

/* All options are copied. */
struct discovery_options {
	struct finder_options	 finder;
	bool			 lan;		/* use multicast DNS */
	const char		*cluster;	/* others are ignored */
	const char		*node;
	unsigned int		 port;	/* port to advertise, or 0 for none */
};

/* Start discovery.  Returns -EINVAL if a seed or the STUN server is invalid. */
int	discovery_start(struct discovery **discovery, uv_loop_t *loop,
	    const struct discovery_options *options);
/* Stop discovery.  Some memory is freed later, by the loop. */
void	discovery_stop(struct discovery *discovery);

/*
 * List candidate addresses of a node for links_want(): first those that it
 * advertises on the LAN, then all seeds, since any seed may be that node.
 */
size_t	discovery_addresses(struct discovery *discovery, const char *node,
	    char addresses[][ADDRESS_BYTES], size_t max);
/* Return the external addresses without a port.  Unknown ones are empty. */
void	discovery_outer(struct discovery *discovery,
	    char ipv4[ADDRESS_BYTES], char ipv6[ADDRESS_BYTES]);
/* Return true and a one-line message if there is a new problem to report. */
bool	discovery_problem(struct discovery *discovery,
	    char text[FINDER_TEXT_BYTES]);

#endif
