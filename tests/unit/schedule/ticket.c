/* Tests of a request's path through the whole scheduler. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/* Start count requests, all of which must get a slot. */
static void
fill(struct ticket *tickets, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		tickets[i] = bed_ticket();
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &tickets[i]),
		    TICKET_RUNS);
	}
}

static void
request_runs_in_free_slot_and_next_waits(void)
{
	struct ticket running[4], waiting = bed_ticket();

	bed_make(&bed, 2);
	fill(running, 4);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waiting), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.now_ms += 700;
	CU_ASSERT_EQUAL(bed_end(&bed, &running[2], TICKET_DONE, false),
	    TICKET_ENDED);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &waiting);
	CU_ASSERT_EQUAL(waiting.state, TICKET_RUNS);
	CU_ASSERT_EQUAL(waiting.result.waited_ms, 700);
	CU_ASSERT_STRING_EQUAL(waiting.result.backend,
	    running[2].result.backend);
	CU_ASSERT_TRUE(waiting.result.is_local);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_EQUAL(schedule_wake_ms(bed.schedule), INT64_MAX);
	bed_free(&bed);
}

static void
queued_request_refused_at_deadline(void)
{
	struct ticket running[2], waiting = bed_ticket();
	struct ticket hurried = bed_ticket();

	bed_make(&bed, 1);
	fill(running, 2);
	hurried.deadline_ms = bed.now_ms + 50;
	bed_ask(&bed, &waiting);
	bed_ask(&bed, &hurried);
	CU_ASSERT_EQUAL(schedule_wake_ms(bed.schedule), bed.now_ms + 50);
	bed.now_ms += 50;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &hurried);
	CU_ASSERT_EQUAL(hurried.state, TICKET_REFUSED);
	CU_ASSERT_EQUAL(hurried.result.refusal, TICKET_LATE);
	CU_ASSERT_TRUE(hurried.result.retry_after_ms > 0);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_EQUAL(schedule_wake_ms(bed.schedule),
	    bed.now_ms - 50 + bed.options.queue_ms);
	bed.now_ms = schedule_wake_ms(bed.schedule);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &waiting);
	CU_ASSERT_EQUAL(waiting.result.refusal, TICKET_LATE);
	bed_free(&bed);
}

/* Complete one request, so that the scheduler learns the typical duration. */
static void
take_each(int64_t took_ms)
{
	struct ticket ticket = bed_ticket();

	bed_ask(&bed, &ticket);
	bed.now_ms += took_ms;
	bed_end(&bed, &ticket, TICKET_DONE, false);
}

static void
burst_of_short_requests_all_run(void)
{
	static struct ticket tickets[100];
	struct ticket *ticket;
	int i, waiting = 0;

	bed_make(&bed, 1);
	take_each(50);
	for (i = 0; i < 100; i++) {
		tickets[i] = bed_ticket();
		waiting += bed_ask(&bed, &tickets[i]) == TICKET_WAITS;
	}
	CU_ASSERT_EQUAL(waiting, 98);
	for (i = 0; i < 100; i++) {
		bed_end(&bed, &tickets[i], TICKET_DONE, false);
		ticket = schedule_next(bed.schedule, bed.now_ms);
		CU_ASSERT_EQUAL(ticket == NULL, i >= 98);
		CU_ASSERT_TRUE(ticket == NULL ||
		    ticket->state == TICKET_RUNS);
	}
	bed_free(&bed);
}

static void
queue_holds_only_what_can_run_in_time(void)
{
	struct ticket running[2], waiting[8], more = bed_ticket();
	struct ticket batch = bed_ticket();
	size_t i;

	bed_make(&bed, 1);
	take_each(20000);
	fill(running, 2);
	for (i = 0; i < 8; i++) {
		waiting[i] = bed_ticket();
		CU_ASSERT_EQUAL(bed_ask(&bed, &waiting[i]), TICKET_WAITS);
	}
	/* The oldest request is dropped, and the newest runs first. */
	CU_ASSERT_EQUAL(bed_ask(&bed, &more), TICKET_WAITS);
	CU_ASSERT_TRUE(schedule_wake_ms(bed.schedule) <= bed.now_ms);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &waiting[0]);
	CU_ASSERT_EQUAL(waiting[0].state, TICKET_REFUSED);
	CU_ASSERT_EQUAL(waiting[0].result.refusal, TICKET_FULL);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &running[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &more);
	/* A request of a lower class than all queued ones is refused. */
	batch.class = SCHEDULE_BATCH;
	CU_ASSERT_EQUAL(bed_ask(&bed, &batch), TICKET_REFUSED);
	CU_ASSERT_EQUAL(batch.result.refusal, TICKET_FULL);
	bed_free(&bed);
}

