/* Holding requests for earlier prompts (pace.c) and for loads (swap.c). */
#include "tests/unit/schedule/conditions/scene.h"

static float token_ms, waited_share;
static bool ran_alone, was_loaded, is_first;

/* A response needs another 800 ms, and the next prompt would take 2 s. */
static void
busy_cpu(void)
{
	scene_make(1);
	route->pace.requests_left = 1;
	route->speed.alone_token_ms = 40;
	set_prompt_cost(route, false, 10);
	route->in_flight = 1;
	route->prompts.finished_ms = NOW;
	model->mean_tokens = 20;
	search.prompt_ms = 2000;
}

static void
busy_gpu(void)
{
	busy_cpu();
	set_prompt_cost(route, false, 0.1f);
	route->prompts.end_ms = NOW + 5000;
}

static double
hold_ms(void)
{
	return pace_holds(&ticket, &search, NOW) ? search.later_ms - NOW : -1;
}

static void
prompt_waits_as_long_as_it_would_stall(void)
{
	BASELINE(2000, busy_cpu, hold_ms);
	CHECK(HOLD_PROMPTS, search.hold);
	VARY(6000, route->in_flight = 3);
	VARY(8000, route->in_flight = 9);
	VARY(15000, search.prompt_ms = 20000);
	VARY(2000, model->mean_tokens = 49);
	VARY(-1, model->mean_tokens = 50);
	VARY(1, route->prompts.finished_ms = NOW - 1999);
	VARY(-1, route->prompts.finished_ms = NOW - 2000);
	VARY(2500, route->silence.owed = 1, route->prompts.end_ms = NOW + 500);
	VARY(2000, enqueue(1)->wait.queued_ms = NOW - 10000);
	VARY(-1, enqueue(1)->wait.queued_ms = NOW - 10001);
	VARY(8900, enqueue(5), route->prompts.end_ms = NOW + 9000);
	VARY(2000, model->mean_tokens = 1, route->speed.alone_token_ms = 319);
	VARY(-1, model->mean_tokens = 1, route->speed.alone_token_ms = 320);
	VARY(-1, route->speed.alone_token_ms = 0);
}

static void
only_some_requests_are_paced(void)
{
	BASELINE(2000, busy_cpu, hold_ms);
	VARY(-1, route->pace.requests_left = 0);
	VARY(-1, ticket.class = SCHEDULE_URGENT);
	VARY(-1, rule->policy = SCHEDULE_ROUND_ROBIN);
	VARY(-1, ticket.pin_node = "here");
	VARY(1000, ticket.pin_node = "here", ticket.forwarded = true);
	VARY(900, ticket.forwarded = true, ticket.cached_tokens = 10);
	VARY(-1, ticket.non_streaming = true);
	VARY(-1, route->silence.whole = 1);
	VARY(2000, ticket.non_streaming = route->pace.slow_prompts = true);
	VARY(2000, route->silence.whole = 1, route->pace.slow_prompts = true,
	    route->prompts.end_ms = NOW + 9000);

	BASELINE(4900, busy_gpu, hold_ms);
	VARY(4800, enqueue(5));
	VARY(4000, enqueue(60));
	VARY(4900, enqueue(5), rule->tpot_ms = 60);
	VARY(-1, route->pace.requests_left = 0);
	VARY(-1, ticket.forwarded = true);
	VARY(-1, ticket.non_streaming = route->pace.slow_prompts = true);
}

static void
cpu_with_queue(void)
{
	busy_cpu();
	route->prompts.end_ms = NOW + 300;
	(void)enqueue(2);
}

static double
predicted_wait_ms(void)
{
	return pace_wait_ms(&ticket, route, search.prompt_ms, NOW);
}

static void
wait_on_cpu_includes_queued_requests(void)
{
	BASELINE(300 + 2 * 2800, cpu_with_queue, predicted_wait_ms);
	VARY(300 + 2800, ticket.state = TICKET_WAITS);
	VARY(2 * 2800, route->prompts.end_ms = NOW - 5);
	VARY(300, ticket.cache.affinity_backend = route->id);
	VARY(300, route->prompts.finished_ms = NOW - 2000);
	VARY(300, rule->policy = SCHEDULE_WEIGHTED);
	VARY(300, route->pace.requests_left = 0);
}

static double
keeps_forwarded(void)
{
	ticket.forwarded = true;
	return pace_keeps_forwarded(&ticket, model);
}

static void
forwarded_request_stays_if_it_has_slot(void)
{
	BASELINE(true, busy_cpu, keeps_forwarded);
	VARY(false, enqueue(1));
	VARY(false, route->in_flight = 2);
	VARY(false, route->is_local = false);
	VARY(false, route->draining = true);
	VARY(false, route->pace.requests_left = 0);
	VARY(false, model->loaded = 0);
}

static double
overlaps_earlier_prompt(void)
{
	ticket.route = route;
	pace_given(&ticket, NOW);
	CHECK(0, route->pace.requests_left);
	return ticket.attempt.overlaps;
}

