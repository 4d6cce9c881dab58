/* End an attempt, and decide whether another backend may be tried. */
#include <assert.h>
#include <stdio.h>

#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"

#define AT_ONCE_MS	100
/* Stop asking a server whose new digest never reaches the table. */
#define OUTDATED_ATTEMPTS_MAX	8
#define MEAN_WEIGHT	0.1f	/* weight of the newest sample */

/*
 * Return whether another backend has a free slot that no queued request needs,
 * or is using less than half of its limit.
 */
static bool
has_idle_route(struct schedule *schedule, const struct sched_model *model,
    const struct ticket *ticket, int64_t now_ms)
{
	const struct sched_route *route =
	    route_search_run(schedule, model, ticket, now_ms).route;

	return route != NULL && (model->queue.count == 0 ||
	    2 * (route->in_flight + route->others) < route_limit(route));
}

/*
 * Return whether the backend immediately rejected a request that it should
 * support. Such an attempt has caused no load.
 */
static bool
was_refused_at_once(const struct ticket *ticket,
    const struct sched_route *route, enum ticket_outcome outcome,
    int64_t now_ms)
{
	return outcome == TICKET_ERROR &&
	    now_ms - ticket->attempt.dispatched_ms <= AT_ONCE_MS &&
	    (route->blame == NULL || blame_is_able(route->blame,
	    ticket->report.shape, ticket->prompt_tokens));
}

/*
 * Resuming requires the same weights, but not the same server version.  An
 * Ollama with less context would drop messages that the first server has seen.
 */
void
ticket_require_weights(struct ticket *ticket, const struct sched_route *failed)
{
	if (!weights_are_set(&ticket->needs.like))
		ticket->needs.like = failed->replica.identity;
	ticket->needs.like.server = 0;
	replica_keep_context(ticket, failed);
}

/*
 * Return whether a partial response may continue on another backend.  That
 * costs little more than finishing it would have, so it needs no retry budget.
 */
static bool
may_resume(const struct schedule *schedule, struct ticket *ticket,
    const struct sched_route *failed)
{
	if (ticket_is_pinned(ticket) || schedule->options.once)
		return false;
	ticket_require_weights(ticket, failed);
	ticket->retry.tried[0] = failed->id;
	ticket->retry.tries = 1;
	ticket->retry.refused_by = 0;
	ticket->retry.used = true;
	return true;
}

/* Return whether another backend may be tried, and exclude the failed one. */
static bool
may_retry(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, const struct sched_route *failed,
    enum ticket_outcome outcome, int64_t now_ms)
{
	if (ticket_is_spent(ticket))
		return false;
	if (ticket->report.resumes && ticket->attempt.began)
		return may_resume(schedule, ticket, failed);
	if (ticket_is_pinned(ticket) ||
	    ticket->retry.tries == ARRAY_SIZE(ticket->retry.tried))
		return false;
	/* Every backend is expected to reject requests of this shape. */
	if (outcome == TICKET_ERROR && ticket->report.shape != 0 &&
	    ticket->report.shape == model->faulty)
		return false;
	ticket->retry.tried[ticket->retry.tries++] = failed->id;
	/*
	 * These retries need no budget.  An unreached or skipped backend did no
	 * work, a moved request has a better route, and trials are rare.
	 */
	if (outcome == TICKET_UNREACHED || outcome == TICKET_SKIPPED ||
	    outcome == TICKET_MOVED || ticket->retry.is_free)
		return true;
	if (ticket->report.declined > TICKET_DECLINED_QUOTA)
		return !schedule->options.once;
	if (ticket->retry.used || schedule->options.once)
		return false;
	if (!was_refused_at_once(ticket, failed, outcome, now_ms) &&
	    !retry_spend(&model->retry, ticket_tokens(ticket),
	    has_idle_route(schedule, model, ticket, now_ms), now_ms))
		return false;
	ticket->retry.used = true;
	return true;
}

/* Retry after a failure.  Returns TICKET_ENDED if there is no other backend. */
static enum ticket_state
try_another(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	struct route_search search = route_search_run(schedule, model, ticket,
	    now_ms);

	if (search.route == NULL && !search.may_accept_soon)
		return TICKET_ENDED;
	model->retries++;
	return ticket_resubmit(schedule, model, ticket, now_ms);
}

/* Replace the routing reason with a description of the failure. */
static void
describe_failure(struct ticket *ticket, enum ticket_outcome outcome)
{
	str_fmt(ticket->result.why, sizeof(ticket->result.why),
	    "%s on %s %s%s", CLIP(ticket->result.backend, 38),
	    CLIP(ticket->result.node, 38),
	    outcome == TICKET_UNREACHED ? "could not be reached" : "failed",
	    ticket->result.attempts > 1 ? ", after another had failed" : "");
	ticket->result.outcome = DROVER_REQUEST_OUTCOME_BACKEND_FAILED;
}

/*
 * Retry an error response elsewhere, which shows whether the first backend is
 * at fault.  A backend that does not support the request is not blamed.
 */
static enum ticket_state
end_error(struct schedule *schedule, struct ticket *ticket,
    struct sched_route *route, enum ticket_outcome outcome, bool again,
    int64_t now_ms)
{
	struct sched_model *model = route->model;
	enum ticket_state state = TICKET_ENDED;

	if (again && ticket->retry.refused_by == 0 &&
	    may_retry(schedule, model, ticket, route, outcome, now_ms))
		state = try_another(schedule, model, ticket, now_ms);
	if (outcome == TICKET_UNABLE)
		return state;
	if (state == TICKET_RUNS || state == TICKET_WAITS)
		ticket->retry.refused_by = route->id;
	else
		ticket_blame(schedule, ticket, route, now_ms);
	return state;
}

