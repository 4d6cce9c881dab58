/* Tests of the thresholds that are raised after false alarms. */
#include <string.h>

#include "detect/fault.h"
#include "rules/bar.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static struct entry entry;
static struct bar_finding found;

static void
begin(int64_t class, int64_t value_milli, int64_t threshold_milli)
{
	state_drop(rows);
	rows = state_of_level(FEATURE_LEARNING);
	now_ms = 1000000;
	found = (struct bar_finding){ .class = class, .target = "n1",
		.device = "", .value_milli = value_milli,
		.threshold_milli = threshold_milli, .confidence_ppm = 800000,
		.age_ms = 100000 };
}

/* Report the finding, and return the ID of its fault. */
static int64_t
see(void)
{
	new_system_entry(&entry, ENTRY_FAULT_SEEN);
	entry_add_target(&entry, found.target);
	entry_add_number(&entry, ARGUMENT_CLASS, found.class);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, 3);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, found.confidence_ppm);
	entry_add_number(&entry, ARGUMENT_AGE_MS, found.age_ms);
	if (found.value_milli >= 0) {
		entry_add_number(&entry, ARGUMENT_MEASURED_MILLI,
		    found.value_milli);
		entry_add_number(&entry, ARGUMENT_THRESHOLD_MILLI,
		    found.threshold_milli);
	}
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	return state_fault_of(rows, found.class, found.target, "")->id;
}

static int
call(enum entry_kind kind, int64_t id)
{
	new_entry(&entry, kind);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_REASON, "a backup ran");
	return apply(&entry);
}

static void
clear(int64_t id)
{
	now_ms += 1000;
	new_system_entry(&entry, ENTRY_FAULT_CLEAR);
	entry_add_number(&entry, ARGUMENT_ID, id);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static bool
stops_at(int64_t value_milli)
{
	found.value_milli = value_milli;
	return bar_stops(rows, &found);
}

static void
false_alarm_raises_threshold_for_target(void)
{
	const struct row_bar *bar;
	int64_t id;

	begin(FAULT_NODE_MEM, 40000, 20000);
	id = see();
	CU_ASSERT_FALSE(stops_at(40000));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_OK);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_UNCHANGED);
	bar = state_at(rows, ROW_TABLE_BAR, 0);
	CU_ASSERT_STRING_EQUAL(bar->text,
	    "node.mem of n1 only from 226.0 % of its threshold");
	CU_ASSERT_TRUE(stops_at(45199));
	CU_ASSERT_FALSE(stops_at(45200));
	found.target = "n2";
	CU_ASSERT_FALSE(stops_at(40000));
	/* The class's other detector, for killed processes, is unaffected. */
	found.target = "n1";
	found.threshold_milli = 1000;
	CU_ASSERT_FALSE(stops_at(1000));
	found.threshold_milli = 20000;
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_RIGHT, id), REPLY_OK);
	CU_ASSERT_FALSE(stops_at(40000));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_RIGHT, id), REPLY_NO_BAR);
}

static void
raised_threshold_can_be_raised_again(void)
{
	int64_t id;

	begin(FAULT_NODE_MEM, 40000, 20000);
	id = see();
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_OK);
	clear(id);
	CU_ASSERT_TRUE(stops_at(40000));
	CU_ASSERT_FALSE(stops_at(60000));
	now_ms += 1000;
	id = see();
	CU_ASSERT_FALSE(stops_at(40000));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(60000));
	clear(id);
	now_ms += 1000;
	found.value_milli = 30000;
	id = see();
	CU_ASSERT_FALSE(stops_at(30000));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(45000));
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_BAR), 1);
}

static void
lower_limit_lowered_further(void)
{
	const int64_t mib_milli = INT64_C(1048576000);

	begin(FAULT_DISK_FULL, 256000 * mib_milli, 512000 * mib_milli);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(200000 * mib_milli));
	CU_ASSERT_FALSE(stops_at(180000 * mib_milli));
}

