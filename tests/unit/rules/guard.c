/* Tests of what each guard blocks and allows. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "rules/apply.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define NOW_MS	INT64_C(100000000)

static struct cluster_state *rows;
static struct entry entry;
static struct row_plan plan;
static struct row_step steps[2];
static struct guard_case asked;

static void
put(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, table, copy), 0);
}

/* Set up a plan with one step on n1/a. */
static void
begin(enum operation_number operation, enum strategy_number strategy)
{
	state_drop(rows);
	rows = state_of_level(FEATURE_NEWEST);
	entry = (struct entry){ .kind = ENTRY_PLAN_START };
	plan = (struct row_plan){ .id = 50, .strategy = strategy,
		.class = FAULT_BACKEND_CRASH, .state = PLAN_STATE_APPROVED,
		.mode = PLAN_MODE_MANUAL, .target = "n1/a", .node = "n1" };
	steps[0] = (struct row_step){ .plan = 50, .operation = operation,
		.node = "n1", .target = "n1/a", .state = STEP_STATE_WAITING };
	steps[1] = steps[0];
	asked = (struct guard_case){ .state = rows, .entry = &entry,
		.plan = &plan, .steps = steps, .count = 1,
		.now_ms = NOW_MS };
}

static void
begin_restart(void)
{
	begin(OPERATION_BACKEND_RESTART, STRATEGY_BACKEND_RESTART);
}

static void
fact(unsigned int number, const char *subject, int64_t value)
{
	CU_ASSERT_EQUAL_FATAL(entry_add_fact(&entry, number, subject, value),
	    0);
}

static bool
lets(enum guard_number guard)
{
	return guard_ask_one(&asked, guard).guard == GUARD_NONE;
}

static void
denies(enum guard_number guard, int64_t have, int64_t need)
{
	struct guard_result answer = guard_ask_one(&asked, guard);

	CU_ASSERT_EQUAL(answer.guard, guard);
	CU_ASSERT_EQUAL(answer.have, have);
	CU_ASSERT_EQUAL(answer.need, need);
}

static struct row_plan
another_plan(int64_t number, const char *target)
{
	struct row_plan other = { .id = number, .node = "n2",
		.state = PLAN_STATE_RUNNING, .start_ms = NOW_MS - 1000,
		.class = FAULT_BACKEND_STUCK,
		.strategy = STRATEGY_BACKEND_RESTART };

	snprintf(other.target, sizeof(other.target), "%s", target);
	return other;
}

static void
slots(int64_t needed, int64_t after, int64_t target)
{
	begin_restart();
	fact(FACT_SLOTS_NEEDED, "m", needed);
	fact(FACT_READY_AFTER, "m", after);
	fact(FACT_TARGET_SLOTS, "m", target);
}

static void
g1_keeps_enough_ready_but_allows_repairs(void)
{
	slots(2, 1, 2);
	denies(GUARD_MIN_READY, 1, 2);
	slots(2, 2, 2);
	CU_ASSERT_TRUE(lets(GUARD_MIN_READY));
	slots(2, 0, 0);
	CU_ASSERT_TRUE(lets(GUARD_MIN_READY));
	begin_restart();
	fact(FACT_SLOTS_NEEDED, "m", 2);
	denies(GUARD_MIN_READY, 0, 2);
}

static void
g2_allows_one_plan_at_time(void)
{
	struct row_plan other = another_plan(40, "n2/a");
	struct row_step step = { .plan = 40, .operation =
	    OPERATION_BACKEND_RESTART, .node = "n2", .target = "n2/a" };
	struct row_lock lock = { .resource = "node/n1", .plan = 40 };

	begin_restart();
	CU_ASSERT_TRUE(lets(GUARD_BUDGET));
	put(ROW_TABLE_PLAN, &other);
	CU_ASSERT_TRUE(lets(GUARD_BUDGET));
	put(ROW_TABLE_STEP, &step);
	denies(GUARD_BUDGET, 1, 1);
	begin_restart();
	put(ROW_TABLE_PLAN, &plan);
	put(ROW_TABLE_STEP, &steps[0]);
	put(ROW_TABLE_LOCK, &lock);
	denies(GUARD_BUDGET, 40, 0);
}

