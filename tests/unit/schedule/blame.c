/* Tests of whether an error is blamed on the backend or on the request. */
#include <string.h>

#include <drover/rows.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

#define GOOD	11	/* request shapes */
#define WRONG	12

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

static uint64_t
failures(const char *backend)
{
	return route_of(backend).failures;
}

static int
breaker(const char *backend)
{
	return route_of(backend).breaker;
}

static struct ticket
ask(uint64_t shape, uint64_t caller)
{
	struct ticket ticket = bed_ticket();

	ticket.report.shape = shape;
	ticket.caller = caller;
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	return ticket;
}

static enum ticket_state
end(struct ticket *ticket, enum ticket_outcome outcome)
{
	bed.now_ms += 100;
	return bed_end(&bed, ticket, outcome, true);
}

/* Run one request to its end on the only backend. */
static void
one(uint64_t shape, uint64_t caller, enum ticket_outcome outcome)
{
	struct ticket ticket = ask(shape, caller);

	CU_ASSERT_EQUAL(end(&ticket, outcome), TICKET_ENDED);
}

static void
invalid_requests_never_count_as_failures(void)
{
	int i;

	bed_make(&bed, 1);
	one(GOOD, 1, TICKET_DONE);
	for (i = 0; i < 100; i++) {
		one(WRONG, 2, TICKET_ERROR);
		one(WRONG, 3, TICKET_ERROR);
	}
	/* Errors for a single caller do not count either. */
	for (i = 0; i < 100; i++)
		one(GOOD, 2, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 0);
	bed_free(&bed);
}

static void
errors_for_several_clients_valid_requests_count(void)
{
	struct ticket longer;

	bed_make(&bed, 1);
	one(GOOD, 1, TICKET_DONE);
	one(GOOD, 1, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 0);
	one(GOOD, 2, TICKET_ERROR);
	one(GOOD, 1, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 2);
	/* A success resets the evidence. */
	one(GOOD, 1, TICKET_DONE);
	one(GOOD, 2, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 2);
	/* The backend has never served a prompt this long. */
	longer = ask(GOOD, 3);
	longer.prompt_tokens = 9000;
	end(&longer, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 2);
	bed_free(&bed);
}

static void
success_elsewhere_proves_backend_failure(void)
{
	struct ticket ticket;
	char first[SCHEDULE_NAME_BYTES];

	bed_make(&bed, 2);
	ticket = ask(GOOD, 1);
	memcpy(first, ticket.result.backend, sizeof(first));
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_RUNS);
	CU_ASSERT_STRING_NOT_EQUAL(ticket.result.backend, first);
	CU_ASSERT_EQUAL(failures(first), 0);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_DONE), TICKET_ENDED);
	CU_ASSERT_EQUAL(failures(first), 1);
	CU_ASSERT_EQUAL(failures(ticket.result.backend), 0);
	bed_free(&bed);
}

/* After both backends reject a type of request, it is no longer retried. */
static void
request_that_two_backends_reject_invalid(void)
{
	struct ticket ticket;

	bed_make(&bed, 2);
	ticket = ask(WRONG, 1);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_RUNS);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_ENDED);
	ticket = ask(WRONG, 2);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.attempts, 1);
	CU_ASSERT_EQUAL(failures("a") + failures("b"), 0);
	bed_free(&bed);
}

/*
 * A type of request that has succeeded before is still retried after both
 * backends fail it.
 */
static void
known_good_request_retried_after_two_failures(void)
{
	struct ticket ticket;
	int i;

	bed_make(&bed, 2);
	for (i = 0; i < 2; i++) {
		ticket = bed_ticket();
		ticket.report.shape = GOOD;
		ticket.pin_backend = i == 0 ? "a" : "b";
		bed_ask(&bed, &ticket);
		end(&ticket, TICKET_DONE);
	}
	ticket = ask(GOOD, 1);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_RUNS);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_ENDED);
	ticket = ask(GOOD, 1);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_ERROR), TICKET_RUNS);
	CU_ASSERT_EQUAL(end(&ticket, TICKET_DONE), TICKET_ENDED);
	bed_free(&bed);
}

/* For example, only one of the backends supports images. */
static void
missing_capability_not_failure(void)
{
	struct ticket tickets[2];
	int i;

	bed_make(&bed, 2);
	for (i = 0; i < 2; i++) {
		tickets[i] = bed_ticket();
		tickets[i].report.shape = GOOD;
		tickets[i].pin_backend = i == 0 ? "a" : "b";
		bed_ask(&bed, &tickets[i]);
		end(&tickets[i], TICKET_DONE);
	}
	tickets[0] = ask(WRONG, 1);
	CU_ASSERT_EQUAL(end(&tickets[0], TICKET_ERROR), TICKET_RUNS);
	CU_ASSERT_EQUAL(end(&tickets[0], TICKET_DONE), TICKET_ENDED);
	CU_ASSERT_EQUAL(failures("a") + failures("b"), 0);
	bed_free(&bed);
}

