/*
 * Keep a stream in the queue while its backend is busy with earlier prompts.
 * It would wait just as long inside the server, but in the queue, a shorter
 * prompt can pass it and another backend can take it.
 *
 * That would slow down a server that processes prompts in parallel.  A route is
 * therefore paced only for a number of requests after it has shown that one
 * prompt delays the next.  The first overlap after that repeats the test.
 *
 * On a compute-bound server, such as a CPU, a prompt also stalls the running
 * responses, and batching saves little.  There, a request also waits for those
 * responses if they need less time than its prompt would take from them.  Only
 * the router on the server's node sees all of them, so it also holds the
 * requests that other routers forward.
 */
#include "schedule/internal.h"

/* A prompt is sent this early, so that the server never has to wait for it. */
#define LEAD_MS		100
/* A long queue extends that time, since prompts are cheaper in batches. */
#define LEAD_EACH_MS	20
#define LEAD_MAX_MS	1000
#define PACED_REQUESTS	64
/* A first token counts as delayed after this multiple of the normal time. */
#define DELAYED		1.5f
#define WEIGHT		0.2f	/* of the newest sample */
/*
 * A server is compute-bound if it processes fewer than this many prompt tokens
 * in the time of one output token.  A CPU manages about 5, and a GPU over 100.
 */
#define COMPUTE_BOUND_TOKENS	32
/* The speed of a shorter prompt is mostly fixed overhead, even on a GPU. */
#define SLOW_PROMPT_MS	200
/* A stream that did not run alone raises the token time by at most this. */
#define SHARED_GROWTH	1.05f
/* A larger batch is not worth draining, so no further responses are counted. */
#define STALLED_MAX	4
/* Free slots are used once a request has waited 1/3 of the queue time. */
#define WAIT_DIVISOR	3

bool
pace_is_compute_bound(const struct sched_route *route)
{
	const struct route_pace *pace = &route->pace;

	return pace->requests_left > 0 && pace->token_ms > 0 && pace->token_ms <
	    COMPUTE_BOUND_TOKENS * prompt_token_ms(route, false);
}

static bool
is_paced(const struct ticket *ticket, const struct sched_route *route)
{
	if (route->pace.requests_left == 0 ||
	    route->model->rule->policy != SCHEDULE_AUTO ||
	    (ticket_is_pinned(ticket) && !ticket->forwarded))
		return false;
	/* Only the server can time the prompt of a non-streaming response. */
	if (ticket->non_streaming || route->silence.whole > 0)
		return route->pace.slow_prompts && pace_is_compute_bound(route);
	return !ticket->forwarded || pace_is_compute_bound(route);
}

bool
pace_keeps_forwarded(const struct ticket *ticket,
    const struct sched_model *model)
{
	const struct sched_route *route;
	uint32_t i;

	for (i = 0; i < model->loaded; i++) {
		route = model->routes[i];
		if (route->is_local && replica_check(route, ticket,
		    &ticket->needs) == REPLICA_SUITS)
			return is_paced(ticket, route) && route->in_flight +
			    model->queue.count < route_limit(route);
	}
	return false;
}

static float
generation_ms(const struct sched_route *route)
{
	return route->model->mean_tokens * route->pace.token_ms;
}

static float
others_queued(const struct ticket *ticket, const struct sched_model *model)
{
	return (float)model->queue.count - (ticket->state == TICKET_WAITS);
}

/*
 * Return until when a prompt that takes own_ms should wait for the running
 * responses, or 0.  Their length is unknown, so the wait ends when it has cost
 * as much as the stall that it avoids.
 */
static int64_t
drain_deadline_ms(const struct ticket *ticket, const struct sched_route *route,
    float own_ms, int64_t now_ms)
{
	const struct sched_model *model = route->model;
	int64_t allowed_ms = ticket->wait.due_ms - ticket->wait.queued_ms;
	int64_t start_ms = route->prompts.finished_ms;
	float stall_ms = own_ms * (float)MIN(route->in_flight, STALLED_MAX);

	if (!pace_is_compute_bound(route) || ticket->class == SCHEDULE_URGENT)
		return 0;
	if (generation_ms(route) >= stall_ms)
		return 0;
	if (queue_longest_ms(&model->queue, now_ms) > allowed_ms / WAIT_DIVISOR)
		return 0;
	if (route->silence.owed > 0)
		start_ms = route->prompts.end_ms;
	return start_ms + (int64_t)stall_ms;
}

float
pace_wait_ms(const struct ticket *ticket, const struct sched_route *route,
    float own_ms, int64_t now_ms)
{
	float left_ms = (float)(route->prompts.end_ms - now_ms);
	float wait_ms = MAX(0, left_ms);

	if (!pace_is_compute_bound(route) || !is_paced(ticket, route))
		return wait_ms;
	/* An overdue prompt probably needs as long again. */
	if (route->silence.owed > route->silence.whole && left_ms < 0)
		wait_ms = -left_ms;
	/*
	 * Count the delay to the other queued requests.  Otherwise all of them
	 * would wait for the fastest server while the slower ones are idle.
	 */
	if (ticket->cache.affinity_backend != route->id &&
	    drain_deadline_ms(ticket, route, own_ms, now_ms) > now_ms)
		wait_ms += others_queued(ticket, route->model) *
		    (own_ms + generation_ms(route));
	return wait_ms;
}

