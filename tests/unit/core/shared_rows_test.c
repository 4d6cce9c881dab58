/*
 * Test how shared state is published in the segment: members, holds, keys,
 * notes, audit records, drains, faults, predictions and plans.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <drover/rows.h>

#include "core/heal/healer.h"
#include "core/publish/wording.h"
#include "core/state/shared_rows.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/typed.h"
#include "tests/unit/core/damage.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define SECOND_NS	INT64_C(1000000000)

static struct node node;
static struct publisher publisher;

static void
begin(void)
{
	node_make(&node);
	node_start(&node);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL_FATAL(publisher_open(&publisher,
	    node_file(&node, "core.seg"), "n1"), 0);
}

static void
end(void)
{
	publisher_close(&publisher);
	node_stop(&node);
	node_remove(&node);
}

/* Return the row in a slot.  The test fails if the slot is empty. */
static const void *
row(enum drover_core_table table, size_t slot)
{
	struct table_image *image = publisher_table(&publisher, table);

	CU_ASSERT_FATAL(slot < image->slots &&
	    image->rows[slot].row != NULL);
	return image->rows[slot].row;
}

static uint32_t
rows(enum drover_core_table table)
{
	return table_image_count(publisher_table(&publisher, table));
}

static void
name_rows(void)
{
	CU_ASSERT_EQUAL_FATAL(shared_member_name(publisher_table(&publisher,
	    DROVER_TABLE_MEMBER), node.shared, 4096, 8192), 0);
	CU_ASSERT_EQUAL_FATAL(shared_rows_name(&publisher, node.shared), 0);
	CU_ASSERT_EQUAL_FATAL(publisher_commit(&publisher), 0);
}

static bool
is_now(int64_t wall_ns)
{
	return llabs(wall_ns - clock_ns(CLOCK_REALTIME)) < 10 * SECOND_NS;
}

static void
member_row_shows_log_status(void)
{
	const struct drover_member_row *member;
	const struct state_meta *meta;
	char chain[DIGEST_TEXT];

	begin();
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_MEMBER), 1);
	member = row(DROVER_TABLE_MEMBER, 0);
	meta = state_meta(node.shared->current);
	digest_text(meta->chain, DIGEST_BYTES, chain);
	CU_ASSERT_STRING_EQUAL(member->name, "n1");
	CU_ASSERT_STRING_EQUAL(member->leader, "n1");
	CU_ASSERT_STRING_EQUAL(member->problem, "");
	CU_ASSERT_EQUAL(member->role, DROVER_MEMBER_ROLE_LEADER);
	CU_ASSERT_EQUAL(member->kind, DROVER_MEMBER_KIND_VOTER);
	CU_ASSERT_EQUAL(member->voters, 1);
	CU_ASSERT_EQUAL(member->applied_index, meta->applied_index);
	CU_ASSERT_EQUAL(member->last_index, meta->applied_index);
	CU_ASSERT_EQUAL(member->feature_level, FEATURE_NEWEST);
	CU_ASSERT_EQUAL(member->log_size, 4096);
	CU_ASSERT_EQUAL(member->state_size, 8192);
	CU_ASSERT_TRUE(member->append_last > 0);
	CU_ASSERT_EQUAL(strlen(member->chain), sizeof(member->chain) / 2 * 2 -
	    2);
	CU_ASSERT_EQUAL(strncmp(member->chain, chain,
	    strlen(member->chain)), 0);
	end();
}

/* The indexes of a recreated log continue from the applied state. */
static void
log_indexes_continue_from_applied_state(void)
{
	const struct drover_member_row *member;
	int64_t before;

	begin();
	before = shared_applied(node.shared);
	publisher_close(&publisher);
	node_stop(&node);
	damage_remove_log(&node);
	node_start(&node);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL_FATAL(publisher_open(&publisher,
	    node_file(&node, "core.seg"), "n1"), 0);
	name_rows();
	member = row(DROVER_TABLE_MEMBER, 0);
	CU_ASSERT_EQUAL(member->log_base, before);
	CU_ASSERT_TRUE(member->applied_index > before);
	CU_ASSERT_EQUAL(member->applied_index, shared_applied(node.shared));
	end();
}

