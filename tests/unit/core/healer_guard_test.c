/*
 * Test which replicas count when a plan would take capacity from a model.  The
 * cluster has three nodes, and n1 is the leader.
 */
#include <stdio.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/suite.h"

/* Approve the plan for a hot GPU of n2, and return whether n2 is drained. */
static bool
drain_hot_node(void)
{
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->strategy, STRATEGY_DRAIN);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(20000);
	if (state_node(door.state, "n2")->drain != DRAIN_NONE)
		return true;
	CU_ASSERT_EQUAL(plan_at(0)->blocked_by, GUARD_MIN_READY);
	return false;
}

static void
a_drain_plan_waits_for_a_second_replica(void)
{
	struct drover_plan_row row = { .id = 0 };

	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_FALSE(drain_hot_node());
	plan_preview_fill_row(&row, &healer, door.state, plan_at(0));
	CU_ASSERT_STRING_EQUAL(row.impact, "unavailable: big");
	CU_ASSERT_EQUAL(row.slots_before, 4);
	CU_ASSERT_EQUAL(row.slots_while, 0);
	CU_ASSERT_EQUAL(row.slots_needed, 1);
	add_replica("n3", "big:latest", DROVER_MODEL_STATE_LOADED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
a_drain_plan_keeps_the_last_stored_replica(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_STORED);
	CU_ASSERT_FALSE(drain_hot_node());
	add_replica("n3", "big", DROVER_MODEL_STATE_STORED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
a_quarantined_replica_is_no_substitute(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_STORED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n3/a",
	    .quarantined = 1 });
	CU_ASSERT_FALSE(drain_hot_node());
	end();
}

static void
put_failing_replica(int64_t id, const char *target)
{
	struct row_fault fault = { .id = id, .class = FAULT_MODEL_FAILING,
		.state = FAULT_STATE_OPEN, .device = "big", .open_ms = 1 };

	snprintf(fault.target, sizeof(fault.target), "%s", target);
	put(ROW_TABLE_FAULT, &fault);
	healer_forget_rows(&healer);
}

static bool
takes_last_replica(const struct row_plan *plan)
{
	struct impact impact;
	bool takes;

	CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state, plan), 0);
	CU_ASSERT_EQUAL(impact.count, 1);
	takes = impact.count > 0 && impact.models[0].unavailable;
	impact_free(&impact);
	return takes;
}

static size_t
count_losses(const struct row_plan *plan)
{
	struct impact impact;
	size_t count;

	CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state, plan), 0);
	count = impact.count;
	impact_free(&impact);
	return count;
}

static void
a_failing_replica_is_no_substitute(void)
{
	const struct row_plan drain = { .strategy = STRATEGY_DRAIN,
		.node = "n2", .target = "n2" };
	const struct row_plan restart = { .strategy = STRATEGY_BACKEND_RESTART,
		.node = "n2", .target = "n2/a" };

	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	run(5000);
	CU_ASSERT_FALSE(takes_last_replica(&drain));
	put_failing_replica(900, "n3/a");
	CU_ASSERT_TRUE(takes_last_replica(&drain));
	CU_ASSERT_TRUE(takes_last_replica(&restart));
	/* A model that fails everywhere must not prevent a repair. */
	put_failing_replica(901, "n2/a");
	CU_ASSERT_EQUAL(count_losses(&drain), 0);
	CU_ASSERT_EQUAL(count_losses(&restart), 0);
	end();
}

static void
a_replica_that_waits_to_be_drained_is_no_substitute(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n3",
	    .state = NODE_UP, .drain = DRAIN_WAITING });
	CU_ASSERT_FALSE(drain_hot_node());
	end();
}

static void
a_backend_that_serves_nothing_does_not_block_a_drain(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n2/a",
	    .quarantined = 1 });
	CU_ASSERT_TRUE(drain_hot_node());
	end();
}

/* Approve a restart of n2/a, and return whether guard G1 lets it start. */
static bool
restart_slow_backend(void)
{
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->strategy, STRATEGY_BACKEND_RESTART);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(5000);
	if (plan_at(0)->start_ms == 0)
		CU_ASSERT_EQUAL(plan_at(0)->blocked_by, GUARD_MIN_READY);
	return plan_at(0)->start_ms != 0;
}

static void
an_approved_restart_waits_only_for_replicas_that_exist(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_TRUE(restart_slow_backend());
	end();
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n3/a",
	    .quarantined = 1 });
	CU_ASSERT_FALSE(restart_slow_backend());
	end();
}

