/* Exercise the reader API on a segment that may be corrupt. */
#ifndef DROVER_TESTS_SHM_WALK_H
#define DROVER_TESTS_SHM_WALK_H

#include <stdint.h>

#include <drover/segment.h>

/*
 * Read everything in the segment.  Returns a sum of the values, so that the
 * compiler cannot optimize the reads away.
 */
uint64_t walk_segment(const struct drover_segment *segment);

#endif