static void
member_without_state_shows_reason(void)
{
	const struct drover_member_row *member;

	begin();
	CU_ASSERT_EQUAL(node_note(&node, "note", "note"), REPLY_OK);
	publisher_close(&publisher);
	node_stop(&node);
	damage_scribble_state(&node);
	damage_scribble_log(&node);
	node_start(&node);
	CU_ASSERT_EQUAL_FATAL(publisher_open(&publisher,
	    node_file(&node, "core.seg"), "n1"), 0);
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_MEMBER), 1);
	member = row(DROVER_TABLE_MEMBER, 0);
	CU_ASSERT_STRING_EQUAL(member->problem, node.shared->detail);
	CU_ASSERT_TRUE(member->problem[0] != '\0');
	CU_ASSERT_EQUAL(member->role, DROVER_MEMBER_ROLE_STOPPED);
	CU_ASSERT_TRUE(isnan(member->voters));
	CU_ASSERT_EQUAL(rows(DROVER_TABLE_AUDIT), 0);
	end();
}

static void
put_hold(const char *scope, int64_t for_ms)
{
	struct entry entry;

	node_begin(&entry, ENTRY_HOLD_PUT, scope);
	(void)entry_add_target(&entry, scope);
	(void)entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_VETO);
	(void)entry_add_number(&entry, ARGUMENT_UNTIL_MS,
	    shared_time_ms(node.shared) + for_ms);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "the disk is slow");
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
}

static bool
is_over(struct node *it)
{
	const struct row_hold *hold = state_at(it->shared->current,
	    ROW_TABLE_HOLD, 1);

	return hold != NULL && hold->until_ms <= shared_time_ms(it->shared);
}

static void
hold_published_until_it_ends(void)
{
	const struct drover_hold_row *hold;

	begin();
	put_hold("node/n1", 10 * MINUTE_MS);
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_HOLD), 1);
	hold = row(DROVER_TABLE_HOLD, 0);
	CU_ASSERT_EQUAL(hold->id, shared_applied(node.shared));
	CU_ASSERT_STRING_EQUAL(hold->scope, "node/n1");
	CU_ASSERT_STRING_EQUAL(hold->who, "alice");
	CU_ASSERT_STRING_EQUAL(hold->reason, "the disk is slow");
	CU_ASSERT_EQUAL(hold->kind, DROVER_HOLD_KIND_VETO);
	CU_ASSERT_TRUE(is_now(hold->since));
	CU_ASSERT_TRUE(is_now(hold->until - 600 * SECOND_NS));
	/* An expired hold stays in the model but is not published. */
	put_hold("cluster", 50);
	CU_ASSERT_TRUE(node_await(&node, is_over));
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_HOLD), 1);
	CU_ASSERT_EQUAL(state_count(node.shared->current, ROW_TABLE_HOLD), 2);
	shared_watch(node.shared);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_HOLD_END));
	end();
}

static bool
has_ended(struct node *it)
{
	const struct row_key *key = state_key(it->shared->current, "ann");

	return key != NULL && key->expires_ms <= shared_time_ms(it->shared);
}

/* Routers need the expired key, because a subject without one is unlimited. */
static void
expired_key_still_published(void)
{
	const struct drover_key_row *key;
	struct entry entry;

	begin();
	node_begin(&entry, ENTRY_KEY_PUT, "ann");
	(void)entry_add_target(&entry, "ann");
	(void)entry_add_number(&entry, ARGUMENT_EXPIRES_MS,
	    shared_time_ms(node.shared) + 200);
	(void)entry_add_number(&entry, ARGUMENT_SUBJECT, 1);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
	CU_ASSERT_TRUE(node_await(&node, has_ended));
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_KEY), 1);
	key = row(DROVER_TABLE_KEY, 0);
	CU_ASSERT_STRING_EQUAL(key->name, "ann");
	CU_ASSERT_TRUE(key->expires != 0 &&
	    key->expires <= clock_ns(CLOCK_REALTIME));
	end();
}

