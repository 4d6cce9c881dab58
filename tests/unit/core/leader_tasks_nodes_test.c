/*
 * Test the leader tasks for other nodes, in virtual time.  The shared state
 * must reflect the status of each node, and drains must finish.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/state/leader_tasks.h"
#include "rules/absence.h"
#include "tests/unit/core/door.h"
#include "tests/unit/suite.h"

#define NODES_MAX	(LEADER_TASKS_DRAINS_MAX + 2)
#define INTERVAL_MS	1000
#define TICKS		10

static struct leader_tasks tasks;
static struct leader_tasks_node known[NODES_MAX];
static size_t known_count;
static bool soon;

static void
look_soon(void *context)
{
	(void)context;
	soon = true;
}

static void
know(const char *name, enum node_member member)
{
	known[known_count++] = (struct leader_tasks_node){ .name = name,
		.address = "", .version = "1", .zone = "", .reason = "",
		.level = FEATURE_NEWEST, .member = member, .says = true,
		.found = NODE_UP, .in_flight = 1 };
}

/* Add a node that has joined but has not been registered yet. */
static void
join(const char *name, enum node_member member)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name);
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, row), 0);
	know(name, member);
}

static void
begin(int64_t level)
{
	door_open(level);
	known_count = 0;
	know("n1", MEMBER_VOTER);
	leader_tasks_init(&tasks, &door.members[0], "n1", look_soon, NULL);
}

static void
look(void)
{
	leader_tasks_tick(&tasks, known, known_count, door.now_ms, INTERVAL_MS);
	door_commit();
}

/* Advance by one second, and run all tasks that become due. */
static void
tick(void)
{
	size_t i;

	door.now_ms += INTERVAL_MS;
	for (i = 0; i < known_count; i++)
		known[i].sampled_ns = door.now_ms * 1000000;
	do {
		soon = false;
		look();
	} while (soon);
}

static int64_t
state_of(const char *name)
{
	const struct row_node *row = state_node(door.state, name);

	return row == NULL ? -1 : row->state;
}

static void
node_states_reported_at_once(void)
{
	begin(FEATURE_NEWEST);
	join("n2", MEMBER_PLAIN);
	join("n3", MEMBER_STANDBY);
	known[2].zone = "rack 3";
	tick();
	CU_ASSERT_EQUAL(door.applied, 6);
	CU_ASSERT_EQUAL(state_of("n1"), NODE_UP);
	CU_ASSERT_EQUAL(state_of("n3"), NODE_UP);
	CU_ASSERT_EQUAL(state_node(door.state, "n3")->member,
	    MEMBER_STANDBY);
	CU_ASSERT_STRING_EQUAL(state_node(door.state, "n3")->zone,
	    "rack 3");
	tick();
	CU_ASSERT_EQUAL(door.applied, 6);
	door_close();
}

static void
silent_node_reported_down(void)
{
	begin(FEATURE_NEWEST);
	join("n2", MEMBER_PLAIN);
	tick();
	known[1].found = NODE_DOWN;
	known[1].reason = "no other hears it either";
	tick();
	CU_ASSERT_EQUAL(state_of("n2"), NODE_DOWN);
	CU_ASSERT_STRING_EQUAL(state_node(door.state, "n2")->state_reason,
	    "no other hears it either");
	/* A new leader has no information about the node yet. */
	known[1].found = NODE_UNKNOWN;
	tick();
	CU_ASSERT_EQUAL(state_of("n2"), NODE_DOWN);
	door_close();
}

/* The node was removed from the Raft configuration for being unreachable. */
static void
silent_node_loses_raft_role(void)
{
	const struct row_node *row;

	begin(FEATURE_NEWEST);
	join("n2", MEMBER_VOTER);
	known[1].address = "192.0.2.2:7433";
	known[1].server = 7;
	tick();
	known[1] = (struct leader_tasks_node){ .name = "n2", .address = "",
		.version = "", .zone = "", .reason = "it is silent",
		.member = MEMBER_PLAIN, .found = NODE_DOWN };
	tick();
	row = state_node(door.state, "n2");
	CU_ASSERT_EQUAL(row->member, MEMBER_PLAIN);
	CU_ASSERT_EQUAL(row->state, NODE_DOWN);
	CU_ASSERT_STRING_EQUAL(row->address, "192.0.2.2:7433");
	CU_ASSERT_STRING_EQUAL(row->version, "1");
	CU_ASSERT_EQUAL(row->server, 7);
	door_close();
}

static int64_t
level_after_tick(void)
{
	tick();
	return state_meta(door.state)->feature_level;
}

