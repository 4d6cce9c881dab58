/*
 * Test conditions with dwell time and hysteresis, and the events that report
 * their changes, in virtual time.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/sample/conditions.h"
#include "rules/target.h"
#include "tests/unit/suite.h"

#define SECOND	INT64_C(1000000000)
#define MIB	(1024.0 * 1024.0)

static struct {
	enum event_id	id;
	char		object[48];
	char		text[128];
	int		count;
} last;

static void
remember(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)context;
	last.id = id;
	snprintf(last.object, sizeof(last.object), "%s", object);
	snprintf(last.text, sizeof(last.text), "%s", text);
	last.count++;
}

static const struct event_sink sink = { remember, NULL, NULL };

static struct sample
quiet_sample(int64_t second)
{
	struct sample sample;
	size_t i;

	memset(&sample, 0, sizeof(sample));
	for (i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	sample.boottime_ns = second * SECOND;
	sample.wall_ns = (1700000000 + second) * SECOND;
	return sample;
}

/* Feed one sample for each second in [from, to).  fill may be NULL. */
static void
feed(struct machine_conditions *conditions, int64_t from, int64_t to,
    void (*fill)(struct sample *sample, int64_t second))
{
	struct sample sample;
	int64_t second;

	for (second = from; second < to; second++) {
		sample = quiet_sample(second);
		if (fill != NULL)
			fill(&sample, second);
		machine_conditions_update(conditions, &sample, &sink);
	}
}

/* Add a file system with this free space, of which 5% is reserved for root. */
static double *
add_disk(struct sample *sample, const char *name, double bytes, double percent)
{
	static struct sample_device devices[2];
	struct sample_device *device = &devices[sample->device_count++];

	sample->devices = devices;
	device->kind = DROVER_DEVICE_KIND_FILESYSTEM;
	snprintf(device->name, sizeof(device->name), "filesystem/%s", name);
	for (size_t i = 0; i < DEVICE_METRICS; i++)
		device->value[i] = NAN;
	device->value[DEVICE_METRIC_free] = bytes;
	device->value[DEVICE_METRIC_used_share] = 100 - percent;
	if (strcmp(name, "models") == 0) {
		sample->node[NODE_METRIC_store_free] = bytes;
		sample->node[NODE_METRIC_store_free_share] = 0.95 * percent;
	}
	return device->value;
}

/* The free space of the first model store, in percent. */
static double free_percent;

static void
fill_store(struct sample *sample, int64_t second)
{
	(void)second;
	add_disk(sample, "models", free_percent * 1000 * MIB, free_percent);
}

/* Feed the samples in [from, to), and return the number of events. */
static int
count_events(struct machine_conditions *conditions, int64_t from, int64_t to,
    double percent)
{
	last.count = 0;
	free_percent = percent;
	feed(conditions, from, to, fill_store);
	return last.count;
}

static void
condition_starts_only_after_dwell_time(void)
{
	struct machine_conditions conditions = { 0 };

	CU_ASSERT_EQUAL(count_events(&conditions, 0, 10, 1), 0);
	CU_ASSERT_EQUAL(count_events(&conditions, 10, 11, 1), 1);
	CU_ASSERT_EQUAL(count_events(&conditions, 11, 30, 1), 0);
}

static void
interruption_restarts_dwell_time(void)
{
	struct machine_conditions conditions = { 0 };

	CU_ASSERT_EQUAL(count_events(&conditions, 0, 5, 1), 0);
	CU_ASSERT_TRUE(machine_conditions_is_full(&conditions,
	    "filesystem/models"));
	CU_ASSERT_EQUAL(count_events(&conditions, 5, 6, 6), 0);
	CU_ASSERT_FALSE(machine_conditions_is_full(&conditions,
	    "filesystem/models"));
	CU_ASSERT_EQUAL(count_events(&conditions, 6, 16, 1), 0);
	CU_ASSERT_EQUAL(count_events(&conditions, 16, 17, 1), 1);
}

static void
condition_persists_within_hysteresis(void)
{
	struct machine_conditions conditions = { 0 };

	CU_ASSERT_EQUAL(count_events(&conditions, 0, 20, 1), 1);
	CU_ASSERT_EQUAL(count_events(&conditions, 20, 80, 6), 0);
	CU_ASSERT_EQUAL(count_events(&conditions, 80, 90, 50), 0);
	CU_ASSERT_EQUAL(count_events(&conditions, 90, 91, 50), 1);
	CU_ASSERT_EQUAL(last.id, EVENT_DISK_RELIEVED);
}

static void
reserved_space_counts_as_for_the_fault(void)
{
	struct machine_conditions conditions = { 0 };

	CU_ASSERT_EQUAL(count_events(&conditions, 0, 60, 5.2), 0);
}

static void
fill_second_store(struct sample *sample, int64_t second)
{
	add_disk(sample, "models", 9000 * MIB, 50);
	if (second < 30)
		add_disk(sample, "models-b", 9000 * MIB, 1);
}

