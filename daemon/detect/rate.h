/*
 * The growth of a counter over a sliding window.  Does no I/O and uses at most
 * RATE_BYTES_MAX.
 *
 * The window has RATE_PARTS buckets, so the result covers up to one bucket
 * less than the window.  A decrease is a counter reset and counts as no
 * growth.  NaN is ignored, and growth during a gap is counted when the gap
 * ends.
 */
#ifndef DROVER_DETECT_RATE_H
#define DROVER_DETECT_RATE_H

#include <stdbool.h>
#include <stdint.h>

#define RATE_PARTS	12
#define RATE_BYTES_MAX	128

struct rate {
	double	part[RATE_PARTS];	/* growth in each bucket */
	double	value;
	int64_t	at_ms;			/* time of the last value */
	int32_t	over_ms;
	bool	seen;
};

void	rate_init(struct rate *rate, int32_t over_ms);
/* Add a value.  Returns false if it is the first or is unknown. */
bool	rate_step(struct rate *rate, double value, int64_t at_ms);
/* Return the growth within over_ms before the last value. */
double	rate_growth(const struct rate *rate);

#endif
