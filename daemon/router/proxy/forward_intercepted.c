#include "router/proxy/forward_intercepted.h"

#include <string.h>
#include <strings.h>

#include "lib/buf.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "router/auth/origin.h"
#include "router/engine/client.h"
#include "router/engine/interception.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"
#include "router/proxy/stand_in.h"

#define PULL_BODY_BYTES_MAX	1024

static bool
find_own_replica(const struct request *request,
    struct schedule_replica *replica)
{
	const struct backend_ref *own = &request->client->interception->target;

	return dispatch_replica(&request->worker->router->dispatch, own->node,
	    own->backend, request->model, replica);
}

bool
forward_intercepted_has_model(const struct request *request)
{
	struct schedule_replica replica;

	return find_own_replica(request, &replica);
}

enum request_phase
forward_intercepted_pass(struct request *request)
{
	request->routing.verbatim = true;
	request->ticket.result.why[0] = '\0';
	request->ticket.result.outcome = DROVER_REQUEST_OUTCOME_NONE;
	return forward_pin(request, &request->client->interception->target);
}

/* Only the client's own server knows which origins it allows. */
bool
forward_intercepted_may_leave(const struct request *request)
{
	const struct client *client = request->client;

	return request->routing.verbatim && client->interception->failover &&
	    !client->retired && request_header(request, "origin")[0] == '\0';
}

bool
forward_intercepted_has_own_host(const struct request *request)
{
	/* Docker and Podman give their host these names. */
	static const char *const of_containers[] = {
		"host.containers.internal", "host.docker.internal"
	};
	const char *host = request_header(request, "host");
	size_t length = strcspn(host, ":");

	for (size_t i = 0; i < ARRAY_SIZE(of_containers); i++)
		if (length == strlen(of_containers[i]) &&
		    strncasecmp(host, of_containers[i], length) == 0)
			return true;
	return origin_host_is_own(host, ORIGIN_HOSTS);
}

/*
 * A request stays with its own server if it only loads a model, or continues a
 * stored response.  Its Host may be that of a proxy, and needs no check, since
 * a browser sends an Origin with every POST.
 */
static bool
may_fail_over(const struct request *request)
{
	return forward_intercepted_may_leave(request) &&
	    !request->fields.empty && json_index_get(&request->fields.index,
	    "previous_response_id").at == NULL;
}

/* Restrict the needs to other nodes' replicas, and look for a healthy one. */
static bool
has_healthy_replica(const struct request *request, const char *model,
    struct ticket_failures failures, struct replica_needs *needs)
{
	const struct interception *interception = request->client->interception;
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct ticket ticket = { .local_only = true, .model = model,
		.failures = failures,
		.kinds = interception->kind, .deadline_ms = INT64_MAX,
		.wait.queued_ms = dispatch_now_ms() };
	struct schedule_replica own;

	if (!dispatch_replica(dispatch, interception->target.node,
	    interception->target.backend, model, &own))
		return false;
	needs->like = own.identity;
	needs->like.server = 0;
	needs->substitute = true;
	ticket.needs = *needs;
	return DISPATCH_LOCKED(dispatch, prospect_of(dispatch->schedule,
	    &ticket, ticket.wait.queued_ms).healthy);
}

bool
forward_intercepted_has_substitute(const struct request *request,
    const char *model)
{
	struct replica_needs needs = { .capabilities = 0 };

	return has_healthy_replica(request, model, request->ticket.failures,
	    &needs);
}

/* If another node can take the request, store what selects its replicas. */
static bool
find_substitute(const struct request *request, struct replica_needs *needs)
{
	if (!may_fail_over(request) || ticket_is_spent(&request->ticket))
		return false;
	forward_set_needs(request, needs);
	return has_healthy_replica(request, request->model,
	    request->ticket.failures, needs);
}

/* The ticket must not be in the scheduler. */
static enum request_phase
fail_over(struct request *request, const struct replica_needs *needs)
{
	request->routing.verbatim = false;
	request->ticket.pin_node = request->ticket.pin_backend = NULL;
	request->ticket.needs = *needs;
	return PHASE_SCHEDULE;
}

