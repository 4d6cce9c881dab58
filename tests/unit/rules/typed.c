/* A typed value reaches its row, from its arguments or from an older text. */
#include "rules/typed.h"

#include "lib/str.h"
#include "lib/util.h"
#include "rules/applying.h"
#include "tests/unit/vary.h"
#include "text/stored/legacy_text.h"

static struct entry entry;

/* Start an entry with only a text, as an older node would write it. */
static void
begin_entry(unsigned int argument, const char *text)
{
	entry = (struct entry){ 0 };
	(void)entry_add_text(&entry, argument, text);
}

static void
only_the_typed_arguments_mark_an_entry(void)
{
	CHECK(false, typed_is_argument(ARGUMENT_ABSENCE - 1));
	CHECK(true, typed_is_argument(ARGUMENT_ABSENCE));
	CHECK(true, typed_is_argument(ARGUMENT_NOTICE_SEVERITY));
	CHECK(false, typed_is_argument(ARGUMENT_NOTICE_SEVERITY + 1));
}

static void
an_absence_reaches_its_node(void)
{
	struct absence absence = { .kind = ABSENCE_ASLEEP, .wake_address = "a",
		.silent_ms = 1, .silent_offset = 2, .silent_bytes = 3 };
	struct row_node node = { 0 };

	begin_entry(ARGUMENT_REASON, "cut off");
	CHECK(ABSENCE_CUT_OFF, typed_entry_absence(&entry).kind);
	typed_add_absence(&entry, &absence);
	absence = typed_entry_absence(&entry);
	typed_set_absence(&node, "why", &absence);
	absence = typed_get_absence(&node);
	CHECK_TEXT("why", node.state_reason);
	CHECK(ABSENCE_ASLEEP, absence.kind);
	CHECK_TEXT("a", absence.wake_address);
	CHECK(1, absence.silent_ms);
	CHECK(2, absence.silent_offset);
	CHECK(3, absence.silent_bytes);
	node = (struct row_node){ .state_reason = "cut off for 1.5 s" };
	typed_upgrade_row(ROW_TABLE_NODE, &node);
	CHECK_TEXT("cut off for 1.5 s", node.state_reason);
	CHECK(1500, node.silent_ms);
}

static void
a_fault_keeps_its_note_apart(void)
{
	static const char old[] = "a" LEGACY_NOT_REPAIRED "b";
	struct row_fault faults[3] = { { 0 } };

	entry = (struct entry){ 0 };
	typed_add_fault_text(&entry, "a", "b");
	typed_set_fault_text(&faults[0], &entry);
	begin_entry(ARGUMENT_TEXT, old);
	typed_set_fault_text(&faults[1], &entry);
	put_text(faults[2].text, old);
	typed_upgrade_row(ROW_TABLE_FAULT, &faults[2]);
	for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
		CHECK_TEXT(i == 0 ? "a; not repaired: b" : old, faults[i].text);
		CHECK_TEXT("b", faults[i].repair_note);
		CHECK(strlen(faults[i].text) - 1, faults[i].note_bytes);
	}
}

static void
a_prediction_has_measurements(void)
{
	static const char text[] = LEGACY_UNPROVEN "full in 2 min: a";
	struct row_prediction row = { 0 }, old = { 0 };

	begin_entry(ARGUMENT_TEXT, text);
	typed_set_prediction(&row, &entry);
	CHECK(true, row.unproven);
	CHECK(true, row.measurements[0] != '\0');
	put_text(old.text, text);
	typed_upgrade_row(ROW_TABLE_PREDICTION, &old);
	CHECK_TEXT(row.measurements, old.measurements);
	(void)entry_add_text(&entry, ARGUMENT_MEASUREMENTS, "m");
	typed_set_prediction(&row, &entry);
	CHECK_TEXT(text, row.text);
	CHECK(false, row.unproven);
	CHECK_TEXT("m", row.measurements);
}

static void
a_series_reaches_its_plan(void)
{
	static const char why[] = "{\"series\":{\"rest\":[\"a\",\"b\"],"
	    "\"id\":1,\"model\":\"m\",\"version\":\"v\",\"tolerance\":2},"
	    "\"risk\":{\"base\":3}}";
	static const struct plan_series given = { .id = 1, .model = "m",
		.version = "v", .tolerance = 2, .rest = "a b" };
	struct row_plan plans[3] = { { 0 } };
	struct plan_series series;

	begin_entry(ARGUMENT_WHY, "{}");
	typed_add_series(&entry, &given);
	(void)entry_add_text(&entry, ARGUMENT_MEASUREMENTS, "m");
	typed_set_why(&plans[0], &entry);
	CHECK_TEXT("{}", plans[0].why);
	begin_entry(ARGUMENT_WHY, why);
	typed_set_why(&plans[1], &entry);
	put_text(plans[2].why, why);
	put_text(plans[2].end_reason, LEGACY_WITHDRAWN "x");
	typed_upgrade_row(ROW_TABLE_PLAN, &plans[2]);
	CHECK(PLAN_END_WITHDRAWN, plans[2].end_code);
	CHECK_TEXT("x", typed_get_end_detail(&plans[2]));
	for (size_t i = 0; i < ARRAY_SIZE(plans); i++) {
		series = (struct plan_series){ 0 };
		typed_get_series(&plans[i], &series);
		CHECK(given.id, series.id);
		CHECK_TEXT(given.model, series.model);
		CHECK_TEXT(given.version, series.version);
		CHECK(given.tolerance, series.tolerance);
		CHECK_TEXT(given.rest, series.rest);
		CHECK(true, plans[i].measurements[0] != '\0');
	}
}

