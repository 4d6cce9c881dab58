/*
 * Tests that garbage output needs several callers and no good response
 * between.
 */
#include <string.h>

#include "schedule/sense.h"
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

static int64_t
nonsense_ms(void)
{
	struct schedule_route route;

	CU_ASSERT_TRUE_FATAL(schedule_route(bed.schedule, 0, &route,
	    bed.now_ms));
	return route.nonsense_ms;
}

static struct ticket
ask(uint64_t caller, uint32_t alike)
{
	struct ticket ticket = bed_ticket();

	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	ticket.caller = caller;
	ticket.report.repeated_tokens = alike;
	return ticket;
}

/* Finish a response of 50 tokens, of which the last "alike" are identical. */
static void
answer(uint64_t caller, uint32_t alike, enum ticket_outcome outcome)
{
	struct ticket ticket = ask(caller, alike);

	bed.now_ms += 1000;
	(void)ticket_end(bed.schedule, &ticket, outcome, false, 50,
	    bed.now_ms);
}

static void
garbage_for_one_caller_not_enough(void)
{
	int i;

	bed_make(&bed, 1);
	for (i = 0; i < 50; i++)
		answer(1, 30, TICKET_DONE);
	CU_ASSERT_EQUAL(nonsense_ms(), 0);
	/* The outcome of the request does not matter. */
	answer(2, 30, TICKET_NEUTRAL);
	CU_ASSERT_EQUAL(nonsense_ms(), bed.now_ms);
	answer(2, 30, TICKET_LEFT);
	CU_ASSERT_EQUAL(nonsense_ms(), bed.now_ms);
	bed_free(&bed);
}

static void
good_response_clears_suspicion(void)
{
	bed_make(&bed, 1);
	answer(1, 30, TICKET_DONE);
	answer(3, 1, TICKET_DONE);
	answer(2, 30, TICKET_DONE);
	CU_ASSERT_EQUAL(nonsense_ms(), 0);
	answer(1, 30, TICKET_DONE);
	CU_ASSERT_NOT_EQUAL(nonsense_ms(), 0);
	/* A few repeats, or an unknown count, prove nothing either way. */
	answer(3, 3, TICKET_DONE);
	answer(3, 0, TICKET_DONE);
	CU_ASSERT_NOT_EQUAL(nonsense_ms(), 0);
	answer(3, 1, TICKET_DONE);
	CU_ASSERT_EQUAL(nonsense_ms(), 0);
	bed_free(&bed);
}

static void
old_garbage_output_does_not_count(void)
{
	bed_make(&bed, 1);
	answer(1, 30, TICKET_DONE);
	bed.now_ms += SENSE_LATELY_MS;
	answer(2, 30, TICKET_DONE);
	CU_ASSERT_EQUAL(nonsense_ms(), 0);
	bed_free(&bed);
}

/*
 * Garbage can stream for minutes, whereas a valid run of repeated tokens, as in
 * a table, soon ends.
 */
static void
long_repeating_response_counts_before_it_ends(void)
{
	struct ticket ticket;

	bed_make(&bed, 1);
	answer(1, 30, TICKET_DONE);
	ticket = ask(2, SENSE_ALIKE_MIN);
	ticket_goes_on(bed.schedule, &ticket, bed.now_ms);
	CU_ASSERT_EQUAL(nonsense_ms(), 0);
	ticket.report.repeated_tokens = SENSE_ALIKE_LONG;
	ticket_goes_on(bed.schedule, &ticket, bed.now_ms);
	CU_ASSERT_EQUAL(nonsense_ms(), bed.now_ms);
	(void)bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "garbage for one caller is not enough",
	    garbage_for_one_caller_not_enough },
	{ "a good response clears the suspicion",
	    good_response_clears_suspicion },
	{ "old garbage output does not count",
	    old_garbage_output_does_not_count },
	{ "a long repeating response counts before it ends",
	    long_repeating_response_counts_before_it_ends },
};

SUITE_MAIN("schedule sense", tests)
