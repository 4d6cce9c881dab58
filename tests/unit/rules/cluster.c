/* Tests of cluster membership: invitations, joining and removal. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rules/absence.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/typed.h"
#include "tests/unit/detect/predictor.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define HASH_A	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" \
	"aaaa"
#define HASH_B	"bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb" \
	"bbbb"

static struct entry entry;

static int64_t
last_index(void)
{
	return state_meta(rows)->applied_index;
}

static int
register_node(const char *name, enum node_member member)
{
	new_system_entry(&entry, ENTRY_NODE_REGISTER);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.1");
	entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(&entry, ARGUMENT_MEMBER, member);
	entry_add_number(&entry, ARGUMENT_SERVER, 7);
	entry_add_text(&entry, ARGUMENT_ZONE, "rack 1");
	return apply(&entry);
}

static int
tell_state(const char *name, enum node_found state)
{
	new_system_entry(&entry, ENTRY_NODE_STATE);
	entry_add_target(&entry, name);
	entry_add_number(&entry, ARGUMENT_STATE, state);
	return apply(&entry);
}

/* Start with one running node at the current feature level. */
static void
begin(void)
{
	state_drop(rows);
	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	now_ms = 1000;
	new_system_entry(&entry, ENTRY_FEATURE_LEVEL);
	entry_add_number(&entry, ARGUMENT_LEVEL, FEATURE_NEWEST);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", FEATURE_NEWEST);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(register_node("n1", MEMBER_VOTER), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(tell_state("n1", NODE_UP), REPLY_OK);
}

static int
init(const char *leader)
{
	new_entry(&entry, ENTRY_CLUSTER_INIT);
	entry_add_target(&entry, "farm");
	if (leader != NULL)
		entry_add_fact(&entry, FACT_LEADS, leader, 1);
	return apply(&entry);
}

static int
invite(const char *id, int64_t uses, int64_t span_ms)
{
	new_entry(&entry, ENTRY_INVITATION_PUT);
	entry_add_target(&entry, id);
	entry_add_text(&entry, ARGUMENT_HASH, HASH_A);
	entry_add_number(&entry, ARGUMENT_SEAT, SEAT_PLAIN);
	entry_add_number(&entry, ARGUMENT_USES, uses);
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms + span_ms);
	entry_add_number(&entry, ARGUMENT_EXPIRES_WALL_MS,
	    entry.wall_ms + span_ms);
	return apply(&entry);
}

static void
new_join(const char *name, const char *id, const char *hash)
{
	new_system_entry(&entry, ENTRY_NODE_JOIN);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_INVITATION, id);
	entry_add_text(&entry, ARGUMENT_HASH, hash);
	entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.2");
	entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_text(&entry, ARGUMENT_ZONE, "rack 2");
	entry_add_number(&entry, ARGUMENT_SERVER, 9);
}

static int
join(const char *name, const char *id, const char *hash)
{
	new_join(name, id, hash);
	return apply(&entry);
}

static int
remove_node(const char *name, const char *typed)
{
	new_entry(&entry, ENTRY_NODE_REMOVE);
	entry_add_target(&entry, name);
	if (typed != NULL)
		entry_add_text(&entry, ARGUMENT_TYPED, typed);
	return apply(&entry);
}