/* A fault stays open while its value is just on the good side of the limit. */
static void
receding_false_alarm_hides_no_worse_value(void)
{
	begin(FAULT_DISK_FULL, 94000, 95000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(92600));
	CU_ASSERT_TRUE(stops_at(95000));
	CU_ASSERT_FALSE(stops_at(100000));
	/* The share of free inodes has a lower limit. */
	begin(FAULT_DISK_FULL, 6000, 5000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(7000));
	CU_ASSERT_TRUE(stops_at(5000));
	CU_ASSERT_FALSE(stops_at(0));
	/* The leak detector is not in thresholds.def. */
	begin(FAULT_GPU_VRAMLEAK, 900000, 1000000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(1000000));
	CU_ASSERT_FALSE(stops_at(8000000));
}

static void
prediction_needs_higher_probability(void)
{
	begin(FAULT_PREDICTED_NODE_MEM, 80000, 97000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	found.confidence_ppm = 899999;
	CU_ASSERT_TRUE(bar_stops(rows, &found));
	found.confidence_ppm = 900000;
	CU_ASSERT_FALSE(bar_stops(rows, &found));
}

static void
fault_without_value_must_last_longer(void)
{
	begin(FAULT_BACKEND_STUCK, -1, -1);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	found.age_ms = 199999;
	CU_ASSERT_TRUE(bar_stops(rows, &found));
	found.age_ms = 200000;
	CU_ASSERT_FALSE(bar_stops(rows, &found));
}

static void
fault_without_detector_has_no_threshold(void)
{
	begin(FAULT_NODE_DOWN, -1, -1);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_NO_DETECTOR);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, 9999), REPLY_NO_FAULT);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_BAR), 0);
}

static bool
needs_longer_duration(int64_t measured_milli, int64_t threshold_milli)
{
	const struct row_fault fault = { .class = FAULT_BACKEND_CRASH,
		.measured_milli = measured_milli,
		.threshold_milli = threshold_milli };
	struct row_bar bar;

	CU_ASSERT_TRUE_FATAL(bar_make(&bar, &fault, 1000));
	return bar.kind == BAR_LASTING;
}

static void
value_is_raised_only_with_usable_measurement(void)
{
	CU_ASSERT_FALSE(needs_longer_duration(2000, 1000));
	CU_ASSERT_TRUE(needs_longer_duration(2000, 0));
	CU_ASSERT_TRUE(needs_longer_duration(0, 1000));
	CU_ASSERT_TRUE(needs_longer_duration(1000, 1000));
}

static void
false_temperature_hides_no_throttling(void)
{
	begin(FAULT_GPU_THERMAL, 90000, 88000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(90000));
	found.threshold_milli = 96000;
	CU_ASSERT_FALSE(stops_at(64000));
	begin(FAULT_GPU_THERMAL, 96000, 96000);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, see()), REPLY_OK);
	CU_ASSERT_TRUE(stops_at(96000));
	found.threshold_milli = 88000;
	CU_ASSERT_FALSE(stops_at(90000));
}

static const struct suite_test tests[] = {
	{ "a false temperature hides no throttling",
	    false_temperature_hides_no_throttling },
	{ "a false alarm raises the threshold for its target",
	    false_alarm_raises_threshold_for_target },
	{ "a raised threshold can be raised again",
	    raised_threshold_can_be_raised_again },
	{ "a lower limit is lowered further", lower_limit_lowered_further },
	{ "a receding false alarm hides no worse value",
	    receding_false_alarm_hides_no_worse_value },
	{ "a prediction needs a higher probability",
	    prediction_needs_higher_probability },
	{ "a fault without a value must last longer",
	    fault_without_value_must_last_longer },
	{ "a fault without a detector has no threshold",
	    fault_without_detector_has_no_threshold },
	{ "a value is raised only with a usable measurement",
	    value_is_raised_only_with_usable_measurement },
};

SUITE_MAIN("rules-bar", tests)