#define UNLOAD	"0 5 model.unload n1 n1/a "
#define RESTORE	"0 5 settings.restore n1 n1/a "

static void
steps_have_typed_input(void)
{
	static const struct {
		const char		*text, *argument;
		struct step_input	 input;
	} cases[] = {
		{ UNLOAD "m 9 1 0 0 1 0", "m by-force", { "m", 1, 0 } },
		{ UNLOAD "m%20by-force 9 1 0 0", "m by-force", { "m", 1, 0 } },
		{ UNLOAD "m%20by-force 9 1 0 0 0 0", "m by-force",
		    { "m by-force", 0, 0 } },
		{ RESTORE "m 9 1 0 0 0 31", "offer=1f m", { "m", 0, 31 } },
		{ RESTORE "offer=1f%20m 9 1 0 0", "offer=1f m",
		    { "m", 0, 31 } },
		{ RESTORE "offer=1f 9 1 0 0 0 0", "offer=0 offer=1f",
		    { "offer=1f", 0, 0 } },
		{ "0 5 disk.clean n1 n1 /a 9 1 0 0 0 999999999999999999", "/a",
		    { "/a", 0, MEASUREMENT_MAX } },
	};
	static const char *const wrong[] = {
		UNLOAD "m 9 1 0 0 1", UNLOAD "m 9 1 0 0 01 0",
		UNLOAD "m 9 1 0 0 1 -1", UNLOAD "m 9 1 0 0 1 0 0",
		UNLOAD "m 9 1 0 0 1 99999999999999999999",
		UNLOAD "m 9 1 0 0 1 0;1 5 watch n1 n1 - 9 1 0 0",
	};
	struct row_step steps[PLAN_STEPS_MAX];
	struct step_input input;
	size_t count, i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL_FATAL(plan_text_read(cases[i].text,
		    FEATURE_EMBEDDINGS, steps, &count), 0);
		input = step_get_input(steps);
		CU_ASSERT_STRING_EQUAL(steps[0].argument, cases[i].argument);
		CU_ASSERT_STRING_EQUAL(input.operand, cases[i].input.operand);
		CU_ASSERT_EQUAL(input.flags, cases[i].input.flags);
		CU_ASSERT_EQUAL(input.number, cases[i].input.number);
	}
	for (i = 0; i < ARRAY_SIZE(wrong); i++)
		CU_ASSERT_NOT_EQUAL(plan_text_read(wrong[i], FEATURE_EMBEDDINGS,
		    steps, &count), 0);
	CU_ASSERT_NOT_EQUAL(plan_text_read(cases[0].text,
	    FEATURE_EMBEDDINGS - 1, steps, &count), 0);
}

static void
a_step_has_its_input_in_both_forms(void)
{
	struct row_step step = { .operation = OPERATION_MODEL_UNLOAD };
	struct row_step old = step;

	step_set_input(&step, "m", STEP_FORCE, 3);
	CHECK_TEXT("m", step.operand);
	CHECK(STEP_FORCE, step.flags);
	CHECK(3, step.number);
	CHECK_TEXT("m by-force", step.argument);
	put_text(old.argument, step.argument);
	typed_upgrade_row(ROW_TABLE_STEP, &old);
	CHECK_TEXT("m", old.operand);
	CHECK(STEP_FORCE, old.flags);
	begin_entry(ARGUMENT_MEASUREMENTS, "m");
	entry.kind = ENTRY_STEP_RESULT;
	typed_set_result(&step, &entry, "done");
	CHECK_TEXT("done", step.result);
	CHECK_TEXT("m", step.measurements);
}

static void
a_delivery_reaches_its_audit_record(void)
{
	struct notice_delivery delivery;
	struct row_audit row = { 0 };

	for (int severity = -1; severity <= 1; severity++) {
		delivery = (struct notice_delivery){ .kind = DELIVERY_NONE + 1,
			.receiver = "r", .plan = 2, .severity = severity };
		entry = (struct entry){ 0 };
		typed_add_delivery(&entry, &delivery);
		typed_set_delivery(&row, &entry);
		delivery = typed_get_delivery(&row);
		CHECK(DELIVERY_NONE + 1, delivery.kind);
		CHECK_TEXT("r", delivery.receiver);
		CHECK(2, delivery.plan);
		CHECK(severity, delivery.severity);
	}
	entry = (struct entry){ 0 };
	typed_set_delivery(&row, &entry);
	CHECK(DELIVERY_NONE, row.notice_kind);
	CHECK_TEXT("", row.notice_receiver);
}

int
main(int argc, char **argv)
{
	static const struct suite_test tests[] = {
		{ "only the typed arguments mark an entry",
		    only_the_typed_arguments_mark_an_entry },
		{ "an absence reaches its node", an_absence_reaches_its_node },
		{ "a fault keeps its note apart",
		    a_fault_keeps_its_note_apart },
		{ "a prediction has measurements",
		    a_prediction_has_measurements },
		{ "a series reaches its plan", a_series_reaches_its_plan },
		{ "a step has its input in both forms",
		    a_step_has_its_input_in_both_forms },
		{ "steps have a typed input", steps_have_typed_input },
		{ "a delivery reaches its audit record",
		    a_delivery_reaches_its_audit_record },
	};

	return suite_run("typed", tests, ARRAY_SIZE(tests), argc, argv);
}
