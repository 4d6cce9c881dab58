/* Test the detection of members whose state differs after the same entries. */
#include <stdio.h>

#include "core/state/shared.h"
#include "tests/unit/suite.h"

static struct replicas replicas;

/* Record entries up to index, using each entry's number as its hash. */
static void
apply_until(int64_t index)
{
	char chain[24];
	int64_t i;

	replicas = (struct replicas){ .next = 0 };
	for (i = 1; i <= index; i++) {
		snprintf(chain, sizeof(chain), "%lld", (long long)i);
		replicas_note(&replicas, i, chain);
		replicas_note(&replicas, i, "seen before");
	}
}

static void
lagging_member_has_not_diverged(void)
{
	apply_until(100);
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 40, "40"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 41, "41"));
	/* This node has not applied these entries yet. */
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 101, "101"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 102, "102"));
}

static void
two_consecutive_mismatches_mean_divergence(void)
{
	apply_until(100);
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 40, "x"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 40, "x"));
	CU_ASSERT_TRUE(replicas_differ(&replicas, "n2", 41, "y"));
	/* The verdict holds while the two nodes cannot be compared. */
	CU_ASSERT_TRUE(replicas_differ(&replicas, "n2", 200, "z"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n3", 41, "41"));
}

static void
reinitialized_member_compared_afresh(void)
{
	apply_until(100);
	(void)replicas_differ(&replicas, "n2", 40, "x");
	CU_ASSERT_TRUE(replicas_differ(&replicas, "n2", 41, "y"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 0, ""));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 90, "90"));
	/*
	 * A node that rejoins as a member reports the hash of an empty chain.
	 */
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 0,
	    "0000000000000000000000"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 91, "91"));
}

static void
old_entries_forgotten(void)
{
	apply_until(REPLICAS_KEPT + 10);
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 5, "x"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 6, "y"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 11, "x"));
	CU_ASSERT_TRUE(replicas_differ(&replicas, "n2", 12, "y"));
}

static void
former_members_give_up_their_slots(void)
{
	char name[16];

	apply_until(100);
	for (int i = 0; i < REPLICAS_MEMBERS_MAX; i++) {
		snprintf(name, sizeof(name), "former%d", i);
		CU_ASSERT_FALSE(replicas_differ(&replicas, name, 30, "30"));
	}
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n2", 40, "x"));
	CU_ASSERT_FALSE(replicas_differ(&replicas, "n3", 40, "40"));
	CU_ASSERT_TRUE(replicas_differ(&replicas, "n2", 41, "y"));
}

static const struct suite_test tests[] = {
	{ "a lagging member has not diverged",
	    lagging_member_has_not_diverged },
	{ "two consecutive mismatches mean divergence",
	    two_consecutive_mismatches_mean_divergence },
	{ "a reinitialized member is compared afresh",
	    reinitialized_member_compared_afresh },
	{ "old entries are forgotten", old_entries_forgotten },
	{ "former members give up their slots",
	    former_members_give_up_their_slots },
};

SUITE_MAIN("core-replicas", tests)