/* The note has 86 three-byte characters, and the row holds 85. */
static void
note_truncated_at_character_boundary(void)
{
	const struct drover_note_row *note;
	char long_text[86 * 3 + 1] = "";
	int i;

	begin();
	for (i = 0; i < 86; i++)
		strcat(long_text, "\xe2\x82\xac");
	CU_ASSERT_EQUAL(node_note(&node, long_text, "long"), REPLY_OK);
	name_rows();
	CU_ASSERT_EQUAL_FATAL(rows(DROVER_TABLE_NOTE), 1);
	note = row(DROVER_TABLE_NOTE, 0);
	CU_ASSERT_EQUAL(note->id, shared_applied(node.shared));
	CU_ASSERT_STRING_EQUAL(note->object, "n1");
	CU_ASSERT_STRING_EQUAL(note->who, "alice");
	CU_ASSERT_TRUE(is_now(note->time));
	CU_ASSERT_EQUAL(strlen(note->text), 85 * 3);
	CU_ASSERT_EQUAL(strncmp(note->text, long_text, 85 * 3), 0);
	end();
}

static const struct drover_audit_row *
act_of(int64_t id)
{
	struct table_image *image = publisher_table(&publisher,
	    DROVER_TABLE_AUDIT);
	char key[48];

	snprintf(key, sizeof(key), "%" PRId64 ".0", id);
	return table_image_row(image, key);
}

static void
audit_shows_accepted_and_rejected_commands(void)
{
	const struct drover_audit_row *act;

	begin();
	CU_ASSERT_EQUAL(node_drain(&node, 0), REPLY_OK);
	name_rows();
	act = act_of(shared_applied(node.shared));
	CU_ASSERT_PTR_NOT_NULL_FATAL(act);
	CU_ASSERT_STRING_EQUAL(act->actor, "alice");
	CU_ASSERT_STRING_EQUAL(act->origin, "uid 1000");
	CU_ASSERT_STRING_EQUAL(act->verb, "node.drain");
	CU_ASSERT_STRING_EQUAL(act->object, "node/n1");
	CU_ASSERT_EQUAL(act->reply, REPLY_OK);
	CU_ASSERT_STRING_EQUAL(act->before, "in service");
	CU_ASSERT_STRING_EQUAL(act->after, "draining by alice: new memory");
	CU_ASSERT_STRING_EQUAL(act->note, "new memory");
	CU_ASSERT_TRUE(is_now(act->time));
	CU_ASSERT_EQUAL(node_note(&node, "", "empty"), REPLY_BAD_FIELD);
	name_rows();
	act = act_of(shared_applied(node.shared));
	CU_ASSERT_PTR_NOT_NULL_FATAL(act);
	CU_ASSERT_EQUAL(act->reply, REPLY_BAD_FIELD);
	CU_ASSERT_STRING_EQUAL(act->after, "");
	end();
}

static void
new_audit_rows_replace_oldest(void)
{
	char request[24];
	int64_t first;
	int i;

	begin();
	first = shared_applied(node.shared) + 1;
	for (i = 0; i < SHARED_AUDIT_ROWS + 10; i++) {
		snprintf(request, sizeof(request), "note-%d", i);
		CU_ASSERT_EQUAL_FATAL(node_note(&node, "note", request),
		    REPLY_OK);
		if (i % 60 == 0)
			name_rows();
	}
	name_rows();
	CU_ASSERT_EQUAL(rows(DROVER_TABLE_AUDIT), SHARED_AUDIT_ROWS);
	CU_ASSERT_PTR_NULL(act_of(first + 9));
	CU_ASSERT_PTR_NOT_NULL(act_of(first + 10));
	CU_ASSERT_PTR_NOT_NULL(act_of(shared_applied(node.shared)));
	/* After a restart, the same rows are loaded from the store. */
	node_stop(&node);
	node_start(&node);
	name_rows();
	CU_ASSERT_EQUAL(rows(DROVER_TABLE_AUDIT), SHARED_AUDIT_ROWS);
	CU_ASSERT_PTR_NULL(act_of(first + 9));
	CU_ASSERT_PTR_NOT_NULL(act_of(first + 10));
	end();
}

