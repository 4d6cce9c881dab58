/* Test each table of the shared state at its limit. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "lib/util.h"
#include "rules/eviction.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define HASH	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" \
	"aaaa"
#define MINOR	DROVER_SEVERITY_MINOR
#define MAJOR	DROVER_SEVERITY_MAJOR

static struct entry entry;

/* The rows that a test stores directly have IDs below the first log index. */
static void
begin(void)
{
	struct state_meta meta = { .applied_index = 100000,
		.feature_level = FEATURE_GROUPS };

	state_drop(rows);
	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	state_set_meta(rows, &meta);
	now_ms = 2 * DAY_MS;
}

static void
store(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, table, copy), 0);
}

/* Apply the entry, which older levels must still refuse. */
static int
apply_at_both_levels(void)
{
	set_level(rows, FEATURE_GROUPS - 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
	set_level(rows, FEATURE_GROUPS);
	entry.request = "again";
	return apply(&entry);
}

static void
store_fault(int64_t id, enum fault_class class, int64_t severity,
    enum fault_state state)
{
	struct row_fault fault = { .id = id, .class = class, .node = "n1",
		.severity = severity, .state = state, .revision = 1,
		.end_ms = state == FAULT_STATE_CLEARED ? DAY_MS - id : 0 };

	snprintf(fault.target, sizeof(fault.target), "n1/b%d", (int)id);
	store(ROW_TABLE_FAULT, &fault);
}

static void
fill_faults(enum fault_class class, int64_t severity, enum fault_state state)
{
	begin();
	for (int id = 1; id <= RULES_FAULTS_MAX; id++)
		store_fault(id, class, severity, state);
}

static void
new_finding(enum fault_class class, int64_t severity, const char *target)
{
	new_system_entry(&entry, ENTRY_FAULT_SEEN);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, class);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, severity);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 900000);
}

static void
recent_faults_make_way(void)
{
	fill_faults(FAULT_BACKEND_STUCK, MAJOR, FAULT_STATE_CLEARED);
	new_finding(FAULT_PREDICTED_DISK_FULL, MINOR, "n2");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_fault(rows, RULES_FAULTS_MAX));
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_FAULT), RULES_FAULTS_MAX);
}

static void
worse_faults_win(void)
{
	fill_faults(FAULT_PREDICTED_DISK_FULL, MINOR, FAULT_STATE_OPEN);
	new_finding(FAULT_PREDICTED_DISK_FULL, MINOR, "n2");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
	new_finding(FAULT_BACKEND_CRASH, MINOR, "n2/a");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_fault(rows, RULES_FAULTS_MAX));
	/* The loser cannot take the row back. */
	new_finding(FAULT_PREDICTED_DISK_FULL, MINOR, "n1/b2048");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);

	fill_faults(FAULT_DISK_FULL, MAJOR, FAULT_STATE_OPEN);
	new_finding(FAULT_PREDICTED_DISK_FULL, MINOR, "n2");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
	/* One class cannot keep its equals out. */
	new_finding(FAULT_BACKEND_CRASH, MAJOR, "n2/a");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_finding(FAULT_DISK_FULL, MAJOR, "n1/b2048");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
}

static void
old_flap_rows_expire(void)
{
	struct row_fault fault = { .id = 1, .class = FAULT_BACKEND_STUCK,
		.target = "n1/a", .state = FAULT_STATE_CLEARED, .open_ms = 1 };

	begin();
	store(ROW_TABLE_FAULT, &fault);
	store(ROW_TABLE_FLAP, &(struct row_flap){ .target = "old" });
	store(ROW_TABLE_FLAP, &(struct row_flap){ .target = "new",
	    .at_ms = now_ms });
	new_finding(FAULT_BACKEND_STUCK, MAJOR, "n1/a");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_flap(rows, 0, "old", ""));
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_FLAP), 2);
}

