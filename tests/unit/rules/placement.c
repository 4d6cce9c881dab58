/* Tests of placements, aliases, and drains that wait for a model to move. */
#include <string.h>

#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static struct entry entry;

static void
begin(int64_t level)
{
	state_drop(rows);
	rows = state_of_level(level);
	now_ms = 1000;
}

static void
new_want(int64_t least, int64_t most)
{
	new_entry(&entry, ENTRY_PLACEMENT_PUT);
	entry_add_target(&entry, "llama3");
	entry_add_number(&entry, ARGUMENT_LEAST, least);
	entry_add_number(&entry, ARGUMENT_MOST, most);
}

static int
want(int64_t least, int64_t most)
{
	new_want(least, most);
	return apply(&entry);
}

static int
unwant(void)
{
	new_entry(&entry, ENTRY_PLACEMENT_REMOVE);
	entry_add_target(&entry, "llama3");
	return apply(&entry);
}

static void
update_keeps_omitted_fields(void)
{
	const struct row_placement *row;

	begin(FEATURE_PLACEMENT);
	new_want(2, 5);
	entry_add_text(&entry, ARGUMENT_TEXT, "gpu");
	entry_add_number(&entry, ARGUMENT_WAIT_MS, 5000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(want(2, 5), REPLY_UNCHANGED);
	CU_ASSERT_EQUAL(want(1, 3), REPLY_OK);
	row = state_placement(rows, "llama3");
	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	CU_ASSERT_TRUE(row->least == 1 && row->most == 3);
	CU_ASSERT_EQUAL(row->idle_ms, 5000);
	CU_ASSERT_STRING_EQUAL(row->labels, "gpu");
	CU_ASSERT_EQUAL(unwant(), REPLY_OK);
	CU_ASSERT_EQUAL(unwant(), REPLY_NO_PLACEMENT);
}

static void
invalid_placement_rejected(void)
{
	char labels[129] = "";

	begin(FEATURE_PLACEMENT - 1);
	CU_ASSERT_EQUAL(want(1, 1), REPLY_LEVEL_TOO_LOW);
	begin(FEATURE_PLACEMENT);
	CU_ASSERT_EQUAL(want(3, 2), REPLY_BAD_FIELD);
	new_want(1, 1);
	entry_add_text(&entry, ARGUMENT_TEXT, memset(labels, 'a', 128));
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_FIELD);
	new_entry(&entry, ENTRY_PLACEMENT_PUT);
	entry_add_target(&entry, "llama3");
	entry_add_number(&entry, ARGUMENT_LEAST, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_MISSING_FIELD);
	CU_ASSERT_STRING_EQUAL(changes.result.subject, "most");
	CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_PLACEMENT), 0);
}

static int64_t
drain(const char *typed)
{
	new_entry(&entry, ENTRY_NODE_DRAIN);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "new kernel");
	if (typed != NULL)
		entry_add_text(&entry, ARGUMENT_TYPED, typed);
	entry_add_fact(&entry, FACT_MOVES_FIRST, "llama3:latest", 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	return state_node(rows, "n1")->drain;
}

static void
unforced_drain_waits_for_moving_model(void)
{
	begin(FEATURE_PLACEMENT);
	new_system_entry(&entry, ENTRY_NODE_REGISTER);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.1");
	entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(drain(NULL), DRAIN_WAITING);
	CU_ASSERT_EQUAL(drain(NULL), DRAIN_WAITING);
	CU_ASSERT_EQUAL(drain("n1"), DRAIN_RUNNING);
	CU_ASSERT_EQUAL(drain(NULL), DRAIN_RUNNING);
}

/* Apply an entry for the alias "chat", and copy its audit record. */
static int
change_alias(const char *models, struct row_audit *audit)
{
	static struct made made;
	int reply;

	new_entry(&entry, models != NULL ? ENTRY_ALIAS_PUT :
	    ENTRY_ALIAS_REMOVE);
	entry_add_target(&entry, "chat");
	if (models != NULL)
		entry_add_text(&entry, ARGUMENT_TEXT, models);
	make_entry(&entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(rows,
	    state_meta(rows)->applied_index + 1, 1, &made.entry, &changes), 0);
	reply = changes.result.reply;
	*audit = (struct row_audit){ 0 };
	for (size_t i = 0; i < changes.count; i++)
		if (changes.list[i].table == ROW_TABLE_AUDIT)
			memcpy(audit, changes.list[i].row, sizeof(*audit));
	CU_ASSERT_EQUAL_FATAL(rules_commit(rows, &changes), 0);
	return reply;
}

static void
alias_changes_and_refusals_are_audited(void)
{
	struct row_audit audit;

	begin(FEATURE_NEWEST);
	CU_ASSERT_EQUAL(change_alias("a", &audit), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(audit.old, "");
	CU_ASSERT_STRING_EQUAL(audit.new, "a");
	CU_ASSERT_EQUAL(change_alias("b", &audit), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(audit.old, "a");
	CU_ASSERT_STRING_EQUAL(audit.new, "b");
	CU_ASSERT_EQUAL(change_alias(NULL, &audit), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(audit.object, "alias/chat");
	CU_ASSERT_STRING_EQUAL(audit.old, "b");
	CU_ASSERT_STRING_EQUAL(audit.new, "");
	CU_ASSERT_EQUAL(change_alias(NULL, &audit), REPLY_NO_ALIAS);
	CU_ASSERT_EQUAL(audit.reply, REPLY_NO_ALIAS);
	CU_ASSERT_STRING_EQUAL(audit.note, "chat");
}

static int
record_weights(const char *identity, int64_t version)
{
	new_entry(&entry, ENTRY_EMBEDDING_PUT);
	entry.caller.role = ROLE_SYSTEM;
	entry.caller.via = VIA_SYSTEM;
	entry_add_text(&entry, ARGUMENT_DEVICE, "embed");
	entry_add_text(&entry, ARGUMENT_HASH, identity);
	entry_add_number(&entry, ARGUMENT_ID, version);
	return apply(&entry);
}

static void
leader_cannot_undo_accepted_weights(void)
{
	const struct row_embedding *row;

	begin(FEATURE_EMBEDDINGS - 1);
	CU_ASSERT_EQUAL(record_weights("old", 0), REPLY_LEVEL_TOO_LOW);
	begin(FEATURE_EMBEDDINGS);
	CU_ASSERT_EQUAL(record_weights("old", 0), REPLY_OK);
	new_entry(&entry, ENTRY_MODEL_ACCEPT);
	entry_add_target(&entry, "n2/ollama");
	entry_add_text(&entry, ARGUMENT_DEVICE, "embed");
	entry_add_text(&entry, ARGUMENT_HASH, "new");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(record_weights("old", 1), REPLY_UNCHANGED);
	row = state_at(rows, ROW_TABLE_EMBEDDING, 0);
	CU_ASSERT_STRING_EQUAL(row->identity, "new");
	CU_ASSERT_STRING_EQUAL(row->holders, "n2/ollama");
}

static const struct suite_test tests[] = {
	{ "an update keeps omitted fields", update_keeps_omitted_fields },
	{ "an invalid placement is rejected", invalid_placement_rejected },
	{ "an unforced drain waits for a moving model",
	    unforced_drain_waits_for_moving_model },
	{ "alias changes and refusals are audited",
	    alias_changes_and_refusals_are_audited },
	{ "the leader cannot undo accepted weights",
	    leader_cannot_undo_accepted_weights },
};

SUITE_MAIN("rules-placement", tests)
