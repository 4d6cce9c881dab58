/*
 * Looks for a model that no backend is known to have.  It may just have been
 * added by "ollama create" or "ollama pull": the core polls an idle Ollama
 * only occasionally, and other nodes learn of the model later still.
 */

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "config/backend_kind.h"
#include "lib/secret.h"
#include "protocol/json_output.h"
#include "replica/name.h"
#include "replica/weights.h"
#include "router/catalog/catalog.h"
#include "router/engine/client.h"
#include "router/engine/dispatch.h"
#include "router/engine/interception.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward_phases.h"
#include "router/upstream/subrequest.h"

#define TIMEOUT_MS	2000
#define QUERIES_MAX	64
/*
 * A client may keep requesting a model that does not exist.  Limit how often
 * other nodes are queried for each model, and for how many models at once.
 */
#define PEER_QUERY_MS	1000
#define PEER_QUERIES_MAX	16

struct model_search {
	struct request	*request;
	void		(*found)(struct request *request);
	void		(*missing)(struct request *request);
	struct fanout	*fanout;
};

static void
on_gone(struct request *request)
{
	struct model_search *lookup = request->context;

	fanout_stop(lookup->fanout);
	free(lookup);
}

/*
 * Ollama forwards the query for a cloud model to the remote service.  If that
 * is slow or refuses, the client should get the service's own response.
 */
static bool
may_be_in_cloud(const char *model, const struct fanout_response *response)
{
	return model_name_is_cloud(model) && (response->error != 0 ||
	    response->status == 401 || response->status >= 429);
}

static void
on_responses(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct model_search *lookup = context;
	struct request *request = lookup->request;
	struct router *router = request->worker->router;
	void (*next)(struct request *request) = lookup->missing;
	const struct backend_ref *target;
	bool confirmed = false;
	size_t i;

	for (i = 0; i < count; i++)
		confirmed |= responses[i].error == 0 &&
		    responses[i].status == 200;
	for (i = 0; i < count; i++) {
		target = &responses[i].target;
		if (!(confirmed ? responses[i].error == 0 &&
		    responses[i].status == 200 :
		    may_be_in_cloud(request->model, &responses[i])) ||
		    dispatch_admit(&router->dispatch, target->node,
		    target->backend, request->model) != 0)
			continue;
		next = lookup->found;
		shared_state_add_model(router->shared, target, request->model);
		if (strcmp(target->node, router->node) == 0)
			shared_state_changed(router->shared, target->backend);
	}
	free(lookup);
	request->gone = NULL;
	next(request);
}

/* Apply the rate limit.  The oldest entry is reused once it has expired. */
static bool
may_query_peers(const struct request *request)
{
	static _Thread_local struct {
		uint64_t	model;
		int64_t		until_ms;
	} recent[PEER_QUERIES_MAX];
	uint64_t model = name_hash_model(request->model);
	int64_t now_ms = dispatch_now_ms();
	size_t i, first = 0;

	if (request->caller.peer)
		return false;
	for (i = 0; i < PEER_QUERIES_MAX; i++) {
		if (recent[i].model == model && now_ms < recent[i].until_ms)
			return false;
		if (recent[i].until_ms < recent[first].until_ms)
			first = i;
	}
	if (now_ms < recent[first].until_ms)
		return false;
	recent[first].model = model;
	recent[first].until_ms = now_ms + PEER_QUERY_MS;
	return true;
}

static struct subrequest_options
make_query(const struct backend_ref *target, const char *body)
{
	return (struct subrequest_options){ .target = *target, .method = "POST",
		.path = "/api/show", .body = body, .length = strlen(body) };
}

/* Append queries for the local or the other backends, and return the count. */
static size_t
add_queries(struct subrequest_options queries[QUERIES_MAX], size_t count,
    const struct catalog *catalog, const char *node, bool local,
    const char *body)
{
	const struct catalog_backend *backend;
	size_t i;

	for (i = 0; i < catalog->backend_count && count < QUERIES_MAX; i++) {
		backend = &catalog->backends[i];
		if (backend->responsive && backend->kind == SCHEDULE_OLLAMA &&
		    (strcmp(backend->target.node, node) == 0) == local)
			queries[count++] = make_query(&backend->target, body);
	}
	return count;
}

/* A client's new model is most likely on its own node, so that comes first. */
static size_t
build_queries(const struct request *request, const char *body,
    struct subrequest_options queries[QUERIES_MAX])
{
	const struct router *router = request->worker->router;
	struct catalog catalog = { 0 };
	size_t count;

	if (request->routing.verbatim) {
		queries[0] = make_query(&request->client->interception->target,
		    body);
		return 1;
	}
	if (shared_state_catalog(router->shared, &catalog) != 0)
		return 0;
	count = add_queries(queries, 0, &catalog, router->node, true, body);
	if (may_query_peers(request))
		count = add_queries(queries, count, &catalog, router->node,
		    false, body);
	catalog_free(&catalog);
	return count;
}

bool
model_lookup_start(struct request *request,
    void (*found)(struct request *request),
    void (*missing)(struct request *request))
{
	struct model_search *lookup = calloc(1, sizeof(*lookup));
	struct subrequest_options queries[QUERIES_MAX];
	char *body;
	size_t count;

	if (lookup == NULL)
		return false;
	lookup->request = request;
	lookup->found = found;
	lookup->missing = missing;
	body = json_output_text(json_pack("{s:s}", "model", request->model));
	count = body == NULL ? 0 : build_queries(request, body, queries);
	if (count > 0)
		lookup->fanout = fanout_start(request->worker, queries,
		    count, TIMEOUT_MS, on_responses, lookup);
	free(body);
	if (lookup->fanout == NULL) {
		free(lookup);
		return false;
	}
	request->context = lookup;
	request->gone = on_gone;
	return true;
}

bool
model_lookup_may_hide(const struct catalog *catalog,
    const struct catalog_backend *backend)
{
	return backend->hides_models || (catalog->backend_count == 1 &&
	    backend_traits(backend->server)->generic);
}

bool
model_lookup_assume(const struct request *request)
{
	struct router *router = request->worker->router;
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };
	size_t i, rivals = 0, length = strlen(request->model);
	bool assumed = false;

	/*
	 * The router responds to a load request itself, so it must not guess.
	 */
	if (request->fields.empty && request->dialect == DIALECT_OLLAMA)
		return false;
	/* A misplaced key would become the name of a published route. */
	if (secret_has_prefix(request->model, length) &&
	    secret_is_random(request->model, length))
		return false;
	(void)shared_state_catalog(router->shared, &catalog);
	/* No record could keep an unlisted name's embeddings on one server. */
	for (i = 0; i < catalog.backend_count; i++)
		rivals += catalog.backends[i].hides_models &&
		    weights_path_embeds(request->head.path);
	for (i = 0; rivals < 2 && i < catalog.backend_count; i++) {
		backend = &catalog.backends[i];
		if (backend->responsive &&
		    model_lookup_may_hide(&catalog, backend))
			assumed |= dispatch_admit(&router->dispatch,
			    backend->target.node, backend->target.backend,
			    request->model) == 0;
	}
	catalog_free(&catalog);
	return assumed;
}
