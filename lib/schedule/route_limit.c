/* Choose the source of a route's concurrency limit, and apply it. */
#include "schedule/internal.h"

/*
 * Ollama has one slot by default, so it gets this time to show that requests
 * queue.  A non-streaming response shows nothing until it ends.
 */
#define EVIDENCE_MS	1000

/* Open a route whose server either batches, or cannot show that it does. */
static void
consider_opening(struct sched_route *route, int64_t now_ms)
{
	if (route->kind != SCHEDULE_OLLAMA || route->replica.cloud)
		slots_open_at(&route->slots, now_ms);
	else if (route->loaded && route->silence.whole > 0 &&
	    route->in_flight >= route->slots.value &&
	    rule_is_on(RULE_OPEN_OLLAMA))
		slots_open_at(&route->slots, now_ms + EVIDENCE_MS);
}

/* Set the route's limited_by field, and return the limit. */
static unsigned int
choose_limit(struct sched_route *route, int64_t now_ms)
{
	const struct limit *limits = &route->limits;
	unsigned int limit = route->slots.value, known = route->slots.known;

	if (limits->slots > 0) {
		route->limited_by = DROVER_LIMIT_SLOTS;
		return limits->slots;
	}
	if (model_has_target(route->model)) {
		route->limited_by = DROVER_LIMIT_TARGET;
		limit = limit_now(limits);
		return known == 0 ? limit :
		    MIN(known + slots_backlog(&route->slots), limit);
	}
	if (known > 0) {
		route->limited_by = DROVER_LIMIT_SLOTS;
		limit = known;
	} else {
		consider_opening(route, now_ms);
		route->limited_by = route->slots.saturated ?
		    DROVER_LIMIT_QUEUEING : DROVER_LIMIT_RAMP;
		if (slots_is_open(&route->slots, now_ms))
			route->limited_by = DROVER_LIMIT_NONE;
	}
	if (!limit_is_refusing(limits, now_ms) ||
	    (limits->found > limit && !route_is_open(route)))
		return limit;
	route->limited_by = DROVER_LIMIT_REFUSALS;
	return limits->found;
}

void
route_refresh(struct sched_route *route, int64_t now_ms)
{
	unsigned int limit = route->limit, shared = UINT16_MAX;
	unsigned int load = route->in_flight + route->others;

	if (route->is_local)
		limit = choose_limit(route, now_ms);
	if (route_is_open(route))
		limit = MIN(MAX(2 * load, route->slots.value), LIMIT_MAX);
	if (route->is_local && route->limited_by == DROVER_LIMIT_TARGET)
		shared = limit_of_server(&route->limits);
	/* The limit has risen, so queued requests may now have a slot. */
	if (limit > route->limit || shared > route->server_limit)
		route->model->wake_ms = INT64_MIN;
	route->limit = (uint16_t)limit;
	route->server_limit = (uint16_t)shared;
	if (shared < UINT16_MAX && route->in_flight > 0 &&
	    route->backend->max < shared)
		route->backend->max = (uint16_t)shared;
	avoid_refresh(route);
}

enum hold
route_limit_hold(const struct sched_route *route)
{
	switch (route->limited_by) {
	case DROVER_LIMIT_RAMP:
		return HOLD_RAMP;
	case DROVER_LIMIT_QUEUEING:
		return HOLD_QUEUEING;
	case DROVER_LIMIT_REFUSALS:
		return HOLD_REFUSALS;
	case DROVER_LIMIT_TARGET:
		return HOLD_TARGET;
	default:
		return HOLD_SLOTS;
	}
}