static void
feature_level_follows_oldest_voter(void)
{
	begin(FEATURE_BEGIN);
	join("n2", MEMBER_VOTER);
	join("n3", MEMBER_PLAIN);
	known[1].says = false;
	known[1].found = NODE_DOWN;
	known[2].level = FEATURE_PREVIOUS;
	/* A voter that is dead for good does not stop the cluster. */
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_PREVIOUS);
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->state, NODE_DOWN);
	known[1].says = true;
	known[1].level = FEATURE_PREVIOUS;
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_PREVIOUS);
	known[1].level = FEATURE_NEWEST + 3;
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_NEWEST);
	door_close();
}

static void
begin_with_unwatched_member(void)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	*row = (struct row_node){ .name = "n2", .number = 7,
		.member = MEMBER_STANDBY };
	begin(FEATURE_PREVIOUS);
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, row), 0);
}

static void
feature_level_waits_for_an_unwatched_member(void)
{
	begin_with_unwatched_member();
	/* Only the presence of a transport matters. */
	door.members[0].transport = (void *)&door;
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_PREVIOUS);
	know("n2", MEMBER_STANDBY);
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_NEWEST);
	door.members[0].transport = NULL;
	door_close();
}

static void
restored_node_ignores_former_members(void)
{
	begin_with_unwatched_member();
	CU_ASSERT_EQUAL(level_after_tick(), FEATURE_NEWEST);
	door_close();
}

static void
connected_node_does_not_join_implicitly(void)
{
	begin(FEATURE_NEWEST);
	know("n9", MEMBER_PLAIN);
	tick();
	CU_ASSERT_EQUAL(state_of("n1"), NODE_UP);
	CU_ASSERT_EQUAL(state_of("n9"), -1);
	door_close();
}

/* Start under another name, with the state of a cluster that has only n1. */
static void
restore_as(const char *name)
{
	struct row_cluster *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	strcpy(row->name, "farm");
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_CLUSTER, row), 0);
	known[0].name = name;
	leader_tasks_init(&tasks, &door.members[0], name, look_soon, NULL);
}

static void
restored_node_with_new_name_is_added(void)
{
	static const char *const names[] = { "spare", "second" };
	const struct row_node *row;
	int64_t index;

	begin(FEATURE_NEWEST);
	tick();
	for (size_t i = 0; i < 2; i++) {
		restore_as(names[i]);
		tick();
		row = state_node(door.state, names[i]);
		CU_ASSERT_PTR_NOT_NULL_FATAL(row);
		CU_ASSERT_EQUAL(row->member, MEMBER_VOTER);
		CU_ASSERT_EQUAL(row->state, NODE_UP);
		CU_ASSERT_NOT_EQUAL(row->number, 0);
		CU_ASSERT_EQUAL(state_invitation(door.state, "restore")->uses,
		    0);
		index = state_meta(door.state)->applied_index;
		tick();
		CU_ASSERT_EQUAL(state_meta(door.state)->applied_index, index);
	}
	door_close();
}

static void
removed_leader_does_not_add_itself(void)
{
	int64_t index;

	begin(FEATURE_NEWEST);
	tick();
	restore_as("removed");
	/* Only the presence of a transport matters. */
	door.members[0].transport = (void *)&door;
	index = state_meta(door.state)->applied_index;
	tick();
	CU_ASSERT_EQUAL(state_meta(door.state)->applied_index, index);
	door.members[0].transport = NULL;
	door_close();
}

static void
rejected_entry_does_not_block_others(void)
{
	begin(FEATURE_NEWEST);
	tick();
	join("n2", MEMBER_PLAIN);
	join("n3", MEMBER_PLAIN);
	door.refusal = REPLY_LIMIT;
	tick();
	tick();
	CU_ASSERT_EQUAL(state_of("n2"), NODE_UNKNOWN);
	CU_ASSERT_EQUAL(state_of("n3"), NODE_UP);
	door.now_ms += LEADER_TASKS_PAUSE_MS;
	tick();
	CU_ASSERT_EQUAL(state_of("n2"), NODE_UP);
	door_close();
}

static void
begin_drain(void)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	*row = *state_node(door.state, "n2");
	row->drain = DRAIN_RUNNING;
	row->drain_index = 77;
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, row), 0);
}

static void
the_drain_of_another_node_ends(void)
{
	int i;

	begin(FEATURE_NEWEST);
	join("n2", MEMBER_PLAIN);
	tick();
	begin_drain();
	for (i = 0; i < TICKS; i++)
		tick();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_RUNNING);
	known[1].in_flight = 0;
	tick();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_RUNNING);
	/* The same sample must not be counted twice. */
	look();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_RUNNING);
	tick();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_DONE);
	door_close();
}

