/* Finding a route: route_scan.c, route_search.c, choice.c and hedge.c. */
#include "tests/unit/schedule/conditions/scene.h"

static struct scan scan;

static void
idle_route(void)
{
	scene_make(2);
	scan = (struct scan){ .search = &search, .schedule = schedule,
		.ticket = &ticket, .now_ms = NOW, .avoided = AVOID_UNUSABLE };
}

static double
is_candidate(void)
{
	scan_route(&scan, route);
	return (double)scan.count;
}

static void
open_breaker(int64_t left_ms)
{
	route->breaker.open = true;
	route->breaker.until_ms = NOW + left_ms;
	avoid_refresh(route);
	scan.avoided &= ~AVOID_PER_REQUEST;
}

static void
route_needs_slot_and_health(void)
{
	BASELINE(true, idle_route, is_candidate);
	CHECK(true, scan.has_local);
	CHECK(2, scan.choices[0].limit);
	VARY(false, route->in_flight = route->others = 1);
	CHECK(HOLD_SLOTS, search.hold);
	CHECK(true, scan.accepting);
	VARY(false, route->in_flight = 2, route->loaded = false);
	CHECK(HOLD_SWAP, search.hold);
	VARY(true, route->others = 2, scan.overbooks = true);
	CHECK(3, scan.choices[0].limit);
	VARY(false, route->in_flight = route->others = 1,
	    scan.overbooks = true);
	VARY(true, route->busy_ms = NOW);
	VARY(false, route->busy_ms = NOW + 1, route->stats.refusals = 16);
	CHECK(HOLD_REFUSALS, search.hold);
	CHECK(NOW + 1, search.later_ms);
	CHECK(true, scan.refusing);
	VARY(false, route->busy_ms = NOW + 1, route->is_local = false);
	CHECK(HOLD_SLOTS, search.hold);
	CHECK(false, scan.has_local);
	VARY(false, open_breaker(2499));
	CHECK(true, search.may_accept_soon);
	CHECK(NOW + 2499, search.later_ms);
	VARY(false, open_breaker(2500));
	CHECK(false, search.may_accept_soon);
	VARY(false, route->replica.identity.server = 1,
	    scan.needs.like.server = 2);
	CHECK(true, search.selective);
	VARY(false, route->draining = true);
	CHECK(false, search.selective);
	CHECK(true, search.exists);
	VARY(false, ticket.retry.tried[ticket.retry.tries++] = route->id);
	CHECK(false, search.exists);

	/* A ramp ends when its time is up. */
	VARY(false, route->in_flight = 2, route->limited_by = DROVER_LIMIT_RAMP,
	    route->limits.slots = 0, route->slots.opens_ms = NOW + 1);
	CHECK(NOW + 1, search.later_ms);
	VARY(true, route->in_flight = 2, route->limited_by = DROVER_LIMIT_RAMP,
	    route->limits.slots = 0, route->slots.opens_ms = NOW);
	CHECK(LIMIT_MAX, scan.choices[0].limit);

	/* The models of another cluster share its slots. */
	VARY(true, scan.in_remote_cluster = route->in_remote_cluster = true,
	    backend->previous = 1);
	CHECK(false, scan.has_local);
	VARY(false, scan.in_remote_cluster = route->in_remote_cluster = true,
	    backend->previous = backend->server.in_flight = 1);
	CHECK(false, scan.accepting);
	VARY(true, backend->previous = 2);
}

static void
route_beside_load(void)
{
	idle_route();
	backend->loading = 1;
	backend->evicts = true;
}

static void
start_risky_load(int64_t age_ms)
{
	backend->evicts = false;
	backend->load_is_risky = true;
	backend->loaded_ms = NOW - age_ms;
}

static void
model_pauses_while_it_may_be_evicted(void)
{
	BASELINE(false, route_beside_load, is_candidate);
	CHECK(HOLD_SWAP, search.hold);
	CHECK(NOW + SWAP_CHECK_MS, search.later_ms);
	VARY(true, backend->loading = 0);
	VARY(true, backend->evicts = false, backend->loaded_ms = NOW);
	VARY(false, start_risky_load(9999));
	VARY(true, start_risky_load(10000));
	VARY(true, route->loaded = false);
	VARY(true, model->count = 1);
	VARY(true, rule->policy = SCHEDULE_WEIGHTED);
	VARY(true, ticket.pin_backend = "a");

	/* A model that is generating cannot be evicted. */
	VARY(true, route->in_flight = 1);
	VARY(true, route->others = 1);
	VARY(false, route->in_flight = route->silence.owed = 1);
	VARY(true, route->in_flight = route->silence.owed = 1,
	    route->silence.whole = 1);
}

