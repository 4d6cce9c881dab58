/*
 * Model management: copy, delete, unload and push.  A model name refers to the
 * same model throughout the cluster, so a change is applied on every backend
 * that has the model.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "collect/backend_llama.h"
#include "http/lines.h"
#include "router/cache/model_generation.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/handlers/endpoints.h"
#include "router/protocol/json_scan.h"
#include "router/protocol/request_fields.h"
#include "router/proxy/forward.h"
#include "router/proxy/model_lookup.h"
#include "router/transfer/catalog_wait.h"
#include "router/upstream/fanout.h"
#include "router/upstream/subrequest.h"

/* A copy only writes a manifest, but deleting many GiB takes a while. */
#define PATIENCE_MS	60000

/* One operation that runs on several backends. */
struct model_change {
	struct exchange		*exchange;
	struct spread		*spread; /* NULL once all have responded */
	struct await		*await;
	enum {
		CHANGE_COPY,
		CHANGE_DELETE,
		CHANGE_UNLOAD
	}			 kind;
	char			 model[SCHEDULE_MODEL_BYTES];
};

void
answer_no_model(struct exchange *exchange, const struct catalog *catalog,
    const struct catalog_backend *named, unsigned int kinds,
    const char *model)
{
	char quote = strcmp(exchange->path, "/api/copy") == 0 ? '"' : '\'';
	char why[SCHEDULE_MODEL_BYTES + 32];

	/* A 404 would make the client pull the model again. */
	if (catalog_is_silent(catalog, model, kinds, named)) {
		exchange_add(exchange, "Retry-After", "10");
		exchange_refuse(exchange, 503,
		    "no backend that has the model is responding");
		return;
	}
	snprintf(why, sizeof(why), "model %c%.*s%c not found", quote,
	    SCHEDULE_MODEL_BYTES, model, quote);
	exchange_refuse(exchange, 404, why);
}

bool
answer_allowed(struct exchange *exchange, const char *model)
{
	char why[SCHEDULE_MODEL_BYTES + 32];

	lines_copy(exchange->model, sizeof(exchange->model), model);
	if (callers_allow(exchange->worker->router->callers,
	    &exchange->caller, model))
		return true;
	snprintf(why, sizeof(why), "your key does not allow model '%s'", model);
	exchange_refuse(exchange, 403, why);
	return false;
}

void
answer_catalog(const struct exchange *exchange, struct catalog *catalog)
{
	struct worker *worker = exchange->worker;

	(void)handlers_catalog(worker_handlers(worker), catalog);
	if (exchange->caller.local)
		catalog_keep(catalog, worker->router->node);
}

bool
answer_manages(struct exchange *exchange, const char *node)
{
	char why[SCHEDULE_NAME_BYTES + 128];

	if (!exchange->caller.local ||
	    strcmp(node, exchange->worker->router->node) == 0)
		return true;
	snprintf(why, sizeof(why), "managing models on node %s requires a key, "
	    "because it is not the local node; see drover-keys(7)", node);
	exchange_refuse(exchange, 403, why);
	return false;
}

void
answer_no_ollama(struct exchange *exchange)
{
	if (exchange->caller.local)
		exchange_refuse(exchange, 503,
		    "no Ollama on this node is in service, and managing models "
		    "on other nodes requires a key; see drover-keys(7)");
	else
		exchange_refuse(exchange, 503, "no Ollama is in service");
}

bool
answer_named(struct exchange *exchange, const struct catalog *catalog,
    const struct catalog_backend **backend)
{
	const char *name = exchange_header(exchange, "drover-backend");
	char whole[2 * SCHEDULE_NAME_BYTES];

	*backend = NULL;
	if (name[0] == '\0')
		return true;
	snprintf(whole, sizeof(whole), "%s%s%s", exchange->caller.peer ?
	    exchange_header(exchange, "drover-node") : "",
	    exchange->caller.peer ? "/" : "", name);
	*backend = catalog_find(catalog, whole);
	if (*backend != NULL)
		return true;
	exchange_refuse(exchange, 404,
	    "Drover-Backend is unknown or ambiguous: expected NODE/BACKEND");
	return false;
}

