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
/*
 * A server is compute-bound if it processes fewer than this many prompt tokens
 * in the time of one output token.  A CPU manages about 5, and a GPU over 100.
 */
#define COMPUTE_BOUND_TOKENS	32
/* The speed of a shorter prompt is mostly fixed overhead, even on a GPU. */
#define SLOW_PROMPT_MS	200
/* A larger batch is not worth draining, so no further responses are counted. */
#define STALLED_MAX	4
/* Free slots are used once a request has waited 1/3 of the queue time. */
#define WAIT_DIVISOR	3

bool
pace_is_compute_bound(const struct sched_route *route)
{
	float token_ms = route->speed.alone_token_ms;

	return route->pace.requests_left > 0 && token_ms > 0 &&
	    token_ms < COMPUTE_BOUND_TOKENS *
	    speed_prompt_token_ms(&route->speed, false) &&
	    rule_is_on(RULE_COMPUTE_BOUND);
}

static bool
is_paced(const struct ticket *ticket, const struct sched_route *route)
{
	if (route->pace.requests_left == 0 || !rule_is_on(RULE_PACING) ||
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
	return route->model->mean_tokens * route->speed.alone_token_ms;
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
	float wait_ms = (float)MAX(0, route->prompts.end_ms - now_ms);

	if (!pace_is_compute_bound(route) || !is_paced(ticket, route))
		return wait_ms;
	/*
	 * Count the delay to the other queued requests.  Otherwise all of them
	 * would wait for the fastest server while the slower ones are idle.
	 */
	if (ticket->cache.affinity_backend != route->id &&
	    rule_is_on(RULE_OTHERS_QUEUED) &&
	    drain_deadline_ms(ticket, route, own_ms, now_ms) > now_ms)
		wait_ms += others_queued(ticket, route->model) *
		    (own_ms + generation_ms(route));
	return wait_ms;
}

static int64_t
lead_ms(const struct sched_route *route)
{
	const struct sched_model *model = route->model;

	if (model_has_target(model) || pace_is_compute_bound(route) ||
	    !rule_is_on(RULE_PROMPT_BATCHES))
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

	/* Ollama would evict the model in the pause. */
	if (!is_paced(ticket, route) || backlog_has_rival(route) ||
	    eviction_releases(route, ticket, now_ms))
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

void
pace_given(struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	ticket->attempt.overlaps = route->prompts.end_ms - LEAD_MS > now_ms;
	if (route->pace.requests_left > 0)
		route->pace.requests_left--;
}

void
pace_began(const struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	float ms = (float)(now_ms - ticket->attempt.dispatched_ms);
	float normal_ms = route->speed.first.ms;

	if (ticket->attempt.cold || route->replica.cloud ||
	    route->in_remote_cluster)
		return;
	if (ticket->attempt.overlaps && normal_ms > 0 &&
	    ms > DELAYED * normal_ms)
		route->pace.requests_left = PACED_REQUESTS;
}

/* Return whether the server's own timing shows that it is compute-bound. */
static bool
reports_slow_prompts(const struct ticket *ticket, float token_ms)
{
	float tokens = ticket->report.prompt_speed * token_ms / 1000;

	return tokens > 0 && tokens < COMPUTE_BOUND_TOKENS;
}

void
pace_ended(const struct ticket *ticket, float token_ms, bool alone)
{
	struct sched_route *route = ticket->route;
	struct route_pace *pace = &route->pace;
	const struct ticket_report *report = &ticket->report;
	float alone_ms = route->speed.alone_token_ms;
	bool stalled = !alone && token_ms > DELAYED * alone_ms;
	bool starts;

	if (route->replica.cloud || route->in_remote_cluster)
		return;
	if (report->prompt_speed > 0)
		pace->slow_prompts =
		    reports_slow_prompts(ticket, alone_ms) &&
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
