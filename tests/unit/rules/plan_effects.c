/*
 * Tests of what plans do to the rest of the shared state: limits, drains,
 * settings, locks and other plans.  Step results are hashed, so their exact
 * wording is checked too.
 */
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "rules/typed.h"
#include "tests/unit/expect.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"

#define DRAIN_STEPS						\
	"0 4 drain n1 n1 - 7000 1 0 0;"				\
	"1 7 undrain n1 n1 - 1000 1 0 1"

static struct entry entry;

static void
begin(int64_t level)
{
	struct state_meta meta;

	state_drop(rows);
	rows = state_of_level(level);
	/* Leave the lower IDs for rows that are stored directly. */
	meta = *state_meta(rows);
	meta.applied_index = 5000;
	state_set_meta(rows, &meta);
	now_ms = 1000000;
	put_row(ROW_TABLE_NODE, &(struct row_node){ .name = "n1",
	    .state = NODE_UP });
}

/* Open a fault of the backend, and start an entry that proposes a plan. */
static void
new_proposal(const char *target, const char *steps)
{
	struct row_fault fault = { .class = FAULT_BACKEND_CRASH, .node = "n1",
		.id = (int64_t)state_count(rows, ROW_TABLE_FAULT) + 1,
		.state = FAULT_STATE_OPEN, .revision = 1, .first_ms = now_ms,
		.since_ms = now_ms, .open_ms = now_ms };

	str_clip(fault.target, sizeof(fault.target), target);
	put_row(ROW_TABLE_FAULT, &fault);
	new_system_entry(&entry, ENTRY_PLAN_PROPOSE);
	entry_add_number(&entry, ARGUMENT_FAULT, fault.id);
	entry_add_number(&entry, ARGUMENT_REVISION, 1);
	entry_add_number(&entry, ARGUMENT_STRATEGY, STRATEGY_BACKEND_RESTART);
	entry_add_text(&entry, ARGUMENT_STEPS, steps);
	entry_add_number(&entry, ARGUMENT_MODE, PLAN_MODE_AUTO);
	entry_add_number(&entry, ARGUMENT_RISK, 16);
	entry_add_text(&entry, ARGUMENT_REASON, "repair");
}

static int64_t
propose(const char *target, const char *steps)
{
	new_proposal(target, steps);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	return state_meta(rows)->applied_index;
}

/* Try to start a plan, and return the guard that blocks it. */
static int64_t
start(int64_t id, bool dead)
{
	new_system_entry(&entry, ENTRY_PLAN_START);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_fact(&entry, FACT_EVIDENCE_AGE, "", 0);
	entry_add_fact(&entry, FACT_SERVER_DEAD, "", dead);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	return state_plan(rows, id)->blocked_by;
}

static void
new_step_entry(enum entry_kind kind, int64_t id, int64_t n)
{
	const struct row_step *step = state_step(rows, id, n);

	new_system_entry(&entry, kind);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_STEP, n);
	if (kind == ENTRY_STEP_DISPATCH)
		return;
	entry_add_number(&entry, ARGUMENT_ATTEMPT, step->attempt);
	entry_add_number(&entry, ARGUMENT_TOKEN, step->token);
}

static const struct row_step *
dispatch(int64_t id, int64_t n)
{
	new_step_entry(ENTRY_STEP_DISPATCH, id, n);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	return state_step(rows, id, n);
}

static void
end_step(int64_t id, int64_t n, enum step_code code)
{
	new_step_entry(ENTRY_STEP_RESULT, id, n);
	entry_add_number(&entry, ARGUMENT_CODE, code);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
run_step(int64_t id, int64_t n, enum step_code code)
{
	dispatch(id, n);
	new_step_entry(ENTRY_STEP_BEGIN, id, n);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	now_ms += 10;
	end_step(id, n, code);
}

static void
roll_back(int64_t id)
{
	new_entry(&entry, ENTRY_PLAN_ROLLBACK);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_REASON, "mistake");
	CU_ASSERT_TRUE(reply_is_done(apply(&entry)));
	CU_ASSERT_EQUAL(state_plan(rows, id)->state, PLAN_STATE_ROLLING_BACK);
}

