/*
 * Cluster-wide lists of available and loaded models, and the liveness
 * endpoints.  The catalog determines which backends to query, so every detail
 * comes from a backend.  A backend that does not respond in time is omitted.
 * The catalog itself supplies the models of sleeping backends, and the loaded
 * models of servers other than Ollama.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <uv.h>

#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/map.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "replica/name.h"
#include "router/catalog/catalog.h"
#include "router/catalog/model_list.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/cloud_model.h"
#include "router/upstream/subrequest.h"
#include "text/utc.h"
#include "translate/ollama.h"

/* Backends serve these lists from memory. */
#define TIMEOUT_MS	2000

/* Responses up to this size are quick enough to merge on the event loop. */
#define SHORT_BYTES	((size_t)64 << 10)

struct list_gather {
	uv_work_t		 work;		/* must be first */
	struct request		*request;	/* NULL if the client left */
	struct fanout		*fanout;
	struct shared_state	*shared;
	enum merge_list		 list;
	/* Copies of large responses for the thread pool, and the result. */
	struct fanout_response *responses;
	size_t			 count;
	char			*text;
};

/* Return a minimal entry for a hosted model, if the caller can use it. */
static json_t *
describe_hosted(struct request *request, enum merge_list list, const char *name)
{
	static const char text[] = "{\"data\":[{\"id\":\"hosted\","
	    "\"object\":\"model\",\"created\":0,\"owned_by\":\"hosted\"}]}";
	struct router *router = request->worker->router;
	json_t *entries, *entry;

	if (alias_hosted_part(name) == NULL ||
	    !callers_allow(router->callers, &request->caller, name) ||
	    dispatch_kinds(&router->dispatch, name) == 0)
		return NULL;
	entries = model_list_parse(list, SCHEDULE_LLAMA_SERVER, text,
	    sizeof(text) - 1);
	entry = json_incref(json_array_get(entries, 0));
	json_decref(entries);
	return entry;
}

/* Copy the entry of the alias's first listed model, or return NULL. */
static json_t *
describe_alias(struct request *request, enum merge_list list,
    const struct map *listed, const struct alias *alias)
{
	const char *name, *last = strrchr(alias->name, '/');
	json_t *entry = NULL, *tagged;
	size_t i, cursor;

	for (i = 0; entry == NULL && i < alias->models.count; i++) {
		name = alias_list_name(&alias->models, i);
		cursor = 0;
		entry = json_copy(map_next(listed, name_hash_model(name),
		    &cursor));
		if (entry == NULL)
			entry = describe_hosted(request, list, name);
	}
	if (list == MERGE_MODELS) {
		json_object_set_new(entry, "id", json_string(alias->name));
		return entry;
	}
	tagged = json_sprintf("%s%s", alias->name, strchr(last != NULL ? last :
	    alias->name, ':') != NULL ? "" : ":latest");
	json_object_set(entry, "name", tagged);
	json_object_set_new(entry, "model", tagged);
	return entry;
}

/* Append the aliases. They go last, as clients default to the first model. */
static json_t *
add_aliases(struct request *request, enum merge_list list, const json_t *models)
{
	struct alias_table *table = &request->worker->router->aliases;
	json_t *entries = json_array(), *entry;
	struct map listed = { 0 };
	struct alias alias;
	const char *name;
	size_t i;

	json_array_foreach(models, i, entry) {
		name = json_get_string(entry,
		    list == MERGE_MODELS ? "id" : "name");
		if (name == NULL)
			continue;
		(void)map_add(&listed, name_hash_model(name), entry);
		if (!alias_table_find(table, name, &alias))
			json_array_append(entries, entry);
	}
	for (i = 0; alias_table_at(table, i, &alias); i++)
		json_array_append_new(entries,
		    describe_alias(request, list, &listed, &alias));
	map_free(&listed);
	return entries;
}

