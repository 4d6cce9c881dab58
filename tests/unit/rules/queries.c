/* Tests of the functions that derive a result from rows of the shared state. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "rules/correlate.h"
#include "rules/eviction.h"
#include "rules/expiry.h"
#include "rules/fault.h"
#include "rules/key_rows.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "tests/unit/expect.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"

static void
begin(void)
{
	state_drop(rows);
	rows = state_of_level(FEATURE_NEWEST);
}

static void
absent_nodes_are_classified(void)
{
	static const struct {
		int64_t	state, absence, now_ms, class;
		bool	stays_down, stays_isolated;
	} cases[] = {
		{ NODE_UP, ABSENCE_CUT_OFF, 10000, FAULT_NONE, 0, 0 },
		{ NODE_UNKNOWN, ABSENCE_CUT_OFF, 10000, FAULT_NONE, 1, 1 },
		{ NODE_SUSPECT, ABSENCE_NONE, 10000, FAULT_NONE, 1, 1 },
		{ NODE_SUSPECT, ABSENCE_CUT_OFF, 9999, FAULT_NONE, 0, 1 },
		{ NODE_SUSPECT, ABSENCE_CUT_OFF, 10000, FAULT_NODE_ISOLATED,
		    0, 1 },
		{ NODE_DOWN, ABSENCE_CUT_OFF, 0, FAULT_NODE_ISOLATED, 0, 1 },
		{ NODE_DOWN, ABSENCE_NONE, 0, FAULT_NODE_DOWN, 1, 0 },
		{ NODE_DOWN, ABSENCE_STOPPED, 0, FAULT_NODE_DOWN, 1, 0 },
		{ NODE_DOWN, ABSENCE_ASLEEP, 10000, FAULT_NONE, 1, 1 },
	};
	struct row_node node = { .state_ms = 500 };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		node.state = cases[i].state;
		node.absence = cases[i].absence;
		EXPECT(i, absence_class(&node, 500 + cases[i].now_ms),
		    cases[i].class);
		EXPECT(i, absence_stands(&node, FAULT_NODE_DOWN),
		    cases[i].stays_down);
		EXPECT(i, absence_stands(&node, FAULT_NODE_ISOLATED),
		    cases[i].stays_isolated);
	}
	CU_ASSERT_FALSE(absence_stands(NULL, FAULT_NODE_DOWN));
	CU_ASSERT_FALSE(absence_is_asleep(NULL));
	CU_ASSERT_FALSE(absence_was_planned(&(struct row_fault){
	    .class = FAULT_NODE_MEM,
	    .measured_milli = ABSENCE_PLANNED_MILLI }));
}

static void
only_a_changed_absence_is_logged(void)
{
	static const struct {
		int64_t			state, absence, new_state;
		enum absence_kind	new_absence;
		bool			is_news;
	} cases[] = {
		{ NODE_UP, ABSENCE_NONE, NODE_UP, ABSENCE_NONE, false },
		{ NODE_UP, ABSENCE_NONE, NODE_SUSPECT, ABSENCE_NONE, true },
		{ NODE_SUSPECT, ABSENCE_NONE, NODE_SUSPECT, ABSENCE_NONE, 0 },
		{ NODE_SUSPECT, ABSENCE_NONE, NODE_SUSPECT, ABSENCE_CUT_OFF,
		    true },
		{ NODE_SUSPECT, ABSENCE_CUT_OFF, NODE_SUSPECT, ABSENCE_CUT_OFF,
		    false },
		{ NODE_DOWN, ABSENCE_NONE, NODE_DOWN, ABSENCE_CUT_OFF, false },
		{ NODE_DOWN, ABSENCE_ASLEEP, NODE_DOWN, ABSENCE_ASLEEP, false },
		{ NODE_DOWN, ABSENCE_ASLEEP, NODE_DOWN, ABSENCE_NONE, true },
	};
	struct row_node node = { .name = "n1" };
	struct row_plan plan = { .id = 1, .target = "n1",
		.state = PLAN_STATE_RUNNING, .strategy = STRATEGY_NODE_REBOOT };

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		node.state = cases[i].state;
		node.absence = cases[i].absence;
		EXPECT(i, absence_is_news(rows, &node, cases[i].new_state,
		    cases[i].new_absence), cases[i].is_news);
	}
	put_row(ROW_TABLE_PLAN, &plan);
	CU_ASSERT_PTR_NULL(absence_suspension(rows, "n1"));
	plan.strategy = STRATEGY_NODE_SUSPEND;
	put_row(ROW_TABLE_PLAN, &plan);
	CU_ASSERT_PTR_EQUAL(absence_suspension(rows, "n1"),
	    state_plan(rows, 1));
	CU_ASSERT_PTR_NULL(absence_suspension(rows, "n2"));
}

static void
credentials_expire_by_either_clock(void)
{
	static const struct {
		int64_t	now_ms, wall_ms, expires_wall_ms;
		bool	valid;
	} cases[] = {
		{ 99, 499, 500, true },
		{ 100, 499, 500, false },
		{ 99, 500, 500, false },
		{ 99, 500, 0, true },
		{ 100, 500, 0, false },
	};
	struct row_invitation invitation = { .expires_ms = 100 };
	struct row_token token = { .expires_ms = 100 };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		token.expires_wall_ms = cases[i].expires_wall_ms;
		invitation.expires_wall_ms = cases[i].expires_wall_ms;
		EXPECT(i, expiry_token_is_valid(&token, cases[i].now_ms,
		    cases[i].wall_ms), cases[i].valid);
		for (invitation.uses = 0; invitation.uses < 2;
		    invitation.uses++)
			EXPECT(i, expiry_invitation_is_open(&invitation,
			    cases[i].now_ms, cases[i].wall_ms),
			    cases[i].valid && invitation.uses == 1);
	}
}

static void
expiry_is_recorded_once(void)
{
	static const struct {
		int64_t	applied_ms, now_ms;
		bool	unrecorded;
	} cases[] = {
		{ 0, 99, false }, { 99, 100, true }, { 100, 199, false },
		{ 199, 200, true }, { 200, 299, false }, { 299, 300, true },
		{ 300, 399, false }, { 399, 400, true }, { 400, 999, false },
	};
	struct state_meta meta;

	begin();
	put_row(ROW_TABLE_INVITATION, &(struct row_invitation){ .id = "i",
	    .expires_ms = 100 });
	put_row(ROW_TABLE_TOKEN, &(struct row_token){ .id = "t",
	    .expires_ms = 200 });
	put_row(ROW_TABLE_KEY, &(struct row_key){ .name = "forever" });
	put_row(ROW_TABLE_KEY, &(struct row_key){ .name = "rotated",
	    .old_expires_ms = 300, .expires_ms = 400 });
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		meta = *state_meta(rows);
		meta.cluster_ms = cases[i].applied_ms;
		state_set_meta(rows, &meta);
		EXPECT(i, expiry_is_unrecorded(rows, cases[i].now_ms),
		    cases[i].unrecorded);
	}
}

static void
long_subject_becomes_a_valid_key_name(void)
{
	char subject[KEY_NAME_BYTES + 1] = "";
	char name[KEY_NAME_BYTES], other[KEY_NAME_BYTES];

	memset(subject, 'a', KEY_NAME_BYTES - 1);
	subject[3] = '|';
	CU_ASSERT_EQUAL(key_name_of_subject(name, subject), 0);
	CU_ASSERT_STRING_EQUAL(name, subject);
	/* The digest is the start of the subject's SHA-256. */
	subject[KEY_NAME_BYTES - 1] = 'b';
	CU_ASSERT_EQUAL(key_name_of_subject(name, subject), 0);
	CU_ASSERT_STRING_EQUAL(name,
	    "aaa_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa."
	    "2f565f9695a7db56");
	for (int byte = 1; byte < 256; byte++) {
		subject[0] = (char)byte;
		CU_ASSERT_EQUAL(key_name_of_subject(other, subject), 0);
		EXPECT((size_t)byte, entry_name_is_valid(other), true);
		EXPECT((size_t)byte, strcmp(name, other) == 0, byte == 'a');
	}
}