static void
new_plan(int64_t fault)
{
	new_system_entry(&entry, ENTRY_PLAN_PROPOSE);
	entry_add_number(&entry, ARGUMENT_FAULT, fault);
	entry_add_number(&entry, ARGUMENT_REVISION, 1);
	entry_add_number(&entry, ARGUMENT_STRATEGY, STRATEGY_BENCH);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 5 model.bench n1 n1/a tiny 9000 1 0 0");
	entry_add_number(&entry, ARGUMENT_MODE, PLAN_MODE_MANUAL);
	entry_add_number(&entry, ARGUMENT_RISK, 1);
	entry_add_text(&entry, ARGUMENT_REASON, "a test");
}

static void
waiting_plans_make_way(void)
{
	const int64_t last = RULES_PLANS_MAX, offset = 5000;

	begin();
	for (int64_t id = 1; id <= last; id++) {
		store_fault(id, FAULT_PREDICTED_DISK_FULL, MINOR,
		    FAULT_STATE_PLANNED);
		/* An operator has approved the newest plan. */
		store(ROW_TABLE_PLAN, &(struct row_plan){ .id = offset + id,
		    .fault = id, .class = FAULT_PREDICTED_DISK_FULL,
		    .mode = PLAN_MODE_MANUAL, .state = id == last ?
		    PLAN_STATE_APPROVED : PLAN_STATE_PROPOSED });
		store(ROW_TABLE_STEP,
		    &(struct row_step){ .plan = offset + id });
	}
	store_fault(last + 1, FAULT_BACKEND_CRASH, MAJOR, FAULT_STATE_OPEN);
	new_plan(last + 1);
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_plan(rows, offset + last - 1));
	CU_ASSERT_PTR_NULL(state_step(rows, offset + last - 1, 0));
	CU_ASSERT_EQUAL(state_fault(rows, last - 1)->state, FAULT_STATE_OPEN);
	new_plan(last - 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
}

static void
new_prediction(int64_t probability_ppm)
{
	new_system_entry(&entry, ENTRY_PREDICTION_MADE);
	entry_add_target(&entry, "n2");
	entry_add_number(&entry, ARGUMENT_CLASS, FAULT_PREDICTED_DISK_FULL);
	entry_add_text(&entry, ARGUMENT_NODE, "n2");
	entry_add_number(&entry, ARGUMENT_PROBABILITY_PPM, probability_ppm);
	entry_add_number(&entry, ARGUMENT_HORIZON_MS, DAY_MS);
}

static void
likelier_predictions_win(void)
{
	begin();
	for (int id = 1; id <= RULES_PREDICTIONS_MAX; id++)
		store(ROW_TABLE_PREDICTION, &(struct row_prediction){ .id = id,
		    .class = FAULT_PREDICTED_NODE_MEM, .outcome = OUTCOME_OPEN,
		    .latest_ppm = id == 7 ? 600000 : 900000 });
	new_prediction(650000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
	new_prediction(800000);
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_prediction(rows, 7));
	CU_ASSERT_EQUAL(state_accuracy(rows, FAULT_PREDICTED_NODE_MEM)->voids,
	    1);
}

static void
oldest_note_makes_way(void)
{
	begin();
	for (int id = 1; id <= RULES_NOTES_MAX; id++)
		store(ROW_TABLE_NOTE, &(struct row_note){ .id = id });
	new_entry(&entry, ENTRY_NOTE_PUT);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_TEXT, "new fan");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_note(rows, 1));
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_NOTE), RULES_NOTES_MAX);
}

static int
put_hold(void)
{
	new_entry(&entry, ENTRY_HOLD_PUT);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "a test");
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_PAUSE);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS, now_ms + DAY_MS);
	return apply(&entry);
}

static void
only_expired_holds_make_way(void)
{
	begin();
	for (int id = 1; id <= RULES_HOLDS_MAX; id++)
		store(ROW_TABLE_HOLD, &(struct row_hold){ .id = id,
		    .until_ms = id == 900 ? now_ms : now_ms + DAY_MS });
	CU_ASSERT_EQUAL(put_hold(), REPLY_OK);
	CU_ASSERT_EQUAL(put_hold(), REPLY_LIMIT);
}