/* A limit of 0 means that the backend has no restriction. */
static const struct {
	const char	*step;
	int64_t		 limit_before, limit_after, code;
	size_t		 settings;
	const char	*result, *legacy_result;
} state_steps_cases[] = {
	{ "watch n1 n1/a -", 0, 0, STEP_CODE_DONE, 1,
	    "monitoring the fault", "it is watched" },
	{ "limit.lower n1 n1/a -", 0, 700000, STEP_CODE_DONE, 1,
	    "the limit is now 70 % of normal",
	    "limit is 70 % of the usual one" },
	{ "limit.lower n1 n1/a -", 700000, 490000, STEP_CODE_DONE, 1,
	    "the limit is now 49 % of normal",
	    "limit is 49 % of the usual one" },
	{ "limit.restore n1 n1/a -", 490000, 0, STEP_CODE_DONE, 1,
	    "the normal limit was restored", "limit is the usual one" },
	{ "limit.restore n1 n1/a -", 0, 0, STEP_CODE_DONE, 1,
	    "the normal limit was restored", "limit is the usual one" },
	{ "release n1 n1/a -", 700000, 700000, STEP_CODE_DONE, 1,
	    "the backend accepts requests again", "it takes requests again" },
	{ "conf.rollback n1 n1/a cluster.voters", 0, 0, STEP_CODE_DONE, 0,
	    "cluster.voters was reset from 5", "cluster.voters is 5 no more" },
	{ "conf.rollback n1 n1/a cluster.other", 0, 0, STEP_CODE_REFUSED, 1,
	    "there is no such setting", "there is no such setting" },
	{ "drain n1 n9 -", 0, 0, STEP_CODE_REFUSED, 1,
	    "there is no such node", "there is no such node" },
	{ "undrain n1 n1 -", 0, 0, STEP_CODE_DONE, 1,
	    "the node was not drained by this plan",
	    "it is not drained by this plan" },
	{ "undrain n1 n9 -", 0, 0, STEP_CODE_DONE, 1,
	    "the node was not drained by this plan",
	    "it is not drained by this plan" },
};

static void
check_state_step(size_t i, int64_t level)
{
	const struct row_step *step;
	const struct row_curb *curb;
	char text[128];
	int64_t id;

	begin(level);
	put_row(ROW_TABLE_SETTING, &(struct row_setting){
	    .name = "cluster.voters", .value = "5" });
	if (state_steps_cases[i].limit_before != 0)
		put_row(ROW_TABLE_CURB, &(struct row_curb){ .target = "n1/a",
		    .limit_ppm = state_steps_cases[i].limit_before });
	snprintf(text, sizeof(text), "0 5 %s 1000 1 0 0",
	    state_steps_cases[i].step);
	id = propose("n1/a", text);
	EXPECT(i, start(id, false), GUARD_NONE);
	step = dispatch(id, 0);
	EXPECT(i, step->code, state_steps_cases[i].code);
	EXPECT(i, step->state, state_steps_cases[i].code == STEP_CODE_DONE ?
	    STEP_STATE_DONE : STEP_STATE_FAILED);
	EXPECT(i, step->deadline_ms, 0);
	EXPECT(i, step->end_ms, now_ms);
	EXPECT_TEXT(i, step->result, level == FEATURE_NEWEST ?
	    state_steps_cases[i].result : state_steps_cases[i].legacy_result);
	curb = state_curb(rows, "n1/a");
	EXPECT(i, curb == NULL ? 0 : curb->limit_ppm,
	    state_steps_cases[i].limit_after);
	EXPECT(i, curb == NULL ? now_ms : curb->since_ms, now_ms);
	EXPECT(i, state_count(rows, ROW_TABLE_SETTING),
	    state_steps_cases[i].settings);
}

static void
state_steps_take_effect_when_dispatched(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(state_steps_cases); i++) {
		check_state_step(i, FEATURE_BEGIN);
		check_state_step(i, FEATURE_NEWEST);
	}
}