/* Report a fault as drover itself, which also writes an audit record. */
static void
see_class(enum fault_class class, int number, const char *text)
{
	char device[24];
	struct entry entry;

	snprintf(device, sizeof(device), "gpu%d", number);
	node_begin(&entry, ENTRY_FAULT_SEEN, device);
	entry.caller = (struct entry_caller){ .name = "drover/n1", .origin = "",
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	(void)entry_add_target(&entry, "n1");
	(void)entry_add_number(&entry, ARGUMENT_CLASS, class);
	(void)entry_add_text(&entry, ARGUMENT_DEVICE, device);
	(void)entry_add_text(&entry, ARGUMENT_NODE, "n1");
	(void)entry_add_number(&entry, ARGUMENT_SEVERITY, 3);
	(void)entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 990000);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, text);
	(void)node_do(&node, &entry);
}

static void
see_fault(int number, const char *text)
{
	see_class(FAULT_GPU_XID, number, text);
}

static void
fault_storm_keeps_peoples_records_and_limits_events(void)
{
	int64_t note;
	int i;

	begin();
	CU_ASSERT_EQUAL(node_note(&node, "note", "note"), REPLY_OK);
	note = node.result.index;
	node.event_count = 0;
	for (i = 0; i < SHARED_AUDIT_ROWS + 10; i++)
		see_fault(i, "Xid 79");
	CU_ASSERT_EQUAL_FATAL(node.event_count, 61);
	CU_ASSERT_STRING_EQUAL(node.events[0].text,
	    "opened: gpu.xid on n1 gpu0: Xid 79");
	CU_ASSERT_EQUAL(node.events[60].id, EVENT_FAULT_STORM);
	for (i = 0; i < 2; i++) {
		name_rows();
		CU_ASSERT_EQUAL(rows(DROVER_TABLE_AUDIT), SHARED_AUDIT_ROWS);
		CU_ASSERT_PTR_NOT_NULL(act_of(note));
		CU_ASSERT_PTR_NULL(act_of(note + 1));
		CU_ASSERT_PTR_NOT_NULL(act_of(note + SHARED_AUDIT_ROWS + 10));
		node_stop(&node);
		node_start(&node);
		CU_ASSERT_FALSE(node_saw(&node, EVENT_FAULT_OPENED));
	}
	end();
}

static void
long_fault_text_is_stored_whole(void)
{
	char text[700] = "";

	memset(text, 'x', sizeof(text) - 1);
	begin();
	see_fault(0, text);
	node_stop(&node);
	node_start(&node);
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_fault(node.shared->current,
	    node.result.index));
	CU_ASSERT_STRING_EQUAL(state_fault(node.shared->current,
	    node.result.index)->text, text);
	end();
}

