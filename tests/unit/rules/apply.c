/* Tests of the rules for drains, accounts, holds, settings and request IDs. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"


/* Start each test with an empty state. */
static void
begin(void)
{
	state_drop(rows);
	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	now_ms = 1000;
}

static int
register_node(const char *name)
{
	struct entry entry;

	new_entry(&entry, ENTRY_NODE_REGISTER);
	as_system(&entry);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.1");
	entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	return apply(&entry);
}

static void
new_drain(struct entry *entry, const char *node, int64_t copies)
{
	new_entry(entry, ENTRY_NODE_DRAIN);
	if (node != NULL)
		entry_add_target(entry, node);
	entry_add_text(entry, ARGUMENT_REASON, "new fans");
	entry_add_fact(entry, FACT_COPIES_ELSEWHERE, "llama3:8b", copies);
}

static int
drain(const char *node)
{
	struct entry entry;

	new_drain(&entry, node, 1);
	return apply(&entry);
}

static int
undrain(const char *node)
{
	struct entry entry;

	new_entry(&entry, ENTRY_NODE_UNDRAIN);
	entry_add_target(&entry, node);
	return apply(&entry);
}

static void
drain_records_actor_time_and_reason(void)
{
	const struct row_node *node;

	begin();
	CU_ASSERT_EQUAL(register_node("n1"), REPLY_OK);
	CU_ASSERT_EQUAL(register_node("n1"), REPLY_UNCHANGED);
	now_ms = 5000;
	CU_ASSERT_EQUAL(drain("n1"), REPLY_OK);
	node = state_node(rows, "n1");
	CU_ASSERT_EQUAL(node->drain, DRAIN_RUNNING);
	CU_ASSERT_STRING_EQUAL(node->drain_who, "alice");
	CU_ASSERT_STRING_EQUAL(node->drain_reason, "new fans");
	CU_ASSERT_EQUAL(node->drain_ms, 5000);
	CU_ASSERT_EQUAL(register_node("n1"), REPLY_UNCHANGED);
	CU_ASSERT_EQUAL(undrain("n1"), REPLY_OK);
	CU_ASSERT_EQUAL(undrain("n1"), REPLY_UNCHANGED);
	node = state_node(rows, "n1");
	CU_ASSERT_EQUAL(node->drain, DRAIN_NONE);
	CU_ASSERT_STRING_EQUAL(node->drain_who, "");
}

static void
a_drain_needs_a_target_and_a_reason(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	new_drain(&entry, NULL, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_TARGET);
	CU_ASSERT_EQUAL(drain("n2"), REPLY_NO_NODE);
	new_entry(&entry, ENTRY_NODE_DRAIN);
	entry_add_target(&entry, "n1");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_REASON);
	new_entry(&entry, ENTRY_NODE_DRAIN);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, " x  y ");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_REASON);
	CU_ASSERT_EQUAL(changes.result.have, 2);
	CU_ASSERT_EQUAL(changes.result.need, 3);
	new_drain(&entry, "n1", 1);
	entry_add_target(&entry, "n1");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_ENTRY);
}

static void
draining_last_replica_needs_confirmation(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	new_drain(&entry, "n1", 0);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LAST_COPY);
	CU_ASSERT_STRING_EQUAL(changes.result.subject, "llama3:8b");
	CU_ASSERT_EQUAL(changes.result.have, 0);
	CU_ASSERT_EQUAL(changes.result.need, 1);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain, DRAIN_NONE);
	new_drain(&entry, "n1", 0);
	entry_add_text(&entry, ARGUMENT_TYPED, "n2");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NOT_TYPED);
	new_drain(&entry, "n1", 0);
	entry_add_text(&entry, ARGUMENT_TYPED, "n1");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain_forced, 1);
	CU_ASSERT_EQUAL(undrain("n1"), REPLY_OK);
}

static void
second_of_two_concurrent_drains_rejected(void)
{
	struct entry first, second;
	int64_t measured;

	begin();
	register_node("n1");
	register_node("n2");
	measured = state_meta(rows)->applied_index;
	new_drain(&first, "n1", 1);
	CU_ASSERT_EQUAL(apply(&first), REPLY_OK);
	new_drain(&second, "n2", 1);
	second.measured_index = measured;
	CU_ASSERT_EQUAL(apply(&second), REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(changes.result.have, measured);
}

static void
facts_must_be_present_and_fresh(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	now_ms = 100000;
	new_drain(&entry, "n1", 3);
	entry.measured_ms = now_ms - RULES_FACT_AGE_MS - 1;
	CU_ASSERT_EQUAL(apply(&entry), REPLY_STALE_FACTS);
	new_drain(&entry, "n1", 3);
	entry.measured_ms = entry.measured_index = 0;
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NOT_MEASURED);
	CU_ASSERT_EQUAL(drain("n1"), REPLY_OK);
}

