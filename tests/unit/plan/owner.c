/* Test restart plans: the owners of servers, and retries. */
#include <errno.h>
#include <string.h>

#include "core/plan/planner.h"
#include "core/plan/precondition.h"
#include "detect/fault.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static struct planner_plan made;

static int
plan_restart(enum drover_owner_state state)
{
	struct cluster_state *shared = state_of_level(FEATURE_NEWEST);
	const struct row_fault fault = { .id = 4, .class = FAULT_BACKEND_CRASH,
		.confidence_ppm = 990000, .target = "n1/a", .node = "n1" };
	const struct planner_input asked = { .state = shared, .fault = &fault,
		.seed = "s", .store = "", .needed_slots = 1,
		.backend = { .repair = DROVER_REPAIR_UNIT,
		    .owner = "llm.service", .owner_state = state },
		.policy = { .name = "p", .stage = POLICY_AUTO, .auto_below = 20,
		    .veto_below = 40, .two_from = 60,
		    .allow = "backend.restart" } };
	int error = planner_make(&asked, &made);

	state_drop(shared);
	return error;
}

static void
plan_depends_on_owner(void)
{
	CU_ASSERT_EQUAL(plan_restart(DROVER_OWNER_STATE_START_LIMIT), 0);
	CU_ASSERT_EQUAL(made.mode, PLAN_MODE_AUTO);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason, "the unit llm.service"));
	CU_ASSERT_EQUAL(plan_restart(DROVER_OWNER_STATE_STOPPED), 0);
	CU_ASSERT_EQUAL(made.mode, PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(plan_restart(DROVER_OWNER_STATE_STARTING), -ENOENT);
	CU_ASSERT_EQUAL(plan_restart(DROVER_OWNER_STATE_LOOPING), -ENOENT);
}

static bool
may_run(enum precondition precondition, enum drover_owner_state state,
    bool stale)
{
	const struct precondition_evidence evidence = { .proven = true,
		.owner_state = state, .owner_is_stale = stale };
	char reason[192];

	return precondition_holds(precondition, "backend.restart", &evidence,
	    reason, sizeof(reason));
}

/* The leader may be too old to know about owners. */
static void
node_checks_owner_again(void)
{
	CU_ASSERT(may_run(PRECONDITION_HUNG, DROVER_OWNER_STATE_FAILED, 0));
	CU_ASSERT(!may_run(PRECONDITION_HUNG, DROVER_OWNER_STATE_RUNNING, 1));
	CU_ASSERT(!may_run(PRECONDITION_HUNG, DROVER_OWNER_STATE_STOPPED, 0));
	CU_ASSERT(may_run(PRECONDITION_DOWN, DROVER_OWNER_STATE_STOPPED, 0));
	CU_ASSERT(!may_run(PRECONDITION_DOWN, DROVER_OWNER_STATE_STARTING, 0));
	CU_ASSERT(may_run(PRECONDITION_NONE, DROVER_OWNER_STATE_LOOPING, 0));
}

static void
mild_stages_are_not_retried(void)
{
	struct cluster_state *shared = state_of_level(FEATURE_NEWEST);
	const struct row_fault fault = { .id = 4, .class = FAULT_MODEL_FAILING,
		.target = "n1/a", .node = "n1", .device = "m" };
	const struct planner_input asked = { .state = shared, .fault = &fault,
		.models = { "m" }, .model_count = 1, .tries = 4,
		.seed = "s", .store = "", .wanted = STRATEGY_BACKEND_RECOVER,
		.backend = { .kind = DROVER_BACKEND_KIND_OLLAMA,
		    .state = DROVER_BACKEND_STATE_UP,
		    .repair = DROVER_REPAIR_CONTAINER, .owner = "llm" },
		.policy = { .name = "p", .allow = "" } };

	CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_MODEL_UNLOAD);
	for (size_t i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(made.steps[i].tries, 1);
	CU_ASSERT_EQUAL(made.steps[4].operation, OPERATION_BACKEND_RESTART);
	CU_ASSERT_EQUAL(made.steps[4].tries, 4);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason, "the container llm"));
	state_drop(shared);
}

/* Return how many of 50 crashes are only watched at first. */
static int
count_watched(enum drover_repair repair, enum drover_owner_state state,
    bool is_dead)
{
	struct cluster_state *shared = state_of_level(FEATURE_NEWEST);
	struct row_fault fault = { .id = 1, .class = FAULT_BACKEND_CRASH,
		.confidence_ppm = 990000, .target = "n1/a", .node = "n1" };
	const struct planner_input asked = { .state = shared, .fault = &fault,
		.seed = "s", .store = "", .needed_slots = 1,
		.diagnosis.is_dead = is_dead,
		.backend = { .repair = repair,
		    .state = DROVER_BACKEND_STATE_DOWN, .owner_state = state },
		.policy = { .name = "p", .two_from = 60, .allow = "" } };
	json_t *kept = snapshot_write(&asked);
	struct snapshot *snapshot;
	int count = 0;

	/* droverctl why repeats the decision from a snapshot. */
	CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, kept), 0);
	CU_ASSERT_EQUAL(snapshot_case(snapshot)->diagnosis.is_dead, is_dead);
	snapshot_free(snapshot);
	json_decref(kept);
	for (fault.id = 1; fault.id <= 50; fault.id++) {
		CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
		count += made.arms[made.chosen].strategy->number ==
		    STRATEGY_WATCH;
	}
	state_drop(shared);
	return count;
}

