/* Which curve shows what a fault, or a prediction of one, is about. */
#ifndef DROVER_UI_FAULT_METRIC_H
#define DROVER_UI_FAULT_METRIC_H

#include <stdbool.h>
#include <stddef.h>

bool	fault_class_is_unusual(const char *class);

/*
 * The metric that makes a fault of that class, as a graph takes it:
 * "filesystem/models:used_share".  Of a backend that has none it is how long
 * its probes take, else "".  Of what is unusual it is the first metric that
 * the text names.  target, device and text are those of the row.
 */
void	fault_metric(const char *class, const char *target, const char *device,
	    const char *text, char *spec, size_t size);

#endif