static void
taking_over_another_drain_must_be_explicit(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	drain("n1");
	new_drain(&entry, "n1", 1);
	entry.caller.name = "bob";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_DRAINED_BY_ANOTHER);
	CU_ASSERT_STRING_EQUAL(changes.result.subject, "alice");
	new_drain(&entry, "n1", 1);
	entry.caller.name = "bob";
	entry_add_number(&entry, ARGUMENT_REPLACE, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_node(rows, "n1")->drain_who, "bob");
}

static int
end_drain(enum node_drain end, int64_t in_flight, int64_t seen, int64_t id)
{
	struct entry entry;

	new_entry(&entry, ENTRY_DRAIN_END);
	as_system(&entry);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_END, end);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_fact(&entry, FACT_IN_FLIGHT, "n1", in_flight);
	entry_add_fact(&entry, FACT_SEEN_ZERO, "n1", seen);
	return apply(&entry);
}

static void
drain_ends_on_two_idle_checks_not_deadline(void)
{
	struct entry entry;
	int64_t id;

	begin();
	register_node("n1");
	new_drain(&entry, "n1", 1);
	entry_add_number(&entry, ARGUMENT_DEADLINE_MS, now_ms + 500);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	id = state_node(rows, "n1")->drain_index;
	CU_ASSERT_EQUAL(end_drain(DRAIN_DONE, 1, 0, id), REPLY_IN_FLIGHT);
	CU_ASSERT_EQUAL(end_drain(DRAIN_DONE, 0, 1, id), REPLY_NOT_DUE);
	CU_ASSERT_EQUAL(end_drain(DRAIN_DONE, 0, 2, id - 1),
	    REPLY_NOT_DRAINING);
	CU_ASSERT_EQUAL(end_drain(DRAIN_LATE, 3, 0, id), REPLY_NOT_DUE);
	now_ms += 500;
	CU_ASSERT_EQUAL(end_drain(DRAIN_LATE, 3, 0, id), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain, DRAIN_LATE);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain_in_flight, 3);
	CU_ASSERT_EQUAL(end_drain(DRAIN_DONE, 0, 2, id), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain, DRAIN_DONE);
	CU_ASSERT_EQUAL(end_drain(DRAIN_DONE, 0, 2, id), REPLY_NOT_DRAINING);
}

static void
roles_enforced(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	new_drain(&entry, "n1", 1);
	entry.caller.role = ROLE_VIEWER;
	CU_ASSERT_EQUAL(apply(&entry), REPLY_ROLE);
	CU_ASSERT_EQUAL(changes.result.have, ROLE_VIEWER);
	CU_ASSERT_EQUAL(changes.result.need, ROLE_OPERATOR);
	new_entry(&entry, ENTRY_NODE_REGISTER);
	entry_add_target(&entry, "n2");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_ROLE);
	CU_ASSERT_PTR_NULL(state_node(rows, "n2"));
}

static int
put_account(const char *name, enum role role)
{
	struct entry entry;

	new_entry(&entry, ENTRY_ACCOUNT_PUT);
	entry_add_target(&entry, name);
	entry_add_number(&entry, ARGUMENT_ROLE, role);
	return apply(&entry);
}

static int
put_token(const char *id, const char *account)
{
	struct entry entry;

	new_entry(&entry, ENTRY_TOKEN_PUT);
	entry_add_target(&entry, id);
	entry_add_text(&entry, ARGUMENT_ACCOUNT, account);
	entry_add_text(&entry, ARGUMENT_HASH, "0123456789abcdef0123456789abcd"
	    "ef0123456789abcdef0123456789abcdef");
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms + 1000);
	entry_add_number(&entry, ARGUMENT_EXPIRES_WALL_MS, 1);
	return apply(&entry);
}

static int
drain_as_token_of(const char *account)
{
	struct entry entry;

	new_drain(&entry, "n1", 1);
	entry.caller.name = account;
	entry.caller.via = VIA_TOKEN;
	return apply(&entry);
}

static void
token_has_account_current_role(void)
{
	begin();
	register_node("n1");
	CU_ASSERT_EQUAL(drain_as_token_of("carol"), REPLY_ROLE);
	CU_ASSERT_EQUAL(put_account("carol", ROLE_VIEWER), REPLY_OK);
	CU_ASSERT_EQUAL(drain_as_token_of("carol"), REPLY_ROLE);
	CU_ASSERT_EQUAL(put_account("carol", ROLE_OPERATOR), REPLY_OK);
	CU_ASSERT_EQUAL(drain_as_token_of("carol"), REPLY_OK);
}