/*
 * Clients that bypass the router can keep a context full, so the last attempt
 * goes to another backend if there is one.
 */
static enum ticket_state
retry_crowded(struct schedule *schedule, struct ticket *ticket,
    const struct sched_route *route, int64_t now_ms)
{
	struct ticket_retry *retry = &ticket->retry;
	enum ticket_state state;

	if (retry->exhaustions == POOL_EXHAUSTIONS_MAX - 1 &&
	    !ticket_is_pinned(ticket) &&
	    retry->tries < ARRAY_SIZE(retry->tried)) {
		retry->tried[retry->tries++] = route->id;
		state = try_another(schedule, route->model, ticket, now_ms);
		if (state != TICKET_ENDED)
			return state;
		retry->tries--;
	}
	return try_another(schedule, route->model, ticket, now_ms);
}

/*
 * The server is healthy and has dropped all its requests, so it may get this
 * one again.  That needs no retry budget, because the pool limits the load.
 */
static enum ticket_state
end_crowded(struct schedule *schedule, struct ticket *ticket,
    const struct sched_route *route, bool again, int64_t now_ms)
{
	enum ticket_state state = TICKET_ENDED;

	if (ticket->report.resumes && ticket->attempt.began)
		ticket_require_weights(ticket, route);
	/* The client's own router retries a forwarded request. */
	if (again && !schedule->options.once && !ticket->forwarded &&
	    ticket->retry.exhaustions < POOL_EXHAUSTIONS_MAX)
		state = retry_crowded(schedule, ticket, route, now_ms);
	if (state == TICKET_ENDED && !ticket->forwarded)
		route->model->clients.failures++;
	return state;
}

static enum ticket_state
end_run(struct schedule *schedule, struct ticket *ticket,
    enum ticket_outcome outcome, bool again, unsigned int tokens,
    int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct sched_model *model = route->model;
	enum ticket_state state = TICKET_ENDED;
	enum replay_harm harm = replay_judge(ticket, outcome, now_ms);
	bool failed = outcome == TICKET_UNREACHED || outcome == TICKET_MOVED ||
	    outcome == TICKET_SKIPPED || outcome == TICKET_FAILED;
	float weight;

	replay_end(ticket, outcome, harm, now_ms);
	replica_learn(ticket);
	ticket_release(schedule, ticket, outcome, tokens, now_ms);
	/* A model that cannot be loaded is not worth waiting for. */
	if (again)
		outage_note_attempt(ticket, route,
		    outcome == TICKET_UNABLE ? REPLAY_HARMLESS : harm);
	if (outcome == TICKET_HUNG && again)
		return ticket_refuse_hung(model, ticket, now_ms);
	if (outcome == TICKET_DONE) {
		weight = model->mean_ms == 0 ? 1 : MEAN_WEIGHT;
		model->mean_ms += weight * ((float)(now_ms -
		    ticket->attempt.dispatched_ms) - model->mean_ms);
		model->mean_tokens += weight *
		    ((float)tokens - model->mean_tokens);
	}
	if (again && (outcome == TICKET_LEFT ? ticket->result.load_only :
	    outcome == TICKET_BUSY &&
	    ticket->report.declined == TICKET_DECLINED_NONE)) {
		ticket->needs.verified |= ticket->result.load_only;
		ticket->result.attempts--;
		/* Another node's queue ranks the request by its whole wait. */
		if (outcome == TICKET_BUSY && ticket->wait.patient)
			ticket->result.waited_ms +=
			    now_ms - ticket->attempt.dispatched_ms;
		return ticket_resubmit(schedule, model, ticket, now_ms);
	}
	if (ticket->report.has_other_weights) {
		ticket->report.has_other_weights = false;
		replica_outdate(route, now_ms);
		if (again && ticket->result.attempts < OUTDATED_ATTEMPTS_MAX)
			return ticket_resubmit(schedule, model, ticket, now_ms);
	}
	if (outcome == TICKET_CROWDED)
		return end_crowded(schedule, ticket, route, again, now_ms);
	if (outcome == TICKET_ERROR || outcome == TICKET_UNABLE)
		return end_error(schedule, ticket, route, outcome, again,
		    now_ms);
	if (again && failed &&
	    may_retry(schedule, model, ticket, route, outcome, now_ms))
		state = try_another(schedule, model, ticket, now_ms);
	if (failed && state == TICKET_ENDED) {
		if (again && ticket->outage.is_enabled)
			ticket->outage.has_failed = !ticket->forwarded;
		else if (!ticket->forwarded)
			model->clients.failures++;
		describe_failure(ticket, outcome);
	}
	return state;
}

enum ticket_state
ticket_end(struct schedule *schedule, struct ticket *ticket,
    enum ticket_outcome outcome, bool again, unsigned int tokens,
    int64_t now_ms)
{
	struct sched_model *model;

	now_ms = schedule_now(schedule, now_ms);
	if (ticket->state == TICKET_WAITS) {
		model = routes_model(&schedule->routes, ticket->model);
		assert(model != NULL);
		if (ticket->result.why[0] == '\0')
			str_fmt(ticket->result.why, sizeof(ticket->result.why),
			    "waited for %s",
			    ticket_hold_text(schedule, ticket));
		queue_drop(&model->queue, ticket);
		ticket_count_wait(ticket, now_ms);
		outage_count_wait(ticket, now_ms);
	} else if (ticket->outage.is_refused || ticket->outage.has_failed) {
		outage_count_loss(schedule, ticket);
	}
	ticket->state = ticket->state != TICKET_RUNS ? TICKET_ENDED :
	    end_run(schedule, ticket, outcome, again, tokens, now_ms);
	return ticket->state;
}
