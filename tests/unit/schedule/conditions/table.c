/* Applying the cluster table: routes_take.c, schedule.c and replica.c. */
#include "tests/unit/schedule/conditions/scene.h"

#define GIVEN_BACKEND	(bed.backends[0])
#define GIVEN_MODEL	(bed.models[0])

static void
local_route(void)
{
	scene_make(2);
}

static void
apply_table(void)
{
	bed_take(&bed);
	rule = schedule->rules;
}

/* Another node's router reports 5 requests, of which 2 are ours. */
static void
remote_route(void)
{
	scene_make(1);
	route->is_local = false;
	route->in_flight = 2;
	route->report.at_ms = NOW;
	route->report.in_flight = 4;
	bed.options.node = "elsewhere";
	GIVEN_BACKEND.slots = 0;
	GIVEN_MODEL.in_flight = 5;
	GIVEN_MODEL.limit = 7;
	GIVEN_MODEL.limited_by = DROVER_LIMIT_QUEUEING;
}

static double
load_of_others(void)
{
	apply_table();
	return route->others;
}

static double
route_limit_now(void)
{
	apply_table();
	return route->limit;
}

static void
remote_load_and_limit_come_from_table(void)
{
	BASELINE(3, remote_route, load_of_others);
	VARY(0, route->in_flight = 6);
	VARY(0, route->report.in_flight = 5, bed.now_ms += 2999);
	VARY(3, route->report.in_flight = 5, bed.now_ms += 3000);
	VARY(3, GIVEN_MODEL.half_open = true);
	CHECK(NOW, route->tried_ms);
	VARY(3, GIVEN_MODEL.half_open = route->half_open = true);
	CHECK(0, route->tried_ms);

	BASELINE(7, remote_route, route_limit_now);
	CHECK(DROVER_LIMIT_QUEUEING, route->limited_by);
	VARY(6, GIVEN_BACKEND.slots = 6);
	CHECK(DROVER_LIMIT_SLOTS, route->limited_by);
	VARY(7, GIVEN_BACKEND.slots = 9);
	VARY(9, GIVEN_BACKEND.slots = 9, GIVEN_MODEL.limit = 0);
	VARY(LIMIT_MAX, GIVEN_MODEL.limit = 5000);
	VARY(LIMIT_START, GIVEN_MODEL.limit = 0);
	VARY(7, GIVEN_MODEL.cloud = true);
	VARY(10, GIVEN_MODEL.limit = 0, GIVEN_MODEL.cloud = true);
	VARY(10, GIVEN_MODEL.limit = 0,
	    GIVEN_BACKEND.kind = SCHEDULE_LLAMA_SERVER);
}

/* The previous router process has left a limit, and requests for two models. */
static void
inherited_route(void)
{
	scene_make(1);
	route->report.at_ms = INT64_MIN;
	route->limits.value = LIMIT_START;
	GIVEN_BACKEND.slots = 0;
	GIVEN_MODEL.limit = 7;
	GIVEN_MODEL.in_flight = 1;
	GIVEN_MODEL.limited_by = DROVER_LIMIT_QUEUEING;
	bed.models[bed.model_count++] = (struct schedule_model){ .name = "big",
		.in_flight = 2 };
}

static void
limit_survives_router_but_not_server(void)
{
	BASELINE(7, inherited_route, route_limit_now);
	CHECK(true, route->slots.saturated);
	CHECK(3, backend->previous);
	VARY(7, backend->in_service = false);
	VARY(4, route->report.at_ms = NOW);
	VARY(4, GIVEN_MODEL.limit = 0);
	VARY(4, GIVEN_MODEL.limited_by = DROVER_LIMIT_NONE);
	CHECK(4, route->limits.value);
	VARY(7, GIVEN_MODEL.limited_by = DROVER_LIMIT_RAMP);
	CHECK(false, route->slots.saturated);
	VARY(9, GIVEN_MODEL.limited_by = DROVER_LIMIT_TARGET,
	    bed.rule.tpot_ms = 60, backend->in_service = false);
	VARY(4, route->report.at_ms = NOW, route->slots.value = 9,
	    backend->in_service = false);
	CHECK(2, route->limits.value);
}

static double
backend_has_restarted(void)
{
	route->breaker.open = true;
	route->breaker.until_ms = NOW + 5000;
	route->breaker.opened_ms = route->breaker.since_ms = NOW - 100;
	apply_table();
	return !route->breaker.open;
}

