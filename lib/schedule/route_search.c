/* Find the routes that can accept a request, and choose one of them. */

#include "lib/hash.h"
#include "lib/util.h"
#include "schedule/internal.h"
#include "schedule/route_scan.h"

/* Time to wait for a loaded backend before loading the model on another. */
#define COLD_WAIT_MS	1000
/* An open route takes this multiple of an even share while others are full. */
#define SHARE_FACTOR	1.25f
/* After this wait, a request may join the queue of another node's router. */
#define STARVED_MS	2000

bool
ticket_is_pinned(const struct ticket *ticket)
{
	return ticket->pin_node != NULL || ticket->pin_backend != NULL;
}

bool
ticket_meets_only(const struct sched_model *model,
    const struct ticket *ticket, route_test *test, int64_t now_ms)
{
	struct replica_needs needs = replica_relax(model, ticket, now_ms);
	const struct sched_route *route;
	bool any = false;
	uint32_t i;

	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (replica_check(route, ticket, &needs) != REPLICA_SUITS)
			continue;
		if (!test(route, ticket, now_ms))
			return false;
		any = true;
	}
	return any;
}

static bool
all_refuse(const struct scan *scan)
{
	return scan->count == 0 && scan->refusing && !scan->accepting &&
	    !scan->soon;
}

/* Return whether scan_cold() would use the route once requests have waited. */
static bool
could_load(const struct scan *scan, const struct sched_route *route)
{
	return route->fits && !route->asleep && !route->in_remote_cluster &&
	    route_avoidance(route, scan->now_ms) == 0 &&
	    replica_check(route, scan->ticket, &scan->needs) == REPLICA_SUITS;
}

/*
 * Nothing shows that an open route can run more than its proven load.  Remove
 * those that also have their share of all requests, so that a burst leaves work
 * for the backends that are full now, or that could load the model.
 */
static void
drop_over_share(struct scan *scan, const struct sched_model *model,
    uint32_t unscanned)
{
	unsigned int others = scan->full, replicas = scan->healthy;
	const struct sched_route *route;
	size_t i, kept = 0;
	float share;

	for (i = model->count - unscanned; i < model->count; i++) {
		route = model->routes[i];
		if (could_load(scan, route)) {
			others++;
			replicas++;
		}
	}
	/* A candidate with a limit will be full before an open route is. */
	for (i = 0; i < scan->count; i++)
		others += !route_is_open(scan->choices[i].route);
	if (others == 0 || model->rule->active_tokens > 0 ||
	    !rule_is_on(RULE_SHARE))
		return;
	share = SHARE_FACTOR * (float)(scan->load + model->queue.count +
	    (scan->ticket->state != TICKET_WAITS)) / (float)replicas;
	for (i = 0; i < scan->count; i++) {
		route = scan->choices[i].route;
		if (!route_is_open(route) || (float)scan->choices[i].load <
		    MAX(share, (float)route->slots.value))
			scan->choices[kept++] = scan->choices[i];
	}
	if (kept < scan->count) {
		scan->search->hold = HOLD_SHARE;
		scan->search->over_share = true;
	}
	scan->count = kept;
}

/* Use the backlog of a server only if no other has a free slot. */
static void
drop_queueing(struct scan *scan)
{
	size_t i, kept = 0;

	for (i = 0; i < scan->count; i++)
		if (!route_would_queue(scan->choices[i].route))
			scan->choices[kept++] = scan->choices[i];
	if (kept > 0 && rule_is_on(RULE_FREE_SLOT_FIRST))
		scan->count = kept;
}

/* Return the longest wait of this or any queued request for the model. */
static int64_t
waited_ms(const struct scan *scan, const struct sched_model *model)
{
	int64_t own_ms = scan->now_ms - scan->ticket->wait.queued_ms;
	int64_t longest_ms = queue_longest_ms(&model->queue, scan->now_ms);

	return own_ms > longest_ms ? own_ms : longest_ms;
}

/*
 * Consider backends that do not have the model loaded.  Use one at once if no
 * replica is loaded.  A second replica needs free memory, and is loaded only
 * after requests have waited for COLD_WAIT_MS.
 */
static void
scan_cold(struct scan *scan, const struct sched_model *model, uint64_t random)
{
	int64_t left_ms = COLD_WAIT_MS - waited_ms(scan, model);
	bool loaded = scan->search->may_accept_soon;
	const struct ticket *ticket = scan->ticket;
	size_t i, count, kept = 0;

	scan_list(scan, model->routes + model->loaded,
	    model->count - model->loaded, random);
	count = scan->count;
	/* With one backend, there is no better place to wait for. */
	if (count > 0 && model->count > 1)
		scan->count = swap_choose(scan->choices, count,
		    !loaded && !scan->loading, (float)(COLD_WAIT_MS - left_ms) /
		    (float)MAX(1, ticket->wait.due_ms - ticket->wait.queued_ms),
		    scan->now_ms);
	/* A model on another backend may become idle at any time. */
	if (scan->count < count)
		wake_by(scan->search, scan->now_ms + SWAP_CHECK_MS);
	if (!loaded)
		scan->search->hold = HOLD_SWAP;
	if (!loaded && !scan->loading)
		return;
	for (i = 0; i < scan->count; i++)
		if ((!loaded && scan->choices[i].loading) ||
		    scan->choices[i].fits)
			scan->choices[kept++] = scan->choices[i];
	scan->count = kept;
	if (kept == 0 || left_ms <= 0)
		return;
	for (i = kept = 0; i < scan->count; i++)
		if (!loaded && scan->choices[i].loading)
			scan->choices[kept++] = scan->choices[i];
	scan->count = kept;
	scan->soon = true;
	if (kept == 0)
		wake_by(scan->search, scan->now_ms + left_ms);
}

