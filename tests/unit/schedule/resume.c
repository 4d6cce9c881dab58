/* Tests of resuming a broken response on another backend. */
#include "../suite.h"
#include "bed.h"

/* Let the response begin, and then fail it. */
static enum ticket_state
break_off(struct bed *bed, struct ticket *ticket)
{
	bed->now_ms += 50;
	ticket_began(bed->schedule, ticket, bed->now_ms);
	ticket->report.resumes = true;
	bed->now_ms += 50;
	return bed_end(bed, ticket, TICKET_FAILED, true);
}

/* The response itself may be what crashes its servers. */
static void
response_is_resumed_once(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();
	char former[SCHEDULE_NAME_BYTES];

	bed_make(&bed, 4);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	memcpy(former, ticket.result.backend, sizeof(former));
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_STRING_NOT_EQUAL(ticket.result.backend, former);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.resumed, 1);
	bed_free(&bed);
}

/* Only "c" has the weights of "a", although under another manifest. */
static void
only_same_weights_continue(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	bed_make(&bed, 3);
	bed.models[0].identity = (struct replica_identity){ .digest = 1,
		.weights = 7, .server = 1 };
	bed.models[1].identity = (struct replica_identity){ .digest = 2,
		.weights = 8, .server = 1 };
	bed.models[2].identity = (struct replica_identity){ .digest = 3,
		.weights = 7, .server = 2 };
	bed.backends[1].in_service = bed.backends[2].in_service = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed.backends[1].in_service = bed.backends[2].in_service = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "c");
	bed.backends[0].in_service = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_UNREACHED, true),
	    TICKET_ENDED);
	bed_free(&bed);
}

/* Resume a prompt of this size after a context of 8,000, in one of 2,000. */
static enum ticket_state
resume_in_less_context(uint32_t tokens)
{
	struct ticket ticket = bed_ticket();
	enum ticket_state state;
	struct bed bed;

	bed_make(&bed, 2);
	bed.models[0].context_limit = 8000;
	bed.models[1].context_limit = 2000;
	bed.backends[1].in_service = false;
	bed_take(&bed);
	ticket.needs.context = tokens;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed.backends[1].in_service = true;
	bed_take(&bed);
	state = break_off(&bed, &ticket);
	bed_free(&bed);
	return state;
}

static void
continuation_needs_as_much_context(void)
{
	CU_ASSERT_EQUAL(resume_in_less_context(2000), TICKET_RUNS);
	CU_ASSERT_EQUAL(resume_in_less_context(2001), TICKET_ENDED);
}

/* Resumptions are not limited by the retry budget. */
static void
all_responses_of_failed_backend_resumed(void)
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
		if (strcmp(tickets[i].result.node, "here") == 0 &&
		    break_off(&bed, &tickets[i]) != TICKET_ENDED)
			moved++;
	CU_ASSERT_EQUAL(moved, 12);
	for (i = 0; i < 12; i++)
		bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	bed_free(&bed);
}

static void
resume_that_fails_at_once_not_repeated(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 4);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.resumed, 0);
	bed_free(&bed);
}

static void
nothing_resumed_when_retries_disabled(void)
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

static void
reason_mentions_resumption(void)
{
	struct bed bed;
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 2);
	(void)bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(break_off(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.why, ", resumed after "));
	(void)bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "the reason mentions that a response was resumed",
	    reason_mentions_resumption },
	{ "only the same weights continue", only_same_weights_continue },
	{ "a continuation needs as much context",
	    continuation_needs_as_much_context },
	{ "a response is resumed once", response_is_resumed_once },
	{ "all responses of a failed backend are resumed",
	    all_responses_of_failed_backend_resumed },
	{ "a resume that fails at once is not repeated",
	    resume_that_fails_at_once_not_repeated },
	{ "nothing is resumed when retries are disabled",
	    nothing_resumed_when_retries_disabled },
};

SUITE_MAIN("schedule resume", tests)
