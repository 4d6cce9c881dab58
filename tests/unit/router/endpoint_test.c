/* Test how endpoints are found, and the helpers of their handlers. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "lib/str.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/handlers/websocket_feed.h"

/* A server's slots may reveal the prompts of other clients. */
static void
slots_endpoint_needs_management_access(void)
{
	char others[ENDPOINT_METHODS_BYTES];
	const struct endpoint *slots = endpoint_find(router_endpoints, "GET",
	    "/slots", others);

	CU_ASSERT_PTR_NOT_NULL_FATAL(slots);
	CU_ASSERT_EQUAL(slots->access, ACCESS_MODELS);
}

static void
no_update_kept_without_subscribers(void)
{
	struct router_feed feed = { .newest = calloc(1, sizeof(*feed.newest)) };

	CU_ASSERT_PTR_NOT_NULL_FATAL(feed.newest);
	atomic_store(&feed.newest->holders, 1);
	uv_mutex_init(&feed.mutex);
	CU_ASSERT_FALSE(feed_poll(&feed));
	CU_ASSERT_PTR_NULL(feed_acquire(&feed));
	uv_mutex_destroy(&feed.mutex);
}

/* Return the model in the path of a download, or "" for another endpoint. */
static const char *
get_download_model(const char *path)
{
	static struct request request;
	static char model[64];
	char others[ENDPOINT_METHODS_BYTES];
	const char *part;
	size_t length;

	request.head.path = path;
	request.endpoint = endpoint_find(router_endpoints, "POST", path,
	    others);
	if (request.endpoint->handler != handle_download)
		return "";
	part = endpoint_part(&request, 0, &length);
	str_copy(model, length + 1, part);
	return model;
}

static void
download_accepts_namespace(void)
{
	CU_ASSERT_STRING_EQUAL(get_download_model(
	    "/api/v1/models/llama3/download"), "llama3");
	CU_ASSERT_STRING_EQUAL(get_download_model(
	    "/api/v1/models/hf.co/acme/download:q4/download"),
	    "hf.co/acme/download:q4");
	CU_ASSERT_STRING_EQUAL(get_download_model("/api/v1/models/download"),
	    "");
	CU_ASSERT_STRING_EQUAL(get_download_model(
	    "/api/v1/models/llama3/download/x"), "");
}

static const char *
resolve_name(struct worker *worker, const char *name)
{
	static struct request request;
	static char model[SCHEDULE_MODEL_BYTES];

	request.worker = worker;
	str_copy(model, sizeof(model), name);
	handle_accepts_any(&request, model);
	return model;
}

/* The only local server accepts any name, and a remote cluster has "large". */
static void
model_of_remote_cluster_is_not_replaced(void)
{
	/* A router's memory is never freed, so keep it reachable. */
	static struct config config = { .peer_count = 1 };
	static struct router router;
	static struct worker worker = { .router = &router, .config = &config };
	struct schedule_backend backend = { .node = "n1", .name = "@eu",
		.kind = SCHEDULE_ANY, .in_remote_cluster = true,
		.in_service = true, .slots = 4, .memory_free = NAN };
	struct schedule_model model = { .name = "large", .size = NAN };
	const struct dispatch_table table = { .backends = &backend,
		.backend_count = 1, .models = &model, .model_count = 1,
		.upstreams = calloc(1, sizeof(*table.upstreams)) };
	struct catalog catalog = { 0 };

	CU_ASSERT_FATAL(catalog_add_backend(&catalog, &(struct catalog_backend){
	    .kind = SCHEDULE_LLAMA_SERVER, .responsive = true }) == 0 &&
	    catalog_add_model(&catalog,
	    &(struct catalog_model){ .name = "tiny" }) == 0 &&
	    catalog_order(&catalog) == 0 &&
	    shared_state_make(&router.shared) == 0 &&
	    dispatch_make(&router.dispatch, "n1", &config) == 0);
	shared_state_set_catalog(router.shared, &catalog);
	/* A new router has not polled the remote cluster yet. */
	CU_ASSERT_STRING_EQUAL(resolve_name(&worker, "large"), "large");
	CU_ASSERT_EQUAL(dispatch_table(&router.dispatch, &table), 0);
	atomic_store(&router.informed, true);
	CU_ASSERT_STRING_EQUAL(resolve_name(&worker, "large"), "large");
	CU_ASSERT_STRING_EQUAL(resolve_name(&worker, "gpt-4o"), "tiny");
}

static const struct suite_test tests[] = {
	{ "a download accepts a model with a namespace",
	    download_accepts_namespace },
	{ "the model of a remote cluster is not replaced with the local one",
	    model_of_remote_cluster_is_not_replaced },
	{ "the slots endpoint needs management access",
	    slots_endpoint_needs_management_access },
	{ "/ws keeps no update without subscribers",
	    no_update_kept_without_subscribers },
};

SUITE_MAIN("router-endpoint", tests)