/* A part of a split request may load another replica without waiting. */
static bool
scan_for_part(struct scan *scan, const struct sched_model *model,
    uint64_t random)
{
	uint32_t i, start = (uint32_t)(random % model->count);
	struct sched_route *route;

	for (i = 0; i < model->count && scan->count < CHOICES_MAX; i++) {
		route = model->routes[(start + i) % model->count];
		if (route->loaded || route->fits)
			scan_route(scan, route);
	}
	return scan->count > 0;
}

static void
scan_all(struct scan *scan, const struct sched_model *model, uint64_t random)
{
	if (scan->ticket->spreads && scan_for_part(scan, model, random))
		return;
	scan->healthy = scan->load = scan->full = 0;
	if (model->rule->policy != SCHEDULE_AUTO ||
	    ticket_is_pinned(scan->ticket)) {
		scan_list(scan, model->routes, model->count, random);
		drop_over_share(scan, model, 0);
		return;
	}
	scan_list(scan, model->routes, model->loaded, random);
	drop_over_share(scan, model, model->count - model->loaded);
	if (scan->count == 0 && model->loaded < model->count)
		scan_cold(scan, model, random);
}

/*
 * A node whose own clients keep its backends full never reports a free slot.
 * A request that depends on such nodes is therefore sent anyway, and competes
 * with their queued requests by its age.  With a single replica, it is sent as
 * soon as it has been queued here.
 */
static void
scan_overbooked(struct scan *scan, const struct sched_model *model,
    uint64_t random)
{
	int64_t starved_ms = scan->now_ms - waited_ms(scan, model) +
	    (ticket_has_one_queue(scan->ticket, model) &&
	    scan->ticket->deadline_ms == INT64_MAX ? 1 : STARVED_MS);

	if (scan->count > 0 || scan->has_local || scan->full == 0 ||
	    scan->load <= model_in_flight(model) || !rule_is_on(RULE_OVERBOOK))
		return;
	if (scan->now_ms < starved_ms) {
		wake_by(scan->search, starved_ms);
		return;
	}
	scan->overbooks = true;
	scan_list(scan, model->routes, model->loaded, random);
	scan->overbooks = false;
}

/* Repeat the scan, and accept the routes that these reasons have excluded. */
static void
scan_despite(struct scan *scan, const struct sched_model *model,
    unsigned int reasons, uint64_t random)
{
	/* Another cluster may already have supplied a healthy candidate. */
	if (scan->count > 0 || (scan->avoided & reasons) == 0)
		return;
	scan->avoided &= ~reasons;
	scan_all(scan, model, random);
}

/*
 * Look for a route that is due for a trial.  Otherwise a failed route could
 * never recover while the balancer prefers others.
 */
static bool
scan_for_trial(struct scan *scan, const struct sched_model *model)
{
	uint32_t i;

	if (!model->in_doubt || scan->ticket->retry.tries > 0 ||
	    ticket_is_pinned(scan->ticket))
		return false;
	for (i = 0; i < model->count && scan->count == 0; i++)
		if (avoid_needs_trial(model->routes[i], scan->now_ms))
			scan_route(scan, model->routes[i]);
	if (scan->count > 0)
		return true;
	/* Reset the state for the normal scan. */
	*scan->search = (struct route_search){ .later_ms = INT64_MAX };
	scan->loading = scan->refusing = scan->accepting = false;
	return false;
}

/*
 * Try other clusters if no local backend can accept the request now.  Keep the
 * result separate, because a full remote cluster is no reason to wait while a
 * degraded local backend is available.
 */
static struct route_search
scan_abroad(struct scan *scan, const struct sched_model *model, uint64_t random)
{
	struct route_search remote = { .later_ms = INT64_MAX },
	    *here = scan->search;

	if (model->kinds_abroad == 0 || scan->count > 0 || scan->soon)
		return remote;
	scan->search = &remote;
	scan->in_remote_cluster = true;
	scan_list(scan, model->routes, model->count, random);
	scan->search = here;
	scan->in_remote_cluster = false;
	return remote;
}

static void
add_abroad(struct route_search *search,
    const struct route_search *remote)
{
	search->exists |= remote->exists;
	search->in_service |= remote->in_service;
	search->may_accept_soon |= remote->may_accept_soon;
	if (search->failing == NULL)
		search->failing = remote->failing;
	wake_by(search, remote->later_ms);
}

