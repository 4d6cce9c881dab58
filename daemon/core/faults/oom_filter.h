/*
 * Tells the OOM kills that concern the node or its backends from those at the
 * limit of an unrelated control group.  The kernel counts both together.
 */
#ifndef DROVER_CORE_FAULTS_OOM_FILTER_H
#define DROVER_CORE_FAULTS_OOM_FILTER_H

#include <stdbool.h>
#include <stdint.h>

struct faults_input;

/* Starts zeroed. */
struct oom_filter {
	bool	sampled;
	double	kills, stalls, own_kills;	/* at the last sample */
	double	unrelated;
	int64_t	short_until_ms;	/* memory has recently been short */
};

/* Return the node's count of OOM kills without the unrelated ones. */
double	oom_filter_step(struct oom_filter *filter, const double *node,
	    const struct faults_input *seen, int64_t now_ms);

#endif
