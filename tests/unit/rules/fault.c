/* Tests of a fault's life cycle in the state machine. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "rules/fault.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

#define CONFIRM_MS	10000	/* for disk.full */

static struct cluster_state *state;
static struct changes changes;
static int64_t now_ms, downtime_ms;
static char request[32];
static size_t acts;

static void
begin(void)
{
	state_drop(state);
	state = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	CU_ASSERT_EQUAL_FATAL(fault_kind_find(FAULT_DISK_FULL)->confirm_ms,
	    CONFIRM_MS);
	now_ms = 1000;
	downtime_ms = 0;
}

static void
new_entry(struct entry *entry, enum entry_kind kind)
{
	snprintf(request, sizeof(request), "q%lld",
	    (long long)state_meta(state)->applied_index);
	begin_entry(entry, kind, request);
	entry->cluster_ms = now_ms;
	entry->wall_ms = 5000000 + now_ms + downtime_ms;
}

static int
apply(const struct entry *entry)
{
	static struct made made;
	size_t i;
	int reply;

	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(state,
	    state_meta(state)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	acts = 0;
	for (i = 0; i < changes.count; i++)
		acts += changes.list[i].table == ROW_TABLE_AUDIT;
	reply = changes.result.reply;
	CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
	return reply;
}

static int
see(int64_t class, const char *target, const char *text)
{
	struct entry entry;

	new_entry(&entry, ENTRY_FAULT_SEEN);
	as_system(&entry);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, class);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, 3);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 900000);
	entry_add_text(&entry, ARGUMENT_TEXT, text);
	return apply(&entry);
}

static int
on_fault(enum entry_kind kind, int64_t id)
{
	struct entry entry;

	new_entry(&entry, kind);
	if (kind != ENTRY_FAULT_ACKNOWLEDGE)
		as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	return apply(&entry);
}

static const struct row_fault *
only(void)
{
	CU_ASSERT_EQUAL_FATAL(state_count(state, ROW_TABLE_FAULT), 1);
	return state_at(state, ROW_TABLE_FAULT, 0);
}

static void
silence(int64_t for_ms)
{
	struct entry entry;

	new_entry(&entry, ENTRY_HOLD_PUT);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "a known matter");
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_SILENCE);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS, now_ms + for_ms);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
a_symptom_is_suspected_until_it_has_lasted(void)
{
	begin();
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1/state", "4 % left"),
	    REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SUSPECTED);
	CU_ASSERT_EQUAL(acts, 1);
	now_ms += CONFIRM_MS - 1;
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1/state", "3 % left"),
	    REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SUSPECTED);
	/* Further evidence adds no audit record. */
	CU_ASSERT_EQUAL(acts, 0);
	now_ms++;
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1/state", "2 % left"),
	    REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->first_ms, 1000);
	CU_ASSERT_EQUAL(only()->open_ms, now_ms);
	/* Repeated evidence keeps the revision, so approvals stay valid. */
	CU_ASSERT_EQUAL(only()->revision, 1);
	CU_ASSERT_STRING_EQUAL(only()->text, "2 % left");
	CU_ASSERT_EQUAL(acts, 1);
}

static void
fault_without_dwell_time_opens_at_once(void)
{
	begin();
	CU_ASSERT_EQUAL(fault_kind_find(FAULT_GPU_LOST)->confirm_ms, 0);
	CU_ASSERT_EQUAL(see(FAULT_GPU_LOST, "n1/gpu0", ""), REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->flaps, 0);
}

static void
target_has_one_live_fault_per_class(void)
{
	begin();
	see(FAULT_DISK_FULL, "n1/state", "");
	see(FAULT_DISK_FULL, "n1/state", "");
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), 1);
	see(FAULT_DISK_FULL, "n1/models", "");
	see(FAULT_NODE_MEM, "n1", "");
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), 3);
}