static void
rollback_undoes_steps_in_reverse_order(void)
{
	int64_t id;

	begin(FEATURE_NEWEST);
	id = propose("n1/a", "0 4 limit.lower n1 n1/a - 1000 1 0 0;"
	    "1 4 quarantine n1 n1/a - 1000 1 1 0;"
	    "2 7 limit.restore n1 n1/a - 1000 1 0 1;"
	    "3 7 release n1 n1/a - 1000 1 0 2");
	CU_ASSERT_EQUAL(start(id, false), GUARD_NONE);
	dispatch(id, 0);
	dispatch(id, 1);
	CU_ASSERT_EQUAL(state_curb(rows, "n1/a")->quarantined, id);
	roll_back(id);
	CU_ASSERT_EQUAL(state_step(rows, id, 2)->state, STEP_STATE_WAITING);
	dispatch(id, 3);
	CU_ASSERT_EQUAL(state_curb(rows, "n1/a")->quarantined, 0);
	CU_ASSERT_EQUAL(state_curb(rows, "n1/a")->limit_ppm, 700000);
	dispatch(id, 2);
	CU_ASSERT_PTR_NULL(state_curb(rows, "n1/a"));
	CU_ASSERT_EQUAL(state_plan(rows, id)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_LOCK), 0);
}

static int64_t
drain_by_plan(void)
{
	const struct row_step *step;
	const struct row_node *node;
	char who[32];
	int64_t id;

	begin(FEATURE_NEWEST);
	id = propose("n1/a", DRAIN_STEPS);
	CU_ASSERT_EQUAL(start(id, false), GUARD_NONE);
	step = dispatch(id, 0);
	CU_ASSERT_EQUAL(step->state, STEP_STATE_RUNNING);
	CU_ASSERT_EQUAL(step->deadline_ms, now_ms + 7000 + STEP_CLAIM_MS);
	node = state_node(rows, "n1");
	snprintf(who, sizeof(who), "plan/%" PRId64, id);
	CU_ASSERT_EQUAL(node->drain, DRAIN_RUNNING);
	CU_ASSERT_STRING_EQUAL(node->drain_who, who);
	CU_ASSERT_STRING_EQUAL(node->drain_reason, "repair");
	CU_ASSERT_EQUAL(node->drain_ms, now_ms);
	CU_ASSERT_EQUAL(node->drain_wall_ms, entry.wall_ms);
	CU_ASSERT_EQUAL(node->drain_deadline_ms, now_ms + 7000);
	CU_ASSERT_EQUAL(node->drain_index, state_meta(rows)->applied_index);
	CU_ASSERT_EQUAL(state_meta(rows)->serving_index, node->drain_index);
	CU_ASSERT_EQUAL(find_audit("node/n1")->id, node->drain_index);
	end_step(id, 0, STEP_CODE_DONE);
	return id;
}

static void
plan_ends_only_its_own_drain(void)
{
	struct row_node node;
	int64_t id = drain_by_plan();

	roll_back(id);
	CU_ASSERT_STRING_EQUAL(dispatch(id, 1)->result,
	    "the node is back in service");
	CU_ASSERT_TRUE(row_equal(ROW_TABLE_NODE, state_node(rows, "n1"),
	    &(struct row_node){ .name = "n1", .state = NODE_UP, .typed = 1 }));
	CU_ASSERT_EQUAL(find_audit("node/n1")->id,
	    state_meta(rows)->applied_index);

	id = drain_by_plan();
	node = *state_node(rows, "n1");
	str_clip(node.drain_who, sizeof(node.drain_who), "alice");
	put_row(ROW_TABLE_NODE, &node);
	roll_back(id);
	CU_ASSERT_EQUAL(dispatch(id, 1)->state, STEP_STATE_DONE);
	CU_ASSERT_TRUE(row_equal(ROW_TABLE_NODE, state_node(rows, "n1"),
	    &node));

	/* A plan does not take over an operator's drain either. */
	begin(FEATURE_NEWEST);
	put_row(ROW_TABLE_NODE, &node);
	id = propose("n1/a", DRAIN_STEPS);
	CU_ASSERT_EQUAL(start(id, false), GUARD_NONE);
	CU_ASSERT_EQUAL(dispatch(id, 0)->code, STEP_CODE_REFUSED);
	CU_ASSERT_STRING_EQUAL(state_plan(rows, id)->end_reason,
	    "the node is already drained");
	CU_ASSERT_STRING_EQUAL(state_node(rows, "n1")->drain_who, "alice");
}

