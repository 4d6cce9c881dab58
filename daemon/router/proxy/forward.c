/* The life cycle of a forward: failures, hedging and timeouts. */
#include "router/proxy/forward.h"

#include <stddef.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "protocol/resume.h"
#include "replica/alias_list.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/alias.h"
#include "router/proxy/forward_intercepted.h"
#include "router/proxy/stand_in.h"
#include "router/proxy/weights_check.h"
#include "router/upstream/upstream.h"
#include "text/token_speed.h"

#define HANG_CHECK_MS	2000	/* minimum silence before checking for a hang */
/* The connect timeout if there is no fallback; see connect_limit_ms(). */
#define LONG_CONNECT_MS	15000

_Static_assert(sizeof(struct forward) <= WORKER_BLOCK_BYTES,
    "a forward must fit in a worker's block");

/* A hedged forward, with its own ticket. */
struct hedge {
	struct forward	forward;	/* must be first */
	struct ticket	ticket;
};

static const struct forward_ops forward_ops;

void
forward_refuse_key(struct forward *forward)
{
	struct request *request = forward->request;
	const struct ticket *ticket = &request->ticket;
	char why[SCHEDULE_WHY_BYTES];

	str_fmt(why, sizeof(why),
	    "%s on %s refuses the key that drover sends",
	    CLIP(ticket->result.backend, 38), CLIP(ticket->result.node, 38));
	/*
	 * A peer would take 503 to mean "no free slot", and would keep
	 * retrying.
	 */
	response_fail(request, request->caller.peer && !forward->direct ?
	    502 : 503, DROVER_REQUEST_OUTCOME_BACKEND_FAILED, why);
}

struct forward *
forward_create(struct request *request, char *body, size_t length)
{
	struct forward *forward = worker_alloc(request->worker,
	    sizeof(*forward));

	if (forward == NULL) {
		free(body);
		response_error(request, 503, "out of memory");
		return NULL;
	}
	memset(forward, 0, offsetof(struct forward, tail));
	forward->request = request;
	forward->worker = request->worker;
	forward->ticket = &request->ticket;
	forward->body = body;
	forward->body_bytes = length;
	request->forward = forward;
	request->forward_ops = &forward_ops;
	return forward;
}

/* End hedging: keep one forward for the request, and free the other. */
static void
end_hedge(struct forward *winner, struct forward *loser)
{
	struct request *request = winner->request;

	winner->rival = loser->rival = NULL;
	forward_free(loser);
	if (winner->ticket != &request->ticket) {
		request->ticket = *winner->ticket;
		winner->ticket = &request->ticket;
		winner->ticket->context = &request->routing.waiter;
		request->response.facts.reload = (struct delay_reload){ 0 };
	}
	request->forward = winner;
}

void
forward_end_hedge(struct forward *forward)
{
	if (forward->rival != NULL)
		end_hedge(forward, forward->rival);
}

void
forward_retry(struct forward *forward, enum ticket_outcome outcome)
{
	struct forward *rival = forward->rival;

	forward->outgoing = NULL;
	weights_check_stop(forward);
	/* An incomplete error response has not been masked yet. */
	if (forward->error != NULL)
		forward_mask_key(forward);
	if (rival == NULL) {
		forward->decision = dispatch_end(forward, outcome, true);
		phase_run(forward->request, PHASE_SCHEDULE);
		return;
	}
	(void)dispatch_end(forward, outcome, false);
	/* Only a request without failures is hedged, so none is lost here. */
	rival->ticket->failures = forward->ticket->failures;
	end_hedge(rival, forward);
}

uint32_t
forward_token_count(const struct forward *forward)
{
	return forward->request->tokens - forward->earlier_tokens;
}

