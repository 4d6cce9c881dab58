/* Tests that a failed backend gets occasional trials until one succeeds. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

static int
breaker(const char *backend)
{
	struct schedule_route route;
	size_t i;

	for (i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms); i++)
		if (strcmp(route.backend, backend) == 0)
			return route.breaker;
	CU_FAIL_FATAL("no such route");
	return -1;
}

static struct ticket
ask(void)
{
	struct ticket ticket = bed_ticket();

	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	return ticket;
}

static void
answer(struct ticket *ticket)
{
	ticket_began(bed.schedule, ticket, bed.now_ms);
	CU_ASSERT_EQUAL(bed_end(&bed, ticket, TICKET_DONE, false),
	    TICKET_ENDED);
}

/* Complete count requests, none of which may go to "a". */
static void
others_answer(int count)
{
	struct ticket ticket;

	for (; count > 0; count--) {
		ticket = ask();
		CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
		answer(&ticket);
	}
}

/*
 * Set up "a" as having failed and restarted.  It does not have the model
 * loaded, and its breaker is half-open.
 */
static void
begin(void)
{
	struct ticket ticket;
	int i;

	bed_make(&bed, 2);
	for (i = 0; i < 4; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = "a";
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
		if (i == 0)
			answer(&ticket);
		else
			bed_end(&bed, &ticket, TICKET_UNREACHED, true);
	}
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_OPEN);
	bed.models[0].loaded = false;
	bed_take(&bed);
	others_answer(10);
	bed.now_ms += 2500;
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_HALF_OPEN);
}

static void
one_successful_trial_restores_backend(void)
{
	struct ticket trial;

	begin();
	trial = ask();
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
	CU_ASSERT_PTR_NOT_NULL(strstr(trial.result.why, "trial request"));
	CU_ASSERT(trial.result.outcome == DROVER_REQUEST_OUTCOME_NONE);
	others_answer(10);
	answer(&trial);
	CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_CLOSED);
	others_answer(10);
	bed_free(&bed);
}

/* A failed trial is always retried, whatever its size and however often. */
static void
failed_trial_does_not_fail_client(void)
{
	struct ticket trial;
	int i;

	begin();
	for (i = 0; i < 50; i++) {
		trial = bed_ticket();
		trial.prompt_tokens = 30000;
		CU_ASSERT_EQUAL(bed_ask(&bed, &trial), TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
		CU_ASSERT_EQUAL(bed_end(&bed, &trial, i % 2 == 0 ?
		    TICKET_FAILED : TICKET_UNREACHED, true), TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(trial.result.backend, "b");
		answer(&trial);
		CU_ASSERT_EQUAL(breaker("a"), DROVER_BREAKER_OPEN);
		others_answer(3);
		bed.now_ms += 36000;
	}
	bed_free(&bed);
}

/* The client may have left before the model loaded, so wait before retrying. */
static void
abandoned_trial_repeated_after_delay(void)
{
	struct ticket trial;

	begin();
	trial = ask();
	bed_end(&bed, &trial, TICKET_LEFT, false);
	others_answer(10);
	bed.now_ms += 29000;
	others_answer(1);
	bed.now_ms += 1000;
	trial = ask();
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
	answer(&trial);
	bed_free(&bed);
}

static void
hung_trial_moves_to_another_backend(void)
{
	struct ticket trial;

	begin();
	trial = ask();
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
	bed.now_ms += 5000;
	CU_ASSERT_FALSE(bed_moves(&bed, &trial));
	bed.now_ms += 60000;
	bed.backends[1].repairable = true;
	bed_take(&bed);
	CU_ASSERT_TRUE(bed_moves(&bed, &trial));
	CU_ASSERT_EQUAL(bed_end(&bed, &trial, TICKET_MOVED, true),
	    TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "b");
	answer(&trial);
	bed_free(&bed);
}

/* Loading the model for a trial would evict other models. */
static void
backend_short_of_memory_tried_rarely(void)
{
	struct ticket trial;

	begin();
	bed.models[0].size = 2e9;
	bed.backends[0].memory_free = 1e9;
	bed_take(&bed);
	others_answer(10);
	bed.now_ms += 300000;
	trial = ask();
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
	bed_end(&bed, &trial, TICKET_LEFT, false);
	bed.now_ms += 60000;
	others_answer(10);
	bed_free(&bed);
}

/* A remote router may get no requests of its own to use as trials. */
static void
backends_of_other_nodes_are_tried_too(void)
{
	struct ticket trial;

	bed_make(&bed, 2);
	snprintf(bed.backends[0].node, SCHEDULE_NAME_BYTES, "there");
	bed.models[0].loaded = false;
	bed_take(&bed);
	others_answer(10);
	bed.models[0].half_open = true;
	bed_take(&bed);
	others_answer(10);
	bed.now_ms += 30000;
	trial = ask();
	CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
	others_answer(10);
	CU_ASSERT_EQUAL(bed_end(&bed, &trial, TICKET_FAILED, true),
	    TICKET_RUNS);
	answer(&trial);
	others_answer(10);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "one successful trial restores a backend",
	    one_successful_trial_restores_backend },
	{ "a failed trial does not fail the client",
	    failed_trial_does_not_fail_client },
	{ "an abandoned trial is repeated after a delay",
	    abandoned_trial_repeated_after_delay },
	{ "a hung trial moves to another backend",
	    hung_trial_moves_to_another_backend },
	{ "a backend short of memory is tried rarely",
	    backend_short_of_memory_tried_rarely },
	{ "backends of other nodes are tried too",
	    backends_of_other_nodes_are_tried_too },
};

SUITE_MAIN("schedule trials", tests)