static int64_t
propose_restart(const char *target)
{
	char steps[64];

	snprintf(steps, sizeof(steps), "0 5 backend.restart n1 %s - 1000 1 0 0",
	    target);
	return propose(target, steps);
}

static void
batch_shares_its_node_only_with_its_members(void)
{
	int64_t pilot, follower, outsider;

	begin(FEATURE_NEWEST);
	pilot = propose_restart("n1/a");
	follower = propose_restart("n1/b");
	outsider = propose_restart("n1/c");
	CU_ASSERT_EQUAL(start(pilot, true), GUARD_NONE);
	CU_ASSERT_EQUAL(state_plan(rows, pilot)->series_id, pilot);
	CU_ASSERT_PTR_NULL(state_lock_on(rows, "node/n1"));
	CU_ASSERT_EQUAL(state_lock_on(rows, "n1/a")->plan, pilot);
	CU_ASSERT_EQUAL(start(follower, true), GUARD_BATCH_WAIT);
	CU_ASSERT_EQUAL(start(outsider, false), GUARD_BUDGET);
	CU_ASSERT_EQUAL(state_plan(rows, outsider)->blocked_have, pilot);
	run_step(pilot, 0, STEP_CODE_DONE);
	CU_ASSERT_EQUAL(start(follower, true), GUARD_NONE);
	CU_ASSERT_EQUAL(state_plan(rows, follower)->series_id, pilot);

	begin(FEATURE_NEWEST);
	outsider = propose_restart("n1/c");
	CU_ASSERT_EQUAL(start(outsider, false), GUARD_NONE);
	CU_ASSERT_EQUAL(state_plan(rows, outsider)->series_id, 0);
	CU_ASSERT_EQUAL(start(propose_restart("n1/a"), true), GUARD_BUDGET);
}

static int
approve(int64_t id, const char *hash)
{
	new_entry(&entry, ENTRY_PLAN_APPROVE);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_PLAN_HASH, hash);
	return apply(&entry);
}

static void
approval_makes_a_stopped_plan_the_next_pilot(void)
{
	int64_t pilot, next;
	char object[32];

	begin(FEATURE_NEWEST);
	pilot = propose_restart("n1/a");
	next = propose_restart("n1/b");
	CU_ASSERT_EQUAL(start(pilot, true), GUARD_NONE);
	run_step(pilot, 0, STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(start(next, true), GUARD_BATCH_STOP);
	CU_ASSERT_EQUAL(state_plan(rows, next)->blocked_have, pilot);
	CU_ASSERT_EQUAL(state_plan(rows, next)->blocked_need, 30000);
	CU_ASSERT_EQUAL(approve(next, "00"), REPLY_PLAN_CHANGED);
	CU_ASSERT_PTR_NULL(state_approval(rows, next, "alice"));
	CU_ASSERT_EQUAL(approve(next, state_plan(rows, next)->hash), REPLY_OK);
	snprintf(object, sizeof(object), "plan/%" PRId64, next);
	CU_ASSERT_STRING_EQUAL(find_audit(object)->old, "stopped");
	CU_ASSERT_STRING_EQUAL(find_audit(object)->new, "resumed");
	CU_ASSERT_EQUAL(start(next, true), GUARD_NONE);
	CU_ASSERT_EQUAL(state_plan(rows, next)->series_id, next);
}

static const struct plan_series series = { 1, "m", "0.12", 5, "n1/c n1/d" };

static int
continue_series(int64_t previous)
{
	new_system_entry(&entry, ENTRY_BENCH);
	entry_add_target(&entry, "n1/b");
	entry_add_number(&entry, ARGUMENT_ID, previous);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "compare");
	entry_add_number(&entry, ARGUMENT_STRATEGY, STRATEGY_BENCH);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 5 watch n1 n1/b - 1000 1 0 0");
	typed_add_series(&entry, &series);
	return apply(&entry);
}

