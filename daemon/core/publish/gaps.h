/*
 * Turns values that are no longer measured into gaps.  The rows remain, so that
 * totals still count what should exist.
 */
#ifndef DROVER_CORE_GAPS_H
#define DROVER_CORE_GAPS_H

#include <drover/rows.h>

#include "core/publish/publish.h"

/* Set the gauges of a row to NaN, and its counters too if "all" is true. */
void	gaps_clear(enum drover_core_table table, void *row, bool all);
/*
 * Clear the measurements in a row of an unreachable node.  If "down" is true,
 * also set the state of its backends and loaded models to unknown.
 */
void	gaps_silence(enum drover_core_table table, void *row, bool down);
/*
 * Return the device, backend and model rows that were last recorded before this
 * core started, or NULL.  The flight log is read only once.  "like" is an image
 * with the current schema.
 */
const struct flight_image *gaps_recall(struct publisher *publisher,
	    const struct flight_image *like);

#endif
