/*
 * Follow model.offgpu from a node's report, through the leader and the real
 * rules, to a default receiver, in virtual time.
 */
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "core/faults/reconcile.h"
#include "core/notify/notice.h"
#include "core/plan/planner.h"
#include "lib/str.h"
#include "rules/bar.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/priority.h"
#include "rules/strategy.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"
#include "text/fault_text.h"

#define TARGET	"n1/ollama"
#define MINOR	DROVER_SEVERITY_MINOR
#define MAJOR	DROVER_SEVERITY_MAJOR

static struct finding_standing standing[4];
static struct findings node;
static struct reconciler *leader;
static struct config_notify_entry receiver;
static struct notices notices;
static char title[NOTICE_TITLE_BYTES];
static char message[FAULT_SUMMARY_BYTES];
static int64_t room_milli;

static int64_t
get_room(void *context, int64_t class, const char *target)
{
	(void)context;
	(void)class;
	(void)target;
	return room_milli;
}

static void
begin(int64_t room)
{
	static char all[] = "*", none[] = "", url[] = "https://h/x";

	state_drop(rows);
	reconcile_free(leader);
	notices_free(&notices);
	rows = state_of_level(FEATURE_NEWEST);
	leader = reconcile_new("n1",
	    &(struct reconcile_calls){ .room_milli = get_room });
	now_ms = 1000000;
	room_milli = room;
	node = (struct findings){ .run = 1, .revision = 1, .gap_ms = 30000,
		.level = FEATURE_NEWEST, .standing = standing };
	receiver = (struct config_notify_entry){ .name = none, .class = all,
		.node = all, .quiet = none, .delay_ms = 10000, .webhook = url,
		.severity = CONFIG_NOTIFY_MAJOR, .group = true };
}

static struct finding_standing *
find(const char *model, bool is_major)
{
	struct finding_standing *one = &standing[node.standing_count++];

	*one = (struct finding_standing){ .class = FAULT_MODEL_OFFGPU,
		.since_ms = now_ms, .confidence_ppm = 990000,
		.is_major = is_major, .text = "the context does not fit" };
	findings_set_place(&one->place, TARGET, model);
	return one;
}

static void
send_report(void)
{
	char *bytes = findings_write(&node, now_ms, true);

	CU_ASSERT_EQUAL(reconcile_store_report(leader, "n1", bytes,
	    strlen(bytes), now_ms), 0);
	free(bytes);
}

static void
lead(void)
{
	static char request[32];
	static unsigned int count;
	struct entry entry;

	for (int i = 0; reconcile_build_entry(leader, rows, now_ms, now_ms,
	    &entry); i++) {
		CU_ASSERT_FATAL(i < 20);
		str_setf(request, sizeof(request), "w%u", ++count);
		entry.request = request;
		entry.cluster_ms = entry.wall_ms = now_ms;
		entry.version = ENTRY_VERSION;
		CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	}
}

/* Let time pass.  Returns the number of notifications, and keeps the last. */
static int
run(int seconds)
{
	struct fault_groups groups;
	struct notices_now now = { .entry = &receiver, .state = rows,
		.groups = &groups };
	struct fault_notice notice;
	int count = 0;

	while (seconds-- > 0) {
		now.now_ms = now_ms += 1000;
		send_report();
		lead();
		CU_ASSERT_EQUAL_FATAL(fault_groups_build(&groups, rows), 0);
		for (; notices_next(&notices, &now, &notice); count++) {
			CU_ASSERT_FATAL(count < 20);
			notice_title(&notice, title);
			str_clip(message, sizeof(message), notice.text);
			notices_went(&notices, &notice, true, now_ms);
		}
		fault_groups_free(&groups);
	}
	return count;
}

static const struct row_fault *
fault_of(const char *model)
{
	const struct row_fault *fault = state_recent_fault_of(rows,
	    FAULT_MODEL_OFFGPU, TARGET, model);

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	return fault;
}

static bool
is_open(const char *model)
{
	const struct row_fault *fault = state_recent_fault_of(rows,
	    FAULT_MODEL_OFFGPU, TARGET, model);

	return fault != NULL && fault->open_ms != 0 && fault->end_ms == 0;
}

static int
call(enum entry_kind kind, int64_t id)
{
	struct entry entry;

	new_entry(&entry, kind);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_REASON, "it is wanted");
	return apply(&entry);
}

