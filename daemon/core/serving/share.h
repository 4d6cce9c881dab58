/*
 * Computes the share of a key's limits that one node's router may use.  Each
 * node decides for itself from the usage that all nodes report, so that no
 * request waits for coordination:
 *
 *  - While the key is unused, all nodes have equal shares.
 *  - Once it is in use, idle nodes keep a minimum share, and the rest is
 *    divided in proportion to usage.
 *  - A share is lowered immediately.  It is raised only out of what other nodes
 *    have reported as released, which is split equally among the users.
 *
 * The shares therefore never add up to more than 100 %, provided that the
 * nodes hear from each other within SHARE_SETTLE_MS.  A node that is cut off
 * falls back to its minimum share.  Does no I/O.
 */
#ifndef DROVER_CORE_SHARE_H
#define DROVER_CORE_SHARE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The sum of all minimum shares, in percent. */
#define SHARE_FLOORS		20.0
/* The interval between increases, and the time in use before the first one. */
#define SHARE_STEP_MS		5000
#define SHARE_SETTLE_MS		5000

/* A node that uses the key. */
struct share_user {
	double	rate;		/* request rate, in any common unit */
	double	percent;	/* the node's current share */
};

struct share_look {
	const struct share_user	*others; /* the other nodes that use the key */
	size_t			 other_count;
	size_t			 nodes;		/* live nodes, including this
						   one */
	struct share_user	 own;
	bool			 uses;		/* this node uses the key */
	bool			 may_raise;	/* an increase is due */
	bool			 cut_off;	/* no contact with a leader */
};

/* Return this node's new share, in percent. */
double	share_next(const struct share_look *look);

#endif