static void
refusal_names_what_is_missing(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 1);
	ticket.model = "huge";
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_MODEL);
	/* A retry would not help, so none is suggested. */
	CU_ASSERT_EQUAL(ticket.result.retry_after_ms, 0);
	ticket = bed_ticket();
	ticket.kinds = SCHEDULE_LLAMA_SERVER;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_MODEL);
	bed.backends[0].in_service = false;
	bed_take(&bed);
	ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_REFUSED);
	CU_ASSERT_EQUAL(ticket.result.refusal, TICKET_NO_BACKEND);
	CU_ASSERT_TRUE(strlen(ticket.result.why) > 0);
	bed_free(&bed);
}

static void
another_backend_is_tried_once(void)
{
	struct ticket ticket = bed_ticket();
	char first[SCHEDULE_NAME_BYTES];

	bed_make(&bed, 3);
	bed_ask(&bed, &ticket);
	memcpy(first, ticket.result.backend, sizeof(first));
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_RUNS);
	CU_ASSERT_STRING_NOT_EQUAL(ticket.result.backend, first);
	CU_ASSERT_EQUAL(ticket.result.attempts, 2);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_ENDED);
	/* There is no retry once the client has received data. */
	ticket = bed_ticket();
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, false),
	    TICKET_ENDED);
	bed_free(&bed);
}

/*
 * Backend "a" fails each request in turn, until its breaker opens.  The table
 * does not yet show that "b" has loaded the model.
 */
static void
idle_backend_covers_all_failures_of_another(void)
{
	struct ticket ticket;
	int i, tried = 0;

	bed_make(&bed, 2);
	bed.models[0].loaded = bed.models[1].loaded = false;
	bed_take(&bed);
	for (i = 0; i < 60; i++) {
		ticket = bed_ticket();
		bed_ask(&bed, &ticket);
		while (ticket.state == TICKET_RUNS) {
			bed.now_ms += 10;
			if (ticket.result.backend[0] == 'b')
				break;
			tried++;
			bed_end(&bed, &ticket, TICKET_FAILED, true);
		}
		CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
		bed_end(&bed, &ticket, TICKET_DONE, false);
	}
	CU_ASSERT_TRUE(tried >= 8 && tried < 12);
	bed_free(&bed);
}

/* A connection failure does not count as an attempt. */
static void
retries_can_be_disabled(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 3);
	bed.options.once = true;
	bed_take(&bed);
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_UNREACHED, true),
	    TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_ENDED);
	bed.options.once = false;
	bed_take(&bed);
	ticket = bed_ticket();
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

/* The retry budget protects a busy backend from the failures of another. */
static void
busy_backend_spared_most_retries(void)
{
	struct ticket running = bed_ticket(), ticket;
	int i, again = 0;

	bed_make(&bed, 2);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	running.pin_backend = "b";
	bed_ask(&bed, &running);
	for (i = 0; i < 100; i++) {
		ticket = bed_ticket();
		bed_ask(&bed, &ticket);
		if (ticket.result.backend[0] == 'a')
			again += bed_end(&bed, &ticket, TICKET_FAILED,
			    true) == TICKET_RUNS;
		bed_end(&bed, &ticket, TICKET_DONE, false);
	}
	CU_ASSERT_TRUE(again > 0 && again <= 15);
	bed_free(&bed);
}