bool
answer_takes_model(struct exchange *exchange)
{
	char model[SCHEDULE_MODEL_BYTES];
	const char *why;
	int status = fields_model(model, exchange->body, exchange->body_bytes,
	    &why);

	if (status == 0)
		return answer_allowed(exchange, model);
	exchange_refuse(exchange, status, why);
	return false;
}

/* Mark the backends that have the model, or only the named one. */
static size_t
find_owners(const struct exchange *exchange, const struct catalog *catalog,
    const struct catalog_backend *named, unsigned int kinds, bool *chosen)
{
	size_t i, count = catalog_owners(catalog, exchange->model, kinds,
	    chosen);

	for (i = 0; named != NULL && i < catalog->backend_count; i++)
		if (chosen[i] && named != &catalog->backends[i]) {
			chosen[i] = false;
			count--;
		}
	return count;
}

void
answer_takes_any(struct exchange *exchange, char model[SCHEDULE_MODEL_BYTES])
{
	struct worker *worker = exchange->worker;
	struct handlers *handlers = worker_handlers(worker);

	/*
	 * A configured backend that is still starting is not in the catalog
	 * yet.
	 */
	if (worker->config->backend_count <= 1 &&
	    handlers_take_any_name(handlers))
		(void)handlers_only_model(handlers, SCHEDULE_ANY, model);
}

/* Requests that modify models are for Ollama only, and need the real name. */
static bool
resolve_any_name(struct exchange *exchange, unsigned int kinds)
{
	char model[SCHEDULE_MODEL_BYTES];

	if (kinds != SCHEDULE_ANY)
		return true;
	memcpy(model, exchange->model, sizeof(model));
	answer_takes_any(exchange, model);
	return answer_allowed(exchange, model);
}

/* Run the handler again; it either finds the model or reports it missing. */
static void
rerun_handler(struct exchange *exchange)
{
	exchange->endpoint->handler(exchange);
}

/*
 * Look for a model that is not in the catalog.  Returns false if no lookup was
 * started.  The handler of an alias cannot be run twice.
 */
static bool
start_lookup(struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (request->searched || exchange->endpoint->handler == answer_alias)
		return false;
	request->searched = true;
	return newcomer_find(exchange, rerun_handler, rerun_handler);
}

void
answer_owners(struct exchange *exchange, unsigned int kinds,
    void (*go_on)(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen, size_t count))
{
	const struct catalog_backend *named;
	struct catalog catalog = { 0 };
	bool *chosen;
	size_t count;

	if (!resolve_any_name(exchange, kinds))
		return;
	(void)handlers_catalog(worker_handlers(exchange->worker), &catalog);
	chosen = calloc(catalog.backend_count + 1, sizeof(*chosen));
	if (chosen == NULL)
		exchange_refuse(exchange, 503, "no memory");
	else if (answer_named(exchange, &catalog, &named)) {
		count = find_owners(exchange, &catalog, named, kinds, chosen);
		if (count > 0)
			go_on(exchange, &catalog, chosen, count);
		else if (!start_lookup(exchange))
			answer_no_model(exchange, &catalog, named, kinds,
			    exchange->model);
	}
	free(chosen);
	catalog_free(&catalog);
}

const struct catalog_backend *
answer_first(const struct catalog *catalog, const bool *chosen,
    unsigned int kinds)
{
	size_t i;

	for (i = 0; i < catalog->backend_count; i++)
		if (chosen[i] && (catalog->backends[i].kind & kinds) != 0)
			return &catalog->backends[i];
	return NULL;
}

/*
 * Check that the caller may manage all selected backends.  Rejects the request
 * if not.
 */
static bool
may_change(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen)
{
	size_t i;

	for (i = 0; i < catalog->backend_count; i++)
		if (chosen[i] && !answer_manages(exchange,
		    catalog->backends[i].target.node))
			return false;
	return true;
}

/* Prefer a local replica, so that no other node is involved. */
static void
push_model(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	const struct catalog_backend *from = answer_first(catalog, chosen,
	    SCHEDULE_OLLAMA);
	size_t i;

	(void)count;
	for (i = 0; i < catalog->backend_count; i++)
		if (chosen[i] && strcmp(catalog->backends[i].target.node,
		    exchange->worker->router->node) == 0)
			from = &catalog->backends[i];
	if (from == NULL)
		answer_no_ollama(exchange);
	else if (answer_manages(exchange, from->target.node))
		exchange_pass(exchange, &from->target, NULL, 0);
}

