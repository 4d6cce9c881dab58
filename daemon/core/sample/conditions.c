#include <assert.h>
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/sample/conditions.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/target.h"

#define MIB			(1024.0 * 1024.0)
#define CLOCK_JUMP_NS		(2 * NS_PER_S)

/* A condition ends after the same time that it needs to start. */
static int
step_condition(struct dwell *dwell, enum verdict verdict, int64_t dwell_ms,
    const struct sample *sample)
{
	const struct dwell_times times = { .raise_ms = dwell_ms,
		.clear_ms = dwell_ms, .gap_ms = INT64_MAX };

	return dwell_step(dwell, verdict, sample->boottime_ns / NS_PER_MS,
	    &times);
}

/* The other rule of node.mem concerns OOM kills, which have their own event. */
static const struct threshold_rule *
find_pressure_rule(void)
{
	const struct threshold_rule *rule;

	for (size_t i = 0; (rule = threshold_rule_at(i)) != NULL; i++)
		if (rule->number == FAULT_NODE_MEM &&
		    rule->limit.metric == NODE_METRIC_psi_memory_some)
			break;
	assert(rule != NULL);
	return rule;
}

static void
update_memory(struct machine_conditions *conditions,
    const struct sample *sample, const struct event_sink *sink)
{
	const struct threshold_rule *rule = find_pressure_rule();
	enum verdict verdict;
	int change;

	if (!conditions->sampled)
		threshold_init(&conditions->stalled, rule);
	verdict = threshold_step(&conditions->stalled, rule, sample->node,
	    sample->boottime_ns / NS_PER_MS);
	change = step_condition(&conditions->memory_pressure, verdict,
	    rule->dwell_ms, sample);
	if (change != 0)
		event_emit(sink, change > 0 ? EVENT_MEMORY_PRESSURE :
		    EVENT_MEMORY_RELIEVED, "node/memory",
		    "tasks are stalled on memory %.0f %% of the time",
		    conditions->stalled.value);
}

/* Apply the worst verdict of the disk.full rules, which keep no history. */
static void
update_disk(struct dwell *full, const struct sample_device *device,
    const struct sample *sample, const struct event_sink *sink)
{
	enum verdict verdict, worst = VERDICT_UNKNOWN;
	const double *value = device->value;
	const struct threshold_rule *rule;
	struct threshold threshold;
	int64_t dwell_ms = 0;
	char inodes[32] = "";
	int change;

	for (size_t i = 0; (rule = threshold_rule_at(i)) != NULL; i++) {
		if (rule->number != FAULT_DISK_FULL)
			continue;
		threshold_init(&threshold, rule);
		verdict = threshold_step(&threshold, rule, value, 0);
		if (verdict > worst) {
			worst = verdict;
			dwell_ms = rule->dwell_ms;
		}
	}
	change = step_condition(full, worst, dwell_ms, sample);
	if (change == 0)
		return;
	if (!isnan(value[DEVICE_METRIC_inodes_free]))
		str_fmt(inodes, sizeof(inodes), ", %.1f %% of the inodes",
		    value[DEVICE_METRIC_inodes_free]);
	event_emit(sink, change > 0 ? EVENT_DISK_FULL : EVENT_DISK_RELIEVED,
	    device->name, "free: %.0f MiB, %.1f %%%s",
	    value[DEVICE_METRIC_free] / MIB,
	    100 - value[DEVICE_METRIC_used_share], inodes);
}

static struct dwell
get_disk_state(const struct machine_conditions *conditions, const char *device)
{
	for (size_t i = 0; i < conditions->disk_count; i++)
		if (strcmp(conditions->disks[i].name, device) == 0)
			return conditions->disks[i].full;
	return (struct dwell){ .active = false };
}

/* A file system that is no longer monitored loses its condition. */
static void
update_disks(struct machine_conditions *conditions, const struct sample *sample,
    const struct event_sink *sink)
{
	struct disk_condition disks[CONDITION_DISKS_MAX], *disk;
	const struct sample_device *device;
	size_t i, count = 0;

	for (i = 0; i < sample->device_count && count < ARRAY_SIZE(disks);
	    i++) {
		device = &sample->devices[i];
		if (device->kind != DROVER_DEVICE_KIND_FILESYSTEM)
			continue;
		disk = &disks[count++];
		str_set(disk->name, sizeof(disk->name), device->name);
		disk->full = get_disk_state(conditions, device->name);
		update_disk(&disk->full, device, sample, sink);
	}
	for (i = 0; i < count; i++)
		conditions->disks[i] = disks[i];
	conditions->disk_count = count;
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
	update_memory(conditions, sample, sink);
	update_disks(conditions, sample, sink);
	report_changes(conditions, sample, sink);
}

enum drover_severity
machine_conditions_severity(const struct machine_conditions *conditions)
{
	for (size_t i = 0; i < conditions->disk_count; i++)
		if (conditions->disks[i].full.active)
			return event_kind(EVENT_DISK_FULL)->severity;
	if (conditions->memory_pressure.active)
		return event_kind(EVENT_MEMORY_PRESSURE)->severity;
	return DROVER_SEVERITY_INFO;
}

bool
machine_conditions_is_full(const struct machine_conditions *conditions,
    const char *device)
{
	struct dwell full = get_disk_state(conditions, device);

	return full.active ? !full.leaving : full.pending;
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
	str_fmt(object, sizeof(object), "backend/%s", after->name);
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
	str_clip(shown, sizeof(shown), target);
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
