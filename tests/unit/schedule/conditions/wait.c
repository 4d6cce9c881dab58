/* Waiting for a slot: ticket.c, waiting.c and queue.c. */
#include "tests/unit/schedule/conditions/scene.h"

static int64_t later_ms;

/* Both slots are in use, and each request takes 3 s. */
static void
full_backend(void)
{
	scene_make(1);
	route->in_flight = backend->server.in_flight = 2;
	model->in_flight[SCHEDULE_NORMAL] = 2;
	model->mean_ms = 3000;
	model->wake_ms = INT64_MAX;
	model->full = SCHEDULE_ANY;
	schedule->options.silence_ms = 120000;
	schedule->options.wake_ms = 50000;
}

static double
queue_capacity(void)
{
	return (double)model_queue_max(schedule, model);
}

static void
be_patient(void)
{
	schedule->options.queue_ms = SCHEDULE_PATIENT;
}

static void
queue_holds_what_can_finish_in_time(void)
{
	BASELINE(20, full_backend, queue_capacity);
	VARY(8, model->mean_ms = 9000);
	VARY(128, model->mean_ms = 100);
	VARY(128, model->mean_ms = 0);
	VARY(10, model->limit_alone = 0);
	VARY(SCHEDULE_WAITING_MAX, be_patient());
	VARY(20, be_patient(), rule->ttft_ms = 1);
}

static double
allowed_wait_ms(void)
{
	return ticket_ask(schedule, &ticket, NOW) != TICKET_WAITS ? -1 :
	    ticket.wait.due_ms - NOW;
}

static void
put_to_sleep(void)
{
	route->asleep = true;
	backend->sleep = SCHEDULE_STOPPED;
}

static void
request_gets_queue_time_and_cost(void)
{
	BASELINE(30000, full_backend, allowed_wait_ms);
	CHECK(NOW + 30000, ticket.wait.expires_ms);
	CHECK(1, model->clients.requests);
	CHECK(1, model->demand);
	CHECK(NOW + 3000, model->queue.sample_ms);
	VARY(700, ticket.deadline_ms = NOW + 700, model->loaded = 0);
	CHECK(0, model->queue.sample_ms);
	VARY(30000, be_patient());
	CHECK(true, ticket.wait.expires_ms == INT64_MAX);
	CHECK(0, model->queue.sample_ms);
	VARY(30000, ticket.forwarded = true, ticket.age_ms = 40,
	    model->mean_ms = 0);
	CHECK(NOW - 40, ticket.requested_ms);
	CHECK(0, model->clients.requests);
	CHECK(0, model->queue.sample_ms);
	VARY(80000, put_to_sleep());
	CHECK(NOW + 80000, ticket.wait.expires_ms);
	VARY(30000, model->prompt_token_ms = 2, ticket.cached_tokens = 30);
	CHECK(140, ticket.prompt_ms);
	VARY(30000, model->prompt_token_ms = 2, continue_chat(route),
	    chat->tokens = 60);
	CHECK(80, ticket.prompt_ms);

	/* The order changes if the queue cannot finish within its time. */
	VARY(30000, enqueue(17), model->mean_ms = 3157.85f);
	CHECK(false, model->queue.overload);
	VARY(30000, enqueue(17), model->mean_ms = 3158);
	CHECK(true, model->queue.overload);

	/* A request passes a queue that cannot use the free slot. */
	VARY(30000, enqueue(1), route->in_flight = 1);
	VARY(-1, enqueue(1), route->in_flight = 1, model->full = 0);
	CHECK(true, model->wake_ms == INT64_MIN);
	VARY(-1, enqueue(1), route->in_flight = 1, ticket.local_only = true);
	VARY(30000, enqueue(1), route->in_flight = 1, model->full = 0,
	    model->wake_ms = NOW);
	VARY(30000, enqueue(1), route->in_flight = 1, model->full = 0,
	    model->over_share = true);
	VARY(30000, enqueue(1), model->full = 0, route->busy_ms = NOW + 9);
	CHECK(NOW + 9, model->wake_ms);
}

static double
turn_of_second_request(void)
{
	struct ticket *first = &queued[QUEUED_MAX - 1];

	*first = ticket;
	first->caller = 0;
	(void)ticket_ask(schedule, first, NOW);
	(void)ticket_ask(schedule, &ticket, NOW);
	return (double)ticket.wait.turn;
}

static void
turn_follows_callers_previous_request(void)
{
	BASELINE(228, full_backend, turn_of_second_request);
	VARY(1228, model->caller_turn = 1000);
	VARY(1000, model->caller_turn = 1000, ticket.caller = 5);
	VARY(1000 + TURNS_AHEAD_MAX, model->caller_turn = 1000,
	    ticket.prompt_tokens = 2 * TURNS_AHEAD_MAX);
}

