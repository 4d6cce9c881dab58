#include "router/proxy/weights_check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "backend/backend_ollama.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "protocol/resume.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/upstream/subrequest.h"
#include "router/upstream/upstream.h"

#define TIMEOUT_MS	15000
/* This query makes the router of another node ask its core for a poll. */
#define CHANGED_QUERY	"drover=changed"

struct held_output {
	struct subrequest	*query;
	struct json_writer	 held;
	bool			 has_ended;
	/* While the output is passed on, a stop clears this variable. */
	bool			*is_alive;
};

static struct backend_ref
get_target(const struct forward *forward)
{
	const struct ticket_result *result = &forward->ticket->result;
	struct backend_ref target;

	memcpy(target.node, result->node, sizeof(result->node));
	memcpy(target.backend, result->backend, sizeof(result->backend));
	return target;
}

static void
ignore_response(void *context, const struct subrequest_response *response)
{
	(void)context;
	(void)response;
}

/* Ollama and llama-server both serve this path. */
void
weights_check_request_poll(struct worker *worker, struct backend_ref target,
    bool is_local)
{
	if (is_local)
		shared_state_changed(worker->router->shared, target.backend);
	else
		(void)subrequest_start(worker, &(struct subrequest_options){
		    .target = target, .method = "GET",
		    .path = "/v1/models?" CHANGED_QUERY }, TIMEOUT_MS,
		    &(struct subrequest_events){ .done = ignore_response });
}

void
weights_check_note_peer(const struct request *request)
{
	if (strcmp(request->head.query, CHANGED_QUERY) == 0 ||
	    strcmp(request->head.path, "/api/copy") == 0 ||
	    strcmp(request->head.path, "/api/delete") == 0)
		shared_state_changed(request->worker->router->shared,
		    request_header(request, "drover-backend"));
}

static enum weights_relation
compare_report(const struct forward *forward,
    const struct subrequest_response *response)
{
	const struct ticket_result *result = &forward->ticket->result;
	const struct backend_model *model;
	struct model_list list = { 0 };
	struct llama_props props;
	bool is_same;

	if (response->error != 0 || response->status != 200 ||
	    (result->instance != 0 ? llama_parse_props(response->body,
	    response->body_bytes, &props) : ollama_parse_tags(response->body,
	    response->body_bytes, &list)) != 0)
		return WEIGHTS_UNKNOWN;
	model = model_list_lookup(&list, forward->request->model);
	is_same = result->instance != 0 ? props.instance == result->instance :
	    model != NULL && weights_hash(model->digest) == result->digest;
	model_list_free(&list);
	return is_same ? WEIGHTS_SAME : WEIGHTS_DIFFERENT;
}

static void
discard_response(struct forward *forward, bool has_changed, bool is_lost)
{
	/* A request that has crashed one server may have crashed this one. */
	bool is_suspect = is_lost && forward->resume != NULL &&
	    forward->resume->again;

	if (forward->outgoing != NULL)
		upstream_stop(forward->outgoing);
	if (has_changed)
		weights_check_request_poll(forward->worker, get_target(forward),
		    forward->ticket->result.is_local);
	forward->ticket->report.has_other_weights = has_changed;
	forward_retry(forward, is_suspect ? TICKET_FAILED : TICKET_SKIPPED);
}

static void
on_confirmation(void *context, const struct subrequest_response *response)
{
	struct forward *forward = context;
	struct held_output *check = forward->check;
	enum weights_relation relation = compare_report(forward, response);
	struct json_writer held = check->held;
	bool is_alive = true, has_ended = check->has_ended;

	check->query = NULL;
	if (relation == WEIGHTS_DIFFERENT || held.failed ||
	    (relation != WEIGHTS_SAME &&
	    forward->ticket->result.is_contested)) {
		/* Another node reports its server's crash with a status. */
		discard_response(forward, relation == WEIGHTS_DIFFERENT,
		    relation == WEIGHTS_UNKNOWN && response->error != -ENOMEM);
		return;
	}
	forward->ticket->result.digest = forward->ticket->result.instance = 0;
	*check = (struct held_output){ .is_alive = &is_alive };
	if (!has_ended)
		upstream_watch(forward->outgoing, FORWARD_READ_BYTES);
	forward_events.response.part(forward, held.bytes, held.length);
	json_writer_free(&held);
	if (!is_alive)
		return;
	weights_check_stop(forward);
	if (has_ended)
		forward_events.done(forward);
}

/* With one replica, a pull matters only because of the cached vectors. */
static bool
needs_check(const struct forward *forward)
{
	const struct ticket_result *result = &forward->ticket->result;

	return forward->status == 200 && !forward->is_error &&
	    !forward->probing && !forward->direct && (result->is_contested ?
	    (result->digest | result->instance) != 0 : result->digest != 0 &&
	    forward->request->cache.result != CACHE_OFF);
}

bool
weights_check_hold(struct forward *forward, const char *bytes, size_t length)
{
	if (!needs_check(forward))
		return false;
	if (forward->check == NULL) {
		forward->check = calloc(1, sizeof(*forward->check));
		if (forward->check != NULL)
			forward->check->query = subrequest_start(
			    forward->worker, &(struct subrequest_options){
			    .target = get_target(forward), .method = "GET",
			    .path = forward->ticket->result.instance != 0 ?
			    "/props" : "/api/tags" }, TIMEOUT_MS,
			    &(struct subrequest_events){
			    .done = on_confirmation, .context = forward });
		if (forward->check == NULL || forward->check->query == NULL) {
			discard_response(forward, false, false);
			return true;
		}
		upstream_watch(forward->outgoing, 0);
	}
	json_writer_add(&forward->check->held, bytes, length);
	return true;
}

bool
weights_check_hold_end(struct forward *forward)
{
	if (forward->check != NULL)
		forward->check->has_ended = true;
	return forward->check != NULL;
}

void
weights_check_stop(struct forward *forward)
{
	if (forward->check == NULL)
		return;
	if (forward->check->is_alive != NULL)
		*forward->check->is_alive = false;
	if (forward->check->query != NULL)
		subrequest_stop(forward->check->query);
	json_writer_free(&forward->check->held);
	free(forward->check);
	forward->check = NULL;
}

bool
weights_check_refuse(struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	char why[2 * MODEL_ID_BYTES + 512];
	struct schedule_embedding state;

	if (!request->ticket.needs.embeds ||
	    request->ticket.pin_backend != NULL ||
	    !DISPATCH_LOCKED(dispatch, schedule_embedding(dispatch->schedule,
	    request->model, &state)))
		return false;
	if (state.is_unknown)
		str_fmt(why, sizeof(why), "cannot tell which weights compute "
		    "the embeddings of %s: this node has not received the "
		    "cluster's state", request->model);
	else if (state.rival[0] != '\0')
		str_fmt(why, sizeof(why), "no replica in service is known to "
		    "have the weights that have computed the embeddings of %s; "
		    "to accept other vectors, run: droverctl model accept %s "
		    "%s", request->model, state.rival, request->model);
	else
		return false;
	response_fail(request, 503, DROVER_REQUEST_OUTCOME_NO_BACKEND, why);
	return true;
}