/* Start with an initialized cluster in which n1 and n2 are up. */
static void
begin_two(void)
{
	begin();
	CU_ASSERT_EQUAL_FATAL(init("n1"), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(invite("i", 9, 3600000), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(join("n2", "i", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(tell_state("n2", NODE_UP), REPLY_OK);
}

static void
cluster_created_once_and_numbers_leader(void)
{
	begin();
	CU_ASSERT_EQUAL(state_node(rows, "n1")->number, 0);
	CU_ASSERT_EQUAL(init(NULL), REPLY_NOT_MEASURED);
	CU_ASSERT_EQUAL(init("n3"), REPLY_NOT_MEASURED);
	CU_ASSERT_PTR_NULL(state_cluster(rows));
	CU_ASSERT_EQUAL(init("n1"), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->number, last_index());
	CU_ASSERT_STRING_EQUAL(state_cluster(rows)->name, "farm");
	CU_ASSERT_EQUAL(init("n1"), REPLY_EXISTS);
}

static void
registering_again_keeps_number_and_role(void)
{
	int64_t number;

	begin_two();
	number = state_node(rows, "n2")->number;
	CU_ASSERT_EQUAL(register_node("n2", MEMBER_STANDBY), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->number, number);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->seat, SEAT_PLAIN);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->server, 7);
	CU_ASSERT_STRING_EQUAL(state_node(rows, "n2")->zone, "rack 1");
	/* A node that was removed or never joined cannot simply register. */
	CU_ASSERT_EQUAL(register_node("n3", MEMBER_PLAIN), REPLY_NO_NODE);
}

static void
invitation_limited_by_time_and_uses(void)
{
	begin();
	CU_ASSERT_EQUAL(invite("i", 1, 1000), REPLY_NO_CLUSTER);
	init("n1");
	CU_ASSERT_EQUAL(invite("i", 0, 1000), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(invite("i", 1, RULES_INVITATION_MS + 1),
	    REPLY_BAD_TIME);
	CU_ASSERT_EQUAL(invite("i", 1, 0), REPLY_BAD_TIME);
	CU_ASSERT_EQUAL(invite("i", 2, 1000), REPLY_OK);
	CU_ASSERT_EQUAL(invite("i", 2, 1000), REPLY_EXISTS);
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(join("n3", "i", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(join("n4", "i", HASH_A), REPLY_SPENT_INVITATION);
	CU_ASSERT_EQUAL(invite("j", 2, 1000), REPLY_OK);
	now_ms += 1000;
	CU_ASSERT_EQUAL(join("n4", "j", HASH_A), REPLY_SPENT_INVITATION);
	CU_ASSERT_PTR_NULL(state_node(rows, "n4"));
	new_entry(&entry, ENTRY_INVITATION_REVOKE);
	entry_add_target(&entry, "j");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(join("n4", "j", HASH_A), REPLY_BAD_INVITATION);
}

static void
wrong_secret_fails_even_with_reused_request_id(void)
{
	begin_two();
	CU_ASSERT_EQUAL(join("n3", "i", HASH_B), REPLY_BAD_INVITATION);
	CU_ASSERT_EQUAL(join("n3", "k", HASH_A), REPLY_BAD_INVITATION);
	new_join("n3", "i", HASH_A);
	entry.request = "mine";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_join("n3", "i", HASH_A);
	entry.request = "mine";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_TRUE(changes.result.repeated);
	new_join("n3", "i", HASH_B);
	entry.request = "mine";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_REQUEST_ID_TAKEN);
}

static void
joining_node_cannot_take_live_node_name(void)
{
	int64_t number;

	begin_two();
	number = state_node(rows, "n2")->number;
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_EXISTS);
	tell_state("n2", NODE_SUSPECT);
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_EXISTS);
	CU_ASSERT_EQUAL(join("n2/llama", "i", HASH_A), REPLY_BAD_NAME);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->number, number);
	tell_state("n2", NODE_DOWN);
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->number, last_index());
}

static int
drain(const char *name)
{
	new_entry(&entry, ENTRY_NODE_DRAIN);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_REASON, "new fans");
	return apply(&entry);
}

static void
hold(const char *scope)
{
	new_entry(&entry, ENTRY_HOLD_PUT);
	entry_add_target(&entry, scope);
	entry_add_text(&entry, ARGUMENT_REASON, "watching it");
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_PAUSE);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS, now_ms + 100000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static int64_t
see_fault(const char *target, const char *node)
{
	new_system_entry(&entry, ENTRY_FAULT_SEEN);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, 2);
	entry_add_text(&entry, ARGUMENT_NODE, node);
	entry_add_number(&entry, ARGUMENT_SEVERITY, 4);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 1000000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	return last_index();
}