/* Add twenty nodes, of which n1 to n3 are in zone a. */
static void
put_nodes(void)
{
	struct row_node node = { .state = NODE_UP, .state_ms = 1 };
	int i;

	for (i = 1; i <= 20; i++) {
		snprintf(node.name, sizeof(node.name), "n%d", i);
		snprintf(node.zone, sizeof(node.zone), "%s", i <= 3 ? "a" :
		    "b");
		put(ROW_TABLE_NODE, &node);
	}
}

static void
g2_allows_one_plan_per_zone(void)
{
	struct row_plan other = another_plan(40, "n2/a");
	struct row_step step = { .plan = 40, .operation =
	    OPERATION_BACKEND_RESTART, .node = "n2", .target = "n2/a" };

	begin_restart();
	put_nodes();
	put(ROW_TABLE_PLAN, &other);
	put(ROW_TABLE_STEP, &step);
	denies(GUARD_BUDGET, 1, 1);
	snprintf(plan.node, sizeof(plan.node), "n4");
	CU_ASSERT_TRUE(lets(GUARD_BUDGET));
}

static void
go_down(const char *name, int64_t at_ms, enum node_drain drain)
{
	struct row_node node = *state_node(rows, name);

	node.state = NODE_DOWN;
	node.state_ms = at_ms;
	node.drain = drain;
	put(ROW_TABLE_NODE, &node);
}

static void
g16_waits_when_many_nodes_vanish_at_once(void)
{
	begin_restart();
	put_nodes();
	go_down("n5", NOW_MS - 70000, DRAIN_NONE);
	go_down("n6", NOW_MS - 50000, DRAIN_NONE);
	go_down("n7", NOW_MS - 30000, DRAIN_NONE);
	go_down("n8", NOW_MS - 20000, DRAIN_NONE);
	go_down("n9", NOW_MS - 20000, DRAIN_DONE);
	CU_ASSERT_TRUE(lets(GUARD_VANISHED));
	go_down("n10", NOW_MS - 15000, DRAIN_NONE);
	denies(GUARD_VANISHED, 5, 4);
	/* A running plan is blocked too, but a non-disruptive one is not. */
	asked.running = true;
	denies(GUARD_VANISHED, 5, 4);
	asked.now_ms = NOW_MS - 15000 + GUARD_VANISHED_MS - 1;
	denies(GUARD_VANISHED, 5, 4);
	asked.now_ms++;
	CU_ASSERT_TRUE(lets(GUARD_VANISHED));
	asked.now_ms = NOW_MS;
	steps[0].operation = OPERATION_MODEL_LOAD;
	CU_ASSERT_TRUE(lets(GUARD_VANISHED));
}

static void
g3_waits_after_failure(void)
{
	struct row_pace pace = { .axis = "class", .value = "backend.crash",
		.width = 1, .ready_ms = NOW_MS + 5000 };

	begin_restart();
	CU_ASSERT_TRUE(lets(GUARD_PACE));
	put(ROW_TABLE_PACE, &pace);
	CU_ASSERT_FALSE(lets(GUARD_PACE));
	asked.running = true;
	CU_ASSERT_TRUE(lets(GUARD_PACE));
}

static void
g4_escalates_after_several_plans(void)
{
	struct row_plan other;
	int64_t i;

	begin_restart();
	for (i = 0; i < GUARD_ATTEMPTS_MAX; i++) {
		CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
		other = another_plan(10 + i, "n1/a");
		put(ROW_TABLE_PLAN, &other);
	}
	denies(GUARD_ATTEMPTS, GUARD_ATTEMPTS_MAX, GUARD_ATTEMPTS_MAX);
	asked.now_ms += GUARD_ATTEMPTS_MS;
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
	/* An operator's plans do not count as attempts. */
	begin_restart();
	for (i = 0; i < GUARD_ATTEMPTS_MAX; i++) {
		other = another_plan(10 + i, "n1/a");
		other.class = 0;
		put(ROW_TABLE_PLAN, &other);
	}
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
	/* Placement plans are neither counted nor blocked. */
	for (i = 0; i < GUARD_ATTEMPTS_MAX; i++) {
		other = another_plan(20 + i, "n1/a");
		other.class = FAULT_PLACEMENT_SHORT;
		put(ROW_TABLE_PLAN, &other);
	}
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
	for (i = 0; i < GUARD_ATTEMPTS_MAX; i++) {
		other = another_plan(30 + i, "n1/a");
		put(ROW_TABLE_PLAN, &other);
	}
	plan.class = FAULT_PLACEMENT_IDLE;
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
}

