/* Tests of fault severity, priority and correlation. */
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/priority.h"
#include "rules/strategy.h"
#include "tests/unit/suite.h"

static void
severity_depends_on_remaining_replicas(void)
{
	CU_ASSERT_EQUAL(severity_of(3, -1, false), 3);
	CU_ASSERT_EQUAL(severity_of(3, 0, false), 4);
	CU_ASSERT_EQUAL(severity_of(3, 1, false), 3);
	CU_ASSERT_EQUAL(severity_of(3, 1499, false), 3);
	CU_ASSERT_EQUAL(severity_of(3, 1500, false), 2);
	CU_ASSERT_EQUAL(severity_of(4, 0, false), 4);
	CU_ASSERT_EQUAL(severity_of(0, 9000, false), 0);
	CU_ASSERT_EQUAL(severity_of(3, 0, true), 3);
	CU_ASSERT_EQUAL(severity_of(2, 0, true), 3);
}

static void
ten_minutes_of_waiting_add_fifty_points(void)
{
	struct priority_case bad = { .severity = 4, .confidence_ppm = 1000000,
		.room_milli = 1300 };
	struct priority_case small = { .severity = 0,
		.confidence_ppm = 1000000, .room_milli = 1300 };

	CU_ASSERT_EQUAL(priority_of(&bad), 45000);
	small.age_ms = 539000;
	CU_ASSERT_TRUE(priority_of(&small) < priority_of(&bad));
	small.age_ms = 541000;
	CU_ASSERT_TRUE(priority_of(&small) > priority_of(&bad));
}

/* The formula of docs/dev/healing.md, in thousandths of a point. */
static void
each_term_of_the_priority_has_its_weight(void)
{
	static const struct {
		struct priority_case	input;
		int64_t			priority;
	} cases[] = {
		{ { 1, 0, 1300, 1000000, 0 }, 11250 },
		{ { 2, 0, 2000, 1000000, 0 }, 22500 },
		{ { 3, 0, 1300, 500000, 0 }, 18000 },
		{ { 5, 0, 1300, 1000000, 0 }, 0 },
		{ { 0, 500000, 1300, 1000000, 0 }, 17500 },
		{ { 0, 0, 900, 1000000, 0 }, 10000 },
		{ { 0, 0, 0, 1000000, 0 }, 20000 },
		{ { 4, 1000000, 500, 1000000, 12000 }, 101000 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(priority_of(&cases[i].input),
		    cases[i].priority);
}

static void
waiting_fault_eventually_ranks_first(void)
{
	struct priority_case bad = { .severity = 4, .impact_ppm = 500000,
		.room_milli = 900, .confidence_ppm = 990000 };
	struct priority_case small = { .severity = 1, .room_milli = 2000,
		.confidence_ppm = 990000 };

	CU_ASSERT_TRUE(priority_of(&bad) > priority_of(&small));
	small.age_ms = 12000 * (priority_of(&bad) / 1000 + 1);
	CU_ASSERT_TRUE(priority_of(&bad) < priority_of(&small));
}

/* Get the classes in row i of causes.def.  Returns false past the last row. */
static bool
correlate_pair(size_t i, int64_t *root, int64_t *fault)
{
	static const int64_t causes[][2] = {
#define CAUSE(ROOT, FAULT, WHERE)	{ FAULT_##ROOT, FAULT_##FAULT },
#include <drover/tables/causes.def>
#undef CAUSE
	};

	if (i >= sizeof(causes) / sizeof(causes[0]))
		return false;
	*root = causes[i][0];
	*fault = causes[i][1];
	return true;
}

static void
nothing_is_its_own_cause(void)
{
	int64_t root, fault, next_root, next_fault, at;
	size_t i, j, steps;

	for (i = 0; correlate_pair(i, &root, &fault); i++) {
		at = root;
		for (steps = 0, j = 0; steps < 64 && correlate_pair(j,
		    &next_root, &next_fault); j++) {
			/*
			 * This pair is mutual by design, and has its own test.
			 */
			if (next_fault != at || (at == FAULT_CAP_KVPRESSURE &&
			    next_root == FAULT_CAP_SATURATED) ||
			    (at == FAULT_CAP_SATURATED &&
			    next_root == FAULT_CAP_KVPRESSURE))
				continue;
			CU_ASSERT_NOT_EQUAL(next_root, fault);
			at = next_root;
			steps++;
			j = (size_t)-1;
		}
		CU_ASSERT_TRUE(steps < 64);
	}
	CU_ASSERT_TRUE(i > 0);
}

static struct cluster_state *rows;

static const struct row_fault *
put(int64_t id, int64_t class, const char *target, enum fault_state state,
    int64_t first_ms)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	fault->id = id;
	fault->class = class;
	fault->state = state;
	fault->first_ms = fault->since_ms = first_ms;
	fault->open_ms = state == FAULT_STATE_SUSPECTED ? 0 : first_ms + 1;
	fault->end_ms = state == FAULT_STATE_CLEARED ? first_ms + 2 : 0;
	strcpy(fault->node, "n1");
	strcpy(fault->target, target);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, fault), 0);
	return state_fault(rows, id);
}

