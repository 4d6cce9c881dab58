/* Internal definitions shared by the history*.c files. */
#ifndef DROVER_STORE_HISTORY_PARTS_H
#define DROVER_STORE_HISTORY_PARTS_H

#include "store/history.h"

/* Accumulates the time-weighted mean of one column. */
struct history_sum {
	double	sum;
	double	weight;
};

/* Add values that apply from from_s to to_s.  Each column has its own sum. */
void	history_add(struct history_curve *curve, struct history_sum *sums,
	    int64_t from_s, int64_t to_s, const struct history_column *what);
/* Turn the sums into the means of the columns. */
void	history_finish(struct history_curve *curve,
	    const struct history_sum *sums);

/*
 * Read a curve from the flight log.  If "whole" is set, return -ENOENT unless
 * the log covers the first column.  Except in an incident, at most the last
 * hour of the range is read.
 */
int	history_read_flight(const struct history_query *query,
	    struct history_curve *curve, bool whole);
/* Read a curve from those rows of an RRD file that end by until_s. */
int	history_read_rrd(const struct history_query *query, int64_t until_s,
	    struct history_curve *curve);

#endif
