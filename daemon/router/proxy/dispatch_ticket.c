/* Thread-safe wrappers for the scheduler calls on a forward's ticket. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "process/log.h"
#include "protocol/outcome.h"
#include "protocol/prompt_size.h"
#include "replica/name.h"
#include "router/engine/dispatch.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/revival.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"

/* Pass the errors of backends to the scheduler; see schedule/failure.h. */

/* The upper limit of circuit_breaker.reset_timeout. */
#define BACKOFF_MAX_MS	3600000
/* How often a request is queued again after a 429 that may mean "busy". */
#define LIMITED_MAX	2

static struct load_options
options_of(const struct forward *forward)
{
	const struct request *request = forward->request;
	const struct json_part body = request_body(request);
	struct json_index spare;

	return load_options_parse(json_index_reuse(&request->fields.index, body,
	    &spare));
}

/*
 * Check whether a 429 means that a quota is exhausted.  A local server that is
 * merely busy also sends 429, but only until a slot is free.  The key limits of
 * a remote cluster are treated as "busy" too.
 */
static bool
is_quota(struct forward *forward)
{
	struct ticket *ticket = forward->ticket;

	if (ticket->result.cloud || model_name_is_cloud(ticket->model))
		return true;
	return !forward->in_remote_cluster && (ticket->report.declined ==
	    TICKET_DECLINED_QUOTA || ticket->result.retry_after_ms > 1000 ||
	    ++ticket->report.limited > LIMITED_MAX);
}

/* Record why it was declined.  Returns true to try another replica. */
static bool
is_declined(struct forward *forward)
{
	struct ticket *ticket = forward->ticket;
	bool declined;

	ticket->report.declined = decline_parse(forward->status,
	    forward->error != NULL ? forward->error : "", forward->error_bytes,
	    &ticket->report.demanded);
	if (forward->status == 429) {
		declined = is_quota(forward);
		/*
		 * A peer's request is not retried here; the peer counts the
		 * attempts.
		 */
		ticket->report.declined = declined ||
		    forward->request->caller.peer ? TICKET_DECLINED_QUOTA :
		    TICKET_DECLINED_NONE;
		return declined;
	}
	/* Ignore a refusal that any other replica would repeat. */
	if (ticket->report.declined == TICKET_DECLINED_CONTEXT ?
	    ticket->needs.sets_context && forward->kind == SCHEDULE_OLLAMA :
	    (ticket->report.demanded & ticket->needs.capabilities) == 0)
		ticket->report.declined = TICKET_DECLINED_NONE;
	return ticket->report.declined != TICKET_DECLINED_NONE;
}

/* Get the error message that ends a stream, or return false if it is cut. */
static bool
get_late_message(const struct forward *forward, char *message, size_t size)
{
	/* The tail is in order only if the response has ended. */
	if (forward->is_error || !forward->framed || (forward->tail_at != 0 &&
	    forward->tail_bytes == FORWARD_TAIL_BYTES))
		return false;
	outcome_last_message(forward->tail, forward->tail_bytes, message, size);
	return true;
}

/*
 * Parse the error at the end of a stream, if it says that the model cannot be
 * loaded.  llama-swap sends status 200 and progress messages before it knows.
 */
static bool
parse_late_load_error(const struct forward *forward, struct ticket_error *error,
    bool demanding)
{
	char message[sizeof(error->message)];
	bool cold = forward->ticket->attempt.cold;

	if (!get_late_message(forward, message, sizeof(message)))
		return false;
	/* Some of the messages also describe the crash of a loaded model. */
	load_error_parse(error, forward->status, message, strlen(message),
	    demanding || !cold);
	return error->kind == TICKET_ERROR_LOAD ||
	    (cold && error->kind == TICKET_ERROR_OPTIONS);
}

static bool
is_crowded(const struct forward *forward)
{
	char message[SCHEDULE_ERROR_BYTES] = "";

	if (forward->error != NULL)
		outcome_message(forward->error, forward->error_bytes, message,
		    sizeof(message));
	else
		(void)get_late_message(forward, message, sizeof(message));
	return decline_is_exhaustion(message);
}

static struct ticket_size
measure_request(const struct request *request)
{
	struct request_fields fields;
	const char *why;

	if (request->kind != KIND_GENERATE && request->kind != KIND_AGENT)
		return (struct ticket_size){ .results = 1 };
	if (request->fields.index.json.at == request->body.data)
		return prompt_size_measure(&request->fields);
	/* A peer's request is passed on without being parsed. */
	if (fields_read(&fields, request->body.data, request->body.bytes,
	    &why) != 0)
		return (struct ticket_size){ .results = 1 };
	return prompt_size_measure(&fields);
}

