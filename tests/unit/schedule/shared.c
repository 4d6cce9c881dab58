/* Tests of models that share the limit of a server with unknown slots. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/*
 * Prepare a new scheduler and a table that it has not yet seen.  Server "a"
 * has the models "tiny" and "other", and reports no slots.
 */
static void
prepare(void)
{
	bed_make(&bed, 1);
	bed_free(&bed);
	if (schedule_make(&bed.schedule, &bed.options, 1) != 0)
		CU_FAIL_FATAL("no memory");
	bed.backends[0].slots = 0;
	bed.models[1] = bed.models[0];
	snprintf(bed.models[1].name, sizeof(bed.models[1].name),
	    "other:latest");
	bed.model_count = 2;
}

/* Start with these numbers of requests in flight from the previous router. */
static void
make(unsigned int tiny_in_flight, unsigned int other_in_flight)
{
	prepare();
	bed.models[0].in_flight = tiny_in_flight;
	bed.models[1].in_flight = other_in_flight;
	if (tiny_in_flight + other_in_flight > 0) {
		bed.models[0].limit = 10 - other_in_flight;
		bed.models[1].limit = 10 - tiny_in_flight;
	}
	bed_take(&bed);
}

/* Start with the limits that each model has learned for the server. */
static void
make_limited(unsigned int tiny_limit, unsigned int other_limit)
{
	prepare();
	bed.models[0].limit = tiny_limit;
	bed.models[1].limit = other_limit;
	bed_take(&bed);
}

/* Add server "b" on the node "there", with two slots and the given model. */
static void
add_server(const char *model)
{
	struct schedule_model *added = &bed.models[bed.model_count++];

	bed.backends[1] = bed.backends[0];
	snprintf(bed.backends[1].node, sizeof(bed.backends[1].node), "there");
	snprintf(bed.backends[1].name, sizeof(bed.backends[1].name), "b");
	bed.backends[1].slots = 2;
	bed.backend_count = 2;
	*added = bed.models[0];
	snprintf(added->name, sizeof(added->name), "%s", model);
	added->backend = 1;
}

static enum ticket_state
ask(struct ticket *ticket, const char *model)
{
	*ticket = bed_ticket();
	ticket->model = model;
	return bed_ask(&bed, ticket);
}

static void
ask_all(struct ticket *tickets, size_t count, const char *model,
    enum ticket_state state)
{
	size_t i;

	for (i = 0; i < count; i++)
		CU_ASSERT_EQUAL(ask(&tickets[i], model), state);
}

static enum ticket_state
ask_there(struct ticket *ticket, const char *model)
{
	*ticket = bed_ticket();
	ticket->model = model;
	ticket->pin_backend = "b";
	return bed_ask(&bed, ticket);
}

/* End a request, and return the ticket that takes its slot, or NULL. */
static struct ticket *
follow(struct ticket *ticket)
{
	struct ticket *next;

	bed_end(&bed, ticket, TICKET_DONE, false);
	next = schedule_next(bed.schedule, bed.now_ms);
	if (next != NULL)
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	return next;
}

static void
leave(struct ticket *tickets, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	bed_free(&bed);
}