static void
a_failed_owner_is_not_watched(void)
{
	static const struct {
		enum drover_repair	repair;
		enum drover_owner_state	state;
		bool			is_dead, is_watched;
	} cases[] = {
		{ DROVER_REPAIR_UNIT, DROVER_OWNER_STATE_FAILED, false, false },
		{ DROVER_REPAIR_UNIT, DROVER_OWNER_STATE_START_LIMIT, false,
		    false },
		{ DROVER_REPAIR_UNIT, DROVER_OWNER_STATE_STOPPED, true, false },
		{ DROVER_REPAIR_UNIT, DROVER_OWNER_STATE_UNKNOWN, true, true },
		{ DROVER_REPAIR_COMMAND, DROVER_OWNER_STATE_UNKNOWN, true,
		    false },
		{ DROVER_REPAIR_COMMAND, DROVER_OWNER_STATE_UNKNOWN, false,
		    true },
		{ DROVER_REPAIR_HOOK, DROVER_OWNER_STATE_UNKNOWN, true, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(count_watched(cases[i].repair, cases[i].state,
		    cases[i].is_dead) > 0, cases[i].is_watched);
}

/* Return whether the plan for a hung model unloads it. */
static bool
unloads(enum diagnosis_cause cause, enum drover_repair repair, bool is_auto)
{
	struct cluster_state *shared = state_of_level(FEATURE_NEWEST);
	const struct row_fault fault = { .id = 4, .class = FAULT_BACKEND_STUCK,
		.confidence_ppm = 990000, .target = "n1/a", .node = "n1" };
	const struct planner_input asked = { .state = shared, .fault = &fault,
		.models = { "m" }, .model_count = 1, .seed = "s", .store = "",
		.steady = true, .needed_slots = 1, .diagnosis.cause = cause,
		.backend = { .kind = DROVER_BACKEND_KIND_OLLAMA,
		    .state = DROVER_BACKEND_STATE_UP, .repair = repair },
		.policy = { .name = "p", .allow = "", .two_from = 101,
		    .stage = POLICY_AUTO, .auto_below = is_auto ? 100 : 0 } };
	bool has_unload = false, has_restart = false;

	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	for (size_t i = 0; i < made.step_count; i++) {
		has_unload |= made.steps[i].operation == OPERATION_MODEL_UNLOAD;
		has_restart |= made.steps[i].operation ==
		    OPERATION_BACKEND_RESTART;
	}
	CU_ASSERT(has_unload || has_restart);
	state_drop(shared);
	return has_unload;
}

static void
a_held_model_needs_a_restart(void)
{
	for (int is_auto = 0; is_auto < 2; is_auto++) {
		CU_ASSERT(unloads(DIAGNOSIS_UNKNOWN, DROVER_REPAIR_UNIT,
		    is_auto));
		CU_ASSERT(!unloads(DIAGNOSIS_REQUEST, DROVER_REPAIR_UNIT,
		    is_auto));
		CU_ASSERT(unloads(DIAGNOSIS_REQUEST, DROVER_REPAIR_NONE,
		    is_auto));
	}
}

static void
a_snapshot_distinguishes_a_blocker_from_overload(void)
{
	struct cluster_state *shared = state_of_level(FEATURE_NEWEST);
	const struct row_fault fault = { .id = 1, .target = "n1/a",
		.class = FAULT_REQUESTS_FAILING, .node = "n1" };
	struct planner_input asked = { .state = shared, .fault = &fault,
		.seed = "s", .store = "",
		.policy = { .name = "p", .allow = "" } };
	const struct planner_traffic cases[] = {
		{ .blocker = "r1", .is_generating = true },
		{ .blocker = "r1" }, { .overloaded = true }, { .blocker = "" },
	};
	const struct planner_traffic *read;
	struct snapshot *snapshot;
	json_t *kept;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		asked.traffic = cases[i];
		kept = snapshot_write(&asked);
		/* Every release stores either fact in this member. */
		CU_ASSERT_EQUAL(json_is_true(json_object_get(json_object_get(
		    kept, "traffic"), "overloaded")), i % 2 == 0);
		CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, kept), 0);
		read = &snapshot_case(snapshot)->traffic;
		CU_ASSERT_EQUAL(read->is_generating, cases[i].is_generating);
		CU_ASSERT_EQUAL(read->overloaded, cases[i].overloaded);
		snapshot_free(snapshot);
		json_decref(kept);
	}
	state_drop(shared);
}

static const struct suite_test tests[] = {
	{ "a snapshot distinguishes a blocker from overload",
	    a_snapshot_distinguishes_a_blocker_from_overload },
	{ "a failed owner is not watched", a_failed_owner_is_not_watched },
	{ "the plan depends on the owner", plan_depends_on_owner },
	{ "the node checks the owner again", node_checks_owner_again },
	{ "the mild stages of a recovery are not retried",
	    mild_stages_are_not_retried },
	{ "a model that a request holds needs a restart",
	    a_held_model_needs_a_restart },
};

SUITE_MAIN("plan-owner", tests)