static void
restart_or_repair_closes_breaker(void)
{
	BASELINE(false, local_route, backend_has_restarted);
	VARY(true, backend->in_service = false);
	VARY(false, backend->in_service = GIVEN_BACKEND.in_service = false);
	VARY(true, backend->sleep = SCHEDULE_WAKING);
	VARY(false, GIVEN_BACKEND.sleep = SCHEDULE_STOPPED);
	VARY(true, backend->starting = true);
	VARY(false, backend->starting = GIVEN_BACKEND.starting = true);
	VARY(false, backend->starting = true, GIVEN_BACKEND.in_service = false);
	VARY(true, route->replica.damaged = true);
	VARY(false, route->replica.damaged = GIVEN_MODEL.damaged = true);
	VARY(true, GIVEN_BACKEND.canary_ms = NOW);
	VARY(false, GIVEN_BACKEND.canary_ms = NOW - 101);
	VARY(true, route->hung_ms = NOW - 5);
	VARY(false, route->hung_ms = NOW - 5, GIVEN_MODEL.hung = true);
	CHECK(NOW - 5, route->hung_ms);
}

static void
silent_and_ejected_route(void)
{
	scene_make(2);
	route->silence = (struct silence){ .received_ms = NOW - 50,
		.gone = true };
	route->outlier = (struct outlier){ .since_ms = NOW - 60,
		.until_ms = NOW + 5000 };
}

static double
silence_has_ended(void)
{
	apply_table();
	return !route->silence.gone;
}

static void
proof_of_health_ends_silence(void)
{
	BASELINE(false, silent_and_ejected_route, silence_has_ended);
	VARY(true, route->hung_ms = NOW - 5);
	CHECK(NOW, route->outlier.until_ms);
	VARY(true, GIVEN_BACKEND.canary_ms = NOW - 49);
	CHECK(NOW - 49, route->outlier.until_ms);
	VARY(false, GIVEN_BACKEND.canary_ms = NOW - 50);
	VARY(false, GIVEN_BACKEND.canary_ms = NOW - 60);
	CHECK(NOW + 5000, route->outlier.until_ms);
	VARY(true, backend->ailing_ms = 1);
	VARY(false, backend->ailing_ms = 1, GIVEN_BACKEND.unhealthy = true);
	CHECK(1, backend->ailing_ms);
	VARY(false, backend->ailing_ms = 1, GIVEN_BACKEND.in_service = false);
	VARY(false, backend->ailing_ms = 1, GIVEN_BACKEND.doubtful = true);

	/* A canary that failed during a hang raises no doubt. */
	VARY(true, backend->ailing_ms = 1, GIVEN_BACKEND.doubtful = true,
	    GIVEN_BACKEND.doubt_ms = backend->verdict_ms = 7);
	VARY(false, backend->ailing_ms = 1, GIVEN_BACKEND.doubtful = true,
	    GIVEN_BACKEND.doubt_ms = 8, backend->verdict_ms = 7);
}

/* The model has left the memory within 4 s of a load. */
static void
evicted_model(void)
{
	scene_make(2);
	backend->loaded_ms = NOW - SWAP_REPORT_MS + 1;
	GIVEN_MODEL.loaded = false;
	GIVEN_MODEL.size = GIVEN_BACKEND.memory_free = 4e9;
	route->memory.pending = true;
	route->memory.loads_ms = NOW;
}

static double
backend_evicts(void)
{
	apply_table();
	return backend->evicts;
}

static void
unload_after_load_shows_eviction(void)
{
	BASELINE(true, evicted_model, backend_evicts);
	CHECK(1, route->memory.unloads);
	CHECK(true, route->crowded);
	CHECK(false, route->fits);
	CHECK(false, route->memory.pending);
	VARY(false, backend->loaded_ms--, route->memory.loads_ms++);
	CHECK(false, route->crowded);
	CHECK(true, route->fits);
	CHECK(1, backend->loading);
	VARY(false, backend->loaded_ms--, GIVEN_BACKEND.memory_free--);
	CHECK(true, route->crowded);
	CHECK(false, route->fits);
	VARY(false, backend->loaded_ms--, GIVEN_MODEL.leaving = true,
	    route->in_flight = 1);
	CHECK(false, route->fits);
	CHECK(true, route->memory.pending);
	VARY(true, backend->loaded_ms--, backend->loading = 1);
	VARY(false, route->loaded = false);
	CHECK(0, route->memory.unloads);
	VARY(false, GIVEN_MODEL.loaded = true);
	CHECK(0, route->memory.unloads + (uint64_t)route->memory.loads_ms);
	VARY(false, GIVEN_MODEL.loaded = true, backend->in_service = false);
	CHECK(1, route->memory.unloads);

	/* What a response has shown outranks an older table. */
	VARY(false, route->memory.assumed_ms = NOW + 1);
	VARY(true, route->memory.assumed_ms = NOW);
	VARY(true, route->memory.assumed_ms = NOW + 1,
	    backend->in_service = false);
}