static void
quick_recurrence_counts_as_flapping(void)
{
	int64_t id;

	begin();
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	id = only()->id;
	now_ms += 5000;
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLEAR, id), REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(only()->end_ms, now_ms);
	CU_ASSERT_EQUAL(only()->end_wall_ms, 5000000 + now_ms);
	now_ms += 5000;
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	CU_ASSERT_EQUAL(only()->id, id);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->flaps, 1);
	CU_ASSERT_EQUAL(only()->end_ms, 0);
	CU_ASSERT_EQUAL(only()->first_ms, 1000);
	/* A fault that was never confirmed does not count as flapping. */
	begin();
	see(FAULT_DISK_FULL, "n1/state", "");
	on_fault(ENTRY_FAULT_CLEAR, only()->id);
	now_ms += CONFIRM_MS;
	see(FAULT_DISK_FULL, "n1/state", "");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SUSPECTED);
	now_ms += CONFIRM_MS;
	see(FAULT_DISK_FULL, "n1/state", "");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->flaps, 0);
}

static void
fault_closed_after_quiet_period(void)
{
	int64_t id;

	begin();
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	id = only()->id;
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLOSE, id), REPLY_NOT_DUE);
	on_fault(ENTRY_FAULT_CLEAR, id);
	now_ms += FAULT_QUIET_MS - 1;
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLOSE, id), REPLY_NOT_DUE);
	CU_ASSERT_EQUAL(changes.result.have, FAULT_QUIET_MS - 1);
	now_ms++;
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLOSE, id), REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLOSED);
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLEAR, id), REPLY_FAULT_STATE);
	/* A recurrence after closing is a new fault. */
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), 2);
}

static void
hold_silences_fault_until_it_expires(void)
{
	begin();
	silence(20000);
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SILENCED);
	now_ms += 20000;
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	silence(20000);
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SILENCED);
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLEAR, only()->id), REPLY_OK);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
}

static void
operator_can_acknowledge_live_fault(void)
{
	int64_t id;

	begin();
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_ACKNOWLEDGE, 1),
	    REPLY_NO_FAULT);
	see(FAULT_GPU_LOST, "n1/gpu0", "");
	id = only()->id;
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_ACKNOWLEDGE, id), REPLY_OK);
	CU_ASSERT_STRING_NOT_EQUAL(only()->acknowledged_by, "");
	CU_ASSERT_EQUAL(acts, 1);
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_ACKNOWLEDGE, id),
	    REPLY_UNCHANGED);
	on_fault(ENTRY_FAULT_CLEAR, id);
	now_ms += FAULT_QUIET_MS;
	on_fault(ENTRY_FAULT_CLOSE, id);
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_ACKNOWLEDGE, id),
	    REPLY_NO_FAULT);
}

static void
invalid_finding_rejected(void)
{
	char text[300];

	begin();
	CU_ASSERT_EQUAL(see(0, "n1", ""), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(see(FAULT_CLASSES + 1, "n1", ""), REPLY_BAD_FIELD);
	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1", text), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), 0);
}

/* At the limit, the oldest closed faults are removed, but never a live one. */
static void
number_of_faults_limited(void)
{
	char target[32];
	int i;

	begin();
	for (i = 0; i < RULES_FAULTS_MAX; i++) {
		snprintf(target, sizeof(target), "n%d", i);
		CU_ASSERT_EQUAL(see(FAULT_GPU_LOST, target, ""), REPLY_OK);
	}
	CU_ASSERT_EQUAL(see(FAULT_GPU_LOST, "more", ""), REPLY_LIMIT);
	on_fault(ENTRY_FAULT_CLEAR, 1);
	now_ms += FAULT_QUIET_MS;
	on_fault(ENTRY_FAULT_CLOSE, 1);
	CU_ASSERT_EQUAL(see(FAULT_GPU_LOST, "more", ""), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_fault(state, 1));
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT),
	    RULES_FAULTS_MAX);
}

static void
set_level(int64_t level)
{
	struct state_meta meta = *state_meta(state);

	meta.feature_level = level;
	state_set_meta(state, &meta);
}

/* Report a fault that began 800 ms ago.  A past one ended 300 ms ago. */
static int
report_late(enum entry_kind kind, const char *target)
{
	struct entry entry;

	new_entry(&entry, kind);
	as_system(&entry);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, FAULT_GPU_LOST);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, 4);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 900000);
	entry_add_number(&entry, ARGUMENT_FIRST_AGE_MS, 800);
	entry_add_number(&entry, ARGUMENT_AGE_MS, 300);
	return apply(&entry);
}

