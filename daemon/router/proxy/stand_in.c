#include "router/proxy/stand_in.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "replica/model_name.h"
#include "router/catalog/model_list.h"
#include "router/engine/client.h"
#include "router/engine/interception.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_intercepted.h"
#include "router/proxy/forward_phases.h"
#include "router/upstream/subrequest.h"
#include "text/utc.h"
#include "translate/ollama.h"

/* Ollama reads the model's file for /api/show. */
#define TIMEOUT_MS	10000
/* A larger body is streamed to the server, and gets no stand-in. */
#define BODY_BYTES_MAX	((size_t)16 << 10)
#define MODELS_PATH	"/v1/models/"

enum stand_in_action {
	STAND_IN_GREET,
	STAND_IN_VERSION,
	STAND_IN_LIST,
	STAND_IN_ENTRY,		/* the rest of the path is a model's name */
	STAND_IN_SHOW,
	STAND_IN_LOAD		/* only for a request without a prompt */
};

/* docs/dev/security.md and drover-intercept(7) list these paths. */
static const struct stand_in_path {
	const char		*method;	/* GET includes HEAD */
	const char		*path;
	unsigned int		 kinds;
	enum stand_in_action	 action;
	enum merge_list		 list;
} paths[] = {
	{ "GET", "/", SCHEDULE_OLLAMA, STAND_IN_GREET, 0 },
	{ "GET", "/api/version", SCHEDULE_OLLAMA, STAND_IN_VERSION, 0 },
	{ "GET", "/api/tags", SCHEDULE_OLLAMA, STAND_IN_LIST, MERGE_TAGS },
	{ "GET", "/api/ps", SCHEDULE_OLLAMA, STAND_IN_LIST, MERGE_PS },
	{ "GET", "/v1/models", SCHEDULE_ANY, STAND_IN_LIST, MERGE_MODELS },
	{ "GET", "/models", SCHEDULE_LLAMA_SERVER, STAND_IN_LIST,
	    MERGE_MODELS },
	{ "GET", MODELS_PATH, SCHEDULE_OLLAMA, STAND_IN_ENTRY, MERGE_MODELS },
	{ "POST", "/api/show", SCHEDULE_OLLAMA, STAND_IN_SHOW, 0 },
	{ "POST", "/api/generate", SCHEDULE_OLLAMA, STAND_IN_LOAD, 0 },
	{ "POST", "/api/chat", SCHEDULE_OLLAMA, STAND_IN_LOAD, 0 },
};

struct stand_in {
	const struct stand_in_path	*path;
	/* The requested model, or "" if the path concerns all models. */
	char				 model[SCHEDULE_MODEL_BYTES];
	/* The backends that can replace the server for a model of interest. */
	struct subrequest_options	*queries;
	size_t				 count;
	/* The version of the first of those backends. */
	char				 version[CATALOG_VERSION_BYTES];
	struct request			*request;
	struct fanout			*fanout;
};

static const struct stand_in_path *
find_path(const struct request *request)
{
	const char *method = strcmp(request->head.method, "HEAD") == 0 ? "GET" :
	    request->head.method;
	const struct stand_in_path *path;

	if (!forward_intercepted_may_leave(request) ||
	    request->head.has_bad_path)
		return NULL;
	for (path = paths; path < paths + ARRAY_SIZE(paths); path++)
		if ((path->kinds & request->client->interception->kind) != 0 &&
		    strcmp(path->method, method) == 0 &&
		    (path->action == STAND_IN_ENTRY ?
		    str_has_prefix(request->head.path, path->path) :
		    strcmp(request->head.path, path->path) == 0))
			return path;
	return NULL;
}

bool
stand_in_needs_body(const struct request *request)
{
	const struct stand_in_path *path = find_path(request);
	const struct httpd_connection *http = &request->client->http;

	return path != NULL && path->action == STAND_IN_SHOW &&
	    !http->framing.chunked && http->framing.body_bytes <=
	    MIN(BODY_BYTES_MAX,
	    request->worker->config->router.request_size_bytes);
}

/* Returns false if the path needs a model, and the request names none. */
static bool
read_model(struct stand_in *self, const struct request *request)
{
	const char *why;

	switch (self->path->action) {
	case STAND_IN_ENTRY:
		if (str_copy(self->model, sizeof(self->model),
		    request->head.path + strlen(MODELS_PATH)) != 0)
			return false;
		break;
	case STAND_IN_SHOW:
		if (request->body.bytes == 0 || fields_model(self->model,
		    request->body.data, request->body.bytes, &why) != 0)
			return false;
		break;
	case STAND_IN_LOAD:
		if (!request->fields.empty || request->fields.unloads)
			return false;
		str_set(self->model, sizeof(self->model), request->model);
		break;
	default:
		return true;
	}
	return self->model[0] != '\0';
}