/* Older voters count every plan, and all members must reach one decision. */
static void
g4_ignores_unrelated_plans_from_level_15(void)
{
	struct row_plan other;
	int64_t i;

	begin_restart();
	for (i = 0; i < GUARD_ATTEMPTS_MAX; i++) {
		other = another_plan(10 + i, "n1/a");
		other.class = FAULT_MODEL_MISSING;
		other.strategy = STRATEGY_MODEL_LOAD;
		put(ROW_TABLE_PLAN, &other);
	}
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
	set_level(rows, FEATURE_ATTEMPTS - 1);
	denies(GUARD_ATTEMPTS, GUARD_ATTEMPTS_MAX, GUARD_ATTEMPTS_MAX);
}

static void
g5_and_g6_protect_voters_and_leader(void)
{
	begin(OPERATION_NODE_REBOOT, STRATEGY_NODE_REBOOT);
	denies(GUARD_QUORUM, 0, 1);
	denies(GUARD_LEADER, 1, 0);
	fact(FACT_VOTERS_AFTER, "n1", 1);
	fact(FACT_MAJORITY, "", 2);
	fact(FACT_LEADS, "n1", 1);
	denies(GUARD_QUORUM, 1, 2);
	denies(GUARD_LEADER, 1, 0);
	begin(OPERATION_NODE_REBOOT, STRATEGY_NODE_REBOOT);
	fact(FACT_VOTERS_AFTER, "n1", 2);
	fact(FACT_MAJORITY, "", 2);
	fact(FACT_LEADS, "n1", 0);
	CU_ASSERT_TRUE(lets(GUARD_QUORUM));
	CU_ASSERT_TRUE(lets(GUARD_LEADER));
	begin_restart();
	CU_ASSERT_TRUE(lets(GUARD_QUORUM));
	CU_ASSERT_TRUE(lets(GUARD_LEADER));
}

static void
g6_allows_plan_that_transfers_leadership_first(void)
{
	begin(OPERATION_NODE_REBOOT, STRATEGY_NODE_REBOOT);
	steps[1].operation = OPERATION_LEADER_TRANSFER;
	asked.count = 2;
	fact(FACT_LEADS, "n1", 1);
	CU_ASSERT_TRUE(lets(GUARD_LEADER));
	asked.running = true;
	denies(GUARD_LEADER, 1, 0);
}

static void
g7_allows_six_drains_per_hour(void)
{
	struct row_step drain = { .plan = 40, .operation = OPERATION_DRAIN,
		.begin_ms = NOW_MS - 1000, .node = "n2", .target = "n2" };

	begin(OPERATION_DRAIN, STRATEGY_DRAIN);
	for (drain.n = 0; drain.n < GUARD_DRAINS_MAX; drain.n++) {
		CU_ASSERT_TRUE(lets(GUARD_DRAINS));
		put(ROW_TABLE_STEP, &drain);
	}
	denies(GUARD_DRAINS, GUARD_DRAINS_MAX, GUARD_DRAINS_MAX);
	asked.now_ms += GUARD_DRAINS_MS;
	CU_ASSERT_TRUE(lets(GUARD_DRAINS));
}

static void
storm_of(int nodes, int64_t open_ms)
{
	struct row_fault fault = { .class = FAULT_BACKEND_CRASH,
		.state = FAULT_STATE_OPEN, .open_ms = open_ms };

	for (fault.id = 1; fault.id <= nodes; fault.id++) {
		snprintf(fault.node, sizeof(fault.node), "n%d",
		    (int)fault.id);
		snprintf(fault.target, sizeof(fault.target), "n%d/a",
		    (int)fault.id);
		put(ROW_TABLE_FAULT, &fault);
	}
}