/* Pinned requests come from other routers, which do their own retries. */
static void
pinned_requests_do_not_block_other_retries(void)
{
	struct ticket running[2], ticket;
	int i;

	bed_make(&bed, 2);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	for (i = 0; i < 2; i++) {
		running[i] = bed_ticket();
		running[i].pin_backend = "b";
		bed_ask(&bed, &running[i]);
	}
	for (i = 0; i < 5; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = "a";
		bed_ask(&bed, &ticket);
		CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
		    TICKET_ENDED);
	}
	ticket = bed_ticket();
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_WAITS);
	bed_free(&bed);
}

static void
undelivered_request_tries_each_backend_once(void)
{
	struct ticket ticket = bed_ticket();
	int i;

	bed_make(&bed, 3);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	for (i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_UNREACHED,
		    true), TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_UNREACHED, true),
	    TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.attempts, 3);
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.why,
	    "could not be reached"));
	bed_free(&bed);
}

static void
busy_backend_paused_while_request_waits(void)
{
	struct ticket ticket = bed_ticket();
	int64_t wake_ms;

	bed_make(&bed, 1);
	bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_BUSY, true),
	    TICKET_WAITS);
	CU_ASSERT_EQUAL(ticket.result.attempts, 0);
	wake_ms = schedule_wake_ms(bed.schedule);
	CU_ASSERT_TRUE(wake_ms >= bed.now_ms + 50);
	CU_ASSERT_TRUE(wake_ms <= bed.now_ms + 250);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, wake_ms - 1));
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, wake_ms), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	CU_ASSERT_EQUAL(ticket.result.attempts, 1);
	bed_free(&bed);
}

static void
degraded_backend_replaces_one_that_refuses_everything(void)
{
	struct ticket ticket = bed_ticket();
	int refusals = 0;

	bed_make(&bed, 2);
	bed.backends[1].unhealthy = true;
	bed_take(&bed);
	bed_ask(&bed, &ticket);
	while (ticket.state == TICKET_RUNS &&
	    strcmp(ticket.result.backend, "a") == 0) {
		refusals++;
		if (bed_end(&bed, &ticket, TICKET_BUSY, true) != TICKET_WAITS)
			continue;
		bed.now_ms = schedule_wake_ms(bed.schedule);
		schedule_next(bed.schedule, bed.now_ms);
	}
	CU_ASSERT_TRUE(refusals > 3);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "b");
	bed_free(&bed);
}

/* The backend reports no slots, and refuses requests beyond its capacity. */
static void
backend_gets_as_many_requests_as_it_accepts(void)
{
	struct ticket tickets[64], *refused;
	int count = 0;

	bed_make(&bed, 1);
	bed.backends[0].slots = 0;
	bed_take(&bed);
	do
		tickets[count] = bed_ticket();
	while (bed_ask(&bed, &tickets[count++]) == TICKET_RUNS && count < 64);
	CU_ASSERT_TRUE_FATAL(count > 2 && count < 64);
	refused = &tickets[count - 2];
	bed.now_ms += 10;
	CU_ASSERT_EQUAL(bed_end(&bed, refused, TICKET_BUSY, true),
	    TICKET_WAITS);
	bed.now_ms += 1000;
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &tickets[0], TICKET_DONE, false);
	CU_ASSERT_PTR_NOT_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_free(&bed);
}

static void
a_pinned_request_goes_to_its_backend_or_waits_for_it(void)
{
	struct ticket tickets[3];
	int i;

	bed_make(&bed, 3);
	bed.backends[1].draining = true;
	bed_take(&bed);
	for (i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		tickets[i].pin_node = "here";
		tickets[i].pin_backend = "b";
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]), i < 2 ?
		    TICKET_RUNS : TICKET_WAITS);
	}
	CU_ASSERT_STRING_EQUAL(tickets[0].result.backend, "b");
	/* Other requests overtake it, and avoid the draining backend. */
	for (i = 0; i < 4; i++) {
		struct ticket other = bed_ticket();

		CU_ASSERT_EQUAL(bed_ask(&bed, &other), TICKET_RUNS);
		CU_ASSERT_STRING_NOT_EQUAL(other.result.backend, "b");
		bed_end(&bed, &other, TICKET_DONE, false);
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	}
	bed_end(&bed, &tickets[0], TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &tickets[2]);
	bed_free(&bed);
}

