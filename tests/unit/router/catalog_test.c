/*
 * Test how the catalog chooses backends for listing, pulling and finding
 * models.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "../suite.h"
#include "config/backend_kind.h"
#include "router/catalog/catalog.h"

static void
add_backend(struct catalog *catalog, const char *node, unsigned int kind,
    double free_bytes)
{
	struct catalog_backend backend = {
		.kind = kind,
		.responsive = true,
		.free_bytes = free_bytes,
	};

	snprintf(backend.target.node, sizeof(backend.target.node), "%s", node);
	strcpy(backend.target.backend, "ollama");
	strcpy(backend.version, "0.12.0");
	CU_ASSERT_EQUAL(catalog_add_backend(catalog, &backend), 0);
}

static void
add_model(struct catalog *catalog, uint32_t backend, const char *name)
{
	struct catalog_model model = { .backend = backend };

	strcpy(model.name, name);
	CU_ASSERT_EQUAL(catalog_add_model(catalog, &model), 0);
}

/* Node a has x and y, b has x, y and z, and c (llama-server) has z. */
static struct catalog
three(void)
{
	struct catalog catalog = { 0 };

	add_backend(&catalog, "a", SCHEDULE_OLLAMA, 3e9);
	add_backend(&catalog, "b", SCHEDULE_OLLAMA, 9e9);
	add_backend(&catalog, "c", SCHEDULE_LLAMA_SERVER, NAN);
	add_model(&catalog, 0, "x:latest");
	add_model(&catalog, 0, "y:latest");
	add_model(&catalog, 1, "x:latest");
	add_model(&catalog, 1, "y:latest");
	add_model(&catalog, 1, "z:latest");
	add_model(&catalog, 2, "z");
	CU_ASSERT_EQUAL(catalog_order(&catalog), 0);
	return catalog;
}

static void
sole_model_identified(void)
{
	struct catalog catalog = three();

	CU_ASSERT_STRING_EQUAL(catalog_only(&catalog, SCHEDULE_LLAMA_SERVER),
	    "z");
	CU_ASSERT_PTR_NULL(catalog_only(&catalog, SCHEDULE_OLLAMA));
	CU_ASSERT_PTR_NULL(catalog_only(&catalog, SCHEDULE_ANY));
	catalog_free(&catalog);
	catalog = (struct catalog){ 0 };
	CU_ASSERT_PTR_NULL(catalog_only(&catalog, SCHEDULE_ANY));
}

static void
fewest_backends_queried(void)
{
	struct catalog catalog = three();
	bool chosen[4];

	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen),
	    1);
	CU_ASSERT(!chosen[0] && chosen[1] && !chosen[2]);
	add_model(&catalog, 2, "w");
	CU_ASSERT_EQUAL(catalog_order(&catalog), 0);
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen),
	    2);
	CU_ASSERT(!chosen[0] && chosen[1] && chosen[2]);
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_OLLAMA,
	    chosen), 1);
	catalog.backends[1].responsive = false;
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen),
	    2);
	CU_ASSERT(chosen[0] && !chosen[1] && chosen[2]);
	CU_ASSERT_EQUAL(catalog_all(&catalog, SCHEDULE_ANY, chosen), 2);
	CU_ASSERT(chosen[0] && !chosen[1] && chosen[2]);
	catalog_free(&catalog);
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen),
	    0);
}

static void
backends_with_model_found(void)
{
	struct catalog catalog = three();
	bool chosen[3];

	CU_ASSERT_EQUAL(catalog_owners(&catalog, "z", SCHEDULE_ANY,
	    chosen), 2);
	CU_ASSERT(!chosen[0] && chosen[1] && chosen[2]);
	CU_ASSERT_EQUAL(catalog_owners(&catalog, "z:latest", SCHEDULE_OLLAMA,
	    chosen), 1);
	CU_ASSERT_EQUAL(catalog_owners(&catalog, "none", SCHEDULE_ANY,
	    chosen), 0);
	catalog_free(&catalog);
}