static void
g9_needs_two_approvals_in_storm(void)
{
	begin_restart();
	storm_of(GUARD_STORM_NODES - 1, NOW_MS);
	CU_ASSERT_TRUE(lets(GUARD_STORM));
	storm_of(GUARD_STORM_NODES, NOW_MS);
	denies(GUARD_STORM, GUARD_STORM_NODES, GUARD_STORM_NODES);
	plan.mode = PLAN_MODE_TWO;
	CU_ASSERT_TRUE(lets(GUARD_STORM));
	begin(OPERATION_QUARANTINE, STRATEGY_QUARANTINE);
	storm_of(GUARD_STORM_NODES, NOW_MS);
	CU_ASSERT_TRUE(lets(GUARD_STORM));
	begin_restart();
	storm_of(GUARD_STORM_NODES, NOW_MS - GUARD_STORM_MS);
	CU_ASSERT_TRUE(lets(GUARD_STORM));
}

static void
g10_respects_operator_hold(void)
{
	static const char *const scopes[] = { "cluster", "n1", "n1/a" };
	struct row_hold hold = { .id = 7, .kind = HOLD_PAUSE,
		.until_ms = NOW_MS + 1 };
	size_t i;

	for (i = 0; i < 3; i++) {
		begin_restart();
		snprintf(hold.scope, sizeof(hold.scope), "%s", scopes[i]);
		put(ROW_TABLE_HOLD, &hold);
		denies(GUARD_HOLD, 7, 0);
		asked.now_ms = NOW_MS + 1;
		CU_ASSERT_TRUE(lets(GUARD_HOLD));
	}
	begin_restart();
	snprintf(hold.scope, sizeof(hold.scope), "n2");
	put(ROW_TABLE_HOLD, &hold);
	CU_ASSERT_TRUE(lets(GUARD_HOLD));
}

static void
g11_requires_fresh_evidence(void)
{
	begin_restart();
	denies(GUARD_FRESH, INT64_MAX, RULES_FACT_AGE_MS);
	fact(FACT_EVIDENCE_AGE, "", RULES_FACT_AGE_MS + 1);
	denies(GUARD_FRESH, RULES_FACT_AGE_MS + 1, RULES_FACT_AGE_MS);
	begin_restart();
	fact(FACT_EVIDENCE_AGE, "", RULES_FACT_AGE_MS);
	CU_ASSERT_TRUE(lets(GUARD_FRESH));
}

static void
g12_needs_two_approvals_for_two_nodes(void)
{
	begin_restart();
	asked.count = 2;
	CU_ASSERT_TRUE(lets(GUARD_EXTENT));
	snprintf(steps[1].node, sizeof(steps[1].node), "n2");
	denies(GUARD_EXTENT, 2, 1);
	plan.mode = PLAN_MODE_TWO;
	CU_ASSERT_TRUE(lets(GUARD_EXTENT));
}

static void
g13_allows_one_change_at_time(void)
{
	struct row_plan other = another_plan(40, "n2/a");
	struct state_meta meta;

	begin(OPERATION_CONF_ROLLBACK, STRATEGY_CONF_ROLLBACK);
	CU_ASSERT_TRUE(lets(GUARD_ONE_CHANGE));
	put(ROW_TABLE_PLAN, &other);
	denies(GUARD_ONE_CHANGE, 40, 0);
	/* A model pull can take hours, so it does not block. */
	other.strategy = STRATEGY_MODEL_PULL;
	put(ROW_TABLE_PLAN, &other);
	CU_ASSERT_TRUE(lets(GUARD_ONE_CHANGE));
	/* Below the feature level it does block, as it did in old logs. */
	meta = *state_meta(rows);
	meta.feature_level = FEATURE_PLACEMENT - 1;
	state_set_meta(rows, &meta);
	denies(GUARD_ONE_CHANGE, 40, 0);
}

static void
number_14_is_not_a_guard(void)
{
	CU_ASSERT_PTR_NULL(guard_find(14));
	CU_ASSERT_STRING_EQUAL(guard_find(15)->id, "G15");
}

