/* Check that a link does not outlast the replacement of its key. */
#include <stdlib.h>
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
bool	__wrap_shared_leads(const struct shared *shared);
int	__wrap_mark_write(const struct shared *shared, const char *name,
	    const char *text);

int
__wrap_mark_write(const struct shared *shared, const char *name,
    const char *text)
{
	(void)shared;
	(void)name;
	(void)text;
	return 0;
}

bool
__wrap_shared_leads(const struct shared *shared)
{
	(void)shared;
	return false;
}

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

/* The cluster must know the key "new" for n1. */
static void
check_links(struct cluster *cluster, struct shared *shared)
{
	static uv_loop_t loop;
	static struct peers_node node, *nodes[] = { &node };

	node = (struct peers_node){ .name = "n1", .linked = true };
	cluster->loop = &loop;
	cluster->shared = shared;
	cluster->peers.nodes = nodes;
	cluster->peers.count = 1;
	/* The node has time to redial. */
	CU_ASSERT_FALSE(is_dropped(cluster, "old", "", 9));
	CU_ASSERT_FALSE(is_dropped(cluster, "new", "old", 60));
	/* The latest key may not be known yet. */
	CU_ASSERT_FALSE(is_dropped(cluster, "next", "new", 60));
	CU_ASSERT_TRUE(is_dropped(cluster, "old", "", 11));
}

static void
non_member_closes_link(void)
{
	static struct cluster cluster;
	static struct shared shared;

	cluster.rosters.current = roster_read("{\"members\":[{\"name\":\"n1\","
	    "\"number\":5,\"key\":\"new\"}]}");
	check_links(&cluster, &shared);
	json_decref(cluster.rosters.current);
}

static void
put_row(struct cluster_state *state, enum row_table table, const void *row,
    size_t size)
{
	void *copy = malloc(size);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	CU_ASSERT_EQUAL(state_put(state, table, memcpy(copy, row, size)), 0);
}

static void
member_closes_link(void)
{
	static struct cluster cluster = { .hello.has_log = true };
	static struct shared shared = { .phase = SHARED_READY };
	struct row_node node = { .name = "n1", .number = 5 };
	struct row_pin pin = { .node = "n1", .key = "new" };

	shared.current = state_new();
	put_row(shared.current, ROW_TABLE_NODE, &node, sizeof(node));
	put_row(shared.current, ROW_TABLE_PIN, &pin, sizeof(pin));
	check_links(&cluster, &shared);
	state_drop(shared.current);
}

/* The address is invalid, so that nothing is dialed. */
#define ROSTER(key)							\
	"{\"members\":[{\"name\":\"n1\",\"number\":5,"			\
	"\"address\":\"-\",\"key\":\"" key "\"}]}"

/* A link is replaced silently, and the roster is not sent again. */
static void
roster_is_saved_after_redial(void)
{
	static struct cluster cluster = { .name = "n2" };
	static struct shared shared;
	static uv_loop_t loop;
	static struct peers_node node = { .name = "n1", .linked = true };
	static struct peers_node *nodes[] = { &node };
	const struct identity former = { .node = "n1", .number = 5,
		.key = "new" };

	cluster.loop = &loop;
	cluster.shared = &shared;
	cluster.peers.nodes = nodes;
	cluster.peers.count = 1;
	cluster.rosters.saved = roster_read(ROSTER("new"));
	linked = (struct identity){ .node = "n1", .number = 5, .key = "old" };
	cluster_hear_roster(&cluster, &node, ROSTER("next"));
	cluster_roster_poll(&cluster);
	CU_ASSERT_TRUE(cluster_roster_has(&cluster, &former));
	linked = (struct identity){ .node = "n1", .number = 5, .key = "next",
		.router_key = "new" };
	cluster_roster_poll(&cluster);
	CU_ASSERT_FALSE(cluster_roster_has(&cluster, &former));
	json_decref(node.roster);
	cluster_roster_free(&cluster);
}

static const struct suite_test tests[] = {
	{ "a non-member closes a link with a replaced key",
	    non_member_closes_link },
	{ "a member closes a link with a replaced key", member_closes_link },
	{ "a non-member forgets old keys once the members have redialed",
	    roster_is_saved_after_redial },
};

SUITE_MAIN("core-router-key", tests)