static void
quiet_route(void)
{
	idle_route();
	route->in_flight = 1;
	route->silence.received_ms = NOW - 8001;
	route->speed.token_ms = 20;
	route->speed.token_at_ms = NOW - 29999;
	route->stats.mean_ms = 8001;
}

static double
lags(void)
{
	CHECK(true, is_candidate());
	return scan.choices[0].lags;
}

static void
candidate_describes_its_route(void)
{
	BASELINE(true, quiet_route, lags);
	CHECK(20, scan.choices[0].tpot_ms);
	CHECK(false, scan.loading);
	VARY(false, route->silence.received_ms++, route->speed.token_at_ms--);
	CHECK(0, scan.choices[0].tpot_ms);
	VARY(false, route->prompts.explained_ms = 1, route->loaded = false);
	CHECK(true, scan.loading);
	VARY(false, route->silence.whole = 1);
	VARY(true, route->silence.whole = 1, route->stats.mean_ms = 8000);
	VARY(false, route->in_flight = 0, route->stats.mean_ms = 0,
	    route->loaded = false, route->memory.loads_ms = NOW);
	CHECK(false, scan.loading);
	VARY(false, route->in_flight = 0, route->loaded = false,
	    route->memory.loads_ms = NOW + 1);
	CHECK(true, scan.loading);
}

static double
chosen_route(void)
{
	search = route_search_run(schedule, model, &ticket, NOW);
	return number_of(search.route);
}

static void
wait_for(int64_t ms)
{
	ticket.wait.queued_ms = NOW - ms;
}

/* The only replica is full, and the model would fit on another backend. */
static void
full_replica(void)
{
	scene_make(2);
	other->loaded = false;
	other->fits = true;
	routes_rearrange(&schedule->routes);
	route->in_flight = 2;
	wait_for(1000);
}

static void
second_replica_is_loaded_after_one_second(void)
{
	BASELINE(2, full_replica, chosen_route);
	VARY(0, wait_for(999));
	CHECK(NOW + 1, search.later_ms);
	CHECK(HOLD_SLOTS, search.hold);
	VARY(2, enqueue(1), wait_for(0));
	VARY(0, other->fits = false);
	CHECK(true, search.later_ms == INT64_MAX);
	VARY(1, route->in_flight = 1);
	VARY(2, wait_for(0), rule->policy = SCHEDULE_LEAST_LOADED);
	VARY(2, wait_for(0), ticket.pin_node = "here");
	VARY(2, wait_for(0), ticket.spreads = true);
	VARY(0, other->fits = false, ticket.spreads = true);
	VARY(2, wait_for(0), other->fits = false, route->in_service = false);
	VARY(0, other->crowded = true, other->memory.bytes = 1,
	    other->backend->loading = 1);
	CHECK(NOW + SWAP_CHECK_MS, search.later_ms);

	/* Requests join a load that has started, and then wait for it. */
	VARY(1, wait_for(0), route->loaded = false, route->in_flight = 1,
	    routes_rearrange(&schedule->routes));
	VARY(0, wait_for(999), route->loaded = false,
	    routes_rearrange(&schedule->routes));
	CHECK(HOLD_SWAP, search.hold);
	CHECK(NOW + 1, search.later_ms);
	VARY(0, other->fits = route->loaded = false,
	    routes_rearrange(&schedule->routes));
}

/* With this request there are 8, so the open route's share is 5. */
static void
open_route_beside_full_one(void)
{
	scene_make(2);
	route->limited_by = DROVER_LIMIT_NONE;
	route->limit = 100;
	route->in_flight = 5;
	other->in_flight = 2;
}

static void
open_route_takes_only_its_share(void)
{
	BASELINE(0, open_route_beside_full_one, chosen_route);
	CHECK(HOLD_SHARE, search.hold);
	CHECK(true, search.over_share);
	VARY(1, enqueue(1));
	CHECK(false, search.over_share);
	VARY(0, enqueue(1), ticket.state = TICKET_WAITS);
	VARY(0, route->slots.value = 5);
	VARY(1, route->slots.value = 6);
	VARY(1, rule->active_tokens = 1000);
	VARY(1, route->limited_by = DROVER_LIMIT_RAMP, route->is_local = false);
	VARY(1, other->in_service = false);
	VARY(0, rule->policy = SCHEDULE_LEAST_LOADED);
	VARY(2, other->in_flight = 1, rule->policy = SCHEDULE_LEAST_LOADED);
}

static void
open_route_beside_cold_one(void)
{
	open_route_beside_full_one();
	other->in_flight = 0;
	other->loaded = false;
	other->fits = true;
	routes_rearrange(&schedule->routes);
}