static void
silence_of_a_node_is_counted_until_now(void)
{
	static const struct {
		const char	*stored;
		int64_t		 seconds;
		const char	*shown;
	} cases[] = {
		{ "no contact for 4.8 s", 1, "no contact for 4.8 s" },
		{ "no contact for 4.8 s, confirmed by n2", 63,
		    "no contact for 65 s, confirmed by n2" },
		{ "not heard for 4.8 s", 600, "not heard for 10 min" },
		{ "no contact for 4.8 s", 86400, "no contact for 24 h" },
		{ "stopped; must stay reachable for 60 s", 600,
		    "stopped; must stay reachable for 60 s" },
	};
	struct row_node down = { .state = NODE_DOWN };
	char text[128];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(down.state_reason, sizeof(down.state_reason), "%s",
		    cases[i].stored);
		typed_upgrade_row(ROW_TABLE_NODE, &down);
		wording_of_node(text, sizeof(text), &down,
		    cases[i].seconds * 1000);
		CU_ASSERT_STRING_EQUAL(text, cases[i].shown);
		CU_ASSERT_TRUE(wording_is_same(text, cases[i].stored));
	}
	CU_ASSERT_FALSE(wording_is_same(cases[0].stored, cases[1].stored));
	CU_ASSERT_FALSE(wording_is_same("qwen3:8b hangs", "qwen3:32b hangs"));
	CU_ASSERT_FALSE(wording_is_same("n1 hangs", "n2 fails"));
	CU_ASSERT_TRUE(wording_is_same("n1: 1h5m idle", "n1: 2h10m idle"));
}

static void
show_node(struct drover_node_row *shown, enum drover_node_state state)
{
	memset(shown, 0, sizeof(*shown));
	snprintf(shown->name, sizeof(shown->name), "n1");
	shown->state = (uint8_t)state;
	row_of_drain(shown, node.shared);
}

static void
the_row_of_a_node_shows_its_drain(void)
{
	struct drover_node_row shown;

	begin();
	show_node(&shown, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.state, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.drain, DROVER_NODE_DRAIN_NONE);
	CU_ASSERT_EQUAL(shown.role, DROVER_MEMBER_KIND_VOTER);
	CU_ASSERT_TRUE(is_now(shown.state_since));
	CU_ASSERT_EQUAL(node_drain(&node, shared_time_ms(node.shared) +
	    MINUTE_MS), REPLY_OK);
	show_node(&shown, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.state, DROVER_NODE_STATE_DRAIN);
	CU_ASSERT_EQUAL(shown.drain, DROVER_NODE_DRAIN_RUNNING);
	CU_ASSERT_EQUAL(shown.drain_forced, 0);
	CU_ASSERT_STRING_EQUAL(shown.drain_who, "alice");
	CU_ASSERT_STRING_EQUAL(shown.drain_reason, "new memory");
	CU_ASSERT_EQUAL(shown.drain_index, shared_applied(node.shared));
	CU_ASSERT_TRUE(is_now(shown.drain_since));
	CU_ASSERT_TRUE(is_now(shown.drain_deadline - 60 * SECOND_NS));
	CU_ASSERT_EQUAL(shown.drain_ended, 0);
	node_settle(&node, 0);
	show_node(&shown, DROVER_NODE_STATE_DOWN);
	/* The state "down" takes precedence over "drained". */
	CU_ASSERT_EQUAL(shown.state, DROVER_NODE_STATE_DOWN);
	CU_ASSERT_EQUAL(shown.drain, DROVER_NODE_DRAIN_DONE);
	CU_ASSERT_TRUE(is_now(shown.drain_ended));
	end();
}

static void
put_fault(const char *name, enum fault_state state)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	fault->id = 7;
	fault->state = state;
	fault->severity = DROVER_SEVERITY_MAJOR;
	snprintf(fault->node, sizeof(fault->node), "%s", name);
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current, ROW_TABLE_FAULT,
	    fault), 0);
}

static void
node_severity_follows_faults(void)
{
	static const enum fault_state standing[] = { FAULT_STATE_OPEN,
		FAULT_STATE_PLANNED, FAULT_STATE_HEALING,
		FAULT_STATE_VERIFYING, FAULT_STATE_ESCALATED };
	struct drover_node_row shown;
	size_t i;

	begin();
	put_fault("n2", FAULT_STATE_OPEN);
	show_node(&shown, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.severity, DROVER_SEVERITY_INFO);
	/* The severity also counts while a plan handles the fault. */
	for (i = 0; i < sizeof(standing) / sizeof(standing[0]); i++) {
		put_fault("n1", standing[i]);
		show_node(&shown, DROVER_NODE_STATE_UP);
		CU_ASSERT_EQUAL(shown.severity, DROVER_SEVERITY_MAJOR);
	}
	put_fault("n1", FAULT_STATE_SILENCED);
	show_node(&shown, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.severity, DROVER_SEVERITY_INFO);
	end();
}

