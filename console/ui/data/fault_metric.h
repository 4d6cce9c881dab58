/* Map a fault or a prediction to the metric that illustrates it. */
#ifndef DROVER_UI_FAULT_METRIC_H
#define DROVER_UI_FAULT_METRIC_H

#include <stdbool.h>
#include <stddef.h>

bool	fault_class_is_unusual(const char *class);

/*
 * Write a graph spec, such as "filesystem/models:used_share", for the metric
 * that triggers a fault class. For an anomaly, use the first metric named in
 * the text. If there is no such metric, name only the object, or write "" for a
 * node. "target", "device" and "text" come from the fault's row.
 */
void	fault_metric(const char *class, const char *target, const char *device,
	    const char *text, char *spec, size_t size);
/* Return the threshold whose crossing this class predicts, or NaN. */
double	fault_metric_limit(const char *class);

#endif
