/* Tests that hedging is limited to a few requests for which it is cheap. */
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/* Enable hedging, and record this many responses with the given TTFT. */
static void
begin(size_t answers, int64_t ttft_ms)
{
	struct ticket ticket;

	bed_make(&bed, 3);
	bed.options.hedges = true;
	bed_take(&bed);
	for (; answers > 0; answers--) {
		ticket = bed_ticket();
		bed_ask(&bed, &ticket);
		bed.now_ms += ttft_ms;
		ticket_began(bed.schedule, &ticket, bed.now_ms);
		bed_end(&bed, &ticket, TICKET_DONE, false);
	}
}

static bool
hedge(const struct ticket *first, struct ticket *second)
{
	return ticket_hedge(bed.schedule, first, second, bed.now_ms);
}

static void
late_request_gets_second_backend(void)
{
	struct ticket first = bed_ticket(), second;

	begin(100, 100);
	bed_ask(&bed, &first);
	bed.now_ms += 90;
	CU_ASSERT_FALSE(hedge(&first, &second));
	bed.now_ms += 30;
	CU_ASSERT_TRUE_FATAL(hedge(&first, &second));
	CU_ASSERT_EQUAL(second.state, TICKET_RUNS);
	CU_ASSERT_STRING_NOT_EQUAL(second.result.backend, first.result.backend);
	/* Cancelling the slower request does not count as a failure. */
	CU_ASSERT_EQUAL(bed_end(&bed, &first, TICKET_LEFT, false),
	    TICKET_ENDED);
	ticket_began(bed.schedule, &second, bed.now_ms);
	CU_ASSERT_EQUAL(bed_end(&bed, &second, TICKET_DONE, false),
	    TICKET_ENDED);
	bed_free(&bed);
}

static void
other_weights_get_no_hedge(void)
{
	struct ticket first = bed_ticket(), second;
	uint32_t i;

	begin(100, 100);
	for (i = 0; i < 3; i++)
		bed.models[i].identity.digest = i + 1;
	bed_take(&bed);
	bed_ask(&bed, &first);
	bed.now_ms += 120;
	CU_ASSERT_FALSE(hedge(&first, &second));
	bed_free(&bed);
}

static void
at_most_one_request_in_fifty_hedged(void)
{
	struct ticket first, second;
	int i, count = 0;

	begin(100, 100);
	for (i = 0; i < 400; i++) {
		first = bed_ticket();
		bed_ask(&bed, &first);
		bed.now_ms += 130;
		if (hedge(&first, &second)) {
			count++;
			bed_end(&bed, &second, TICKET_LEFT, false);
		}
		bed_end(&bed, &first, TICKET_LEFT, false);
	}
	CU_ASSERT_TRUE(count >= 5 && count <= 10);
	bed_free(&bed);
}

static void
hedging_does_not_displace_other_requests(void)
{
	struct ticket first = bed_ticket(), others[3], second;
	int i;

	begin(100, 100);
	bed_ask(&bed, &first);
	for (i = 0; i < 3; i++) {
		others[i] = bed_ticket();
		bed_ask(&bed, &others[i]);
	}
	bed.now_ms += 200;
	CU_ASSERT_FALSE(hedge(&first, &second));
	bed_end(&bed, &others[0], TICKET_LEFT, false);
	CU_ASSERT_TRUE(hedge(&first, &second));
	bed_end(&bed, &second, TICKET_LEFT, false);
	first.prompt_tokens = 600;
	CU_ASSERT_FALSE(hedge(&first, &second));
	bed_free(&bed);
}

static void
hedging_used_only_when_enabled(void)
{
	struct ticket first = bed_ticket(), second;

	begin(100, 100);
	bed.options.hedges = false;
	bed_take(&bed);
	bed_ask(&bed, &first);
	bed.now_ms += 1000;
	CU_ASSERT_FALSE(hedge(&first, &second));
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "other weights get no hedge", other_weights_get_no_hedge },
	{ "a late request gets a second backend",
	    late_request_gets_second_backend },
	{ "at most one request in fifty is hedged",
	    at_most_one_request_in_fifty_hedged },
	{ "hedging does not displace other requests",
	    hedging_does_not_displace_other_requests },
	{ "hedging is used only when enabled", hedging_used_only_when_enabled },
};

SUITE_MAIN("schedule hedge", tests)
