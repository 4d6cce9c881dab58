/*
 * POST /api/show.  The request is forwarded to an Ollama that has the model.
 * Otherwise the response is built from a llama-server's model list and
 * properties, and from a probe for embedding support unless the probe would
 * wake the server.  If the backend is asleep, only the capabilities are known.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "backend/backend_llama.h"
#include "config/backend_kind.h"
#include "protocol/json_index.h"
#include "protocol/outcome.h"
#include "protocol/request_fields.h"
#include "router/catalog/model_list.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/forward_phases.h"
#include "router/upstream/subrequest.h"
#include "translate/ollama.h"

/* Servers respond to these requests from memory. */
#define TIMEOUT_MS	2000

struct shown_model {
	struct request		*request;
	struct fanout		*fanout;
	struct backend_ref	 target;
	struct schedule_replica	 replica;
	char			*models, *props;	/* raw responses */
	bool			 probes_tools;
	struct json_writer	 probe;		/* request body */
};

static void
free_show(struct shown_model *show)
{
	free(show->models);
	free(show->props);
	json_writer_free(&show->probe);
	free(show);
}

static void
on_gone(struct request *request)
{
	struct shown_model *show = request->context;

	fanout_stop(show->fanout);
	free_show(show);
}

static void
finish_show(struct shown_model *show, bool embeds)
{
	struct request *request = show->request;
	const struct show_facts facts = {
		.props = show->props,
		.props_bytes = strlen(show->props),
		.embeds = embeds,
		.supports = show->replica.supports,
		.unsupported = show->replica.unsupported,
	};
	json_t *entries = model_list_parse(MERGE_MODELS, SCHEDULE_LLAMA_SERVER,
	    show->models, strlen(show->models));
	char *text = translate_show(model_list_find(MERGE_MODELS, entries,
	    request->model), &facts);

	json_decref(entries);
	request->gone = NULL;
	free_show(show);
	response_text(request, "application/json", text);
}

/*
 * Handle the response to the embedding probe. A server that supports embeddings
 * rejects the empty request with 400.
 */
static void
on_embeds(void *context, const struct fanout_response *responses, size_t count)
{
	(void)count;
	finish_show(context, responses[0].error == 0 &&
	    responses[0].status == 400);
}

static void
on_tools(void *context, const struct fanout_response *responses, size_t count)
{
	struct shown_model *show = context;
	const char *body = responses[0].body;
	uint32_t missing;

	(void)count;
	if (responses[0].error == 0 && body != NULL &&
	    decline_parse(responses[0].status, body, strlen(body), &missing) ==
	    TICKET_DECLINED_CAPABILITY)
		show->replica.unsupported |= missing;
	finish_show(show, false);
}

/*
 * Offer the server a tool.  It checks the invalid top_p only after the tools,
 * so it refuses the request in either case and the model does not run.
 */
static struct fanout *
probe_tools(struct shown_model *show)
{
	struct subrequest_options query = { .target = show->target,
		.method = "POST", .path = "/v1/chat/completions" };

	json_template(&show->probe, "{'model':%s,'max_tokens':1,'top_p':2,"
	    "'messages':[{'role':'user','content':'Hi'}],'tool_choice':'auto',"
	    "'tools':[{'type':'function','function':{'name':'test'}}]}",
	    show->replica.id);
	query.body = show->probe.bytes;
	query.length = show->probe.length;
	return show->probe.failed ? NULL : fanout_start(show->request->worker,
	    &query, 1, TIMEOUT_MS, on_tools, show);
}

static char *
copy_body(const struct fanout_response *response)
{
	return strdup(response->error == 0 && response->status == 200 &&
	    response->body != NULL ? response->body : "");
}

/*
 * A server with several models rejects the probe with 400 in any case, because
 * it names no model.  Naming one would load it.
 */
static bool
can_probe_embeddings(const char *text)
{
	struct llama_props props;

	return llama_parse_props(text, strlen(text), &props) == 0 &&
	    !props.sleeping && !props.several;
}