/* A backend that is down does not count, because it may never return. */
static void
models_of_silent_backends_remembered(void)
{
	static const struct {
		enum drover_backend_state	state;
		bool				silent;
	} cases[] = {
		{ DROVER_BACKEND_STATE_UP, false },
		{ DROVER_BACKEND_STATE_SILENT, true },
		{ DROVER_BACKEND_STATE_LOADING, true },
		{ DROVER_BACKEND_STATE_DOWN, false },
		{ DROVER_BACKEND_STATE_ERROR, false },
	};
	struct drover_backend_row backends[2] = {
		{ .name = "a", .node = "n1",
			.kind = DROVER_BACKEND_KIND_OLLAMA },
		{ .name = "b", .node = "n1", .kind =
			DROVER_BACKEND_KIND_OLLAMA,
			.state = DROVER_BACKEND_STATE_UP } };
	struct drover_model_row model = { .name = "z:latest", .node = "n1",
		.backend = "a" };
	struct drover_node_row node = { .name = "n1",
		.state = DROVER_NODE_STATE_DOWN };
	struct replica_source source = { .nodes = { &node, 0, sizeof(node) },
		.backends = { backends, 2, sizeof(backends[0]) },
		.models = { &model, 1, sizeof(model) } };
	struct replica_index index = { 0 };
	const struct catalog_rows rows = { .replicas = &index };
	struct catalog catalog;
	size_t i;

	CU_ASSERT_EQUAL_FATAL(replica_index_build(&index, &source), 0);
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		memset(&catalog, 0, sizeof(catalog));
		backends[0].state = cases[i].state;
		CU_ASSERT_EQUAL(catalog_build(&catalog, &rows), 0);
		CU_ASSERT_EQUAL(catalog_is_silent(&catalog, "z",
		    SCHEDULE_OLLAMA, NULL), cases[i].silent);
		CU_ASSERT_EQUAL(catalog_is_silent(&catalog, "z", SCHEDULE_ANY,
		    catalog_find(&catalog, "a")), cases[i].silent);
		CU_ASSERT_FALSE(catalog_is_silent(&catalog, "z", SCHEDULE_ANY,
		    catalog_find(&catalog, "b")));
		CU_ASSERT_FALSE(catalog_is_silent(&catalog, "z",
		    SCHEDULE_LLAMA_SERVER, NULL));
		CU_ASSERT_FALSE(catalog_is_silent(&catalog, "none",
		    SCHEDULE_ANY, NULL));
		catalog_free(&catalog);
	}
	backends[0].state = DROVER_BACKEND_STATE_SILENT;
	source.nodes.count = 1;
	CU_ASSERT_EQUAL_FATAL(replica_index_build(&index, &source), 0);
	memset(&catalog, 0, sizeof(catalog));
	CU_ASSERT_EQUAL(catalog_build(&catalog, &rows), 0);
	CU_ASSERT_FALSE(catalog_is_silent(&catalog, "z", SCHEDULE_ANY, NULL));
	catalog_free(&catalog);
	replica_index_free(&index);
}

static void
finds_a_backend_by_its_name(void)
{
	struct catalog catalog = three();

	CU_ASSERT_PTR_EQUAL(catalog_find(&catalog, "b/ollama"),
	    &catalog.backends[1]);
	CU_ASSERT_PTR_NULL(catalog_find(&catalog, "b/other"));
	CU_ASSERT_PTR_NULL(catalog_find(&catalog, "bb/ollama"));
	/* The name is ambiguous: three backends have it. */
	CU_ASSERT_PTR_NULL(catalog_find(&catalog, "ollama"));
	strcpy(catalog.backends[0].target.backend, "small");
	CU_ASSERT_PTR_EQUAL(catalog_find(&catalog, "small"),
	    &catalog.backends[0]);
	catalog_free(&catalog);
}

static void
pulls_go_to_backends_with_space_that_lack_model(void)
{
	struct catalog catalog = three();

	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "new"),
	    &catalog.backends[1]);
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "z"),
	    &catalog.backends[0]);
	add_model(&catalog, 0, "new");
	strcpy(catalog.models[catalog.model_count - 1].transfer, "id");
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "new"),
	    &catalog.backends[0]);
	/* The model has arrived, but its transfer is still listed. */
	add_model(&catalog, 0, "new");
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "new"),
	    &catalog.backends[1]);
	catalog.model_count -= 2;
	/*
	 * If both have the model, the one with more free space pulls it again.
	 */
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "x"),
	    &catalog.backends[1]);
	catalog.backends[1].draining = true;
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "new"),
	    &catalog.backends[0]);
	catalog.backends[0].free_bytes = NAN;
	CU_ASSERT_PTR_EQUAL(catalog_blob_target(&catalog),
	    &catalog.backends[0]);
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "new"),
	    &catalog.backends[0]);
	catalog.backends[0].responsive = false;
	CU_ASSERT_PTR_NULL(catalog_pull_target(&catalog, "new"));
	CU_ASSERT_PTR_NULL(catalog_blob_target(&catalog));
	catalog_free(&catalog);
}

static void
lowest_backend_version_reported(void)
{
	struct catalog catalog = three();

	CU_ASSERT_STRING_EQUAL(catalog_version(&catalog), "0.12.0");
	strcpy(catalog.backends[0].version, "0.9.6");
	strcpy(catalog.backends[2].version, "0.0.1");
	CU_ASSERT_STRING_EQUAL(catalog_version(&catalog), "0.9.6");
	catalog_free(&catalog);
	CU_ASSERT_STRING_EQUAL(catalog_version(&catalog), "");
}

