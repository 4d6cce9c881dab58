/*
 * Maintains this node's share of the limits of every key, based on the usage
 * table of all nodes.  The router uses it when a key has no owner that
 * responds; see docs/dev/limits.md.
 */
#ifndef DROVER_CORE_SHARES_H
#define DROVER_CORE_SHARES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/publish/table_image.h"

/*
 * Computes the share of a key's limits that one node's router may use.
 * Each node decides for itself from the usage that all nodes report, so that no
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

/* One node's usage of a key, indexed by the slot of its usage row. */
struct shares_use {
	uint32_t	filled;		/* generation of the row */
	double		requests;	/* request count at the last step */
	double		rate; /* moving average of requests per step */
};

struct shares_key {
	char	name[64];
	double	percent;
	int64_t	used_ms; /* when this node began to use the key; -1 if unused */
	int64_t	raised_ms;
};

/* This node's shares of all keys.  Must be zeroed before first use. */
struct shares {
	struct shares_use	*uses;
	size_t			 use_count;
	struct shares_key	*keys;		/* sorted by name */
	size_t			 key_count;
	size_t			 nodes;		/* number of live routers */
};

/* The published tables of all nodes. */
struct shares_tables {
	const struct table_image	*nodes;
	const struct table_image	*keys;
	const struct table_image	*usage;
	const char			*node;		/* name of this node */
	bool				 cut_off;	/* no contact with a
							   leader */
};

/* Update the shares, once per sample.  If out of memory, nothing changes. */
void	shares_step(struct shares *shares, const struct shares_tables *tables,
	    int64_t now_ms);
void	shares_free(struct shares *shares);
/* Write the shares into the key table, or into this node's usage table. */
void	shares_fill_keys(const struct shares *shares, struct table_image *keys);
void	shares_fill_usage(const struct shares *shares,
	    struct table_image *usage);

#endif
