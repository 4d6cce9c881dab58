/*
 * Thermal throttle events from cpuN/thermal_throttle.  All threads of a core
 * share one counter, as do all cores of a package, so each is read only once.
 */
#ifndef DROVER_COLLECT_THROTTLE_H
#define DROVER_COLLECT_THROTTLE_H

#include "collect/source.h"

struct throttle_counter {
	struct collect_source	source;
	double		package;
	double		core;	/* core ID, or NaN for a package counter */
};

struct throttle {
	struct throttle_counter	*counters;
	size_t			 count;
	/* Number of CPU entries at the last scan. */
	size_t			 cpus;
};

/* Rebuild the list if the CPUs have changed or a counter is unreadable. */
void	throttle_scan(struct throttle *throttle, const char *root,
	    struct source_buffer *buffer);
void	throttle_close(struct throttle *throttle);

/* Sum the counters.  A sum is NaN if there are none or one is unreadable. */
void	throttle_read(struct throttle *throttle,
	    struct source_buffer *buffer, double *cores, double *packages);

#endif
