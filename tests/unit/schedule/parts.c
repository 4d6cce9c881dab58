/* Tests that the parts of a split request are spread over the backends. */
#include "../suite.h"
#include "bed.h"
#include "schedule/avoid.h"

/*
 * Set up five backends.  Two have the model loaded, and one lacks the memory.
 */
static void
make(struct bed *bed)
{
	size_t i;

	bed_make(bed, 5);
	for (i = 0; i < 5; i++) {
		bed->models[i].loaded = i < 2;
		bed->models[i].size = 100;
		bed->backends[i].memory_free = i == 4 ? 10 : 1000;
		bed->backends[i].kind = SCHEDULE_OLLAMA;
	}
	bed_take(bed);
}

static void
eligible_backends_counted(void)
{
	struct bed bed;

	make(&bed);
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 4);
	CU_ASSERT_EQUAL(bed_takers(&bed, "none", SCHEDULE_ANY), 0);
	bed.models[0].identity.digest = bed.models[1].identity.digest = 1;
	bed.models[2].identity.digest = 2;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 2);
	bed.models[2].identity.digest = bed.models[3].identity.digest = 1;
	bed.models[3].leaving = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 3);
	bed.models[3].leaving = false;
	bed.backends[0].draining = true;
	bed.backends[1].in_service = false;
	bed.backends[2].kind = SCHEDULE_LLAMA_SERVER;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_OLLAMA),
	    1);
	bed_free(&bed);
}

static void
each_part_goes_to_different_backend(void)
{
	struct ticket tickets[4];
	unsigned int used, round;
	struct bed bed;
	size_t i;

	make(&bed);
	for (round = 0; round < 20; round++) {
		used = 0;
		for (i = 0; i < 4; i++) {
			tickets[i] = bed_ticket();
			tickets[i].spreads = true;
			CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &tickets[i]),
			    TICKET_RUNS);
			used |= 1u << (tickets[i].result.backend[0] - 'a');
			/* Backends with the model loaded are used first. */
			if (i == 1)
				CU_ASSERT_EQUAL(used, 3);
		}
		CU_ASSERT_EQUAL(used, 15);
		for (i = 0; i < 4; i++)
			(void)bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	}
	bed_free(&bed);
}

static void
open_breaker_is_not_counted(void)
{
	struct schedule_route route;
	struct ticket ticket;
	struct bed bed;
	int i;

	bed_make(&bed, 2);
	for (i = 0; i < BREAKER_UNREACHED_MAX; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = "a";
		(void)bed_ask(&bed, &ticket);
		(void)bed_end(&bed, &ticket, TICKET_UNREACHED, false);
	}
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 1);
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &route, bed.now_ms));
	CU_ASSERT_EQUAL(route.avoided, AVOID_BREAKER_OPEN);
	bed.now_ms += 2 * BREAKER_OPEN_MS;
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &route, bed.now_ms));
	CU_ASSERT_EQUAL(route.avoided, AVOID_BREAKER_HALF_OPEN);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a backend with an open breaker is not counted",
	    open_breaker_is_not_counted },
	{ "eligible backends are counted", eligible_backends_counted },
	{ "each part goes to a different backend",
	    each_part_goes_to_different_backend },
};

SUITE_MAIN("parts", tests)
