/* Intel GPUs, which are sampled from the sysfs files of i915 or xe. */
#include <math.h>

#include "gpu/sampler.h"
#include "lib/clock.h"
#include "lib/util.h"

#define I915	"gt/gt0/"
#define XE	"device/tile0/gt0/"

enum { KEPT_IDLE, KEPT_ENERGY };

/* busy and power are read as counters of idle seconds and of joules. */
static const struct sysfs_metric metrics[] = {
	SOURCE(busy, I915 "rc6_residency_ms", "", 1e-3, 1e-3, 1e15),
	SOURCE(busy, XE "gtidle/idle_residency_ms", "", 1e-3, 1e-3, 1e15),
	SOURCE(power, "hwmon/energy1_input", "", 1e-6, 1e-6, 1e15),
	SOURCE(power, "hwmon/energy2_input", "", 1e-6, 1e-6, 1e15),
	SOURCE(power_limit, "hwmon/power1_max", "", 1e-6, 1, 4e3),
	SOURCE(power_limit, "hwmon/power1_cap", "", 1e-6, 1, 4e3),
	SOURCE(power_limit, "hwmon/power2_max", "", 1e-6, 1, 4e3),
	SOURCE(clock, I915 "rps_act_freq_mhz", "", 1, 0, 1e4),
	SOURCE(clock, XE "freq0/act_freq", "", 1, 0, 1e4),
	/* 32 is NVML's bit for a thermal slowdown. */
	SOURCE(clock_reasons, I915 "throttle_reason_thermal", "", 32, 0, 32),
	SOURCE(clock_reasons, XE "freq0/throttle/reason_thermal", "", 32, 0,
	    32),
	SOURCE(pcie_replays, "device/aer_dev_correctable", "_COR", 1, 0, 1e15),
	{ 0 }
};

/* The integrated GPU is always device 2 on bus 0. */
static bool
intel_accept(const struct sampler *sampler, struct sampler_gpu *gpu)
{
	if (isnan(sysfs_number(gpu, "device/uevent", "SLOT_NAME=0000:00:02.")))
		return true;
	gpu->memory_kind = GPU_MEMORY_BORROWED;
	return sampler->options->all;
}

static void
intel_sample(struct sampler *sampler, struct sampler_gpu *gpu, bool asleep,
    double *value)
{
	int64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	double seconds = (double)(now_ns - gpu->kept_ns) / NS_PER_S;
	double idle, watts;

	(void)sampler;
	if (!asleep)
		sysfs_read(gpu, metrics, value);
	idle = (value[DEVICE_METRIC_busy] - gpu->retained[KEPT_IDLE]) / seconds;
	watts =
	    (value[DEVICE_METRIC_power] - gpu->retained[KEPT_ENERGY]) / seconds;
	gpu->retained[KEPT_IDLE] = value[DEVICE_METRIC_busy];
	gpu->retained[KEPT_ENERGY] = value[DEVICE_METRIC_power];
	gpu->kept_ns = now_ns;
	/* No idle time and no energy means that the counters stalled. */
	if (idle == 0 && watts == 0)
		idle = NAN;
	value[DEVICE_METRIC_busy] = idle >= 0 ? 100 * fmax(1 - idle, 0) : NAN;
	value[DEVICE_METRIC_power] = watts > 0 && watts <= 4e3 ? watts : NAN;
}

const struct gpu_driver intel_driver = { sysfs_open, intel_sample, NULL,
	"i915 xe", "Intel ", intel_accept };
