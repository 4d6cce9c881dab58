/* Tests of the index that joins replicas to their backends and nodes. */
#include "lib/util.h"
#include "replica/index.h"
#include "tests/unit/suite.h"

#define TABLE(array)	{ array, ARRAY_SIZE(array), sizeof((array)[0]) }

static struct drover_node_row nodes[] = { { .name = "n1" }, { .name = "n2" } };
static struct drover_backend_row backends[] = {
	{ .node = "n1", .name = "a" },
	{ .node = "n2", .name = "a" },
	{ .node = "n3", .name = "a" },
};
static struct drover_model_row models[] = {
	{ .node = "n1", .backend = "a", .name = "tiny:latest" },
	{ .node = "n2", .backend = "a", .name = "Tiny" },
	{ .node = "n1", .backend = "a", .name = "unused" },
	{ .node = "n1", .backend = "a", .name = "tiny:1b",
	    .state = DROVER_MODEL_STATE_LOADED },
	{ .node = "n2", .backend = "missing", .name = "library/tiny" },
	{ .node = "n3", .backend = "a", .name = "other" },
};
static struct replica_index replicas;

static const void *
skip_unused(const void *element)
{
	return element == &models[2] ? NULL : element;
}

static void
build(void)
{
	const struct replica_source source = { TABLE(nodes), TABLE(backends),
		TABLE(models), skip_unused };

	CU_ASSERT_EQUAL_FATAL(replica_index_build(&replicas, &source), 0);
}

static void
groups_the_spellings_of_a_model(void)
{
	long order = 0;

	build();
	REPLICA_EACH_OF_MODEL(replica, &replicas, "TINY:latest")
		order = 10 * order + (replica->row - models) + 1;
	CU_ASSERT_EQUAL(order, 125);
	CU_ASSERT_EQUAL(replicas.model_count, 3);
	CU_ASSERT_PTR_NULL(replica_index_model(&replicas, "unused"));
	replica_index_free(&replicas);
	CU_ASSERT_PTR_NULL(replica_index_model(&replicas, "tiny"));
}

static void
finds_the_replicas_of_a_backend(void)
{
	const struct replica_backend *backend;

	build();
	backend = replica_index_backend(&replicas, "n1", "a");
	CU_ASSERT_PTR_EQUAL(backend->node, &nodes[0]);
	CU_ASSERT_PTR_EQUAL(replica_find(backend, "tiny")->row, &models[0]);
	CU_ASSERT_PTR_EQUAL(replica_find(backend, NULL)->row, &models[3]);
	CU_ASSERT_PTR_NULL(replica_find(backend, "other"));
	CU_ASSERT_PTR_NULL(replica_index_backend(&replicas, "n1", "A"));
	replica_index_free(&replicas);
}

static void
tolerates_missing_rows(void)
{
	build();
	CU_ASSERT_PTR_NULL(replicas.entries[3].backend);
	CU_ASSERT_PTR_EQUAL(replicas.entries[3].node, &nodes[1]);
	CU_ASSERT_EQUAL(replica_get_status(&replicas.entries[3]),
	    REPLICA_STATUS_UNKNOWN);
	CU_ASSERT_PTR_EQUAL(replicas.entries[4].backend->row, &backends[2]);
	CU_ASSERT_PTR_NULL(replicas.entries[4].node);
	replica_index_free(&replicas);
}

#define CHECK_STATUS(i, NAME)						\
	CU_ASSERT_EQUAL(replica_get_status(&replicas.entries[i]),	\
	    REPLICA_STATUS_##NAME)

static void
status_follows_the_rows(void)
{
	build();
	backends[0].state = DROVER_BACKEND_STATE_UP;
	nodes[0].drain = DROVER_NODE_DRAIN_WAITING;
	CHECK_STATUS(2, READY);
	CHECK_STATUS(0, LOADABLE);
	backends[0].state = DROVER_BACKEND_STATE_WAKING;
	CHECK_STATUS(2, ASLEEP);
	backends[0].quarantined = 1;
	CHECK_STATUS(2, QUARANTINED);
	backends[0].state = DROVER_BACKEND_STATE_DOWN;
	CHECK_STATUS(2, BACKEND_DOWN);
	nodes[0].state = DROVER_NODE_STATE_DOWN;
	CHECK_STATUS(2, NODE_DOWN);
	nodes[0].drain = DROVER_NODE_DRAIN_DONE;
	CHECK_STATUS(2, NODE_DRAINED);
	replica_index_free(&replicas);
}

static const struct suite_test tests[] = {
	{ "groups the spellings of a model", groups_the_spellings_of_a_model },
	{ "finds the replicas of a backend", finds_the_replicas_of_a_backend },
	{ "tolerates missing rows", tolerates_missing_rows },
	{ "status follows the rows", status_follows_the_rows },
};

SUITE_MAIN("replica index", tests)
