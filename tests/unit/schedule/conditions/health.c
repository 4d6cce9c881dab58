/* Failing and hung routes: hang.c, avoid.c and failure.c. */
#include <stdlib.h>

#include "tests/unit/schedule/conditions/scene.h"

static bool has_responded;
static struct ticket_error error;
static enum ticket_outcome outcome;
static unsigned int tokens;

/* The route is avoided after 2.3 s of silence, and left after 14.6 s. */
static void
start_request(size_t backends, int64_t age_ms)
{
	scene_make(backends);
	route->speed.bounds[false] = (struct speed_bound){ 100, 100, 100 };
	route->speed.slowest = 100;
	ticket.requested_ms = NOW - age_ms;
	ticket_give(schedule, &ticket, &search, NOW - age_ms);
	has_responded = false;
}

static double
action(void)
{
	return ticket_check(schedule, &ticket, has_responded, NOW);
}

static void
hung_backend(void)
{
	start_request(1, 5000);
	ticket.non_streaming = true;
	backend->hang = SCHEDULE_HANGS;
	backend->hangs_ms = backend->found_ms = NOW - 5000;
	model->hangs = true;
}

static void
hung_engine(void)
{
	hung_backend();
	ticket.non_streaming = false;
	backend->hang = SCHEDULE_HANGS_PARTLY;
}

static void
hung_model(void)
{
	start_request(1, 5000);
	route->hung_ms = NOW - 5000;
	model->hangs = true;
}

static void
request_is_refused_only_if_hang_is_certain(void)
{
	BASELINE(TICKET_REFUSE, hung_backend, action);
	VARY(TICKET_KEEP, backend->hangs_ms++);
	VARY(TICKET_KEEP, ticket.requested_ms++);
	VARY(TICKET_REFUSE, backend->answered_ms = backend->found_ms);
	VARY(TICKET_KEEP, backend->answered_ms = backend->found_ms + 1);
	VARY(TICKET_KEEP, backend->hang = SCHEDULE_HANGS_PARTLY);
	VARY(TICKET_KEEP, ticket.pin_node = "here");
	VARY(TICKET_KEEP, ticket.attempt.began = true);
	VARY(TICKET_INTERRUPT, has_responded = true);

	BASELINE(TICKET_REFUSE, hung_engine, action);
	VARY(TICKET_KEEP, backend->found_ms++);
	VARY(TICKET_REFUSE, route->answered_ms = backend->found_ms);
	VARY(TICKET_KEEP, route->answered_ms = backend->found_ms + 1);
	VARY(TICKET_REFUSE, route->silence.received_ms = NOW - 2301);
	VARY(TICKET_KEEP, route->silence.received_ms = NOW - 2300);
	VARY(TICKET_KEEP, ticket.attempt.dispatched_ms = NOW - 2300);
	VARY(TICKET_KEEP, ticket.attempt.behind = true);
	VARY(TICKET_KEEP, ticket.attempt.cold = true);
	VARY(TICKET_REFUSE, ticket.attempt.cold = true,
	    route->speed.load_ms = 100, route->silence.received_ms =
	    ticket.attempt.dispatched_ms = NOW - 12501);
	VARY(TICKET_KEEP, has_responded = true);

	BASELINE(TICKET_REFUSE, hung_model, action);
	VARY(TICKET_KEEP, ticket.requested_ms++);
	VARY(TICKET_REFUSE, ticket.pin_node = "here");
	VARY(TICKET_REFUSE, route->answered_ms = route->hung_ms);
	VARY(TICKET_KEEP, route->answered_ms = route->hung_ms + 1);
	VARY(TICKET_KEEP, ticket.attempt.cold = true);
	VARY(TICKET_REFUSE, ticket.attempt.cold = true, route->hung_ms++);
	VARY(TICKET_REFUSE, ticket.attempt.cold = backend->silent = true);
	VARY(TICKET_KEEP, ticket.attempt.cold = true, route->hung_ms = 1,
	    ticket.attempt.dispatched_ms = NOW - 10000);
	VARY(TICKET_REFUSE, ticket.attempt.cold = true, route->hung_ms = 1,
	    ticket.attempt.dispatched_ms = NOW - 10001);
}