static void
every_store_reported_until_removed(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 30, fill_second_store);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_STRING_EQUAL(last.object, "filesystem/models-b");
	feed(&conditions, 30, 31, fill_second_store);
	CU_ASSERT_EQUAL(machine_conditions_severity(&conditions),
	    DROVER_SEVERITY_INFO);
}

static void
fill_little_space(struct sample *sample, int64_t second)
{
	(void)second;
	add_disk(sample, "models", 300 * MIB, 12);
}

static void
filling_disk_reported_once_and_raises_severity(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 60, fill_little_space);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(last.id, EVENT_DISK_FULL);
	CU_ASSERT_STRING_EQUAL(last.object, "filesystem/models");
	CU_ASSERT_EQUAL(machine_conditions_severity(&conditions),
	    DROVER_SEVERITY_MAJOR);
}

static void
fill_small_space(struct sample *sample, int64_t second)
{
	add_disk(sample, "state", 20 * MIB, second < 30 ? 100 : 4);
}

static void
small_file_system_judged_by_percentage_only(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 30, fill_small_space);
	CU_ASSERT_EQUAL(last.count, 0);
	feed(&conditions, 30, 60, fill_small_space);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_STRING_EQUAL(last.object, "filesystem/state");
}

static void
fill_few_inodes(struct sample *sample, int64_t second)
{
	add_disk(sample, "models", 90000 * MIB, 80)[DEVICE_METRIC_inodes_free] =
	    second < 30 ? 1 : 50;
}

static void
inode_exhaustion_reported_and_cleared(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 30, fill_few_inodes);
	CU_ASSERT_EQUAL(last.id, EVENT_DISK_FULL);
	feed(&conditions, 30, 60, fill_few_inodes);
	CU_ASSERT_EQUAL(last.count, 2);
	CU_ASSERT_EQUAL(last.id, EVENT_DISK_RELIEVED);
}

static void
fill_bursts(struct sample *sample, int64_t second)
{
	sample->node[NODE_METRIC_psi_memory_some] = second % 3 == 0 ? 2 : 45;
}

static void
bursts_of_thrashing_reported(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 120, fill_bursts);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(last.id, EVENT_MEMORY_PRESSURE);
	CU_ASSERT_EQUAL(machine_conditions_severity(&conditions),
	    DROVER_SEVERITY_MINOR);
}

static void
fill_short_stall(struct sample *sample, int64_t second)
{
	sample->node[NODE_METRIC_psi_memory_some] =
	    second >= 30 && second < 33 ? 100 : 0;
}

static void
a_short_stall_is_not_memory_pressure(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 120, fill_short_stall);
	CU_ASSERT_EQUAL(last.count, 0);
}

static void
unknown_values_do_not_change_condition(void)
{
	struct machine_conditions conditions = { 0 };

	conditions.memory_pressure.active = true;
	last.count = 0;
	feed(&conditions, 0, 60, NULL);
	CU_ASSERT_EQUAL(last.count, 0);
	CU_ASSERT_TRUE(conditions.memory_pressure.active);
	CU_ASSERT_EQUAL(count_events(&conditions, 60, 80, 1), 1);
	CU_ASSERT_EQUAL(count_events(&conditions, 80, 140, NAN), 0);
}

static void
only_oom_kills_after_startup_reported(void)
{
	struct machine_conditions conditions = { 0 };
	struct sample sample;

	last.count = 0;
	sample = quiet_sample(0);
	sample.node[NODE_METRIC_oom_kills] = 7;
	machine_conditions_update(&conditions, &sample, &sink);
	CU_ASSERT_EQUAL(last.count, 0);
	sample = quiet_sample(1);
	sample.node[NODE_METRIC_oom_kills] = 9;
	machine_conditions_update(&conditions, &sample, &sink);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(last.id, EVENT_OOM_KILL);
	CU_ASSERT_PTR_NOT_NULL(strstr(last.text, "2 task"));
}

static void
fill_jump(struct sample *sample, int64_t second)
{
	if (second >= 5)
		sample->wall_ns -= 3600 * SECOND;
}

static void
clock_jump_reported_once(void)
{
	struct machine_conditions conditions = { 0 };

	last.count = 0;
	feed(&conditions, 0, 10, fill_jump);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(last.id, EVENT_CLOCK_JUMP);
	CU_ASSERT_PTR_NOT_NULL(strstr(last.text, "-3600.0 s"));
}

static void
link_that_goes_down_reported(void)
{
	struct sample_device before = { .kind = DROVER_DEVICE_KIND_NIC,
	    .name = "nic/eth0" };
	struct sample_device after = before;

	before.value[DEVICE_METRIC_carrier] = 1;
	after.value[DEVICE_METRIC_carrier] = 0;
	last.count = 0;
	device_changes(&before, &after, &sink);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(last.id, EVENT_NIC_DOWN);
	device_changes(&after, &after, &sink);
	CU_ASSERT_EQUAL(last.count, 1);
	device_changes(&after, &before, &sink);
	CU_ASSERT_EQUAL(last.id, EVENT_NIC_UP);
}