static void
tokens_removed_with_account(void)
{
	struct entry entry;
	char id[8];
	int i;

	begin();
	CU_ASSERT_EQUAL(put_token("t", "carol"), REPLY_NO_ACCOUNT);
	put_account("carol", ROLE_ADMIN);
	for (i = 0; i < RULES_TOKENS_MAX; i++) {
		snprintf(id, sizeof(id), "t%d", i);
		CU_ASSERT_EQUAL(put_token(id, "carol"), REPLY_OK);
	}
	CU_ASSERT_EQUAL(put_token("t0", "carol"), REPLY_EXISTS);
	CU_ASSERT_EQUAL(put_token("more", "carol"), REPLY_LIMIT);
	CU_ASSERT_EQUAL(changes.result.have, RULES_TOKENS_MAX);
	new_entry(&entry, ENTRY_TOKEN_REVOKE);
	entry_add_target(&entry, "t3");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_token(rows, "t3"));
	new_entry(&entry, ENTRY_ACCOUNT_REMOVE);
	entry_add_target(&entry, "carol");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_account(rows, "carol"));
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_TOKEN), 0);
}

static void
holds_expire_and_can_be_released(void)
{
	struct entry entry;
	int64_t id;

	begin();
	new_entry(&entry, ENTRY_HOLD_PUT);
	entry_add_target(&entry, "node/n1");
	entry_add_text(&entry, ARGUMENT_REASON, "watching it");
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_PAUSE);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS, now_ms + 100);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	id = state_meta(rows)->applied_index;
	CU_ASSERT_PTR_NOT_NULL(state_hold_on(rows, HOLD_PAUSE, "node/n1"));
	CU_ASSERT_PTR_NULL(state_hold_on(rows, HOLD_VETO, "node/n1"));
	CU_ASSERT_PTR_NULL(state_hold_on(rows, HOLD_PAUSE, "node/n2"));
	now_ms += 100;
	register_node("n9");
	CU_ASSERT_PTR_NULL(state_hold_on(rows, HOLD_PAUSE, "node/n1"));
	new_entry(&entry, ENTRY_HOLD_RELEASE);
	entry_add_number(&entry, ARGUMENT_ID, id);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_entry(&entry, ENTRY_HOLD_RELEASE);
	entry_add_number(&entry, ARGUMENT_ID, id);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_HOLD);
}

static void
settings_and_notes_stored(void)
{
	struct entry entry;

	begin();
	new_entry(&entry, ENTRY_CONFIG_SET);
	entry_add_target(&entry, "collect.interval");
	entry_add_text(&entry, ARGUMENT_VALUE, "2s");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_setting(rows,
	    "collect.interval")->value, "2s");
	new_entry(&entry, ENTRY_CONFIG_UNSET);
	entry_add_target(&entry, "collect.interval");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_entry(&entry, ENTRY_CONFIG_UNSET);
	entry_add_target(&entry, "collect.interval");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_SETTING);
	new_entry(&entry, ENTRY_NOTE_PUT);
	entry_add_target(&entry, "node/n1");
	entry_add_text(&entry, ARGUMENT_TEXT, "smells of smoke");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_entry(&entry, ENTRY_NOTE_REMOVE);
	entry_add_number(&entry, ARGUMENT_ID,
	    state_meta(rows)->applied_index);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_NOTE), 0);
}

static int
raise_level(int64_t level, int64_t voters)
{
	struct entry entry;

	new_entry(&entry, ENTRY_FEATURE_LEVEL);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_LEVEL, level);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", voters);
	return apply(&entry);
}

static void
entry_kind_requires_feature_level(void)
{
	begin();
	set_level(rows, 0);
	CU_ASSERT_EQUAL(register_node("n1"), REPLY_LEVEL_TOO_LOW);
	CU_ASSERT_EQUAL(changes.result.have, 0);
	CU_ASSERT_EQUAL(changes.result.need, 1);
	CU_ASSERT_EQUAL(raise_level(1, 0), REPLY_LEVEL_UNSUPPORTED);
	CU_ASSERT_EQUAL(raise_level(1, 1), REPLY_OK);
	CU_ASSERT_EQUAL(raise_level(1, 1), REPLY_UNCHANGED);
	CU_ASSERT_EQUAL(raise_level(0, 1), REPLY_LEVEL_DOWN);
	CU_ASSERT_EQUAL(register_node("n1"), REPLY_OK);
}

static void
upgrade_removes_obsolete_settings(void)
{
	static const char *const names[] = { "fault_tolerance.max_retries",
		"recovery.max_retries" };
	struct entry entry;

	begin();
	set_level(rows, FEATURE_EMBEDDINGS - 1);
	for (size_t i = 0; i < 2; i++) {
		new_entry(&entry, ENTRY_CONFIG_SET);
		entry_add_target(&entry, names[i]);
		entry_add_text(&entry, ARGUMENT_VALUE, "3");
		CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	}
	CU_ASSERT_EQUAL(raise_level(FEATURE_EMBEDDINGS, FEATURE_EMBEDDINGS),
	    REPLY_OK);
	CU_ASSERT_PTR_NULL(state_setting(rows, names[0]));
	CU_ASSERT_PTR_NOT_NULL(state_setting(rows, names[1]));
}