static void
oldest_threshold_makes_way(void)
{
	begin();
	for (int id = 1; id <= RULES_BARS_MAX; id++)
		store(ROW_TABLE_BAR, &(struct row_bar){ .id = id,
		    .made_ms = id == 7 ? 1 : DAY_MS });
	store_fault(5000, FAULT_PREDICTED_DISK_FULL, MINOR, FAULT_STATE_OPEN);
	new_entry(&entry, ENTRY_FAULT_WRONG);
	entry_add_number(&entry, ARGUMENT_ID, 5000);
	entry_add_text(&entry, ARGUMENT_REASON, "a test");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_row(rows, ROW_TABLE_BAR,
	    &(struct row_bar){ .id = 7 }));
}

static void
new_credential(enum entry_kind kind, const char *name)
{
	new_entry(&entry, kind);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms + DAY_MS);
	if (kind != ENTRY_KEY_PUT)
		entry_add_number(&entry, ARGUMENT_EXPIRES_WALL_MS, 0);
}

static void
used_invitations_make_way(void)
{
	struct row_invitation one = { .expires_ms = 3 * DAY_MS };

	begin();
	store(ROW_TABLE_CLUSTER, &(struct row_cluster){ .name = "farm" });
	for (int i = 0; i < RULES_INVITATIONS_MAX; i++) {
		snprintf(one.id, sizeof(one.id), "i%d", i);
		one.uses = i != 7;
		store(ROW_TABLE_INVITATION, &one);
	}
	new_credential(ENTRY_INVITATION_PUT, "new");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_invitation(rows, "i7"));
	new_credential(ENTRY_INVITATION_PUT, "newer");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
}

static void
expired_tokens_do_not_count(void)
{
	struct row_token one = { .account = "ann", .expires_ms = DAY_MS };

	begin();
	store(ROW_TABLE_ACCOUNT, &(struct row_account){ .name = "ann" });
	for (int i = 0; i < RULES_TOKENS_MAX; i++) {
		snprintf(one.id, sizeof(one.id), "t%d", i);
		store(ROW_TABLE_TOKEN, &one);
	}
	new_credential(ENTRY_TOKEN_PUT, "new");
	entry_add_text(&entry, ARGUMENT_ACCOUNT, "ann");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_TOKEN), 1);
}

/* An expired key without a secret blocks a subject, and must stay. */
static void
expired_keys_make_way(void)
{
	static struct row_key one = { .expires_ms = DAY_MS };

	begin();
	for (int i = 0; i < RULES_KEYS_MAX; i++) {
		snprintf(one.name, sizeof(one.name), "k%d", i);
		snprintf(one.hash, sizeof(one.hash), "%s", i == 7 ? HASH : "");
		store(ROW_TABLE_KEY, &one);
	}
	new_credential(ENTRY_KEY_PUT, "new");
	CU_ASSERT_EQUAL(apply_at_both_levels(), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_key(rows, "k7"));
	new_credential(ENTRY_KEY_PUT, "newer");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LIMIT);
}

static void
lowered_severity_keeps_rank_of_class(void)
{
	const struct row_fault weakest = { .class = FAULT_BACKEND_SLOW };
	const struct fault_space space = { .weakest = &weakest };

	CU_ASSERT_PTR_EQUAL(eviction_choose_fault(&space, FAULT_BACKEND_CRASH,
	    0), &weakest);
	CU_ASSERT_PTR_NULL(eviction_choose_fault(&space, FAULT_BACKEND_SLOW,
	    0));
}

static const struct suite_test tests[] = {
	{ "recent faults make way", recent_faults_make_way },
	{ "worse faults win", worse_faults_win },
	{ "old flap rows expire", old_flap_rows_expire },
	{ "waiting plans make way", waiting_plans_make_way },
	{ "likelier predictions win", likelier_predictions_win },
	{ "the oldest note makes way", oldest_note_makes_way },
	{ "only expired holds make way", only_expired_holds_make_way },
	{ "the oldest threshold makes way", oldest_threshold_makes_way },
	{ "used invitations make way", used_invitations_make_way },
	{ "expired tokens do not count", expired_tokens_do_not_count },
	{ "expired keys make way", expired_keys_make_way },
	{ "a lowered severity keeps the rank of its class",
	    lowered_severity_keeps_rank_of_class },
};

SUITE_MAIN("rules-eviction", tests)
