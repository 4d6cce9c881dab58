/* AMD GPUs and APUs, which are sampled from the sysfs files of amdgpu. */
#include <math.h>

#include "gpu/sampler.h"
#include "lib/clock.h"
#include "lib/util.h"

/* A card with less memory in use has neither a model nor a desktop. */
#define EMPTY_BYTES	0x1p27
#define PAUSE_NS	(30 * NS_PER_S)

static const struct sysfs_metric metrics[] = {
	SOURCE(busy, "device/gpu_busy_percent", "", 1, 0, 100),
	SOURCE(memory_busy, "device/mem_busy_percent", "", 1, 0, 100),
	SOURCE(fan, "hwmon/pwm1", "", 100 / 255.0, 0, 101),
	SOURCE(fan_rpm, "hwmon/fan1_input", "", 1, 0, 3e4),
	SOURCE(power, "hwmon/power1_average", "", 1e-6, 0, 4e3),
	SOURCE(power, "hwmon/power1_input", "", 1e-6, 0, 4e3),
	SOURCE(power_limit, "hwmon/power1_cap", "", 1e-6, 1, 4e3),
	SOURCE(clock, "hwmon/freq1_input", "", 1e-6, 0, 1e4),
	SOURCE(memory_clock, "hwmon/freq2_input", "", 1e-6, 0, 2e4),
	SOURCE(ecc_corrected, "device/ras/umc_err_count", "ce:", 1, 0, 1e15),
	SOURCE(ecc_uncorrected, "device/ras/umc_err_count", "ue:", 1, 0, 1e15),
	SOURCE(pcie_replays, "device/pcie_replay_count", "", 1, 0, 1e15),
	{ 0 }
};

/* The kernel keeps these counts itself, so reading them wakes no card. */
static double
read_bytes(const struct sampler_gpu *gpu, const char *file)
{
	double bytes = sysfs_number(gpu, file, "");

	return bytes >= 0 ? bytes : NAN;
}

/* Accept any card.  An APU has a northbridge sensor or at most 1 GiB VRAM. */
static bool
amd_accept(const struct sampler *sampler, struct sampler_gpu *gpu)
{
	(void)sampler;
	if (sysfs_starts(gpu, "hwmon/in1_label", "vddnb") ||
	    read_bytes(gpu, "device/mem_info_vram_total") <= 0x1p30)
		gpu->memory_kind = GPU_MEMORY_BORROWED;
	return true;
}

static void
amd_sample(struct sampler *sampler, struct sampler_gpu *gpu, bool asleep,
    double *value)
{
	double size = read_bytes(gpu, "device/mem_info_vram_total");
	double used = read_bytes(gpu, "device/mem_info_vram_used");
	double gtt = read_bytes(gpu, "device/mem_info_gtt_total");
	double gtt_used = read_bytes(gpu, "device/mem_info_gtt_used");
	int64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	/* An APU borrows main memory (GTT), as far as any is available. */
	if (gpu->memory_kind == GPU_MEMORY_BORROWED && gtt >= gtt_used &&
	    size >= used) {
		value[DEVICE_METRIC_free] = size - used + fmin(gtt - gtt_used,
		    sysfs_meminfo(sampler, "MemAvailable:"));
		size += gtt;
		used += gtt_used;
	}
	value[DEVICE_METRIC_size] = size;
	value[DEVICE_METRIC_used] = used;
	if (asleep || (used < EMPTY_BYTES && now_ns < gpu->kept_ns)) {
		value[DEVICE_METRIC_busy] = 0;
		return;
	}
	sysfs_read(gpu, metrics, value);
	value[DEVICE_METRIC_clock_max] = sysfs_highest_clock(gpu,
	    "device/pp_dpm_sclk");
	/* Each read restarts the timer after which an idle card suspends. */
	if (used < EMPTY_BYTES && value[DEVICE_METRIC_busy] == 0 &&
	    sysfs_starts(gpu, "device/power/control", "auto"))
		gpu->kept_ns = now_ns + PAUSE_NS;
}

const struct gpu_driver amd_driver = { sysfs_open, amd_sample, NULL, "amdgpu",
	"AMD ", amd_accept };
