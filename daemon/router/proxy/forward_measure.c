/* Collects the evidence that Ollama has cut a prompt or reloaded a model. */
#include "protocol/json_index.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/proxy/context_probe.h"
#include "router/proxy/forward.h"

/* Until Ollama has loaded a model, only a bound of its context is known. */
static void
guess_context(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket_result *result = &forward->ticket->result;
	struct schedule_replica replica;
	struct json_index spare;

	if (dispatch_replica(&forward->worker->router->dispatch, result->node,
	    result->backend, request->model, &replica))
		request->usage.truncation = truncation_guess(json_index_reuse(
		    &request->fields.index, request_body(request), &spare),
		    replica.context);
}

void
forward_measure_prompt(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket_result *result = &forward->ticket->result;
	bool native = request->dialect == DIALECT_OLLAMA;
	bool verbatim = request->routing.verbatim;
	const struct config_route_entry *entry;
	struct json_index spare;
	uint32_t fixed, least = context_probe_floor(result);

	if (forward->direct || request->caller.peer || result->cloud ||
	    forward->status != 200 ||
	    (request->kind != KIND_GENERATE && request->kind != KIND_AGENT))
		return;
	entry = native && !verbatim ? request_route(request) : NULL;
	fixed = entry != NULL ? (uint32_t)entry->context : 0;
	/* The router does not raise these requests to the loaded context. */
	if (fixed > 0 || (verbatim && (result->plain_context > 0 ||
	    !forward->ticket->report.default_context)))
		least = 0;
	request->usage.truncation = truncation_measure(json_index_reuse(
	    &request->fields.index, request_body(request), &spare),
	    native && fixed == 0, fixed > 0 ? fixed : result->plain_context,
	    least);
	request->usage.truncation.requested |= fixed > 0;
	if (request->usage.truncation.context == 0 &&
	    forward->ticket->attempt.cold)
		guess_context(forward);
	/* Only the native API can keep a size other than the default. */
	if (!request->response.facts.reload.confirmed)
		request->response.facts.reload = (struct delay_reload){
		    result->loaded_context, native ?
		    request->usage.truncation.context : result->plain_context,
		    false };
}