static void
cause_on_same_node_and_not_much_later(void)
{
	const struct row_fault *crash;

	rows = state_new();
	crash = put(1, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 50000);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, crash));
	put(2, FAULT_GPU_XID, "n1", FAULT_STATE_SUSPECTED, 50000);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, crash));
	put(2, FAULT_GPU_XID, "n1", FAULT_STATE_OPEN, 80001);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, crash));
	put(2, FAULT_GPU_XID, "n1", FAULT_STATE_OPEN, 80000);
	CU_ASSERT_EQUAL(correlate_cause(rows, crash)->id, 2);
	/* The first matching row of the table wins. */
	put(3, FAULT_GPU_LOST, "n1", FAULT_STATE_ESCALATED, 10);
	CU_ASSERT_EQUAL(correlate_cause(rows, crash)->id, 3);
	put(3, FAULT_GPU_LOST, "n1", FAULT_STATE_CLEARED, 10);
	CU_ASSERT_EQUAL(correlate_cause(rows, crash)->id, 2);
	state_drop(rows);
}

static void
target_fault_has_cause_on_that_target(void)
{
	const struct row_fault *missing;

	rows = state_new();
	missing = put(1, FAULT_MODEL_MISSING, "n1/a", FAULT_STATE_OPEN, 500);
	put(2, FAULT_BACKEND_CRASH, "n1/b", FAULT_STATE_OPEN, 400);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, missing));
	put(3, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 400);
	CU_ASSERT_EQUAL(correlate_cause(rows, missing)->id, 3);
	state_drop(rows);
}

static void
a_crash_waits_until_its_cause_is_escalated(void)
{
	const struct row_fault *crash;

	rows = state_new();
	crash = put(1, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 500);
	CU_ASSERT_FALSE(correlate_waits(rows, crash));
	put(2, FAULT_NODE_MEM, "n1", FAULT_STATE_PLANNED, 400);
	CU_ASSERT_TRUE(correlate_waits(rows, crash));
	put(2, FAULT_NODE_MEM, "n1", FAULT_STATE_OPEN, 400);
	CU_ASSERT_TRUE(correlate_waits(rows, crash));
	put(2, FAULT_NODE_MEM, "n1", FAULT_STATE_HEALING, 400);
	CU_ASSERT_TRUE(correlate_waits(rows, crash));
	/* Once the cause is escalated, the crash is repaired on its own. */
	put(2, FAULT_NODE_MEM, "n1", FAULT_STATE_ESCALATED, 400);
	CU_ASSERT_FALSE(correlate_waits(rows, crash));
	state_drop(rows);
}

static void
faults_on_down_node_wait(void)
{
	const struct row_fault *crash, *down;

	rows = state_new();
	/* The order and the time between the faults do not matter. */
	crash = put(1, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 500);
	down = put(2, FAULT_NODE_DOWN, "n1", FAULT_STATE_ESCALATED, 900000);
	CU_ASSERT_PTR_EQUAL(correlate_cause(rows, crash), down);
	CU_ASSERT_TRUE(correlate_waits(rows, crash));
	CU_ASSERT_FALSE(correlate_waits(rows, down));
	put(2, FAULT_NODE_DOWN, "n1", FAULT_STATE_CLEARED, 900000);
	CU_ASSERT_FALSE(correlate_waits(rows, crash));
	state_drop(rows);
}

static void
earlier_of_queue_and_cache_faults_cause(void)
{
	const struct row_fault *queue, *cache;
	int64_t cache_ms;

	rows = state_new();
	queue = put(1, FAULT_CAP_SATURATED, "n1/a", FAULT_STATE_OPEN, 100000);
	for (cache_ms = 1000; cache_ms < 200000; cache_ms += 500) {
		cache = put(2, FAULT_CAP_KVPRESSURE, "n1/a", FAULT_STATE_OPEN,
		    cache_ms);
		CU_ASSERT_PTR_EQUAL(correlate_cause(rows, queue),
		    cache_ms <= 102000 ? cache : NULL);
		CU_ASSERT_PTR_EQUAL(correlate_cause(rows, cache),
		    cache_ms <= 102000 ? NULL : queue);
	}
	state_drop(rows);
}

static void
cause_found_late_counts_from_onset(void)
{
	const struct row_fault *crash;
	struct row_fault *stuck = malloc(sizeof(*stuck));

	CU_ASSERT_PTR_NOT_NULL_FATAL(stuck);
	rows = state_new();
	crash = put(1, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 5000);
	*stuck = *put(2, FAULT_BACKEND_STUCK, "n1/a", FAULT_STATE_OPEN, 125000);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, crash));
	stuck->since_ms = 4000;
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, stuck), 0);
	CU_ASSERT_PTR_EQUAL(correlate_cause(rows, crash),
	    state_fault(rows, 2));
	state_drop(rows);
}