static void
true_times_need_their_level(void)
{
	begin();
	set_level(FEATURE_REACH - 1);
	CU_ASSERT_NOT_EQUAL(report_late(ENTRY_FAULT_SEEN, "n1"), REPLY_OK);
	CU_ASSERT_EQUAL(report_late(ENTRY_FAULT_RECORD, "n1"),
	    REPLY_LEVEL_TOO_LOW);
	set_level(FEATURE_REACH);
	CU_ASSERT_EQUAL(report_late(ENTRY_FAULT_RECORD, "n1"), REPLY_OK);
	CU_ASSERT_EQUAL(report_late(ENTRY_FAULT_RECORD, "n1"), REPLY_UNCHANGED);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLOSED);
	CU_ASSERT_EQUAL(only()->first_wall_ms, 5000000 + now_ms - 800);
	CU_ASSERT_EQUAL(only()->end_wall_ms, 5000000 + now_ms - 300);
}

static void
a_later_start_includes_the_downtime(void)
{
	begin();
	set_level(FEATURE_EMBEDDINGS);
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1/state", "full"), REPLY_OK);
	CU_ASSERT_EQUAL(on_fault(ENTRY_FAULT_CLEAR, only()->id), REPLY_OK);
	now_ms += 1000;
	downtime_ms = 25000;
	CU_ASSERT_EQUAL(see(FAULT_DISK_FULL, "n1/state", "full"), REPLY_OK);
	CU_ASSERT_EQUAL(fault_start_wall_ms(only()) - only()->first_wall_ms,
	    26000);
}

static void
past_fault_displaces_only_closed_ones(void)
{
	char target[32];

	begin();
	set_level(FEATURE_REACH);
	for (int i = 0; i < RULES_FAULTS_MAX; i++) {
		snprintf(target, sizeof(target), "n%d", i);
		CU_ASSERT_EQUAL(see(FAULT_GPU_LOST, target, ""), REPLY_OK);
	}
	on_fault(ENTRY_FAULT_CLEAR, 1);
	CU_ASSERT_EQUAL(report_late(ENTRY_FAULT_RECORD, "more"), REPLY_LIMIT);
	now_ms += FAULT_QUIET_MS;
	on_fault(ENTRY_FAULT_CLOSE, 1);
	CU_ASSERT_EQUAL(report_late(ENTRY_FAULT_RECORD, "more"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_fault(state, 1));
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), RULES_FAULTS_MAX);
}

static void
every_transition_connects_valid_states(void)
{
	static const struct {
		enum fault_state	from;
		enum fault_state	to;
	} edges[] = {
#define FAULT_EDGE(FROM, EVENT, TO)					\
		{ FAULT_STATE_##FROM, FAULT_STATE_##TO },
#include <drover/tables/fault_edges.def>
#undef FAULT_EDGE
	};
	size_t i;

	for (i = 0; i < sizeof(edges) / sizeof(edges[0]); i++) {
		CU_ASSERT_TRUE(fault_is_live(edges[i].from) ||
		    edges[i].from == FAULT_STATE_NONE);
		CU_ASSERT_STRING_NOT_EQUAL(fault_state_word(edges[i].to),
		    "none");
	}
	CU_ASSERT_EQUAL(fault_next(FAULT_STATE_CLOSED, FAULT_EVENT_SEEN),
	    FAULT_STATE_NONE);
}

static const struct suite_test tests[] = {
	{ "a later start includes the downtime",
	    a_later_start_includes_the_downtime },
	{ "a symptom is suspected until it has lasted",
	    a_symptom_is_suspected_until_it_has_lasted },
	{ "a fault without a dwell time opens at once",
	    fault_without_dwell_time_opens_at_once },
	{ "a target has one live fault per class",
	    target_has_one_live_fault_per_class },
	{ "a quick recurrence counts as flapping",
	    quick_recurrence_counts_as_flapping },
	{ "a fault is closed after a quiet period",
	    fault_closed_after_quiet_period },
	{ "a hold silences a fault until it expires",
	    hold_silences_fault_until_it_expires },
	{ "an operator can acknowledge a live fault",
	    operator_can_acknowledge_live_fault },
	{ "an invalid finding is rejected", invalid_finding_rejected },
	{ "the number of faults is limited", number_of_faults_limited },
	{ "true times need their feature level", true_times_need_their_level },
	{ "a past fault displaces only closed ones",
	    past_fault_displaces_only_closed_ones },
	{ "every transition connects valid states",
	    every_transition_connects_valid_states },
};

SUITE_MAIN("rules-fault", tests)
