/* Test the upgrades from the state formats 11 and 12. */
#include <stdlib.h>

#include "lib/file.h"
#include "rules/absence.h"
#include "rules/plan_series.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "rules/typed.h"
#include "store/state_sql.h"
#include "tests/unit/store/old_texts.h"
#include "tests/unit/store/place.h"
#include "tests/unit/suite.h"

/* The model in format-12.sql, whose name has the 64 bytes that it allows. */
#define LONGEST_MODEL \
	"hf.co/bartowski/mistral-small-3.2-24b-instruct-2506-gguf:q4_k_xl"

static struct cluster_state *rows;
static struct state *state;

static void
open_state(const char *name)
{
	struct state_report report;

	rows = state_new();
	CU_ASSERT_EQUAL_FATAL(state_open(&state, place_of(name), &report), 0);
	CU_ASSERT_EQUAL_FATAL(state_load(state, rows), 0);
}

static void
open_dump(const char *path)
{
	static char sql[65536];
	sqlite3 *db;

	place();
	place_empty();
	CU_ASSERT_FATAL(file_read_text(path, 0, sql, sizeof(sql)) > 0);
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(place_of("state"), &db), SQLITE_OK);
	CU_ASSERT_EQUAL(sql_run(db, sql), 0);
	sqlite3_close(db);
	open_state("state");
}

static void
open_format_11(void)
{
	open_dump(FORMAT_11);
}

/* Check that the file is migrated and matches the model, and close it. */
static void
check_and_close(void)
{
	struct cluster_state *before = rows;
	int64_t version = 0;

	state_close(state);
	open_state("state");
	CU_ASSERT(state_equal(before, rows));
	(void)sql_number(state->db, "PRAGMA user_version", &version);
	CU_ASSERT_EQUAL(version, STATE_VERSION);
	state_close(state);
	state_drop(before);
	state_drop(rows);
}

/* Propose an entry as the leader does, and return its index. */
static int64_t
propose(const struct entry *entry)
{
	struct entry logged = *entry;
	int reply = old_texts_apply(state, rows, &logged);

	CU_ASSERT_FATAL(reply == REPLY_OK || reply == REPLY_ACCEPTED);
	return state_meta(rows)->applied_index;
}

static void
raise_level(void)
{
	struct entry entry = { .kind = ENTRY_FEATURE_LEVEL };

	entry_add_number(&entry, ARGUMENT_LEVEL, FEATURE_TYPED);
	propose(&entry);
}

static int
copy_delivery(void *delivery, const struct row_audit *row)
{
	*(struct notice_delivery *)delivery = typed_get_delivery(row);
	return 0;
}

static void
check_last_delivery(enum delivery_kind kind, int64_t plan, int64_t severity)
{
	struct notice_delivery delivery = { .kind = DELIVERY_NONE };

	(void)state_audit_read(state, &(struct state_audit_query){ .limit = 1 },
	    copy_delivery, &delivery);
	CU_ASSERT_STRING_EQUAL(delivery.receiver, "night");
	CU_ASSERT_EQUAL(delivery.kind, kind);
	CU_ASSERT(delivery.plan == plan && delivery.severity == severity);
}

static void
format_11_opens_with_values(void)
{
	const struct row_plan *plan;
	const struct row_step *step;

	open_format_11();
	CU_ASSERT(absence_is_asleep(state_node(rows, "n1")));
	CU_ASSERT_STRING_EQUAL(state_node(rows, "n1")->wake_address, "0a:0b");
	CU_ASSERT_STRING_EQUAL(state_fault(rows, OLD_FAULT)->repair_note,
	    "no garbage");
	CU_ASSERT(state_prediction(rows, OLD_PREDICTION)->unproven == 1);
	plan = state_plan(rows, OLD_PLAN);
	CU_ASSERT(plan_is_withdrawn(plan));
	CU_ASSERT_STRING_EQUAL(plan->series_rest, "n1/b n1/c");
	step = state_step(rows, OLD_PLAN, 0);
	CU_ASSERT_STRING_EQUAL(step->operand, "tiny");
	CU_ASSERT_EQUAL(step->flags, STEP_PEER);
	CU_ASSERT_EQUAL(measurements_decode(step->measurements)
	    .value[MEASUREMENT_GENERATION], 41070);
	CU_ASSERT_EQUAL(state_step(rows, OLD_PLAN, 1)->number, 7);
	check_last_delivery(DELIVERY_OPEN, 9, 3);
	check_and_close();
}

