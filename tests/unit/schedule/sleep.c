/* Tests that requests wait for a sleeping backend only if they need it. */
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

#define WAKE_MS	180000

/* Set up backends "a" and "b".  The second one is stopped. */
static void
make(struct bed *bed, enum schedule_sleep first)
{
	bed_make(bed, 2);
	bed->options.wake_ms = WAKE_MS;
	bed->backends[0].sleep = first;
	bed->models[0].loaded = first == SCHEDULE_AWAKE;
	bed->backends[1].sleep = SCHEDULE_STOPPED;
	bed->models[1].loaded = false;
	bed_take(bed);
}

/* Return the backend that the router asks to be woken, or "". */
static const char *
awaited(const struct bed *bed)
{
	static struct schedule_queue queue;

	CU_ASSERT_TRUE(schedule_queue(bed->schedule, 0, &queue, bed->now_ms));
	return queue.wake_backend;
}

static void
test_request_waits(void)
{
	struct ticket first = bed_ticket(), second = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_STOPPED);
	CU_ASSERT_EQUAL(bed_ask(&bed, &first), TICKET_WAITS);
	CU_ASSERT_EQUAL(bed_ask(&bed, &second), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "a");
	bed.now_ms += bed.options.queue_ms + WAKE_MS - 1;
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.backends[0].sleep = SCHEDULE_AWAKE;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &first);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &second);
	CU_ASSERT_STRING_EQUAL(second.result.backend, "a");
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "");
	bed_end(&bed, &first, TICKET_DONE, false);
	bed_end(&bed, &second, TICKET_DONE, false);
	bed_free(&bed);
}

static void
test_busy_backend_wakes_none(void)
{
	struct ticket tickets[3];
	struct bed bed;
	size_t i;

	make(&bed, SCHEDULE_AWAKE);
	for (i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		(void)bed_ask(&bed, &tickets[i]);
	}
	CU_ASSERT_EQUAL(tickets[2].state, TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "");
	for (i = 3; i-- > 0;)
		bed_end(&bed, &tickets[i], TICKET_DONE, false);
	bed_free(&bed);
}

static void
test_only_one_is_woken(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_STOPPED);
	bed.backends[1].sleep = SCHEDULE_WAKING;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "b");
	/* If it fails to start, the other replica is woken. */
	bed.backends[1].sleep = SCHEDULE_AWAKE;
	bed.backends[1].in_service = false;
	bed_take(&bed);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "a");
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "");
	bed_free(&bed);
}

static void
test_pin_drain_and_deadline(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_AWAKE);
	ticket.pin_backend = "b";
	ticket.deadline_ms = bed.now_ms + 1000;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "b");
	bed.now_ms += 1000;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.why,
	    "the backend that has the model did not wake within 1.0 s");
	bed.backends[0].in_service = false;
	bed.backends[1].draining = true;
	bed_take(&bed);
	ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	bed_free(&bed);
}

static void
test_restart_holds_requests(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_RESTARTING);
	bed.backends[1].in_service = false;
	bed_take(&bed);
	ticket.forwarded = true;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.backends[0].sleep = SCHEDULE_AWAKE;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);

	/* The core ends the wait when the restart misses its deadline. */
	bed.backends[0].sleep = SCHEDULE_RESTARTING;
	bed_take(&bed);
	ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	bed.backends[0].sleep = SCHEDULE_AWAKE;
	bed.backends[0].in_service = false;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_REFUSED);
	bed_free(&bed);
}

static void
test_restart_is_last_resort(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_RESTARTING);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "b");
	bed_end(&bed, &ticket, TICKET_LEFT, false);

	bed.backends[1].sleep = SCHEDULE_AWAKE;
	bed_take(&bed);
	ticket = bed_ticket();
	ticket.pin_backend = "a";
	ticket.forwarded = true;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	bed_free(&bed);
}

static void
test_other_model_keeps_wait(void)
{
	struct ticket first = bed_ticket(), second = bed_ticket();
	struct bed bed;

	make(&bed, SCHEDULE_STOPPED);
	CU_ASSERT_EQUAL(bed_ask(&bed, &first), TICKET_WAITS);
	bed_take(&bed);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_EQUAL(schedule_admit(bed.schedule, "here", "b", "other",
	    bed.now_ms), 0);
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "a");
	CU_ASSERT_EQUAL(bed_ask(&bed, &second), TICKET_WAITS);
	bed.now_ms += bed.options.queue_ms + WAKE_MS - 1;
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &first, TICKET_LEFT, false);
	bed_end(&bed, &second, TICKET_LEFT, false);
	bed_free(&bed);
}

/* The busy backend fails, so a queued request has the other one woken. */
static void
check_queued_request(int64_t queue_ms)
{
	const int64_t failed_ms = 10000, limit_ms = 30000 + WAKE_MS;
	struct ticket tickets[3], *queued = &tickets[2];
	struct bed bed;
	int64_t start_ms;

	make(&bed, SCHEDULE_AWAKE);
	bed.options.queue_ms = queue_ms;
	bed_take(&bed);
	start_ms = bed.now_ms;
	for (size_t i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		(void)bed_ask(&bed, &tickets[i]);
	}
	for (; bed.now_ms < start_ms + limit_ms; bed.now_ms += 1000) {
		if (bed.now_ms == start_ms + failed_ms) {
			bed.backends[0].in_service = false;
			bed_take(&bed);
		}
		CU_ASSERT_PTR_NULL_FATAL(schedule_next(bed.schedule,
		    bed.now_ms));
	}
	CU_ASSERT_STRING_EQUAL(awaited(&bed), "b");
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), queued);
	CU_ASSERT_EQUAL(queued->state, TICKET_REFUSED);
	bed_end(&bed, &tickets[0], TICKET_LEFT, false);
	bed_end(&bed, &tickets[1], TICKET_LEFT, false);
	bed_free(&bed);
}

static void
test_queued_request_waits(void)
{
	check_queued_request(30000);
	check_queued_request(SCHEDULE_PATIENT);
}

static void
test_pinned_request_waits_in_drain(void)
{
	struct ticket tickets[3];
	struct bed bed;

	bed_make(&bed, 1);
	bed.backends[0].draining = true;
	bed_take(&bed);
	for (size_t i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		tickets[i].pin_node = "here";
		tickets[i].pin_backend = "a";
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]),
		    i < 2 ? TICKET_RUNS : TICKET_WAITS);
	}
	for (size_t i = 3; i-- > 0;)
		if (tickets[i].state != TICKET_REFUSED)
			bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a pinned request waits for a draining backend",
	    test_pinned_request_waits_in_drain },
	{ "a request that is already queued gets the wake time once",
	    test_queued_request_waits },
	{ "a restart holds requests", test_restart_holds_requests },
	{ "a restart is the last resort", test_restart_is_last_resort },
	{ "requests wait until the backend is awake", test_request_waits },
	{ "a busy backend wakes no other", test_busy_backend_wakes_none },
	{ "only one backend is woken", test_only_one_is_woken },
	{ "pins, drains and deadlines apply", test_pin_drain_and_deadline },
	{ "another model does not shorten the wait",
	    test_other_model_keeps_wait },
};

SUITE_MAIN("schedule sleep", tests)