static void
series_continues_once_for_its_operator(void)
{
	struct plan_series stored = { 0 };
	int64_t id;

	begin(FEATURE_NEWEST);
	put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = 1, .proposer = "bob",
	    .strategy = STRATEGY_BENCH, .state = PLAN_STATE_SUCCEEDED,
	    .end_ms = now_ms, .series_rest = "n1/b" });
	CU_ASSERT_EQUAL(continue_series(2), REPLY_NOT_ABLE);
	CU_ASSERT_EQUAL_FATAL(continue_series(1), REPLY_ACCEPTED);
	id = state_meta(rows)->applied_index;
	CU_ASSERT_EQUAL(state_plan(rows, 1)->successor, id);
	CU_ASSERT_EQUAL(state_plan(rows, id)->state, PLAN_STATE_APPROVED);
	CU_ASSERT_STRING_EQUAL(state_plan(rows, id)->proposer, "bob");
	CU_ASSERT_STRING_EQUAL(state_plan(rows, id)->decided_by, "bob");
	CU_ASSERT_PTR_NOT_NULL(state_approval(rows, id, "bob"));
	typed_get_series(state_plan(rows, id), &stored);
	CU_ASSERT_EQUAL(stored.id, series.id);
	CU_ASSERT_STRING_EQUAL(stored.model, series.model);
	CU_ASSERT_STRING_EQUAL(stored.version, series.version);
	CU_ASSERT_EQUAL(stored.tolerance, series.tolerance);
	CU_ASSERT_STRING_EQUAL(stored.rest, series.rest);
	CU_ASSERT_EQUAL(continue_series(1), REPLY_NOT_ABLE);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_PLAN), 2);
}

static void
full_table_drops_ended_plans_without_locks(void)
{
	begin(FEATURE_NEWEST);
	for (int64_t id = 1; id <= RULES_PLANS_MAX; id++)
		put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = id,
		    .state = id == 2 ? PLAN_STATE_RUNNING :
		    PLAN_STATE_SUCCEEDED, .kept = id == 3, .end_ms = now_ms,
		    .strategy = STRATEGY_BENCH, .proposer = "bob",
		    .series_rest = "n1/b" });
	for (int64_t id = 3; id <= 4; id++) {
		put_row(ROW_TABLE_STEP, &(struct row_step){ .plan = id });
		put_row(ROW_TABLE_APPROVAL, &(struct row_approval){ .plan = id,
		    .who = "bob" });
	}
	CU_ASSERT_EQUAL(continue_series(1), REPLY_ACCEPTED);
	for (size_t id = 1; id <= 20; id++)
		EXPECT(id, state_plan(rows, (int64_t)id) != NULL,
		    id <= 3 || id == 20);
	CU_ASSERT_PTR_NOT_NULL(state_step(rows, 3, 0));
	CU_ASSERT_PTR_NOT_NULL(state_approval(rows, 3, "bob"));
	CU_ASSERT_PTR_NULL(state_step(rows, 4, 0));
	CU_ASSERT_PTR_NULL(state_approval(rows, 4, "bob"));
}

