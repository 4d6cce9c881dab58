/*
 * A robust baseline for a metric: the running median and median absolute
 * deviation (MAD) of the last BAND_VALUES values.  It tolerates up to 50 %
 * outliers.  Values are stored both in arrival order and sorted (Juhola,
 * Katajainen and Raita 1991).  The score is the Hampel identifier (Davies and
 * Gather 1993): the distance from the median in units of 1.4826 MAD, which
 * equals one standard deviation for normal data.  The caller should not add
 * values that belong to an active finding.
 */
#ifndef DROVER_DETECT_BAND_H
#define DROVER_DETECT_BAND_H

#include <stddef.h>
#include <stdint.h>

#define BAND_VALUES	60
/* Minimum number of values for a baseline. */
#define BAND_VALUES_MIN	20
#define BAND_BYTES_MAX	512

struct band {
	float		ring[BAND_VALUES];
	float		sorted[BAND_VALUES];
	float		median;
	float		spread;		/* 1.4826 MAD */
	uint16_t	count;
	/* Index in ring[] at which the next value is stored. */
	uint16_t	next;
};

/* Add a value, ignoring non-finite ones.  The band must start zeroed. */
void	band_learn(struct band *band, double value);
/* Return the median, or NaN if there are too few values. */
double	band_median(const struct band *band);
/*
 * Return the spread, or NaN if there are too few values.  It is at least
 * floor_share of the median, so that a small change in a nearly constant
 * metric is not an outlier.
 */
double	band_spread(const struct band *band, double floor_share);
/* Return (value - median) / spread, or NaN if any of them is NaN. */
double	band_score(const struct band *band, double value, double floor_share);

/*
 * Score "value" against the values of "count" peers, and store their median.
 * Returns NaN if fewer than two of the peers' values are known.
 */
double	band_peer_score(double value, const double *peers, size_t count,
	    double floor_share, double *median);

#endif
