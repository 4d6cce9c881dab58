/* The series of a node as the recorder of another one writes them. */
#ifndef DROVER_TESTS_CAPACITY_RECORDED_H
#define DROVER_TESTS_CAPACITY_RECORDED_H

#include "capacity/outlook.h"

/* 2026-11-21 00:12:07 UTC */
#define RECORDED_NOW_S	INT64_C(1795219927)
#define RECORDED_GIB	1073741824.0

struct recorded {
	const char	*name;
	double		 from;		/* days before now */
	double		 to;
	double		 busy;		/* slots, in the busiest hour today */
	double		 growth;	/* of that, a day */
	double		 disk;		/* percent in use now */
	double		 filling;	/* a day */
};

/*
 * Writes directory/NAME/node.rrd, in which a busy slot does 2 requests and 50
 * tokens a second, and describes the node: 4 slots, 64 GiB of memory, half
 * in use, and 1000 GiB of disk.  0 or a negative errno value.
 */
int	recorded_write(const char *directory, const struct recorded *recorded,
	    struct outlook_node *node);

#endif