void
forward_interrupt(struct forward *forward, const char *why)
{
	struct request *request = forward->request;

	str_fmt(request->ticket.result.why, SCHEDULE_WHY_BYTES,
	    "interrupted: %s%s", ticket_is_spent(&request->ticket) ?
	    "a server failed twice: " : "", why);
	request->ticket.result.outcome = DROVER_REQUEST_OUTCOME_INTERRUPTED;
	request->response.state = DROVER_REQUEST_STATE_FAILED;
	forward_end_incomplete(forward, why);
}

/*
 * Handle a failure of the upstream request. A response that has started is
 * either resumed or visibly aborted.
 */
void
forward_failed(void *context, bool unreached, const char *why)
{
	struct forward *forward = context;
	struct request *request = forward->request;

	weights_check_stop(forward);
	if (unreached && request->routing.verbatim)
		forward_intercepted_recheck(request);
	if (!request->started && !forward->direct) {
		forward_retry(forward, unreached ? TICKET_UNREACHED :
		    TICKET_FAILED);
		return;
	}
	forward->outgoing = NULL;
	if (!request->started) {
		if (!stand_in_respond(request))
			response_fail(request, 502,
			    DROVER_REQUEST_OUTCOME_BACKEND_FAILED, why);
		return;
	}
	/* A probe does not run the model, and so cannot be the cause. */
	if (forward_resume(forward, unreached || forward->probing ?
	    TICKET_UNREACHED : TICKET_FAILED, why))
		return;
	if (!forward->direct)
		(void)dispatch_end(forward, TICKET_FAILED, false);
	forward_record_observed_error(forward);
	forward_interrupt(forward, why);
}

void
forward_abort(struct forward *forward, const char *why)
{
	if (forward->outgoing != NULL)
		upstream_stop(forward->outgoing);
	forward_failed(forward, false, why);
}

/* Hedge a request whose backend is unusually slow to start (router.hedging). */
static void
start_hedge(struct forward *forward)
{
	struct request *request = forward->request;
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	struct hedge *hedge;

	if (!request->hedges || request->started)
		return;
	hedge = calloc(1, sizeof(*hedge));
	if (hedge == NULL)
		return;
	hedge->forward.is_hedge = true;
	hedge->forward.request = request;
	hedge->forward.worker = forward->worker;
	hedge->forward.ticket = &hedge->ticket;
	if (!DISPATCH_LOCKED(dispatch, ticket_hedge(dispatch->schedule,
	    forward->ticket, &hedge->ticket, dispatch_now_ms()))) {
		free(hedge);
		return;
	}
	request->hedges = false;
	if (!forward_send(&hedge->forward)) {
		(void)dispatch_end(&hedge->forward, TICKET_UNREACHED, false);
		forward_free(&hedge->forward);
		return;
	}
	hedge->forward.rival = forward;
	forward->rival = &hedge->forward;
}

static void
count_pause(struct forward *forward)
{
	if (forward->paused)
		forward->request->response.facts.paused_ms +=
		    (float)(uv_now(&forward->worker->loop) -
		    forward->request->response.paused_at_ms);
}

static void
on_drained(struct forward *forward)
{
	if (!forward->paused)
		return;
	count_pause(forward);
	forward->paused = false;
	forward->progress_ms = uv_now(&forward->worker->loop);
	if (forward->outgoing != NULL)
		upstream_watch(forward->outgoing, FORWARD_READ_BYTES);
}

/* Check whether the backend itself makes progress, as on a long prompt. */
static bool
is_progressing(struct forward *forward, uint64_t silence_ms)
{
	const struct ticket *ticket = forward->ticket;
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	struct upstream upstream;

	if (!forward->direct && DISPATCH_LOCKED(dispatch, ticket_progress_ms(
	    ticket)) + (int64_t)silence_ms > dispatch_now_ms())
		return true;
	return dispatch_upstream(dispatch, ticket->result.node,
	    ticket->result.backend, &upstream) &&
	    upstream.progress_ms + (int64_t)silence_ms > dispatch_now_ms();
}