static void
g15_requires_that_actions_can_be_recorded(void)
{
	begin_restart();
	CU_ASSERT_TRUE(lets(GUARD_DISK));
	fact(FACT_STATE_ROOM, "", GUARD_DISK_MIB - 1);
	denies(GUARD_DISK, GUARD_DISK_MIB - 1, GUARD_DISK_MIB);
	/* A plan that frees disk space is exempt. */
	steps[0].operation = OPERATION_DISK_CLEAN;
	CU_ASSERT_TRUE(lets(GUARD_DISK));
	begin_restart();
	fact(FACT_STATE_ROOM, "", GUARD_DISK_MIB);
	CU_ASSERT_TRUE(lets(GUARD_DISK));
}

static struct row_plan
put_drill(const char *target)
{
	struct row_plan drill = another_plan(1, target);

	drill.class = 0;
	drill.strategy = STRATEGY_DRILL_OBSERVE;
	drill.proposed_ms = drill.start_ms = NOW_MS - 9000;
	put(ROW_TABLE_PLAN, &drill);
	return drill;
}

static void
g4_ignores_repairs_during_drill(void)
{
	struct row_plan repair;
	int64_t id;

	begin_restart();
	plan.mode = PLAN_MODE_AUTO;
	for (id = 2; id < 12; id++) {
		repair = another_plan(id, "n1/a");
		repair.class = FAULT_BACKEND_CRASH;
		repair.state = PLAN_STATE_FAILED;
		repair.proposed_ms = repair.end_ms = repair.start_ms;
		put(ROW_TABLE_PLAN, &repair);
	}
	(void)put_drill("n1/b");
	CU_ASSERT_FALSE(lets(GUARD_ATTEMPTS));
	(void)put_drill("n1/a");
	CU_ASSERT_TRUE(lets(GUARD_ATTEMPTS));
}

static void
drill_runs_until_it_ends_or_is_abandoned(void)
{
	struct row_plan drill = another_plan(2, "n2/a");

	begin_restart();
	put(ROW_TABLE_PLAN, &drill);
	CU_ASSERT_FALSE(drill_is_running(rows, NOW_MS));
	drill = put_drill("n2/a");
	CU_ASSERT_TRUE(drill_is_running(rows, NOW_MS));
	CU_ASSERT_FALSE(drill_is_running(rows, NOW_MS + PLAN_DECIDE_MS));
	drill.state = PLAN_STATE_SUCCEEDED;
	put(ROW_TABLE_PLAN, &drill);
	CU_ASSERT_FALSE(drill_is_running(rows, NOW_MS));
}

static const struct suite_test tests[] = {
	{ "G4 ignores unrelated plans from level 15",
	    g4_ignores_unrelated_plans_from_level_15 },
	{ "G1 keeps enough ready but allows repairs",
	    g1_keeps_enough_ready_but_allows_repairs },
	{ "G2 allows one plan at a time", g2_allows_one_plan_at_time },
	{ "G2 allows one plan per zone", g2_allows_one_plan_per_zone },
	{ "G3 waits after a failure", g3_waits_after_failure },
	{ "G4 escalates after several plans",
	    g4_escalates_after_several_plans },
	{ "G4 ignores repairs during a drill",
	    g4_ignores_repairs_during_drill },
	{ "a drill runs until it ends or is abandoned",
	    drill_runs_until_it_ends_or_is_abandoned },
	{ "G5 and G6 protect the voters and the leader",
	    g5_and_g6_protect_voters_and_leader },
	{ "G6 allows a plan that transfers leadership first",
	    g6_allows_plan_that_transfers_leadership_first },
	{ "G7 allows six drains per hour", g7_allows_six_drains_per_hour },
	{ "G9 needs two approvals for irreversible steps in a storm",
	    g9_needs_two_approvals_in_storm },
	{ "G10 respects an operator's hold", g10_respects_operator_hold },
	{ "G11 requires fresh evidence", g11_requires_fresh_evidence },
	{ "G12 needs two approvals for two nodes",
	    g12_needs_two_approvals_for_two_nodes },
	{ "G13 allows one change at a time", g13_allows_one_change_at_time },
	{ "number 14 is not a guard", number_14_is_not_a_guard },
	{ "G15 requires that actions can be recorded",
	    g15_requires_that_actions_can_be_recorded },
	{ "G16 waits when many nodes vanish at once",
	    g16_waits_when_many_nodes_vanish_at_once },
};

SUITE_MAIN("rules-guard", tests)
