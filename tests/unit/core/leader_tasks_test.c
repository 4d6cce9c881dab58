/*
 * Test the leader tasks on a single node.  The node registers, reports that it
 * is up, raises the feature level and reports state repairs.  Its drain
 * finishes only when it is known that no request is in flight.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <sqlite3.h>

#include "lib/version.h"
#include "tests/unit/core/damage.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define INTERVAL_MS	1000

static struct node node;
static char text[DAMAGE_TEXT];

static void
begin(void)
{
	node_make(&node);
	node_start(&node);
}

static void
end(void)
{
	node_stop(&node);
	node_remove(&node);
}

static bool
is_idle(struct node *it)
{
	return !it->tasks.busy;
}

static void
node_registers_once_and_reports_up(void)
{
	const struct row_node *self;
	int64_t applied;

	begin();
	applied = shared_applied(node.shared);
	CU_ASSERT_PTR_NULL(node_self(&node));
	node_settle(&node, NAN);
	self = node_self(&node);
	CU_ASSERT_PTR_NOT_NULL_FATAL(self);
	CU_ASSERT_STRING_EQUAL(self->address, "192.0.2.1");
	CU_ASSERT_STRING_EQUAL(self->version, DROVER_VERSION);
	CU_ASSERT_EQUAL(self->member, MEMBER_VOTER);
	CU_ASSERT_EQUAL(self->state, NODE_UP);
	/* One proposal raises the feature level of the new log. */
	CU_ASSERT_EQUAL(node.tasks.proposals, 3);
	CU_ASSERT_TRUE(shared_applied(node.shared) > applied);
	applied = shared_applied(node.shared);
	node_stop(&node);
	node_start(&node);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL(shared_applied(node.shared), applied);
	end();
}

static void
changed_node_registers_again(void)
{
	begin();
	node_settle(&node, NAN);
	node.self.address = "192.0.2.77";
	node_settle(&node, NAN);
	CU_ASSERT_STRING_EQUAL(node_self(&node)->address, "192.0.2.77");
	CU_ASSERT_EQUAL(damage_audit(&node, "node.register", text), 2);
	end();
}

static void
removed_zone_is_registered(void)
{
	begin();
	node.self.zone = "east";
	node_settle(&node, NAN);
	CU_ASSERT_STRING_EQUAL(node_self(&node)->zone, "east");
	node.self.zone = "";
	node_look(&node, NAN);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_idle));
	CU_ASSERT_STRING_EQUAL(node_self(&node)->zone, "");
	end();
}

static void
only_one_entry_in_flight_at_time(void)
{
	uint64_t before;

	begin();
	before = node.tasks.proposals;
	node_look(&node, NAN);
	CU_ASSERT_TRUE(node.tasks.busy);
	node_look(&node, NAN);
	CU_ASSERT_EQUAL(node.tasks.proposals, before + 1);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL(node_self(&node)->state, NODE_UP);
	end();
}

static void
first_entry_sets_the_newest_level(void)
{
	begin();
	node_look(&node, NAN);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_idle));
	CU_ASSERT_EQUAL(node.tasks.proposals, 1);
	CU_ASSERT_EQUAL(state_meta(node.shared->current)->feature_level,
	    FEATURE_NEWEST);
	end();
}

static void
old_feature_level_raised(void)
{
	sqlite3 *db;

	begin();
	node_settle(&node, NAN);
	node_stop(&node);
	/* Simulate a database written by an older version. */
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(node_file(&node, "state.db"),
	    &db), SQLITE_OK);
	CU_ASSERT_EQUAL(sqlite3_exec(db, "UPDATE meta SET feature_level = 0",
	    NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
	node_start(&node);
	CU_ASSERT_EQUAL_FATAL(state_meta(node.shared->current)->feature_level,
	    0);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL(state_meta(node.shared->current)->feature_level,
	    FEATURE_NEWEST);
	CU_ASSERT_EQUAL(damage_audit(&node, "feature.level", text), 2);
	end();
}

static void
state_repair_reported_once(void)
{
	begin();
	node_settle(&node, NAN);
	node_write(&node, "state.restored", "restored from a backup");
	node_stop(&node);
	node_start(&node);
	CU_ASSERT_STRING_EQUAL(node.shared->repairs, "restored from a backup");
	node_settle(&node, NAN);
	CU_ASSERT_STRING_EQUAL(node.shared->repairs, "");
	CU_ASSERT_FALSE(node_has(&node, "state.restored"));
	CU_ASSERT_EQUAL(damage_audit(&node, "state.mended", text), 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "restored from a backup"));
	CU_ASSERT_TRUE(node_saw(&node, EVENT_STATE_MENDED));
	end();
}

static void
no_tasks_run_without_shared_state(void)
{
	begin();
	node_settle(&node, NAN);
	node_note(&node, "note", "note");
	node_stop(&node);
	damage_scribble_state(&node);
	damage_scribble_log(&node);
	node_start(&node);
	CU_ASSERT_FALSE(node_is_ready(&node));
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(node.tasks.proposals, 0);
	end();
}