/* Add the members that the Anthropic API has in its response to /v1/models. */
static void
add_anthropic_members(json_t *root)
{
	json_t *entries = json_object_get(root, "data"), *entry, *id;
	char when[UTC_BYTES];
	size_t i;

	json_object_set_new(root, "has_more", json_false());
	json_object_set_new(root, "first_id", json_null());
	json_object_set_new(root, "last_id", json_null());
	json_array_foreach(entries, i, entry) {
		id = json_object_get(entry, "id");
		json_object_set_new(entry, "type", json_string("model"));
		json_object_set(entry, "display_name", id);
		json_object_set_new(entry, "created_at", json_string(
		    utc_text(when, json_get_integer(entry, "created"))));
		if (i == 0)
			json_object_set(root, "first_id", id);
		json_object_set(root, "last_id", id);
	}
}

/*
 * Extend a list of the models that the caller may use.  Takes ownership of the
 * text, which may be NULL.  Returns the new text, or NULL if out of memory.
 */
static char *
alias_lists_complete(struct request *request, enum merge_list list, char *text)
{
	const char *member = list == MERGE_MODELS ? "data" : "models";
	bool anthropic = list == MERGE_MODELS &&
	    request_header(request, "anthropic-version")[0] != '\0';
	json_t *root;

	if (text == NULL || list == MERGE_PS || (!anthropic &&
	    atomic_load(&request->worker->router->aliases.count) == 0))
		return text;
	root = json_loads(text, 0, NULL);
	free(text);
	json_object_set_new(root, member,
	    add_aliases(request, list, json_object_get(root, member)));
	if (anthropic)
		add_anthropic_members(root);
	return json_output_text(root);
}

void
handle_root(struct request *request)
{
	response_text(request, "text/plain; charset=utf-8",
	    strdup(OLLAMA_GREETING));
}

void
handle_version(struct request *request)
{
	struct catalog catalog = { 0 };
	const char *version;
	char text[64];

	(void)shared_state_catalog(request->worker->router->shared, &catalog);
	version = catalog_version(&catalog);
	str_fmt(text, sizeof(text), "{\"version\":\"%s\"}",
	    version[0] != '\0' ? version : TRANSLATION_VERSION);
	catalog_free(&catalog);
	response_text(request, RESPONSE_JSON, strdup(text));
}

/* GET /v1/models/NAME: return one entry, under the requested name. */
static void
send_entry(struct request *request, const char *text, const char *name)
{
	json_t *root = json_loads(text, 0, NULL), *entry;
	struct catalog catalog = { 0 };

	entry = model_list_find(MERGE_MODELS, json_object_get(root, "data"),
	    name);
	if (entry != NULL) {
		json_object_set_new(entry, "id", json_string(name));
		response_text(request, RESPONSE_JSON,
		    json_dumps(entry, JSON_COMPACT));
	} else {
		(void)shared_state_catalog(request->worker->router->shared,
		    &catalog);
		handle_no_model(request, &catalog, NULL, SCHEDULE_ANY, name);
		catalog_free(&catalog);
	}
	json_decref(root);
}

static bool
is_for_caller(void *context, const char *model)
{
	const struct request *request = context;

	return callers_allow(request->worker->router->callers,
	    &request->caller, model) && !cloud_model_is_denied(request, model);
}

/* Keep only the models that the caller's key allows.  Consumes the text. */
static char *
select_models(struct request *request, enum merge_list list, char *text)
{
	char *selected;

	if (text == NULL || (!request->caller.restricted &&
	    !shared_state_has_cloud(request->worker->router->shared)))
		return text;
	selected = model_list_select(list, text, is_for_caller, request);
	free(text);
	return selected;
}

/* Send a list, or one entry of it.  Takes ownership of the text. */
static void
send_list(struct request *request, enum merge_list list, char *text)
{
	size_t length = 0;
	const char *name = list == MERGE_MODELS ?
	    endpoint_part(request, 0, &length) : "";

	text = alias_lists_complete(request, list,
	    select_models(request, list, text));
	if (text != NULL && list == MERGE_PS &&
	    str_has_prefix(request_header(request, "user-agent"), "ollama/")) {
		char *plain = text;

		text = model_list_mark_unknown(plain);
		free(plain);
	}
	if (text == NULL || length == 0) {
		response_text(request, RESPONSE_JSON, text);
		return;
	}
	send_entry(request, text, name);
	free(text);
}

