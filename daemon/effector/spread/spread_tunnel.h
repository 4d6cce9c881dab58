/*
 * Tunnels from llama-server to the RPC servers of other nodes.  Each member
 * gets a loopback port, whose traffic is forwarded over the cluster's TLS to
 * that node's router (router/handlers/rpc.c).  A connection to each member is
 * always open, so that its loss is noticed even when idle.  If that router is
 * replaced, the tunnel continues through its successor.
 */
#ifndef DROVER_EFFECTOR_SPREAD_TUNNEL_H
#define DROVER_EFFECTOR_SPREAD_TUNNEL_H

#include "effector/builtin.h"
#include "effector/spread_status.h"

/* A report from the tunnel process, sent as one datagram. */
struct tunnel_report {
	enum {
		/*
		 * All members are connected.  In the first such report, "text"
		 * is the value for --rpc.
		 */
		TUNNEL_READY,
		/* A member was lost, so the tunnel exits; see "text". */
		TUNNEL_LOST,
		TUNNEL_UNUSED /* like TUNNEL_LOST, but retrying will not help */
	}	what;
	char	text[320];
	/* The status SPREAD_LOST, or SPREAD_AWAITED with TUNNEL_READY. */
	char	failure[SPREAD_STATUS_BYTES];
};

struct tunnel_options {
	const char		*runtime, *state;	/* directories */
	/* Node and backend name of the group's head. */
	const char		*node, *backend;
	const char		*members; /* see config/backend_kind.h */
	/*
	 * The user to switch to after loading the node's key.  Only this user
	 * may connect to the ports.
	 */
	const struct runner	*runner;
	/* The members must restart RPC servers that have been used. */
	bool			 restarts;
	int			 report; /* socket on which reports are sent */
};

/* Run the tunnel in the calling process.  Does not return. */
void	tunnel_run(const struct tunnel_options *options)
	    __attribute__((noreturn));

#endif
