/* The phases that every request passes through, and the dispatch tables. */
#include <strings.h>

#include "router/batch/batch.h"
#include "router/cache/filter.h"
#include "router/engine/body.h"
#include "router/engine/client.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/proxy/chat_lookup.h"
#include "router/proxy/forward_phases.h"

const struct endpoint router_endpoints[] = {
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	{ #METHOD, path, DIALECT_##DIALECT, ACCESS_##access, handler,	\
	    help, KIND_OTHER, NULL },
#define INFERENCE(path, DIALECT, KIND, canonical, help)			\
	{ "POST", path, DIALECT_##DIALECT, ACCESS_KEY, NULL, help,	\
	    KIND_##KIND, canonical },
#include "protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
	{ .path = NULL }
};
/* Check for a compressed body. Backends would reject it as invalid JSON. */
static bool
is_encoded(const struct request *request)
{
	const char *encoding = request_header(request, "content-encoding");

	return http_has_body(&request->client->http.framing) &&
	    encoding[0] != '\0' &&
	    strcasecmp(encoding, "identity") != 0;
}

/*
 * Check whether an endpoint is available to a client or a peer. A peer may only
 * forward requests that clients may send to a backend. The backend's other
 * paths are reserved for its own machine.
 */
static bool
is_offered(const struct endpoint *endpoint, bool peer)
{
	if (endpoint == NULL)
		return false;
	return peer ? endpoint->access >= ACCESS_KEY &&
	    !endpoint_is_default(endpoint) :
	    endpoint->access != ACCESS_MEMBER;
}

static enum request_phase
pipeline_route(struct request *request)
{
	const struct worker *worker = request->worker;
	bool peer = request->caller.peer;
	char others[ENDPOINT_METHODS_BYTES];
	const struct endpoint *endpoint =
	    endpoint_find(worker->router->endpoints, request->head.method,
	    request->head.path, others);

	request->endpoint = endpoint;
	if (endpoint != NULL) {
		request->dialect = endpoint->dialect;
		request->kind = endpoint->kind;
	} else {
		request->dialect = endpoint_dialect(request->head.path);
	}
	if (!peer && !cors_pass(request, worker->config->router.origins))
		return PHASE_DONE;
	if (!is_offered(endpoint, peer)) {
		request->endpoint = NULL;
		response_no_endpoint(request, others);
		return PHASE_DONE;
	}
	if (peer || !is_encoded(request))
		return PHASE_NEXT;
	response_add_header(request, "Accept-Encoding", "identity");
	return response_refuse(request, 415,
	    "Content-Encoding is not supported; send the body uncompressed");
}

/*
 * Refuse the request and return true if the worker has no CPU time for it.  A
 * peer's request has been admitted by that peer, and the other endpoints must
 * keep working so that an operator can intervene.
 */
static bool
shed_request(struct request *request)
{
	struct worker *worker = request->worker;
	struct client *client = request->client;
	enum overload_verdict verdict;

	if (worker->overload.limit == 0 || request->kind == KIND_OTHER ||
	    client->peer)
		return false;
	verdict = overload_judge(&worker->overload, &(struct overload_request){
		.now_ms = (int64_t)uv_now(&worker->loop),
		.in_flight = (unsigned int)worker->counters.in_flight,
		.urgent = request->caller.class == SCHEDULE_URGENT,
	});
	if (verdict == OVERLOAD_ADMIT)
		return false;
	if (verdict == OVERLOAD_CLOSE)
		client->http.framing.keep = false;
	request->response.shed = true;
	atomic_fetch_add(&worker->counters.shed, 1);
	response_add_header(request, "Retry-After", "1");
	response_error(request, 503,
	    "the router is short of CPU time; try again later");
	return true;
}

static enum request_phase
pipeline_read_body(struct request *request)
{
	if (shed_request(request))
		return PHASE_DONE;
	/* A blob is read only as the backend accepts it; see proxy/upload.c. */
	request->body.streamed = request->endpoint->handler == handle_blob &&
	    http_has_body(&request->client->http.framing);
	if (request->body.streamed)
		return PHASE_NEXT;
	body_read(request);
	return PHASE_AGAIN;
}

static enum request_phase
pipeline_content(struct request *request)
{
	const struct endpoint *endpoint = request->endpoint;

	if (request->caller.peer && !request->caller.counted &&
	    endpoint->access < ACCESS_NODE)
		return forward_peer(request);
	if (request->kind == KIND_OTHER) {
		endpoint->handler(request);
		return PHASE_DONE;
	}
	if (endpoint->canonical != NULL)
		request->head.path = request->head.target = endpoint->canonical;
	return PHASE_NEXT;
}

const struct phase_handler pipeline_phases[PHASES] = {
#define PHASE(NAME, name, handler)	{ handler },
#include "router/engine/phases.def"
#undef PHASE
};