/* Check that the model can fail over, and that a backend has its weights. */
static bool
is_substitute(const struct request *request, const struct backend_ref *other,
    const char *model)
{
	const struct backend_ref *own = &request->client->interception->target;
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct schedule_replica had, has;

	return dispatch_replica(dispatch, own->node, own->backend, model,
	    &had) && dispatch_replica(dispatch, other->node, other->backend,
	    model, &has) && has.is_preferred &&
	    weights_compare(&has.identity, &had.identity) == WEIGHTS_SAME &&
	    forward_intercepted_has_substitute(request, model);
}

static void
find_backends(struct stand_in *self, const struct request *request,
    const struct catalog *catalog, bool *chosen)
{
	const struct interception *own = request->client->interception;
	const struct catalog_model *model = catalog->models;
	const struct catalog_backend *backend;

	for (size_t i = 0; i < catalog->model_count; i++, model++) {
		backend = &catalog->backends[model->backend];
		if (chosen[model->backend] || backend->kind != own->kind ||
		    backend->target.backend[0] == CLUSTERS_MARK ||
		    strcmp(backend->target.node, own->target.node) == 0 ||
		    (self->model[0] != '\0' &&
		    !model_name_same(model->name, self->model)) ||
		    !is_substitute(request, &backend->target, model->name))
			continue;
		if (self->count == 0)
			str_set(self->version, sizeof(self->version),
			    backend->version);
		chosen[model->backend] = true;
		self->queries[self->count++] = (struct subrequest_options){
			.target = backend->target, .kind = backend->kind };
	}
}

static void
free_stand_in(struct stand_in *self)
{
	if (self != NULL)
		free(self->queries);
	free(self);
}

/* Returns NULL unless the router may respond, and another node can help. */
static struct stand_in *
prepare_stand_in(const struct request *request)
{
	struct stand_in found = { .path = find_path(request) }, *self = NULL;
	struct catalog catalog = { 0 };
	bool *chosen;

	/* A page sends no Origin to its own host, whose DNS it may control. */
	if (found.path == NULL || request->started || request->body.streamed ||
	    !read_model(&found, request) ||
	    !forward_intercepted_has_own_host(request))
		return NULL;
	(void)shared_state_catalog(request->worker->router->shared, &catalog);
	chosen = calloc(catalog.backend_count + 1, sizeof(*chosen));
	found.queries = calloc(catalog.backend_count + 1,
	    sizeof(*found.queries));
	if (chosen != NULL && found.queries != NULL)
		find_backends(&found, request, &catalog, chosen);
	catalog_free(&catalog);
	free(chosen);
	if (found.count > 0 && (self = malloc(sizeof(*self))) != NULL)
		*self = found;
	else
		free(found.queries);
	return self;
}

bool
stand_in_is_possible(const struct request *request)
{
	struct stand_in *self = prepare_stand_in(request);
	bool possible = self != NULL;

	free_stand_in(self);
	return possible;
}

bool
stand_in_is_due(struct forward *forward)
{
	return find_path(forward->request) != NULL && dispatch_hangs(forward) &&
	    stand_in_is_possible(forward->request);
}

/* Send a JSON text, or an error if it is NULL.  Consumes both arguments. */
static void
finish_stand_in(struct stand_in *self, char *text)
{
	struct request *request = self->request;

	request->gone = NULL;
	free_stand_in(self);
	if (text != NULL)
		response_text(request, RESPONSE_JSON, text);
	else
		response_fail(request, 502,
		    DROVER_REQUEST_OUTCOME_BACKEND_FAILED, "the model server "
		    "has failed, and no other node has responded in its place");
}

/* Return the entries of a response that can fail over, or NULL if it failed. */
static json_t *
select_entries(const struct stand_in *self,
    const struct fanout_response *response)
{
	enum merge_list list = self->path->list;
	json_t *all, *kept, *entry;
	size_t i;

	if (response->error != 0 || response->status != 200)
		return NULL;
	all = model_list_parse(list, response->kind, response->body,
	    response->body_bytes);
	kept = all == NULL ? NULL : json_array();
	json_array_foreach(all, i, entry)
		if (is_substitute(self->request, &response->target,
		    json_get_text(entry, list == MERGE_MODELS ? "id" : "name")))
			json_array_append(kept, entry);
	json_decref(all);
	return kept;
}

static char *
format_entries(const struct stand_in *self, json_t *entries)
{
	json_t *entry;
	size_t length;

	if (self->path->action == STAND_IN_LIST)
		return model_list_text(self->path->list, entries, &length);
	entry = json_copy(model_list_find(MERGE_MODELS, entries, self->model));
	json_object_set_new(entry, "id", json_string(self->model));
	return json_output_text(entry);
}

