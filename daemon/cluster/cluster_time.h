/*
 * Cluster time (see docs/apply.md) is the time of the last applied entry plus
 * the time since then on a monotonic clock.  Every server tracks it, so a new
 * leader continues where the old one stopped, regardless of its own wall clock
 * and of the age of the last entry.
 */
#ifndef DROVER_CLUSTER_CLUSTER_TIME_H
#define DROVER_CLUSTER_CLUSTER_TIME_H

#include <stdint.h>

struct cluster_time {
	int64_t	base_ms;	/* cluster time at the last adjustment */
	int64_t	boot_ms;	/* this node's clock at the last adjustment */
};

/*
 * Return the current cluster time.  It never decreases, and is never less than
 * applied_ms, the time of the last applied entry.  Call this after applying
 * each entry.
 */
int64_t	cluster_time_ms(struct cluster_time *time, int64_t applied_ms,
	    int64_t boot_ms);

#endif