static const struct drover_prediction_row *
show_prediction(const char *text)
{
	struct row_prediction *one = calloc(1, sizeof(*one));

	CU_ASSERT_PTR_NOT_NULL_FATAL(one);
	one->id = 7;
	one->made_wall_ms = MINUTE_MS;
	one->horizon_ms = 15 * MINUTE_MS;
	snprintf(one->text, sizeof(one->text), "%s", text);
	typed_upgrade_row(ROW_TABLE_PREDICTION, one);
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current,
	    ROW_TABLE_PREDICTION, one), 0);
	table_image_forget(publisher_table(&publisher, DROVER_TABLE_PREDICTION),
	    "7");
	name_rows();
	return row(DROVER_TABLE_PREDICTION, 0);
}

static void
a_prediction_shows_its_band(void)
{
	const struct drover_prediction_row *shown;

	begin();
	shown = show_prediction("it fails in 6 min (90 s to 12 min): 71 % "
	    "likely; it climbs");
	CU_ASSERT_EQUAL(shown->band_begin, (60 + 90) * SECOND_NS);
	CU_ASSERT_EQUAL(shown->expected, (60 + 360) * SECOND_NS);
	CU_ASSERT_EQUAL(shown->band_end, (60 + 720) * SECOND_NS);
	shown = show_prediction("it fails in 6 min (3 min to never): 71 %");
	CU_ASSERT_EQUAL(shown->band_end, shown->due);
	CU_ASSERT_EQUAL(show_prediction("it fails")->expected, 0);
	end();
}

static void
an_open_prediction_follows_its_fault(void)
{
	struct drover_fault_row fault = { .id = 7, .typed = true,
		.expected_in = 120, .soonest_in = 60, .latest_in = 240,
		.text = "it fails in 2 min: 90 % likely" };
	struct row_prediction *one;
	const struct drover_prediction_row *shown;

	begin();
	node.shared->published = publisher_table(&publisher,
	    DROVER_TABLE_FAULT);
	(void)show_prediction("it fails in 6 min: 71 % likely");
	one = (void *)(uintptr_t)state_at(node.shared->current,
	    ROW_TABLE_PREDICTION, 0);
	one->outcome = OUTCOME_OPEN;
	one->latest_ppm = 900000;
	put_fault("n1", FAULT_STATE_OPEN);
	(void)table_image_name(node.shared->published, "7", &fault);
	name_rows();
	shown = row(DROVER_TABLE_PREDICTION, 0);
	CU_ASSERT_STRING_EQUAL(shown->text, fault.text);
	CU_ASSERT_TRUE(is_now(shown->expected - 120 * SECOND_NS));
	one->outcome = OUTCOME_HIT;
	table_image_forget(node.shared->published, "7");
	name_rows();
	shown = row(DROVER_TABLE_PREDICTION, 0);
	CU_ASSERT_STRING_EQUAL(shown->text, one->text);
	CU_ASSERT_EQUAL(shown->expected, (60 + 360) * SECOND_NS);
	end();
}

/* Return the wall time of an hour ago.  Cluster time stood still meanwhile. */
static int64_t
an_hour_ago_ms(void)
{
	return clock_ms(CLOCK_REALTIME) - 60 * MINUTE_MS;
}