static void
successor_is_due_only_while_a_series_continues(void)
{
	static const struct {
		int64_t	strategy, state, age_ms;
		bool	has_rest, due;
	} cases[] = {
		{ STRATEGY_ROLLOUT, PLAN_STATE_SUCCEEDED, 899999, 1, true },
		{ STRATEGY_ROLLOUT, PLAN_STATE_SUCCEEDED, 900000, 1, false },
		{ STRATEGY_ROLLOUT, PLAN_STATE_SUCCEEDED, 0, 0, false },
		{ STRATEGY_ROLLOUT, PLAN_STATE_FAILED, 0, 1, false },
		{ STRATEGY_ROLLOUT, PLAN_STATE_EXPIRED, 0, 1, false },
		{ STRATEGY_BENCH, PLAN_STATE_FAILED, 0, 1, true },
		{ STRATEGY_BENCH, PLAN_STATE_EXPIRED, 0, 1, true },
		{ STRATEGY_BENCH, PLAN_STATE_REJECTED, 0, 1, false },
		{ STRATEGY_BENCH, PLAN_STATE_ROLLED_BACK, 0, 1, false },
		{ STRATEGY_DRILL_KILL, PLAN_STATE_SUCCEEDED, 0, 0, true },
		{ STRATEGY_DRILL_ROUTER, PLAN_STATE_SUCCEEDED, 0, 0, true },
		{ STRATEGY_DRILL_KILL, PLAN_STATE_FAILED, 0, 0, false },
		{ STRATEGY_DRILL_OBSERVE, PLAN_STATE_SUCCEEDED, 0, 0, false },
		{ STRATEGY_BACKEND_RECOVER, PLAN_STATE_SUCCEEDED, 0, 0, false },
	};
	struct row_plan plan;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		plan = (struct row_plan){ .strategy = cases[i].strategy,
			.state = cases[i].state, .end_ms = 500 };
		plan.series_rest[0] = cases[i].has_rest ? 'n' : '\0';
		EXPECT(i, plan_awaits_successor(&plan, 500 + cases[i].age_ms),
		    cases[i].due);
		plan.class = FAULT_BACKEND_CRASH;
		EXPECT(i, plan_awaits_successor(&plan, 500), false);
	}
}