/* A slot is free, but the server is busy with a prompt. */
static void
paced_backend(void)
{
	full_backend();
	route->in_flight = 1;
	route->pace.requests_left = 1;
	route->prompts.end_ms = NOW + 5000;
	rule->ttft_ms = 1000;
}

static double
state_when_served(void)
{
	return ticket_serve(schedule, model, &ticket, NOW, &later_ms);
}

static void
make_compute_bound(void)
{
	route->speed.alone_token_ms = 40;
	set_prompt_cost(route, false, 10);
}

static void
slot_is_declined_only_if_queue_has_room(void)
{
	BASELINE(TICKET_WAITS, paced_backend, state_when_served);
	CHECK(HOLD_PROMPTS, model->hold);
	CHECK(false, ticket.wait.selective);
	VARY(TICKET_WAITS, continue_chat(route));
	CHECK(true, ticket.wait.selective);
	VARY(TICKET_WAITS, make_compute_bound());
	CHECK(true, ticket.wait.selective);
	VARY(TICKET_RUNS, model->queue.overload = true, continue_chat(route));
	CHECK(false, ticket.wait.selective);
	VARY(TICKET_RUNS, model->queue.beside = true);
	VARY(TICKET_WAITS, enqueue(19));
	VARY(TICKET_RUNS, enqueue(20));
	VARY(TICKET_WAITS, model->queue.overload = true,
	    ticket.state = TICKET_WAITS);

	BASELINE(30000, paced_backend, allowed_wait_ms);
	VARY(15000, make_compute_bound(), ticket.forwarded = true);
	VARY(15000, make_compute_bound(), ticket.forwarded = true, be_patient(),
	    rule->ttft_ms = 0);
	VARY(30000, make_compute_bound());
}

static void
open_breaker(void)
{
	route->breaker.open = true;
	route->breaker.until_ms = NOW + 7000;
	avoid_refresh(route);
}

static double
retry_after_ms(void)
{
	CHECK(TICKET_REFUSED, state_when_served());
	return (double)ticket.result.retry_after_ms;
}

static void
out_of_service(void)
{
	full_backend();
	route->in_service = false;
}

static double
retry_after_timeout_ms(void)
{
	ticket.wait.queued_ms = NOW - 1500;
	(void)ticket_refuse_late(model, &ticket, NOW);
	return (double)ticket.result.retry_after_ms;
}

static void
refusal_has_reason_and_delay(void)
{
	BASELINE(1000, out_of_service, retry_after_ms);
	CHECK(DROVER_REQUEST_OUTCOME_NO_BACKEND, ticket.result.outcome);
	VARY(0, ticket.kinds = SCHEDULE_LLAMA_SERVER);
	CHECK(DROVER_REQUEST_OUTCOME_REFUSED, ticket.result.outcome);
	VARY(7000, route->in_service = true, open_breaker());
	VARY(1000, route->in_service = route->open = true,
	    avoid_refresh(route));

	BASELINE(1501, full_backend, retry_after_timeout_ms);
	CHECK_TEXT("no slot was free within 1.5 s", ticket.result.why);
	CHECK(1, model->clients.refused);
	VARY(6001, enqueue(3), ticket.forwarded = true);
	CHECK(0, model->clients.refused);
	VARY(1000, model->mean_ms = 10, ticket.result.refusal = TICKET_FULL);
	CHECK_TEXT("the queue is full; other requests have priority",
	    ticket.result.why);
	VARY(60000, model->limit = 0, ticket.result.refusal = TICKET_OVERLOAD);
	CHECK_TEXT("no slot was free within 1.5 s, and requests arrive faster "
	    "than they are served", ticket.result.why);
	VARY(1501, model->sleeper = backend);
	CHECK_TEXT("the backend that has the model did not wake within 1.5 s",
	    ticket.result.why);
	VARY(1501, backend->silent = true);
	CHECK_TEXT("no backend that has the model is responding; waited 1.5 s",
	    ticket.result.why);
	CHECK(DROVER_REQUEST_OUTCOME_NO_BACKEND, ticket.result.outcome);
	VARY(1501, open_breaker());
	CHECK_TEXT("no backend that has the model is in service",
	    ticket.result.why);
}

static double
queue_advances(void)
{
	return ticket_advances(schedule, model, &ticket, NOW);
}

static void
make_idle(int64_t since_ms)
{
	backend->server.in_flight = route->in_flight = 0;
	backend->answered_ms = NOW - since_ms;
}

