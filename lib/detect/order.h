/* Order statistics of an array.  Does no I/O. */
#ifndef DROVER_DETECT_ORDER_H
#define DROVER_DETECT_ORDER_H

#include <stddef.h>

/*
 * Return the value of the given rank (0 to count - 1) among finite values,
 * using Hoare's FIND (1961).  Reorders the array.
 */
double	order_select(double *values, size_t count, size_t rank);
/* Return the median of count > 0 values.  Reorders the array. */
double	order_median(double *values, size_t count);

#endif
