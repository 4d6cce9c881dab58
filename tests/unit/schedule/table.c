/*
 * Tests of how the scheduler follows the cluster table, and of its statistics.
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

static struct schedule_route
route_of(const char *backend)
{
	struct schedule_route route;
	size_t i;

	for (i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms); i++)
		if (strcmp(route.backend, backend) == 0)
			return route;
	CU_FAIL_FATAL("no such route");
	return route;
}

static void
removed_backend_only_finishes_requests(void)
{
	struct ticket ticket = bed_ticket(), next = bed_ticket();
	struct schedule_route route;

	bed_make(&bed, 1);
	bed_ask(&bed, &ticket);
	bed.backend_count = bed.model_count = 0;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &next), TICKET_REFUSED);
	CU_ASSERT_EQUAL(next.result.refusal, TICKET_NO_MODEL);
	CU_ASSERT_EQUAL(route_of("a").in_flight, 1);
	ticket_began(bed.schedule, &ticket, bed.now_ms);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_DONE, false),
	    TICKET_ENDED);
	bed_take(&bed);
	CU_ASSERT_FALSE(schedule_route(bed.schedule, 0, &route, bed.now_ms));
	bed_free(&bed);
}

static void
queued_requests_fail_when_last_backend_removed(void)
{
	struct ticket running[2], waiting = bed_ticket();

	bed_make(&bed, 1);
	running[0] = running[1] = bed_ticket();
	bed_ask(&bed, &running[0]);
	bed_ask(&bed, &running[1]);
	bed_ask(&bed, &waiting);
	bed.backends[0].in_service = false;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &waiting);
	CU_ASSERT_EQUAL(waiting.result.refusal, TICKET_NO_BACKEND);
	bed_free(&bed);
}

static void
learned_state_lasts_as_long_as_backend(void)
{
	struct ticket ticket = bed_ticket();
	int i;

	bed_make(&bed, 1);
	for (i = 0; i < 3; i++) {
		bed_ask(&bed, &ticket);
		bed_end(&bed, &ticket, TICKET_UNREACHED, false);
	}
	CU_ASSERT_EQUAL(route_of("a").breaker, DROVER_BREAKER_OPEN);
	CU_ASSERT_TRUE(strlen(route_of("a").message) > 0);
	bed_take(&bed);
	CU_ASSERT_EQUAL(route_of("a").breaker, DROVER_BREAKER_OPEN);
	CU_ASSERT_EQUAL(route_of("a").failures, 3);
	/* The breaker becomes half-open soon, so the request waits. */
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.now_ms = schedule_wake_ms(bed.schedule);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &ticket);
	bed_end(&bed, &ticket, TICKET_UNREACHED, false);
	/* The breaker now stays open for longer than the request can wait. */
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_BACKEND);
	CU_ASSERT_TRUE(ticket.result.retry_after_ms > 2000);
	bed.now_ms += 10;
	bed.backends[0].canary_ms = bed.now_ms;
	bed_take(&bed);
	CU_ASSERT_EQUAL(route_of("a").breaker, DROVER_BREAKER_CLOSED);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static enum schedule_standing
standing_of(const char *backend)
{
	enum schedule_standing standing = SCHEDULE_STANDINGS;
	struct schedule_route route;
	size_t i;

	for (i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms); i++)
		if (strcmp(route.backend, backend) == 0)
			CU_ASSERT_TRUE(schedule_route_standing(bed.schedule,
			    i, &standing, bed.now_ms));
	CU_ASSERT_FALSE(schedule_route_standing(bed.schedule, i, &standing,
	    bed.now_ms));
	return standing;
}

static void
routes_with_failures_marked(void)
{
	struct ticket ticket = bed_ticket();
	int i;

	bed_make(&bed, 3);
	CU_ASSERT_EQUAL(standing_of("a"), SCHEDULE_UNUSED);
	ticket.pin_backend = "b";
	bed_ask(&bed, &ticket);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	ticket = bed_ticket();
	ticket.pin_backend = "c";
	for (i = 0; i < 3; i++) {
		bed_ask(&bed, &ticket);
		bed_end(&bed, &ticket, TICKET_UNREACHED, false);
	}
	CU_ASSERT_EQUAL(standing_of("a"), SCHEDULE_UNUSED);
	CU_ASSERT_EQUAL(standing_of("b"), SCHEDULE_USED);
	CU_ASSERT_EQUAL(standing_of("c"), SCHEDULE_TROUBLED);
	bed_free(&bed);
}

static void
remote_load_comes_from_table(void)
{
	struct ticket tickets[4];
	int i;

	bed_make(&bed, 1);
	snprintf(bed.backends[0].node, SCHEDULE_NAME_BYTES, "there");
	bed.backends[0].slots = 0;
	bed.models[0].limit = 8;
	bed.models[0].in_flight = 5;
	bed_take(&bed);
	for (i = 0; i < 4; i++) {
		tickets[i] = bed_ticket();
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]), i < 3 ?
		    TICKET_RUNS : TICKET_WAITS);
		CU_ASSERT_FALSE(tickets[i].result.is_local);
	}
	/*
	 * The remote count now includes our three, and two others have ended.
	 */
	bed.now_ms += 1000;
	bed.models[0].in_flight = 6;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[3]);
	CU_ASSERT_EQUAL(tickets[3].state, TICKET_RUNS);
	bed.models[0].open = true;
	bed_take(&bed);
	tickets[0] = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[0]), TICKET_REFUSED);
	bed_free(&bed);
}

