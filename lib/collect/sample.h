/*
 * A sample holds the measurements of one machine at one moment, indexed as in
 * include/drover/tables/metrics_*.def.  Unknown values are NaN.
 */
#ifndef DROVER_COLLECT_SAMPLE_H
#define DROVER_COLLECT_SAMPLE_H

#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

enum node_metric {
#define METRIC(name, unit, semantics, key, title, help)			\
	NODE_METRIC_##name,
#include <drover/tables/metrics_node.def>
#undef METRIC
	NODE_METRICS
};

enum device_metric {
#define METRIC(name, unit, semantics, key, title, help)			\
	DEVICE_METRIC_##name,
#include <drover/tables/metrics_device.def>
#undef METRIC
	DEVICE_METRICS
};

enum backend_metric {
#define METRIC(name, unit, semantics, key, title, help)			\
	BACKEND_METRIC_##name,
#include <drover/tables/metrics_backend.def>
#include "detect/backend_limits.def"
#undef METRIC
	BACKEND_METRICS
};

/* Values of memory_kind.  It is NaN for a GPU that has its own memory. */
enum gpu_memory_kind {
	GPU_MEMORY_BORROWED = 1,	/* integrated; models may not use it */
	GPU_MEMORY_UNIFIED = 2
};

struct sample_device {
	char			name[64]; /* e.g. "nic/eth0", "disk/sda" */
	char			label[64];
	enum drover_device_kind	kind;
	double			value[DEVICE_METRICS];
	/* For GPUs; see device.def.  The core fills in processes. */
	char			id[48], address[16], message[96];
	char			processes[256];
};

/* Convert a device to and from its row in a segment. */
struct drover_device_row;
void	row_of_device(struct drover_device_row *to,
	    const struct sample_device *from, const char *node);
void	sample_of_device_row(struct sample_device *to,
	    const struct drover_device_row *from);

/*
 * The devices array grows as needed and is reused between samples.  Its order
 * is stable as long as no device is added or removed.
 */
struct sample {
	int64_t			 wall_ns;	/* UNIX time */
	int64_t			 boottime_ns;	/* CLOCK_BOOTTIME */
	double			 node[NODE_METRICS];
	struct sample_device	*devices;
	size_t			 device_count;
	size_t			 device_room;
};

#endif
