/* Indexes, names and units of the metrics in metrics_*.def. */
#ifndef DROVER_DETECT_METRIC_H
#define DROVER_DETECT_METRIC_H

#include <stddef.h>

#include <drover/enums.h>

enum {
#define METRIC(name, unit, semantics, key, title, help)			\
	DETECT_NODE_##name,
#include <drover/tables/metrics_node.def>
#undef METRIC
	DETECT_NODE_METRICS
};

enum {
#define METRIC(name, unit, semantics, key, title, help)			\
	DETECT_DEVICE_##name,
#include <drover/tables/metrics_device.def>
#undef METRIC
	DETECT_DEVICE_METRICS
};

enum {
#define METRIC(name, unit, semantics, key, title, help)			\
	DETECT_BACKEND_##name,
#include <drover/tables/metrics_backend.def>
#include "detect/backend_limits.def"
#undef METRIC
	DETECT_BACKEND_METRICS
};

struct detect_metric {
	const char	*name;
	const char	*unit;		/* for display, such as "%" or "B" */
};

/* Return the number of metrics in a scope, which may be 0. */
size_t	detect_metrics(enum drover_metric_scope scope);
/* Return metric i, which must be less than detect_metrics(scope). */
const struct detect_metric *detect_metric(enum drover_metric_scope scope,
	    size_t i);

#endif