static void
on_properties(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct shown_model *show = context;
	const struct subrequest_options query = { .target = show->target,
		.method = "POST", .path = "/v1/embeddings", .body = "{}",
		.length = 2 };

	(void)count;
	show->models = copy_body(&responses[0]);
	show->props = copy_body(&responses[1]);
	if (show->models == NULL || show->props == NULL) {
		show->request->gone = NULL;
		response_error(show->request, 503, "out of memory");
		free_show(show);
		return;
	}
	if (can_probe_embeddings(show->props))
		show->fanout = fanout_start(show->request->worker, &query, 1,
		    TIMEOUT_MS, on_embeds, show);
	else
		show->fanout = show->probes_tools ? probe_tools(show) : NULL;
	if (show->fanout == NULL)
		finish_show(show, false);
}

static void
query_server(struct request *request, const struct catalog_backend *backend)
{
	const struct backend_ref *target = &backend->target;
	const struct subrequest_options queries[] = {
		{ .target = *target, .method = "GET", .path = "/v1/models" },
		{ .target = *target, .method = "GET", .path = "/props" },
	};
	struct shown_model *show = calloc(1, sizeof(*show));

	if (show != NULL) {
		show->request = request;
		show->target = *target;
		show->probes_tools =
		    backend_traits(backend->server)->refuses_tools;
		(void)dispatch_replica(&request->worker->router->dispatch,
		    target->node, target->backend, request->model,
		    &show->replica);
		show->fanout = fanout_start(request->worker, queries, 2,
		    TIMEOUT_MS, on_properties, show);
	}
	if (show == NULL || show->fanout == NULL) {
		free(show);
		response_error(request, 503, "out of memory");
		return;
	}
	request->context = show;
	request->gone = on_gone;
}

static void
show(struct request *request, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	const struct catalog_backend *ollama = handle_first(catalog, chosen,
	    SCHEDULE_OLLAMA);
	const struct json_part body = request_body(request);
	const char *wrong;

	(void)count;
	if (ollama != NULL) {
		forward_direct(request, &ollama->target);
		return;
	}
	wrong = json_syntax_error(body);
	if (wrong == NULL)
		wrong = translate_validate(FORM_SHOW, body);
	if (wrong != NULL)
		response_error(request, 400, wrong);
	else
		query_server(request, handle_first(catalog, chosen,
		    SCHEDULE_LLAMA_SERVER));
}

/* If only sleeping backends have the model, set the facts and return true. */
static bool
describe_sleeping(struct request *request, struct show_facts *facts)
{
	struct router *router = request->worker->router;
	const struct catalog_backend *owner;
	struct schedule_replica replica = { .supports = 0 };
	struct catalog catalog = { 0 };
	bool asleep = false, awake = false;
	size_t i;

	(void)shared_state_catalog(router->shared, &catalog);
	for (i = 0; i < catalog.model_count; i++) {
		owner = &catalog.backends[catalog.models[i].backend];
		if (!model_name_same(catalog.models[i].name, request->model))
			continue;
		awake |= owner->responsive;
		asleep |= owner->asleep && dispatch_replica(&router->dispatch,
		    owner->target.node, owner->target.backend, request->model,
		    &replica);
	}
	catalog_free(&catalog);
	facts->supports = replica.supports;
	facts->unsupported = replica.unsupported;
	facts->embeds = (replica.supports & MODEL_EMBEDDING) != 0;
	return asleep && !awake;
}

void
handle_show(struct request *request)
{
	struct show_facts facts = { .props = "" };
	char model[SCHEDULE_MODEL_BYTES];
	const char *why;
	int status = fields_model(model, request->body.data,
	    request->body.bytes, &why);

	if (status != 0) {
		response_error(request, status, why);
		return;
	}
	if (!handle_allowed_any(request, model))
		return;
	if (alias_hosted_part(request->model) == NULL &&
	    !describe_sleeping(request, &facts))
		handle_owners(request, SCHEDULE_ANY, show);
	else
		response_text(request, "application/json",
		    translate_show(NULL, &facts));
}
