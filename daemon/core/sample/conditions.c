#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/sample/conditions.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/target.h"

#define MIB			(1024.0 * 1024.0)

/*
 * The thresholds for a full disk; see drover-disk-full(7).  Recovery needs 1.5
 * times as much free space. 512 MiB is a lot for a small file system, so that
 * threshold applies only if less than a fifth is free.
 */
#define FULL_PERCENT		5.0
#define FULL_BYTES		(512.0 * MIB)
#define FULL_BYTES_PERCENT	20.0
#define RELIEF			1.5

#define PRESSURE_PERCENT	20.0
#define PRESSURE_OVER_PERCENT	5.0
#define PRESSURE_MEAN_S		10.0

#define CLOCK_JUMP_NS		(2 * NS_PER_S)

int
condition_update(struct condition *condition, bool bad, bool good,
    int64_t now_ns)
{
	bool differs;

	differs = condition->active ? good : bad;
	if (!differs) {
		condition->pending = false;
		return 0;
	}
	if (!condition->pending) {
		condition->pending = true;
		condition->since_ns = now_ns;
	}
	if (now_ns - condition->since_ns < CONDITION_DWELL_NS)
		return 0;
	condition->pending = false;
	condition->active = !condition->active;
	return condition->active ? 1 : -1;
}

bool
condition_is_seen(const struct condition *condition)
{
	return condition->active != condition->pending;
}

/*
 * Thrashing comes in bursts, so use an exponential mean over about ten
 * seconds.  The mean is preserved across gaps in the samples.
 */
static double
mean_pressure(struct machine_conditions *conditions,
    const struct sample *sample)
{
	double seconds, share, waiting;

	waiting = sample->node[NODE_METRIC_psi_memory_some];
	seconds = (double)(sample->boottime_ns - conditions->pressure_ns) /
	    NS_PER_S;
	if (isnan(waiting))
		return NAN;
	share = 1 - exp(-fmax(seconds, 0) / PRESSURE_MEAN_S);
	conditions->pressure += share * (waiting - conditions->pressure);
	conditions->pressure_ns = sample->boottime_ns;
	return conditions->pressure;
}

/* Both comparisons are false for NaN, so an unknown value changes nothing. */
static void
memory_update(struct machine_conditions *conditions,
    const struct sample *sample, const struct event_sink *sink)
{
	double stalled = mean_pressure(conditions, sample);
	int change;

	change = condition_update(&conditions->memory_pressure,
	    stalled >= PRESSURE_PERCENT, stalled < PRESSURE_OVER_PERCENT,
	    sample->boottime_ns);
	if (change != 0)
		event_emit(sink, change > 0 ? EVENT_MEMORY_PRESSURE :
		    EVENT_MEMORY_RELIEVED, "node/memory",
		    "tasks are stalled on memory %.0f %% of the time", stalled);
}

struct space {
	double	bytes;
	double	percent;
	double	inodes_percent;	/* NaN if inodes are not limited */
};

static bool
is_low_on_space(const struct space *space, double factor)
{
	return space->percent < FULL_PERCENT * factor ||
	    space->inodes_percent < FULL_PERCENT * factor ||
	    (space->bytes < FULL_BYTES * factor &&
	    space->percent < FULL_BYTES_PERCENT * factor);
}

static void
disk_update(struct condition *condition, const char *what,
    const struct space *space, const struct sample *sample,
    const struct event_sink *sink)
{
	char object[48], inodes[32];
	int change;

	change = condition_update(condition, is_low_on_space(space, 1),
	    !isnan(space->percent) && !is_low_on_space(space, RELIEF),
	    sample->boottime_ns);
	if (change == 0)
		return;
	snprintf(object, sizeof(object), "filesystem/%s", what);
	inodes[0] = '\0';
	if (!isnan(space->inodes_percent))
		snprintf(inodes, sizeof(inodes), ", %.1f %% of the inodes",
		    space->inodes_percent);
	event_emit(sink, change > 0 ? EVENT_DISK_FULL : EVENT_DISK_RELIEVED,
	    object, "free: %.0f MiB, %.1f %%%s", space->bytes / MIB,
	    space->percent, inodes);
}

/* Emit events for OOM kills and clock jumps since the previous sample. */
static void
report_changes(struct machine_conditions *conditions,
    const struct sample *sample, const struct event_sink *sink)
{
	double kills = sample->node[NODE_METRIC_oom_kills];
	int64_t offset_ns = sample->wall_ns - sample->boottime_ns;
	int64_t jump_ns = offset_ns - conditions->wall_offset_ns;

	if (conditions->sampled && kills > conditions->oom_kills)
		event_emit(sink, EVENT_OOM_KILL, "node/memory",
		    "out of memory: the kernel killed %.0f task(s)",
		    kills - conditions->oom_kills);
	if (conditions->sampled &&
	    (jump_ns > CLOCK_JUMP_NS || jump_ns < -CLOCK_JUMP_NS))
		event_emit(sink, EVENT_CLOCK_JUMP, "node/clock",
		    "the wall clock moved by %+.1f s",
		    (double)jump_ns / NS_PER_S);
	conditions->oom_kills = kills;
	conditions->wall_offset_ns = offset_ns;
	conditions->sampled = true;
}

