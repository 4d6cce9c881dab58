/* Tests of the settings that affect planning and verification. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "core/heal/verify.h"
#include "core/plan/planner.h"
#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/strategy.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static struct cluster_state *state;
static struct row_fault fault;
static struct planner_plan made;

static struct planner_input
begin(enum fault_class class)
{
	state_drop(state);
	state = state_of_level(FEATURE_NEWEST);
	fault = (struct row_fault){ .id = 4, .class = class,
		.state = FAULT_STATE_OPEN, .severity = 3,
		.confidence_ppm = 990000, .target = "n1/a", .node = "n1" };
	return (struct planner_input){ .state = state, .fault = &fault,
		.now_ms = 5000, .seed = "s", .store = "", .needed_slots = 1,
		.policy = { .name = "p", .stage = POLICY_AUTO,
		.auto_below = 20, .veto_below = 40, .two_from = 60,
		.allow = "backend.restart" } };
}

static void
setting_that_disables_remedy_named(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	struct snapshot *snapshot;
	json_t *value;

	CU_ASSERT_EQUAL_FATAL(strategy_for(FAULT_BACKEND_CRASH, 1)->number,
	    STRATEGY_BACKEND_RESTART);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked.bars[1] = "service_restart is false";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason,
	    "backend.restart: service_restart is false"));
	/* The setting is reported in preference to any other obstacle. */
	asked.backend.repair = DROVER_REPAIR_NONE;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason,
	    "backend.restart: service_restart is false"));
	/* The snapshot records the setting too. */
	value = snapshot_write(&asked);
	CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, value), 0);
	CU_ASSERT_STRING_EQUAL(snapshot_case(snapshot)->bars[1],
	    asked.bars[1]);
	CU_ASSERT_PTR_NULL(snapshot_case(snapshot)->bars[0]);
	snapshot_free(snapshot);
	json_decref(value);
	/* An operator can still request the strategy. */
	asked.wanted = STRATEGY_BACKEND_RESTART;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
}

static void
only_repeatable_steps_retried(void)
{
	struct planner_input asked = begin(FAULT_GPU_LOST);
	size_t i;

	asked.wanted = STRATEGY_NODE_REBOOT;
	asked.tries = 5;
	CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
	CU_ASSERT_TRUE(made.step_count > 1);
	for (i = 0; i < made.step_count; i++)
		CU_ASSERT_EQUAL(made.steps[i].tries, made.steps[i].operation ==
		    OPERATION_NODE_REBOOT ? 1 : 5);
	asked.tries = 0;
	CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.steps[0].tries, 2);
}

static int64_t
tried_in_snapshot(const struct planner_input *asked)
{
	json_t *value = snapshot_write(asked);
	struct snapshot *snapshot;
	int64_t tried;

	CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, value), 0);
	CU_ASSERT_EQUAL(snapshot_case(snapshot)->steady, asked->steady);
	CU_ASSERT_EQUAL(planner_make(snapshot_case(snapshot), &made), 0);
	tried = made.arms[1].arm.tried;
	CU_ASSERT_EQUAL(planner_make(asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[1].arm.tried, tried);
	snapshot_free(snapshot);
	json_decref(value);
	return tried;
}

static void
learning_settings_select_statistics_used(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	struct row_arm *now = malloc(sizeof(*now)), then = strategy_stats_new(
	    FAULT_BACKEND_CRASH, strategy_find(STRATEGY_BACKEND_RESTART));

	if (now == NULL)
		abort();
	then.tried = 3;
	*now = then;
	now->tried = 9;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_ARM, now), 0);
	CU_ASSERT_EQUAL(tried_in_snapshot(&asked), 9);
	asked.fixed = true;
	asked.arms = &then;
	asked.arm_count = 1;
	CU_ASSERT_EQUAL(tried_in_snapshot(&asked), 3);
	asked.arm_count = 0;
	asked.steady = true;
	CU_ASSERT_EQUAL(tried_in_snapshot(&asked), 0);
	CU_ASSERT_DOUBLE_EQUAL(made.arms[1].success, 0.7, 1e-9);
}

static void
plan_verified_for_configured_time(void)
{
	const struct row_plan plan = { .id = 6, .acted_ms = 1000,
		.strategy = STRATEGY_BACKEND_RESTART };
	struct verify_facts facts = { .gap_ms = 5000, .watch_ms = 20000,
		.answers = true, .canaries = true };
	struct verify verify = { 0 };
	char why[257];

	(void)begin(FAULT_BACKEND_CRASH);
	do
		facts.cluster_ms = facts.now_ms += 1000;
	while (verify_judge_plan(&verify, state, &plan, &facts, why) !=
	    PLAN_VERDICT_HELPED && facts.now_ms < 60000);
	CU_ASSERT_EQUAL(facts.cluster_ms, 21000);
}

/* The model must be loaded, or nothing shows that it is back on the GPU. */
static void
restart_loads_model_that_left_gpu_last(void)
{
	struct planner_input asked = begin(FAULT_MODEL_OFFGPU);

	strcpy(fault.device, "llama3:70b");
	asked.backend.kind = DROVER_BACKEND_KIND_OLLAMA;
	asked.backend.repair = DROVER_REPAIR_CONTAINER;
	CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
	CU_ASSERT_STRING_EQUAL(made.steps[made.step_count - 3].argument,
	    "llama3:70b");
	asked.models[asked.model_count++] = "llama3:70b";
	asked.models[asked.model_count++] = "embed:latest";
	CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
	CU_ASSERT_STRING_EQUAL(made.steps[made.step_count - 3].argument,
	    "embed:latest llama3:70b");
}

static const struct suite_test tests[] = {
	{ "a restart loads the model that left the GPU last",
	    restart_loads_model_that_left_gpu_last },
	{ "a plan is verified for the configured time",
	    plan_verified_for_configured_time },
	{ "learning settings select the statistics used",
	    learning_settings_select_statistics_used },
	{ "a setting that disables a remedy is named",
	    setting_that_disables_remedy_named },
	{ "only repeatable steps are retried", only_repeatable_steps_retried },
};

SUITE_MAIN("plan-settings", tests)