static void
delayed_first_token(void)
{
	scene_make(1);
	route->speed.first.ms = 100;
	ticket.route = route;
	ticket.attempt.overlaps = true;
	ticket.attempt.dispatched_ms = NOW - 151;
}

static double
paced_after_first_token(void)
{
	pace_began(&ticket, NOW);
	return route->pace.requests_left;
}

static void
colliding_prompts_start_pacing(void)
{
	BASELINE(true, busy_gpu, overlaps_earlier_prompt);
	VARY(true, route->prompts.end_ms = NOW + 101);
	VARY(false, route->prompts.end_ms = NOW + 100,
	    route->pace.requests_left = 0);

	BASELINE(64, delayed_first_token, paced_after_first_token);
	VARY(0, ticket.attempt.dispatched_ms = NOW - 150);
	VARY(0, ticket.attempt.overlaps = false);
	VARY(0, route->speed.first.ms = 0);
	VARY(0, ticket.attempt.cold = true);
	VARY(0, route->replica.cloud = true);
	VARY(0, route->in_remote_cluster = true);
}

/* The server reports a prompt of 200 ms, at four tokens per output token. */
static void
slow_stream(void)
{
	scene_make(1);
	route->speed.alone_token_ms = token_ms = 40;
	ticket.route = route;
	ticket.report.prompt_speed = 100;
	ticket.report.prompt_counted = 20;
	ran_alone = false;
}

static void
slow_non_streaming_response(void)
{
	slow_stream();
	ticket.non_streaming = true;
}

static double
paced_after_response(void)
{
	pace_ended(&ticket, token_ms, ran_alone);
	return route->pace.requests_left;
}

static void
reported_slow_prompt_starts_pacing(void)
{
	BASELINE(64, slow_stream, paced_after_response);
	CHECK(true, route->pace.reported);
	VARY(0, route->pace.reported = true);
	VARY(64, ticket.report.prompt_speed = 799);
	VARY(0, ticket.report.prompt_speed = 800);
	VARY(0, ticket.report.prompt_speed = 0);
	VARY(0, route->replica.cloud = true);
	VARY(0, route->in_remote_cluster = true);

	BASELINE(64, slow_non_streaming_response, paced_after_response);
	VARY(0, ticket.report.prompt_counted = 19);
	VARY(0, route->speed.alone_token_ms = 320);
	VARY(64, ticket.report.prompt_speed = 0,
	    route->pace.slow_prompts = true);
	VARY(0, route->pace.reported = true, token_ms = 60);
	VARY(64, route->pace.reported = true, token_ms = 61);
	VARY(0, route->pace.reported = ran_alone = true, token_ms = 61);
}

/* Each of two backends holds 6 GB of "big", and has "tiny" only on disk. */
static void
two_full_backends(void)
{
	scene_make(2);
	for (size_t i = 0; i < 2; i++) {
		bed.models[i].loaded = false;
		bed.models[i].size = 4e9;
		bed.models[2 + i] = (struct schedule_model){ .name = "big",
			.backend = (uint32_t)i, .loaded = true, .size = 6e9 };
		bed.backends[i].memory_free = 1e9;
	}
	bed.model_count = 4;
	bed_take(&bed);
	rule = schedule->rules;
	backend->evicts = other->backend->evicts = false;
	third = backend->first_loaded;
	third->model->requested_ms = model->requested_ms = NOW;
	was_loaded = is_first = true;
	waited_share = 0;
}

static double
loads_in_progress(void)
{
	swap_given(route, NOW);
	return backend->loading;
}

static void
request_starts_load(void)
{
	BASELINE(1, two_full_backends, loads_in_progress);
	CHECK(NOW, route->memory.used_ms);
	CHECK(NOW, backend->loaded_ms);
	CHECK(true, route->memory.may_evict);
	CHECK(true, backend->load_is_risky);
	VARY(0, route->loaded = true);
	VARY(0, route->memory.pending = true);
	VARY(0, route->replica.cloud = true);
	VARY(0, route->memory.bytes = 0);
	VARY(0, model->count = 1);
	VARY(1, route->crowded = false);
	CHECK(false, route->memory.may_evict);
	CHECK(false, backend->load_is_risky);
	VARY(1, route->crowded = false, other->backend->evicts = true);
	CHECK(true, backend->load_is_risky);
	VARY(1, backend->most_bytes = 10e9);
	CHECK(false, backend->load_is_risky);
}

static void
pending_load(void)
{
	two_full_backends();
	swap_given(route, NOW - 500);
	route->memory.loads_ms = NOW + 9000;
}

/* Return a mask: 1 if the new model is loaded, and 2 if the old one is. */
static double
loaded_models(void)
{
	schedule_load_ended(schedule, "here", "a", ticket.model, was_loaded,
	    NOW);
	return route->loaded + 2 * third->loaded;
}

