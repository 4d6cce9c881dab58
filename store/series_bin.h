/*
 * Aggregate the samples of one RRD step into a row: the mean for a gauge, or
 * the rate for a counter.  This module does no I/O.
 */
#ifndef DROVER_STORE_SERIES_BIN_H
#define DROVER_STORE_SERIES_BIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct series_cell {
	double		sum;
	uint32_t	samples;
	/* The latest counter value, and its time or 0. */
	double		last;
	int64_t		last_ns;
	/* The same values at the end of the previous step. */
	double		before;
	int64_t		before_ns;
};

struct series_bin {
	struct series_cell	*cells;
	size_t			 count;
	int64_t			 number;	/* current step, or 0 if none */
	unsigned int		 step_s;
};

/* Initialize a bin for "count" metrics.  Returns 0 or -ENOMEM. */
int	series_bin_init(struct series_bin *bin, size_t count,
	    unsigned int step_s);
void	series_bin_free(struct series_bin *bin);
/*
 * Advance to the step that contains wall_ns.  Call this before adding the
 * samples for that time.  If a step has ended, returns true, stores its row in
 * values, and sets *ended to its end time in seconds.  If the clock was set
 * back to an earlier step, the bin is reset.
 */
bool	series_bin_turn(struct series_bin *bin, int64_t wall_ns,
	    double *values, const bool *counters, int64_t *ended);
/* Add a sample.  NaN is ignored. */
void	series_bin_add(struct series_bin *bin, size_t i, double value,
	    int64_t wall_ns);

#endif