static void
only_an_effector_step_that_began_has_disrupted(void)
{
	static const struct {
		int64_t	operation, begin_ms, undo_of;
		bool	disrupted;
	} cases[] = {
		{ OPERATION_BACKEND_RESTART, 1, 0, true },
		{ OPERATION_BACKEND_RESTART, 0, 0, false },
		{ OPERATION_BACKEND_RESTART, 1, 1, false },
		{ OPERATION_MODEL_LOAD, 1, 0, false },
		{ OPERATION_QUARANTINE, 1, 0, false },
		{ OPERATION_NONE, 1, 0, false },
	};
	const struct row_plan plan = { .id = 1 };

	begin();
	put_row(ROW_TABLE_STEP, &(struct row_step){ .plan = 1 });
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		put_row(ROW_TABLE_STEP, &(struct row_step){ .plan = 1, .n = 1,
		    .operation = cases[i].operation,
		    .begin_ms = cases[i].begin_ms,
		    .undo_of = cases[i].undo_of });
		EXPECT(i, plan_has_disrupted(rows, &plan), cases[i].disrupted);
	}
}

static void
put_refused_step(int64_t plan, int64_t n, int64_t code, const char *result)
{
	struct row_step step = { .plan = plan, .n = n, .code = code,
		.state = STEP_STATE_FAILED };

	str_clip(step.result, sizeof(step.result), result);
	put_row(ROW_TABLE_STEP, &step);
}

