/* Collects the evidence that Ollama has cut a prompt or reloaded a model. */
#include "protocol/json_index.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/proxy/context_probe.h"
#include "router/proxy/forward.h"

static bool
may_be_cut(const struct forward *forward)
{
	const struct request *request = forward->request;

	return forward->kind == SCHEDULE_OLLAMA && !forward->direct &&
	    !request->caller.peer && !forward->ticket->result.cloud &&
	    (request->kind == KIND_GENERATE || request->kind == KIND_AGENT);
}

void
forward_measure_prompt(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket_result *result = &forward->ticket->result;
	struct truncation *truncation = &request->usage.truncation;
	bool native = request->dialect == DIALECT_OLLAMA;
	bool verbatim = request->routing.verbatim;
	const struct config_route_entry *entry;
	const struct json_index *body;
	struct json_index spare;
	uint32_t fixed, least;

	if (truncation->is_current || !may_be_cut(forward))
		return;
	entry = native && !verbatim ? request_route(request) : NULL;
	fixed = entry != NULL ? (uint32_t)entry->context : 0;
	/* The router does not raise these requests to the loaded context. */
	least = fixed > 0 || (verbatim && (result->plain_context > 0 ||
	    !forward->ticket->report.default_context)) ? 0 :
	    context_probe_floor(result);
	body = json_index_reuse(&request->fields.index, request_body(request),
	    &spare);
	*truncation = truncation_measure(body, native && fixed == 0,
	    fixed > 0 ? fixed : result->plain_context, least);
	truncation->requested |= fixed > 0;
	if (truncation->context == 0 && forward->ticket->attempt.cold)
		*truncation = truncation_guess(body, 0);
	truncation->is_current = true;
}

void
forward_record_prompt(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket_result *result = &forward->ticket->result;
	struct truncation *truncation = &request->usage.truncation;
	struct schedule_replica replica;

	if (forward->status != 200 || !may_be_cut(forward)) {
		/* An earlier attempt may have measured the prompt. */
		*truncation = (struct truncation){ 0 };
		return;
	}
	forward_measure_prompt(forward);
	/* Until a model is loaded, only a bound of its context is known. */
	if (truncation->guessed && dispatch_replica(
	    &forward->worker->router->dispatch, result->node, result->backend,
	    request->model, &replica))
		truncation->context = replica.context;
	/* Only the native API can keep a size other than the default. */
	if (!request->response.facts.reload.confirmed)
		request->response.facts.reload = (struct delay_reload){
		    result->loaded_context, request->dialect == DIALECT_OLLAMA ?
		    truncation->context : result->plain_context, false };
}