static void
ailing_backend(void)
{
	start_request(2, 2000);
	backend->ailing_ms = NOW - 2000;
}

static void
silent_backend(void)
{
	start_request(2, 14601);
	other->backend->replay.is_repairable = true;
}

static void
overtaken_request(void)
{
	silent_backend();
	route->silence.received_ms = NOW;
	route->silence.started = 15;
	ticket.attempt.started = 10;
}

static void
request_moves_to_healthy_backend(void)
{
	BASELINE(TICKET_MOVE, ailing_backend, action);
	VARY(TICKET_KEEP, backend->ailing_ms++);
	VARY(TICKET_KEEP, ticket.attempt.dispatched_ms++);
	VARY(TICKET_KEEP, ticket.retry.tries = 4);
	VARY(TICKET_KEEP, make_unhealthy(other));
	VARY(TICKET_MOVE, other->in_flight = 2, model->mean_ms = 9000,
	    enqueue(15));
	VARY(TICKET_KEEP, other->in_flight = 2, model->mean_ms = 9000,
	    enqueue(16));

	BASELINE(TICKET_MOVE, silent_backend, action);
	VARY(TICKET_KEEP, route->silence.received_ms++);
	VARY(TICKET_KEEP, other->backend->replay.is_repairable = false);
	VARY(TICKET_KEEP, other->in_flight = 2);
	VARY(TICKET_KEEP, route->loaded = false);
	VARY(TICKET_MOVE, route->loaded = false, ticket.retry.is_free = true);

	BASELINE(TICKET_MOVE, overtaken_request, action);
	VARY(TICKET_KEEP, route->silence.started--);
	VARY(TICKET_KEEP, ticket.attempt.dispatched_ms++);
	VARY(TICKET_KEEP, route->speed.bounds[false].took_ms = 0);
	VARY(TICKET_KEEP, other->in_flight = 2);
	VARY(TICKET_KEEP, make_unhealthy(other));
}

/* Every request has failed, the last of them 30 s ago. */
static void
failing_route(void)
{
	scene_make(2);
	route->failure = malloc(sizeof(*route->failure));
	if (route->failure == NULL)
		abort();
	*route->failure = (struct failure){ .confirmed = true,
		.first_ms = NOW - 40000, .last_ms = NOW - 30000 };
}

static void
half_open_route(void)
{
	scene_make(2);
	route->breaker.open = true;
	route->breaker.opened_ms = route->tried_ms = NOW - 30000;
}

static double
needs_trial(void)
{
	avoid_refresh(route);
	return avoid_needs_trial(route, NOW);
}

static void
trials_are_spaced(void)
{
	BASELINE(true, failing_route, needs_trial);
	VARY(false, route->failure->last_ms++);
	VARY(false, route->tried_ms = NOW - 29999);
	VARY(false, route->in_flight = 1);
	VARY(false, route->crowded = true);
	VARY(true, route->crowded = true,
	    route->failure->last_ms = NOW - 300000);
	VARY(false, route->tried_ms = route->failure->cured_ms = NOW - 9);
	VARY(true, route->tried_ms = NOW - 9, route->failure->cured_ms = NOW);
	VARY(false, route->failure->confirmed = false);

	BASELINE(true, half_open_route, needs_trial);
	VARY(false, route->breaker.trials = 1);
	VARY(false, route->tried_ms++);
	VARY(true, route->tried_ms = route->breaker.opened_ms = NOW - 9);
	VARY(false, route->crowded = true);
}

static double
is_reported_as_failing(void)
{
	struct schedule_route row;

	avoid_refresh(route);
	avoid_describe(route, &row, NOW);
	return (row.avoided & AVOID_FAILING) != 0;
}