static enum node_drain
drain_of_node(void)
{
	return (enum node_drain)node_self(&node)->drain;
}

static void
begin_drain(int64_t deadline_ms)
{
	begin();
	node_settle(&node, 2);
	CU_ASSERT_EQUAL_FATAL(node_drain(&node, deadline_ms), REPLY_OK);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_RUNNING);
}

static void
a_drain_ends_when_nothing_is_in_flight(void)
{
	begin_drain(0);
	node_settle(&node, 2);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_RUNNING);
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_DONE);
	CU_ASSERT_EQUAL(node_self(&node)->drain_in_flight, 0);
	CU_ASSERT_TRUE(node_self(&node)->drain_end_ms > 0);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_NODE_DRAINED));
	CU_ASSERT_EQUAL(damage_audit(&node, "drain.end", text), 1);
	end();
}

static void
unknown_request_count_not_zero(void)
{
	begin_drain(0);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_RUNNING);
	CU_ASSERT_FALSE(node_saw(&node, EVENT_NODE_DRAINED));
	end();
}

static int64_t deadline;

static bool
is_past_deadline(struct node *it)
{
	return shared_time_ms(it->shared) > deadline;
}

/* With an unknown request count, the drain is neither done nor late. */
static void
deadline_ignored_while_count_unknown(void)
{
	begin();
	node_settle(&node, NAN);
	deadline = shared_time_ms(node.shared) + 20;
	CU_ASSERT_EQUAL_FATAL(node_drain(&node, deadline), REPLY_OK);
	CU_ASSERT_TRUE(node_await(&node, is_past_deadline));
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_RUNNING);
	end();
}

static void
late_drain_reported_and_still_ends(void)
{
	begin();
	node_settle(&node, 2);
	deadline = shared_time_ms(node.shared) + 20;
	CU_ASSERT_EQUAL_FATAL(node_drain(&node, deadline), REPLY_OK);
	CU_ASSERT_TRUE(node_await(&node, is_past_deadline));
	node_settle(&node, 2);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_LATE);
	CU_ASSERT_EQUAL(node_self(&node)->drain_in_flight, 2);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_DRAIN_LATE));
	CU_ASSERT_FALSE(node_saw(&node, EVENT_NODE_DRAINED));
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(drain_of_node(), DRAIN_DONE);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_NODE_DRAINED));
	end();
}

/* The following tests call the drain watch directly, with explicit times. */
static struct drain_watch watch;
static struct row_node draining;

static enum node_drain
look(double in_flight, int64_t now_ms)
{
	return drain_watch_update(&watch, &draining, in_flight, now_ms, 100,
	    INTERVAL_MS);
}

static void
begin_looks(void)
{
	memset(&watch, 0, sizeof(watch));
	memset(&draining, 0, sizeof(draining));
	draining.drain = DRAIN_RUNNING;
	draining.drain_index = 7;
}

static void
drain_checks_count_once_per_interval(void)
{
	begin_looks();
	CU_ASSERT_EQUAL(look(0, 10000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 10999), DRAIN_NONE);
	CU_ASSERT_EQUAL(watch.zero_seen, 0);
	CU_ASSERT_EQUAL(look(0, 11000), DRAIN_NONE);
	CU_ASSERT_EQUAL(watch.zero_seen, 1);
	CU_ASSERT_EQUAL(look(0, 11500), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 11999), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 12000), DRAIN_DONE);
	CU_ASSERT_EQUAL(watch.zero_seen, 2);
}

static void
request_in_flight_resets_idle_count(void)
{
	begin_looks();
	CU_ASSERT_EQUAL(look(0, 10000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 11000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(1, 12000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 13000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(NAN, 14000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 15000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 16000), DRAIN_DONE);
}

/* The entry that ends the drain was lost, and new requests have arrived. */
static void
ending_drain_uses_current_request_count(void)
{
	begin_looks();
	CU_ASSERT_EQUAL(look(0, 10000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 11000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 12000), DRAIN_DONE);
	CU_ASSERT_EQUAL(look(0, 12100), DRAIN_DONE);
	CU_ASSERT_EQUAL(look(NAN, 12200), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(3, 12300), DRAIN_NONE);
}

static void
new_drain_resets_idle_count(void)
{
	begin_looks();
	CU_ASSERT_EQUAL(look(0, 10000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 11000), DRAIN_NONE);
	draining.drain_index = 9;
	CU_ASSERT_EQUAL(look(0, 12000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 13000), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(0, 14000), DRAIN_DONE);
	draining.drain = DRAIN_DONE;
	CU_ASSERT_EQUAL(look(0, 15000), DRAIN_NONE);
}

static void
requests_past_deadline_make_drain_late(void)
{
	begin_looks();
	draining.drain_deadline_ms = 101;
	CU_ASSERT_EQUAL(look(2, 10000), DRAIN_NONE);
	draining.drain_deadline_ms = 100;
	CU_ASSERT_EQUAL(look(NAN, 10001), DRAIN_NONE);
	CU_ASSERT_EQUAL(look(2, 10002), DRAIN_LATE);
	draining.drain = DRAIN_LATE;
	CU_ASSERT_EQUAL(look(2, 10003), DRAIN_NONE);
}

static struct cluster_state *state;

static void
add_hold(int64_t until_ms)
{
	struct row_hold *hold = calloc(1, sizeof(*hold));

	CU_ASSERT_PTR_NOT_NULL_FATAL(hold);
	hold->id = 1;
	hold->until_ms = until_ms;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_HOLD, hold), 0);
}