static void
open_route_leaves_work_for_possible_replica(void)
{
	BASELINE(0, open_route_beside_cold_one, chosen_route);
	VARY(1, other->fits = false);
	VARY(1, other->asleep = true);
	VARY(1, other->in_remote_cluster = true);
	VARY(1, other->draining = true);
	VARY(1, make_unhealthy(other));
}

static void
full_remote_route(void)
{
	scene_make(2);
	route->is_local = other->is_local = other->in_service = false;
	route->others = 2;
	wait_for(2000);
}

static void
starved_request_joins_remote_queue(void)
{
	BASELINE(1, full_remote_route, chosen_route);
	VARY(0, wait_for(1999));
	CHECK(NOW + 1, search.later_ms);
	VARY(0, route->is_local = true);
	VARY(0, model->in_flight[SCHEDULE_BATCH] = 2);
	VARY(1, model->in_flight[SCHEDULE_BATCH] = 1);
	VARY(2, other->in_service = true, wait_for(0));
	CHECK(true, search.later_ms == INT64_MAX);
}

static void
unhealthy_route_beside_full_one(void)
{
	scene_make(2);
	make_unhealthy(route);
	other->in_flight = 2;
}

static void
put_to_sleep(enum schedule_sleep sleep)
{
	other->asleep = true;
	other->backend->sleep = sleep;
}

static void
mark_only_route(bool damaged, bool hung)
{
	other->in_service = route->unhealthy = false;
	route->replica.damaged = damaged;
	/* A trial of the hung route is due. */
	route->hung_ms = hung ? NOW - 30000 : 0;
	model->hangs = hung;
	avoid_refresh(route);
}

static void
degraded_route_is_last_resort(void)
{
	BASELINE(0, unhealthy_route_beside_full_one, chosen_route);
	CHECK(true, search.has_healthy);
	VARY(1, other->in_service = false);
	CHECK(false, search.has_healthy);
	VARY(1, ticket.pin_backend = "a");
	VARY(1, other->in_flight = 0, other->busy_ms = NOW + 1,
	    other->stats.refusals = REFUSALS_MAX);
	VARY(0, other->in_flight = 0, other->busy_ms = NOW + 1,
	    other->stats.refusals = REFUSALS_MAX - 1);
	VARY(0, put_to_sleep(SCHEDULE_STOPPED));
	CHECK(true, search.sleeper == other->backend);
	VARY(1, put_to_sleep(SCHEDULE_RESTARTING));
	CHECK(true, search.sleeper == NULL);
	VARY(0, put_to_sleep(SCHEDULE_RESTARTING), route->in_service = false);
	CHECK(true, search.may_accept_soon);
	VARY(0, put_to_sleep(SCHEDULE_RESTARTING), route->in_service = false,
	    ticket.forwarded = true);
	CHECK(false, search.may_accept_soon);
	VARY(1, mark_only_route(true, false));
	VARY(0, mark_only_route(true, false), ticket.retry.tries = 1);
	VARY(0, mark_only_route(true, false), other->in_service = true);
	VARY(1, mark_only_route(false, true));
	VARY(0, mark_only_route(false, true), ticket.retry.tries = 1);
	VARY(0, mark_only_route(false, true), other->in_service = true);
}

static void
two_idle_routes(void)
{
	scene_make(2);
}

/* Return a mask of the prospect's flags, in the order of its fields. */
static double
prospect_flags(void)
{
	struct prospect found = prospect_of(schedule, &ticket, NOW);

	CHECK(MAX(1, model->limit), found.slots);
	CHECK(model->queue.count, found.waiting);
	return found.known | found.available << 1 | found.healthy << 2 |
	    found.suits << 3 | found.free << 4;
}

static void
prospect_summarizes_search(void)
{
	BASELINE(0x1f, two_idle_routes, prospect_flags);
	VARY(0x0f, enqueue(1));
	VARY(0x0f, route->in_flight = other->in_flight = 2);
	VARY(0x01, route->in_service = other->in_service = false,
	    model->limit = 0);
	VARY(0x00, ticket.kinds = SCHEDULE_LLAMA_SERVER);
	VARY(0x17, model->unsupported = route->replica.unsupported =
	    other->replica.unsupported = ticket.needs.capabilities =
	    MODEL_EMBEDDING);
}

static void
expect_explanation(const char *text)
{
	choice_describe(schedule, &ticket, &search, NOW);
	CHECK_TEXT(text, ticket.result.why);
	scene_make(2);
}