static void
errors_of_breaker_are_not_reported_twice(void)
{
	BASELINE(true, failing_route, is_reported_as_failing);
	VARY(true, route->failure->last_ms = NOW - FAILURE_REPORT_MS + 1);
	VARY(false, route->failure->last_ms = NOW - FAILURE_REPORT_MS);
	VARY(false, failure_retest(route, NOW));
	VARY(false, route->failure->breaker = true);
	VARY(true, route->failure->breaker = true,
	    route->failure->loads = FAILURE_LOADS);
	VARY(false, route->failure->breaker = true,
	    backend->canary_ms = route->failure->first_ms);
	VARY(true, route->failure->breaker = true,
	    backend->canary_ms = route->failure->first_ms + 1);
	VARY(true, route->failure->breaker = route->failure->cold = true,
	    route->loaded = false, backend->used = 2);
	VARY(false, route->failure->breaker = route->failure->cold = true,
	    route->loaded = false);
	VARY(false, route->failure->breaker = route->failure->cold = true,
	    backend->used = 2);
	VARY(false, route->failure->breaker = true, route->loaded = false,
	    backend->used = 2);
}

/* A load has failed, but the model has now been in memory for 9.999 s. */
static void
loaded_after_failure(void)
{
	failing_route();
	route->failure->cold = true;
	route->failure->key_count = 1;
	route->failure->loaded_ms = NOW - FAILURE_LOADED_MS + 1;
}

/* Return 2 if the failure is forgotten, and 1 if it is to be tested again. */
static double
review_result(void)
{
	failure_review(route, NOW);
	return route->failure == NULL ? 2 : route->failure->cured_ms == NOW;
}

static void
failure_ends_with_its_cause(void)
{
	BASELINE(0, loaded_after_failure, review_result);
	VARY(2, route->failure->loaded_ms--);
	VARY(0, route->failure->loaded_ms--, route->failure->cold = false);
	VARY(0, route->failure->loaded_ms--, route->failure->key_count = 0);
	VARY(0, route->failure->loaded_ms--, route->loaded = false);
	VARY(0, route->failure->loaded_ms--,
	    route->in_flight = route->others = 1);
	VARY(2, route->replica.identity.digest = 1, route->failure->digest = 2);
	VARY(0, route->replica.identity.digest = 1);
	VARY(0, route->failure->digest = 2);
	VARY(0, backend->canary_ms = route->failure->last_ms);
	VARY(1, backend->canary_ms = NOW);
	VARY(0, backend->canary_ms = NOW, route->loaded = false);
	VARY(0, backend->canary_ms = NOW, route->failure->cured_ms = 1);
	VARY(0, backend->canary_ms = NOW, route->failure->key_count = 0);
	VARY(1, backend->canary_ms = NOW, route->failure->key_count = 0,
	    backend->doubtful = true);
}

static void
third_failed_load(void)
{
	failing_route();
	route->failure->loads = FAILURE_LOADS - 1;
	error = (struct ticket_error){ .kind = TICKET_ERROR_LOAD };
	ticket.route = route;
	ticket.report.error = &error;
	ticket.attempt.dispatched_ms = route->failure->last_ms;
	outcome = TICKET_ERROR;
	tokens = 0;
}

static double
back_off_ms(void)
{
	failure_record(schedule, &ticket, outcome, tokens, NOW);
	return route->failure == NULL ? -1 :
	    MAX(0, route->failure->until_ms - NOW);
}