static void
invalid_proposal_changes_nothing(void)
{
	static const struct {
		enum entry_argument_number argument;
		int64_t		 value;
		int		 reply;
		int64_t		 have, need;
	} cases[] = {
		{ ARGUMENT_FAULT, 7, REPLY_NO_FAULT, 7, 0 },
		{ ARGUMENT_REVISION, 2, REPLY_PLAN_CHANGED, 1, 2 },
		{ ARGUMENT_STRATEGY, 0, REPLY_BAD_FIELD, 0, 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin(FEATURE_NEWEST);
		new_proposal("n1/a", DRAIN_STEPS);
		for (size_t j = 0; j < entry.argument_count; j++)
			if (entry.arguments[j].number == cases[i].argument)
				entry.arguments[j].value = cases[i].value;
		EXPECT(i, apply(&entry), cases[i].reply);
		EXPECT(i, changes.result.have, cases[i].have);
		EXPECT(i, changes.result.need, cases[i].need);
		EXPECT(i, state_count(rows, ROW_TABLE_PLAN), 0);
		EXPECT(i, state_count(rows, ROW_TABLE_STEP), 0);
		EXPECT(i, state_fault(rows, 1)->state, FAULT_STATE_OPEN);
	}
}

/* Each letter of "states" is a step: done, failed, skipped or ready. */
static void
stages_run_until_a_check_succeeds(void)
{
	static const struct {
		enum step_code	 codes[2];
		size_t		 count;
		const char	*states;
		int64_t		 plan_state;
	} cases[] = {
		{ { STEP_CODE_DONE, STEP_CODE_DONE }, 2, "dds",
		    PLAN_STATE_VERIFYING },
		{ { STEP_CODE_DONE, STEP_CODE_REFUSED }, 2, "dfr",
		    PLAN_STATE_RUNNING },
		{ { STEP_CODE_REFUSED }, 1, "fsr", PLAN_STATE_RUNNING },
	};
	const struct row_step *step;
	char states[4] = "";
	int64_t id;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin(FEATURE_NEWEST);
		id = propose("n1/a", "0 5 model.unload n1 n1/a m 1000 1 0 0;"
		    "1 5 repair.check n1 n1/a - 1000 1 1 0;"
		    "2 5 backend.restart n1 n1/a - 1000 1 3 0");
		EXPECT(i, start(id, false), GUARD_NONE);
		for (size_t n = 0; n < cases[i].count; n++)
			run_step(id, (int64_t)n, cases[i].codes[n]);
		for (int n = 0; n < 3; n++) {
			step = state_step(rows, id, n);
			states[n] = step_state_word(step->state)[0];
			if (step->state == STEP_STATE_CANCELLED &&
			    step->code == STEP_CODE_SKIPPED)
				states[n] = 's';
		}
		EXPECT_TEXT(i, states, cases[i].states);
		EXPECT(i, state_plan(rows, id)->state, cases[i].plan_state);
		EXPECT_TEXT(i, state_plan(rows, id)->end_reason, "");
	}
}

static void
failed_restoration_keeps_the_locks(void)
{
	int64_t id;

	begin(FEATURE_NEWEST);
	id = propose("n1/a", "0 5 backend.restart n1 n1/a - 1000 1 0 0;"
	    "1 7 model.load n1 n1/a m 1000 1 1 0");
	CU_ASSERT_EQUAL(start(id, false), GUARD_NONE);
	run_step(id, 0, STEP_CODE_DONE);
	new_system_entry(&entry, ENTRY_PLAN_VERDICT);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_VERDICT, PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	run_step(id, 1, STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(state_plan(rows, id)->state, PLAN_STATE_FAILED);
	CU_ASSERT_EQUAL(state_plan(rows, id)->kept, 1);
	CU_ASSERT_PTR_NOT_NULL(state_lock_on(rows, "node/n1"));
	CU_ASSERT_EQUAL(state_fault(rows, 1)->state, FAULT_STATE_OPEN);
}

static const struct suite_test tests[] = {
	{ "state steps take effect when they are dispatched",
	    state_steps_take_effect_when_dispatched },
	{ "a rollback undoes steps in reverse order",
	    rollback_undoes_steps_in_reverse_order },
	{ "a plan ends only its own drain", plan_ends_only_its_own_drain },
	{ "a batch shares its node only with its members",
	    batch_shares_its_node_only_with_its_members },
	{ "an approval makes a stopped plan the next pilot",
	    approval_makes_a_stopped_plan_the_next_pilot },
	{ "a series continues once, for its operator",
	    series_continues_once_for_its_operator },
	{ "a full table drops ended plans without locks",
	    full_table_drops_ended_plans_without_locks },
	{ "an invalid proposal changes nothing",
	    invalid_proposal_changes_nothing },
	{ "stages run until a check succeeds",
	    stages_run_until_a_check_succeeds },
	{ "a failed restoration keeps the locks",
	    failed_restoration_keeps_the_locks },
};

SUITE_MAIN("rules-plan-effects", tests)