static void
on_lookup_end(struct request *request)
{
	phase_run(request, forward_intercepted_begin(request));
}

/*
 * The model may just have been pulled.  Ollama would pass a query for a cloud
 * model on to its service, before it has checked the client's origin.
 */
static enum request_phase
look_up_model(struct request *request)
{
	bool may_query = !request->routing.searched &&
	    request->client->interception->kind == SCHEDULE_OLLAMA &&
	    !model_name_is_cloud(request->model);

	request->routing.searched = true;
	return may_query && model_lookup_start(request, on_lookup_end,
	    on_lookup_end) ? PHASE_AGAIN : forward_intercepted_pass(request);
}

enum request_phase
forward_intercepted_begin(struct request *request)
{
	const struct interception *interception = request->client->interception;
	struct ticket *ticket = &request->ticket;
	struct schedule_replica own;
	struct replica_needs needs;

	if (!find_own_replica(request, &own))
		return look_up_model(request);
	request->routing.searched = false;
	ticket->kinds = interception->kind;
	if (!own.is_preferred && find_substitute(request, &needs))
		return fail_over(request, &needs);
	/* A load must not wait in the queue of a server that is down. */
	if (!own.is_preferred && stand_in_is_possible(request))
		return forward_intercepted_pass(request);
	ticket->pin_node = interception->target.node;
	ticket->pin_backend = interception->target.backend;
	return PHASE_SCHEDULE;
}

/* A request that bypasses the scheduler must keep to its limit on replays. */
static bool
may_reach_own_server(const struct request *request)
{
	struct schedule_replica own;

	return !ticket_is_spent(&request->ticket) &&
	    (!find_own_replica(request, &own) ||
	    own.backend != request->ticket.failures.hung_on);
}

enum request_phase
forward_intercepted_recover(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket_result *result = &request->ticket.result;
	struct replica_needs needs;

	if ((!forward->is_error || forward->status >= 500) &&
	    find_substitute(request, &needs)) {
		forward_drop(request);
		return fail_over(request, &needs);
	}
	/* The client's own server is also the last resort after a failover. */
	if (may_reach_own_server(request) && (!request->routing.verbatim ||
	    (result->attempts == 0 && !forward->is_error))) {
		forward_drop(request);
		return forward_intercepted_pass(request);
	}
	if (!forward->is_error && stand_in_respond(request))
		return PHASE_DONE;
	if (forward_await(forward))
		return PHASE_SCHEDULE;
	if (forward->is_error)
		forward_reply_error(forward);
	else
		response_fail(request, 502,
		    DROVER_REQUEST_OUTCOME_BACKEND_FAILED,
		    "the model server has failed or is unreachable");
	return PHASE_DONE;
}

void
forward_intercepted_release(struct request *request)
{
	struct replica_needs needs;

	if (!find_substitute(request, &needs))
		return;
	(void)fail_over(request, &needs);
	request->ticket.local_only = true;
}

