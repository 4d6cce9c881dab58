/*
 * Maintains this node's share of the limits of every key, based on the usage
 * table of all nodes. share.h describes the algorithm.
 */
#ifndef DROVER_CORE_SHARES_H
#define DROVER_CORE_SHARES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/serving/share.h"
#include "core/publish/table_image.h"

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