static void
time_recorded_while_deadline_pending(void)
{
	struct state_meta meta;

	state = state_new();
	meta = *state_meta(state);
	meta.cluster_ms = 1000;
	state_set_meta(state, &meta);
	/* Nothing depends on the time, so a restart may safely lose it. */
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state,
	    1000 + LEADER_TASKS_TIME_MS));
	add_hold(4 * LEADER_TASKS_TIME_MS);
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state,
	    999 + LEADER_TASKS_TIME_MS));
	CU_ASSERT_TRUE(leader_tasks_time_is_due(state,
	    1000 + LEADER_TASKS_TIME_MS));
	/* An expired hold still has an effect until the time is recorded. */
	meta.cluster_ms = 4 * LEADER_TASKS_TIME_MS - 1;
	state_set_meta(state, &meta);
	CU_ASSERT_TRUE(leader_tasks_time_is_due(state,
	    4 * LEADER_TASKS_TIME_MS));
	/* After that, nothing depends on the time any more. */
	meta.cluster_ms++;
	state_set_meta(state, &meta);
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state,
	    9 * LEADER_TASKS_TIME_MS));
	state_drop(state);
}

static void
drains_and_tokens_also_need_time_entries(void)
{
	struct row_node *drained = calloc(1, sizeof(*drained));
	struct row_token *token = calloc(1, sizeof(*token));

	CU_ASSERT_PTR_NOT_NULL_FATAL(drained);
	CU_ASSERT_PTR_NOT_NULL_FATAL(token);
	state = state_new();
	strcpy(drained->name, "n1");
	drained->drain = DRAIN_RUNNING;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_NODE, drained), 0);
	/* A drain without a deadline does not depend on the time. */
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state, LEADER_TASKS_TIME_MS));
	drained->drain_deadline_ms = 2 * LEADER_TASKS_TIME_MS;
	CU_ASSERT_TRUE(leader_tasks_time_is_due(state, LEADER_TASKS_TIME_MS));
	drained->drain = DRAIN_DONE;
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state, LEADER_TASKS_TIME_MS));
	strcpy(token->id, "t");
	token->expires_ms = 2 * LEADER_TASKS_TIME_MS;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_TOKEN, token), 0);
	/* Only the expiry is recorded; the wall clock covers downtime. */
	CU_ASSERT_FALSE(leader_tasks_time_is_due(state, LEADER_TASKS_TIME_MS));
	CU_ASSERT_TRUE(leader_tasks_time_is_due(state,
	    2 * LEADER_TASKS_TIME_MS));
	state_drop(state);
}

static const struct suite_test tests[] = {
	{ "the first entry sets the newest level",
	    first_entry_sets_the_newest_level },
	{ "time is recorded while a deadline is pending",
	    time_recorded_while_deadline_pending },
	{ "drains and tokens also need time entries",
	    drains_and_tokens_also_need_time_entries },
	{ "a node registers once and reports that it is up",
	    node_registers_once_and_reports_up },
	{ "a changed node registers again", changed_node_registers_again },
	{ "only one entry is in flight at a time",
	    only_one_entry_in_flight_at_time },
	{ "the removal of a zone is registered", removed_zone_is_registered },
	{ "an old feature level is raised", old_feature_level_raised },
	{ "a state repair is reported once", state_repair_reported_once },
	{ "no tasks run without shared state",
	    no_tasks_run_without_shared_state },
	{ "a drain ends when nothing is in flight",
	    a_drain_ends_when_nothing_is_in_flight },
	{ "an unknown request count is not zero",
	    unknown_request_count_not_zero },
	{ "a deadline is ignored while the count is unknown",
	    deadline_ignored_while_count_unknown },
	{ "a late drain is reported and still ends",
	    late_drain_reported_and_still_ends },
	{ "drain checks count once per interval",
	    drain_checks_count_once_per_interval },
	{ "a request in flight resets the idle count",
	    request_in_flight_resets_idle_count },
	{ "ending a drain uses the current request count",
	    ending_drain_uses_current_request_count },
	{ "a new drain resets the idle count", new_drain_resets_idle_count },
	{ "requests past the deadline make a drain late",
	    requests_past_deadline_make_drain_late },
};

SUITE_MAIN("duties", tests)