/* state_equal() also compares both hash chains and the checksum. */
static void
replay_matches_the_release(void)
{
	open_format_11();
	check_and_close();
	open_state("replayed");
	CU_ASSERT(old_texts_write(state, rows));
	check_and_close();
}

static void
check_absence(enum node_found found, const char *reason, enum absence_kind kind)
{
	struct entry entry = { .kind = ENTRY_NODE_STATE };
	const struct absence absence = { .kind = kind };

	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_STATE, found);
	entry_add_text(&entry, ARGUMENT_REASON, reason);
	typed_add_absence(&entry, &absence);
	propose(&entry);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->absence, kind);
}

static void
check_absences(void)
{
	check_absence(NODE_SUSPECT, "cut off power?", ABSENCE_NONE);
	check_absence(NODE_SUSPECT, "isolated", ABSENCE_CUT_OFF);
	check_absence(NODE_DOWN, "sleeping", ABSENCE_ASLEEP);
	check_absence(NODE_DOWN, "halted", ABSENCE_STOPPED);
}

static void
wording_is_free(void)
{
	open_format_11();
	raise_level();
	check_absences();
	check_and_close();
}

static void
typed_rows_are_not_parsed(void)
{
	const struct notice_delivery over = { DELIVERY_OVER, "night", 0, -1 };
	struct entry entry = { .kind = ENTRY_NOTICE_SENT };

	open_format_11();
	raise_level();
	entry_add_number(&entry, ARGUMENT_ID, OLD_FAULT);
	entry_add_text(&entry, ARGUMENT_TEXT, "day: open P3 as major");
	typed_add_delivery(&entry, &over);
	propose(&entry);
	check_last_delivery(DELIVERY_OVER, 0, -1);

	entry = (struct entry){ .kind = ENTRY_FAULT_CLEAR };
	entry_add_number(&entry, ARGUMENT_ID, OLD_FAULT);
	typed_add_fault_text(&entry, "a check says; not mended: x", "");
	propose(&entry);
	CU_ASSERT_STRING_EQUAL(state_fault(rows, OLD_FAULT)->repair_note, "");
	check_and_close();
}

static void
operator_reason_is_not_a_withdrawal(void)
{
	struct entry entry = { .kind = ENTRY_BENCH };
	int64_t id;

	open_format_11();
	raise_level();
	entry_add_target(&entry, "n2/a");
	entry_add_text(&entry, ARGUMENT_REASON, "benchmark");
	entry_add_text(&entry, ARGUMENT_NODE, "n2");
	entry_add_number(&entry, ARGUMENT_STRATEGY, STRATEGY_BENCH);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 5 model.bench n2 n2/a tiny 9000 1 0 0");
	id = propose(&entry);
	entry = (struct entry){ .kind = ENTRY_PLAN_REJECT,
		.caller = { "alice", "", ROLE_OPERATOR, VIA_LOCAL } };
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_REASON, "withdrawn: not today");
	propose(&entry);
	CU_ASSERT_FALSE(plan_is_withdrawn(state_plan(rows, id)));
	check_and_close();
}