/* Compute the properties in a mask of enum dispatch_scrutiny. */
static void
scrutinize(struct forward *forward, unsigned int wanted)
{
	struct ticket *ticket = forward->ticket;

	if ((wanted & DISPATCH_SHAPES) != 0)
		forward_record_shape(forward);
	if ((wanted & DISPATCH_SIZES) != 0 && ticket->size.results == 0 &&
	    (ticket->kinds & SCHEDULE_LLAMA_SERVER) != 0 &&
	    forward->request->body.bytes > 0)
		ticket->size = measure_request(forward->request);
}

/* Compute these properties for this request, and for all later ones. */
static void
start_scrutiny(struct forward *forward, unsigned int wanted)
{
	atomic_fetch_or(&forward->worker->router->dispatch.scrutiny, wanted);
	scrutinize(forward, wanted);
}

/*
 * Parse any error from the backend into *error, and attach it to the ticket.
 * Returns the outcome to report to the scheduler.
 */
static enum ticket_outcome
dispatch_attach_error(struct forward *forward, enum ticket_outcome outcome,
    struct ticket_error *error)
{
	struct load_options options;
	bool is_late;

	forward->ticket->report.declined = TICKET_DECLINED_NONE;
	if (forward->is_error && outcome != TICKET_LEFT && is_declined(forward))
		return TICKET_UNABLE;
	if ((outcome != TICKET_ERROR && outcome != TICKET_FAILED) ||
	    (forward->status >= 400 && forward->status < 500))
		return outcome;
	if (is_crowded(forward)) {
		start_scrutiny(forward, DISPATCH_SIZES);
		return TICKET_CROWDED;
	}
	start_scrutiny(forward, DISPATCH_SHAPES);
	options = options_of(forward);
	is_late = parse_late_load_error(forward, error, options.demanding);
	if (!is_late)
		load_error_parse(error, forward->status,
		    forward->error != NULL ? forward->error : "",
		    forward->error_bytes, options.demanding);
	error->name = forward_name_error(forward, is_late);
	forward->ticket->report.error = error;
	/* A probe does not run the model, so it has found the runner dead. */
	if (forward->kind == SCHEDULE_OLLAMA && !is_late &&
	    (load_error_is_unreached(error, !forward->ticket->attempt.cold) ||
	    (forward->probing && error->is_crash))) {
		error->kind = TICKET_ERROR_OTHER;
		forward_redact(forward, error->message, sizeof(error->message));
		return TICKET_UNREACHED;
	}
	/* A model that has failed to load has not seen the prompt. */
	if (error->kind == TICKET_ERROR_OTHER) {
		forward_redact(forward, error->message, sizeof(error->message));
		return outcome;
	}
	secret_remove(error->message, sizeof(error->message), NULL,
	    SECRET_MARK);
	forward->ticket->load_key = options.key;
	atomic_store(&forward->worker->router->dispatch.load_error_ms,
	    dispatch_now_ms());
	/* Try another replica, but do not count it against the backend. */
	return TICKET_UNABLE;
}

void
dispatch_repeat_error(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	struct ticket_error error = { .status = 500 };

	str_clip(error.message, sizeof(error.message),
	    forward->ticket->result.why);
	(void)DISPATCH_LOCKED(dispatch, schedule_load_error(dispatch->schedule,
	    forward->ticket, &error, dispatch_now_ms()));
	forward_keep_error(forward->request, error.name, error.message);
	response_fail(forward->request, error.status,
	    DROVER_REQUEST_OUTCOME_BACKEND_ERROR, error.message);
}