static int64_t
propose_restart(const struct row_fault *fault)
{
	struct entry entry;

	new_system_entry(&entry, ENTRY_PLAN_PROPOSE);
	entry_add_number(&entry, ARGUMENT_FAULT, fault->id);
	entry_add_number(&entry, ARGUMENT_REVISION, fault->revision);
	entry_add_number(&entry, ARGUMENT_STRATEGY, STRATEGY_BACKEND_RESTART);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 5 backend.restart n1 " TARGET " - 1000 2 0 0");
	entry_add_number(&entry, ARGUMENT_MODE, PLAN_MODE_MANUAL);
	entry_add_number(&entry, ARGUMENT_RISK, 16);
	entry_add_text(&entry, ARGUMENT_REASON, "start it again");
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	return state_meta(rows)->applied_index;
}

static void
severity_ignores_spare_capacity(void)
{
	for (int ample = 0; ample <= 1; ample++) {
		begin(ample ? PRIORITY_AMPLE_MILLI : 0);
		find("a", false);
		CU_ASSERT_EQUAL(run(600), 0);
		CU_ASSERT_EQUAL(fault_of("a")->severity, MINOR);
		find("b", true);
		CU_ASSERT_EQUAL(run(32), 1);
		CU_ASSERT_STRING_EQUAL(title,
		    "major: model.offgpu of " TARGET " b");
	}
}

static void
escalation_is_logged_and_reported_at_once(void)
{
	for (int was_told = 0; was_told <= 1; was_told++) {
		begin(0);
		if (was_told)
			receiver.severity = CONFIG_NOTIFY_MINOR;
		find("a", false);
		CU_ASSERT_EQUAL(run(40), was_told);
		findings_set_major(&node, &standing[0], true);
		CU_ASSERT_EQUAL(node.revision, 2);
		CU_ASSERT_EQUAL(run(1), 1);
		CU_ASSERT_EQUAL(fault_of("a")->severity, MAJOR);
		CU_ASSERT_EQUAL(run(600), 0);
	}
}

static void
new_reason_replaces_stored_text(void)
{
	begin(0);
	find("a", false);
	run(15);
	str_set(standing[0].text, sizeof(standing[0].text), "a game holds it");
	run(1);
	CU_ASSERT_STRING_EQUAL(fault_of("a")->text, "a game holds it");
}

static void
models_of_one_server_give_one_notification(void)
{
	int64_t plan;

	begin(0);
	find("a", true);
	CU_ASSERT_EQUAL(run(4), 0);
	find("b", true);
	CU_ASSERT_EQUAL(run(8), 0);
	plan = propose_restart(fault_of("a"));
	CU_ASSERT_EQUAL(run(600), 1);
	CU_ASSERT_PTR_EQUAL(cover_find(rows, fault_of("b")),
	    state_plan(rows, plan));
	node.standing_count = 0;
	CU_ASSERT_EQUAL(run(600), 1);
}

static void
find_on_node(enum fault_class class)
{
	struct finding_standing *one = find("", false);

	one->class = class;
	findings_set_place(&one->place, "n1", "");
}

/* Add a model.failing fault, and return the number of notifications. */
static int
fail_model(bool is_symptom)
{
	int count;

	find("a", false)->class = FAULT_MODEL_FAILING;
	count = run(60);
	CU_ASSERT_EQUAL(correlate_cause(rows, state_fault_of(rows,
	    FAULT_MODEL_FAILING, TARGET, "a")) != NULL, is_symptom);
	return count;
}

static void
gpu_faults_explain_a_failing_model(void)
{
	static const enum fault_class roots[] = { FAULT_GPU_MISSING,
		FAULT_GPU_XID, FAULT_GPU_ECC, FAULT_GPU_LOST };

	for (size_t i = 0; i < sizeof(roots) / sizeof(roots[0]); i++) {
		begin(0);
		find_on_node(roots[i]);
		CU_ASSERT_EQUAL(run(120), 1);
		/* The first notification did not say that clients fail. */
		CU_ASSERT_EQUAL(fail_model(true), 1);
		begin(0);
		find_on_node(roots[i]);
		CU_ASSERT_EQUAL(fail_model(true), 1);
	}
}

static void
old_missing_gpu_explains_no_failure(void)
{
	begin(0);
	find_on_node(FAULT_GPU_MISSING);
	CU_ASSERT_EQUAL(run(3600), 1);
	CU_ASSERT_EQUAL(fail_model(false), 1);
}

static void
unreported_gpu_fault_hides_no_failure(void)
{
	begin(PRIORITY_AMPLE_MILLI);
	find_on_node(FAULT_GPU_MISSING);
	CU_ASSERT_EQUAL(run(120), 0);
	CU_ASSERT_EQUAL(fail_model(true), 1);
}