static void
zone_preferred_if_rule_requires_it(void)
{
	struct ticket ticket = bed_ticket();
	int i;

	bed_make(&bed, 3);
	snprintf(bed.backends[1].zone, SCHEDULE_NAME_BYTES, "east");
	bed.options.zone = "east";
	bed.rule.zone = true;
	bed_take(&bed);
	for (i = 0; i < 10; i++) {
		bed_ask(&bed, &ticket);
		CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
		bed_end(&bed, &ticket, TICKET_DONE, false);
	}
	bed_free(&bed);
}

static void
counters_and_times_are_shown(void)
{
	struct ticket ticket = bed_ticket();
	struct schedule_queue queue;
	struct schedule_route route;

	bed_make(&bed, 1);
	CU_ASSERT_FALSE(schedule_queue(bed.schedule, 0, &queue, bed.now_ms));
	bed_ask(&bed, &ticket);
	ticket_began(bed.schedule, &ticket, bed.now_ms + 200);
	bed.now_ms += 200 + 19 * 40;
	bed_end(&bed, &ticket, TICKET_DONE, false);
	route = route_of("a");
	CU_ASSERT_EQUAL(route.requests, 1);
	CU_ASSERT_EQUAL(route.tokens, 20);
	CU_ASSERT_EQUAL(route.limit, 2);
	CU_ASSERT_DOUBLE_EQUAL(route.ttft_p50, 200, 13);
	CU_ASSERT_DOUBLE_EQUAL(route.tpot_p90, 40, 3);
	CU_ASSERT_TRUE(schedule_queue(bed.schedule, 0, &queue, bed.now_ms));
	CU_ASSERT_STRING_EQUAL(queue.model, "tiny:latest");
	CU_ASSERT_EQUAL(queue.requests, 1);
	CU_ASSERT_EQUAL(queue.in_flight, 0);
	CU_ASSERT_FALSE(schedule_queue(bed.schedule, 1, &queue, bed.now_ms));
	/* After an hour without requests, the model is no longer listed. */
	bed.now_ms += 3600000;
	bed_take(&bed);
	CU_ASSERT_FALSE(schedule_queue(bed.schedule, 0, &queue, bed.now_ms));
	bed_free(&bed);
}

/* Complete a request with a 200-token prompt that was read at this speed. */
static void
read_prompt(float speed)
{
	struct ticket ticket = bed_ticket();

	bed_ask(&bed, &ticket);
	ticket.report.prompt_counted = 200;
	ticket.report.prompt_speed = speed;
	bed_end(&bed, &ticket, TICKET_DONE, false);
}

static void
the_slowest_prompt_of_the_last_hour_is_shown(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 1);
	CU_ASSERT_TRUE(isnan(route_of("a").prompt_speed));
	read_prompt(250);
	read_prompt(90);
	read_prompt(240);
	CU_ASSERT_EQUAL(route_of("a").prompt_speed, 90);
	bed.now_ms += 1800000;
	read_prompt(260);
	CU_ASSERT_EQUAL(route_of("a").prompt_speed, 90);
	bed.now_ms += 1800000;
	read_prompt(255);
	CU_ASSERT_EQUAL(route_of("a").prompt_speed, 255);
	/*
	 * If the backend reports no speed, the time to the first byte is used.
	 */
	bed_ask(&bed, &ticket);
	ticket.report.prompt_counted = 100;
	ticket_began(bed.schedule, &ticket, bed.now_ms + 2000);
	bed.now_ms += 2000;
	bed_end(&bed, &ticket, TICKET_DONE, false);
	CU_ASSERT_EQUAL(route_of("a").prompt_speed, 50);
	bed_free(&bed);
}

/* The core may publish several tables before it discovers the new model. */
static void
model_that_backend_reports_usable_at_once(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 2);
	ticket.model = "new";
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "z", "new",
	    bed.now_ms), -ENOENT);
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "b", "new",
	    bed.now_ms), 0);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed.now_ms += 2000;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	/* Other models are not affected. */
	ticket.model = "tiny";
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	ticket.model = "new";
	bed.now_ms += 20000;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	bed_free(&bed);
}

static void
unknown_names_have_no_replica(void)
{
	struct schedule_replica replica;
	const char *node;

	bed_make(&bed, 1);
	node = bed.backends[0].node;
	CU_ASSERT_TRUE(schedule_replica(bed.schedule, node, "a", "tiny",
	    &replica));
	CU_ASSERT_FALSE(schedule_replica(bed.schedule, node, "a", "unknown",
	    &replica));
	CU_ASSERT_FALSE(schedule_replica(bed.schedule, node, "z", "tiny",
	    &replica));
	bed_free(&bed);
}

