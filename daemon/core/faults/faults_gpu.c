/* Explains GPU faults, and measures the memory that no backend claims. */
#include <math.h>
#include <stdio.h>

#include "core/faults/faults_parts.h"
#include "core/publish/summary.h"
#include "lib/str.h"
#include "lib/time_scale.h"

/* NVML's SW_THERMAL_SLOWDOWN and HW_THERMAL_SLOWDOWN. */
#define THERMAL_REASONS	UINT64_C(0x60)
#define IDLE_PERCENT	10
/*
 * A GPU is cool this far below its limit or, without one, up to this heat.
 * The driver's report of throttling is ignored while a GPU is idle and cool.
 */
#define COOL_MARGIN	20
#define COOL_CELSIUS	65

/*
 * A backend reports only its total over all GPUs, so the unclaimed memory is
 * divided among the GPUs in proportion to their use.  The result is unknown if
 * a local backend does not report, and for memory that is shared with the host.
 */
double
faults_count_unclaimed(const struct faults_input *seen, size_t gpu)
{
	double all = 0, claimed = 0, used;
	size_t i;

	for (i = 0; i < seen->gpu_count; i++)
		if (!summary_gpu_is_spare(seen->gpus, seen->gpu_count, i))
			all += seen->gpus[i].value[DEVICE_METRIC_used];
	for (i = 0; i < seen->backend_count; i++)
		if (!seen->backends[i].hosted)
			claimed +=
			    seen->backends[i].value[BACKEND_METRIC_memory_gpu];
	used = seen->gpus[gpu].value[DEVICE_METRIC_used];
	if (isnan(claimed) || !(all > 0) ||
	    seen->gpus[gpu].value[DEVICE_METRIC_memory_kind] > 0)
		return NAN;
	return claimed < all ? used * (all - claimed) / all : 0;
}

static bool
is_cool(const double *value)
{
	double margin = value[DEVICE_METRIC_temperature_margin];

	return isnan(margin) ? value[DEVICE_METRIC_temperature] <=
	    COOL_CELSIUS : margin >= COOL_MARGIN;
}

void
faults_filter_gpu(struct sample_device *gpu)
{
	double *reasons = &gpu->value[DEVICE_METRIC_clock_reasons];

	/* The node's own detectors already watch unified memory. */
	if (gpu->value[DEVICE_METRIC_memory_kind] == GPU_MEMORY_UNIFIED)
		gpu->value[DEVICE_METRIC_used_share] = NAN;
	/*
	 * Some GPUs report a thermal slowdown while they idle.  Under load the
	 * flag counts even if the core is cool, because the memory may be hot.
	 */
	if (*reasons >= 0 && *reasons < 0x1p63 && is_cool(gpu->value) &&
	    !(gpu->value[DEVICE_METRIC_busy] >= IDLE_PERCENT))
		*reasons = (double)((uint64_t)*reasons & ~THERMAL_REASONS);
}

static void
set_text(struct faults *faults, const struct sample_device *gpu,
    enum fault_class class, const char *text)
{
	struct finding_standing *standing = findings_find(&faults->findings,
	    class, faults->node, gpu->name);

	if (standing == NULL || text[0] == '\0')
		return;
	/* Keep the detector from restoring its generic text. */
	standing->author = NULL;
	standing->orphaned = false;
	if (strcmp(standing->text, text) == 0)
		return;
	str_clip(standing->text, sizeof(standing->text), text);
	faults->findings.revision++;
}

/* Three thresholds can raise the fault, and each knows only its own reading. */
static void
explain_heat(struct faults *faults, const struct sample_device *gpu)
{
	const struct finding_standing *standing = findings_find(
	    &faults->findings, FAULT_GPU_THERMAL, faults->node, gpu->name);
	const double *value = gpu->value;
	double celsius = value[DEVICE_METRIC_temperature];
	double reasons = value[DEVICE_METRIC_clock_reasons];
	char text[FINDINGS_TEXT_BYTES];

	if (standing == NULL || isnan(celsius) ||
	    (standing->author == NULL &&
	    faults->checked_ms - faults->text_ms < policy_time(FAULTS_TEXT_MS)))
		return;
	if (reasons > 0 && reasons < 0x1p63 &&
	    ((uint64_t)reasons & THERMAL_REASONS) != 0) {
		str_fmt(text, sizeof(text), "the GPU is hot (%.0f C) and "
		    "throttled", celsius);
		if (value[DEVICE_METRIC_clock] > 0)
			str_add(text, sizeof(text), " to %.0f MHz",
			    value[DEVICE_METRIC_clock]);
	} else if (is_cool(value)) {
		str_fmt(text, sizeof(text), "the GPU was too hot, and has "
		    "cooled to %.0f C", celsius);
	} else {
		str_fmt(text, sizeof(text), "the GPU's temperature is %.0f C%s",
		    celsius, isnan(value[DEVICE_METRIC_temperature_margin]) ?
		    "" : ", near its limit");
	}
	set_text(faults, gpu, FAULT_GPU_THERMAL, text);
}

void
faults_explain_gpu(struct faults *faults, const struct sample_device *gpu)
{
	char text[FINDINGS_TEXT_BYTES];

	explain_heat(faults, gpu);
	set_text(faults, gpu, FAULT_GPU_PROGRAM, gpu->message);
	set_text(faults, gpu, FAULT_GPU_INSPECT, gpu->message);
	set_text(faults, gpu, FAULT_GPU_XID, gpu->message);
	/* The code for a reboot; see thresholds.def. */
	if (gpu->value[DEVICE_METRIC_recovery] == 8)
		set_text(faults, gpu, FAULT_GPU_LOST, gpu->message);
	str_fmt(text, sizeof(text), "%.*s (%s) was not found",
	    (int)strlen(gpu->label) - (int)strlen(" (missing)"), gpu->label,
	    gpu->id);
	set_text(faults, gpu, FAULT_GPU_MISSING, text);
}
