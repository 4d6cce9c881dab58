/* Test how endpoints are found, and the helpers of their handlers. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "lib/str.h"
#include "router/engine/client.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/handlers/websocket_feed.h"
#include "router/upstream/core_client.h"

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
	str_clip(model, length + 1, part);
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

/* A router's memory is never freed, so keep it reachable. */
static struct config *config;
static struct router router;
static struct worker worker = { .router = &router };
static struct client client = { .worker = &worker };
/* The status of the last response, or 0. */
static int sent_status;

static void
record_status(struct request *request, const struct httpd_reply *reply)
{
	(void)request;
	sent_status = reply->status;
	free((char *)reply->part);
}

static void
ignore_end(struct request *request)
{
	(void)request;
}

static void
send_success(struct request *request, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	(void)catalog;
	(void)chosen;
	(void)count;
	response_send(request, 200, "", NULL, 0);
}

/* Find the servers of the model, as /api/show and /tokenize do. */
static void
handle_query(struct request *request)
{
	if (handle_allowed(request, request->fields.model))
		handle_owners(request, SCHEDULE_ANY, send_success);
}

/* A part of a batch has no connection, and its filter gets the response. */
static struct request *
make_request(enum request_kind kind, const char *model)
{
	static const struct endpoint endpoint = { .handler = handle_query };
	static const struct response_filter filter = { .begin = record_status,
		.end = ignore_end };
	struct request *request = request_new(&client, "", 0, 0);

	CU_ASSERT_PTR_NOT_NULL_FATAL(request);
	request->endpoint = &endpoint;
	request->kind = kind;
	request->head.method = "POST";
	request->filter = &filter;
	request->part = (struct batch_part *)request;
	str_clip(request->fields.model, sizeof(request->fields.model), model);
	sent_status = 0;
	return request;
}

/*
 * The only local server has "tiny" and accepts any name.  A remote cluster has
 * "large".
 */
static void
make_router(void)
{
	static struct phase_handler phases[PHASES];
	struct schedule_backend backend = { .node = "n1", .name = "@eu",
		.kind = SCHEDULE_ANY, .in_remote_cluster = true,
		.in_service = true, .slots = 4, .memory_free = NAN };
	struct schedule_model model = { .name = "large", .size = NAN };
	struct dispatch_table table = { .backends = &backend,
		.backend_count = 1, .models = &model, .model_count = 1 };
	struct config_errors errors = { 0 };
	struct catalog catalog = { 0 };
	char why[256];

	if (config != NULL)
		return;
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "", "", 0, &errors), 0);
	CU_ASSERT_FATAL(catalog_add_backend(&catalog, &(struct catalog_backend){
	    .kind = SCHEDULE_LLAMA_SERVER, .responsive = true }) == 0 &&
	    catalog_add_model(&catalog,
	    &(struct catalog_model){ .name = "tiny" }) == 0 &&
	    catalog_order(&catalog) == 0 &&
	    shared_state_make(&router.shared) == 0 &&
	    callers_make(&router.callers, config, why) == 0 &&
	    dispatch_make(&router.dispatch, "n1", config) == 0);
	shared_state_set_catalog(router.shared, &catalog);
	table.upstreams = calloc(1, sizeof(*table.upstreams));
	CU_ASSERT_EQUAL(dispatch_table(&router.dispatch, &table), 0);
	config->peer_count = 1;
	worker.config = config;
	phases[PHASE_CONTENT] = pipeline_phases[PHASE_CONTENT];
	phases[PHASE_RESOLVE] = pipeline_phases[PHASE_RESOLVE];
	router.phases = phases;
}

static void
check_resolved(struct request *request, const char *model)
{
	phase_run(request, PHASE_RESOLVE);
	CU_ASSERT_EQUAL_FATAL(sent_status, 0);
	CU_ASSERT_EQUAL(request->phase, PHASE_RESOLVE + 1);
	CU_ASSERT_STRING_EQUAL(request->model, model);
	request_end(request);
}

static void
model_of_remote_cluster_is_not_replaced(void)
{
	make_router();
	atomic_store(&router.informed, false);
	check_resolved(make_request(KIND_GENERATE, "large"), "large");
	atomic_store(&router.informed, true);
	check_resolved(make_request(KIND_GENERATE, "large"), "large");
	check_resolved(make_request(KIND_GENERATE, "gpt-4o"), "tiny");
}

