/*
 * The way from a llama-server to the RPC servers of other nodes: for each
 * member a port on loopback, whose bytes go through the TLS of the cluster to
 * the router of that node (router/rpc.c).  A connection to each member is open
 * all the time, so that its end is seen while nothing is asked.
 */
#ifndef DROVER_EFFECTOR_SPREAD_TUNNEL_H
#define DROVER_EFFECTOR_SPREAD_TUNNEL_H

#include "effector/runner.h"

/* One datagram. */
struct tunnel_report {
	enum {
		TUNNEL_READY,	/* all answer; text: the value of --rpc */
		TUNNEL_LOST,	/* text: who, and why; the process ends */
		TUNNEL_UNUSED	/* the same, and to try again is no use */
	}	what;
	char	text[320];
};

struct tunnel_options {
	const char		*runtime, *state;	/* directories */
	const char		*node, *backend;	/* of the head */
	const char		*members;		/* config/group.h */
	/* Who it becomes once it has the key of the node; no other user is let
	   in at its ports. */
	const struct runner	*runner;
	int			 report;		/* a socket */
};

/* In a process of its own. */
void	tunnel_run(const struct tunnel_options *options)
	    __attribute__((noreturn));

#endif