/* Plan 1 was refused with "older", and each row describes plan 2. */
static void
refusal_comes_from_the_latest_failed_plan(void)
{
	static const struct {
		int64_t		 fault, state, proposed_ms, code;
		const char	*refusal;
	} cases[] = {
		{ 7, PLAN_STATE_FAILED, 99, STEP_CODE_REFUSED, "older" },
		{ 8, PLAN_STATE_FAILED, 100, STEP_CODE_REFUSED, "older" },
		{ 7, PLAN_STATE_RUNNING, 100, STEP_CODE_REFUSED, "older" },
		{ 7, PLAN_STATE_FAILED, 100, STEP_CODE_NOT_NOW, "" },
		{ 7, PLAN_STATE_FAILED, 100, STEP_CODE_REFUSED, "first" },
		{ 7, PLAN_STATE_ROLLED_BACK, 100, STEP_CODE_REFUSED, "first" },
	};
	const struct row_fault fault = { .id = 7, .since_ms = 100 };

	begin();
	CU_ASSERT_STRING_EQUAL(plan_refusal(rows, &fault), "");
	put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = 1, .fault = 7,
	    .state = PLAN_STATE_FAILED, .proposed_ms = 100 });
	put_refused_step(1, 0, STEP_CODE_REFUSED, "older");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = 2,
		    .fault = cases[i].fault, .state = cases[i].state,
		    .proposed_ms = cases[i].proposed_ms });
		put_refused_step(2, 0, cases[i].code, "first");
		put_refused_step(2, 1, cases[i].code, "second");
		EXPECT_TEXT(i, plan_refusal(rows, &fault), cases[i].refusal);
		EXPECT(i, state_last_plan_of(rows, 7)->id,
		    cases[i].fault == 7 ? 2 : 1);
	}
	CU_ASSERT_PTR_NULL(state_last_plan_of(rows, 9));
	/* A refusal in an earlier stage did not end the plan. */
	put_row(ROW_TABLE_STEP, &(struct row_step){ .plan = 2, .n = 2,
	    .operation = OPERATION_REPAIR_CHECK });
	CU_ASSERT_STRING_EQUAL(plan_refusal(rows, &fault), "");
	put_refused_step(2, 3, STEP_CODE_REFUSED, "last stage");
	CU_ASSERT_STRING_EQUAL(plan_refusal(rows, &fault), "last stage");
}

/* The drill began at 100 ms. */
static void
drill_explains_faults_that_open_during_it(void)
{
	static const struct {
		int64_t	drill_end_ms, open_ms, end_ms;
		bool	explained;
	} cases[] = {
		{ 0, 99, 0, false }, { 0, 100, 0, true },
		{ 200, 200, 300, true }, { 200, 201, 300, false },
		/* A fault that outlasts the drill is real. */
		{ 200, 150, 0, false },
	};
	struct row_plan drill = { .id = 1, .strategy = STRATEGY_DRILL_OBSERVE,
		.target = "n1/a", .node = "n1", .proposed_ms = 100 };

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct row_fault fault = { .target = "n1/a",
			.open_ms = cases[i].open_ms,
			.end_ms = cases[i].end_ms };

		drill.end_ms = cases[i].drill_end_ms;
		put_row(ROW_TABLE_PLAN, &drill);
		EXPECT(i, drill_explains(rows, &fault), cases[i].explained);
	}
	CU_ASSERT_PTR_NULL(drill_at(rows, "n1/b", 150));
	/* A router drill causes no fault on its node. */
	str_clip(drill.target, sizeof(drill.target), "n1");
	put_row(ROW_TABLE_PLAN, &drill);
	CU_ASSERT_PTR_NULL(drill_at(rows, "n1", 150));
}

/* The fault began at 100 ms. */
static void
hit_belongs_to_the_last_occurrence(void)
{
	static const struct {
		int64_t	outcome, made_ms, settled_ms, end_ms;
		bool	is_hit;
	} cases[] = {
		{ OUTCOME_HIT, 50, 99, 0, false },
		{ OUTCOME_OPEN, 50, 100, 0, false },
		{ OUTCOME_HIT, 201, 300, 200, false },
		{ OUTCOME_HIT, 200, 300, 200, true },
		{ OUTCOME_HIT, 50, 100, 0, true },
	};
	struct row_fault fault = { .class = FAULT_PREDICTED_DISK_FULL,
		.target = "n1", .device = "a", .since_ms = 100 }, other;

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		put_row(ROW_TABLE_PREDICTION, &(struct row_prediction){ .id = 1,
		    .class = fault.class, .target = "n1", .device = "a",
		    .outcome = cases[i].outcome, .made_ms = cases[i].made_ms,
		    .settled_ms = cases[i].settled_ms });
		fault.end_ms = cases[i].end_ms;
		EXPECT(i, correlate_hit(rows, &fault) != NULL, cases[i].is_hit);
	}
	other = fault;
	other.target[1] = '2';
	CU_ASSERT_PTR_NULL(correlate_hit(rows, &other));
	other = fault;
	other.device[0] = 'b';
	CU_ASSERT_PTR_NULL(correlate_hit(rows, &other));
	fault.class = FAULT_PREDICTED_NODE_MEM;
	CU_ASSERT_PTR_NULL(correlate_hit(rows, &fault));
	fault.class = FAULT_DISK_FULL;
	CU_ASSERT_PTR_NULL(correlate_hit(rows, &fault));
}

