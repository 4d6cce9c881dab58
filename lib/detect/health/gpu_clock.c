#include "detect/health/gpu_clock.h"

#include <math.h>

#include "detect/metric.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"

/* NVML's clock event reasons. */
#define REASON_POWER_CAP	0x4
#define REASON_SLOWDOWN		0x8
#define REASON_BRAKE		0x80
#define REASONS_THERMAL		0x60
/* Application or locked clocks, a sync boost group, and the display clock. */
#define REASONS_SETTING		0x112

#define BUSY_PERCENT		50
/* A desktop can keep a card at its idle clock busy for half of the time. */
#define SATURATED_PERCENT	80
/* The default clock of a Tesla T4 is 37 % of its maximum. */
#define LOW_SHARE		0.35
#define HOT_MARGIN		5
/* Some AMD cards report full load while idle, but hardly use their memory. */
#define MEMORY_PERCENT		10
/* Busy time with a normal clock cancels this many times as much evidence. */
#define NORMAL_WEIGHT		2

static const struct {
	const char *reason, *advice;
} states[] = {
	[GPU_CLOCK_UNKNOWN] = { "", "" },
	[GPU_CLOCK_NORMAL] = { "", "" },
	[GPU_CLOCK_HOT] = { "because it is hot",
	    "check the fans and the airflow; see drover-overheat(7)" },
	[GPU_CLOCK_CAPPED] = { "because of its power limit",
	    "raise the GPU's power limit, unless it is intended" },
	[GPU_CLOCK_SET] = { "because a setting limits the clock",
	    "reset the GPU's clock settings, unless they are intended" },
	[GPU_CLOCK_UNREPORTED] = { "for an unknown reason",
	    "check the GPU's power limit and performance level" },
	[GPU_CLOCK_STUCK] = { "and the driver does not explain the low clock",
	    "reset any locked clocks, or shut the machine down and unplug it "
	    "for a minute" },
	[GPU_CLOCK_SLOWDOWN] = { "because a hardware slowdown lowers the clock",
	    "check the GPU's power cables and the power supply" },
	[GPU_CLOCK_BRAKE] = { "because the power brake lowers the clock",
	    "check the power supplies and the GPU's power cables" },
};

static bool
has_reasons(const double *value)
{
	return value[DETECT_DEVICE_clock_reasons] >= 0 &&
	    value[DETECT_DEVICE_clock_reasons] < 0x1p63;
}

static uint64_t
get_reasons(const double *value)
{
	return has_reasons(value) ?
	    (uint64_t)value[DETECT_DEVICE_clock_reasons] : 0;
}

enum gpu_clock_state
gpu_clock_explain(const double *value)
{
	uint64_t reasons = get_reasons(value);

	if ((reasons & REASONS_THERMAL) != 0 ||
	    value[DETECT_DEVICE_temperature_margin] <= HOT_MARGIN)
		return GPU_CLOCK_HOT;
	if ((reasons & REASON_BRAKE) != 0)
		return GPU_CLOCK_BRAKE;
	if ((reasons & REASON_SLOWDOWN) != 0)
		return GPU_CLOCK_SLOWDOWN;
	if ((reasons & REASON_POWER_CAP) != 0)
		return GPU_CLOCK_CAPPED;
	if ((reasons & REASONS_SETTING) != 0)
		return GPU_CLOCK_SET;
	/* The reason "idle" does not explain the clock of a saturated card. */
	return has_reasons(value) ? GPU_CLOCK_STUCK : GPU_CLOCK_UNREPORTED;
}

enum gpu_clock_state
gpu_clock_judge(const double *value)
{
	double busy = value[DETECT_DEVICE_busy];
	double clock = value[DETECT_DEVICE_clock];
	double highest = value[DETECT_DEVICE_clock_max];
	bool reported = has_reasons(value);

	if (!(busy >= BUSY_PERCENT && clock > 0))
		return GPU_CLOCK_UNKNOWN;
	if ((get_reasons(value) & (REASON_SLOWDOWN | REASON_BRAKE)) != 0)
		return gpu_clock_explain(value);
	if (highest > 0 && clock > LOW_SHARE * highest)
		return GPU_CLOCK_NORMAL;
	if (!(highest > 0))
		return reported ? GPU_CLOCK_NORMAL : GPU_CLOCK_UNKNOWN;
	if (busy < SATURATED_PERCENT || (!reported &&
	    !(value[DETECT_DEVICE_memory_busy] >= MEMORY_PERCENT)))
		return GPU_CLOCK_UNKNOWN;
	return gpu_clock_explain(value);
}

bool
gpu_clock_is_abnormal(enum gpu_clock_state state)
{
	return state >= GPU_CLOCK_STUCK;
}

void
gpu_clock_describe(const double *value, char *text, size_t size)
{
	enum gpu_clock_state state = gpu_clock_judge(value);

	text[0] = '\0';
	if (state <= GPU_CLOCK_NORMAL)
		return;
	str_add(text, size, "runs at %.0f", value[DETECT_DEVICE_clock]);
	if (value[DETECT_DEVICE_clock_max] > 0)
		str_add(text, size, " of %.0f", value[DETECT_DEVICE_clock_max]);
	str_add(text, size, " MHz under load, %s", states[state].reason);
}

const char *
gpu_clock_get_reason(enum gpu_clock_state state)
{
	return states[state].reason;
}

const char *
gpu_clock_advise(enum gpu_clock_state state)
{
	return states[state].advice;
}

enum verdict
gpu_clock_step(struct gpu_clock_watch *watch, enum gpu_clock_state state,
    int64_t at_ms, int64_t gap_ms)
{
	int64_t limit_ms = policy_time(GPU_CLOCK_BUSY_MS);
	int64_t elapsed_ms = at_ms - watch->at_ms;

	if (watch->at_ms == 0 || elapsed_ms > gap_ms)
		elapsed_ms = 0;
	/* With a long interval, one sample must not be enough. */
	elapsed_ms = MIN(elapsed_ms, limit_ms / 3 + 1);
	watch->at_ms = at_ms;
	if (gpu_clock_is_abnormal(state)) {
		if (watch->abnormal_ms == 0)
			watch->since_ms = at_ms;
		watch->latest_ms = at_ms;
		watch->abnormal_ms = MIN(watch->abnormal_ms + elapsed_ms,
		    limit_ms);
		return watch->abnormal_ms == limit_ms ? VERDICT_BAD :
		    VERDICT_BETWEEN;
	}
	if (state != GPU_CLOCK_UNKNOWN)
		watch->abnormal_ms -= NORMAL_WEIGHT * elapsed_ms;
	if (watch->abnormal_ms < 0 ||
	    at_ms - watch->latest_ms > policy_time(GPU_CLOCK_EXPIRY_MS))
		watch->abnormal_ms = 0;
	return watch->abnormal_ms == 0 ? VERDICT_GOOD : VERDICT_BETWEEN;
}
