/*
 * Turns values that are no longer measured into gaps.  The rows remain, so that
 * totals still count what should exist.
 */
#ifndef DROVER_CORE_GAPS_H
#define DROVER_CORE_GAPS_H

#include <drover/rows.h>

#include "core/publish/publish.h"

/* Set the gauges of a row to NaN, and its counters too if "all" is set. */
void	gaps_clear(enum drover_core_table table, void *row, bool all);
/* Clear a row of a node that is not up, and its state too if it is "down". */
void	gaps_silence(enum drover_core_table table, void *row, bool down);
/*
 * Return the devices, backends and models that the flight log had when the
 * publisher was opened, or NULL.  The log is read only once.  "like" has the
 * current schema.
 */
const struct flight_image *gaps_recall(struct publisher *publisher,
	    const struct flight_image *like);

#endif