static void
predict_prompts(struct scan *scan)
{
	struct candidate *one;

	for (one = scan->choices; one < scan->choices + scan->count; one++) {
		one->token_ms = prompt_assumed_ms(one->route, scan->now_ms);
		one->prompt_ms = prompt_ms(scan->ticket, one->route,
		    prompt_cached(scan->schedule, scan->ticket, one->route),
		    scan->now_ms);
		one->wait_ms = pace_wait_ms(scan->ticket, one->route,
		    one->prompt_ms, scan->now_ms);
	}
}

struct route_search
route_search_run(struct schedule *schedule, const struct sched_model *model,
    const struct ticket *ticket, int64_t now_ms)
{
	struct route_search search = { .later_ms = INT64_MAX },
	    remote;
	struct scan scan;
	struct balance balance;
	size_t chosen;

	if (model->count == 0)
		return search;
	balance = (struct balance){
		.policy = model->rule->policy, .zone = model->rule->zone,
		.affinity = ticket->affinity, .turn = model->turn,
		.spreads = ticket->spreads,
		.stays_at = ticket->cache.by_prefix ? 0 :
		    ticket->cache.affinity_backend,
		.cached_at = ticket->cache.affinity_backend,
		.tokens = model->mean_tokens,
		.random = random_draw(&schedule->seed)
	};
	scan.count = scan.considered = 0;
	scan.search = &search;
	scan.sleeper = NULL;
	scan.ticket = ticket;
	scan.needs = replica_relax(model, ticket, now_ms);
	scan.schedule = schedule;
	scan.now_ms = now_ms;
	scan.loading = scan.soon = scan.in_remote_cluster = false;
	scan.refusing = scan.accepting = false;
	scan.has_local = scan.overbooks = false;
	scan.healthy = scan.load = scan.full = 0;
	scan.avoided = AVOID_UNUSABLE & ~AVOID_PER_REQUEST;
	if (ticket_is_pinned(ticket))
		scan.avoided &= ~AVOID_LAST_RESORT;
	if (scan_for_trial(&scan, model)) {
		search.route = scan.choices[0].route;
		search.reason = BALANCE_TRIAL;
		return search;
	}
	scan_all(&scan, model, balance.random);
	/* Wake a backend only if no healthy one is awake, however busy. */
	if (!search.may_accept_soon && scan.sleeper != NULL &&
	    scan.sleeper->sleep != SCHEDULE_RESTARTING) {
		search.sleeper = scan.sleeper;
		search.may_accept_soon = search.has_healthy = true;
		return search;
	}
	remote = scan_abroad(&scan, model, balance.random);
	scan_overbooked(&scan, model, balance.random);
	search.has_healthy = search.may_accept_soon || scan.count > 0;
	if (search.in_service && (!search.has_healthy || all_refuse(&scan)))
		scan_despite(&scan, model, AVOID_DEGRADED, balance.random);
	if (search.in_service && !search.may_accept_soon &&
	    ticket->retry.tries == 0)
		scan_despite(&scan, model, AVOID_DAMAGED, balance.random);
	if (!search.may_accept_soon && model->hangs && ticket->retry.tries == 0)
		scan_despite(&scan, model, AVOID_HUNG, balance.random);
	add_abroad(&search, &remote);
	/*
	 * Wait for a restart instead of failing.  The router that forwarded a
	 * request can choose another replica, if there is one.
	 */
	if (!search.may_accept_soon && scan.sleeper != NULL &&
	    (!ticket->forwarded || model->kinds_in_service == 0)) {
		search.sleeper = scan.sleeper;
		search.may_accept_soon = true;
	}
	if (scan.count == 0)
		return search;
	drop_queueing(&scan);
	search.all_usable = scan.considered == scan.count &&
	    scan.count == MIN(model->count, CHOICES_MAX);
	if (balance.policy == SCHEDULE_AUTO && balance.affinity != 0) {
		predict_prompts(&scan);
		affinity_choose_hash(model, ticket, &balance);
		if (balance.stays_at != 0)
			balance.moves_to = affinity_move_target(schedule,
			    ticket);
	}
	chosen = balance_choose(scan.choices, scan.count, &balance,
	    &search.reason);
	search.route = scan.choices[chosen].route;
	search.prompt_ms = scan.choices[chosen].prompt_ms;
	return search;
}

struct prospect
prospect_of(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);
	struct route_search search;

	if (model == NULL)
		return (struct prospect){ .slots = 1 };
	search = route_search_run(schedule, model, ticket,
	    schedule_now(schedule, now_ms));
	return (struct prospect){
		.known = search.exists,
		.available = search.may_accept_soon,
		.may_return = !search.may_accept_soon &&
		    schedule->options.outage_ms > 0 &&
		    outage_may_end(model, ticket, schedule->now_ms),
		/*
		 * Count a due trial as healthy, so that the model can recover.
		 */
		.healthy = search.has_healthy ||
		    (search.route != NULL && search.reason == BALANCE_TRIAL),
		.suits = replica_any_suits(model, ticket, now_ms),
		.free = search.route != NULL && model->queue.count == 0,
		.waiting = (unsigned int)model->queue.count,
		.slots = model->limit > 0 ? model->limit : 1,
	};
}
