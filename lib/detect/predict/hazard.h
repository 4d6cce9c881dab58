/*
 * Estimates the probability that hardware fails within a week, from its own
 * earlier failures.  Does no I/O.
 *
 * Each failure adds to the expected number of failures, and its contribution
 * decays with the time since the recovery.  The constants are rounded from the
 * InfiniteHBD trace; see docs/benchmarks.md.
 */
#ifndef DROVER_DETECT_HAZARD_H
#define DROVER_DETECT_HAZARD_H

#include <stdint.h>

#include "lib/util.h"

#define HAZARD_HORIZON_MS	(7 * DAY_MS)
/* A failure that ended longer ago than this has no effect worth counting. */
#define HAZARD_MEMORY_MS	(60 * DAY_MS)
/* A failure that follows a recovery within this time is the same failure. */
#define HAZARD_MERGE_MS		3600000

/* The failures of one node or device.  Must be zeroed before first use. */
struct hazard {
	int	failures;
	int64_t	first_ms;	/* start of the first failure */
	int64_t	recovered_ms;	/* end of the last one */
	/* The decayed count of the failures before the last, at its end. */
	double	earlier;
};

/* Add a failure.  Failures must be added in the order of their starts. */
void	hazard_add(struct hazard *hazard, int64_t start_ms, int64_t end_ms);
/* Return the probability of a failure within HAZARD_HORIZON_MS. */
double	hazard_probability(const struct hazard *hazard, int64_t now_ms);

#endif
