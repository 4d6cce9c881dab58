/* Test that drover's own entries are not refused in the log without end. */
#include <math.h>
#include <stdio.h>

#include "core/state/refusals.h"
#include "tests/unit/core/node.h"
#include "tests/unit/suite.h"

static struct node node;

static void
store_result(void *context, const struct rules_result *result)
{
	(void)context;
	node.result = *result;
	node.answered = true;
}

static bool
is_answered(struct node *it)
{
	return it->answered;
}

static const char *
next_request(void)
{
	static char id[24];
	static int count;

	snprintf(id, sizeof(id), "request-%d", ++count);
	return id;
}

static int
propose_own(struct entry *entry, const char *name)
{
	entry->request = next_request();
	(void)entry_add_target(entry, name);
	node.answered = false;
	shared_propose_own(node.shared, "n1", entry, store_result, NULL);
	CU_ASSERT_TRUE(node_await(&node, is_answered));
	return node.result.reply;
}

static int
mark_down(const char *name)
{
	struct entry entry = { .kind = ENTRY_NODE_STATE };

	(void)entry_add_number(&entry, ARGUMENT_STATE, NODE_DOWN);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "it is silent");
	return propose_own(&entry, name);
}

static int
register_node(const char *name)
{
	struct entry entry = { .kind = ENTRY_NODE_REGISTER };

	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, "");
	(void)entry_add_text(&entry, ARGUMENT_VERSION, "1");
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	return propose_own(&entry, name);
}

static int64_t
begin(void)
{
	node_make(&node);
	node_start(&node);
	node_settle(&node, NAN);
	return shared_applied(node.shared);
}

static void
end(void)
{
	node_stop(&node);
	node_remove(&node);
}

static void
refusal_is_logged_once(void)
{
	int64_t index = begin();

	for (int i = 0; i < 20; i++) {
		CU_ASSERT_EQUAL(mark_down("n2"), REPLY_NO_NODE);
		CU_ASSERT_EQUAL(mark_down("n3"), REPLY_NO_NODE);
	}
	CU_ASSERT_EQUAL(shared_applied(node.shared), index + 2);
	CU_ASSERT_EQUAL(register_node("n2"), REPLY_OK);
	CU_ASSERT_EQUAL(mark_down("n2"), REPLY_OK);
	end();
}

static void
refusals_of_operators_are_all_logged(void)
{
	int64_t index = begin();
	struct entry entry;

	for (int i = 0; i < 3; i++) {
		node_begin(&entry, ENTRY_NODE_REMOVE, next_request());
		(void)entry_add_target(&entry, "n2");
		CU_ASSERT_FALSE(reply_is_done(node_do(&node, &entry)));
	}
	CU_ASSERT_EQUAL(shared_applied(node.shared), index + 3);
	end();
}

static void
refusal_is_kept_while_it_recurs(void)
{
	static struct refusals refusals;
	int64_t now_ms = 1;

	refusals_record(&refusals, 7, REPLY_NO_LEADER, now_ms);
	CU_ASSERT_FALSE(refusals_suspect(&refusals, 7, now_ms));
	refusals_record(&refusals, 7, REPLY_LIMIT, now_ms);
	for (int i = 0; i < 5; i++) {
		now_ms += REFUSALS_KEPT_MS - 1;
		CU_ASSERT_TRUE(refusals_suppress(&refusals, 7, REPLY_LIMIT,
		    now_ms));
	}
	CU_ASSERT_FALSE(refusals_suppress(&refusals, 7, REPLY_GUARDED, now_ms));
	CU_ASSERT_FALSE(refusals_suspect(&refusals, 7,
	    now_ms + REFUSALS_KEPT_MS));
	refusals_record(&refusals, 7, REPLY_OK, now_ms);
	CU_ASSERT_FALSE(refusals_suspect(&refusals, 7, now_ms));
}

static void
full_table_suppresses_only_refusals(void)
{
	static struct refusals refusals;

	for (uint64_t subject = 1; subject <= REFUSALS_MAX; subject++)
		refusals_record(&refusals, subject, REPLY_LIMIT, 1);
	CU_ASSERT_TRUE(refusals_suspect(&refusals, 0, 1));
	CU_ASSERT_TRUE(refusals_suppress(&refusals, 0, REPLY_LIMIT, 1));
	CU_ASSERT_FALSE(refusals_suppress(&refusals, 0, REPLY_OK, 1));
}

static const struct suite_test tests[] = {
	{ "a refusal is logged once", refusal_is_logged_once },
	{ "the refusals of operators are all logged",
	    refusals_of_operators_are_all_logged },
	{ "a refusal is kept while it recurs",
	    refusal_is_kept_while_it_recurs },
	{ "a full table suppresses only refusals",
	    full_table_suppresses_only_refusals },
};

SUITE_MAIN("core-refusals", tests)
