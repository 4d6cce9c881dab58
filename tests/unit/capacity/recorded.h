/* Generate a node's RRD series as the recorder on another node would. */
#ifndef DROVER_TESTS_CAPACITY_RECORDED_H
#define DROVER_TESTS_CAPACITY_RECORDED_H

#include "core/capacity/outlook.h"

/* 2026-11-21 00:12:07 UTC */
#define RECORDED_NOW_S	INT64_C(1795219927)
#define RECORDED_GIB	1073741824.0

struct recorded {
	const char	*name;
	double		 from;		/* range, in days before now */
	double		 to;
	double		 busy;		/* busy slots at today's peak */
	double		 growth;	/* change in busy slots per day */
	double		 disk;		/* percent in use now */
	double		 filling;	/* change in percent per day */
};

/*
 * Write directory/NAME/node.rrd and fill in "node".  A busy slot serves 2
 * requests and 50 tokens per second.  The node has 4 slots, 64 GiB of memory
 * of which half is used, and 1000 GiB of disk.  Returns 0 or a negative errno.
 */
int	recorded_write(const char *directory, const struct recorded *recorded,
	    struct outlook_node *node);

#endif