static void
on_gone(struct request *request)
{
	struct list_gather *gather = request->context;

	fanout_stop(gather->fanout);
	free(gather);
}

static int64_t
first_seen(void *context, const char *model, int64_t seconds)
{
	return shared_state_first_seen(context, model, seconds);
}

/* Return the merged list as text, or NULL if no backend responded. */
static char *
merge_responses(struct shared_state *shared, enum merge_list list,
    const struct fanout_response *responses, size_t count)
{
	json_t **given = calloc(count + 1, sizeof(*given)), *entries = NULL;
	struct catalog catalog = { 0 };
	size_t i, length, good = 0;
	char *text = NULL;

	for (i = 0; given != NULL && i < count; i++) {
		if (responses[i].error != 0 || responses[i].status != 200)
			continue;
		given[i] = model_list_parse(list, responses[i].kind,
		    responses[i].body, responses[i].body_bytes);
		if (responses[i].kind != SCHEDULE_OLLAMA)
			model_list_date(list, given[i], first_seen, shared);
		good += given[i] != NULL;
	}
	(void)shared_state_catalog(shared, &catalog);
	if (given != NULL && (good > 0 || count == 0 ||
	    (list == MERGE_PS && catalog.loaded_count > 0))) {
		given[count++] = model_list_of_catalog(list, &catalog);
		if (list != MERGE_PS)
			model_list_date(list, given[count - 1], first_seen,
			    shared);
		entries = model_list_entries(list, given, count);
	}
	catalog_free(&catalog);
	if (entries != NULL)
		text = model_list_text(list, entries, &length);
	json_decref(entries);
	for (i = 0; given != NULL && i < count; i++)
		json_decref(given[i]);
	free(given);
	return text;
}

/* Cache and send a merged list.  Takes ownership of the text. */
static void
finish_list(struct request *request, enum merge_list list, char *text)
{
	request->gone = NULL;
	if (text == NULL) {
		response_error(request, 503, "no backend is responding");
		return;
	}
	/*
	 * Do not cache /api/ps: clients expect to see a model that they just
	 * loaded.
	 */
	if (list != MERGE_PS)
		shared_state_cache_list(request->worker->router->shared, list,
		    text, clock_ms(CLOCK_MONOTONIC));
	send_list(request, list, text);
}

static void
on_work(uv_work_t *work)
{
	struct list_gather *gather = (struct list_gather *)work;

	gather->text = merge_responses(gather->shared, gather->list,
	    gather->responses, gather->count);
}

static void
on_worked(uv_work_t *work, int status)
{
	struct list_gather *gather = (struct list_gather *)work;
	size_t i;

	(void)status;
	if (gather->request != NULL)
		finish_list(gather->request, gather->list, gather->text);
	else
		free(gather->text);
	for (i = 0; i < gather->count; i++)
		free(gather->responses[i].body);
	free(gather->responses);
	free(gather);
}

static void
on_left(struct request *request)
{
	struct list_gather *gather = request->context;

	gather->request = NULL;
}

/* A response that cannot be copied is treated as failed. */
static bool
copy_responses(struct list_gather *gather,
    const struct fanout_response *responses, size_t count)
{
	struct fanout_response *kept = calloc(count, sizeof(*kept));
	char *body;
	size_t i;

	if (kept == NULL)
		return false;
	for (i = 0; i < count; i++) {
		kept[i] = responses[i];
		body = malloc(responses[i].body_bytes + 1);
		if (body == NULL)
			kept[i].error = -ENOMEM;
		else if (responses[i].body != NULL)
			memcpy(body, responses[i].body,
			    responses[i].body_bytes + 1);
		kept[i].body = body;
	}
	gather->responses = kept;
	gather->count = count;
	return true;
}

/*
 * Lists of thousands of models are merged in the thread pool, to keep the loop
 * responsive.
 */