static void
faults_on_isolated_node_get_no_plan(void)
{
	const struct row_fault *crash, *cut;

	rows = state_new();
	crash = put(1, FAULT_BACKEND_CRASH, "n1/a", FAULT_STATE_OPEN, 500);
	cut = put(2, FAULT_NODE_ISOLATED, "n1", FAULT_STATE_ESCALATED, 900000);
	CU_ASSERT_PTR_EQUAL(correlate_cause(rows, crash), cut);
	CU_ASSERT_TRUE(correlate_waits(rows, crash));
	CU_ASSERT_FALSE(correlate_waits(rows, cut));
	state_drop(rows);
}

static void
only_device_causes_need_same_device(void)
{
	struct row_fault root = { .class = FAULT_GPU_LOST, .node = "n1",
		.target = "n1", .device = "gpu0" };
	struct row_fault fault = root;

	fault.class = FAULT_GPU_XID;
	CU_ASSERT_TRUE(correlate_can_cause(&root, &fault));
	strcpy(fault.device, "gpu1");
	CU_ASSERT_FALSE(correlate_can_cause(&root, &fault));
	root.class = FAULT_BACKEND_CRASH;
	fault.class = FAULT_MODEL_MISSING;
	CU_ASSERT_TRUE(correlate_can_cause(&root, &fault));
	strcpy(fault.target, "n1/b");
	CU_ASSERT_FALSE(correlate_can_cause(&root, &fault));
}

/* Return whether a plan replaces an expired restart of n1/a. */
static bool
replaces(struct row_plan other)
{
	const struct row_plan expired = { .id = 2, .fault = 1, .end_ms = 1,
		.state = PLAN_STATE_EXPIRED, .class = FAULT_BACKEND_CRASH,
		.strategy = STRATEGY_BACKEND_RESTART, .target = "n1/a" };
	struct row_plan *stored = malloc(sizeof(*stored));
	bool found;

	CU_ASSERT_PTR_NOT_NULL_FATAL(stored);
	*stored = other;
	rows = state_new();
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_PLAN, stored), 0);
	found = correlate_replacement(rows, &expired) != NULL;
	state_drop(rows);
	return found;
}

static void
replacement_is_live_plan_for_same_problem(void)
{
	const struct row_plan same = { .id = 4, .fault = 3,
		.state = PLAN_STATE_PROPOSED, .class = FAULT_BACKEND_CRASH,
		.strategy = STRATEGY_BACKEND_RESTART, .target = "n1/a" };
	struct row_plan other = same;

	CU_ASSERT_TRUE(replaces(other));
	other.class = FAULT_GPU_XID;
	CU_ASSERT_TRUE(replaces(other));
	other.strategy = STRATEGY_QUARANTINE;
	CU_ASSERT_FALSE(replaces(other));
	other.class = same.class;
	CU_ASSERT_TRUE(replaces(other));
	other.end_ms = 5;
	CU_ASSERT_FALSE(replaces(other));
	other = same;
	strcpy(other.target, "n1/b");
	CU_ASSERT_FALSE(replaces(other));
	other = same;
	strcpy(other.device, "gpu0");
	CU_ASSERT_FALSE(replaces(other));
}

static const struct suite_test tests[] = {
	{ "the earlier of queue and cache faults is the cause",
	    earlier_of_queue_and_cache_faults_cause },
	{ "a cause found late counts from its onset",
	    cause_found_late_counts_from_onset },
	{ "faults on an isolated node get no plan",
	    faults_on_isolated_node_get_no_plan },
	{ "severity depends on the remaining replicas",
	    severity_depends_on_remaining_replicas },
	{ "ten minutes of waiting add fifty points",
	    ten_minutes_of_waiting_add_fifty_points },
	{ "each term of the priority has its weight",
	    each_term_of_the_priority_has_its_weight },
	{ "a waiting fault eventually ranks first",
	    waiting_fault_eventually_ranks_first },
	{ "nothing is its own cause", nothing_is_its_own_cause },
	{ "a cause is on the same node and not much later",
	    cause_on_same_node_and_not_much_later },
	{ "a target's fault has a cause on that target",
	    target_fault_has_cause_on_that_target },
	{ "a crash waits until its cause is escalated",
	    a_crash_waits_until_its_cause_is_escalated },
	{ "faults on a down node wait until it is up",
	    faults_on_down_node_wait },
	{ "only device causes need the same device",
	    only_device_causes_need_same_device },
	{ "a replacement is a live plan for the same problem",
	    replacement_is_live_plan_for_same_problem },
};

SUITE_MAIN("rules-priority", tests)