static void
put_plan(int64_t wall_ms)
{
	struct row_plan *plan = calloc(1, sizeof(*plan));
	struct row_step *step = calloc(1, sizeof(*step));
	int64_t now_ms = shared_time_ms(node.shared) + 10000;

	CU_ASSERT_FATAL(plan != NULL && step != NULL);
	plan->id = step->plan = 7;
	plan->state = PLAN_STATE_SUCCEEDED;
	plan->proposed_ms = now_ms - 9000;
	plan->proposed_wall_ms = wall_ms;
	plan->decide_by_ms = now_ms;
	plan->decided_ms = plan->start_ms = now_ms - 8000;
	step->begin_ms = now_ms - 7000;
	step->end_ms = plan->acted_ms = now_ms - 6000;
	plan->end_ms = now_ms - 5000;
	plan->end_wall_ms = wall_ms + 4000;
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current, ROW_TABLE_PLAN,
	    plan), 0);
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current, ROW_TABLE_STEP,
	    step), 0);
}

static void
plan_times_stable_across_pause(void)
{
	const struct drover_plan_row *plan;
	const struct drover_step_row *step;
	int64_t wall_ms = an_hour_ago_ms();

	begin();
	put_plan(wall_ms);
	CU_ASSERT_EQUAL_FATAL(plan_rows_publish(&publisher, node.shared, NULL,
	    node.shared->current), 0);
	plan = row(DROVER_TABLE_PLAN, 0);
	CU_ASSERT_EQUAL(plan->decided, (wall_ms + 1000) * 1000000);
	CU_ASSERT_EQUAL(plan->started, plan->decided);
	CU_ASSERT_EQUAL(plan->acted, (wall_ms + 3000) * 1000000);
	CU_ASSERT_EQUAL(plan->ended, (wall_ms + 4000) * 1000000);
	CU_ASSERT_EQUAL(plan->decide_by, (wall_ms + 9000) * 1000000);
	step = row(DROVER_TABLE_STEP, 0);
	CU_ASSERT_EQUAL(step->began, (wall_ms + 2000) * 1000000);
	CU_ASSERT_EQUAL(step->ended, plan->acted);
	end();
}

static void
an_old_waiting_plan_is_published(void)
{
	struct table_image *plans;
	struct row_plan *plan;

	begin();
	for (int64_t id = 1; id <= 300; id++) {
		plan = calloc(1, sizeof(*plan));
		CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
		plan->id = id;
		plan->state = id == 1 ? PLAN_STATE_PROPOSED : PLAN_STATE_FAILED;
		if (id == 3) {
			plan->state = PLAN_STATE_SUCCEEDED;
			plan->end_code = PLAN_END_ROLLBACK_WAITS;
		}
		CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current,
		    ROW_TABLE_PLAN, plan), 0);
	}
	CU_ASSERT_EQUAL_FATAL(plan_rows_publish(&publisher, node.shared, NULL,
	    node.shared->current), 0);
	plans = publisher_table(&publisher, DROVER_TABLE_PLAN);
	CU_ASSERT_PTR_NOT_NULL(table_image_row(plans, "1"));
	CU_ASSERT_PTR_NULL(table_image_row(plans, "2"));
	CU_ASSERT_PTR_NOT_NULL(table_image_row(plans, "3"));
	CU_ASSERT_PTR_NOT_NULL(table_image_row(plans, "300"));
	end();
}

static void
a_shortened_reason_is_marked(void)
{
	const struct drover_plan_row *shown;
	struct row_plan *plan;

	for (size_t bytes = 255; bytes <= 256; bytes++) {
		begin();
		plan = calloc(1, sizeof(*plan));
		CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
		plan->id = 7;
		memset(plan->reason, 'x', bytes);
		CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current,
		    ROW_TABLE_PLAN, plan), 0);
		CU_ASSERT_EQUAL_FATAL(plan_rows_publish(&publisher, node.shared,
		    NULL, node.shared->current), 0);
		shown = row(DROVER_TABLE_PLAN, 0);
		CU_ASSERT_EQUAL(strlen(shown->reason), 255);
		CU_ASSERT_EQUAL(strstr(shown->reason, "x... (truncated; see "
		    "droverctl plan 7)") != NULL, bytes == 256);
		end();
	}
}

