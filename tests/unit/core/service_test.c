/*
 * Test counting the slots of a model across nodes: which backends count, and
 * how many slots remain without a given backend.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/serving/service.h"
#include "detect/fault.h"
#include "shm/writer.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

static struct table_image nodes, backends, models, routes;
static struct cluster_state *shared;
static struct service service;

static void
image_begin(struct table_image *image, enum drover_core_table table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

static void
begin(void)
{
	image_begin(&nodes, DROVER_TABLE_NODE);
	image_begin(&backends, DROVER_TABLE_BACKEND);
	image_begin(&models, DROVER_TABLE_MODEL);
	image_begin(&routes, DROVER_TABLE_ROUTE);
	shared = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(shared);
}

static void
end(void)
{
	service_free(&service);
	state_drop(shared);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	table_image_free(&routes);
}

/* Add a node whose backend "b" has four slots and has loaded "llama". */
static void
add_node(const char *name, enum drover_node_state state)
{
	rows_name_node(&nodes, name, state, 0);
	rows_name_backend(&backends, name, "b", DROVER_BACKEND_STATE_UP, 4,
	    1, 1);
	rows_name_model(&models, name, "b", "llama",
	    DROVER_MODEL_STATE_LOADED);
}

static struct service_slots
slots_of(const char *target, const char *model)
{
	struct serving serving = { &nodes, &backends, &models, shared,
		.routes = &routes };
	const struct service_backend *backend;

	CU_ASSERT_EQUAL_FATAL(service_make(&service, &serving), 0);
	backend = service_backend(&service, target);
	CU_ASSERT_PTR_NOT_NULL_FATAL(backend);
	return service_slots(&service, backend, model);
}

static void
check(const char *target, int64_t own, int64_t ready, int64_t desired)
{
	struct service_slots slots = slots_of(target, "llama");

	CU_ASSERT_EQUAL(slots.target, own);
	CU_ASSERT_EQUAL(slots.ready, ready);
	CU_ASSERT_EQUAL(slots.desired, desired);
}

static void
put_drain(const char *name)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name);
	row->drain = DRAIN_DONE;
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_NODE, row), 0);
}

static void
a_second_node_keeps_the_model_ready(void)
{
	begin();
	add_node("n1", DROVER_NODE_STATE_UP);
	check("n1/b", 4, 4, 4);
	add_node("n2", DROVER_NODE_STATE_UP);
	check("n1/b", 4, 8, 8);
	CU_ASSERT_PTR_NULL(service_backend(&service, "n3/b"));
	CU_ASSERT_PTR_NULL(service_backend(&service, "n1"));
	end();
}

static void
all_aliases_of_model_count_as_one_model(void)
{
	static const char *const names[] = { "llama:latest", "Llama",
		"library/llama", "llama2", "llama:8b", "llam" };
	char node[8];
	size_t i;

	begin();
	add_node("n1", DROVER_NODE_STATE_UP);
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(node, sizeof(node), "m%zu", i);
		rows_name_node(&nodes, node, DROVER_NODE_STATE_UP, 0);
		rows_name_backend(&backends, node, "b", DROVER_BACKEND_STATE_UP,
		    4, 1, 1);
		rows_name_model(&models, node, "b", names[i],
		    DROVER_MODEL_STATE_LOADED);
	}
	check("n1/b", 4, 16, 16);
	check("m0/b", 4, 16, 16);
	CU_ASSERT_EQUAL(slots_of("m3/b", "llama2").ready, 4);
	end();
}

static void
down_nodes_count_as_missing_drained_ones_do_not(void)
{
	begin();
	add_node("n1", DROVER_NODE_STATE_UP);
	add_node("n2", DROVER_NODE_STATE_DOWN);
	add_node("n3", DROVER_NODE_STATE_SUSPECT);
	check("n1/b", 4, 4, 12);
	put_drain("n2");
	check("n1/b", 4, 4, 8);
	/*
	 * A drained backend contributes no ready slots, so it has none to lose.
	 */
	put_drain("n1");
	check("n1/b", 0, 0, 8);
	end();
}