/* Return a request for an arbitrary name that is waiting for a new router. */
static struct request *
start_early(enum request_kind kind, enum request_phase phase, struct grant *key)
{
	struct request *request;

	make_router();
	atomic_store(&router.informed, false);
	request = make_request(kind, "gpt-4o");
	request->caller.key = key;
	phase_run(request, phase);
	CU_ASSERT_EQUAL_FATAL(sent_status, 0);
	/* client_sweep() repeats this phase. */
	CU_ASSERT_EQUAL(request->phase, PHASE_RESOLVE);
	return request;
}

static void
early_name_is_resolved_before_key_is_checked(void)
{
	static struct grant key = { .row.models = "tiny" };
	struct request *request = start_early(KIND_GENERATE, PHASE_RESOLVE,
	    &key);

	atomic_store(&router.informed, true);
	check_resolved(request, "tiny");
}

static void
early_query_waits_for_remote_clusters(void)
{
	struct request *request = start_early(KIND_OTHER, PHASE_CONTENT, NULL);

	atomic_store(&router.informed, true);
	phase_run(request, PHASE_RESOLVE);
	CU_ASSERT_EQUAL(sent_status, 200);
}

static void
early_name_is_not_reported_missing(void)
{
	struct request *request = start_early(KIND_GENERATE, PHASE_RESOLVE,
	    NULL);

	request->arrived_ms -= dispatch_queue_ms(config, SCHEDULE_QUEUE_MS);
	phase_run(request, PHASE_RESOLVE);
	CU_ASSERT_EQUAL(sent_status, 503);
}

static int core_status;

void	__wrap_core_get(struct request *request, const char *path,
	    const char *token, core_callback *callback);

void
__wrap_core_get(struct request *request, const char *path, const char *token,
    core_callback *callback)
{
	(void)path;
	(void)token;
	callback(request, core_status, "{}", 2);
}

static void
check_account(struct request *request)
{
	(void)admission_check(request);
}

/* Return the client's status if the core responds with this one. */
static int
present_token(void (*handler)(struct request *request), int status)
{
	static const struct endpoint endpoint = { .access = ACCESS_MODELS };
	static struct header headers[] = {
		{ .name = "authorization", .value = "Bearer drover-1-1" },
		{ .name = "upgrade", .value = "websocket" },
		{ .name = "sec-websocket-version", .value = "13" },
		{ .name = "sec-websocket-key",
		    .value = "AAAAAAAAAAAAAAAAAAAAAA==" },
	};
	struct request *request;

	make_router();
	request = make_request(KIND_OTHER, "");
	request->endpoint = &endpoint;
	request->head.query = "";
	request->head.headers = headers;
	request->head.header_count = sizeof(headers) / sizeof(headers[0]);
	core_status = status;
	client.http.stream.secure = true;
	handler(request);
	client.http.stream.secure = false;
	return sent_status;
}

static void
error_of_core_is_not_blamed_on_token(void)
{
	CU_ASSERT_EQUAL(present_token(check_account, 401), 401);
	CU_ASSERT_EQUAL(present_token(check_account, 503), 503);
	CU_ASSERT_EQUAL(present_token(handle_websocket, 401), 401);
	CU_ASSERT_EQUAL(present_token(handle_websocket, 503), 503);
}

static size_t owner_count;
static bool first_is_owner;

static void
record_owners(struct request *request, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	owner_count = count;
	first_is_owner = chosen[0];
	send_success(request, catalog, chosen, count);
}

/* Two Ollamas have the model, of which this many have it only in memory. */
static size_t
count_owners(enum request_kind kind, const char *method, uint32_t deleted)
{
	struct catalog catalog = { 0 }, saved = { 0 };
	struct request *request;

	make_router();
	for (uint32_t i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(catalog_add_backend(&catalog,
		    &(struct catalog_backend){ .kind = SCHEDULE_OLLAMA,
		    .server = DROVER_BACKEND_KIND_OLLAMA, .responsive = true,
		    .target.backend = { (char)('a' + i) } }), 0);
		CU_ASSERT_EQUAL(catalog_add_model(&catalog,
		    &(struct catalog_model){ .name = "x", .backend = i,
		    .memory_only = i < deleted }), 0);
	}
	CU_ASSERT_EQUAL(catalog_order(&catalog), 0);
	CU_ASSERT_EQUAL(shared_state_catalog(router.shared, &saved), 0);
	shared_state_set_catalog(router.shared, &catalog);
	request = make_request(kind, "x");
	request->head.method = method;
	strcpy(request->model, "x");
	handle_owners(request, SCHEDULE_OLLAMA, record_owners);
	shared_state_set_catalog(router.shared, &saved);
	return owner_count;
}