static void
drain_times_stable_across_pause(void)
{
	struct drover_node_row shown;
	struct row_node *drained;

	begin();
	CU_ASSERT_EQUAL(node_drain(&node, 0), REPLY_OK);
	node_settle(&node, 0);
	drained = calloc(1, sizeof(*drained));
	CU_ASSERT_PTR_NOT_NULL_FATAL(drained);
	*drained = *state_node(node.shared->current, "n1");
	drained->drain_wall_ms = an_hour_ago_ms();
	drained->drain_end_ms = drained->drain_ms + 1000;
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current, ROW_TABLE_NODE,
	    drained), 0);
	show_node(&shown, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(shown.drain_ended, shown.drain_since + SECOND_NS);
	end();
}

static void
the_event_says_that_a_prediction_came_true(void)
{
	struct row_prediction *hit = malloc(sizeof(*hit));
	struct entry entry;

	if (hit == NULL)
		abort();
	begin();
	see_class(FAULT_PREDICTED_GPU_MEM, 0, "full in 2 min");
	*hit = (struct row_prediction){ .id = 1, .target = "n1",
		.device = "gpu0", .class = FAULT_PREDICTED_GPU_MEM,
		.outcome = OUTCOME_HIT,
		.settled_ms = shared_time_ms(node.shared) + 1 };
	CU_ASSERT_EQUAL(state_put(node.shared->current, ROW_TABLE_PREDICTION,
	    hit), 0);
	node_begin(&entry, ENTRY_FAULT_CLEAR, "clear");
	entry.caller = (struct entry_caller){ .name = "drover/n1", .origin = "",
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	(void)entry_add_number(&entry, ARGUMENT_ID, node.result.index);
	node.event_count = 0;
	CU_ASSERT_EQUAL(node_do(&node, &entry), REPLY_OK);
	CU_ASSERT_EQUAL(node.events[0].id, EVENT_FAULT_RESOLVED);
	CU_ASSERT_PTR_NOT_NULL(strstr(node.events[0].text, "came true: "));
	end();
}

static const struct suite_test tests[] = {
	{ "a shortened reason is marked", a_shortened_reason_is_marked },
	{ "the event says that a prediction came true",
	    the_event_says_that_a_prediction_came_true },
	{ "a fault storm keeps people's records and limits events",
	    fault_storm_keeps_peoples_records_and_limits_events },
	{ "an open prediction follows its fault",
	    an_open_prediction_follows_its_fault },
	{ "a long fault text is stored whole",
	    long_fault_text_is_stored_whole },
	{ "the silence of a node is counted until now",
	    silence_of_a_node_is_counted_until_now },
	{ "plan times are stable across a pause",
	    plan_times_stable_across_pause },
	{ "drain times are stable across a pause",
	    drain_times_stable_across_pause },
	{ "the member row shows the log status", member_row_shows_log_status },
	{ "log indexes continue from the applied state",
	    log_indexes_continue_from_applied_state },
	{ "node severity follows its faults", node_severity_follows_faults },
	{ "a prediction shows its band", a_prediction_shows_its_band },
	{ "a member without state shows the reason",
	    member_without_state_shows_reason },
	{ "an expired key is still published", expired_key_still_published },
	{ "a hold is published until it ends", hold_published_until_it_ends },
	{ "a note is truncated at a character boundary",
	    note_truncated_at_character_boundary },
	{ "the audit shows accepted and rejected commands",
	    audit_shows_accepted_and_rejected_commands },
	{ "new audit rows replace the oldest", new_audit_rows_replace_oldest },
	{ "the row of a node shows its drain",
	    the_row_of_a_node_shows_its_drain },
	{ "an old waiting plan is published",
	    an_old_waiting_plan_is_published },
};

SUITE_MAIN("shared_rows", tests)