static void
prompt_stays_on_backend_while_it_has_capacity(void)
{
	struct ticket tickets[6], first = bed_ticket();
	int i, same = 0;

	bed_make(&bed, 3);
	first.affinity = 77;
	bed_ask(&bed, &first);
	bed_end(&bed, &first, TICKET_DONE, false);
	for (i = 0; i < 20; i++) {
		tickets[0] = bed_ticket();
		tickets[0].affinity = 77;
		bed_ask(&bed, &tickets[0]);
		CU_ASSERT_STRING_EQUAL(tickets[0].result.backend,
		    first.result.backend);
		CU_ASSERT_PTR_NOT_NULL(strstr(tickets[0].result.why,
		    "same prompt as before"));
		bed_end(&bed, &tickets[0], TICKET_DONE, false);
	}
	for (i = 0; i < 6; i++) {
		tickets[i] = bed_ticket();
		tickets[i].affinity = 77;
		CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[i]), TICKET_RUNS);
		same += strcmp(tickets[i].result.backend,
		    first.result.backend) == 0;
	}
	CU_ASSERT_EQUAL(same, 2);
	bed_free(&bed);
}

static bool
same_as_before(const struct ticket *ticket)
{
	return strstr(ticket->result.why, "same prompt as before") != NULL;
}

/* A prompt counts as seen only once it was served, and only for that model. */
static void
prompt_recognized_only_after_response(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 1);
	bed.models[1] = bed.models[0];
	snprintf(bed.models[1].name, sizeof(bed.models[1].name), "other");
	bed.model_count = 2;
	bed_take(&bed);
	ticket.affinity = 77;
	bed_ask(&bed, &ticket);
	CU_ASSERT_FALSE(same_as_before(&ticket));
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_BUSY, true),
	    TICKET_WAITS);
	bed.now_ms += 1000;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	CU_ASSERT_FALSE(same_as_before(&ticket));
	bed_end(&bed, &ticket, TICKET_DONE, false);
	ticket.model = "other";
	bed_ask(&bed, &ticket);
	CU_ASSERT_FALSE(same_as_before(&ticket));
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_ask(&bed, &ticket);
	CU_ASSERT_TRUE(same_as_before(&ticket));
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static void
a_model_is_not_loaded_twice_for_one_more_request(void)
{
	struct ticket running[2], waiting = bed_ticket();

	bed_make(&bed, 2);
	bed.models[0].loaded = false;
	bed.models[0].size = 1e9;
	bed.backends[0].memory_free = 2e9;
	bed_take(&bed);
	fill(running, 2);
	CU_ASSERT_STRING_EQUAL(running[0].result.backend, "b");
	CU_ASSERT_STRING_EQUAL(running[1].result.backend, "b");
	CU_ASSERT_EQUAL(bed_ask(&bed, &waiting), TICKET_WAITS);
	bed.now_ms = schedule_wake_ms(bed.schedule);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
	    &waiting);
	CU_ASSERT_STRING_EQUAL(waiting.result.backend, "a");
	CU_ASSERT_TRUE(waiting.result.waited_ms >= 1000);
	bed_free(&bed);
}

static void
a_caller_may_leave_at_any_time(void)
{
	struct ticket running[2], waiting = bed_ticket();

	bed_make(&bed, 1);
	fill(running, 2);
	bed_ask(&bed, &waiting);
	CU_ASSERT_EQUAL(bed_end(&bed, &waiting, TICKET_LEFT, false),
	    TICKET_ENDED);
	CU_ASSERT_EQUAL(bed_end(&bed, &waiting, TICKET_LEFT, false),
	    TICKET_ENDED);
	bed_end(&bed, &running[0], TICKET_LEFT, false);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	CU_ASSERT_EQUAL(bed_ask(&bed, &waiting), TICKET_RUNS);
	bed_free(&bed);
}

