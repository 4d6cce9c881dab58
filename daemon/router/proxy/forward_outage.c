/* Lets a request wait for a server that is coming back; see ticket_await(). */
#include <stdatomic.h>

#include "lib/str.h"
#include "process/log.h"
#include "protocol/resume.h"
#include "replica/alias_list.h"
#include "router/catalog/catalog.h"
#include "router/engine/request.h"
#include "router/engine/silent_stream.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"

/* Give up this long before a heartbeat would commit the status to 200. */
#define HEARTBEAT_MARGIN_MS	(2 * WORKER_SWEEP_MS)

static bool
may_await(const struct forward *forward)
{
	const struct request *request = forward->request;

	/* The router of another node or cluster may have an alternative. */
	if (request->caller.peer || request->internal ||
	    request_header(request, CLUSTERS_HOPS_LOWER)[0] != '\0' ||
	    atomic_load(&forward->worker->router->ends))
		return false;
	/* A hosted API is not restarted, and might bill the request twice. */
	if (alias_hosted_part(request->model) != NULL)
		return false;
	/* A proxy in front of an intercepted port may rely on its refusals. */
	if (request->routing.verbatim &&
	    !request->ticket.failures.has_met_failure)
		return false;
	return !request->started ||
	    resume_is_supported(forward->resume, request->server);
}

/*
 * The SDKs of OpenAI and Anthropic number their own retries.  Coding agents
 * retry without this header, and some would quit if those retries did not wait.
 */
static bool
is_client_retry(const struct request *request)
{
	const char *count = request_header(request, "x-stainless-retry-count");

	return count[0] >= '1' && count[0] <= '9';
}

static int64_t
find_limit_ms(const struct request *request)
{
	int64_t heartbeat_ms =
	    (int64_t)request->worker->config->router.heartbeat_time_ms;

	if (heartbeat_ms == 0 || !request->ticket.streams || request->started ||
	    request->response.silence.committed || request->routing.verbatim ||
	    silent_stream_awaits_status(request))
		return INT64_MAX;
	return request->arrived_ms + heartbeat_ms - HEARTBEAT_MARGIN_MS;
}

bool
forward_await(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	enum ticket_state state;
	int64_t now_ms;

	if (!may_await(forward))
		return false;
	uv_mutex_lock(&dispatch->mutex);
	forward->ticket->is_client_retry = is_client_retry(forward->request);
	now_ms = dispatch_now_ms();
	state = ticket_await(dispatch->schedule, forward->ticket,
	    find_limit_ms(forward->request), now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
	if (state == TICKET_ENDED)
		return false;
	log_debug("%s: waiting for the server to come back",
	    forward->request->id);
	forward->decision = state;
	forward->awaits = true;
	return true;
}

bool
forward_stop_awaiting(struct forward *forward)
{
	struct ticket_result *result = &forward->ticket->result;

	if (!forward->awaits || !atomic_load(&forward->worker->router->ends) ||
	    forward->request->response.state != DROVER_REQUEST_STATE_WAITING)
		return false;
	forward->decision = dispatch_end(forward, TICKET_LEFT, false);
	str_set(result->why, sizeof(result->why),
	    "no backend that has the model is in service, and drover is "
	    "stopping");
	result->outcome = DROVER_REQUEST_OUTCOME_NO_BACKEND;
	phase_run(forward->request, PHASE_SCHEDULE);
	return true;
}