static void
gpu_fault_hides_no_model(void)
{
	begin(PRIORITY_AMPLE_MILLI);
	find_on_node(FAULT_GPU_MISSING);
	find("a", false);
	CU_ASSERT_EQUAL(run(600), 0);
	CU_ASSERT_PTR_NULL(correlate_cause(rows, fault_of("a")));
	findings_set_major(&node, &standing[1], true);
	CU_ASSERT_EQUAL(run(1), 1);
	CU_ASSERT_PTR_NOT_NULL(correlate_cause(rows, fault_of("a")));
}

static void
mark_ends_fault_and_plan_without_a_repair(void)
{
	int64_t id, plan;

	begin(0);
	find("a", false);
	run(15);
	id = fault_of("a")->id;
	plan = propose_restart(fault_of("a"));
	CU_ASSERT_EQUAL(run(30), 1);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, id), REPLY_OK);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, id), REPLY_UNCHANGED);
	CU_ASSERT_FALSE(is_open("a"));
	CU_ASSERT_PTR_NOT_NULL(strstr(fault_of("a")->text, "as intended by"));
	CU_ASSERT_EQUAL(state_plan(rows, plan)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_ARM), 0);
	CU_ASSERT_EQUAL(run(7200), 1);
	CU_ASSERT_STRING_EQUAL(title, "intended: model.offgpu of " TARGET " a");
	CU_ASSERT_FALSE(is_open("a"));
	/* The mark concerns one model, and outlives its fault. */
	find("b", false);
	run(15);
	CU_ASSERT_TRUE(is_open("b"));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_RIGHT, id), REPLY_OK);
	run(1);
	CU_ASSERT_TRUE(is_open("a"));
}

static void
unapproved_plan_is_no_repair(void)
{
	begin(0);
	find("a", true);
	run(15);
	propose_restart(fault_of("a"));
	CU_ASSERT_TRUE(run(60) > 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(message, "the context does not fit"));
	CU_ASSERT_PTR_NULL(strstr(message, "being repaired"));
}

static void
mark_concerns_one_backend(void)
{
	static const char *const targets[] = { TARGET, "n2/ollama", "n1/b" };

	begin(0);
	find("a", false);
	run(15);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
	    REPLY_OK);
	for (size_t i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(bar_stops(rows, &(struct bar_finding){
		    .class = FAULT_MODEL_OFFGPU, .target = targets[i],
		    .device = "a" }), i == 0);
}

static void
mark_accepts_only_its_severity(void)
{
	begin(0);
	find("a", false);
	run(15);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
	    REPLY_OK);
	CU_ASSERT_EQUAL(run(700), 0);
	findings_set_major(&node, &standing[0], true);
	CU_ASSERT_EQUAL(run(32), 1);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
	    REPLY_OK);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_BAR), 1);
	run(700);
	CU_ASSERT_FALSE(is_open("a"));
	findings_set_major(&node, &standing[0], false);
	CU_ASSERT_EQUAL(run(700), 0);
	CU_ASSERT_FALSE(is_open("a"));
}

static void
false_alarm_becomes_a_mark_at_the_new_level(void)
{
	begin(0);
	set_level(rows, FEATURE_OFFLOAD - 1);
	find("a", false);
	find("b", false);
	run(15);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
	    REPLY_LEVEL_TOO_LOW);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, fault_of("a")->id), REPLY_OK);
	CU_ASSERT_PTR_NULL(bar_find_fault_mark(rows, fault_of("a")));
	set_level(rows, FEATURE_OFFLOAD);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, fault_of("b")->id), REPLY_OK);
	run(1);
	CU_ASSERT_FALSE(is_open("a"));
	findings_set_major(&node, &standing[0], true);
	run(1);
	CU_ASSERT_TRUE(is_open("a"));
	run(7200);
	CU_ASSERT_FALSE(is_open("b"));
}

static void
false_alarm_hides_no_gpu_error(void)
{
	int64_t id;

	begin(0);
	find("a", true);
	run(15);
	id = fault_of("a")->id;
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_OK);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_UNCHANGED);
	CU_ASSERT_PTR_NOT_NULL(bar_find_mark(rows, TARGET, "a",
	    DROVER_SEVERITY_MINOR));
	run(700);
	CU_ASSERT_TRUE(is_open("a"));
	/* Nor does it weaken a mark that the operator has set on purpose. */
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, id), REPLY_OK);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_WRONG, id), REPLY_UNCHANGED);
	run(700);
	CU_ASSERT_FALSE(is_open("a"));
}