enum ticket_state
dispatch_submit(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const char *caller = forward->request->caller.name;
	int64_t now_ms, error_ms = atomic_load_explicit(
	    &dispatch->load_error_ms, memory_order_relaxed);
	unsigned int scrutiny = atomic_load_explicit(&dispatch->scrutiny,
	    memory_order_relaxed);
	enum ticket_state state;

	if (scrutiny != 0)
		scrutinize(forward, scrutiny);
	forward->ticket->caller = hash_mix(hash_string(HASH_START, caller));
	/* The key requires a scan of the body, so skip it if no load failed. */
	forward->ticket->load_key = error_ms != 0 && dispatch_now_ms() -
	    error_ms < BACKOFF_MAX_MS ? options_of(forward).key : 0;
	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	if (dispatch->has_stopped)
		revival_try(dispatch, forward->ticket->model, now_ms);
	state = ticket_ask(dispatch->schedule, forward->ticket, now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
	return state;
}

/*
 * Copy the response's progress to the ticket.  This is not done for every
 * token.
 */
static void
update_ticket(struct forward *forward)
{
	forward->ticket->report.client_paused = forward->held;
	forward->ticket->report.stream_events = forward->activity.events;
	if (forward->streams)
		forward->ticket->report.repeated_tokens =
		    forward->repeats.count;
}

void
dispatch_began(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	int64_t now_ms = dispatch_now_ms();

	uv_mutex_lock(&dispatch->mutex);
	forward->ticket->report.stream_events = forward->activity.events;
	forward->ticket->report.awaits_token = forward->repeats.tokens == 0;
	ticket_began(dispatch->schedule, forward->ticket, now_ms);
	/* A queued request may have been waiting for this prompt. */
	dispatch_wake_waiters(dispatch, now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
}

void
dispatch_first_token(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;

	uv_mutex_lock(&dispatch->mutex);
	ticket_first_token(dispatch->schedule, forward->ticket,
	    dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
}

bool
dispatch_is_lost(struct forward *forward, bool began,
    enum ticket_outcome *outcome)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	int64_t now_ms = dispatch_now_ms();
	enum ticket_action action = TICKET_KEEP;

	uv_mutex_lock(&dispatch->mutex);
	if (began) {
		update_ticket(forward);
		forward->held = forward->paused;
		ticket_goes_on(dispatch->schedule, forward->ticket, now_ms);
	} else
		action = ticket_check(dispatch->schedule, forward->ticket,
		    false, now_ms);
	uv_mutex_unlock(&dispatch->mutex);
	*outcome = action == TICKET_MOVE ? TICKET_MOVED : TICKET_HUNG;
	return action != TICKET_KEEP;
}

bool
dispatch_hangs(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const struct ticket *ticket = forward->ticket;

	return DISPATCH_LOCKED(dispatch, schedule_hangs(dispatch->schedule,
	    ticket->result.node, ticket->result.backend, dispatch_now_ms()));
}

/* Record why a backend was abandoned, and how much time that has cost. */
static void
log_outcome(const struct forward *forward, enum ticket_outcome outcome)
{
	static const char *const words[] = {
		[TICKET_ERROR] = "returned an error",
		[TICKET_UNABLE] = "cannot serve this request",
		[TICKET_BUSY] = "is busy",
		[TICKET_UNREACHED] = "is unreachable",
		[TICKET_MOVED] = "has sent nothing yet",
		[TICKET_HUNG] = "is hung",
		[TICKET_FAILED] = "failed",
		[TICKET_CROWDED] = "has run out of context",
		[TICKET_SKIPPED] = "cannot be used",
	};
	const struct ticket *ticket = forward->ticket;
	struct request *request = forward->request;
	int64_t kept_ms = 0;

	if (words[outcome] == NULL)
		return;
	log_debug("%s: %s on %s %s", request->id, ticket->result.backend,
	    ticket->result.node, words[outcome]);
	if (forward->rival != NULL)
		return;
	request->response.failed_ms = ticket->attempt.dispatched_ms;
	if (ticket->attempt.began)
		kept_ms = MAX(0, (int64_t)forward->progress_ms -
		    ticket->attempt.began_ms);
	request->response.facts.resumed_ms += (float)kept_ms;
	/* The scheduler counts that time as a wait. */
	if (outcome != TICKET_BUSY || !ticket->wait.patient)
		request->response.facts.retry_ms += (float)(dispatch_now_ms() -
		    ticket->attempt.dispatched_ms - kept_ms);
	str_fmt(request->response.facts.failed_on,
	    sizeof(request->response.facts.failed_on), "%s/%s",
	    CLIP(ticket->result.node, 22), CLIP(ticket->result.backend, 23));
}

enum ticket_state
dispatch_end(struct forward *forward, enum ticket_outcome outcome, bool again)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	unsigned int tokens = forward_token_count(forward);
	struct ticket_error error;
	enum ticket_state state;
	int64_t now_ms;

	log_outcome(forward, outcome);
	outcome = dispatch_attach_error(forward, outcome, &error);
	if (outcome != TICKET_LEFT)
		forward->request->routing.backend_erred =
		    outcome == TICKET_ERROR || outcome == TICKET_CROWDED;
	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	update_ticket(forward);
	forward->held = false;
	dispatch_cancel_wakeup(&forward->request->routing.waiter);
	state = ticket_end(dispatch->schedule, forward->ticket, outcome,
	    again, tokens, now_ms);
	forward->ticket->report.error = NULL;
	dispatch_wake_waiters(dispatch, now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
	forward->ended = !again;
	return state;
}