static void
failed_loads_cause_back_off(void)
{
	BASELINE(2000, third_failed_load, back_off_ms);
	CHECK(true, ticket.retry.is_free);
	CHECK(true, failure_holds(route, &ticket, NOW + 1999));
	CHECK(false, failure_holds(route, &ticket, NOW + 2000));
	VARY(8000, route->failure->delay_ms = 4000,
	    schedule->options.once = true);
	CHECK(false, ticket.retry.is_free);
	VARY(30000, route->failure->delay_ms = 16000);
	VARY(0, schedule->breaker.failures = 0);
	VARY(0, route->failure->loads--);
	VARY(0, route->failure->loads++, ticket.attempt.dispatched_ms--);
	VARY(-1, outcome = TICKET_DONE);
	VARY(-1, outcome = TICKET_LEFT, tokens = 1);
	VARY(2000, outcome = TICKET_LEFT);
	VARY(2000, tokens = 1);

	/* Other errors need two callers, or a model that never loads. */
	VARY(0, error.kind = TICKET_ERROR_OPTIONS, route->failure->errors = 4);
	VARY(2000, error.kind = TICKET_ERROR_OPTIONS,
	    route->failure->errors = 4, ticket.caller = 5);
	VARY(0, error.kind = TICKET_ERROR_OPTIONS, route->failure->errors = 3,
	    ticket.caller = 5);
	VARY(0, error.kind = TICKET_ERROR_OTHER, outcome = TICKET_FAILED,
	    ticket.attempt.cold = true, backend->used = 2);
	CHECK(true, route->failure->confirmed);
	CHECK(true, route->failure->breaker);
	VARY(0, error.kind = TICKET_ERROR_OTHER, outcome = TICKET_FAILED,
	    ticket.attempt.cold = true);
	CHECK(false, route->failure->confirmed);
	VARY(0, error.kind = TICKET_ERROR_OTHER, ticket.attempt.cold = true,
	    backend->used = 2, route->failure->key_count = 1);
	CHECK(false, route->failure->confirmed);
	CHECK(false, route->failure->breaker);
}

static void
recently_hung_model(void)
{
	scene_make(1);
	route->hung_ms = NOW - 29999;
}

static double
is_quarantined(void)
{
	return avoid_is_quarantined(route, NOW);
}

static void
hung_model_gets_rare_trials(void)
{
	BASELINE(true, recently_hung_model, is_quarantined);
	VARY(false, route->hung_ms--);
	VARY(true, route->hung_ms--, route->in_flight = 1);
	VARY(true, route->hung_ms--, route->tried_ms = NOW - 9);
	VARY(false, route->is_local = false);
	VARY(false, route->answered_ms = NOW);
}

static void
expect_row(const char *message, bool ejected, int64_t since_ms)
{
	struct schedule_route row;

	avoid_refresh(route);
	avoid_describe(route, &row, NOW);
	CHECK_TEXT(message, row.message);
	CHECK(ejected, row.ejected);
	CHECK(since_ms, row.since_ms);
	scene_make(2);
}

static void
route_row_explains_avoidance(void)
{
	scene_make(2);
	expect_row("", false, 0);
	route->breaker.ramp = 2;
	expect_row("recovering; concurrency limited to 2", false, 0);
	failing_route();
	route->breaker = (struct breaker){ .open = true, .since_ms = 7,
		.until_ms = NOW + 1500 };
	expect_row("circuit breaker open; next trial in 1.5 s", false, 7);
	route->breaker = (struct breaker){ .open = true, .trials = 2 };
	expect_row("circuit breaker half-open; trials in progress: 2", false,
	    0);
	route->ejected = true;
	route->outlier = (struct outlier){ .since_ms = 8,
		.until_ms = NOW + 9000 };
	expect_row("slower or failing more than other replicas; ejected for "
	    "9 s", true, 8);
	route->hung_ms = 9;
	expect_row("the model is hung; ejected until it is repaired", false, 0);
	route->hung_ms = 9;
	route->stats.requests = 1;
	expect_row("the model is hung; ejected until it is repaired", true, 9);
}

const struct suite_test health_tests[] = {
	{ "a request is refused only if the hang is certain",
	    request_is_refused_only_if_hang_is_certain },
	{ "a request moves to a healthy backend",
	    request_moves_to_healthy_backend },
	{ "trials are spaced", trials_are_spaced },
	{ "errors that the breaker counts are not reported twice",
	    errors_of_breaker_are_not_reported_twice },
	{ "a failure ends with its cause", failure_ends_with_its_cause },
	{ "failed loads cause a back-off", failed_loads_cause_back_off },
	{ "a hung model gets rare trials", hung_model_gets_rare_trials },
	{ "a route's row explains why it is avoided",
	    route_row_explains_avoidance },
	{ NULL, NULL }
};
