/*
 * Test the choice of the member that receives requests for a certificate or
 * for the CA key.
 */
#include <string.h>

#include "core/cluster/cluster.h"
#include "tests/unit/suite.h"

static struct peers_node n1 = { .name = "n1" }, n2 = { .name = "n2" },
    n3 = { .name = "n3" }, n4 = { .name = "n4" };
static struct peers_node *nodes[] = { &n1, &n2, &n3, &n4 };
static struct cluster cluster;

/* Set up four nodes.  n3 is the leader, and all except n2 can sign. */
static void
begin(void)
{
	memset(&cluster, 0, sizeof(cluster));
	cluster.peers.nodes = nodes;
	cluster.peers.count = 4;
	cluster.renewal.authority_s = 1700000000;
	n1.linked = n2.linked = n3.linked = n4.linked = true;
	n1.authority_s = n3.authority_s = n4.authority_s = 1700000000;
	n2.authority_s = 0;
	strcpy(cluster.leader, "n3");
}

static const char *
asked(void)
{
	const struct peers_node *node = cluster_authority_holder(&cluster);

	return node == NULL ? "" : node->name;
}

static void
leader_tried_first(void)
{
	begin();
	CU_ASSERT_STRING_EQUAL(asked(), "n3");
	n3.authority_s = 0;
	CU_ASSERT_STRING_EQUAL(asked(), "n1");
	n1.linked = false;
	CU_ASSERT_STRING_EQUAL(asked(), "n4");
	n4.linked = false;
	CU_ASSERT_STRING_EQUAL(asked(), "");
}

static void
another_member_tried_after_refusal(void)
{
	bool first = false, last = false;

	begin();
	while (++cluster.renewal.refusals <= 3) {
		first = first || strcmp(asked(), "n1") == 0;
		last = last || strcmp(asked(), "n4") == 0;
		CU_ASSERT_STRING_NOT_EQUAL(asked(), "n2");
	}
	CU_ASSERT_TRUE(first && last);
}

static const struct suite_test tests[] = {
	{ "the leader is tried first", leader_tried_first },
	{ "another member is tried after a refusal",
	    another_member_tried_after_refusal },
};

SUITE_MAIN("core-authority", tests)
