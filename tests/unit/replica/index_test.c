/* Tests of the index that joins replicas to their backends and nodes. */
#include "lib/util.h"
#include "replica/verdict.h"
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
static const struct verdict_source no_tables;

static const void *
skip_unused(const void *element)
{
	return element == &models[2] ? NULL : element;
}

static void
build(void)
{
	const struct replica_source source = { .nodes = TABLE(nodes),
		.backends = TABLE(backends), .models = TABLE(models),
		.get_row = skip_unused };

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
	verdict_judge(&replicas, &no_tables);
	CU_ASSERT(verdict_of(&replicas.entries[3]) & VERDICT_UNPOLLED);
	CU_ASSERT(verdict_of(&replicas.entries[4]) & VERDICT_NODE_UNKNOWN);
	CU_ASSERT_PTR_EQUAL(replicas.entries[4].backend->row, &backends[2]);
	CU_ASSERT_PTR_NULL(replicas.entries[4].node);
	replica_index_free(&replicas);
}

/* Return the reason that rules out a purpose for the loaded replica. */
static uint32_t
find_obstacle(enum verdict_purpose purpose)
{
	verdict_judge(&replicas, &no_tables);
	return verdict_find_obstacle(verdict_of(&replicas.entries[2]), purpose);
}

static void
verdict_follows_the_rows(void)
{
	build();
	backends[0].state = DROVER_BACKEND_STATE_UP;
	nodes[0].drain = DROVER_NODE_DRAIN_WAITING;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), 0);
	CU_ASSERT_EQUAL(find_obstacle(FOR_SURVIVOR), VERDICT_DRAINING);
	backends[0].state = DROVER_BACKEND_STATE_WAKING;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), 0);
	CU_ASSERT_EQUAL(find_obstacle(FOR_LOSS), VERDICT_ASLEEP);
	backends[0].quarantined = 1;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), VERDICT_QUARANTINED);
	backends[0].state = DROVER_BACKEND_STATE_DOWN;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), VERDICT_DOWN);
	strcpy(backends[0].spread, "n2,n9");
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), VERDICT_PART_DOWN);
	nodes[0].state = DROVER_NODE_STATE_DOWN;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), VERDICT_NODE_DOWN);
	nodes[0].drain = DROVER_NODE_DRAIN_DONE;
	CU_ASSERT_EQUAL(find_obstacle(FOR_SCREEN), VERDICT_DRAINED);
	replica_index_free(&replicas);
}

static uint32_t
judge_fault(const char *class, enum drover_fault_state state, size_t replica)
{
	verdict_judge(&replicas, &no_tables);
	verdict_add_fault(&replicas, &replicas.backends[0], class, state,
	    replicas.entries[replica].row->name);
	return verdict_of(&replicas.entries[replica]);
}

static void
verdict_follows_a_fault(void)
{
	uint32_t verdict;

	nodes[0] = (struct drover_node_row){ .name = "n1" };
	backends[0] = (struct drover_backend_row){ .node = "n1", .name = "a",
		.state = DROVER_BACKEND_STATE_UP };
	build();
	CU_ASSERT_EQUAL(judge_fault("model.failing",
	    DROVER_FAULT_STATE_SUSPECTED, 2), 0);
	CU_ASSERT_EQUAL(judge_fault("model.failing",
	    DROVER_FAULT_STATE_CLEARED, 2), 0);
	verdict = judge_fault("model.failing", DROVER_FAULT_STATE_VERIFYING, 2);
	CU_ASSERT_TRUE(verdict_allows(verdict, FOR_SCREEN));
	CU_ASSERT_FALSE(verdict_allows(verdict, FOR_SURVIVOR));
	/* Only the replica that is not loaded needs its files. */
	CU_ASSERT_FALSE(verdict_allows(judge_fault("model.damaged",
	    DROVER_FAULT_STATE_OPEN, 0), FOR_SCREEN));
	replica_index_free(&replicas);
}

static const struct suite_test tests[] = {
	{ "groups the spellings of a model", groups_the_spellings_of_a_model },
	{ "finds the replicas of a backend", finds_the_replicas_of_a_backend },
	{ "tolerates missing rows", tolerates_missing_rows },
	{ "the verdict follows the rows", verdict_follows_the_rows },
	{ "the verdict follows a fault", verdict_follows_a_fault },
};

SUITE_MAIN("replica index", tests)