static void
silent_backend_reported_with_reason(void)
{
	struct backend_status status = { .name = "a", .url = "http://x:1",
	    .message = "no answer within 3 s",
	    .state = DROVER_BACKEND_STATE_SILENT };

	last.count = 0;
	backend_changes(DROVER_BACKEND_STATE_UP, &status, &sink);
	CU_ASSERT_EQUAL(last.id, EVENT_BACKEND_SILENT);
	CU_ASSERT_STRING_EQUAL(last.text, "no answer within 3 s");
	backend_changes(DROVER_BACKEND_STATE_SILENT, &status, &sink);
	CU_ASSERT_EQUAL(last.count, 1);
	CU_ASSERT_EQUAL(backend_severity(status.state),
	    DROVER_SEVERITY_MAJOR);
}

static void
name_hold(struct table_image *holds, const char *scope,
    enum drover_hold_kind kind)
{
	struct drover_hold_row row;

	memset(&row, 0, sizeof(row));
	snprintf(row.scope, sizeof(row.scope), "%.63s", scope);
	row.kind = (uint8_t)kind;
	table_image_begin(holds);
	CU_ASSERT_EQUAL_FATAL(table_image_name(holds, "1", &row), 0);
	table_image_end(holds, NULL, NULL);
}

static void
a_backend_that_is_silenced_does_not_count(void)
{
	struct backend_status backends[2] = {
		{ .name = "a", .state = DROVER_BACKEND_STATE_DOWN },
		{ .name = "b", .state = DROVER_BACKEND_STATE_LOADING } };
	const char *long_name = "a-name-of-a-backend-that-is-so-long-that-"
	    "nothing-has-room-for-it";
	char target[TARGET_BYTES];
	struct table_image holds;
	size_t i;
	static const struct {
		const char		*scope;
		enum drover_hold_kind	 kind;
		enum drover_severity	 severity;
	} cases[] = {
		{ "n1/a", DROVER_HOLD_KIND_SILENCE, DROVER_SEVERITY_INFO },
		{ "n1", DROVER_HOLD_KIND_SILENCE, DROVER_SEVERITY_INFO },
		{ "cluster", DROVER_HOLD_KIND_SILENCE, DROVER_SEVERITY_INFO },
		{ "n1/b", DROVER_HOLD_KIND_SILENCE, DROVER_SEVERITY_MAJOR },
		{ "n2", DROVER_HOLD_KIND_SILENCE, DROVER_SEVERITY_MAJOR },
		{ "n1/a", DROVER_HOLD_KIND_PAUSE, DROVER_SEVERITY_MAJOR },
	};

	table_image_init(&holds, DROVER_TABLE_HOLD,
	    &segment_core_schema.tables[DROVER_TABLE_HOLD]);
	CU_ASSERT_EQUAL(backends_severity(backends, 2, "n1", &holds),
	    DROVER_SEVERITY_MAJOR);
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		name_hold(&holds, cases[i].scope, cases[i].kind);
		CU_ASSERT_EQUAL(backends_severity(backends, 2, "n1", &holds),
		    cases[i].severity);
	}
	snprintf(backends[0].name, sizeof(backends[0].name), "%.60s",
	    long_name);
	target_of_backend(target, long_name, backends[0].name);
	name_hold(&holds, target, DROVER_HOLD_KIND_SILENCE);
	CU_ASSERT_EQUAL(backends_severity(backends, 2, long_name, &holds),
	    DROVER_SEVERITY_INFO);
	table_image_free(&holds);
}

static const struct suite_test tests[] = {
	{ "a condition starts only after the dwell time",
	    condition_starts_only_after_dwell_time },
	{ "an interruption restarts the dwell time",
	    interruption_restarts_dwell_time },
	{ "a condition persists within the hysteresis",
	    condition_persists_within_hysteresis },
	{ "reserved space counts as it does for the fault",
	    reserved_space_counts_as_for_the_fault },
	{ "every store is reported until it is removed",
	    every_store_reported_until_removed },
	{ "a filling disk is reported once and raises severity",
	    filling_disk_reported_once_and_raises_severity },
	{ "a small file system is judged by percentage only",
	    small_file_system_judged_by_percentage_only },
	{ "inode exhaustion is reported and cleared",
	    inode_exhaustion_reported_and_cleared },
	{ "bursts of thrashing are reported", bursts_of_thrashing_reported },
	{ "a short stall is not memory pressure",
	    a_short_stall_is_not_memory_pressure },
	{ "unknown values do not change a condition",
	    unknown_values_do_not_change_condition },
	{ "only OOM kills after startup are reported",
	    only_oom_kills_after_startup_reported },
	{ "a clock jump is reported once", clock_jump_reported_once },
	{ "a link that goes down is reported", link_that_goes_down_reported },
	{ "a silent backend is reported with the reason",
	    silent_backend_reported_with_reason },
	{ "a backend that is silenced does not count",
	    a_backend_that_is_silenced_does_not_count },
};

SUITE_MAIN("conditions", tests)
