#include "router/proxy/model_lookup.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "config/backend_kind.h"
#include "router/catalog/catalog.h"
#include "router/engine/dispatch.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/upstream/fanout.h"
#include "router/upstream/subrequest.h"
#include "schedule/name.h"

#define PATIENCE_MS	2000
#define ASKED_MAX	64
/*
 * A client may keep requesting a model that does not exist.  Limit how often
 * other nodes are queried for each model, and for how many models at once.
 */
#define ELSEWHERE_MS	1000
#define ELSEWHERE_MAX	16

struct newcomer {
	struct request	*request;
	void		(*found)(struct request *request);
	void		(*missing)(struct request *request);
	struct fanout	*spread;	/* NULL once all have responded */
	char		*body;
};

static void
newcomer_free(struct newcomer *newcomer)
{
	free(newcomer->body);
	free(newcomer);
}

static void
on_gone(struct request *request)
{
	struct newcomer *newcomer = request->context;

	if (newcomer->spread != NULL)
		fanout_stop(newcomer->spread);
	newcomer_free(newcomer);
}

static void
finish_lookup(struct newcomer *newcomer,
    void (*next)(struct request *request))
{
	struct request *request = newcomer->request;

	newcomer_free(newcomer);
	request->gone = NULL;
	next(request);
}

/*
 * Ollama forwards the query for a cloud model to the remote service.  If that
 * is slow or refuses, the client should get the service's own response.
 */
static bool
may_be_in_cloud(const char *model, const struct fanout_response *answer)
{
	return model_name_is_cloud(model) && (answer->error != 0 ||
	    answer->status == 401 || answer->status >= 429);
}

static void
on_answers(void *context, const struct fanout_response *answers, size_t count)
{
	struct newcomer *newcomer = context;
	struct router *router = newcomer->request->worker->router;
	const struct ask_target *target;
	bool found = false, confirmed = false;
	size_t i;

	newcomer->spread = NULL;
	for (i = 0; i < count; i++)
		confirmed |= answers[i].error == 0 && answers[i].status == 200;
	for (i = 0; i < count; i++) {
		target = &answers[i].target;
		if (!(confirmed ? answers[i].error == 0 &&
		    answers[i].status == 200 :
		    may_be_in_cloud(newcomer->request->model, &answers[i])) ||
		    dispatch_admit(&router->dispatch, target->node,
		    target->backend, newcomer->request->model) != 0)
			continue;
		found = true;
		shared_state_add_model(router->handlers, target,
		    newcomer->request->model);
		if (strcmp(target->node, router->node) == 0)
			shared_state_changed(router->handlers, target->backend);
	}
	finish_lookup(newcomer, found ? newcomer->found : newcomer->missing);
}

/* Apply the rate limit.  The oldest entry is reused once it has expired. */
static bool
may_query_peers(const struct request *request)
{
	static _Thread_local struct {
		uint64_t	model;
		int64_t		until_ms;
	} asked[ELSEWHERE_MAX];
	uint64_t model = name_hash_model(request->model);
	int64_t now_ms = dispatch_now_ms();
	size_t i, first = 0;

	if (request->caller.peer)
		return false;
	for (i = 0; i < ELSEWHERE_MAX; i++) {
		if (asked[i].model == model && now_ms < asked[i].until_ms)
			return false;
		if (asked[i].until_ms < asked[first].until_ms)
			first = i;
	}
	if (now_ms < asked[first].until_ms)
		return false;
	asked[first].model = model;
	asked[first].until_ms = now_ms + ELSEWHERE_MS;
	return true;
}

static size_t
build_queries(const struct newcomer *newcomer,
    struct subrequest_options questions[ASKED_MAX])
{
	const struct worker *worker = newcomer->request->worker;
	const struct catalog_backend *backend;
	bool elsewhere = may_query_peers(newcomer->request);
	struct catalog catalog = { 0 };
	size_t i, count = 0;

	if (shared_state_catalog(worker->router->handlers, &catalog) != 0)
		return 0;
	for (i = 0; i < catalog.backend_count && count < ASKED_MAX; i++) {
		backend = &catalog.backends[i];
		if (backend->answers && backend->kind == SCHEDULE_OLLAMA &&
		    (elsewhere || strcmp(backend->target.node,
		    worker->router->node) == 0))
			questions[count++] = (struct subrequest_options){
				.target = backend->target,
				.method = "POST",
				.path = "/api/show",
				.body = newcomer->body,
				.length = strlen(newcomer->body),
			};
	}
	catalog_free(&catalog);
	return count;
}

static char *
body_for(const char *model)
{
	json_t *object = json_pack("{s:s}", "model", model);
	char *body = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);

	json_decref(object);
	return body;
}

bool
model_lookup_start(struct request *request,
    void (*found)(struct request *request),
    void (*missing)(struct request *request))
{
	struct newcomer *newcomer = calloc(1, sizeof(*newcomer));
	struct subrequest_options questions[ASKED_MAX];
	size_t count;

	if (newcomer == NULL)
		return false;
	newcomer->request = request;
	newcomer->found = found;
	newcomer->missing = missing;
	newcomer->body = body_for(request->model);
	count = newcomer->body == NULL ? 0 :
	    build_queries(newcomer, questions);
	if (count > 0)
		newcomer->spread = fanout_start(request->worker, questions,
		    count, PATIENCE_MS, on_answers, newcomer);
	if (newcomer->spread == NULL) {
		newcomer_free(newcomer);
		return false;
	}
	request->context = newcomer;
	request->gone = on_gone;
	return true;
}

bool
model_lookup_assume(const struct request *request)
{
	struct router *router = request->worker->router;
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };
	bool assumed = false;
	size_t i;

	/*
	 * The router responds to a load request itself, so it must not guess.
	 */
	if (request->fields.empty && request->dialect == DIALECT_OLLAMA)
		return false;
	(void)shared_state_catalog(router->handlers, &catalog);
	for (i = 0; i < catalog.backend_count; i++) {
		backend = &catalog.backends[i];
		if (backend->answers && (backend->hides_models ||
		    (catalog.backend_count == 1 &&
		    backend_traits(backend->server)->generic)))
			assumed |= dispatch_admit(&router->dispatch,
			    backend->target.node, backend->target.backend,
			    request->model) == 0;
	}
	catalog_free(&catalog);
	return assumed;
}
