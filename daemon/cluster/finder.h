/*
 * Run the blocking parts of discovery periodically in a background thread (see
 * collect/background.h): name resolution, SRV queries and STUN.  libuv's
 * thread pool also writes the log, so a dead name server must not stall it.
 */
#ifndef DROVER_CLUSTER_FINDER_H
#define DROVER_CLUSTER_FINDER_H

#include <netinet/in.h>

#include <stddef.h>

#include "cluster/address.h"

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

struct finder_found {
	size_t	count;
	char	addresses[FINDER_ADDRESSES_MAX][ADDRESS_BYTES];
	/* This node's external addresses according to STUN, or "". */
	char	outer_ipv4[ADDRESS_BYTES];
	char	outer_ipv6[ADDRESS_BYTES];
	/* The last error of each kind, or "" if there was none. */
	char	seed_problem[FINDER_TEXT_BYTES];
	char	stun_problem[FINDER_TEXT_BYTES];
};

struct finder;

/*
 * Start the thread, copying the options.  Returns -EINVAL if an option is
 * invalid or there are too many seeds.
 */
int	finder_start(struct finder **finder,
	    const struct finder_options *options);
void	finder_stop(struct finder *finder);
/* Copy the latest results. */
void	finder_results(struct finder *finder, struct finder_found *found);

#endif