static void
quarantined_backend_gets_no_models(void)
{
	struct drover_backend_row backends[2] = {
		{ .name = "a", .quarantined = DROVER_FLAG_YES },
		{ .name = "b" } };
	struct drover_node_row node = { .name = "n1",
		.state = DROVER_NODE_STATE_UP };
	const struct replica_source source = {
		.nodes = { &node, 1, sizeof(node) },
		.backends = { backends, 2, sizeof(backends[0]) } };
	struct replica_index index = { 0 };
	const struct catalog_rows rows = { .replicas = &index };
	struct catalog catalog = { 0 };

	for (size_t i = 0; i < 2; i++) {
		strcpy(backends[i].node, "n1");
		backends[i].kind = DROVER_BACKEND_KIND_OLLAMA;
		backends[i].state = DROVER_BACKEND_STATE_UP;
	}
	CU_ASSERT_EQUAL_FATAL(replica_index_build(&index, &source), 0);
	CU_ASSERT_EQUAL_FATAL(catalog_build(&catalog, &rows), 0);
	CU_ASSERT_PTR_EQUAL(catalog_pull_target(&catalog, "z"),
	    &catalog.backends[1]);
	CU_ASSERT_PTR_EQUAL(catalog_blob_target(&catalog),
	    &catalog.backends[1]);
	catalog_free(&catalog);
	replica_index_free(&index);
}

static struct context_memory
memory_of(const char *url, const struct drover_device_row *gpus, size_t count)
{
	struct drover_backend_row backend = { .name = "a", .node = "n1",
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct drover_node_row node = { .name = "n1", .memory_available = 64 };
	const struct replica_source source = {
		.nodes = { &node, 1, sizeof(node) },
		.backends = { &backend, 1, sizeof(backend) } };
	struct replica_index index = { 0 };
	struct catalog catalog = { 0 };
	struct context_memory memory;

	strcpy(backend.url, url);
	CU_ASSERT_EQUAL_FATAL(replica_index_build(&index, &source), 0);
	CU_ASSERT_EQUAL_FATAL(catalog_build(&catalog, &(struct catalog_rows){
	    .replicas = &index, .devices = gpus, .device_count = count }), 0);
	memory = catalog.backends[0].memory;
	catalog_free(&catalog);
	replica_index_free(&index);
	return memory;
}

static void
fullest_discrete_gpu_limits_memory(void)
{
#define GPU(bytes, shares)	{ .node = "n1", .free = (bytes),	\
	.kind = DROVER_DEVICE_KIND_GPU, .memory_kind = (shares) }
	static const struct drover_device_row gpus[] = { GPU(1, 1), GPU(9, NAN),
		GPU(7, NAN), GPU(2, 1), GPU(NAN, NAN), GPU(3, NAN) };
#undef GPU
	static const char here[] = "http://127.0.0.1:11434";

	CU_ASSERT(memory_of(here, gpus, 0).free_bytes == 64);
	CU_ASSERT_FALSE(memory_of(here, gpus, 0).is_gpu);
	CU_ASSERT(memory_of(here, gpus, 1).free_bytes == 1);
	CU_ASSERT(memory_of(here, gpus, 4).free_bytes == 7);
	CU_ASSERT(memory_of(here, gpus, 4).is_gpu);
	CU_ASSERT(isnan(memory_of(here, gpus, 6).free_bytes));
	CU_ASSERT(isnan(memory_of("http://mac:11434", gpus, 0).free_bytes));
	CU_ASSERT(isnan(memory_of("http://mac:11434", gpus, 4).free_bytes));
}

/* Ollama keeps a deleted model loaded, but cannot list it or build on it. */
static void
deleted_replica_does_not_hide_stored_one(void)
{
	struct catalog catalog = { 0 };
	bool chosen[2];

	add_backend(&catalog, "a", SCHEDULE_OLLAMA, 3e9);
	add_backend(&catalog, "b", SCHEDULE_OLLAMA, 3e9);
	add_model(&catalog, 0, "x");
	add_model(&catalog, 1, "x");
	CU_ASSERT_EQUAL_FATAL(catalog_order(&catalog), 0);
	catalog.backends[0].server = DROVER_BACKEND_KIND_OLLAMA;
	catalog.models[0].memory_only = true;
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen), 1);
	CU_ASSERT(!chosen[0] && chosen[1]);
	CU_ASSERT_PTR_EQUAL(catalog_create_target(&catalog, "x"),
	    &catalog.backends[1]);
	/* It can still be unloaded. */
	CU_ASSERT_EQUAL(catalog_owners(&catalog, "x", SCHEDULE_ANY, chosen), 2);
	/* Other servers may report no size for a model that they do list. */
	catalog.backends[0].server = DROVER_BACKEND_KIND_LLAMA_SERVER;
	catalog.backends[0].kind = SCHEDULE_LLAMA_SERVER;
	catalog.backends[1].responsive = false;
	CU_ASSERT_EQUAL(catalog_cover(&catalog, SCHEDULE_ANY, chosen), 1);
	catalog_free(&catalog);
}