static void
finished_load_evicts_idle_model(void)
{
	BASELINE(1, pending_load, loaded_models);
	CHECK(0, backend->loading);
	CHECK(1, model->loaded);
	CHECK(1, third->memory.unloads);
	CHECK(0, route->memory.loads_ms);
	CHECK(NOW + SWAP_REPORT_MS, route->memory.assumed_ms);
	VARY(2, was_loaded = false);
	CHECK(NOW + 9000, route->memory.loads_ms);
	VARY(2, route->memory.may_evict = false);
	VARY(2, route->memory.pending = false);
	VARY(2, third->in_flight = 1);
	VARY(2, third->others = 1);
	VARY(2, third->in_flight = third->others = 1);
	VARY(3, backend->most_bytes = 10e9);
}

/* "big" has 8 recent requests on each backend, and "tiny" has 2. */
static void
popular_model_loaded(void)
{
	two_full_backends();
	third->model->demand = 16;
	model->demand = 2;
	backend->server.in_flight = other->backend->server.in_flight = 1;
}

/* Return a mask of the backends that may load the model. */
static double
swap_targets(void)
{
	struct candidate list[] = { { .route = route, .fits = route->fits },
		{ .route = other, .fits = other->fits } };
	size_t count = swap_choose(list, 2, is_first, waited_share, NOW);
	int mask = 0;

	while (count-- > 0)
		mask |= number_of(list[count].route);
	return mask;
}

static void
swap_needs_more_demand_than_it_evicts(void)
{
	BASELINE(0, popular_model_loaded, swap_targets);
	VARY(1, model->demand = 8);
	VARY(0, model->demand = 7.9f);
	VARY(1, waited_share = 0.375f);
	VARY(0, waited_share = 0.37f);
	VARY(1, third->model->requested_ms = NOW - 42000);
	VARY(0, third->model->requested_ms = NOW - 41000);
	VARY(2, other->backend->server.in_flight = 0);
	VARY(2, model->demand = 8, third->in_flight = 1);
	VARY(2, model->demand = 8, backend->loading = 1);
	VARY(1, model->demand = 8, route->memory.leaving = true);

	/* After most of the queue time, any model may be evicted. */
	VARY(1, model->demand = 0, waited_share = 0.67f);
	VARY(0, model->demand = 0, waited_share = 0.66f);
	VARY(0, model->demand = 0, waited_share = 0.67f, backend->loading = 1);

	/* A further replica needs twice the demand. */
	VARY(1, is_first = false, model->demand = 16);
	VARY(0, is_first = false, model->demand = 15.9f);
	VARY(0, is_first = false, model->demand = 31, model->loaded = 1);
	VARY(2, is_first = false, model->demand = 16,
	    route->memory.leaving = true);
	VARY(0, is_first = false, waited_share = 1,
	    backend->server.in_flight = 0);

	VARY(1, backend->most_bytes = 10e9);
	VARY(0, backend->most_bytes = 10e9, backend->loading = 1,
	    backend->evicts = true);
	VARY(1, backend->most_bytes = 10e9, backend->loading = 1);
	VARY(1, backend->most_bytes = 10e9, backend->evicts = true);
}

/* Both report free memory, but neither has ever held both models. */
static void
untested_memory(void)
{
	popular_model_loaded();
	route->crowded = other->crowded = false;
	route->fits = other->fits = true;
}

static void
first_load_avoids_risky_backend(void)
{
	BASELINE(3, untested_memory, swap_targets);
	VARY(2, third->in_flight = 1);
	VARY(3, third->in_flight = 1, is_first = false);
	VARY(3, third->in_flight = 1, rule->zone = route->same_zone = true);
	VARY(2, third->in_flight = 1, rule->zone = true);
	VARY(2, third->in_flight = 1, route->same_zone = true);
	VARY(1, backend->most_bytes = 10e9);
	VARY(3, backend->most_bytes = 10e9, route->fits = false);
	VARY(3, backend->most_bytes = 10e9, third->model->demand = 2);
	VARY(1, backend->first_loaded = NULL);
	VARY(1, third->memory.next_loaded = other);

	/* A busy model is spared while a swap elsewhere may become possible. */
	VARY(0, third->in_flight = 1, other->crowded = true,
	    other->fits = false);
	VARY(1, third->in_flight = 1, other->crowded = true,
	    other->fits = false, waited_share = 0.1f);
	VARY(2, third->in_flight = 1, other->crowded = true,
	    other->fits = false, waited_share = 0.5f);
}

const struct suite_test load_tests[] = {
	{ "a prompt waits as long as it would stall the responses",
	    prompt_waits_as_long_as_it_would_stall },
	{ "only some requests are paced", only_some_requests_are_paced },
	{ "the wait on a CPU includes the queued requests",
	    wait_on_cpu_includes_queued_requests },
	{ "a forwarded request stays if it has a slot",
	    forwarded_request_stays_if_it_has_slot },
	{ "colliding prompts start the pacing",
	    colliding_prompts_start_pacing },
	{ "a reported slow prompt starts the pacing",
	    reported_slow_prompt_starts_pacing },
	{ "a request starts a load", request_starts_load },
	{ "a finished load evicts an idle model",
	    finished_load_evicts_idle_model },
	{ "a swap needs more demand than it evicts",
	    swap_needs_more_demand_than_it_evicts },
	{ "a first load avoids a risky backend",
	    first_load_avoids_risky_backend },
	{ NULL, NULL }
};