/* Return the time without progress, which keep-alive comments do not reset. */
static uint64_t
time_stalled_ms(const struct forward *forward, uint64_t silent_ms)
{
	if (forward->direct || !forward->streams || forward->probing ||
	    forward->tail_bytes == 0)
		return silent_ms;
	return uv_now(&forward->worker->loop) - forward->progress_ms;
}

/*
 * Report progress to the scheduler, which considers a backend hung when no
 * response advances.  Returns true if the request has no output yet and should
 * move to another backend.
 */
static bool
is_lost(struct forward *forward, uint64_t silent_ms,
    enum ticket_outcome *outcome)
{
	bool began = forward->tail_bytes > 0;

	if (began && forward->streams && !forward->activity.seen)
		return false;
	if (forward->direct || forward->is_error || (began ?
	    silent_ms > WORKER_SWEEP_MS && !forward->paused :
	    silent_ms < HANG_CHECK_MS))
		return false;
	return dispatch_is_lost(forward, began, outcome);
}

/*
 * Send the queue position in an interim response (RFC 9110, 15.2), if
 * requested.
 */
static void
send_queue_position(struct forward *forward)
{
	struct request *request = forward->request;
	struct httpd_connection *http = &request->client->http;
	char text[96];
	int64_t ahead;

	if (http->framing.old || request->started || http->slow ||
	    request->part != NULL || request->response.silence.committed ||
	    request_header(request, "drover-queue")[0] == '\0')
		return;
	ahead = DISPATCH_LOCKED(&forward->worker->router->dispatch,
	    request->ticket.state == TICKET_WAITS ?
	    request->ticket.result.ahead : -1);
	if (ahead < 0 || request->routing.ahead == ahead)
		return;
	request->routing.ahead = ahead;
	str_setf(text, sizeof(text), "HTTP/1.1 102 Processing\r\n"
	    "Drover-Queue: %lld\r\n\r\n", (long long)ahead);
	(void)stream_say(&http->stream, text, strlen(text));
}

/* Check for a hung backend on a request that bypassed the scheduler. */
static bool
is_hung(struct forward *forward, uint64_t silent_ms)
{
	return forward->direct && !forward->request->started &&
	    silent_ms >= HANG_CHECK_MS && dispatch_hangs(forward);
}

/* Check whether a remote cluster became unreachable during the response. */
static bool
is_cut_off(struct forward *forward, uint64_t silent_ms)
{
	return forward->in_remote_cluster && forward->request->started &&
	    !forward->paused && silent_ms >= HANG_CHECK_MS &&
	    dispatch_hangs(forward);
}

/*
 * Check whether a response has begun on a node that is now down.  One that is
 * still arriving is left alone, because a router can outlive its node's core.
 * A direct connection to a lost host has no peer router to move it elsewhere.
 */
static bool
is_on_lost_node(struct forward *forward, uint64_t silent_ms)
{
	return silent_ms >= HANG_CHECK_MS && !forward->direct &&
	    !forward->paused && (forward->ticket->result.is_local ||
	    forward->request->started || forward->tail_bytes > 0) &&
	    dispatch_is_down(&forward->worker->router->dispatch,
	    forward->ticket->result.node);
}

static bool
is_stalled(struct forward *forward, uint64_t stalled_ms)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	bool started = forward->request->started;
	enum ticket_action action;

	if (stalled_ms < HANG_CHECK_MS || forward->direct || forward->paused ||
	    (!started && forward->tail_bytes == 0))
		return false;
	action = DISPATCH_LOCKED(dispatch, ticket_check(dispatch->schedule,
	    forward->ticket, true, dispatch_now_ms()));
	return action == TICKET_INTERRUPT || (action == TICKET_MOVE &&
	    (!started || forward_can_resume(forward)));
}