static void
held_or_faulty_backends_not_ready(void)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));
	struct row_curb *curb = calloc(1, sizeof(*curb));

	begin();
	CU_ASSERT_TRUE_FATAL(fault != NULL && curb != NULL);
	add_node("n1", DROVER_NODE_STATE_UP);
	add_node("n2", DROVER_NODE_STATE_UP);
	strcpy(curb->target, "n1/b");
	curb->quarantined = 7;
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_CURB, curb), 0);
	check("n1/b", 0, 4, 8);
	fault->id = 1;
	fault->class = FAULT_BACKEND_STUCK;
	fault->open_ms = 5;
	strcpy(fault->target, "n2/b");
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_FAULT, fault), 0);
	check("n2/b", 0, 0, 8);
	end();
}

static void
target_counts_even_without_model_loaded(void)
{
	struct service_slots slots;

	begin();
	add_node("n1", DROVER_NODE_STATE_UP);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, "n2", "b", DROVER_BACKEND_STATE_DOWN,
	    UNTOLD, UNTOLD, UNTOLD);
	rows_name_model(&models, "n2", "b", "llama",
	    DROVER_MODEL_STATE_STORED);
	/* A backend that does not report its slots counts as one slot. */
	check("n2/b", 0, 4, 5);
	slots = slots_of("n1/b", "");
	CU_ASSERT_EQUAL(slots.ready, 4);
	CU_ASSERT_EQUAL(slots.desired, 4);
	end();
}

static void
counts_rebuilt_when_state_changes(void)
{
	struct serving serving = { &nodes, &backends, .models = &models };
	struct cluster_state *tried;

	begin();
	add_node("n1", DROVER_NODE_STATE_UP);
	serving.shared = shared;
	service_update(&service, &serving);
	CU_ASSERT_EQUAL(service.node_count, 1);
	/*
	 * Row changes are ignored; whoever changes rows must free the service.
	 */
	add_node("n2", DROVER_NODE_STATE_UP);
	service_update(&service, &serving);
	CU_ASSERT_EQUAL(service.node_count, 1);
	tried = state_copy(shared);
	CU_ASSERT_PTR_NOT_NULL_FATAL(tried);
	state_set_meta(tried, &(struct state_meta){ .applied_index = 1 });
	serving.shared = tried;
	service_update(&service, &serving);
	CU_ASSERT_EQUAL(service.node_count, 2);
	state_drop(tried);
	end();
}

static void
add_route(const char *model, enum drover_health health)
{
	struct drover_route_row row = { .node = "n1", .backend = "b",
		.health = (uint8_t)health };

	snprintf(row.model, sizeof(row.model), "%s", model);
	CU_ASSERT_EQUAL(table_image_name(&routes, model, &row), 0);
}

static void
only_a_hung_model_is_lost_and_repaired(void)
{
	const struct service_backend *backend;

	begin();
	rows_name_model(&models, "n1", "b", "vectors",
	    DROVER_MODEL_STATE_LOADED);
	add_node("n1", DROVER_NODE_STATE_UP);
	add_route("vectors", DROVER_HEALTH_OK);
	add_route("llama", DROVER_HEALTH_HUNG);
	check("n1/b", 0, 0, 4);
	CU_ASSERT_EQUAL(service_total(&service, "vectors").ready, 4);
	backend = service_backend(&service, "n1/b");
	CU_ASSERT_STRING_EQUAL(service_copy(&service, backend, 0)->name,
	    "llama");
	CU_ASSERT_PTR_NULL(service_copy(&service, backend, 1));
	end();
}

static const struct suite_test tests[] = {
	{ "only a hung model is lost and repaired",
	    only_a_hung_model_is_lost_and_repaired },
	{ "a second node keeps the model ready",
	    a_second_node_keeps_the_model_ready },
	{ "all aliases of a model count as one model",
	    all_aliases_of_model_count_as_one_model },
	{ "down nodes count as missing, drained ones do not",
	    down_nodes_count_as_missing_drained_ones_do_not },
	{ "held or faulty backends are not ready",
	    held_or_faulty_backends_not_ready },
	{ "a target counts even without the model loaded",
	    target_counts_even_without_model_loaded },
	{ "counts are rebuilt when the state changes",
	    counts_rebuilt_when_state_changes },
};

SUITE_MAIN("core-service", tests)