static void
learned_replica(void)
{
	scene_make(1);
	route->replica.plain_context = 2048;
	route->replica.rejected = MODEL_EMBEDDING;
	GIVEN_MODEL.context = 4096;
	GIVEN_MODEL.context_limit = 8192;
}

static double
default_context(void)
{
	apply_table();
	return route->replica.plain_context;
}

static void
learned_properties_last_as_long_as_replica(void)
{
	BASELINE(2048, learned_replica, default_context);
	CHECK(MODEL_EMBEDDING, model->unsupported);
	CHECK(2048, model->context_least);
	CHECK(8192, route->replica.seen_limit);
	VARY(0, backend->in_service = false);
	CHECK(0, model->unsupported);
	CHECK(8192, model->context_least);
	VARY(0, GIVEN_MODEL.identity.digest = 5);
	VARY(4096, route->replica.plain = true);
	VARY(2048, route->replica.plain = true, GIVEN_MODEL.loaded = false);
	CHECK(0, route->replica.seen_limit);
}

static void
admitted_route(void)
{
	scene_make(1);
	CHECK(0, schedule_admit(schedule, "here", "a", "new", NOW));
	other = schedule->routes.routes.at[1];
	model = other->model;
	bed.now_ms += 10000;
}

static double
listed_routes(void)
{
	size_t count = 0;

	apply_table();
	for (size_t i = 0; i < schedule->routes.routes.count; i++) {
		third = schedule->routes.routes.at[i];
		count += third->listed;
	}
	return (double)count;
}

static void
admitted_route_lasts_while_in_use(void)
{
	BASELINE(1, admitted_route, listed_routes);
	VARY(2, bed.now_ms--);
	VARY(2, other->in_flight = 1);
	VARY(2, enqueue(1));
	VARY(2, enqueue(1), other->in_flight = 1);
	VARY(0, bed.now_ms--, bed.backend_count = 0);
	VARY(0, bed.model_count = 0, route->in_flight = 1);
}

static void
model_requested_an_hour_ago(void)
{
	scene_make(1);
	routes_asked(&schedule->routes, model, NOW);
	bed.now_ms += HOUR_MS;
}

static double
queue_is_reported(void)
{
	struct schedule_queue row;

	apply_table();
	return schedule_queue(schedule, 0, &row, bed.now_ms);
}

static void
idle_model_leaves_statistics(void)
{
	BASELINE(false, model_requested_an_hour_ago, queue_is_reported);
	VARY(true, bed.now_ms--);
	VARY(false, bed.now_ms--, model->was_requested = false);
	VARY(true, enqueue(1));
	VARY(true, enqueue(1), model->in_flight[SCHEDULE_URGENT] = 1);
}

static void
route_with_outcomes(void)
{
	scene_make(1);
	route->stats.good = 80;
	route->stats.bad = 3;
	schedule->compared_ms = NOW - 5000;
}

static double
remembered_successes(void)
{
	apply_table();
	return route->stats.good;
}

static void
outcomes_decay_every_five_seconds(void)
{
	BASELINE(70, route_with_outcomes, remembered_successes);
	CHECK(2, route->stats.bad);
	VARY(80, schedule->compared_ms++);
	VARY(70, route->stats.bad = 0);
	CHECK(0, route->stats.bad);
}

/* An overloaded model waits for the limit that it shares with others. */
static void
overloaded_model_with_target(void)
{
	scene_make(1);
	GIVEN_BACKEND.slots = 0;
	bed.rule.tpot_ms = 60;
	route->limits.value = 8;
	(void)enqueue(1);
	model->queue.overload = true;
}

static double
overload_is_shared(void)
{
	apply_table();
	return model->queue.beside;
}

static void
overload_spreads_through_shared_limit(void)
{
	BASELINE(true, overloaded_model_with_target, overload_is_shared);
	VARY(false, model->queue.overload = false);
	VARY(false, bed.rule.tpot_ms = 0);
	VARY(false, GIVEN_BACKEND.in_service = false);
	VARY(false, GIVEN_MODEL.loaded = false);
	VARY(false, route->limits.found = 3);
	VARY(true, route->limits.found = 3, backend->server.in_flight = 6);
}

/* The request needs 4096 tokens, and the replica has exactly that many. */
static void
long_prompt(void)
{
	scene_make(2);
	route->replica.context_limit = route->replica.seen_limit = 4096;
	ticket.needs.context = 4096;
	ticket.needs.verified = true;
}