static void
on_responses(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct list_gather *gather = context;
	struct request *request = gather->request;
	struct shared_state *shared = gather->shared;
	enum merge_list list = gather->list;
	size_t i, bytes = 0;

	for (i = 0; i < count; i++)
		bytes += responses[i].body_bytes;
	if (bytes <= SHORT_BYTES || !copy_responses(gather, responses, count)) {
		free(gather);
		finish_list(request, list,
		    merge_responses(shared, list, responses, count));
		return;
	}
	request->gone = on_left;
	(void)uv_queue_work(&request->worker->loop, &gather->work,
	    on_work, on_worked);
}

/*
 * Select the backends to query and return their number.  Local Ollama backends
 * are always included, because they may have models that the core has not seen
 * yet.  The list of loaded models needs every Ollama.
 */
static size_t
select_backends(const struct list_gather *gather, const struct catalog *catalog,
    bool *chosen)
{
	const char *node = gather->request->worker->router->node;
	const struct catalog_backend *backend = catalog->backends;
	size_t i, count;

	if (gather->list == MERGE_PS)
		return catalog_all(catalog, SCHEDULE_OLLAMA, chosen);
	count = catalog_cover(catalog, SCHEDULE_ANY, chosen);
	for (i = 0; i < catalog->backend_count; i++, backend++)
		if (!chosen[i] && backend->responsive &&
		    backend->kind == SCHEDULE_OLLAMA &&
		    strcmp(backend->target.node, node) == 0) {
			chosen[i] = true;
			count++;
		}
	return count;
}

/* Returns -ENOENT if there is no backend to query. */
static int
query_backends(struct list_gather *gather, const struct catalog *catalog)
{
	struct subrequest_options *queries = calloc(catalog->backend_count +
	    1, sizeof(*queries));
	bool *chosen = calloc(catalog->backend_count + 1, sizeof(*chosen));
	const struct catalog_backend *backend;
	size_t i, count = 0;
	int error = -ENOMEM;

	if (queries != NULL && chosen != NULL)
		error = select_backends(gather, catalog, chosen) == 0 ?
		    -ENOENT : 0;
	for (i = 0; error == 0 && i < catalog->backend_count; i++) {
		backend = &catalog->backends[i];
		if (chosen[i])
			queries[count++] = (struct subrequest_options){
				.target = backend->target,
				.kind = backend->kind, .method = "GET",
				.path = model_list_path(gather->list,
				    backend->kind),
			};
	}
	if (error == 0) {
		gather->fanout = fanout_start(gather->request->worker,
		    queries, count, TIMEOUT_MS, on_responses, gather);
		error = gather->fanout == NULL ? -ENOMEM : 0;
	}
	free(chosen);
	free(queries);
	return error;
}

static void
gather_list(struct request *request, enum merge_list list)
{
	struct shared_state *shared = request->worker->router->shared;
	char *text = shared_state_list(shared, list, clock_ms(CLOCK_MONOTONIC));
	struct list_gather *gather;
	struct catalog catalog = { 0 };
	int error = -ENOMEM;

	if (text != NULL) {
		send_list(request, list, text);
		return;
	}
	gather = calloc(1, sizeof(*gather));
	if (gather != NULL) {
		*gather = (struct list_gather){ .request = request,
			.shared = shared, .list = list };
		(void)shared_state_catalog(shared, &catalog);
		error = query_backends(gather, &catalog);
		catalog_free(&catalog);
	}
	if (error == 0) {
		request->context = gather;
		request->gone = on_gone;
		return;
	}
	free(gather);
	send_list(request, list, error != -ENOENT ? NULL :
	    merge_responses(shared, list, NULL, 0));
}

void
handle_tags(struct request *request)
{
	gather_list(request, MERGE_TAGS);
}

void
handle_ps(struct request *request)
{
	gather_list(request, MERGE_PS);
}

void
handle_models(struct request *request)
{
	size_t length;
	const char *name = endpoint_part(request, 0, &length);

	if (length == 0 || handle_allowed(request, name))
		gather_list(request, MERGE_MODELS);
}
