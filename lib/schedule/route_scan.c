/* Check whether a route can start a request now. */
#include "schedule/route_scan.h"

#include "lib/hash.h"
#include "lib/util.h"

/* A load that only might evict a model pauses it for 1/3 of the queue time. */
#define RISKY_DIVISOR	3
/* Wait for an open breaker only if it becomes half-open within this time. */
#define SOON_MS		2500

static bool
breaker_holds(struct scan *scan, const struct sched_route *route)
{
	int64_t until_ms = route->breaker.until_ms;

	if (!route->guarded || breaker_allows(&route->breaker,
	    &scan->schedule->breaker, route->in_flight, scan->now_ms) ||
	    excuse_passes_breaker(route, scan->ticket, scan->now_ms))
		return false;
	if (breaker_state(&route->breaker, scan->now_ms) == DROVER_BREAKER_OPEN)
		wake_by(scan->search, until_ms);
	/* The requests that are queued behind this one may be able to pass. */
	scan->search->selective |= route->breaker.open &&
	    route->stats.excuse.source_count > 0;
	/*
	 * The request may wait for this route, unless the breaker stays open
	 * for a long time.
	 */
	scan->search->may_accept_soon |= until_ms - scan->now_ms < SOON_MS;
	return true;
}

/*
 * Return 0 for a stale TPOT, so that a slow backend is eventually tried again.
 */
static float
tpot_ms(const struct sched_route *route, int64_t now_ms)
{
	return now_ms - route->speed.token_at_ms < SPEED_STALE_MS ?
	    route->speed.token_ms : 0;
}

/* The slots of another cluster are shared by all its models. */
static bool
is_full_abroad(const struct sched_route *route)
{
	const struct backend *backend = route->backend;

	return route->in_remote_cluster &&
	    backend->server.in_flight + backend->previous >=
	    (int)backend->slots;
}

/*
 * A request for a model that is being evicted would load it again, and evict
 * the next one.  If both models may fit, the request waits only briefly.
 */
static bool
may_be_evicted(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct backend *backend = route->backend;
	bool suspected = backend->load_is_risky && now_ms - backend->loaded_ms <
	    (ticket->wait.due_ms - ticket->wait.queued_ms) / RISKY_DIVISOR;

	return backend->loading > 0 && (backend->evicts ||
	    (suspected && rule_is_on(RULE_RISKY_LOAD))) &&
	    rule_is_on(RULE_EVICTION_PAUSE) &&
	    route->loaded && route->model->count > 1 &&
	    route->model->rule->policy == SCHEDULE_AUTO &&
	    route->in_flight + route->others ==
	    route->silence.owed - route->silence.whole;
}

/* Prompts and non-streaming responses explain a silence for their duration. */
static bool
is_lagging(const struct sched_route *route, int64_t now_ms)
{
	const struct silence *silence = &route->silence;

	return route->in_flight > 0 && rule_is_on(RULE_LAGGING) &&
	    now_ms - silence->received_ms > route->prompts.explained_ms +
	    speed_wait_ms(&route->speed, SPEED_PREFER_OTHERS, false, 0) &&
	    (silence->whole < route->in_flight ||
	    (float)(now_ms - silence->received_ms) > route->stats.mean_ms);
}

/* Return whether the replica is awake, and meets the needs of the request. */
static bool
check_suitability(struct scan *scan, const struct sched_route *route)
{
	struct route_search *search = scan->search;
	enum replica_verdict verdict;

	verdict = replica_check(route, scan->ticket, &scan->needs);
	search->exists |= verdict > REPLICA_TRIED;
	if (verdict == REPLICA_UNIDENTIFIED) {
		search->in_service = search->may_accept_soon = true;
		search->hold = HOLD_WEIGHTS;
	}
	if (verdict != REPLICA_SUITS) {
		search->selective |= verdict >= REPLICA_UNLIKE;
		return false;
	}
	search->in_service = true;
	if (!route->asleep)
		return true;
	if (scan->sleeper == NULL ||
	    route->backend->sleep < scan->sleeper->sleep)
		scan->sleeper = route->backend;
	return false;
}

/* Return whether the route is healthy enough for this scan. */
static bool
check_health(struct scan *scan, const struct sched_route *route)
{
	unsigned int reasons = route_avoidance(route, scan->now_ms);
	unsigned int avoided = reasons & scan->avoided;

	if (route->guarded &&
	    failure_holds(route, scan->ticket, scan->now_ms)) {
		scan->search->failing = route;
		wake_by(scan->search,
		    failure_hold_end_ms(route, scan->ticket, scan->now_ms));
		return false;
	}
	/* A degraded route's breaker is worth waiting for; others' are not. */
	if ((avoided & ~AVOID_DEGRADED) != 0)
		return false;
	if (breaker_holds(scan, route))
		return false;
	if (avoided != 0)
		return false;
	scan->search->may_accept_soon = true;
	return reasons == 0 || !avoid_is_quarantined(route, scan->now_ms);
}

/* Record whether a healthy route that has no free slot is worth waiting for. */
static void
note_full_route(struct scan *scan, const struct sched_route *route)
{
	if (route->in_remote_cluster)
		return;
	if (route_refuses_everything(route))
		scan->refusing = true;
	else
		scan->accepting = true;
}

