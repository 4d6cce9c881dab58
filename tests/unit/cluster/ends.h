/*
 * Test nodes on one event loop, each with links and a certificate from the
 * same cluster.
 */
#ifndef DROVER_TESTS_ENDS_H
#define DROVER_TESTS_ENDS_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "cluster/links.h"
#include "tests/unit/scratch.h"
#include "tls/identity.h"

#define END_HEARTBEAT_MS	20
#define END_LIFE_S		3600

/* Create the CA of cluster "test" in a new scratch directory. */
void	ends_cluster(char directory[SCRATCH_BYTES]);

struct end {
	const char	*name;
	char		 directory[SCRATCH_BYTES];
	char		 address[ADDRESS_BYTES];	/* "" until listening */
	uint32_t	 heartbeat_ms;	/* 0: END_HEARTBEAT_MS */
	uint32_t	 greeting_ms;	/* 0: the default */
	struct links	*links;
	/* Events received, counted over all peers. */
	unsigned int	 ups;
	unsigned int	 downs;
	unsigned int	 heard;
	unsigned int	 came;
	unsigned int	 refused;
	uint64_t	 server;	/* of the latest peer to connect */
	uint64_t	 joiner;
	char		 hello[64];
	char		 why[LINKS_DETAIL_BYTES];	/* last close reason */
	struct link_reason reason;	/* of the last close or failed dial */
	const char	*refuses;	/* node name to reject */
	struct link_reason refusal;	/* sent to that node */
	/* Called for each frame.  If NULL, frames are only counted. */
	void		(*take)(struct end *end, const char *node,
			    uint16_t type, const void *bytes, size_t length);
	void		*data;
};

/* Install a certificate from the cluster's CA that is valid for life_s. */
void	end_certify(struct end *end, const char *cluster, uint64_t number,
	    int64_t life_s);
/* Create a scratch directory with a certificate, and start the links. */
void	end_open(struct end *end, uv_loop_t *loop, const char *cluster,
	    const char *name);
void	end_start(struct end *end, uv_loop_t *loop);
void	end_listen(struct end *end);
void	end_want(struct end *end, const struct end *other);
void	end_stop(struct end *end);
/* Stop the links and remove the directory. */
void	end_close(struct end *end);

/* Return true if both nodes have exactly one link, and it is the same one. */
bool	ends_agree(const struct end *left, const struct end *right);
/* Run the loop to completion and close it.  No handles may remain. */
void	ends_over(uv_loop_t *loop);

/* A pair of nodes, in which b dials a. */
struct two {
	uv_loop_t	loop;
	char		cluster[SCRATCH_BYTES];
	struct end	a;
	struct end	b;
};

void	two_open(struct two *two);
/* Make b dial a, and wait until the link is up. */
void	two_link(struct two *two);
void	two_close(struct two *two);

#endif