void
answer_push(struct exchange *exchange)
{
	if (answer_takes_model(exchange))
		answer_owners(exchange, SCHEDULE_OLLAMA, push_model);
}

/* All blobs of a new model must go to the backend that will create it. */
void
answer_blob(struct exchange *exchange)
{
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };

	answer_catalog(exchange, &catalog);
	if (answer_named(exchange, &catalog, &backend)) {
		if (backend == NULL)
			backend = catalog_builder(&catalog);
		if (backend == NULL)
			answer_no_ollama(exchange);
		else if (answer_manages(exchange, backend->target.node))
			exchange_pass(exchange, &backend->target, NULL, 0);
	}
	catalog_free(&catalog);
}

static void
on_gone(struct exchange *exchange)
{
	struct model_change *change = exchange->context;

	if (change->spread != NULL)
		spread_stop(change->spread);
	if (change->await != NULL)
		await_stop(change->await);
	free(change);
}

/* The change is complete and visible in the catalog. */
static void
on_seen(void *context)
{
	struct model_change *change = context;
	struct exchange *exchange = change->exchange;

	free(change);
	exchange->gone = NULL;
	exchange_answer(exchange, 200, "", NULL, 0);
}

/* Deleting a model that a backend does not have counts as success. */
static bool
has_succeeded(const struct model_change *change,
    const struct spread_answer *answer)
{
	return answer->error == 0 && (answer->status == 200 ||
	    (change->kind == CHANGE_DELETE && answer->status == 404));
}

/* Report the first failure.  Other backends may have succeeded. */
static void
refuse_change(struct exchange *exchange, const struct spread_answer *answer,
    size_t count)
{
	char message[4096] = "", why[sizeof(message) + sizeof(answer->target) +
	    32];

	if (answer->error != 0)
		snprintf(message, sizeof(message),
		    "the backend is not responding");
	else
		llama_parse_error(answer->body, answer->body_bytes, message,
		    sizeof(message));
	if (count == 1)
		snprintf(why, sizeof(why), "%s", message);
	else
		snprintf(why, sizeof(why), "failed on %s/%s: %s",
		    answer->target.node, answer->target.backend, message);
	exchange_refuse(exchange, answer->error != 0 ? 502 : answer->status,
	    why);
}

static void
on_changed(void *context, const struct spread_answer *answers, size_t count)
{
	struct model_change *change = context;
	struct exchange *exchange = change->exchange;
	struct ask_target *targets = calloc(count, sizeof(*targets));
	size_t i;

	change->spread = NULL;
	for (i = 0; i < count && has_succeeded(change, &answers[i]); i++)
		if (targets != NULL)
			targets[i] = answers[i].target;
	if (i == count && change->kind != CHANGE_UNLOAD && targets != NULL) {
		editions_renew(exchange->worker->router->editions,
		    change->model);
		change->await = await_model(exchange->worker, change->model,
		    change->kind == CHANGE_COPY, AWAIT_PATIENCE_MS,
		    targets, count, on_seen, change);
	}
	free(targets);
	if (change->await != NULL)
		return;
	free(change);
	exchange->gone = NULL;
	handlers_forget_lists(worker_handlers(exchange->worker));
	if (i < count)
		refuse_change(exchange, &answers[i], count);
	else
		exchange_answer(exchange, 200, EXCHANGE_JSON,
		    strdup(answers[0].body), answers[0].body_bytes);
}

/* Send the same request to each selected backend. */
static bool
send_to_all(struct model_change *change, const struct ask_question *question,
    const struct catalog *catalog, const bool *chosen, size_t count)
{
	struct ask_question *questions = calloc(count, sizeof(*questions));
	size_t i, k = 0;

	for (i = 0; questions != NULL && i < catalog->backend_count; i++)
		if (chosen[i]) {
			questions[k] = *question;
			questions[k++].target = catalog->backends[i].target;
		}
	if (questions != NULL)
		change->spread = spread_start(change->exchange->worker,
		    questions, count, PATIENCE_MS, on_changed, change);
	free(questions);
	return change->spread != NULL;
}

