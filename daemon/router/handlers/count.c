/*
 * Token counts.  A count must not run or load a model, which would evict cached
 * prompts, and does not wait for a slot.  It comes from a server that can count
 * without doing either, and is otherwise estimated.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "config/backend_kind.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "protocol/token_estimate.h"
#include "replica/alias_list.h"
#include "replica/model_name.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"
#include "router/upstream/subrequest.h"

/* A server that takes longer is overloaded or hung. */
#define TIMEOUT_MS	3000
/* Reading every character of a larger body would stall the event loop. */
#define READ_BYTES_MAX	(4 << 20)

static bool
is_for_responses(const struct request *request)
{
	return str_has_suffix(request->endpoint->path,
	    "/responses/input_tokens");
}

static void
send_estimate(struct request *request)
{
	const struct json_index *body = &request->fields.index;
	const bool is_read = request->body.bytes <= READ_BYTES_MAX;
	const char *why = is_read ? json_syntax_error(request_body(request)) :
	    NULL;

	if (why == NULL && !is_for_responses(request) &&
	    !json_part_starts(json_index_get(body, "messages"), '['))
		why = "messages is required and must be a list";
	if (why != NULL) {
		response_error(request, 400, why);
		return;
	}
	response_add_header(request, "Drover-Estimated", "1");
	response_text(request, RESPONSE_JSON, json_output_text(json_pack(
	    "{s:s*, s:I}", "object", request->dialect == DIALECT_OPENAI ?
	    "response.input_tokens" : NULL, "input_tokens",
	    (json_int_t)(is_read ? token_estimate_request(body) :
	    request->fields.prompt_tokens))));
}

static void
on_gone(struct request *request)
{
	subrequest_stop(request->context);
}

/* Older servers lack the path, and some refuse a prompt that is too long. */
static void
on_counted(void *context, const struct subrequest_response *response)
{
	struct request *request = context;
	const struct ticket_result *result = &request->ticket.result;
	char name[2 * SCHEDULE_NAME_BYTES];

	request->gone = NULL;
	if (response->error != 0 || response->status != 200 ||
	    json_part_none(json_part_get((struct json_part){ response->body,
	    response->body_bytes }, "input_tokens"))) {
		send_estimate(request);
		return;
	}
	str_setf(name, sizeof(name), "%s/%s", result->node, result->backend);
	response_add_header(request, "Drover-Backend", name);
	response_text(request, RESPONSE_JSON, strdup(response->body));
}

/* Copy the body with the backend's name for the model, which vLLM checks. */
static void
write_body(const struct request *request, const struct backend_ref *target,
    struct json_writer *body)
{
	const struct json_part old = json_index_get(&request->fields.index,
	    "model");
	const char *rest = request->body.data;
	struct schedule_replica replica;
	char name[MODEL_ID_BYTES];

	if (old.at != NULL && dispatch_replica(
	    &request->worker->router->dispatch, target->node, target->backend,
	    request->model, &replica) && replica.id[0] != '\0') {
		forward_choose_name(name, request->model, replica.id, false);
		json_writer_add(body, rest, (size_t)(old.at - rest));
		json_writer_string(body, name);
		rest = old.at + old.length;
	}
	json_writer_add(body, rest,
	    (size_t)(request->body.data + request->body.bytes - rest));
}

/* Returns false if out of memory. */
static bool
query_server(struct request *request, const struct backend_ref *target)
{
	const struct subrequest_events events = { .done = on_counted,
		.context = request };
	struct ticket_result *result = &request->ticket.result;
	struct json_writer body = { 0 };
	char path[64];

	/* A llama-server with several models may just have stopped this one. */
	str_setf(path, sizeof(path), "%s?autoload=false",
	    request->endpoint->path);
	write_body(request, target, &body);
	request->context = body.failed ? NULL : subrequest_start(
	    request->worker, &(struct subrequest_options){ .target = *target,
	    .method = "POST", .path = path, .body = body.bytes,
	    .length = body.length }, TIMEOUT_MS, &events);
	json_writer_free(&body);
	if (request->context == NULL)
		return false;
	memcpy(result->node, target->node, sizeof(result->node));
	memcpy(result->backend, target->backend, sizeof(result->backend));
	request->gone = on_gone;
	return true;
}

/*
 * Ollama cannot count.  A generic server may load the model for any request,
 * and llama-swap would also make the count wait for other models' requests.
 */
static bool
can_count(const struct catalog_backend *backend)
{
	return backend->kind == SCHEDULE_LLAMA_SERVER &&
	    !backend_traits(backend->server)->generic;
}

/* Only the backend that stores a conversation can count its earlier turns. */
static bool
has_conversation(const struct ticket *ticket, const struct backend_ref *target)
{
	return ticket->pin_backend == NULL ||
	    (strcmp(ticket->pin_node, target->node) == 0 &&
	    strcmp(ticket->pin_backend, target->backend) == 0);
}

static void
count_on_owner(struct request *request, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	const struct catalog_model *model = catalog->models;
	const struct catalog_backend *backend;

	(void)count;
	stored_response_pin(request);
	for (size_t i = 0; i < catalog->model_count; i++, model++) {
		backend = &catalog->backends[model->backend];
		if (chosen[model->backend] && can_count(backend) &&
		    !model->unloaded &&
		    model_name_same(model->name, request->model) &&
		    has_conversation(&request->ticket, &backend->target) &&
		    query_server(request, &backend->target))
			return;
	}
	send_estimate(request);
}

/*
 * Check whether a chat could use the model although no responsive backend lists
 * it.  It may be hosted, in a remote cluster, asleep, or hidden by its server.
 */
static bool
is_out_of_reach(const struct request *request)
{
	struct router *router = request->worker->router;
	const struct catalog_model *model;
	struct catalog catalog = { 0 };
	bool listed = false;
	bool known = alias_hosted_part(request->model) != NULL ||
	    dispatch_kinds(&router->dispatch, request->model) != 0;
	size_t i;

	(void)shared_state_catalog(router->shared, &catalog);
	for (i = 0; i < catalog.backend_count; i++)
		known |= model_lookup_may_hide(&catalog, &catalog.backends[i]);
	for (i = 0; i < catalog.model_count && !listed; i++) {
		model = &catalog.models[i];
		listed = catalog.backends[model->backend].responsive &&
		    model_name_same(model->name, request->model);
	}
	catalog_free(&catalog);
	return known && !listed;
}

/*
 * A passed request reaches the fallback of an alias only if that has its
 * conversation, so any other count for a hosted fallback must be estimated.
 */
static bool
is_for_provider(const struct request *request)
{
	return alias_hosted_part(request->model) != NULL &&
	    is_for_responses(request) && (request->alias->chosen == 0 ||
	    stored_response_continues(request, request->model));
}

/* A hosted Responses API counts exactly, and stores earlier responses. */
static void
pass_to_provider(struct request *request)
{
	/* The client may have omitted /v1, which a provider requires. */
	request->head.path = request->head.target =
	    "/v1/responses/input_tokens";
	request->kind = KIND_PASS;
	request->fields.empty = request->fields.streams = false;
	if (admission_check_budgets(request) == PHASE_NEXT)
		phase_run(request, PHASE_RESOLVE);
}

void
handle_count(struct request *request)
{
	if (!handle_server_model(request))
		return;
	if (is_for_provider(request))
		pass_to_provider(request);
	else if (is_out_of_reach(request))
		send_estimate(request);
	else
		handle_owners(request, SCHEDULE_ANY, count_on_owner);
}
