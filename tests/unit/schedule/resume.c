/* Tests of resuming a broken response on another backend. */
#include "../suite.h"
#include "bed.h"

/* Let the response begin, and then fail it. */
static enum ticket_state
break_off(struct bed *bed, struct ticket *ticket)
{
	bed->now_ms += 50;
	ticket_began(bed->schedule, ticket, bed->now_ms);
	ticket->resumes = true;
	bed->now_ms += 50;
	return bed_end(bed, ticket, TICKET_FAILED, true);
}

static void
others_go_on_a_few_times(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();
	char former[SCHEDULE_NAME_BYTES];
	unsigned int i;

	bed_make(&bed, 2);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	for (i = 0; i < TICKET_RESUMED_MAX; i++) {
		memcpy(former, ticket.backend, sizeof(former));
		CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
		CU_ASSERT_STRING_NOT_EQUAL(ticket.backend, former);
	}
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.resumed, TICKET_RESUMED_MAX);
	bed_free(&bed);
}

/* Resumptions are not limited by the retry budget. */
static void
all_of_a_backend_go_on(void)
{
	struct ticket tickets[12];
	struct bed bed;
	unsigned int moved = 0;
	size_t i;

	bed_make(&bed, 8);
	for (i = 0; i < 12; i++) {
		tickets[i] = bed_ticket();
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]), TICKET_RUNS);
	}
	for (i = 0; i < 12; i++)
		if (strcmp(tickets[i].node, "here") == 0 &&
		    break_off(&bed, &tickets[i]) != TICKET_ENDED)
			moved++;
	CU_ASSERT_EQUAL(moved, 12);
	for (i = 0; i < 12; i++)
		bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	bed_free(&bed);
}

static void
no_third_gets_what_ends_the_next_at_once(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 4);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.resumed, 0);
	bed_free(&bed);
}

static void
nobody_goes_on_where_requests_are_tried_once(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 2);
	bed.options.once = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_ENDED);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "others go on a few times", others_go_on_a_few_times },
	{ "all of a backend go on", all_of_a_backend_go_on },
	{ "no third gets what ends the next at once",
	    no_third_gets_what_ends_the_next_at_once },
	{ "nobody goes on where requests are tried once",
	    nobody_goes_on_where_requests_are_tried_once },
};

SUITE_MAIN("schedule resume", tests)