/* Add a server of an exact kind, with a model unless that is NULL. */
static struct catalog_backend *
add_server(struct catalog *catalog, enum drover_backend_kind kind,
    const char *model)
{
	struct catalog_backend *backend;

	add_backend(catalog, "a", catalog_kind(kind), NAN);
	backend = &catalog->backends[catalog->backend_count - 1];
	backend->server = kind;
	backend->hides_models = backend_traits(kind)->hides_models;
	if (model != NULL)
		add_model(catalog, (uint32_t)catalog->backend_count - 1, model);
	CU_ASSERT_EQUAL(catalog_order(catalog), 0);
	return backend;
}

#define SELECTS(path, model, wanted) do {				\
	const char *only = catalog_only_for_path(&catalog, path, model); \
	CU_ASSERT_STRING_EQUAL(only != NULL ? only : "", wanted);	\
} while (0)

static void
path_selects_only_model(void)
{
	struct catalog catalog = { 0 };

	add_server(&catalog, DROVER_BACKEND_KIND_OLLAMA, "other");
	add_server(&catalog, DROVER_BACKEND_KIND_LM_STUDIO, "studio");
	add_server(&catalog, DROVER_BACKEND_KIND_LLAMA_SERVER, "tiny");
	add_server(&catalog, DROVER_BACKEND_KIND_LLAMA_SERVER, "tiny");
	SELECTS("/tokenize", "", "tiny");
	SELECTS("/tokenize", "any", "tiny");
	SELECTS("/tokenize", "other", "");
	SELECTS("/embedding", "", "tiny");
	SELECTS("/embedding", "any", "");
	SELECTS("/v1/chat/completions", "", "");
	SELECTS("/score", "", "");
	add_server(&catalog, DROVER_BACKEND_KIND_VLLM, "big");
	SELECTS("/tokenize", "", "");
	SELECTS("/completion", "any", "tiny");
	SELECTS("/score", "any", "big");
	catalog_free(&catalog);
}

static void
path_selects_nothing_if_models_are_unknown(void)
{
	struct catalog catalog = { 0 };
	struct catalog_backend *second;

	add_server(&catalog, DROVER_BACKEND_KIND_LLAMA_SERVER, "tiny");
	second = add_server(&catalog, DROVER_BACKEND_KIND_LLAMA_SERVER, NULL);
	second->responsive = false;
	SELECTS("/tokenize", "any", "");
	second->server = DROVER_BACKEND_KIND_UNKNOWN;
	SELECTS("/tokenize", "any", "");
	second->server = DROVER_BACKEND_KIND_OLLAMA;
	SELECTS("/tokenize", "any", "tiny");
	add_server(&catalog, DROVER_BACKEND_KIND_LLAMA_SWAP, "swapped");
	SELECTS("/tokenize", "any", "");
	SELECTS("/tokenize", "", "tiny");
	add_server(&catalog, DROVER_BACKEND_KIND_OPENAI, "unidentified");
	SELECTS("/tokenize", "", "");
	SELECTS("/score", "any", "");
	catalog_free(&catalog);
}

static const struct suite_test tests[] = {
	{ "a path selects its only model", path_selects_only_model },
	{ "a path selects nothing if some models are unknown",
	    path_selects_nothing_if_models_are_unknown },
	{ "the fullest discrete GPU limits the memory",
	    fullest_discrete_gpu_limits_memory },
	{ "a sole model is identified", sole_model_identified },
	{ "the fewest backends are queried", fewest_backends_queried },
	{ "backends with a model are found", backends_with_model_found },
	{ "models of silent backends are remembered",
	    models_of_silent_backends_remembered },
	{ "finds a backend by its name", finds_a_backend_by_its_name },
	{ "pulls go to backends with space that lack the model",
	    pulls_go_to_backends_with_space_that_lack_model },
	{ "the lowest backend version is reported",
	    lowest_backend_version_reported },
	{ "a quarantined backend gets no models",
	    quarantined_backend_gets_no_models },
	{ "a deleted replica does not hide a stored one",
	    deleted_replica_does_not_hide_stored_one },
};

SUITE_MAIN("catalog", tests)
