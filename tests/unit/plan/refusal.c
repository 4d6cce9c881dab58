/* Tests that an effector's refusal is reported with the fault. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "core/plan/planner.h"
#include "core/plan/planner_parts.h"
#include "detect/fault.h"
#include "rules/fault.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static void
put(struct cluster_state *state, enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(state, table, copy), 0);
}

static void
refusal_given_as_reason_for_not_healing(void)
{
	static struct planner_plan made, again;
	struct row_fault fault = { .id = 4, .class = FAULT_BACKEND_CRASH,
		.state = FAULT_STATE_OPEN, .since_ms = 1000, .target = "n1/a" };
	struct row_plan plan = { .id = 10, .fault = 4,
		.class = FAULT_BACKEND_CRASH, .target = "n1/a",
		.strategy = STRATEGY_BACKEND_RESTART,
		.state = PLAN_STATE_FAILED, .proposed_ms = 2000 };
	struct row_step step = { .plan = 10, .state = STEP_STATE_FAILED,
		.code = STEP_CODE_REFUSED, .result = "python3 has its port" };
	struct cluster_state *state = state_of_level(FEATURE_NEWEST);
	struct planner_input asked = { .state = state, .fault = &fault,
		.now_ms = 5000, .seed = "s", .store = "",
		.policy = { .name = "p", .allow = "none" } };
	struct snapshot *snapshot;
	json_t *value;

	put(state, ROW_TABLE_PLAN, &plan);
	put(state, ROW_TABLE_STEP, &step);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_EQUAL(strncmp(made.reason, "python3 has its port; ", 22),
	    0);
	/* The refusal is also kept in a snapshot. */
	value = snapshot_write(&asked);
	CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, value), 0);
	CU_ASSERT_EQUAL(planner_make(snapshot_case(snapshot), &again),
	    -ENOENT);
	CU_ASSERT_STRING_EQUAL(made.reason, again.reason);
	snapshot_free(snapshot);
	json_decref(value);
	/* It is omitted once the fault has recurred. */
	fault.since_ms = 3000;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_PTR_NULL(strstr(made.reason, "python3"));
	state_drop(state);
}

/* The message must not name a different kind of server. */
static void
refusal_names_right_kind_of_server(void)
{
	const struct row_fault fault = { .target = "n1/a", .device = "m" };
	const struct planner_input asked = { .fault = &fault,
		.backend.kind = DROVER_BACKEND_KIND_VLLM };

	CU_ASSERT_STRING_EQUAL(planner_lacks(&asked, STRATEGY_MODEL_LOAD),
	    "the backend's models are fixed at startup");
	CU_ASSERT_STRING_EQUAL(planner_lacks(&asked, STRATEGY_MODEL_UNLOAD),
	    "the backend cannot unload models");
}

static const struct suite_test tests[] = {
	{ "a refusal names the right kind of server",
	    refusal_names_right_kind_of_server },
	{ "a refusal is given as the reason for not healing",
	    refusal_given_as_reason_for_not_healing },
};

SUITE_MAIN("plan-refusal", tests)