static double
verdict_on_replica(void)
{
	return replica_check(route, &ticket, &ticket.needs);
}

static void
replica_needs_enough_context(void)
{
	BASELINE(REPLICA_SUITS, long_prompt, verdict_on_replica);
	VARY(REPLICA_TOO_SMALL, ticket.needs.context++);
	VARY(REPLICA_TOO_SMALL, ticket.needs.proven_context = 4097);
	VARY(REPLICA_SUITS, ticket.needs.context++, ticket.pin_node = "here");
	VARY(REPLICA_SUITS, ticket.needs.context++,
	    ticket.needs.sets_context = true);
	VARY(REPLICA_TOO_SMALL, ticket.needs.context++,
	    ticket.needs.sets_context = true,
	    route->kind = SCHEDULE_LLAMA_SERVER);
	VARY(REPLICA_TOO_SMALL, route->replica.plain_context = 2048,
	    route->replica.context = 4096);
	VARY(REPLICA_SUITS, route->replica.plain_context = 2048,
	    route->replica.context = 4096, ticket.needs.ollama_api = true);
	VARY(REPLICA_TOO_SMALL, route->replica.plain_context = 2048,
	    route->replica.context = 2048, ticket.needs.ollama_api = true);

	/* Until Ollama has loaded the model, its context size is a guess. */
	VARY(REPLICA_UNVERIFIED, route->replica.seen_limit = 0,
	    ticket.needs.context = 257);
	VARY(REPLICA_SUITS, route->replica.seen_limit = 0,
	    ticket.needs.context = 256);
	VARY(REPLICA_SUITS, route->replica.seen_limit = 0,
	    route->replica.cloud = true);
	VARY(REPLICA_SUITS, route->replica.seen_limit = 0,
	    route->kind = SCHEDULE_LLAMA_SERVER);
	VARY(REPLICA_SUITS, route->replica.seen_limit = 0,
	    ticket.needs.sets_context = true);
}

/* Neither replica has the 8192 tokens that the request seems to need. */
static void
oversized_prompt(void)
{
	long_prompt();
	other->replica.context_limit = other->replica.seen_limit = 2048;
	model->context_least = 2048;
	ticket.needs.context = 8192;
}

static double
relaxed_context(void)
{
	return replica_relax(model, &ticket, NOW).context;
}

static void
needs_are_relaxed_to_best_replica(void)
{
	BASELINE(4096, oversized_prompt, relaxed_context);
	CHECK(false, replica_relax(model, &ticket, NOW).verified);
	VARY(3000, ticket.needs.context = 3000);
	CHECK(true, replica_relax(model, &ticket, NOW).verified);
	VARY(3000, ticket.needs.context = 3000, route->asleep = true);
	CHECK(false, replica_relax(model, &ticket, NOW).verified);
	VARY(8192, other->replica.context_limit = 0);
	CHECK(false, replica_relax(model, &ticket, NOW).verified);
	VARY(2048, route->in_remote_cluster = true);
	VARY(2048, route->draining = true);
	VARY(2048, route->open = true, avoid_refresh(route));
	VARY(2048, ticket.needs.capabilities = route->replica.unsupported =
	    MODEL_EMBEDDING);
	VARY(4096, ticket.needs.capabilities = other->replica.unsupported =
	    MODEL_EMBEDDING, other->replica.context_limit = 5000);
}

const struct suite_test table_tests[] = {
	{ "a remote route's load and limit come from the table",
	    remote_load_and_limit_come_from_table },
	{ "a limit survives the router, but not the server",
	    limit_survives_router_but_not_server },
	{ "a restart or a repair closes the breaker",
	    restart_or_repair_closes_breaker },
	{ "a proof of health ends a silence", proof_of_health_ends_silence },
	{ "an unload after a load shows an eviction",
	    unload_after_load_shows_eviction },
	{ "learned properties last as long as the replica",
	    learned_properties_last_as_long_as_replica },
	{ "an admitted route lasts while it is in use",
	    admitted_route_lasts_while_in_use },
	{ "an idle model leaves the statistics", idle_model_leaves_statistics },
	{ "outcomes decay every five seconds",
	    outcomes_decay_every_five_seconds },
	{ "an overload spreads through a shared limit",
	    overload_spreads_through_shared_limit },
	{ "a replica needs enough context", replica_needs_enough_context },
	{ "needs are relaxed to the best replica",
	    needs_are_relaxed_to_best_replica },
	{ NULL, NULL }
};