/*
 * Giving up early helps only if another replica can serve the request.  A busy
 * server whose listen queue is full accepts a connection after 1, 3 or 7 s, and
 * a hosted API is far away, perhaps behind a proxy.  A busy node accepts the
 * connection at once, but its router can be slow with the TLS handshake.
 */
static uint64_t
connect_limit_ms(const struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const struct ticket *ticket = forward->ticket;
	const char *model = forward->request->model;
	struct replica_needs needs = ticket->needs;

	if (forward->in_remote_cluster || (!ticket->result.is_local &&
	    (forward->direct || !upstream_has_reached_peer(forward->outgoing))))
		return UPSTREAM_CONNECT_MS;
	if (alias_hosted_part(model) != NULL)
		return LONG_CONNECT_MS;
	if (alias_has_fallback(forward->request))
		return UPSTREAM_CONNECT_MS;
	return DISPATCH_LOCKED(dispatch, schedule_takers(dispatch->schedule,
	    model, ticket->kinds, &needs, dispatch_now_ms())) > 1 ?
	    UPSTREAM_CONNECT_MS : LONG_CONNECT_MS;
}

static void
check_silence(struct forward *forward, uint64_t stalled_ms, bool connected)
{
	uint64_t limit_ms = connected ?
	    forward->worker->config->router.silence_time_ms :
	    connect_limit_ms(forward);

	if (stalled_ms < limit_ms ||
	    (connected && is_progressing(forward, limit_ms)))
		return;
	if (!connected && upstream_try_next_address(forward->outgoing))
		return;
	upstream_stop(forward->outgoing);
	forward->ticket->report.has_stalled = true;
	forward_failed(forward, !connected, connected ? "the backend was "
	    "silent for too long" : "the backend is not responding");
}

/*
 * Only the router that received the request cancels it.  That router would
 * retry a request that a peer had ended.
 */
static bool
is_cancelled(const struct forward *forward)
{
	uint64_t key = atomic_load(&forward->worker->router->cancelled);

	return key != 0 && !forward->request->caller.peer &&
	    key == router_cancel_key(forward->ticket->result.node,
	    forward->request->id);
}

/* End the request without a retry, and without blaming the backend. */
static void
cancel(struct forward *forward)
{
	static const char why[] = "an operator cancelled the request, because "
	    "it blocked others";

	upstream_stop(forward->outgoing);
	forward->outgoing = NULL;
	if (forward->request->started)
		forward_interrupt(forward, why);
	else
		response_fail(forward->request, 503,
		    DROVER_REQUEST_OUTCOME_INTERRUPTED, why);
}

/*
 * An intercepted client would have waited for its server as long as it liked,
 * so only connecting has a time limit.  The scheduler still needs to see the
 * progress.
 */
static void
poll_verbatim(struct forward *forward, uint64_t stalled_ms, bool connected)
{
	enum ticket_outcome outcome;

	(void)is_lost(forward, stalled_ms, &outcome);
	if (!connected && stalled_ms >= WORKER_SWEEP_MS)
		forward_intercepted_recheck(forward->request);
	if (!connected && stalled_ms >= LONG_CONNECT_MS) {
		upstream_stop(forward->outgoing);
		forward_failed(forward, true, "the backend is not responding");
	} else if (stalled_ms >= HANG_CHECK_MS &&
	    forward_intercepted_should_move(forward)) {
		upstream_stop(forward->outgoing);
		forward_retry(forward, TICKET_MOVED);
	} else if (stalled_ms >= HANG_CHECK_MS && stand_in_is_due(forward)) {
		upstream_stop(forward->outgoing);
		forward->outgoing = NULL;
		if (!stand_in_respond(forward->request))
			forward_failed(forward, false, "the backend is hung");
	}
}