/* This also works if the first requests had to wait for the model to load. */
static void
flowing_streams_admit_queued_requests(void)
{
	struct ticket tickets[24];
	unsigned int i, running = 0;
	int look;

	bed_make(&bed, 1);
	bed.backends[0].slots = 0;
	bed.models[0].loaded = false;
	bed_take(&bed);
	for (i = 0; i < 24; i++) {
		tickets[i] = bed_ticket();
		bed_ask(&bed, &tickets[i]);
	}
	bed.models[0].loaded = true;
	bed_take(&bed);
	for (look = 0; look < 60; look++) {
		bed.now_ms += 250;
		for (i = running = 0; i < 24; i++) {
			if (tickets[i].state != TICKET_RUNS)
				continue;
			running++;
			tickets[i].report.stream_events +=
			    tickets[i].attempt.began ? 12 : 1;
			ticket_began(bed.schedule, &tickets[i], bed.now_ms);
			ticket_goes_on(bed.schedule, &tickets[i],
			    bed.now_ms);
		}
		while (schedule_next(bed.schedule, bed.now_ms) != NULL)
			;
	}
	CU_ASSERT_EQUAL(running, 24);
	for (i = 0; i < 24; i++)
		bed_end(&bed, &tickets[i], TICKET_DONE, false);
	bed_free(&bed);
}

/* This holds even though the other caller's requests arrived first. */
static void
one_caller_burst_does_not_starve_another(void)
{
	struct ticket many[8], one = bed_ticket(), *next;
	int i;

	bed_make(&bed, 1);
	for (i = 0; i < 8; i++) {
		many[i] = bed_ticket();
		many[i].caller = 1;
		bed_ask(&bed, &many[i]);
	}
	one.caller = 2;
	CU_ASSERT_EQUAL(bed_ask(&bed, &one), TICKET_WAITS);
	bed_end(&bed, &many[0], TICKET_DONE, false);
	next = schedule_next(bed.schedule, bed.now_ms);
	CU_ASSERT_PTR_EQUAL(next, &one);
	bed_end(&bed, &many[1], TICKET_DONE, false);
	next = schedule_next(bed.schedule, bed.now_ms);
	CU_ASSERT_PTR_EQUAL(next, &many[2]);
	for (i = 2; i < 8; i++)
		bed_end(&bed, &many[i], TICKET_LEFT, false);
	bed_end(&bed, &one, TICKET_LEFT, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a request runs in a free slot and the next waits",
	    request_runs_in_free_slot_and_next_waits },
	{ "a queued request is refused at its deadline",
	    queued_request_refused_at_deadline },
	{ "a burst of short requests all run",
	    burst_of_short_requests_all_run },
	{ "the queue holds only what can run in time",
	    queue_holds_only_what_can_run_in_time },
	{ "a refusal names what is missing", refusal_names_what_is_missing },
	{ "another backend is tried once", another_backend_is_tried_once },
	{ "retries can be disabled", retries_can_be_disabled },
	{ "an idle backend covers all failures of another",
	    idle_backend_covers_all_failures_of_another },
	{ "a busy backend is spared most retries",
	    busy_backend_spared_most_retries },
	{ "pinned requests do not block other retries",
	    pinned_requests_do_not_block_other_retries },
	{ "an undelivered request tries each backend once",
	    undelivered_request_tries_each_backend_once },
	{ "a busy backend is paused while the request waits",
	    busy_backend_paused_while_request_waits },
	{ "a degraded backend replaces one that refuses everything",
	    degraded_backend_replaces_one_that_refuses_everything },
	{ "a backend gets as many requests as it accepts",
	    backend_gets_as_many_requests_as_it_accepts },
	{ "a pinned request goes to its backend, or waits for it",
	    a_pinned_request_goes_to_its_backend_or_waits_for_it },
	{ "a prompt stays on its backend while it has capacity",
	    prompt_stays_on_backend_while_it_has_capacity },
	{ "a prompt is recognized only after a response",
	    prompt_recognized_only_after_response },
	{ "a model is not loaded twice for one more request",
	    a_model_is_not_loaded_twice_for_one_more_request },
	{ "a caller may leave at any time", a_caller_may_leave_at_any_time },
	{ "flowing streams admit queued requests",
	    flowing_streams_admit_queued_requests },
	{ "one caller's burst does not starve another",
	    one_caller_burst_does_not_starve_another },
};

SUITE_MAIN("schedule tickets", tests)
