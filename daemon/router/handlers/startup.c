/*
 * Delays the requests that arrive before a new router has read the keys, nodes
 * and models from the core, because it would refuse them for the wrong reason.
 */
#include "router/engine/client.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"

/* After this time, the request continues with what the router knows. */
#define WAIT_MS	10000

static bool
must_wait(struct request *request, bool listed)
{
	struct router *router = request->worker->router;
	const struct caller_claim claim = { .caller = &request->caller,
		.headers = request->head.headers,
		.header_count = request->head.header_count };
	bool peer = request->caller.peer;

	if (request->endpoint->access == ACCESS_OPEN ||
	    request->endpoint->access == ACCESS_TOKEN)
		return false;
	if (!peer && callers_await_keys(router->callers, &claim))
		return true;
	/* A client's inference request waits only for its own model, later. */
	return (peer || request->kind == KIND_OTHER) && !listed;
}

enum request_phase
startup_wait(struct request *request)
{
	struct worker *worker = request->worker;
	/* Read this first, because it is set after the nodes are stored. */
	bool listed = atomic_load(&worker->router->listed);
	bool unknown_peer = request->caller.peer &&
	    !client_is_member(request->client);

	if (atomic_load(&worker->router->starting) &&
	    (int64_t)uv_now(&worker->loop) - request->arrived_ms < WAIT_MS &&
	    (unknown_peer ? !listed : must_wait(request, listed)))
		return PHASE_AGAIN;
	/* A node can also be removed while its connection is open. */
	if (unknown_peer) {
		client_cut(request->client);
		return PHASE_DONE;
	}
	return PHASE_NEXT;
}