void
machine_conditions_update(struct machine_conditions *conditions,
    const struct sample *sample, const struct event_sink *sink)
{
	const double *node = sample->node;
	const struct space store = { node[NODE_METRIC_store_free],
	    node[NODE_METRIC_store_free_share],
	    node[NODE_METRIC_store_inodes_free] };
	const struct space state = { node[NODE_METRIC_state_free],
	    node[NODE_METRIC_state_free_share],
	    node[NODE_METRIC_state_inodes_free] };

	memory_update(conditions, sample, sink);
	disk_update(&conditions->store_full, "models", &store, sample, sink);
	disk_update(&conditions->state_full, "state", &state, sample, sink);
	report_changes(conditions, sample, sink);
}

enum drover_severity
machine_conditions_severity(const struct machine_conditions *conditions)
{
	if (conditions->store_full.active || conditions->state_full.active)
		return event_kind(EVENT_DISK_FULL)->severity;
	if (conditions->memory_pressure.active)
		return event_kind(EVENT_MEMORY_PRESSURE)->severity;
	return DROVER_SEVERITY_INFO;
}

bool
device_is_bridge(const struct sample_device *device)
{
	return device->kind == DROVER_DEVICE_KIND_NIC &&
	    strcmp(device->label, "bridge") == 0;
}

void
device_changes(const struct sample_device *before,
    const struct sample_device *after, const struct event_sink *sink)
{
	double was, is;

	if (device_is_bridge(after))
		return;
	was = before->value[DEVICE_METRIC_carrier];
	is = after->value[DEVICE_METRIC_carrier];
	if (after->kind == DROVER_DEVICE_KIND_NIC && was > 0.5 && is < 0.5)
		event_emit(sink, EVENT_NIC_DOWN, after->name,
		    "the link went down");
	if (after->kind == DROVER_DEVICE_KIND_NIC && was < 0.5 && is > 0.5)
		event_emit(sink, EVENT_NIC_UP, after->name, "the link came up");
}

void
backend_changes(enum drover_backend_state before,
    const struct backend_status *after, const struct event_sink *sink)
{
	static const enum event_id ids[] = {
		[DROVER_BACKEND_STATE_LOADING] = EVENT_BACKEND_LOADING,
		[DROVER_BACKEND_STATE_SILENT] = EVENT_BACKEND_SILENT,
		[DROVER_BACKEND_STATE_DOWN] = EVENT_BACKEND_DOWN,
		[DROVER_BACKEND_STATE_ERROR] = EVENT_BACKEND_ERROR,
		[DROVER_BACKEND_STATE_ASLEEP] = EVENT_BACKEND_ASLEEP,
		[DROVER_BACKEND_STATE_WAKING] = EVENT_BACKEND_WAKING,
	};
	char object[80];

	if (after->state == before ||
	    after->state == DROVER_BACKEND_STATE_UNKNOWN)
		return;
	snprintf(object, sizeof(object), "backend/%s", after->name);
	if (after->state == DROVER_BACKEND_STATE_UP)
		event_emit(sink, EVENT_BACKEND_UP, object, "responding at %s",
		    after->url);
	else
		event_emit(sink, ids[after->state], object, "%s",
		    after->message);
}

enum drover_severity
backend_severity(enum drover_backend_state state)
{
	switch (state) {
	case DROVER_BACKEND_STATE_SILENT:
		return event_kind(EVENT_BACKEND_SILENT)->severity;
	case DROVER_BACKEND_STATE_DOWN:
		return event_kind(EVENT_BACKEND_DOWN)->severity;
	case DROVER_BACKEND_STATE_ERROR:
		return event_kind(EVENT_BACKEND_ERROR)->severity;
	default:
		return DROVER_SEVERITY_INFO;
	}
}

bool
is_silenced(const struct table_image *holds, const char *node,
    const char *target)
{
	const struct drover_hold_row *hold;
	char shown[sizeof(hold->scope)];

	/* Truncate the target in the same way as the scope in the row. */
	str_copy(shown, sizeof(shown), target);
	TABLE_IMAGE_EACH(hold, holds)
		if (hold->kind == DROVER_HOLD_KIND_SILENCE &&
		    target_is_held(hold->scope, node, shown))
			return true;
	return false;
}

enum drover_severity
backends_severity(const struct backend_status *backends, size_t count,
    const char *node, const struct table_image *holds)
{
	enum drover_severity severity, worst = DROVER_SEVERITY_INFO;
	char target[TARGET_BYTES];
	size_t i;

	for (i = 0; i < count; i++) {
		severity = backend_severity(backends[i].state);
		target_of_backend(target, node, backends[i].name);
		if (severity > worst && !backends[i].hosted &&
		    !is_silenced(holds, node, target))
			worst = severity;
	}
	return worst;
}