static void
requests_for_one_model_count_against_other(void)
{
	struct ticket tickets[6];
	int i;

	make(0, 0);
	for (i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(ask(&tickets[i], "tiny"), TICKET_RUNS);
	CU_ASSERT_EQUAL(ask(&tickets[3], "other"), TICKET_RUNS);
	CU_ASSERT_EQUAL(ask(&tickets[4], "tiny"), TICKET_WAITS);
	CU_ASSERT_EQUAL(ask(&tickets[5], "other"), TICKET_WAITS);
	/* The model with fewer requests goes next. */
	bed_end(&bed, &tickets[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[5]);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_EQUAL(tickets[5].state, TICKET_RUNS);
	leave(tickets + 1, 5);
}

static void
each_model_may_run_at_least_one_request(void)
{
	struct ticket tickets[6];
	int i;

	make(0, 0);
	for (i = 0; i < 4; i++)
		CU_ASSERT_EQUAL(ask(&tickets[i], "tiny"), TICKET_RUNS);
	CU_ASSERT_EQUAL(ask(&tickets[4], "other"), TICKET_RUNS);
	CU_ASSERT_EQUAL(ask(&tickets[5], "other"), TICKET_WAITS);
	leave(tickets, 6);
}

/* The shared limit is ten, of which the previous router uses eight. */
static void
new_router_inherits_shared_limit(void)
{
	struct schedule_route route;
	size_t i;

	make(3, 5);
	for (i = 0; i < 2; i++) {
		CU_ASSERT_TRUE(schedule_route(bed.schedule, i, &route,
		    bed.now_ms));
		CU_ASSERT_EQUAL(route.limit,
		    strcmp(route.model, "other:latest") == 0 ? 7 : 5);
	}
	bed_free(&bed);
}

/* The limits are 20 and 6.  The model with the lower one gets half of its 6. */
static void
model_with_lower_limit_gets_share(void)
{
	struct ticket others[21], tinies[4];

	make_limited(6, 20);
	ask_all(others, 20, "other", TICKET_RUNS);
	bed_take(&bed);
	ask_all(tinies, 1, "tiny", TICKET_RUNS);
	ask_all(others + 20, 1, "other", TICKET_WAITS);
	ask_all(tinies + 1, 3, "tiny", TICKET_WAITS);
	CU_ASSERT_PTR_NULL(follow(&others[0]));
	CU_ASSERT_PTR_EQUAL(follow(&others[1]), &tinies[1]);
	CU_ASSERT_PTR_EQUAL(follow(&others[2]), &tinies[2]);
	CU_ASSERT_PTR_EQUAL(follow(&others[3]), &others[20]);
	CU_ASSERT_EQUAL(tinies[3].state, TICKET_WAITS);
	leave(tinies, 4);
}

static void
queue_not_shortened_by_busy_model(void)
{
	struct ticket tinies[16], others[10];

	make_limited(16, 16);
	ask_all(others, 1, "other", TICKET_RUNS);
	bed.now_ms += 10000;
	bed_end(&bed, &others[0], TICKET_DONE, false);
	ask_all(tinies, 16, "tiny", TICKET_RUNS);
	bed_take(&bed);
	ask_all(others, 1, "other", TICKET_RUNS);
	ask_all(others + 1, 9, "other", TICKET_WAITS);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &others[0], TICKET_DONE, false);
	leave(tinies, 16);
}

/* No table update wakes the queue in this test. */
static void
each_free_slot_wakes_queued_request(void)
{
	struct ticket tinies[16], others[4];
	int i;

	make_limited(16, 8);
	ask_all(tinies, 16, "tiny", TICKET_RUNS);
	ask_all(others, 1, "other", TICKET_RUNS);
	ask_all(others + 1, 3, "other", TICKET_WAITS);
	for (i = 0; i < 16; i++)
		(void)follow(&tinies[i]);
	for (i = 0; i < 4; i++)
		CU_ASSERT_EQUAL(others[i].state, TICKET_RUNS);
	leave(others, 4);
}

/* The first queued request is pinned to "b", so it cannot use the free slot. */
static void
request_that_cannot_use_slot_does_not_block_it(void)
{
	struct ticket tinies[4], others[2], third[3];
	int i;

	prepare();
	add_server("third:latest");
	bed.models[3] = bed.models[2];
	bed.models[3].backend = 0;
	bed.model_count = 4;
	bed_take(&bed);
	ask_all(tinies, 4, "tiny", TICKET_RUNS);
	ask_all(others, 1, "other", TICKET_RUNS);
	ask_all(others + 1, 1, "other", TICKET_WAITS);
	for (i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(ask_there(&third[i], "third"), i < 2 ?
		    TICKET_RUNS : TICKET_WAITS);
	CU_ASSERT_PTR_NULL(follow(&tinies[0]));
	CU_ASSERT_PTR_EQUAL(follow(&tinies[1]), &others[1]);
	for (i = 0; i < 3; i++)
		bed_end(&bed, &third[i], TICKET_DONE, false);
	bed_end(&bed, &others[0], TICKET_DONE, false);
	bed_end(&bed, &others[1], TICKET_DONE, false);
	leave(tinies, 4);
}

/* "tiny" has more requests in total, but fewer on this server. */
static void
requests_on_other_backends_do_not_count(void)
{
	struct ticket tinies[5], others[5];
	int i;

	prepare();
	add_server("tiny:latest");
	bed_take(&bed);
	for (i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(ask_there(&tinies[i], "tiny"), TICKET_RUNS);
	ask_all(others, 3, "other", TICKET_RUNS);
	ask_all(tinies + 2, 1, "tiny", TICKET_RUNS);
	ask_all(tinies + 3, 2, "tiny", TICKET_WAITS);
	ask_all(others + 3, 2, "other", TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(follow(&others[0]), &others[3]);
	CU_ASSERT_PTR_EQUAL(follow(&others[1]), &tinies[3]);
	for (i = 0; i < 5; i++)
		bed_end(&bed, &others[i], TICKET_DONE, false);
	leave(tinies, 5);
}

/*
 * Run four requests for "tiny" and one for "other", queue more for both, and
 * let one request for "tiny" time out.
 */
static void
overload(struct ticket *tickets)
{
	int i;

	make(0, 0);
	for (i = 0; i < 4; i++)
		ask(&tickets[i], "tiny");
	CU_ASSERT_EQUAL(ask(&tickets[4], "other"), TICKET_RUNS);
	CU_ASSERT_EQUAL(ask(&tickets[5], "tiny"), TICKET_WAITS);
	bed.now_ms += 10000;
	CU_ASSERT_EQUAL(ask(&tickets[6], "tiny"), TICKET_WAITS);
	CU_ASSERT_EQUAL(ask(&tickets[7], "other"), TICKET_WAITS);
	bed.now_ms += 10000;
	CU_ASSERT_EQUAL(ask(&tickets[8], "other"), TICKET_WAITS);
	bed.now_ms += 10000;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[5]);
	CU_ASSERT_EQUAL(tickets[5].state, TICKET_REFUSED);
	bed_take(&bed);
}

/* A timeout in one model's queue switches the other to LIFO order too. */
static void
overload_serves_newest_of_both_models_first(void)
{
	struct ticket tickets[9];

	overload(tickets);
	bed_end(&bed, &tickets[4], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[8]);
	leave(tickets, 9);
}

static void
oldest_go_first_again_after_overload(void)
{
	struct ticket tickets[9];

	overload(tickets);
	bed_end(&bed, &tickets[6], TICKET_LEFT, false);
	bed.now_ms++;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(follow(&tickets[4]), &tickets[7]);
	leave(tickets, 9);
}

/* "other" is overloaded on "b", and is not loaded on "a". */
static void
overload_elsewhere_does_not_affect_this_backend(void)
{
	struct ticket tinies[6], others[5];
	int i;

	prepare();
	add_server("other:latest");
	bed.models[1].loaded = false;
	bed_take(&bed);
	ask_all(others, 2, "other", TICKET_RUNS);
	ask_all(others + 2, 1, "other", TICKET_WAITS);
	ask_all(tinies, 4, "tiny", TICKET_RUNS);
	bed.now_ms += 20000;
	ask_all(others + 3, 2, "other", TICKET_WAITS);
	ask_all(tinies + 4, 1, "tiny", TICKET_WAITS);
	bed.now_ms += 5000;
	ask_all(tinies + 5, 1, "tiny", TICKET_WAITS);
	bed.now_ms += 5000;
	CU_ASSERT_PTR_NOT_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(follow(&tinies[0]), &tinies[4]);
	for (i = 0; i < 5; i++)
		bed_end(&bed, &others[i], TICKET_DONE, false);
	leave(tinies, 6);
}

static const struct suite_test tests[] = {
	{ "requests for one model count against the other",
	    requests_for_one_model_count_against_other },
	{ "each model may run at least one request",
	    each_model_may_run_at_least_one_request },
	{ "a new router inherits the shared limit",
	    new_router_inherits_shared_limit },
	{ "a model with a lower limit gets its share",
	    model_with_lower_limit_gets_share },
	{ "the queue is not shortened by a busy model",
	    queue_not_shortened_by_busy_model },
	{ "each free slot wakes a queued request",
	    each_free_slot_wakes_queued_request },
	{ "a request that cannot use a slot does not block it",
	    request_that_cannot_use_slot_does_not_block_it },
	{ "requests on other backends do not count",
	    requests_on_other_backends_do_not_count },
	{ "the oldest go first again after overload",
	    oldest_go_first_again_after_overload },
	{ "overload elsewhere does not affect this backend",
	    overload_elsewhere_does_not_affect_this_backend },
	{ "overload serves the newest of both models first",
	    overload_serves_newest_of_both_models_first },
};

SUITE_MAIN("schedule shared servers", tests)
