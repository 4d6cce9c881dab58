#include "gpu/sampler.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "gpu/driver.h"
#include "lib/str.h"
#include "lib/util.h"

#define LIST_DRIVER(name)	&name##_driver,
static const struct gpu_driver *const drivers[] = { GPU_DRIVERS(LIST_DRIVER) };

struct sampler_gpu *
sampler_add(struct sampler *sampler, const struct gpu_driver *driver)
{
	struct sampler_gpu *gpu = &sampler->gpus[sampler->count];

	if (sampler->count == SAMPLER_GPUS_MAX)
		return NULL;
	*gpu = (struct sampler_gpu){ .driver = driver, .memory_kind = NAN,
		.xid_last = NAN, .kept = { NAN, NAN },
		.left = (sampler->leave >> sampler->count++ & 1) != 0 };
	return gpu;
}

int
sampler_open(struct sampler *sampler, struct nvml_call *call,
    const struct sampler_options *options, uint32_t leave, char *why)
{
	int error;

	memset(sampler, 0, sizeof(*sampler));
	sampler->options = options;
	sampler->call = call;
	sampler->leave = leave;
	for (size_t i = 0; i < ARRAY_SIZE(drivers); i++) {
		error = drivers[i]->open(sampler, drivers[i], why);
		/* Going on would give the missing GPUs' numbers to others. */
		if (error != 0 && error != -ENODEV) {
			sampler_close(sampler);
			return error;
		}
	}
	return sampler->count > 0 ? 0 : -ENODEV;
}

void
sampler_close(struct sampler *sampler)
{
	for (size_t i = 0; i < ARRAY_SIZE(drivers); i++)
		if (drivers[i]->close != NULL)
			drivers[i]->close(sampler);
}

bool
sampler_lost_any(const struct sampler *sampler)
{
	size_t i;

	for (i = 0; i < sampler->count; i++)
		if (sampler->gpus[i].lost)
			return true;
	return false;
}

static void
derive_memory(const struct sampler *sampler, const struct sampler_gpu *gpu,
    double *value)
{
	double size = value[DEVICE_METRIC_size];
	double used = value[DEVICE_METRIC_used];

	if (gpu->memory_kind == GPU_MEMORY_UNIFIED) {
		size = sysfs_meminfo(sampler, "MemTotal:");
		value[DEVICE_METRIC_free] = sysfs_meminfo(sampler,
		    "MemAvailable:");
		used = size - value[DEVICE_METRIC_free];
	}
	value[DEVICE_METRIC_size] = size;
	value[DEVICE_METRIC_used] = used = used > size ? size : used;
	if (isnan(value[DEVICE_METRIC_free]))
		value[DEVICE_METRIC_free] = size - used;
	if (size > 0)
		value[DEVICE_METRIC_used_share] = 100 * used / size;
}

static void
sample_gpu(struct sampler *sampler, size_t index, struct sample_device *device)
{
	struct sampler_gpu *gpu = &sampler->gpus[index];
	/* The path names either a class device or the PCI device itself. */
	bool asleep = sysfs_starts(gpu, "device/power/runtime_status",
	    "suspend") || sysfs_starts(gpu, "power/runtime_status", "suspend");
	double *value = device->value;

	memset(device, 0, sizeof(*device));
	snprintf(device->name, sizeof(device->name), "gpu/%zu", index);
	str_copy(device->label, sizeof(device->label), gpu->label);
	device->kind = DROVER_DEVICE_KIND_GPU;
	for (size_t i = 0; i < DEVICE_METRICS; i++)
		value[i] = NAN;
	if (gpu->driver->modules != NULL)
		gpu->lost = !sysfs_starts(gpu, "device/uevent", "DRIVER=") &&
		    !sysfs_starts(gpu, "device/vendor", "0x");
	if (!gpu->left) {
		nvml_call_begin(sampler->call, "a sysfs read", (int)index);
		gpu->driver->sample(sampler, gpu, asleep, value);
		(void)nvml_call_end(sampler->call, 0);
	}
	if (gpu->lost || gpu->left)
		snprintf(device->label, sizeof(device->label), "%.40s (%s)",
		    gpu->label, gpu->lost ? "lost" : "hung, not sampled");
	else
		derive_memory(sampler, gpu, value);
	if (asleep && !gpu->lost)
		value[DEVICE_METRIC_busy] = 0;
	value[DEVICE_METRIC_lost] = gpu->lost;
	value[DEVICE_METRIC_memory_kind] = gpu->memory_kind;
}

size_t
sampler_read(struct sampler *sampler, struct sample_device *devices)
{
	for (size_t i = 0; i < sampler->count; i++)
		sample_gpu(sampler, i, &devices[i]);
	return sampler->count;
}