/* The ended plan was for predicted.disk.full. */
static void
replacement_treats_the_same_problem(void)
{
	static const struct {
		int64_t	state, strategy, new_class, new_strategy;
		bool	replaced;
	} cases[] = {
		{ PLAN_STATE_SUPERSEDED, STRATEGY_WATCH, FAULT_DISK_FULL,
		    STRATEGY_DISK_CLEAN, true },
		{ PLAN_STATE_EXPIRED, STRATEGY_WATCH, FAULT_PREDICTED_DISK_FULL,
		    STRATEGY_DISK_CLEAN, true },
		{ PLAN_STATE_EXPIRED, STRATEGY_DRAIN, FAULT_NODE_MEM,
		    STRATEGY_DRAIN, true },
		{ PLAN_STATE_EXPIRED, STRATEGY_WATCH, FAULT_NODE_MEM,
		    STRATEGY_WATCH, false },
		{ PLAN_STATE_EXPIRED, STRATEGY_DRAIN, FAULT_NODE_MEM,
		    STRATEGY_WATCH, false },
		{ PLAN_STATE_EXPIRED, STRATEGY_DRAIN, FAULT_NONE,
		    STRATEGY_DRAIN, false },
		{ PLAN_STATE_REJECTED, STRATEGY_DRAIN, FAULT_DISK_FULL,
		    STRATEGY_DRAIN, false },
	};
	struct row_plan plan = { .id = 1, .class = FAULT_PREDICTED_DISK_FULL,
		.target = "n1", .end_ms = 1 };

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		plan.state = cases[i].state;
		plan.strategy = cases[i].strategy;
		put_row(ROW_TABLE_PLAN, &plan);
		put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = 2,
		    .target = "n1", .class = cases[i].new_class,
		    .strategy = cases[i].new_strategy });
		EXPECT(i, correlate_replacement(rows, &plan) != NULL,
		    cases[i].replaced);
	}
}

static bool
admits_prediction(const char *target, int64_t probability_ppm)
{
	struct entry entry;

	new_system_entry(&entry, ENTRY_PREDICTION_MADE);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, FAULT_PREDICTED_NODE_MEM);
	entry_add_number(&entry, ARGUMENT_PROBABILITY_PPM, probability_ppm);
	return eviction_admits_prediction(rows, &entry);
}

static void
full_table_admits_only_a_likelier_prediction(void)
{
	struct row_prediction row = { .class = FAULT_PREDICTED_NODE_MEM,
		.outcome = OUTCOME_OPEN, .latest_ppm = 500000 };

	begin();
	while (++row.id <= RULES_PREDICTIONS_MAX) {
		if (row.id == RULES_PREDICTIONS_MAX)
			CU_ASSERT_TRUE(admits_prediction("new", 1));
		snprintf(row.target, sizeof(row.target), "n%" PRId64, row.id);
		put_row(ROW_TABLE_PREDICTION, &row);
	}
	CU_ASSERT_FALSE(admits_prediction("new", 599999));
	CU_ASSERT_TRUE(admits_prediction("new", 600000));
	CU_ASSERT_TRUE(admits_prediction("n7", 1));
	set_level(rows, FEATURE_GROUPS - 1);
	CU_ASSERT_FALSE(admits_prediction("new", 600000));
	row.id = RULES_PREDICTIONS_MAX;
	row.outcome = OUTCOME_HIT;
	put_row(ROW_TABLE_PREDICTION, &row);
	CU_ASSERT_TRUE(admits_prediction("new", 1));
}