static void
patient_request_waits_while_backend_works(void)
{
	BASELINE(true, full_backend, queue_advances);
	VARY(true, ticket.requested_ms = NOW - 119999);
	VARY(false, ticket.requested_ms = NOW - 120000);
	VARY(true, ticket.requested_ms = 0, backend->answered_ms = NOW);
	VARY(false, route->draining = true);
	VARY(false, put_to_sleep());
	VARY(true, put_to_sleep(), backend->sleep = SCHEDULE_RESTARTING);
	VARY(false, open_breaker());
	VARY(false, backend->silent = true);
	VARY(true, backend->silent = true, route->answered_ms = NOW - 29999);
	VARY(false, backend->silent = true, route->answered_ms = NOW - 30000);
	VARY(true, make_idle(29999));
	VARY(false, make_idle(30000));
	VARY(false, make_idle(0), route->stats.refusals = 1);
	VARY(true, make_idle(30000), route->others = 2);
	VARY(true, backend->answered_ms = 0, route->others = 2);
}

static void
overdue_for_sleeping_backend(void)
{
	full_backend();
	put_to_sleep();
	ticket.wait.queued_ms = NOW - 30000;
	ticket.wait.due_ms = ticket.wait.expires_ms = NOW;
}

static double
extension_ms(void)
{
	return ticket_extend_wait(schedule, model, &ticket, NOW) ?
	    ticket.wait.due_ms - NOW : -1;
}

static void
wake_time_is_added_once(void)
{
	BASELINE(50000, overdue_for_sleeping_backend, extension_ms);
	VARY(-1, ticket.wait.queued_ms--);
	VARY(-1, ticket.result.waited_ms = 1);
	VARY(-1, ticket.result.refusal = TICKET_FULL);
	VARY(-1, route->asleep = false);
	VARY(-1, route->draining = true);
	VARY(1, ticket.deadline_ms = NOW + 1);
	VARY(-1, ticket.deadline_ms = NOW);
}

static void
cold_request(void)
{
	scene_make(1);
	route->loaded = false;
	speed_set_size(&route->speed, 1e8);
	ticket_give(schedule, &ticket, &search, NOW);
}

static double
load_allowance_ms(void)
{
	return (double)ticket_load_ms(&ticket);
}

static void
cold_request_gets_time_for_load(void)
{
	BASELINE(12000, cold_request, load_allowance_ms);
	VARY(0, ticket.state = TICKET_ENDED);
	VARY(0, ticket.attempt.cold = false);
	VARY(0, ticket.attempt.began = true);
	VARY(0, route->loaded = true);
	VARY(0, route->memory.served_ms = NOW - SWAP_REPORT_MS + 1);
	VARY(12000, route->memory.served_ms = NOW - SWAP_REPORT_MS);
}

/* A slot is free, and the queue keeps growing.  One request is 3.001 s old. */
static void
growing_queue(void)
{
	full_backend();
	route->in_flight = model->in_flight[SCHEDULE_NORMAL] = 1;
	ticket.requested_ms = NOW - 3001;
	(void)enqueue(1);
	ticket.requested_ms = NOW;
	(void)enqueue(1);
	model->queue.grows_ms = NOW + 1;
	model->queue.rises = 2;
	model->wake_ms = INT64_MIN;
}

static double
old_request_is_shed(void)
{
	CHECK(true, schedule_next(schedule, NOW) != NULL);
	return queued[0].result.refusal == TICKET_OVERLOAD;
}

static void
passed_request_is_shed_in_overload(void)
{
	BASELINE(true, growing_queue, old_request_is_shed);
	VARY(false, model->mean_ms = 3001);
	VARY(true, schedule->options.queue_ms = 60000, model->mean_ms = 1);
	VARY(false, schedule->options.queue_ms = 60020, model->mean_ms = 1);
	VARY(false, be_patient());
	VARY(false, model->limit = 3);
	VARY(false, model->queue.overload = true, model->queue.grows_ms = NOW,
	    model->mean_ms = 1, schedule->options.queue_ms = 20);
	VARY(false, model->queue.rises = 1);
	VARY(true, model->queue.rises = 1, model->mean_ms = 1000,
	    schedule->options.queue_ms = 20000);
	VARY(false, queued[0].result.attempts = 1);
	VARY(false, queued[0].spreads = true);
	VARY(true, backend->loaded_ms = NOW - 29999);
	VARY(false, backend->loaded_ms = NOW - 29999, backend->evicts = true);
	VARY(true, backend->loaded_ms = NOW - 30000, backend->evicts = true);
}

/* The model hangs, and the queue was last searched 249 ms ago. */
static void
queue_for_hung_model(void)
{
	full_backend();
	route->hung_ms = NOW - 1;
	model->hangs = true;
	model->swept_ms = NOW - 249;
	ticket.requested_ms = NOW - 5000;
	(void)enqueue(32);
}

static double
refuses_one(void)
{
	const struct ticket *next = schedule_next(schedule, NOW);

	return next != NULL && next->state == TICKET_REFUSED;
}

