#include "detect/health/stale_gpu.h"

#include <math.h>

#include "detect/metric.h"

static const size_t metrics[STALE_GPU_READINGS] = { DETECT_DEVICE_temperature,
	DETECT_DEVICE_power, DETECT_DEVICE_busy, DETECT_DEVICE_clock };

/* Return true if there is another known reason for missing readings. */
static bool
is_explained(const double *value)
{
	bool suspended = value[DETECT_DEVICE_busy] == 0 &&
	    isnan(value[DETECT_DEVICE_temperature]);

	return suspended || value[DETECT_DEVICE_lost] > 0 ||
	    value[DETECT_DEVICE_missing] > 0 ||
	    value[DETECT_DEVICE_driver_mismatch] > 0 ||
	    value[DETECT_DEVICE_recovery] > 0;
}

enum verdict
stale_gpu_step(struct stale_gpu *gpu, const double *value)
{
	bool changed = false;

	/* The sampling process always sets this metric while it is running. */
	if (isnan(value[DETECT_DEVICE_lost]))
		return VERDICT_UNKNOWN;
	for (size_t i = 0; i < STALE_GPU_READINGS; i++) {
		changed |= !isnan(value[metrics[i]]) &&
		    value[metrics[i]] != gpu->readings[i];
		gpu->readings[i] = value[metrics[i]];
	}
	if (!isnan(value[DETECT_DEVICE_used])) {
		gpu->reported_memory = true;
		return VERDICT_GOOD;
	}
	return gpu->reported_memory && !changed && !is_explained(value) ?
	    VERDICT_BAD : VERDICT_GOOD;
}
