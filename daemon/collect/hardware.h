/*
 * Hardware readings that may be slow or block forever: temperatures, throttle
 * counters and link speeds.  They are read in the background.  A stale result
 * is reported as unknown.
 */
#ifndef DROVER_COLLECT_HARDWARE_H
#define DROVER_COLLECT_HARDWARE_H

#include "collect/background.h"
#include "collect/round.h"

struct hardware {
	struct background	*background;
	struct hardware_context	*context;
};

/* Start reading.  Without memory or a thread, the metrics stay NaN. */
void	hardware_open(struct hardware *hardware, const char *root,
	    const char *sysfs);
void	hardware_close(struct hardware *hardware);
/* Add the sensors to the sample, and complete the devices already in it. */
void	hardware_sample(struct hardware *hardware, struct collect_round *round);

#endif
