/* The node metrics from tables/metrics_*.def as an array. */
#ifndef DROVER_UI_METRICS_H
#define DROVER_UI_METRICS_H

#include <stddef.h>

#include <drover/rows.h>

#include "draw/format.h"

enum node_metric {
#define METRIC(name, unit, semantics, key, title, help)			\
	NODE_METRIC_##name,
#include <drover/tables/metrics_node.def>
#undef METRIC
	NODE_METRICS
};

struct metric {
	const char		*name;
	const char		*title;
	const char		*help;
	/* offset of the double in its row */
	size_t			 offset;
	enum unit		 unit;
	enum drover_semantics	 semantics;
};

extern const struct metric node_metrics[NODE_METRICS];

double	metric_value(const struct metric *metric, const void *row);
/* Add two values, ignoring NaN. The result is NaN only if both are. */
double	metric_plus(double a, double b);

#endif
