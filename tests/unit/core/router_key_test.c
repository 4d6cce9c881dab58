/* Check that a link does not outlast the replacement of its key. */
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/state/shared.h"
#include "tests/unit/suite.h"

static struct identity linked;
static unsigned int drops;

int	__wrap_links_identity(const struct links *links, const char *node,
	    struct identity *identity);
void	__wrap_links_drop(struct links *links, const char *node,
	    const char *why);

int
__wrap_links_identity(const struct links *links, const char *node,
    struct identity *identity)
{
	(void)links;
	(void)node;
	*identity = linked;
	return 0;
}

void
__wrap_links_drop(struct links *links, const char *node, const char *why)
{
	(void)links;
	(void)why;
	CU_ASSERT_STRING_EQUAL(node, "n1");
	drops++;
}

/* Let n1 use these keys for a time, and return whether it was disconnected. */
static bool
is_dropped(struct cluster *cluster, const char *key, const char *router,
    unsigned int seconds)
{
	linked = (struct identity){ .node = "n1", .number = 5 };
	strcpy(linked.key, key);
	strcpy(linked.router_key, router);
	drops = 0;
	while (seconds-- > 0) {
		cluster->loop->time += 1000;
		cluster_router_key_poll(cluster);
	}
	return drops > 0;
}

static void
link_with_replaced_key_is_closed(void)
{
	static struct cluster cluster;
	static struct shared shared;
	static uv_loop_t loop;
	struct peers_node node = { .name = "n1", .linked = true };
	struct peers_node *nodes[] = { &node };

	cluster.loop = &loop;
	cluster.shared = &shared;
	cluster.peers.nodes = nodes;
	cluster.peers.count = 1;
	cluster.rosters.current = roster_read("{\"members\":[{\"name\":\"n1\","
	    "\"number\":5,\"key\":\"new\"}]}");
	/* The node has time to redial. */
	CU_ASSERT_FALSE(is_dropped(&cluster, "old", "", 9));
	CU_ASSERT_FALSE(is_dropped(&cluster, "new", "old", 60));
	/* The roster may not list the latest key yet. */
	CU_ASSERT_FALSE(is_dropped(&cluster, "next", "new", 60));
	CU_ASSERT_TRUE(is_dropped(&cluster, "old", "", 11));
	json_decref(cluster.rosters.current);
}

static const struct suite_test tests[] = {
	{ "a link with a replaced key is closed",
	    link_with_replaced_key_is_closed },
};

SUITE_MAIN("core-router-key", tests)