static int64_t
foresee(const char *device)
{
	new_system_entry(&entry, ENTRY_PREDICTION_MADE);
	entry_add_target(&entry, "n2");
	entry_add_number(&entry, ARGUMENT_CLASS, 18);
	entry_add_text(&entry, ARGUMENT_DEVICE, device);
	entry_add_text(&entry, ARGUMENT_NODE, "n2");
	entry_add_number(&entry, ARGUMENT_PROBABILITY_PPM, 900000);
	entry_add_number(&entry, ARGUMENT_HORIZON_MS, 100000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	return last_index();
}

/* Start a restart plan for the fault, and run its quarantine step. */
static int64_t
run_plan(int64_t fault)
{
	int64_t plan;

	new_system_entry(&entry, ENTRY_PLAN_PROPOSE);
	entry_add_number(&entry, ARGUMENT_FAULT, fault);
	entry_add_number(&entry, ARGUMENT_REVISION, 1);
	entry_add_number(&entry, ARGUMENT_STRATEGY, 3);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 4 quarantine n2 n2/llama - 1000 2 0 0;"
	    "1 5 backend.restart n2 n2/llama - 1000 2 1 0");
	entry_add_number(&entry, ARGUMENT_MODE, PLAN_MODE_AUTO);
	entry_add_number(&entry, ARGUMENT_RISK, 10);
	entry_add_text(&entry, ARGUMENT_REASON, "start it again");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	plan = last_index();
	new_system_entry(&entry, ENTRY_PLAN_START);
	entry_add_number(&entry, ARGUMENT_ID, plan);
	entry_add_fact(&entry, FACT_EVIDENCE_AGE, "", 0);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_system_entry(&entry, ENTRY_STEP_DISPATCH);
	entry_add_number(&entry, ARGUMENT_ID, plan);
	entry_add_number(&entry, ARGUMENT_STEP, 0);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(state_plan(rows, plan)->state, PLAN_STATE_RUNNING);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_CURB), 1);
	return plan;
}

static void
removing_node_ends_records(void)
{
	int64_t fault, other, plan, prediction;

	begin_two();
	hold("n2/llama");
	hold("n22");
	fault = see_fault("n2/llama", "n2");
	other = see_fault("n1/llama", "n1");
	new_entry(&entry, ENTRY_HOLD_RELEASE);
	entry_add_number(&entry, ARGUMENT_ID, fault - 2);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	plan = run_plan(fault);
	hold("n2");
	prediction = foresee("/a");
	foresee("/b");
	CU_ASSERT_EQUAL(remove_node("n2", "n2"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_node(rows, "n2"));
	CU_ASSERT_EQUAL(state_fault(rows, fault)->state,
	    FAULT_STATE_CLOSED);
	CU_ASSERT_EQUAL(state_fault(rows, other)->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(state_plan(rows, plan)->state, PLAN_STATE_FAILED);
	CU_ASSERT_EQUAL(state_prediction(rows, prediction)->outcome,
	    OUTCOME_VOID);
	CU_ASSERT_EQUAL(state_accuracy(rows, 18)->voids, 2);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_LOCK), 0);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_CURB), 0);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_HOLD), 1);
}

static void
removing_node_in_service_needs_confirmation(void)
{
	begin_two();
	CU_ASSERT_EQUAL(remove_node("n3", NULL), REPLY_NO_NODE);
	CU_ASSERT_EQUAL(remove_node("n2", NULL), REPLY_IN_SERVICE);
	CU_ASSERT_EQUAL(remove_node("n2", "n1"), REPLY_NOT_TYPED);
	CU_ASSERT_EQUAL(remove_node("n1", "n1"), REPLY_VOTER_NEEDED);
	CU_ASSERT_EQUAL(remove_node("n2", "n2"), REPLY_OK);
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_OK);
	/* A suspect node may still be serving requests. */
	tell_state("n2", NODE_SUSPECT);
	CU_ASSERT_EQUAL(remove_node("n2", NULL), REPLY_IN_SERVICE);
	CU_ASSERT_PTR_NOT_NULL(strstr(reply_find(REPLY_IN_SERVICE)->text,
	    "wait until it is down"));
	tell_state("n2", NODE_DOWN);
	CU_ASSERT_EQUAL(remove_node("n2", NULL), REPLY_OK);
}

static void
reused_name_starts_with_fresh_state(void)
{
	const struct row_node *node;
	int64_t fault;

	begin_two();
	CU_ASSERT_EQUAL(drain("n2"), REPLY_OK);
	hold("n2");
	fault = see_fault("n2/llama", "n2");
	tell_state("n2", NODE_DOWN);
	CU_ASSERT_EQUAL(join("n2", "i", HASH_A), REPLY_OK);
	node = state_node(rows, "n2");
	CU_ASSERT_EQUAL(node->drain, DRAIN_NONE);
	CU_ASSERT_EQUAL(node->state, NODE_UNKNOWN);
	CU_ASSERT_EQUAL(node->server, 9);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_HOLD), 0);
	CU_ASSERT_EQUAL(state_fault(rows, fault)->state,
	    FAULT_STATE_CLOSED);
}