bool
forward_intercepted_should_move(struct forward *forward)
{
	const struct request *request = forward->request;
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	struct ticket_failures failures;
	struct schedule_replica own;
	struct replica_needs needs;

	if (forward->direct || request->started || !may_fail_over(request) ||
	    !find_own_replica(request, &own) || !own.is_hung ||
	    !find_substitute(request, &needs))
		return false;
	/* After the move, the request may be a suspect with fewer choices. */
	uv_mutex_lock(&dispatch->mutex);
	failures = ticket_predict_move(forward->ticket, dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
	return has_healthy_replica(request, request->model, failures, &needs);
}

/* Inference must not be compressed, because the router counts its tokens. */
static bool
is_passed_on(const struct request *request, const char *name)
{
	static const char *const of_connection[] = {
		"connection", "content-length", "expect", "http2-settings",
		"keep-alive", "te", "trailer", "transfer-encoding", "upgrade",
		INTERCEPTED_HEADER
	};

	return !WORDS_HAVE(of_connection, name) &&
	    (request->kind == KIND_OTHER ||
	    strcmp(name, "accept-encoding") != 0);
}

bool
forward_intercepted_address(const struct forward *forward,
    struct upstream *upstream, struct buf *lines)
{
	const struct request *request = forward->request;
	const struct header *header = request->head.headers;
	int length = sizeof(upstream->addresses[0]);
	bool has_host = false;

	for (size_t i = 0; i < request->head.header_count; i++, header++) {
		has_host = has_host || strcmp(header->name, "host") == 0;
		if (is_passed_on(request, header->name))
			buf_header(lines, header->name, header->value);
	}
	/* A client of HTTP/1.0 may omit this header. */
	if (!has_host)
		buf_header(lines, "Host", "");
	/* This keeps the client's address in Ollama's log. */
	if (request_header(request, "x-forwarded-for")[0] == '\0')
		buf_header(lines, "X-Forwarded-For", request->caller.name);
	buf_header(lines, INTERCEPTED_HEADER, request->worker->router->node);
	if (request->body.streamed)
		upload_add_framing(request, lines);
	upstream->url = (struct http_url){ .secure = false };
	upstream->is_local = upstream->verbatim = true;
	upstream->address_count = 1;
	memset(upstream->addresses, 0, sizeof(upstream->addresses[0]));
	return uv_tcp_getsockname(&request->client->http.stream.uv.tcp,
	    (struct sockaddr *)upstream->addresses, &length) == 0;
}

void
forward_intercepted_recheck(const struct request *request)
{
	request->client->interception->needs_recheck = true;
}

/* Keep unknown names that the server has rejected out of the statistics. */
void
forward_intercepted_status(struct request *request, int status)
{
	if (request->routing.searched && status >= 400 && status != 404)
		request->model[0] = '\0';
}

static bool
is_pull(const struct request *request)
{
	return strcmp(request->head.path, "/api/pull") == 0;
}

void
forward_intercepted_body(struct request *request, const char *bytes,
    size_t length)
{
	const char *name;
	json_t *body;

	if (!is_pull(request) || length > PULL_BODY_BYTES_MAX)
		return;
	body = json_loadb(bytes, length, 0, NULL);
	name = json_get_text(body, "model");
	if (name[0] == '\0')
		name = json_get_text(body, "name");
	if (name[0] != '\0' && strlen(name) < sizeof(request->model))
		str_set(request->model, sizeof(request->model), name);
	json_decref(body);
}

/*
 * Record the result of a pull, and return true if it has succeeded.  An error
 * with a signed URL can exceed the response's tail, but its reason comes last.
 */
static bool
end_pull(const struct forward *forward)
{
	const struct request *request = forward->request;
	char tail[FORWARD_TAIL_BYTES + 1];
	enum pull_error error = PULL_ERROR_NONE;

	if (forward->status != 200 && forward->status != 500)
		return false;
	memcpy(tail, forward->tail, forward->tail_bytes);
	tail[forward->tail_bytes] = '\0';
	if (strstr(tail, "\"success\"}") == NULL)
		error = pull_error_match(tail);
	shared_state_end_pull(request->worker->router->shared,
	    request->client->interception->target.backend, request->model,
	    error);
	return error == PULL_ERROR_NONE;
}

void
forward_intercepted_end(struct forward *forward)
{
	static const char *const changing[] = {
		"/api/chat", "/api/copy", "/api/create", "/api/delete",
		"/api/generate", "/api/pull", "/models/load", "/models/unload"
	};
	const struct request *request = forward->request;

	/* The server's own text is not logged, as it may quote a prompt. */
	if (forward->status == 404 && request->routing.searched) {
		str_clip(forward->ticket->result.why, SCHEDULE_WHY_BYTES,
		    "the server does not have this model");
		forward->ticket->result.outcome =
		    DROVER_REQUEST_OUTCOME_BACKEND_ERROR;
	}
	if (is_pull(request) && !end_pull(forward))
		return;
	/* Have the core list the models again after a pull or the like. */
	if (request->response.status == 200 &&
	    request->response.state != DROVER_REQUEST_STATE_FAILED &&
	    WORDS_HAVE(changing, request->head.path))
		shared_state_changed(request->worker->router->shared,
		    request->client->interception->target.backend);
}
