/*
 * Debouncing: a condition is raised after it has been present for some time,
 * and cleared after it has been absent for some time.  Does no I/O and uses at
 * most DWELL_BYTES_MAX.
 *
 * Only observed time counts.  A gap of more than gap_ms between verdicts
 * restarts the wait, so a suspended machine raises nothing.  UNKNOWN verdicts
 * are ignored.  The clock must be monotonic; an earlier time is treated as the
 * previous one.
 */
#ifndef DROVER_DETECT_DWELL_H
#define DROVER_DETECT_DWELL_H

#include <stdbool.h>
#include <stdint.h>

#define DWELL_BYTES_MAX		32

enum verdict {
	VERDICT_UNKNOWN,
	VERDICT_GOOD,
	VERDICT_BETWEEN,	/* within the hysteresis: no change */
	VERDICT_BAD
};

struct dwell_times {
	int64_t	raise_ms;
	int64_t	clear_ms;
	int64_t	gap_ms;
};

/* Must be zeroed before first use. */
struct dwell {
	int64_t	since_ms;	/* when the condition started */
	int64_t	back_ms;	/* when the condition disappeared */
	int64_t	last_ms;	/* time of the last known verdict */
	bool	active;		/* the condition has been raised */
	/* the condition is present, but not yet raised */
	bool	pending;
	/* the condition is absent, but not yet cleared */
	bool	leaving;
	bool	seen;
};

/* Process a verdict.  Returns 1 when raised, -1 when cleared, or else 0. */
int	dwell_step(struct dwell *dwell, enum verdict verdict, int64_t at_ms,
	    const struct dwell_times *times);

#endif