/* The model is judged hung, or its backend goes down, during the wait. */
static void
refused_request_keeps_its_queue_time(void)
{
	struct ticket tickets[3];
	size_t i;

	for (int hung = 0; hung <= 1; hung++) {
		bed_make(&bed, 1);
		for (i = 0; i < 3; i++) {
			tickets[i] = bed_ticket();
			(void)bed_ask(&bed, &tickets[i]);
		}
		bed.now_ms += 7000;
		bed.models[0].hung = bed.backends[0].in_service = hung;
		bed_take(&bed);
		CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
		    &tickets[2]);
		CU_ASSERT_EQUAL(tickets[2].state, TICKET_REFUSED);
		CU_ASSERT_EQUAL(tickets[2].result.waited_ms, 7000);
		for (i = 0; i < 3; i++)
			(void)bed_end(&bed, &tickets[i], TICKET_LEFT, false);
		bed_free(&bed);
	}
}

/* If this is positive, it counts down to the call of calloc() that fails. */
static int calls_to_failure;

void	*__real_calloc(size_t count, size_t size);
void	*__wrap_calloc(size_t count, size_t size);

void *
__wrap_calloc(size_t count, size_t size)
{
	if (calls_to_failure > 0 && --calls_to_failure == 0)
		return NULL;
	return __real_calloc(count, size);
}

/* The second allocation is that of the route, after that of its model. */
static void
model_without_memory_for_a_route_is_unknown(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 1);
	bed.options.queue_ms = SCHEDULE_PATIENT;
	bed_take(&bed);
	calls_to_failure = 2;
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "a", "admitted",
	    bed.now_ms), -ENOMEM);
	ticket.model = "admitted";
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_MODEL);
	snprintf(bed.models[0].name, sizeof(bed.models[0].name), "listed");
	calls_to_failure = 2;
	CU_ASSERT_EQUAL(schedule_table(bed.schedule, bed.backends, 1,
	    bed.models, 1, bed.now_ms), -ENOMEM);
	ticket.model = "listed";
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_MODEL);
	bed_free(&bed);
}

static bool
shows_message(const char *part)
{
	struct schedule_route route;

	for (size_t i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms);
	    i++)
		if (strstr(route.message, part) != NULL)
			return true;
	return false;
}

static void
time_left_of_an_ejection_is_never_negative(void)
{
	struct ticket ticket;

	bed_make(&bed, 3);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	for (int i = 0; i < 90; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = bed.backends[i % 3].name;
		(void)bed_ask(&bed, &ticket);
		(void)bed_end(&bed, &ticket, i % 3 == 0 ? TICKET_FAILED :
		    TICKET_DONE, false);
	}
	bed.now_ms += 5000;
	bed_take(&bed);
	CU_ASSERT_TRUE(shows_message("ejected for 15 s"));
	bed.backends[0].canary_ms = bed.now_ms += 1000;
	bed_take(&bed);
	CU_ASSERT_FALSE(shows_message("ejected for -"));
	bed_free(&bed);
}

static void
serve(size_t backend, int count, enum ticket_outcome outcome)
{
	struct ticket ticket;

	while (count-- > 0) {
		ticket = bed_ticket();
		ticket.pin_backend = bed.backends[backend].name;
		CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
		(void)bed_end(&bed, &ticket, outcome, false);
	}
}

static void
old_failures_do_not_eject_backend(void)
{
	bed_make(&bed, 3);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	serve(0, 7, TICKET_FAILED);
	for (int i = 0; i < 720; i++) {
		bed.now_ms += 5000;
		bed_take(&bed);
	}
	serve(0, 15, TICKET_DONE);
	serve(1, 20, TICKET_DONE);
	serve(2, 20, TICKET_DONE);
	bed.now_ms += 5000;
	bed_take(&bed);
	CU_ASSERT_FALSE(route_of("a").ejected);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "old failures do not eject a backend",
	    old_failures_do_not_eject_backend },
	{ "unknown names have no replica", unknown_names_have_no_replica },
	{ "a model that a backend reports is usable at once",
	    model_that_backend_reports_usable_at_once },
	{ "a removed backend only finishes its requests",
	    removed_backend_only_finishes_requests },
	{ "queued requests fail when the last backend is removed",
	    queued_requests_fail_when_last_backend_removed },
	{ "learned state lasts as long as the backend",
	    learned_state_lasts_as_long_as_backend },
	{ "routes with failures are marked", routes_with_failures_marked },
	{ "remote load comes from the table", remote_load_comes_from_table },
	{ "the zone is preferred if a rule requires it",
	    zone_preferred_if_rule_requires_it },
	{ "counters and times are shown", counters_and_times_are_shown },
	{ "the slowest prompt of the last hour is shown",
	    the_slowest_prompt_of_the_last_hour_is_shown },
	{ "a refused request keeps its queue time",
	    refused_request_keeps_its_queue_time },
	{ "a model without memory for a route is unknown",
	    model_without_memory_for_a_route_is_unknown },
	{ "the time left of an ejection is never negative",
	    time_left_of_an_ejection_is_never_negative },
};

SUITE_MAIN("schedule table", tests)