static void
operator_can_mark_nodes_as_non_members(void)
{
	begin_two();
	new_entry(&entry, ENTRY_NODE_SEAT);
	entry_add_target(&entry, "n1");
	entry_add_target(&entry, "n2");
	entry_add_number(&entry, ARGUMENT_SEAT, SEAT_PLAIN);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->seat, SEAT_PLAIN);
	new_entry(&entry, ENTRY_NODE_SEAT);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_SEAT, SEAT_PLAIN);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_UNCHANGED);
}

static int
seat(const char *name, enum node_seat as)
{
	new_entry(&entry, ENTRY_NODE_SEAT);
	entry_add_target(&entry, name);
	entry_add_number(&entry, ARGUMENT_SEAT, as);
	return apply(&entry);
}

/* Create a reusable invitation with the secret HASH_A and SEAT_AUTO. */
static void
invite_openly(void)
{
	new_entry(&entry, ENTRY_INVITATION_PUT);
	entry_add_target(&entry, "open");
	entry_add_text(&entry, ARGUMENT_HASH, HASH_A);
	entry_add_number(&entry, ARGUMENT_USES, 9);
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms + 3600000);
	entry_add_number(&entry, ARGUMENT_EXPIRES_WALL_MS,
	    entry.wall_ms + 3600000);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
}