static void
steps_are_read_only_in_canonical_form(void)
{
	static const struct {
		const char	*text;
		size_t		 count;	/* 0 if the text is invalid */
	} cases[] = {
		{ "0 7 watch n t - 1 9 0 0", 1 },
		{ "0 0 watch n t a%20%25%3B 1 1 0 0", 1 },
		{ "0 0 watch n t %2D 1 1 0 0;1 0 release n t - 1 1 1 1", 2 },
		{ "0 8 watch n t - 1 1 0 0", 0 },
		{ "1 0 watch n t - 1 1 0 0", 0 },
		{ "00 0 watch n t - 1 1 0 0", 0 },
		{ "0 0 sleep n t - 1 1 0 0", 0 },
		{ "0 0 watch - t - 1 1 0 0", 0 },
		{ "0 0 watch n - - 1 1 0 0", 0 },
		{ "0 0 watch n% t - 1 1 0 0", 0 },
		{ "0 0 watch n t%2 - 1 1 0 0", 0 },
		{ "0 0 watch n t %3b 1 1 0 0", 0 },
		{ "0 0 watch n t %41 1 1 0 0", 0 },
		{ "0 0 watch n t - 0 1 0 0", 0 },
		{ "0 0 watch n t - 1s 1 0 0", 0 },
		{ "0 0 watch n t - -1 1 0 0", 0 },
		{ "0 0 watch n t - 99999999999999999999 1 0 0", 0 },
		{ "0 0 watch n t - 1 0 0 0", 0 },
		{ "0 0 watch n t - 1 10 0 0", 0 },
		{ "0 0 watch n t - 1 1 1 0", 0 },
		{ "0 0 watch n t - 1 1 0 1", 0 },
		{ "0 0 watch n t - 1 1 0", 0 },
		{ "0 0 watch n t - 1 1 0 0 0", 0 },
		{ "0 0 watch n t - 1 1 0 0;", 0 },
	};
	static struct row_step steps[PLAN_STEPS_MAX];
	size_t count, length;
	char text[64];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		EXPECT(i, plan_text_read(cases[i].text, 0, steps, &count),
		    cases[i].count > 0 ? 0 : -EPROTO);
		if (cases[i].count == 0)
			continue;
		EXPECT(i, count, cases[i].count);
		length = strlen(cases[i].text);
		for (size_t size = 0; size <= length + 1; size++) {
			text[size] = '!';
			EXPECT(i, plan_text_write(steps, count, 0, text, size),
			    size > length ? 0 : -ENOSPC);
			EXPECT(i, text[size], '!');
		}
		EXPECT_TEXT(i, text, cases[i].text);
	}
}

static void
number_of_steps_is_limited(void)
{
	static struct row_step steps[PLAN_STEPS_MAX];
	char text[PLAN_TEXT_MAX + 2];
	size_t count, used = 0;

	for (int n = 0; n <= PLAN_STEPS_MAX; n++) {
		used += (size_t)snprintf(text + used, sizeof(text) - used,
		    "%s%d 0 watch n t - 1 1 0 0", n == 0 ? "" : ";", n);
		EXPECT((size_t)n, plan_text_read(text, 0, steps, &count),
		    n < PLAN_STEPS_MAX ? 0 : -EPROTO);
	}
	memset(text, '0', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	CU_ASSERT_EQUAL(plan_text_read(text, 0, steps, &count), -EPROTO);
}

static const struct suite_test tests[] = {
	{ "absent nodes are classified", absent_nodes_are_classified },
	{ "only a changed absence is logged",
	    only_a_changed_absence_is_logged },
	{ "credentials expire by either clock",
	    credentials_expire_by_either_clock },
	{ "an expiry is recorded once", expiry_is_recorded_once },
	{ "a long subject becomes a valid key name",
	    long_subject_becomes_a_valid_key_name },
	{ "a successor is due only while a series continues",
	    successor_is_due_only_while_a_series_continues },
	{ "only an effector's step that began has disrupted",
	    only_an_effector_step_that_began_has_disrupted },
	{ "a refusal comes from the latest failed plan",
	    refusal_comes_from_the_latest_failed_plan },
	{ "a drill explains faults that open during it",
	    drill_explains_faults_that_open_during_it },
	{ "a hit belongs to the last occurrence",
	    hit_belongs_to_the_last_occurrence },
	{ "a replacement treats the same problem",
	    replacement_treats_the_same_problem },
	{ "a full table admits only a likelier prediction",
	    full_table_admits_only_a_likelier_prediction },
	{ "steps are read only in canonical form",
	    steps_are_read_only_in_canonical_form },
	{ "the number of steps is limited", number_of_steps_is_limited },
};

SUITE_MAIN("rules-queries", tests)