/* Return the fault class of n2 after it goes from suspect to cut off. */
static void
a_suspect_node_turns_out_to_be_cut_off(void)
{
	const struct row_node *row;
	int64_t since_ms, applied;

	begin(FEATURE_NEWEST);
	join("n2", MEMBER_PLAIN);
	known[1].found = NODE_SUSPECT;
	known[1].reason = "not heard";
	tick();
	since_ms = state_node(door.state, "n2")->state_ms;
	known[1].reason = "only n1 does not hear it";
	known[1].absence.kind = ABSENCE_CUT_OFF;
	tick();
	applied = door.applied;
	tick();
	CU_ASSERT_EQUAL(door.applied, applied);
	row = state_node(door.state, "n2");
	CU_ASSERT_EQUAL(row->state_ms, since_ms);
	CU_ASSERT_EQUAL(absence_class(row, since_ms + ABSENCE_PATH_MS - 1),
	    FAULT_NONE);
	CU_ASSERT_EQUAL(absence_class(row, since_ms + ABSENCE_PATH_MS),
	    FAULT_NODE_ISOLATED);
	door_close();
}

static void
drained_nodes_do_not_block_a_drain(void)
{
	static char names[LEADER_TASKS_DRAINS_MAX][8];
	struct row_node *row;

	begin(FEATURE_NEWEST);
	for (int i = 0; i < LEADER_TASKS_DRAINS_MAX; i++) {
		snprintf(names[i], sizeof(names[i]), "d%d", i);
		join(names[i], MEMBER_PLAIN);
		row = (struct row_node *)state_node(door.state, names[i]);
		row->drain = DRAIN_DONE;
	}
	join("n2", MEMBER_PLAIN);
	known[known_count - 1].in_flight = 0;
	tick();
	begin_drain();
	for (int i = 0; i < TICKS; i++)
		tick();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_DONE);
	door_close();
}

/* Let n2 present two keys, each of which repeats one digit or is "". */
static void
present_keys(char core, char router)
{
	static char keys[2][65];

	memset(keys[0], core, 64);
	memset(keys[1], router, 64);
	known[1].key = keys[0];
	known[1].router_key = keys[1];
	tick();
}

static bool
has_pins(char core, char router)
{
	const struct row_pin *pin = state_router_pin(door.state, "n2");

	return state_pin(door.state, "n2")->key[0] == core &&
	    (pin == NULL ? '\0' : pin->key[0]) == router;
}

static void
only_a_successor_replaces_a_shared_key(void)
{
	begin(FEATURE_NEWEST);
	join("n2", MEMBER_PLAIN);
	((struct row_node *)state_node(door.state, "n2"))->number = 1;
	present_keys('a', '\0');
	CU_ASSERT_TRUE(has_pins('a', '\0'));
	/* A new key for the router does not take back the one that it held. */
	present_keys('a', 'b');
	CU_ASSERT_TRUE(has_pins('a', '\0'));
	present_keys('c', 'b');
	CU_ASSERT_TRUE(has_pins('a', '\0'));
	present_keys('b', 'a');
	CU_ASSERT_TRUE(has_pins('b', 'a'));
	/* The router's key can neither return nor name another successor. */
	present_keys('a', '\0');
	present_keys('c', 'a');
	CU_ASSERT_TRUE(has_pins('b', 'a'));
	/* The node was downgraded. */
	present_keys('b', '\0');
	CU_ASSERT_TRUE(has_pins('b', '\0'));
	door_close();
}

static const struct suite_test tests[] = {
	{ "only a successor replaces a shared key",
	    only_a_successor_replaces_a_shared_key },
	{ "a suspect node turns out to be cut off",
	    a_suspect_node_turns_out_to_be_cut_off },
	{ "node states are reported at once", node_states_reported_at_once },
	{ "a silent node is reported down", silent_node_reported_down },
	{ "a silent node loses its Raft role", silent_node_loses_raft_role },
	{ "the feature level follows the oldest voter",
	    feature_level_follows_oldest_voter },
	{ "the feature level waits for a member that is not watched yet",
	    feature_level_waits_for_an_unwatched_member },
	{ "a restored node's level ignores the former members",
	    restored_node_ignores_former_members },
	{ "a connected node does not join implicitly",
	    connected_node_does_not_join_implicitly },
	{ "a restored node with a new name is added",
	    restored_node_with_new_name_is_added },
	{ "a removed leader does not add itself",
	    removed_leader_does_not_add_itself },
	{ "a rejected entry does not block others",
	    rejected_entry_does_not_block_others },
	{ "the drain of another node ends", the_drain_of_another_node_ends },
	{ "drained nodes do not block a drain",
	    drained_nodes_do_not_block_a_drain },
};

SUITE_MAIN("core-duties_nodes", tests)
