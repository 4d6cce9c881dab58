/* The value range of a graph's vertical axis. */
#ifndef DROVER_UI_SCALE_H
#define DROVER_UI_SCALE_H

#include "draw/format.h"

struct scale {
	double	low;
	double	high;
};

/*
 * Return a range with round limits that includes "least" and "most". It starts
 * at zero if the values come close to zero, and ends at 100 for large
 * percentages.
 */
struct scale scale_make(double least, double most, enum unit unit);
/* Round a positive value up, so that it is a round number in its unit. */
double	scale_round(double value, enum unit unit);
/* Return the distance between ticks, of which there are at most six. */
double	scale_step(const struct scale *scale, enum unit unit);
/* Return the row of a value, where 0 is the top. It may be out of range. */
int	scale_row(const struct scale *scale, double value, int rows);

#endif