/* Otherwise a current member would lose its Raft role after any outage. */
static void
first_designation_includes_current_members(void)
{
	begin_two();
	invite_openly();
	CU_ASSERT_EQUAL(join("n3", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(join("n4", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(join("n5", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(register_node("n2", MEMBER_STANDBY), REPLY_OK);
	CU_ASSERT_EQUAL(register_node("n3", MEMBER_STANDBY), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n4", SEAT_MEMBER), REPLY_OK);
	CU_ASSERT_EQUAL(changes.result.reply, REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->seat, SEAT_MEMBER);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->seat, SEAT_PLAIN);
	CU_ASSERT_EQUAL(state_node(rows, "n3")->seat, SEAT_MEMBER);
	CU_ASSERT_EQUAL(state_node(rows, "n4")->seat, SEAT_MEMBER);
	CU_ASSERT_EQUAL(state_node(rows, "n5")->seat, SEAT_AUTO);
	/* Later changes affect only the node that they name. */
	CU_ASSERT_EQUAL(seat("n3", SEAT_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n5", SEAT_MEMBER), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n3")->seat, SEAT_AUTO);
}

/* With no designated member, every node would silently become eligible. */
static void
removing_last_designation_must_be_explicit(void)
{
	begin_two();
	invite_openly();
	CU_ASSERT_EQUAL(join("n3", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n3", SEAT_MEMBER), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n1", SEAT_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n3", SEAT_PLAIN), REPLY_LAST_NAMED);
	CU_ASSERT_EQUAL(remove_node("n3", NULL), REPLY_LAST_NAMED);
	CU_ASSERT_STRING_EQUAL(changes.result.subject, "n3");
	CU_ASSERT_EQUAL(join("n3", "i", HASH_A), REPLY_LAST_NAMED);
	CU_ASSERT_EQUAL(state_node(rows, "n3")->seat, SEAT_MEMBER);
	CU_ASSERT_EQUAL(join("n3", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n3")->seat, SEAT_MEMBER);
	/*
	 * It is allowed once another node is designated, or by setting
	 * SEAT_AUTO.
	 */
	CU_ASSERT_EQUAL(seat("n1", SEAT_MEMBER), REPLY_OK);
	CU_ASSERT_EQUAL(join("n3", "i", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n3")->seat, SEAT_PLAIN);
	CU_ASSERT_EQUAL(remove_node("n3", NULL), REPLY_OK);
	CU_ASSERT_EQUAL(join("n3", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n1", SEAT_PLAIN), REPLY_LAST_NAMED);
	CU_ASSERT_EQUAL(seat("n1", SEAT_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(seat("n1", SEAT_PLAIN), REPLY_OK);
}

static void
non_member_stays_one_when_it_rejoins(void)
{
	begin_two();
	invite_openly();
	tell_state("n2", NODE_DOWN);
	CU_ASSERT_EQUAL(join("n2", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->seat, SEAT_PLAIN);
	/* A designated member also keeps its setting. */
	CU_ASSERT_EQUAL(seat("n2", SEAT_MEMBER), REPLY_OK);
	CU_ASSERT_EQUAL(join("n2", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->seat, SEAT_MEMBER);
	/*
	 * Below the feature level, the result matches that of older versions.
	 */
	CU_ASSERT_EQUAL(seat("n2", SEAT_PLAIN), REPLY_OK);
	set_level(rows, FEATURE_SEATS - 1);
	CU_ASSERT_EQUAL(seat("n1", SEAT_MEMBER), REPLY_LEVEL_TOO_LOW);
	CU_ASSERT_EQUAL(join("n2", "open", HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n2")->seat, SEAT_AUTO);
}

static int
transfer(const char *to, enum role role)
{
	new_entry(&entry, ENTRY_CLUSTER_TRANSFER);
	entry.caller.role = (uint8_t)role;
	if (to != NULL)
		entry_add_target(&entry, to);
	return apply(&entry);
}

static void
administrator_can_transfer_leadership(void)
{
	begin_two();
	CU_ASSERT_EQUAL(transfer("n2", ROLE_ADMIN), REPLY_OK);
	CU_ASSERT_EQUAL(transfer(NULL, ROLE_ADMIN), REPLY_OK);
	CU_ASSERT_EQUAL(transfer("n3", ROLE_ADMIN), REPLY_NO_NODE);
	CU_ASSERT_EQUAL(transfer("n2", ROLE_OPERATOR), REPLY_ROLE);
}

static int
pin(const char *name, int64_t number, const char *key)
{
	new_system_entry(&entry, ENTRY_NODE_PIN);
	entry_add_target(&entry, name);
	entry_add_number(&entry, ARGUMENT_ID, number);
	entry_add_text(&entry, ARGUMENT_HASH, key);
	return apply(&entry);
}

static void
node_identified_by_key(void)
{
	int64_t number;

	begin_two();
	number = state_node(rows, "n2")->number;
	CU_ASSERT_TRUE(state_pin_is(rows, "n2", HASH_A));
	CU_ASSERT_EQUAL(pin("n2", number + 1, HASH_A), REPLY_NO_NODE);
	CU_ASSERT_EQUAL(pin("n2", number, HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(pin("n2", number, HASH_A), REPLY_UNCHANGED);
	CU_ASSERT_TRUE(state_pin_is(rows, "n2", HASH_A));
	CU_ASSERT_FALSE(state_pin_is(rows, "n2", HASH_B));
	/* The old key stays valid until the node has its new certificate. */
	CU_ASSERT_EQUAL(pin("n2", number, HASH_B), REPLY_OK);
	CU_ASSERT_TRUE(state_pin_is(rows, "n2", HASH_A));
	CU_ASSERT_TRUE(state_pin_is(rows, "n2", HASH_B));
	/*
	 * Removing the node removes its pin, since a successor has another key.
	 */
	CU_ASSERT_EQUAL(remove_node("n2", "n2"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_pin(rows, "n2"));
	CU_ASSERT_EQUAL(pin("n2", number, HASH_A), REPLY_NO_NODE);
}

static int
pin_both(const char *core, const char *router)
{
	new_system_entry(&entry, ENTRY_NODE_PIN);
	entry_add_target(&entry, "n2");
	entry_add_number(&entry, ARGUMENT_ID, state_node(rows, "n2")->number);
	entry_add_text(&entry, ARGUMENT_HASH, core);
	entry_add_text(&entry, ARGUMENT_VALUE, router);
	return apply(&entry);
}

static void
router_key_is_pinned_separately(void)
{
	int64_t number;

	begin_two();
	number = state_node(rows, "n2")->number;
	CU_ASSERT_EQUAL(pin("n2", number, HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(pin_both(HASH_A, HASH_A), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(pin_both(HASH_B, "short"), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(pin_both(HASH_B, HASH_A), REPLY_OK);
	CU_ASSERT_EQUAL(rules_level(&entry), FEATURE_BOUNDARIES);
	CU_ASSERT_EQUAL(pin_both(HASH_B, HASH_A), REPLY_UNCHANGED);
	CU_ASSERT_FALSE(state_pin_is(rows, "n2", HASH_A));
	CU_ASSERT_STRING_EQUAL(state_router_pin(rows, "n2")->key, HASH_A);
	/* A downgraded node has one key again. */
	CU_ASSERT_EQUAL(pin("n2", number, HASH_B), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_router_pin(rows, "n2"));
	CU_ASSERT_FALSE(state_pin_is(rows, "n2", HASH_A));
	CU_ASSERT_EQUAL(pin_both(HASH_A, HASH_B), REPLY_OK);
	CU_ASSERT_EQUAL(remove_node("n2", "n2"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_router_pin(rows, "n2"));
}

static void
only_cluster_can_be_rekeyed(void)
{
	begin();
	new_entry(&entry, ENTRY_CLUSTER_REKEY);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_CLUSTER);
	CU_ASSERT_EQUAL(init("n1"), REPLY_OK);
	new_entry(&entry, ENTRY_CLUSTER_REKEY);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
removing_node_removes_only_its_thresholds(void)
{
	const struct row_bar *kept;
	struct row_bar *bar;

	begin_two();
	for (int i = 1; i <= 2; i++) {
		bar = calloc(1, sizeof(*bar));
		CU_ASSERT_PTR_NOT_NULL_FATAL(bar);
		*bar = (struct row_bar){ .id = i, .made_ms = now_ms,
			.class = FAULT_BACKEND_CRASH };
		snprintf(bar->target, sizeof(bar->target), "n%d/a", i);
		CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_BAR, bar), 0);
	}
	CU_ASSERT_EQUAL(remove_node("n2", "n2"), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(state_count(rows, ROW_TABLE_BAR), 1);
	kept = state_at(rows, ROW_TABLE_BAR, 0);
	CU_ASSERT_STRING_EQUAL(kept->target, "n1/a");
}

static void
entry_carries_whole_absence(void)
{
	const struct absence absence = { .silent_ms = 2, .silent_offset = 3,
		.silent_bytes = 4 };

	begin_entry(&entry, ENTRY_NODE_STATE, "q");
	typed_add_absence(&entry, &absence);
	CU_ASSERT_EQUAL(entry_number(&entry, ARGUMENT_SILENT_MS, -1), 2);
	CU_ASSERT_EQUAL(entry_number(&entry, ARGUMENT_SILENT_OFFSET, -1), 3);
	CU_ASSERT_EQUAL(entry_number(&entry, ARGUMENT_SILENT_BYTES, -1), 4);
}

static const struct suite_test tests[] = {
	{ "a cluster is created once and numbers its leader",
	    cluster_created_once_and_numbers_leader },
	{ "registering again keeps number and role",
	    registering_again_keeps_number_and_role },
	{ "an invitation is limited by time and uses",
	    invitation_limited_by_time_and_uses },
	{ "a wrong secret fails even with a reused request ID",
	    wrong_secret_fails_even_with_reused_request_id },
	{ "a joining node cannot take a live node's name",
	    joining_node_cannot_take_live_node_name },
	{ "removing a node ends its records", removing_node_ends_records },
	{ "removing a node in service needs confirmation",
	    removing_node_in_service_needs_confirmation },
	{ "a reused name starts with fresh state",
	    reused_name_starts_with_fresh_state },
	{ "an operator can mark nodes as non-members",
	    operator_can_mark_nodes_as_non_members },
	{ "a non-member stays one when it rejoins",
	    non_member_stays_one_when_it_rejoins },
	{ "the first designation includes current members",
	    first_designation_includes_current_members },
	{ "removing the last designation must be explicit",
	    removing_last_designation_must_be_explicit },
	{ "an administrator can transfer leadership",
	    administrator_can_transfer_leadership },
	{ "a node is identified by its key", node_identified_by_key },
	{ "a router's key is pinned separately",
	    router_key_is_pinned_separately },
	{ "only a cluster can be rekeyed", only_cluster_can_be_rekeyed },
	{ "removing a node removes only its thresholds",
	    removing_node_removes_only_its_thresholds },
	{ "an entry carries the whole absence", entry_carries_whole_absence },
};

SUITE_MAIN("rules-cluster", tests)