static int64_t
lead_ms(const struct sched_route *route)
{
	const struct sched_model *model = route->model;

	if (model_has_target(model) || pace_is_compute_bound(route))
		return LEAD_MS;
	return MIN(LEAD_MS + LEAD_EACH_MS * (int64_t)model->queue.count,
	    LEAD_MAX_MS);
}

bool
pace_holds(const struct ticket *ticket, struct route_search *search,
    int64_t now_ms)
{
	const struct sched_route *route = search->route;
	float own_ms = search->prompt_ms;
	int64_t until_ms;

	if (!is_paced(ticket, route))
		return false;
	/* The search has no prediction for a prompt that was not parsed. */
	if (ticket->forwarded)
		own_ms = prompt_ms(ticket, route,
		    MIN(ticket->cached_tokens, ticket->prompt_tokens), now_ms);
	until_ms = drain_deadline_ms(ticket, route, own_ms, now_ms);
	/* A non-streaming response does not show when its prompt is done. */
	if (route->silence.whole == 0)
		until_ms = MAX(until_ms,
		    route->prompts.end_ms - lead_ms(route));
	/* A request must not time out while a slot is free. */
	until_ms = MIN(until_ms,
	    (ticket->wait.queued_ms + ticket->wait.due_ms) / 2);
	if (until_ms <= now_ms)
		return false;
	search->later_ms = MIN(until_ms, search->later_ms);
	search->hold = HOLD_PROMPTS;
	return true;
}

/*
 * Running requests one at a time shortens them, which must not make a brief
 * burst look like overload.  While the queued requests would fit in the slots,
 * use the duration that they would have there.
 */
int64_t
pace_duration_ms(const struct sched_model *model)
{
	uint32_t running = MAX(1, model_in_flight(model));

	if (!model->compute_bound || running >= model->limit ||
	    model->queue.count > model->limit)
		return (int64_t)model->mean_ms;
	return (int64_t)model->mean_ms * model->limit / running;
}

void
pace_given(struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	ticket->attempt.overlaps = route->prompts.end_ms - LEAD_MS > now_ms;
	route->model->compute_bound = pace_is_compute_bound(route);
	if (route->pace.requests_left > 0)
		route->pace.requests_left--;
}

void
pace_began(const struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	float ms = (float)(now_ms - ticket->attempt.dispatched_ms);

	if (ticket->attempt.cold || route->replica.cloud ||
	    route->in_remote_cluster)
		return;
	if (!ticket->attempt.overlaps)
		route->pace.first_ms += (route->pace.first_ms == 0 ? 1 :
		    WEIGHT) * (ms - route->pace.first_ms);
	else if (route->pace.first_ms > 0 &&
	    ms > DELAYED * route->pace.first_ms)
		route->pace.requests_left = PACED_REQUESTS;
}

/* Return whether the server's own timing shows that it is compute-bound. */
static bool
reports_slow_prompts(const struct ticket *ticket, float token_ms)
{
	float tokens = ticket->report.prompt_speed * token_ms / 1000;

	return tokens > 0 && tokens < COMPUTE_BOUND_TOKENS;
}

/* Other requests can only slow a stream down, so trust its faster samples. */
static void
learn_token_time(struct route_pace *pace, float ms, bool alone)
{
	if (pace->token_ms == 0)
		pace->token_ms = ms;
	else if (alone)
		pace->token_ms = (pace->token_ms + ms) / 2;
	else
		pace->token_ms = MIN(ms, SHARED_GROWTH * pace->token_ms);
}

/* Learn from the server's own timing of a response. */
static void
learn_from_report(struct route_pace *pace, const struct ticket *ticket,
    float token_ms, bool alone)
{
	const struct ticket_report *report = &ticket->report;
	bool stalled = !alone && token_ms > DELAYED * pace->token_ms;
	bool starts;

	if (report->prompt_speed > 0)
		pace->slow_prompts =
		    reports_slow_prompts(ticket, pace->token_ms) &&
		    1000 * (float)report->prompt_counted >=
		    SLOW_PROMPT_MS * report->prompt_speed;
	/*
	 * Do not wait for a burst to show that prompts collide.  Without
	 * streaming, a stalled response replaces the test of pace_began().
	 */
	if (ticket->non_streaming)
		starts = pace->slow_prompts && (!pace->reported || stalled);
	else
		starts = !pace->reported &&
		    reports_slow_prompts(ticket, token_ms);
	if (starts) {
		pace->reported = true;
		pace->requests_left = PACED_REQUESTS;
	}
}

void
pace_ended(const struct ticket *ticket, unsigned int tokens, bool alone,
    int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	float ms = ticket->report.generation_ms;

	if (tokens < 2 || route->replica.cloud || route->in_remote_cluster)
		return;
	if (ticket->attempt.began && !ticket->non_streaming)
		ms = (float)(now_ms - ticket->attempt.began_ms);
	ms /= (float)(tokens - 1);
	/* Tokens that arrive in a burst do not show the server's speed. */
	if (ms < 1)
		return;
	learn_token_time(&route->pace, ms, alone);
	learn_from_report(&route->pace, ticket, ms, alone);
}