/* A 501 is not blamed, even on a backend that has served nothing yet. */
static void
declared_missing_capability_not_failure(void)
{
	struct ticket ticket;
	int i;

	bed_make(&bed, 2);
	for (i = 0; i < 4; i++) {
		ticket = ask(WRONG, 1);
		if (end(&ticket, TICKET_UNABLE) == TICKET_RUNS)
			end(&ticket, TICKET_DONE);
		CU_ASSERT_EQUAL(ticket.result.attempts, 2);
	}
	CU_ASSERT_EQUAL(failures("a") + failures("b"), 0);
	bed_free(&bed);
}

/* An error response to a trial reopens the breaker. */
static void
an_error_fails_a_trial(void)
{
	int i;

	bed_make(&bed, 1);
	bed.options.breaker_failures = 3;
	bed_take(&bed);
	one(GOOD, 1, TICKET_DONE);
	for (i = 0; i < 4; i++)
		one(GOOD, (uint64_t)i + 1, TICKET_ERROR);
	CU_ASSERT_EQUAL(failures("a"), 3);
	bed.now_ms += 2500;
	one(GOOD, 1, TICKET_ERROR);
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_OPEN);
	/* An invalid request does not count as a failed trial. */
	bed.now_ms += 5000;
	one(WRONG, 1, TICKET_ERROR);
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_HALF_OPEN);
	one(GOOD, 1, TICKET_DONE);
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_CLOSED);
	bed_free(&bed);
}

/* All requests come from one caller, and the backend fails them instantly. */
static void
failing_backend_does_not_drain_queue(void)
{
	struct ticket tickets[42], *ticket;
	unsigned int i, failed = 0;
	int64_t end_ms;

	bed_make(&bed, 1);
	one(GOOD, 1, TICKET_DONE);
	for (i = 0; i < 42; i++) {
		tickets[i] = bed_ticket();
		tickets[i].report.shape = GOOD;
		tickets[i].caller = 1;
		bed_ask(&bed, &tickets[i]);
	}
	for (end_ms = bed.now_ms + 2000; bed.now_ms < end_ms; bed.now_ms++) {
		for (i = 0; i < 42; i++)
			if (tickets[i].state == TICKET_RUNS) {
				bed_end(&bed, &tickets[i], TICKET_ERROR,
				    true);
				failed++;
			}
		while (schedule_next(bed.schedule, bed.now_ms) != NULL)
			;
	}
	CU_ASSERT_TRUE(failed >= 3);
	CU_ASSERT_TRUE(failed <= 12);
	/* The backend recovers, and all remaining requests succeed. */
	for (end_ms = bed.now_ms + 3000; bed.now_ms < end_ms; bed.now_ms++) {
		for (i = 0; i < 42; i++)
			if (tickets[i].state == TICKET_RUNS)
				bed_end(&bed, &tickets[i], TICKET_DONE, false);
		while ((ticket = schedule_next(bed.schedule, bed.now_ms)) !=
		    NULL)
			CU_ASSERT_EQUAL(ticket->state, TICKET_RUNS);
	}
	for (i = 0; i < 42; i++)
		CU_ASSERT_EQUAL(tickets[i].state, TICKET_ENDED);
	bed_free(&bed);
}

/* The retry is allowed although there is no free slot and no budget left. */
static void
rejected_request_waits(void)
{
	struct ticket tickets[30];
	char ill[SCHEDULE_NAME_BYTES];
	int i;

	bed_make(&bed, 2);
	bed.backends[0].slots = bed.backends[1].slots = 10;
	bed_take(&bed);
	for (i = 0; i < 30; i++) {
		tickets[i] = bed_ticket();
		tickets[i].report.shape = GOOD;
		bed_ask(&bed, &tickets[i]);
	}
	memcpy(ill, tickets[0].result.backend, sizeof(ill));
	for (i = 0; i < 30; i++) {
		if (tickets[i].state != TICKET_RUNS ||
		    strcmp(tickets[i].result.backend, ill) != 0)
			continue;
		CU_ASSERT_EQUAL(bed_end(&bed, &tickets[i], TICKET_ERROR,
		    true), TICKET_WAITS);
	}
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "invalid requests never count as failures",
	    invalid_requests_never_count_as_failures },
	{ "errors for several clients' valid requests count",
	    errors_for_several_clients_valid_requests_count },
	{ "success elsewhere proves a backend failure",
	    success_elsewhere_proves_backend_failure },
	{ "a request that two backends reject is invalid",
	    request_that_two_backends_reject_invalid },
	{ "a known good request is retried after two failures",
	    known_good_request_retried_after_two_failures },
	{ "a missing capability is not a failure",
	    missing_capability_not_failure },
	{ "a declared missing capability is not a failure",
	    declared_missing_capability_not_failure },
	{ "an error fails a trial", an_error_fails_a_trial },
	{ "a request rejected at once waits for another backend",
	    rejected_request_waits },
	{ "a failing backend does not drain the queue",
	    failing_backend_does_not_drain_queue },
};

SUITE_MAIN("schedule blame", tests)