static void
stored_replica_is_preferred(void)
{
	CU_ASSERT_EQUAL(count_owners(KIND_OTHER, "POST", 1), 1);
	CU_ASSERT_FALSE(first_is_owner);
	CU_ASSERT_EQUAL(count_owners(KIND_OTHER, "POST", 2), 2);
	/* A deletion and an unload apply to every replica. */
	CU_ASSERT_EQUAL(count_owners(KIND_OTHER, "DELETE", 1), 2);
	CU_ASSERT_EQUAL(count_owners(KIND_GENERATE, "POST", 1), 2);
}

static struct request *
make_late_request(void)
{
	static struct header deadline = { .name = "drover-deadline-ms",
		.value = "50" };
	struct request *request = make_request(KIND_GENERATE, "gpt-4o");

	request->head.headers = &deadline;
	request->head.header_count = 1;
	request->arrived_ms = (int64_t)uv_now(&worker.loop) - 100;
	return request;
}

static void
early_request_observes_deadline(void)
{
	make_router();
	atomic_store(&router.informed, false);
	phase_run(make_late_request(), PHASE_RESOLVE);
	CU_ASSERT_EQUAL(sent_status, 503);
	/* With several backends, the scheduler refuses the request. */
	config->backend_count = 2;
	check_resolved(make_late_request(), "gpt-4o");
	config->backend_count = 0;
}

static int view_error;

int	__wrap_view_refresh(struct api_view *view);
__typeof__(view_each) __wrap_view_each;

int
__wrap_view_refresh(struct api_view *view)
{
	(void)view;
	return 0;
}

int
__wrap_view_each(const struct api_view *view, const char *table,
    bool (*wanted)(const struct drover_column *column),
    void (*take)(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *row), void *context)
{
	(void)view;
	(void)table;
	(void)wanted;
	(void)take;
	(void)context;
	return view_error;
}

static void
unreadable_table_is_not_published(void)
{
	struct router_feed feed = { .listeners = 1 };

	uv_mutex_init(&feed.mutex);
	view_error = -EAGAIN;
	CU_ASSERT_FALSE(feed_poll(&feed));
	view_error = 0;
	CU_ASSERT_TRUE(feed_poll(&feed));
	CU_ASSERT_PTR_NOT_NULL_FATAL(feed.newest);
	/* The gap in the numbers makes the workers send complete lists. */
	CU_ASSERT_EQUAL(feed.newest->number, 2);
	feed_release(feed.newest);
	uv_mutex_destroy(&feed.mutex);
}

static void
transfer_id_may_contain_slash(void)
{
	static struct request request = {
		.head.path = "/api/v1/transfers/ab/c=/cancel" };
	char others[ENDPOINT_METHODS_BYTES];
	size_t length;

	request.endpoint = endpoint_find(router_endpoints, "POST",
	    request.head.path, others);
	CU_ASSERT_PTR_NOT_NULL_FATAL(request.endpoint);
	CU_ASSERT(request.endpoint->handler == handle_cancel);
	CU_ASSERT_STRING_EQUAL(endpoint_part(&request, 0, &length),
	    "ab/c=/cancel");
	CU_ASSERT_EQUAL(length, strlen("ab/c="));
}

static const struct suite_test tests[] = {
	{ "the ID of a transfer may contain a slash",
	    transfer_id_may_contain_slash },
	{ "/ws does not publish an unreadable table as empty",
	    unreadable_table_is_not_published },
	{ "a request to a new router does not wait beyond its deadline",
	    early_request_observes_deadline },
	{ "a stored replica is preferred to one that is only in memory",
	    stored_replica_is_preferred },
	{ "an error of the core is not blamed on the token",
	    error_of_core_is_not_blamed_on_token },
	{ "a download accepts a model with a namespace",
	    download_accepts_namespace },
	{ "the model of a remote cluster is not replaced with the local one",
	    model_of_remote_cluster_is_not_replaced },
	{ "a new router resolves an arbitrary name before it checks the key",
	    early_name_is_resolved_before_key_is_checked },
	{ "a query about an arbitrary name waits for the remote clusters",
	    early_query_waits_for_remote_clusters },
	{ "an arbitrary name gets status 503 if it cannot wait any longer",
	    early_name_is_not_reported_missing },
	{ "the slots endpoint needs management access",
	    slots_endpoint_needs_management_access },
	{ "/ws keeps no update without subscribers",
	    no_update_kept_without_subscribers },
};

SUITE_MAIN("router-endpoint", tests)