/* An entry has space for the facts of about twenty models. */
static void
a_last_replica_is_found_among_many_models(void)
{
	char name[96];
	int i;

	begin(FEATURE_NEWEST);
	for (i = 0; i < 40; i++) {
		snprintf(name, sizeof(name), "m%080d", i);
		add_replica("n2", name, DROVER_MODEL_STATE_LOADED);
		if (i < 39)
			add_replica("n3", name, DROVER_MODEL_STATE_LOADED);
	}
	CU_ASSERT_FALSE(drain_hot_node());
	add_replica("n3", name, DROVER_MODEL_STATE_LOADED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
expect_no_remaining_replica(enum fault_class class)
{
	const struct row_plan plan = { .strategy = STRATEGY_MODEL_REMOVE,
		.node = "n2", .target = "n2/a", .device = "big" };

	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big:latest", DROVER_MODEL_STATE_STORED);
	run(5000);
	CU_ASSERT_EQUAL(stored_measure(&healer, door.state, &plan).remaining,
	    1);
	find(class, "n3/a", "big:latest");
	run(5000);
	CU_ASSERT_EQUAL(stored_measure(&healer, door.state, &plan).remaining,
	    0);
	end();
}

static void
a_broken_replica_does_not_allow_a_removal(void)
{
	expect_no_remaining_replica(FAULT_MODEL_DAMAGED);
	expect_no_remaining_replica(FAULT_MODEL_FAILING);
}

static void
shared_weights_are_not_freed(void)
{
	const struct row_plan plan = { .strategy = STRATEGY_MODEL_REMOVE,
		.node = "n2", .target = "n2/a", .device = "big" };
	struct drover_model_row *row;
	char text[256];

	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_STORED);
	for (int i = 0; i < 2; i++) {
		add_replica(i == 0 ? "n3" : "n2", "derived",
		    DROVER_MODEL_STATE_STORED);
		healer_forget_rows(&healer);
		TABLE_IMAGE_EACH(row, &models)
			strcpy(row->weights, "abcdef0");
		run(1000);
		(void)hooks_model_remove.describe(&healer, door.state, &plan,
		    text, sizeof(text));
		CU_ASSERT_PTR_NOT_NULL(strstr(text, i == 0 ? "frees at most" :
		    "frees almost nothing"));
	}
	end();
}

static void
count_refusal(void *count, const char *node,
    const struct effector_message *message)
{
	(void)node;
	*(int *)count += message->type == EFFECTOR_REFUSED;
}

static bool
is_claim_refused(int reply)
{
	static struct healer leader;
	int count = 0;

	leader.calls = (struct healer_calls){ .send = count_refusal,
		.context = &count };
	leader.asking.type = EFFECTOR_BEGIN;
	healer_send_result(&leader, &(struct rules_result){ .reply = reply });
	return count > 0;
}

/* The effector would reject the next dispatch, and the plan would fail. */
static void
an_outdated_claim_keeps_its_token(void)
{
	CU_ASSERT_FALSE(is_claim_refused(REPLY_STALE_FACTS));
	CU_ASSERT_TRUE(is_claim_refused(REPLY_GUARDED));
	CU_ASSERT_TRUE(is_claim_refused(REPLY_PLAN_STATE));
}

static const struct suite_test tests[] = {
	{ "an outdated claim keeps its token",
	    an_outdated_claim_keeps_its_token },
	{ "a broken replica does not allow a removal",
	    a_broken_replica_does_not_allow_a_removal },
	{ "shared weights are not freed", shared_weights_are_not_freed },
	{ "a drain plan waits for a second replica",
	    a_drain_plan_waits_for_a_second_replica },
	{ "a drain plan keeps the last stored replica",
	    a_drain_plan_keeps_the_last_stored_replica },
	{ "a failing replica is no substitute",
	    a_failing_replica_is_no_substitute },
	{ "a quarantined replica is no substitute",
	    a_quarantined_replica_is_no_substitute },
	{ "a replica that waits to be drained is no substitute",
	    a_replica_that_waits_to_be_drained_is_no_substitute },
	{ "a backend that serves nothing does not block a drain",
	    a_backend_that_serves_nothing_does_not_block_a_drain },
	{ "a last replica is found among many models",
	    a_last_replica_is_found_among_many_models },
	{ "an approved restart waits only for replicas that exist",
	    an_approved_restart_waits_only_for_replicas_that_exist },
};

SUITE_MAIN("core-healer_guard", tests)