static void
repeated_request_returns_first_result(void)
{
	struct entry entry;

	begin();
	register_node("n1");
	new_drain(&entry, "n1", 0);
	entry.request = "again";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LAST_COPY);
	new_drain(&entry, "n1", 5);
	entry.request = "again";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_LAST_COPY);
	CU_ASSERT_TRUE(changes.result.repeated);
	CU_ASSERT_EQUAL(changes.result.index, 2);
	CU_ASSERT_STRING_EQUAL(changes.result.subject, "llama3:8b");
	CU_ASSERT_EQUAL(state_node(rows, "n1")->drain, DRAIN_NONE);
	/*
	 * Reusing the ID for another request fails, but another caller may use
	 * it.
	 */
	register_node("n2");
	new_drain(&entry, "n2", 5);
	entry.request = "again";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_REQUEST_ID_TAKEN);
	new_drain(&entry, "n2", 5);
	entry.request = "again";
	entry.caller.name = "bob";
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
requests_are_forgotten_by_age_and_by_number(void)
{
	int i;

	begin();
	for (i = 0; i < RULES_REQUESTS_MAX + 50; i++)
		register_node(i % 2 == 0 ? "n1" : "n2");
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_REQUEST),
	    RULES_REQUESTS_MAX);
	CU_ASSERT_PTR_NULL(state_request(rows, "drover/n1", "q0"));
	CU_ASSERT_EQUAL(state_oldest_request(rows, 0)->entry_index, 51);
	now_ms += RULES_REQUEST_AGE_MS;
	for (i = 0; i < 300; i++)
		register_node("n1");
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_REQUEST), 300);
}

static void
an_entry_is_applied_once(void)
{
	struct entry entry;
	struct made made;

	begin();
	register_node("n1");
	new_drain(&entry, "n1", 1);
	make_entry(&entry, &made);
	CU_ASSERT_EQUAL(rules_apply(rows, 1, 1, &made.entry, &changes),
	    -EALREADY);
	changes_free(&changes);
}

static void
update_assigns_account_to_current_node(void)
{
	begin();
	CU_ASSERT_EQUAL(put_account("root@n4", ROLE_ADMIN), REPLY_OK);
	now_ms += 1000;
	CU_ASSERT_EQUAL(register_node("n4"), REPLY_OK);
	set_level(rows, FEATURE_PINS - 1);
	CU_ASSERT_EQUAL(put_account("root@n4", ROLE_ADMIN), REPLY_UNCHANGED);
	set_level(rows, FEATURE_PINS);
	CU_ASSERT_EQUAL(put_account("root@n4", ROLE_ADMIN), REPLY_OK);
	CU_ASSERT_EQUAL(put_account("root@n4", ROLE_ADMIN), REPLY_UNCHANGED);
}

static const struct suite_test tests[] = {
	{ "a drain records actor, time and reason",
	    drain_records_actor_time_and_reason },
	{ "a drain needs a target and a reason",
	    a_drain_needs_a_target_and_a_reason },
	{ "draining the last replica needs confirmation",
	    draining_last_replica_needs_confirmation },
	{ "the second of two concurrent drains is rejected",
	    second_of_two_concurrent_drains_rejected },
	{ "facts must be present and fresh", facts_must_be_present_and_fresh },
	{ "taking over another's drain must be explicit",
	    taking_over_another_drain_must_be_explicit },
	{ "a drain ends on two idle checks, not a deadline",
	    drain_ends_on_two_idle_checks_not_deadline },
	{ "roles are enforced", roles_enforced },
	{ "a token has its account's current role",
	    token_has_account_current_role },
	{ "tokens are removed with their account",
	    tokens_removed_with_account },
	{ "holds expire and can be released",
	    holds_expire_and_can_be_released },
	{ "settings and notes are stored", settings_and_notes_stored },
	{ "an entry kind requires its feature level",
	    entry_kind_requires_feature_level },
	{ "an upgrade removes the settings that have no effect",
	    upgrade_removes_obsolete_settings },
	{ "a repeated request returns its first result",
	    repeated_request_returns_first_result },
	{ "requests are forgotten by age and by number",
	    requests_are_forgotten_by_age_and_by_number },
	{ "an entry is applied once", an_entry_is_applied_once },
	{ "an update assigns an account to the current node",
	    update_assigns_account_to_current_node },
};

SUITE_MAIN("rules-apply", tests)