static void
typed_fields_are_checksummed(void)
{
	char why[128];

	open_format_11();
	raise_level();
	check_absences();
	CU_ASSERT_EQUAL(state_check(state->db, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(sql_run(state->db, "UPDATE node SET absence = 0"), 0);
	CU_ASSERT_NOT_EQUAL(state_check(state->db, why, sizeof(why)), 0);
	state_close(state);
	state_drop(rows);
}

/* Opening also verifies the checksum that the release computed. */
static void
format_12_opens_with_values(void)
{
	const struct row_plan *plan;
	const struct row_step *step;
	bool named = false;

	open_dump(FORMAT_12);
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_key(rows, "team"));
	CU_ASSERT_EQUAL(strlen(state_key(rows, "team")->models), 127);
	CU_ASSERT_PTR_NOT_NULL(state_placement(rows, LONGEST_MODEL));
	plan = state_at(rows, ROW_TABLE_PLAN, 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	CU_ASSERT_STRING_EQUAL(plan->device, LONGEST_MODEL);
	STATE_EACH(step, rows, STEP)
		named |= strcmp(step->operand, LONGEST_MODEL) == 0;
	CU_ASSERT_TRUE(named);
	CU_ASSERT(state_count(rows, ROW_TABLE_FAULT) > 0);
	check_and_close();
}

static void
format_12_accepts_a_long_list(void)
{
	struct entry entry = { .kind = ENTRY_FEATURE_LEVEL };
	char models[129] = "";

	open_dump(FORMAT_12);
	entry_add_number(&entry, ARGUMENT_LEVEL, FEATURE_GROUPS);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", FEATURE_GROUPS);
	propose(&entry);
	for (size_t length = 127; length <= 128; length++) {
		memset(models, 'm', length);
		entry = (struct entry){ .kind = ENTRY_KEY_PUT,
			.caller = { "alice", "", ROLE_ADMIN, VIA_LOCAL } };
		entry_add_target(&entry, "ann");
		entry_add_number(&entry, ARGUMENT_SUBJECT, 1);
		entry_add_text(&entry, ARGUMENT_MODELS, models);
		propose(&entry);
		check_and_close();
		open_state("state");
	}
	CU_ASSERT_STRING_EQUAL(state_key(rows, "ann")->models, models);
	CU_ASSERT_PTR_NOT_NULL(state_placement(rows, LONGEST_MODEL));
	check_and_close();
}

/* An entry without typed values may be applied after the level has risen. */
static void
old_entry_of_leader_is_a_withdrawal(void)
{
	const struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK,
		.caller.via = VIA_SYSTEM };
	struct row_plan plan = { 0 };

	open_format_11();
	raise_level();
	CU_ASSERT_TRUE(typed_is_enabled(rows));
	typed_set_end_reason(&plan, rows, &entry, "withdrawn: it is busy");
	CU_ASSERT_EQUAL(plan.end_code, PLAN_END_WITHDRAWN);
	CU_ASSERT_STRING_EQUAL(typed_get_end_detail(&plan), "it is busy");
	state_close(state);
	state_drop(rows);
}

static void
halt_is_read_from_code_or_old_label(void)
{
	struct row_plan plan = { .strategy = STRATEGY_ROLLOUT,
		.state = PLAN_STATE_SUCCEEDED, .end_reason = "halted: slow" };
	struct entry entry = { .kind = ENTRY_PLAN_VERDICT };

	CU_ASSERT_STRING_EQUAL(plan_get_halt_reason(&plan), "slow");
	/* The text is now an operator's reason. */
	plan.end_code = PLAN_END_ROLLBACK_WAITS;
	CU_ASSERT_PTR_NULL(plan_get_halt_reason(&plan));
	entry_add_number(&entry, ARGUMENT_END_CODE, PLAN_END_HALTED);
	CU_ASSERT_EQUAL(rules_level(&entry), FEATURE_EMBEDDINGS);
}

static void
failed_migration_is_rolled_back(void)
{
	open_format_11();
	CU_ASSERT_EQUAL(sql_run(state->db,
	    "DROP TABLE plan; PRAGMA user_version = 11"), 0);
	CU_ASSERT_NOT_EQUAL(state_migrate(state->db), 0);
	CU_ASSERT_TRUE(sqlite3_get_autocommit(state->db));
	state_close(state);
	state_drop(rows);
}

static const struct suite_test tests[] = {
	{ "format 11 opens with its values", format_11_opens_with_values },
	{ "a replay matches release 0.6.0", replay_matches_the_release },
	{ "a halt is read from its code or its old label",
	    halt_is_read_from_code_or_old_label },
	{ "wording is free", wording_is_free },
	{ "typed rows are not parsed", typed_rows_are_not_parsed },
	{ "an operator's reason is not a withdrawal",
	    operator_reason_is_not_a_withdrawal },
	{ "typed fields are checksummed", typed_fields_are_checksummed },
	{ "format 12 opens with its values", format_12_opens_with_values },
	{ "format 12 accepts a long list", format_12_accepts_a_long_list },
	{ "the leader's old entry is a withdrawal",
	    old_entry_of_leader_is_a_withdrawal },
	{ "a failed migration is rolled back",
	    failed_migration_is_rolled_back },
};

SUITE_MAIN("store-typed", tests)
