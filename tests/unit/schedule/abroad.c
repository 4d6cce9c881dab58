/*
 * Tests that other clusters get only the requests that this one cannot serve.
 */
#include <stdio.h>
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

/* Backend "a" is local and has two slots.  Backend "b" is another cluster. */
static void
make(struct bed *bed)
{
	bed_make(bed, 2);
	bed->backends[1].in_remote_cluster = true;
	bed->backends[1].kind = SCHEDULE_ANY;
	bed->models[1].loaded = false;
	bed_take(bed);
}

static struct schedule_abroad
look(const struct bed *bed)
{
	struct schedule_abroad abroad = { 0 };

	CU_ASSERT_TRUE(schedule_abroad(bed->schedule, "here", "b", &abroad));
	return abroad;
}

static void
test_overflow(void)
{
	struct ticket tickets[5];
	struct bed bed;
	size_t i;

	make(&bed);
	for (i = 0; i < 5; i++) {
		tickets[i] = bed_ticket();
		(void)bed_ask(&bed, &tickets[i]);
	}
	CU_ASSERT_STRING_EQUAL(tickets[0].result.backend, "a");
	CU_ASSERT_STRING_EQUAL(tickets[1].result.backend, "a");
	CU_ASSERT_STRING_EQUAL(tickets[2].result.backend, "b");
	CU_ASSERT_STRING_EQUAL(tickets[3].result.backend, "b");
	CU_ASSERT_STRING_EQUAL(tickets[2].result.why,
	    "another cluster, 2 of 2 slots "
	    "free, no local backend available");
	CU_ASSERT_EQUAL(tickets[4].state, TICKET_WAITS);
	CU_ASSERT_EQUAL(look(&bed).in_flight, 2);
	CU_ASSERT_EQUAL(look(&bed).requests, 2);
	/* The queued request takes the first slot that becomes free. */
	bed_end(&bed, &tickets[3], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[4]);
	CU_ASSERT_STRING_EQUAL(tickets[4].result.backend, "b");
	for (i = 0; i < 5; i++)
		if (i != 3)
			bed_end(&bed, &tickets[i], TICKET_DONE, false);
	bed_free(&bed);
}

/*
 * A remote cluster's models share its slots, and a free slot wakes any of
 * them.
 */
static void
test_one_limit_covers_all_models(void)
{
	struct ticket tickets[3];
	struct bed bed;
	size_t i;

	make(&bed);
	bed.model_count = 3;
	bed.models[0] = bed.models[2] = bed.models[1];
	snprintf(bed.models[0].name, sizeof(bed.models[0].name), "one");
	snprintf(bed.models[1].name, sizeof(bed.models[1].name), "two");
	snprintf(bed.models[2].name, sizeof(bed.models[2].name), "three");
	bed_take(&bed);
	for (i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		tickets[i].model = bed.models[i].name;
		(void)bed_ask(&bed, &tickets[i]);
	}
	CU_ASSERT_EQUAL(tickets[1].state, TICKET_RUNS);
	CU_ASSERT_EQUAL(tickets[2].state, TICKET_WAITS);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &tickets[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[2]);
	bed_end(&bed, &tickets[1], TICKET_DONE, false);
	bed_end(&bed, &tickets[2], TICKET_DONE, false);
	bed_free(&bed);
}

/* A request from another cluster is not forwarded to a third. */
static void
test_no_second_hop(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make(&bed);
	bed.backends[0].in_service = false;
	bed_take(&bed);
	ticket.local_only = true;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_BACKEND);
	ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static void
test_unhealthy_backend(void)
{
	struct ticket ticket = bed_ticket(), other = bed_ticket();
	struct bed bed;

	make(&bed);
	bed.backends[0].unhealthy = true;
	bed.backends[1].slots = 1;
	bed_take(&bed);
	bed_ask(&bed, &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	/*
	 * An unhealthy local backend is better than waiting for a full cluster.
	 */
	bed_ask(&bed, &other);
	CU_ASSERT_STRING_EQUAL(other.result.backend, "a");
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_end(&bed, &other, TICKET_DONE, false);
	bed_free(&bed);
}

/* If the other cluster is unreachable, the request is retried locally. */
static void
test_unreachable_cluster_avoided(void)
{
	struct ticket first = bed_ticket(), second = bed_ticket();
	struct ticket third = bed_ticket();
	struct bed bed;

	make(&bed);
	bed_ask(&bed, &first);
	bed_ask(&bed, &second);
	bed_ask(&bed, &third);
	CU_ASSERT_STRING_EQUAL(third.result.backend, "b");
	bed_end(&bed, &first, TICKET_DONE, false);
	CU_ASSERT_EQUAL(bed_end(&bed, &third, TICKET_UNREACHED, true),
	    TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(third.result.backend, "a");
	CU_ASSERT_EQUAL(look(&bed).failures, 1);
	bed_end(&bed, &second, TICKET_DONE, false);
	bed_end(&bed, &third, TICKET_DONE, false);
	bed_free(&bed);
}

static void
test_local_backends_determine_server_kinds(void)
{
	struct bed bed;

	make(&bed);
	bed.backends[0].kind = SCHEDULE_LLAMA_SERVER;
	bed_take(&bed);
	CU_ASSERT_EQUAL(schedule_kinds(bed.schedule, "tiny"),
	    SCHEDULE_LLAMA_SERVER);
	bed.backends[0].in_service = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(schedule_kinds(bed.schedule, "tiny"), SCHEDULE_ANY);
	bed.backends[1].in_service = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(schedule_kinds(bed.schedule, "tiny"),
	    SCHEDULE_LLAMA_SERVER);
	bed_free(&bed);
}

static void
test_damaged_replica(void)
{
	struct ticket tickets[3];
	struct bed bed;
	size_t i;

	make(&bed);
	bed.models[0].damaged = true;
	bed_take(&bed);
	for (i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]), TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(tickets[i].result.backend,
		    i < 2 ? "b" : "a");
	}
	for (i = 0; i < 3; i++)
		bed_end(&bed, &tickets[i], TICKET_DONE, false);
	bed_free(&bed);
}

static void
test_confirmed_error_counted(void)
{
	struct ticket first = bed_ticket(), second = bed_ticket();
	struct ticket third = bed_ticket();
	struct bed bed;

	make(&bed);
	bed_ask(&bed, &first);
	bed_ask(&bed, &second);
	bed_ask(&bed, &third);
	CU_ASSERT_STRING_EQUAL(third.result.backend, "b");
	bed_end(&bed, &first, TICKET_DONE, false);
	CU_ASSERT_EQUAL(bed_end(&bed, &third, TICKET_ERROR, true), TICKET_RUNS);
	CU_ASSERT_EQUAL(look(&bed).failures, 0);
	bed_end(&bed, &third, TICKET_DONE, false);
	CU_ASSERT_EQUAL(look(&bed).failures, 1);
	bed_end(&bed, &second, TICKET_DONE, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a confirmed error counts as a failure of the other cluster",
	    test_confirmed_error_counted },
	{ "only overflow goes to another cluster", test_overflow },
	{ "one limit covers all models", test_one_limit_covers_all_models },
	{ "a request from another cluster is not forwarded",
	    test_no_second_hop },
	{ "another cluster is preferred to an unhealthy backend",
	    test_unhealthy_backend },
	{ "an unreachable cluster is avoided",
	    test_unreachable_cluster_avoided },
	{ "local backends determine the server kinds",
	    test_local_backends_determine_server_kinds },
	{ "another cluster is preferred to a damaged replica",
	    test_damaged_replica },
};

SUITE_MAIN("schedule abroad", tests)