static void
begin_change(struct exchange *exchange, struct model_change like,
    const char *body, size_t length, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	struct ask_question question = {
		.method = exchange->method,
		.path = exchange->path,
		.body = body,
		.length = length,
		.exchange = exchange,
	};
	struct model_change *change = malloc(sizeof(*change));

	if (change != NULL) {
		*change = like;
		change->exchange = exchange;
	}
	if (change == NULL || !send_to_all(change, &question, catalog, chosen,
	    count)) {
		free(change);
		exchange_refuse(exchange, 503, "no memory");
		return;
	}
	exchange->context = change;
	exchange->gone = on_gone;
}

static void
delete_model(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	struct model_change like = { .kind = CHANGE_DELETE };

	if (!may_change(exchange, catalog, chosen))
		return;
	memcpy(like.model, exchange->model, sizeof(like.model));
	begin_change(exchange, like, exchange->body, exchange->body_bytes,
	    catalog, chosen, count);
}

void
answer_delete(struct exchange *exchange)
{
	if (answer_takes_model(exchange))
		answer_owners(exchange, SCHEDULE_OLLAMA, delete_model);
}

/*
 * Ollama also reports success for a model that is not loaded.  A llama-server
 * keeps its model until it exits, so success would be wrong there.
 */
static void
unload_model(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	struct model_change like = { .kind = CHANGE_UNLOAD };
	bool *ollamas = calloc(catalog->backend_count, sizeof(*ollamas));
	size_t i;

	for (i = 0; ollamas != NULL && i < catalog->backend_count; i++) {
		ollamas[i] = chosen[i] &&
		    catalog->backends[i].kind == SCHEDULE_OLLAMA;
		count -= chosen[i] && !ollamas[i];
	}
	if (ollamas == NULL)
		exchange_refuse(exchange, 503, "no memory");
	else if (count > 0)
		begin_change(exchange, like, exchange->body,
		    exchange->body_bytes, catalog, ollamas, count);
	else
		exchange_refuse(exchange, 400, "cannot unload the model: "
		    "llama-server keeps it in memory until it exits");
	free(ollamas);
}

void
answer_unload(struct exchange *exchange)
{
	answer_owners(exchange, SCHEDULE_ANY, unload_model);
}

/*
 * Parse the source and destination of a copy.  The caller must be allowed to
 * use both.
 */
static bool
parse_copy_names(struct exchange *exchange,
    char destination[SCHEDULE_MODEL_BYTES])
{
	static const char *const names[] = { "source", "destination" };
	char source[SCHEDULE_MODEL_BYTES];
	struct json_part values[2];

	if (json_members((struct json_part){ exchange->body,
	    exchange->body_bytes }, names, values, 2, NULL) != 0 ||
	    json_part_text(values[0], source, sizeof(source)) <= 0 ||
	    json_part_text(values[1], destination, sizeof(source)) <= 0) {
		exchange_refuse(exchange, 400, "source and destination are "
		    "required and must not be repeated");
		return false;
	}
	return answer_allowed(exchange, destination) &&
	    answer_allowed(exchange, source);
}

static void
copy_model(struct exchange *exchange, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	struct model_change like = { .kind = CHANGE_COPY };
	const char *destination = exchange->context;
	json_t *names;
	char *body;

	if (!may_change(exchange, catalog, chosen))
		return;
	names = json_pack("{s:s, s:s}", "source", exchange->model,
	    "destination", destination);
	body = names == NULL ? NULL : json_dumps(names, JSON_COMPACT);
	json_decref(names);
	snprintf(like.model, sizeof(like.model), "%s", destination);
	if (body == NULL)
		exchange_refuse(exchange, 400,
		    "the model names are not valid UTF-8");
	else
		begin_change(exchange, like, body, strlen(body), catalog,
		    chosen, count);
	free(body);
}

void
answer_copy(struct exchange *exchange)
{
	char destination[SCHEDULE_MODEL_BYTES];

	if (!parse_copy_names(exchange, destination))
		return;
	exchange->context = destination;
	answer_owners(exchange, SCHEDULE_OLLAMA, copy_model);
}