static void
on_lists(void *context, const struct fanout_response *responses, size_t count)
{
	struct stand_in *self = context;
	json_t **given = calloc(count, sizeof(*given)), *entries = NULL;
	size_t good = 0;
	char *text;

	for (size_t i = 0; given != NULL && i < count; i++)
		if ((given[good] = select_entries(self, &responses[i])) != NULL)
			good++;
	if (good > 0)
		entries = model_list_entries(self->path->list, given, good);
	text = entries == NULL ? NULL : format_entries(self, entries);
	json_decref(entries);
	while (good > 0)
		json_decref(given[--good]);
	free(given);
	finish_stand_in(self, text);
}

static void	query_show(struct stand_in *self);

/* No error is relayed, because a 404 would make Ollama's clients pull. */
static void
on_shown(void *context, const struct fanout_response *responses, size_t count)
{
	struct stand_in *self = context;

	(void)count;
	if (responses[0].error == 0 && responses[0].status == 200)
		finish_stand_in(self, strdup(responses[0].body));
	else if (--self->count > 0)
		query_show(self);
	else
		finish_stand_in(self, NULL);
}

static void
start_queries(struct stand_in *self, const struct subrequest_options *queries,
    size_t count, void (*done)(void *context,
    const struct fanout_response *responses, size_t count))
{
	self->fanout = fanout_start(self->request->worker, queries, count,
	    TIMEOUT_MS, done, self);
	if (self->fanout == NULL)
		finish_stand_in(self, NULL);
}

/*
 * Query the last backend that has not failed.  The body is built anew, because
 * Ollama could find another model's name in the client's body.
 */
static void
query_show(struct stand_in *self)
{
	struct subrequest_options query = self->queries[self->count - 1];
	json_t *given = json_loadb(self->request->body.data,
	    self->request->body.bytes, 0, NULL);
	char *body = json_output_text(json_pack("{s:s, s:b}", "model",
	    self->model, "verbose", json_is_true(json_object_get(given,
	    "verbose"))));

	json_decref(given);
	if (body == NULL) {
		finish_stand_in(self, NULL);
		return;
	}
	query.method = "POST";
	query.path = "/api/show";
	query.body = body;
	query.length = strlen(body);
	start_queries(self, &query, 1, on_shown);
	free(body);
}

static void
query_lists(struct stand_in *self)
{
	for (size_t i = 0; i < self->count; i++) {
		self->queries[i].method = "GET";
		self->queries[i].path = model_list_path(self->path->list,
		    self->queries[i].kind);
	}
	start_queries(self, self->queries, self->count, on_lists);
}

/*
 * An interactive "ollama run" exits unless its model loads.  The other node
 * loads the model with the first prompt, so only confirm the request.
 */
static char *
confirm_load(const struct stand_in *self)
{
	char now[UTC_BYTES];
	json_t *reply = json_pack("{s:s, s:s, s:b, s:s}", "model", self->model,
	    "created_at", utc_text(now, time(NULL)), "done", true,
	    "done_reason", "load");

	if (strcmp(self->path->path, "/api/chat") == 0)
		json_object_set_new(reply, "message", json_pack("{s:s, s:s}",
		    "role", "assistant", "content", ""));
	else
		json_object_set_new(reply, "response", json_string(""));
	return json_output_text(reply);
}

static void
on_gone(struct request *request)
{
	struct stand_in *self = request->context;

	fanout_stop(self->fanout);
	free_stand_in(self);
}

bool
stand_in_respond(struct request *request)
{
	struct stand_in *self = prepare_stand_in(request);
	struct ticket_result *result = &request->ticket.result;

	if (self == NULL)
		return false;
	forward_drop(request);
	/* The response is no evidence that the server works. */
	request->kind = KIND_OTHER;
	result->node[0] = result->backend[0] = result->why[0] = '\0';
	result->outcome = DROVER_REQUEST_OUTCOME_NONE;
	self->request = request;
	request->context = self;
	request->gone = on_gone;
	switch (self->path->action) {
	case STAND_IN_GREET:
		request->gone = NULL;
		free_stand_in(self);
		response_text(request, "text/plain; charset=utf-8",
		    strdup(OLLAMA_GREETING));
		break;
	case STAND_IN_VERSION:
		finish_stand_in(self, json_output_text(json_pack("{s:s}",
		    "version", self->version)));
		break;
	case STAND_IN_LIST:
	case STAND_IN_ENTRY:
		query_lists(self);
		break;
	case STAND_IN_SHOW:
		query_show(self);
		break;
	case STAND_IN_LOAD:
		finish_stand_in(self, confirm_load(self));
		break;
	}
	return true;
}
