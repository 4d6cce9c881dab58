/*
 * The state that an upstream request needs until its response starts: the
 * addresses to try and the request head.
 */
#ifndef DROVER_ROUTER_UPSTREAM_CONNECT_STATE_H
#define DROVER_ROUTER_UPSTREAM_CONNECT_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <netinet/in.h>
#include <sys/un.h>

#include "router/upstream/upstream.h"

struct worker;

union address {
	struct sockaddr		any;
	struct sockaddr_in	ip4;
	struct sockaddr_in6	ip6;
	struct sockaddr_un	path;
};

/* Freed when the response starts, since thousands of streams may be open. */
struct connect_state {
	size_t		bytes;		/* allocated size */
	char		node[SCHEDULE_NAME_BYTES];
	union address	addresses[HOP_ADDRESSES_MAX];
	unsigned int	address_count;
	unsigned int	address;	/* index of the current address */
	uint32_t	user_code;	/* see struct upstream */
	bool		is_local;
	bool		proxied;	/* the addresses are a proxy's */
	/*
	 * For an https URL, a nonzero hash of the server's name.  "node" then
	 * holds the name of the backend.
	 */
	uint64_t	cluster;
	size_t		head_bytes;
	char		head[];
};

/* Returns NULL if out of memory.  Free the state with worker_release(). */
struct connect_state *connect_state_make(struct worker *worker,
	    const struct upstream_options *options);

#endif
