#include <math.h>
#include <string.h>

#include "detect/health/gpu_clock.h"
#include "detect/metric.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"

static const struct gpu_throttle throttles[] = {
	[GPU_CLOCK_HOT] = {"heat", "heat", ROLE_WARNING},
	[GPU_CLOCK_CAPPED] = {"power limit", "its power limit", ROLE_NOTICE},
	[GPU_CLOCK_SET] = {"setting", "a clock setting", ROLE_NOTICE},
	[GPU_CLOCK_SLOWDOWN] = {"hardware", "a hardware slowdown",
	    ROLE_WARNING},
	[GPU_CLOCK_BRAKE] = {"power brake", "the power brake", ROLE_WARNING},
};

/* Return the reason for the GPU's clock, and whether that is too low. */
static size_t
explain_clock(const struct drover_device_row *gpu, bool *is_low)
{
	double values[] = {
#define METRIC(name, ...)	[DETECT_DEVICE_##name] = gpu->name,
#include <drover/tables/metrics_device.def>
#undef METRIC
	};

	*is_low = gpu_clock_judge(values) > GPU_CLOCK_NORMAL;
	/* A high temperature alone does not show that the clock is lowered. */
	if (!*is_low)
		values[DETECT_DEVICE_temperature_margin] = NAN;
	return gpu_clock_explain(values);
}

const struct gpu_throttle *
gpu_find_throttle(const struct drover_device_row *gpu)
{
	bool is_low;
	size_t state = explain_clock(gpu, &is_low);

	return state < ARRAY_SIZE(throttles) && throttles[state].word != NULL ?
	    &throttles[state] : NULL;
}

const char *
gpu_describe_unthrottled(const struct drover_device_row *gpu)
{
	bool is_low;

	(void)explain_clock(gpu, &is_low);
	if (is_low)
		return "low clock, for an unknown reason";
	return isnan(gpu->clock_reasons) ? "throttling unknown" :
	    "driver reports: not throttled";
}

const char *
gpu_explain_absence(const struct ui_data *data,
    const struct drover_device_row *gpu)
{
	if (serving_is_away(&data->serving, gpu->node))
		return "its node is down";
	if (gpu->driver_mismatch > 0)
		return "the driver and its library differ in version";
	if (gpu->missing > 0)
		return "the GPU has disappeared";
	return gpu->lost > 0 ? "the GPU is off the bus or inaccessible" : NULL;
}

const char *
gpu_format_name(const struct drover_device_row *gpu, char text[GPU_NAME_BYTES])
{
	str_fmt(text, GPU_NAME_BYTES, "%s%s", gpu->node,
	    strchrnul(gpu->name, '/'));
	return text;
}
