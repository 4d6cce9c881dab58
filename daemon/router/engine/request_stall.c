/* Measures how long a request has waited for an unresponsive server. */
#include "lib/util.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"

/* A client that leaves sooner would not have had a response anyway. */
#define STALL_MS	1000
/* The scheduler learns of a stream's progress only at intervals. */
#define STREAM_STALL_MS	4000

float
request_stall_measure(const struct request *request, double duration_ms,
    bool is_locked)
{
	int64_t least_ms = request->started ? STREAM_STALL_MS : STALL_MS;
	struct dispatch *dispatch;
	int64_t stall_ms;

	if (request->kind == KIND_OTHER || duration_ms < (double)least_ms)
		return 0;
	/* The scheduler sees no output of a request that has bypassed it. */
	if (request->started && request->ticket.result.attempts == 0)
		return 0;
	dispatch = &request->worker->router->dispatch;
	if (!is_locked)
		uv_mutex_lock(&dispatch->mutex);
	stall_ms = ticket_stall_ms(dispatch->schedule, &request->ticket,
	    request->model, dispatch_now_ms());
	if (!is_locked)
		uv_mutex_unlock(&dispatch->mutex);
	return stall_ms < least_ms ? 0 :
	    (float)MIN((double)stall_ms, duration_ms);
}