/* Return whether the route must pause, even if it has a free slot. */
static bool
check_pause(struct scan *scan, struct sched_route *route)
{
	if (route->busy_ms > scan->now_ms) {
		wake_by(scan->search, route->busy_ms);
		/* Another router also responds as busy if it has no slot. */
		scan->search->hold = route->is_local &&
		    !route->in_remote_cluster ? HOLD_REFUSALS : HOLD_SLOTS;
		return true;
	}
	if (scan->ticket->failures.count > 0 && replay_awaits_turn(
	    scan->schedule, scan->ticket, route, scan->now_ms)) {
		wake_by(scan->search, scan->now_ms + SWAP_CHECK_MS);
		scan->search->hold = HOLD_REPLAY;
		return true;
	}
	if (may_be_evicted(route, scan->ticket, scan->now_ms) &&
	    !ticket_is_pinned(scan->ticket)) {
		wake_by(scan->search, scan->now_ms + SWAP_CHECK_MS);
		scan->search->hold = HOLD_SWAP;
		return true;
	}
	if (!route->loaded && route->backend->loader.in_order &&
	    backlog_defers_load(route, scan->now_ms)) {
		wake_by(scan->search, route->backend->released_ms);
		scan->search->hold = HOLD_SWAP;
		return true;
	}
	if (replica_awaits_context(route, scan->ticket, scan->now_ms)) {
		wake_by(scan->search, scan->now_ms + SWAP_CHECK_MS);
		scan->search->hold = HOLD_SWAP;
		scan->search->selective = true;
		return true;
	}
	if (route->memory.models_max > 0 ?
	    eviction_spares_busy(route, scan->ticket, scan->now_ms) :
	    eviction_holds(route, scan->ticket, scan->now_ms)) {
		wake_by(scan->search, scan->now_ms + SWAP_CHECK_MS);
		scan->search->hold = HOLD_EVICTION;
		scan->search->selective = true;
		return true;
	}
	if (route->pool.tokens > 0 && pool_holds(route, scan->ticket,
	    scan->now_ms, &scan->search->later_ms)) {
		scan->search->hold = HOLD_CONTEXT;
		scan->search->selective = true;
		return true;
	}
	if (active_holds(scan->schedule, scan->ticket, route, scan->now_ms,
	    &scan->search->later_ms)) {
		scan->search->hold = HOLD_ACTIVE;
		scan->search->selective = true;
		return true;
	}
	return false;
}

/* Return whether the route has reached its limit. */
static bool
check_limit(struct scan *scan, struct sched_route *route, unsigned int load)
{
	int64_t opens_ms = route->slots.opens_ms;

	if (route->limited_by == DROVER_LIMIT_RAMP && route->is_local) {
		if (opens_ms <= scan->now_ms)
			route_refresh(route, scan->now_ms);
		else
			wake_by(scan->search, opens_ms);
	}
	if ((load < route_limit(route) ||
	    load < route_limit(route) + backlog_allowed(route, scan->now_ms)) &&
	    !is_full_abroad(route))
		return false;
	if (eviction_releases(route, scan->ticket, scan->now_ms))
		return false;
	scan->search->hold = route->loaded || route->in_remote_cluster ?
	    route_limit_hold(route) : HOLD_SWAP;
	return !scan->overbooks || 2 * route->in_flight >= route->limit;
}

void
scan_route(struct scan *scan, struct sched_route *route)
{
	unsigned int load = route->in_flight + route->others, limit;
	bool loading;

	scan->considered++;
	if (route->in_remote_cluster != scan->in_remote_cluster ||
	    !check_suitability(scan, route) || !check_health(scan, route))
		return;
	loading = !route->loaded &&
	    (load > 0 || route->memory.loads_ms > scan->now_ms);
	scan->loading |= loading;
	scan->has_local |= route->is_local && !route->in_remote_cluster;
	scan->healthy++;
	scan->load += load;
	if (check_pause(scan, route) || check_limit(scan, route, load)) {
		scan->full++;
		note_full_route(scan, route);
		return;
	}
	limit = route_is_open(route) ? LIMIT_MAX :
	    MAX(load + 1, route_limit(route));
	scan->choices[scan->count++] = (struct candidate){
		.id = route->id,
		.route = route,
		.limit = limit,
		.load = load,
		.tpot_ms = tpot_ms(route, scan->now_ms),
		.loaded = route->loaded,
		.loading = loading,
		.lags = is_lagging(route, scan->now_ms),
		.draws = route->draws,
		.fits = route->fits,
		.same_zone = route->same_zone
	};
}

void
scan_list(struct scan *scan, struct sched_route **first, uint32_t count,
    uint64_t random)
{
	uint32_t i, start = 0;

	if (count > CHOICES_MAX)
		start = (uint32_t)((scan->ticket->affinity != 0 ?
		    hash_mix(scan->ticket->affinity) : random) % count);
	for (i = start; i < count && scan->count < CHOICES_MAX; i++)
		scan_route(scan, first[i]);
	for (i = 0; i < start && scan->count < CHOICES_MAX; i++)
		scan_route(scan, first[i]);
}