static void
long_queue_is_searched_for_hangs_periodically(void)
{
	BASELINE(true, queue_for_hung_model, refuses_one);
	CHECK(31, model->queue.count);
	CHECK_TEXT("no backend that has the model is responding; waited 5.0 s",
	    queued[0].result.why);
	VARY(false, enqueue(1));
	CHECK(NOW - 249, model->swept_ms);
	VARY(true, enqueue(1), model->swept_ms--);
	VARY(false, route->hung_ms = 0);
	CHECK(NOW, model->swept_ms);
	VARY(false, model->hangs = false);
	CHECK(NOW - 249, model->swept_ms);
}

/* Return the number of scans that find the request behind the pinned ones. */
static int
count_scans(int pinned)
{
	int scans = 1;

	scene_make(2);
	route->in_flight = 2;
	ticket.pin_backend = "a";
	(void)enqueue(pinned);
	ticket.pin_backend = NULL;
	(void)enqueue(1);
	model->wake_ms = INT64_MIN;
	while (schedule_next(schedule, NOW + scans) == NULL && scans < 9)
		CHECK(NOW + ++scans, schedule_wake_ms(schedule));
	return scans;
}

static void
long_queue_is_scanned_in_portions(void)
{
	CHECK(1, count_scans(63));
	CHECK(2, count_scans(64));
	CHECK(2, count_scans(95));
	CHECK(3, count_scans(96));
}

static void
short_prompt_behind_long_one(void)
{
	scene_make(1);
	ticket.requested_ms = ticket.wait.queued_ms = NOW - 801;
	ticket.wait.expires_ms = ticket.wait.queued_ms + 1203;
	enqueue(1)->prompt_ms = 101;
	ticket.requested_ms = NOW - 1;
	(void)enqueue(1);
}

static double
head_of_queue(void)
{
	return (double)(queue_head(&model->queue, SCHEDULE_NORMAL, NOW) -
	    queued);
}

static void
short_prompt_passes_in_proportion(void)
{
	BASELINE(1, short_prompt_behind_long_one, head_of_queue);
	VARY(0, queued[0].prompt_ms = 100);
	VARY(0, queued[0].wait.queued_ms--, queued[0].wait.expires_ms--);
	VARY(1, queued[0].prompt_ms = 0, model->queue.grows_ms = NOW + 1);
	VARY(0, queued[0].prompt_ms = 0, model->queue.grows_ms = NOW);
	VARY(1, queued[0].prompt_ms = 0, model->queue.beside = true);
	VARY(0, queued[1].prompt_ms = 202, model->queue.beside = true,
	    queued[0].wait.expires_ms = NOW);
}

static void
queue_with_record(void)
{
	scene_make(1);
	(void)enqueue(3);
	model->queue.record = 4;
	model->queue.sample_ms = NOW;
}

static double
growth_lasts_ms(void)
{
	queue_watch(&model->queue, 2, 100, NOW);
	return (double)MAX(0, model->queue.grows_ms - NOW);
}

static void
new_record_shows_growth(void)
{
	BASELINE(800, queue_with_record, growth_lasts_ms);
	CHECK(5, model->queue.record);
	CHECK(NOW + 100, model->queue.sample_ms);
	VARY(0, model->queue.record = 5);
	VARY(0, model->queue.sample_ms++);
	VARY(0, model->queue.sample_ms = 0);
	VARY(0, model->queue.record = 0);
	CHECK(5, model->queue.record);
	VARY(1, model->queue.record = 9, model->queue.grows_ms = NOW + 1,
	    model->queue.rises = 2);
	CHECK(5, model->queue.record);
	VARY(0, model->queue.record = 9, model->queue.grows_ms = NOW,
	    model->queue.rises = 2);
	CHECK(9, model->queue.record);
}

const struct suite_test wait_tests[] = {
	{ "a queue holds what can finish in time",
	    queue_holds_what_can_finish_in_time },
	{ "a request gets a queue time and a cost",
	    request_gets_queue_time_and_cost },
	{ "a turn follows the caller's previous request",
	    turn_follows_callers_previous_request },
	{ "a slot is declined only if the queue has room",
	    slot_is_declined_only_if_queue_has_room },
	{ "a refusal has a reason and a delay", refusal_has_reason_and_delay },
	{ "a patient request waits while its backend works",
	    patient_request_waits_while_backend_works },
	{ "the wake time is added once", wake_time_is_added_once },
	{ "a cold request gets time for the load",
	    cold_request_gets_time_for_load },
	{ "a passed request is shed in overload",
	    passed_request_is_shed_in_overload },
	{ "a long queue is searched for hangs periodically",
	    long_queue_is_searched_for_hangs_periodically },
	{ "a long queue is scanned in portions",
	    long_queue_is_scanned_in_portions },
	{ "a short prompt passes in proportion",
	    short_prompt_passes_in_proportion },
	{ "a new record shows growth", new_record_shows_growth },
	{ NULL, NULL }
};