static void
choice_is_explained(void)
{
	scene_make(2);
	route->limit = 12;
	route->in_flight = route->others = 1;
	expect_explanation("loaded, 10 of 12 slots free, chosen by load");
	route->loaded = false;
	route->answered_ms = NOW - 1;
	route->limited_by = DROVER_LIMIT_RAMP;
	expect_explanation("just used, 0 running, chosen by load");
	route->loaded = false;
	route->others = 3;
	model->count = 1;
	expect_explanation("loading, 0 of 2 slots free, the only replica");
	route->loaded = false;
	route->limited_by = DROVER_LIMIT_NONE;
	ticket.pin_node = "here";
	expect_explanation("not loaded yet, 0 running, requested by name");
	route->loaded = false;
	backend->silent = true;
	search.reason = BALANCE_AFFINITY;
	expect_explanation("not responding, 2 of 2 slots free, chosen by "
	    "predicted delay");
	search.reason = BALANCE_AFFINITY;
	ticket.cache.affinity_backend = route->id;
	expect_explanation("loaded, 2 of 2 slots free, chosen by affinity");
	search.reason = BALANCE_AFFINITY;
	rule->policy = SCHEDULE_LATENCY;
	ticket.retry.tries = 1;
	expect_explanation("loaded, 2 of 2 slots free, chosen by affinity, "
	    "after another backend failed");
	wait_for(1);
	model->hold = HOLD_SWAP;
	expect_explanation("loaded, 2 of 2 slots free, chosen by load; waited "
	    "for the model to be loaded");
	wait_for(1);
	model->hold = HOLD_SLOTS;
	expect_explanation("loaded, chosen by load; waited for one of the "
	    "backend's slots");
	wait_for(1);
	ticket.wait.held_ms = NOW;
	ticket.cache.affinity_backend = route->id;
	expect_explanation("loaded, 2 of 2 slots free, waited for its prompt "
	    "cache");
	ticket.wait.held_ms = NOW;
	ticket.cached_tokens = 51;
	expect_explanation("loaded, 2 of 2 slots free, waited for its prompt "
	    "cache");
	ticket.wait.held_ms = NOW;
	ticket.cached_tokens = 50;
	expect_explanation("loaded, 2 of 2 slots free, gave up waiting for its "
	    "prompt cache");
}

static void
late_request(void)
{
	scene_make(2);
	schedule->options.hedges = true;
	for (int i = 0; i < 20; i++) {
		schedule_measure(&model->firsts, 100, NOW);
		retry_earn(&model->retry, 1000, NOW);
	}
	model->hedges = 1;
	model->limit = 5;
	ticket_give(schedule, &ticket, &search, NOW - 200);
}

static double
is_hedged(void)
{
	return ticket_hedge(schedule, &ticket, &queued[0], NOW);
}

static void
only_plain_late_request_is_hedged(void)
{
	BASELINE(true, late_request, is_hedged);
	CHECK(0, model->hedges);
	CHECK(2, number_of(queued[0].route));
	CHECK_TEXT("hedged because a on here was slow to respond",
	    queued[0].result.why);
	VARY(false, ticket.attempt.dispatched_ms = NOW - 50);
	VARY(false, model->firsts->all = 19);
	VARY(false, model->hedges = 0.99f);
	VARY(true, model->in_flight[SCHEDULE_URGENT] = 1);
	VARY(false, model->in_flight[SCHEDULE_URGENT] = 2);
	VARY(true, ticket.prompt_tokens = 511);
	VARY(false, ticket.prompt_tokens = 512);
	VARY(false, ticket.state = TICKET_ENDED);
	VARY(false, ticket.attempt.began = true);
	VARY(false, ticket.retry.tries = 1);
	VARY(false, ticket.retry.is_free = true);
	VARY(false, ticket.pin_node = "here");
	VARY(false, other->loaded = false);
	VARY(false, make_unhealthy(other));
}

const struct suite_test search_tests[] = {
	{ "a route needs a slot and good health", route_needs_slot_and_health },
	{ "a model pauses while it may be evicted",
	    model_pauses_while_it_may_be_evicted },
	{ "a candidate describes its route", candidate_describes_its_route },
	{ "a second replica is loaded after one second",
	    second_replica_is_loaded_after_one_second },
	{ "an open route takes only its share",
	    open_route_takes_only_its_share },
	{ "an open route leaves work for a possible replica",
	    open_route_leaves_work_for_possible_replica },
	{ "a starved request joins a remote queue",
	    starved_request_joins_remote_queue },
	{ "a degraded route is the last resort",
	    degraded_route_is_last_resort },
	{ "a prospect summarizes the search", prospect_summarizes_search },
	{ "the choice is explained", choice_is_explained },
	{ "only a plain request that is late is hedged",
	    only_plain_late_request_is_hedged },
	{ NULL, NULL }
};