static void
mark_replaces_the_note_on_the_repair(void)
{
	char symptom[FAULT_TEXT_BYTES];
	struct row_fault *fault;

	for (int is_long = 0; is_long < 2; is_long++) {
		begin(0);
		find("a", false);
		run(15);
		fault = malloc(sizeof(*fault));
		CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
		*fault = *fault_of("a");
		fault->state = FAULT_STATE_ESCALATED;
		str_fmt(symptom, sizeof(symptom), "%0*d", is_long ? 690 : 9, 0);
		fault->note_bytes = (int64_t)fault_text_format(fault->text,
		    sizeof(fault->text), symptom, "a restart cannot help");
		CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, fault),
		    0);
		CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
		    REPLY_OK);
		fault_text_symptom(symptom, fault_of("a")->text,
		    fault_of("a")->note_bytes);
		CU_ASSERT_PTR_NOT_NULL(strstr(symptom,
		    "0; marked as intended by "));
	}
}

static void
put_bar(int64_t id, enum bar_kind kind)
{
	struct row_bar *bar = calloc(1, sizeof(*bar));

	CU_ASSERT_PTR_NOT_NULL_FATAL(bar);
	*bar = (struct row_bar){ .id = id, .kind = kind, .made_ms = id };
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_BAR, bar), 0);
}

static void
full_table_keeps_its_marks(void)
{
	const struct row_bar newest = { .id = 1000 + RULES_BARS_MAX };

	begin(0);
	for (int i = 1; i <= RULES_BARS_MAX; i++)
		put_bar(1000 + i, i < RULES_BARS_MAX ? BAR_INTENDED :
		    BAR_LASTING);
	find("a", false);
	find("b", false);
	run(15);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("a")->id),
	    REPLY_OK);
	CU_ASSERT_PTR_NULL(state_row(rows, ROW_TABLE_BAR, &newest));
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, fault_of("b")->id),
	    REPLY_LIMIT);
}

/* The finding of a model that stays on the CPU never ends. */
static void
minor_finding_releases_no_anomalies(void)
{
	begin(0);
	find("a", false);
	find("", false)->class = FAULT_BACKEND_UNUSUAL;
	run(1);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_FAULT), 1);
	findings_set_major(&node, &standing[0], true);
	run(1);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_FAULT), 2);
}

static void
other_classes_are_refused(void)
{
	begin(0);
	find("a", false)->class = FAULT_MODEL_FAILING;
	run(1);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED,
	    state_meta(rows)->applied_index), REPLY_NOT_OFFGPU);
	CU_ASSERT_EQUAL(call(ENTRY_FAULT_INTENDED, 9999), REPLY_NO_FAULT);
}

static const struct suite_test tests[] = {
	{ "the severity ignores spare capacity",
	    severity_ignores_spare_capacity },
	{ "an escalation is logged and reported at once",
	    escalation_is_logged_and_reported_at_once },
	{ "a new reason replaces the stored text",
	    new_reason_replaces_stored_text },
	{ "the models of one server give one notification",
	    models_of_one_server_give_one_notification },
	{ "a GPU's fault hides no model", gpu_fault_hides_no_model },
	{ "a GPU's faults explain a failing model",
	    gpu_faults_explain_a_failing_model },
	{ "a GPU that has long been missing explains no failure",
	    old_missing_gpu_explains_no_failure },
	{ "an unreported fault of a GPU hides no failure",
	    unreported_gpu_fault_hides_no_failure },
	{ "an unapproved plan is no repair", unapproved_plan_is_no_repair },
	{ "a mark concerns one backend", mark_concerns_one_backend },
	{ "a mark ends the fault and its plan without a repair",
	    mark_ends_fault_and_plan_without_a_repair },
	{ "a mark accepts only its severity", mark_accepts_only_its_severity },
	{ "a false alarm becomes a mark at the new level",
	    false_alarm_becomes_a_mark_at_the_new_level },
	{ "a false alarm hides no GPU error", false_alarm_hides_no_gpu_error },
	{ "a mark replaces the note on the repair",
	    mark_replaces_the_note_on_the_repair },
	{ "a full table keeps its marks", full_table_keeps_its_marks },
	{ "a minor finding releases no anomalies",
	    minor_finding_releases_no_anomalies },
	{ "other classes are refused", other_classes_are_refused },
};

SUITE_MAIN("core-offgpu", tests)
