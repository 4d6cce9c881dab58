/* Feeds each sample to the detectors, which raise this node's findings. */
#ifndef DROVER_CORE_DETECTION_H
#define DROVER_CORE_DETECTION_H

#include "core/faults/anomalies.h"
#include "core/module.h"
#include "core/serving/copies.h"

struct detection {
	const struct core_services *core;
	struct anomalies	anomalies;
	/* The replicas that this node should create, as of wanted_ms. */
	int64_t			wanted_ms;
	struct copy_wanted	wanted[COPIES_MAX];
	/* The array is large, but its unused pages are never touched. */
	struct progress_row	failing[PROGRESS_ROWS_MAX];
};

extern const struct core_module detection_module;

#endif
