/*
 * Detects a lost GPU that the driver does not report as lost.  Does no I/O.
 *
 * Such a GPU stops reporting its memory use, and its other readings freeze or
 * vanish.  Frozen readings alone prove nothing, because a healthy GPU can
 * repeat the same values for hours.
 */
#ifndef DROVER_DETECT_STALE_GPU_H
#define DROVER_DETECT_STALE_GPU_H

#include <stdbool.h>

#include "detect/dwell.h"

/* How long the readings must be stale.  A reset of the GPU takes less. */
#define STALE_GPU_MS		60000
#define STALE_GPU_READINGS	4

/* Must be zeroed before first use. */
struct stale_gpu {
	double	readings[STALE_GPU_READINGS];
	bool	reported_memory;
};

/* Judge one sample of the metrics in metrics_device.def. */
enum verdict stale_gpu_step(struct stale_gpu *gpu, const double *value);

#endif
