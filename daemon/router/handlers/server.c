/*
 * Endpoints of llama-server and similar servers that belong to neither the
 * Ollama nor the OpenAI API.  They generate nothing, so they bypass the queue
 * and go to any server that has the model.
 */
#include <errno.h>
#include <string.h>

#include "config/backend_kind.h"
#include "http/request.h"
#include "protocol/request_fields.h"
#include "replica/model_name.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/alias.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"

bool
handle_accepts_only(struct request *request, char model[SCHEDULE_MODEL_BYTES])
{
	struct shared_state *shared = request->worker->router->shared;
	char other[SCHEDULE_MODEL_BYTES];

	if (request->dialect == DIALECT_SERVER)
		return shared_state_only_model(shared, SCHEDULE_LLAMA_SERVER,
		    model);
	/* Ollama always requires a model name. */
	return !shared_state_only_model(shared, SCHEDULE_OLLAMA, other) &&
	    shared_state_only_model(shared, SCHEDULE_ANY, model);
}

/* Of these endpoints, vLLM and SGLang support only tokenization. */
static bool
supports_path(const struct catalog_backend *backend, const char *path)
{
	return backend_traits(backend->server)->llama_api ||
	    (backend->kind == SCHEDULE_LLAMA_SERVER &&
	    (strcmp(path, "/tokenize") == 0 ||
	    strcmp(path, "/detokenize") == 0));
}

static void
pass_or_refuse(struct request *request, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	const struct catalog_model *model = catalog->models;
	const struct catalog_backend *backend, *found = NULL;

	(void)count;
	/* Prefer a server that does not have to load the model. */
	for (size_t i = 0; i < catalog->model_count; i++, model++) {
		backend = &catalog->backends[model->backend];
		if (!chosen[model->backend] ||
		    !supports_path(backend, request->head.path) ||
		    !model_name_same(model->name, request->model))
			continue;
		if (found == NULL || !model->unloaded)
			found = backend;
		if (!model->unloaded)
			break;
	}
	if (found == NULL)
		refuse_unable(request);
	else if (request->endpoint->access < ACCESS_MODELS ||
	    handle_manages(request, found->target.node))
		forward_direct(request, &found->target);
}

/*
 * Read the model from the body, or from the query of a GET.  Returns 0 or an
 * HTTP status.
 */
static int
read_model(struct request *request, char model[SCHEDULE_MODEL_BYTES],
    const char **why)
{
	int status;

	model[0] = '\0';
	if (strcmp(request->head.method, "GET") == 0) {
		*why = "invalid model name in the query";
		status = http_query(request->head.query, "model", model,
		    SCHEDULE_MODEL_BYTES);
		return status == 0 || status == -ENOENT ? 0 : 400;
	}
	status = fields_read(&request->fields, request->body.data,
	    request->body.bytes, why);
	if (status == 0)
		memcpy(model, request->fields.model, SCHEDULE_MODEL_BYTES);
	return status;
}

bool
handle_server_model(struct request *request)
{
	char model[SCHEDULE_MODEL_BYTES];
	const char *why;
	int status = read_model(request, model, &why);

	if (status != 0) {
		response_error(request, status, why);
		return false;
	}
	if (!alias_attach(request, model) &&
	    handle_accepts_any(request, model) != PHASE_NEXT)
		return false;
	if (model[0] != '\0' || handle_accepts_only(request, model))
		return handle_allowed(request, model);
	response_error(request, 400, "model is required");
	return false;
}

void
handle_server(struct request *request)
{
	if (!handle_server_model(request))
		return;
	/* The catalog lists no hosted backends. */
	if (alias_hosted_part(request->model) != NULL)
		refuse_unable(request);
	else
		handle_owners(request, SCHEDULE_ANY, pass_or_refuse);
}

void
handle_stored(struct request *request)
{
	size_t length;
	const char *id = endpoint_part(request, 0, &length);

	stored_response_forward(request, id, length);
}

/* Respond in llama-server's format, for load balancers and startup scripts. */
void
handle_health(struct request *request)
{
	if (shared_state_is_serving(request->worker->router->shared))
		response_text(request, "application/json",
		    strdup("{\"status\":\"ok\"}"));
	else
		response_error(request, 503, "no model server is responding");
}