/* Check timeouts, and whether another backend should be tried. */
static void
on_poll(struct forward *forward)
{
	struct upstream_request *outgoing = forward->outgoing;
	enum ticket_outcome outcome;
	uint64_t silent_ms, stalled_ms;
	bool connected;

	if (outgoing == NULL) {
		if (!forward_stop_awaiting(forward))
			send_queue_position(forward);
		return;
	}
	silent_ms = upstream_silent_ms(outgoing, &connected);
	stalled_ms = time_stalled_ms(forward, silent_ms);
	if (is_cancelled(forward)) {
		cancel(forward);
	} else if (forward->request->routing.verbatim) {
		poll_verbatim(forward, stalled_ms, connected);
	} else if (is_lost(forward, stalled_ms, &outcome)) {
		upstream_stop(outgoing);
		forward_retry(forward, outcome);
	} else if (is_hung(forward, silent_ms)) {
		upstream_stop(outgoing);
		forward->outgoing = NULL;
		response_add_header(forward->request, "Retry-After", "10");
		response_fail(forward->request, 503,
		    DROVER_REQUEST_OUTCOME_BACKEND_FAILED,
		    "the backend is not responding");
	} else if (is_cut_off(forward, silent_ms)) {
		forward_abort(forward, "the remote cluster is not responding");
	} else if (is_on_lost_node(forward, silent_ms) ||
	    upstream_is_dead(outgoing)) {
		forward_abort(forward, "the backend's node is unreachable");
	} else if (is_stalled(forward, stalled_ms)) {
		forward_stalled(forward);
	} else if (!forward->paused) {
		start_hedge(forward);
		check_silence(forward, stalled_ms, connected);
	} else if (forward->resume != NULL) {
		resume_limit_text(forward->resume, RESUME_SLOW_BYTES_MAX);
	}
}

void
forward_free(struct forward *forward)
{
	struct forward *rival;

	if (forward == NULL)
		return;
	rival = forward->rival;
	if (rival != NULL) {
		forward->rival = rival->rival = NULL;
		forward_free(rival);
	}
	if (forward->outgoing != NULL)
		upstream_stop(forward->outgoing);
	if (!forward->direct && !forward->ended)
		(void)dispatch_end(forward, TICKET_LEFT, false);
	forward_reset(forward);
	forward_adapt_end(forward);
	free(forward->body);
	resume_free(forward->resume);
	if (forward->is_hedge)
		free(forward);
	else
		worker_release(forward->worker, forward, sizeof(*forward));
}

static void
on_describe(const struct forward *forward, struct drover_request_row *row)
{
	const struct request *request = forward->request;
	uint64_t silent_ms = uv_now(&forward->worker->loop) -
	    forward->progress_ms;

	/* The present silence of a stream outranks its earlier delays. */
	if (forward->streams && forward->activity.seen && row->tokens > 0 &&
	    row->state < DROVER_REQUEST_STATE_DONE &&
	    silent_ms >= SPEED_SILENCE_MS) {
		row->cause = forward->paused ? DROVER_DELAY_CLIENT :
		    DROVER_DELAY_UNKNOWN;
		row->cause_time = (double)silent_ms;
	}
	/* Keep-alive comments do not count as the first token. */
	if (forward->streams && forward->tail_bytes > 0 &&
	    !forward->activity.seen)
		row->ttft = NAN;
	if (request->response.state == DROVER_REQUEST_STATE_RUNNING &&
	    !forward->direct)
		row->given = request->arrived_ns + NS_PER_MS *
		    (request->ticket.attempt.dispatched_ms -
		    request->arrived_ms);
}

static void
on_free(struct forward *forward, bool client_left)
{
	count_pause(forward);
	if (client_left)
		forward_accept_delivered(forward);
	if (!forward->request->usage.charged)
		forward_charge(forward, false);
	if (client_left)
		load_take_over(forward);
	forward_free(forward);
}

static const struct forward_ops forward_ops = {
	.poll = on_poll,
	.drained = on_drained,
	.describe = on_describe,
	.body_part = upload_part,
	.body_end = upload_end,
	.cancel = forward_cancel,
	.free = on_free,
};
