/* Tests of waiting for a backend that is coming back. */
#include <string.h>

#include "../suite.h"
#include "bed.h"

#define OUTAGE_MS	40000

static void
make_bed(struct bed *bed, size_t backends)
{
	bed_make(bed, backends);
	bed->rule.ttft_ms = bed->rule.tpot_ms = 0;
	bed->options.queue_ms = SCHEDULE_PATIENT;
	bed->options.silence_ms = 3600000;
	bed->options.outage_ms = OUTAGE_MS;
	bed_take(bed);
}

static void
set_outlook(struct bed *bed, enum schedule_outlook outlook)
{
	bed->backends[0].outlook = outlook;
	bed->backends[0].in_service = outlook == SCHEDULE_PRESENT;
	bed_take(bed);
}

static enum ticket_state
await(struct bed *bed, struct ticket *ticket)
{
	return ticket_await(bed->schedule, ticket, INT64_MAX, bed->now_ms);
}

/* Submit a request that is refused at first. */
static enum ticket_state
ask_and_await(struct bed *bed, struct ticket *ticket)
{
	CU_ASSERT_EQUAL(bed_ask(bed, ticket), TICKET_REFUSED);
	return await(bed, ticket);
}

/* Follow the scheduler's timer for up to "ms", until a ticket leaves. */
static struct ticket *
run_for(struct bed *bed, int64_t ms)
{
	const int64_t end_ms = bed->now_ms + ms;
	struct ticket *ticket;
	int64_t wake_ms;

	while ((ticket = schedule_next(bed->schedule, bed->now_ms)) == NULL &&
	    bed->now_ms < end_ms) {
		wake_ms = schedule_wake_ms(bed->schedule);
		CU_ASSERT_FATAL(wake_ms > bed->now_ms);
		bed->now_ms = wake_ms < end_ms ? wake_ms : end_ms;
	}
	return ticket;
}

static struct schedule_queue
get_counts(struct bed *bed)
{
	struct schedule_queue queue = { 0 };

	CU_ASSERT(schedule_queue(bed->schedule, 0, &queue, bed->now_ms));
	return queue;
}

static void
request_is_served_after_restart(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(run_for(&bed, OUTAGE_MS - 1));
	set_outlook(&bed, SCHEDULE_PRESENT);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	CU_ASSERT_EQUAL(ticket.result.outage_ms, OUTAGE_MS - 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.why, "to recover"));
	bed_end(&bed, &ticket, TICKET_DONE, false);
	CU_ASSERT_EQUAL(get_counts(&bed).refused, 0);
	bed_free(&bed);
}

static void
wait_ends_with_cause(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	(void)ask_and_await(&bed, &ticket);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 2 * OUTAGE_MS), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.why, "no backend that has the "
	    "model is in service: a on here is down; waited 40.0 s");
	CU_ASSERT_EQUAL(await(&bed, &ticket), TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.retry_after_ms, 5000);
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	CU_ASSERT_EQUAL(get_counts(&bed).refused, 1);
	bed_free(&bed);
}

/* Return how long a request waits with these limits, of which 0 is none. */
static int64_t
measure_wait(int64_t queue_ms, int64_t deadline_ms, int64_t limit_ms)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	if (queue_ms != 0)
		bed.options.queue_ms = queue_ms;
	if (deadline_ms != 0)
		ticket.deadline_ms = bed.now_ms + deadline_ms;
	set_outlook(&bed, SCHEDULE_LOST);
	(void)bed_ask(&bed, &ticket);
	(void)ticket_await(bed.schedule, &ticket, limit_ms != 0 ?
	    bed.now_ms + limit_ms : INT64_MAX, bed.now_ms);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 2 * OUTAGE_MS), &ticket);
	CU_ASSERT_EQUAL(ticket.result.outcome,
	    DROVER_REQUEST_OUTCOME_NO_BACKEND);
	CU_ASSERT_EQUAL(await(&bed, &ticket), TICKET_ENDED);
	bed_free(&bed);
	return ticket.result.waited_ms;
}

static void
other_limits_shorten_wait(void)
{
	CU_ASSERT_EQUAL(measure_wait(2000, 0, 0), 2000);
	CU_ASSERT_EQUAL(measure_wait(0, 3000, 0), 3000);
	CU_ASSERT_EQUAL(measure_wait(0, 0, 4000), 4000);
	CU_ASSERT_EQUAL(measure_wait(90000, 0, 0), OUTAGE_MS);
}

static bool
waits(enum schedule_outlook outlook, int64_t age_ms, bool draining)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;
	bool result;

	make_bed(&bed, 1);
	bed.backends[0].draining = draining;
	set_outlook(&bed, outlook);
	bed.now_ms += age_ms;
	bed_take(&bed);
	result = prospect_of(bed.schedule, &ticket, bed.now_ms).may_return;
	CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket) == TICKET_WAITS, result);
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
	return result;
}

static void
only_returning_backend_is_awaited(void)
{
	CU_ASSERT_TRUE(waits(SCHEDULE_LOST, 290000, false));
	CU_ASSERT_FALSE(waits(SCHEDULE_LOST, 310000, false));
	CU_ASSERT_TRUE(waits(SCHEDULE_STARTING, 3600000, false));
	CU_ASSERT_FALSE(waits(SCHEDULE_GONE, 0, false));
	CU_ASSERT_FALSE(waits(SCHEDULE_LOST, 0, true));
	CU_ASSERT_FALSE(waits(SCHEDULE_PRESENT, 0, true));
}

static void
setting_restores_instant_refusal(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	bed.options.outage_ms = 0;
	set_outlook(&bed, SCHEDULE_LOST);
	CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket), TICKET_ENDED);
	CU_ASSERT_EQUAL(ticket.result.retry_after_ms, 1000);
	bed_free(&bed);
}

/* Five retries must outlast a stop of a minute, as for an upgrade. */
static void
clean_stop_ends_wait_and_spreads_retries(void)
{
	struct ticket ticket = bed_ticket();
	int64_t lost_ms;
	struct bed bed;

	make_bed(&bed, 1);
	lost_ms = bed.now_ms;
	set_outlook(&bed, SCHEDULE_LOST);
	(void)ask_and_await(&bed, &ticket);
	set_outlook(&bed, SCHEDULE_GONE);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &ticket);
	for (int i = 0; i < 5; i++) {
		bed.now_ms += ticket.result.retry_after_ms;
		ticket = bed_ticket();
		CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket), TICKET_ENDED);
	}
	CU_ASSERT(bed.now_ms - lost_ms > 60000);
	bed_free(&bed);
}

static enum ticket_state
fail_and_await(struct bed *bed, struct ticket *ticket,
    enum ticket_outcome outcome)
{
	CU_ASSERT_EQUAL_FATAL(ticket->state, TICKET_RUNS);
	CU_ASSERT(bed_end(bed, ticket, outcome, true) >= TICKET_REFUSED);
	return await(bed, ticket);
}

static void
failed_request_is_sent_once_more(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	(void)bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_FAILED),
	    TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 1000), &ticket);
	CU_ASSERT_PTR_NOT_NULL(strstr(ticket.result.why, "after a crash"));
	CU_ASSERT_EQUAL(get_counts(&bed).failures, 0);
	/* An attempt that does not reach the server cannot harm it. */
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_UNREACHED),
	    TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 1000), &ticket);
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_FAILED),
	    TICKET_ENDED);
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	CU_ASSERT_EQUAL(get_counts(&bed).failures, 1);
	bed_free(&bed);
}

/* Fail a request just after one for a second model has started. */
static void
displace(struct bed *bed, struct ticket *first, struct ticket *second,
    bool evicts_busy)
{
	make_bed(bed, 1);
	bed->backends[0].kind = SCHEDULE_LLAMA_SERVER;
	bed->backends[0].evicts_busy = evicts_busy;
	bed->backends[0].slots = 4;
	bed->models[bed->model_count++] =
	    (struct schedule_model){ .name = "other" };
	bed_take(bed);
	*first = *second = bed_ticket();
	second->model = "other";
	CU_ASSERT_EQUAL(bed_ask(bed, first), TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_ask(bed, second), TICKET_RUNS);
	CU_ASSERT_EQUAL(fail_and_await(bed, first, TICKET_FAILED),
	    TICKET_WAITS);
}

static void
report_swap(struct bed *bed)
{
	bed->models[0].loaded = false;
	bed->models[1].loaded = true;
	bed_take(bed);
}

static void
displaced_request_spares_other_model(void)
{
	struct ticket first, second;
	struct bed bed;

	displace(&bed, &first, &second, true);
	CU_ASSERT_PTR_NULL(run_for(&bed, 15000));
	report_swap(&bed);
	CU_ASSERT_PTR_NULL(run_for(&bed, 20000));
	bed_end(&bed, &second, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &first);
	CU_ASSERT_EQUAL(first.state, TICKET_RUNS);
	CU_ASSERT_PTR_NULL(strstr(first.result.why, "crash"));
	bed_free(&bed);

	displace(&bed, &first, &second, true);
	report_swap(&bed);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, OUTAGE_MS), &first);
	CU_ASSERT_EQUAL(first.state, TICKET_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(first.result.why, "--models-max"));
	bed_free(&bed);
}

/* The model "tiny" is loaded and busy, and the model "other" is not loaded. */
static void
occupy(struct bed *bed, struct ticket *ticket, uint16_t models_max)
{
	make_bed(bed, 1);
	bed->backends[0].kind = SCHEDULE_LLAMA_SERVER;
	bed->backends[0].slots = 4;
	bed->models[0].models_max = models_max;
	bed->models[bed->model_count++] = (struct schedule_model){
		.name = "other", .models_max = models_max };
	bed_take(bed);
	*ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(bed, ticket), TICKET_RUNS);
}

static void
load_waits_for_busy_model(void)
{
	struct ticket first, second = bed_ticket(), third = bed_ticket();
	struct bed bed;

	second.model = "other";
	occupy(&bed, &first, 1);
	CU_ASSERT_EQUAL(bed_ask(&bed, &second), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(run_for(&bed, 60000));
	/* Later requests must not keep the first model busy. */
	CU_ASSERT_EQUAL(bed_ask(&bed, &third), TICKET_WAITS);
	bed_end(&bed, &first, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &second);
	/* The table still shows the first model as loaded. */
	CU_ASSERT_PTR_NULL(run_for(&bed, 5000));
	report_swap(&bed);
	CU_ASSERT_PTR_NULL(run_for(&bed, 5000));
	bed_end(&bed, &second, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &third);
	CU_ASSERT_EQUAL(third.state, TICKET_RUNS);
	bed_free(&bed);

	second = bed_ticket();
	second.model = "other";
	occupy(&bed, &first, 1);
	CU_ASSERT_TRUE(first.result.needs_models_max);
	schedule_set_models_max(bed.schedule, "here", "a", "tiny", 2);
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &second), TICKET_RUNS);
	bed_free(&bed);
}

static void
brief_swap_is_not_called_crash(void)
{
	struct ticket first, second;
	struct bed bed;

	displace(&bed, &first, &second, true);
	CU_ASSERT_PTR_NULL(run_for(&bed, 300));
	bed_end(&bed, &second, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 700), &first);
	CU_ASSERT_PTR_NOT_NULL(strstr(first.result.why, "another model"));
	bed_free(&bed);
}

static void
each_retry_has_its_own_reason(void)
{
	struct ticket first, second, third = bed_ticket();
	struct bed bed;

	displace(&bed, &first, &second, true);
	CU_ASSERT_PTR_NULL(run_for(&bed, 300));
	if (bed_ask(&bed, &third) == TICKET_WAITS)
		CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &third);
	CU_ASSERT_EQUAL(fail_and_await(&bed, &third, TICKET_UNREACHED),
	    TICKET_WAITS);
	CU_ASSERT_STRING_NOT_EQUAL(ticket_hold_text(bed.schedule, &first),
	    ticket_hold_text(bed.schedule, &third));
	bed_end(&bed, &second, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 700), &first);
	CU_ASSERT_PTR_NOT_NULL(strstr(first.result.why, "another model"));
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 700), &third);
	CU_ASSERT_PTR_NULL(strstr(third.result.why, "another model"));
	bed_free(&bed);
}

static void
harmless_retry_ignores_other_model(void)
{
	struct ticket first, second;
	struct bed bed;

	displace(&bed, &first, &second, false);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 1000), &first);
	CU_ASSERT_EQUAL(first.state, TICKET_RUNS);
	bed_free(&bed);

	/* The models have been loaded together, so the first one crashed. */
	displace(&bed, &first, &second, true);
	bed.models[1].loaded = true;
	bed_take(&bed);
	report_swap(&bed);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 1000), &first);
	CU_ASSERT_EQUAL(first.state, TICKET_RUNS);
	bed_free(&bed);
}

static void
displaced_request_delays_no_other(void)
{
	struct ticket first, second, third = bed_ticket();
	struct bed bed;

	displace(&bed, &first, &second, true);
	CU_ASSERT_PTR_NULL(run_for(&bed, 3000));
	if (bed_ask(&bed, &third) == TICKET_WAITS)
		CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &third);
	CU_ASSERT_EQUAL(third.state, TICKET_RUNS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 100), &first);
	bed_free(&bed);
}

static bool
resends_error(bool is_crash, bool once)
{
	const struct ticket_error error = { .status = 500,
		.is_crash = is_crash };
	struct ticket ticket = bed_ticket();
	struct bed bed;
	bool result;

	make_bed(&bed, 1);
	bed.options.once = once;
	bed_take(&bed);
	(void)bed_ask(&bed, &ticket);
	ticket.report.error = &error;
	result = fail_and_await(&bed, &ticket, TICKET_ERROR) == TICKET_WAITS;
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
	return result;
}

static void
only_error_of_crash_is_resent(void)
{
	CU_ASSERT_TRUE(resends_error(true, false));
	CU_ASSERT_FALSE(resends_error(false, false));
	CU_ASSERT_FALSE(resends_error(true, true));
}

static void
request_that_failed_twice_does_not_wait(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 2);
	(void)bed_ask(&bed, &ticket);
	CU_ASSERT_EQUAL(bed_end(&bed, &ticket, TICKET_FAILED, true),
	    TICKET_RUNS);
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_FAILED),
	    TICKET_ENDED);
	bed_free(&bed);
}

/* Compose replaces a container within seconds, or not at all. */
static void
removed_container_is_awaited_briefly(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_REMOVED);
	bed.now_ms += 3000;
	CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, OUTAGE_MS), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.why, "no backend that has the "
	    "model is in service: a on here was stopped or removed; waited "
	    "7.0 s");
	bed_free(&bed);
	CU_ASSERT_TRUE(waits(SCHEDULE_REMOVED, 9999, false));
	CU_ASSERT_FALSE(waits(SCHEDULE_REMOVED, 10000, false));
}

/* Return the Retry-After of an SDK's retry in an outage, or 0 if it waits. */
static int64_t
retry_in_outage(int64_t age_ms)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	bed.now_ms += age_ms;
	ticket.is_client_retry = true;
	(void)ask_and_await(&bed, &ticket);
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
	return ticket.result.retry_after_ms;
}

static void
client_retry_does_not_wait_again(void)
{
	CU_ASSERT_EQUAL(retry_in_outage(OUTAGE_MS - 1), 0);
	CU_ASSERT_EQUAL(retry_in_outage(OUTAGE_MS), 1000);
}

static void
retry_budget_is_not_bypassed(void)
{
	enum ticket_state state = TICKET_RUNS;
	struct ticket ticket;
	struct bed bed;

	make_bed(&bed, 2);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	for (int i = 0; i < 100 && state == TICKET_RUNS; i++) {
		ticket = bed_ticket();
		(void)bed_ask(&bed, &ticket);
		state = bed_end(&bed, &ticket, TICKET_FAILED, true);
		if (state == TICKET_RUNS)
			bed_end(&bed, &ticket, TICKET_FAILED, false);
	}
	CU_ASSERT_EQUAL(state, TICKET_ENDED);
	CU_ASSERT_EQUAL(await(&bed, &ticket), TICKET_ENDED);
	bed_free(&bed);
}

/* The core reaches the backend, but the router does not. */
static void
unexplained_failure_is_awaited_briefly(void)
{
	struct ticket ticket = bed_ticket();
	int64_t began_ms;
	struct bed bed;

	make_bed(&bed, 1);
	bed.options.breaker_failures = 0;
	bed_take(&bed);
	began_ms = bed.now_ms;
	(void)bed_ask(&bed, &ticket);
	while (fail_and_await(&bed, &ticket, TICKET_UNREACHED) == TICKET_WAITS)
		CU_ASSERT_PTR_EQUAL_FATAL(run_for(&bed, 1000), &ticket);
	CU_ASSERT_EQUAL(bed.now_ms - began_ms, 10000);
	CU_ASSERT_EQUAL(ticket.result.attempts, 11);
	bed_free(&bed);
}

static void
hung_model_is_awaited_until_repair(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	bed.now_ms += 15000;
	bed.models[0].hung = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 15000), &ticket);
	CU_ASSERT_EQUAL(ticket.result.attempts, 0);
	CU_ASSERT_EQUAL(await(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(run_for(&bed, 20000));
	bed.models[0].hung = false;
	bed_take(&bed);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &ticket);
	/* Ollama has yet to notice that its runner was killed. */
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_UNREACHED),
	    TICKET_WAITS);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 1000), &ticket);
	CU_ASSERT_EQUAL(ticket.state, TICKET_RUNS);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static void
second_outage_renews_wait_once(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	CU_ASSERT_EQUAL(ask_and_await(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(run_for(&bed, 30000));
	for (int outage = 2; outage <= 3; outage++) {
		set_outlook(&bed, SCHEDULE_PRESENT);
		CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &ticket);
		set_outlook(&bed, SCHEDULE_LOST);
		CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_UNREACHED),
		    TICKET_WAITS);
		CU_ASSERT_EQUAL(run_for(&bed, 30000) == NULL, outage == 2);
	}
	CU_ASSERT_EQUAL(await(&bed, &ticket), TICKET_ENDED);
	bed_free(&bed);
}

/* Docker's port forwarder accepts connections before the server does. */
static void
open_port_does_not_end_wait(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	(void)ask_and_await(&bed, &ticket);
	schedule_revive(bed.schedule, "here", "a", "tiny", bed.now_ms);
	CU_ASSERT_PTR_NULL(run_for(&bed, 5000));
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
}

/* The backend has two slots. */
static void
wait_for_slot_outlasts_outage_time(void)
{
	struct ticket tickets[3], *next;
	struct bed bed;

	make_bed(&bed, 1);
	set_outlook(&bed, SCHEDULE_LOST);
	for (int i = 0; i < 3; i++) {
		tickets[i] = bed_ticket();
		CU_ASSERT_EQUAL(ask_and_await(&bed, &tickets[i]), TICKET_WAITS);
	}
	set_outlook(&bed, SCHEDULE_PRESENT);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &tickets[0]);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &tickets[1]);
	ticket_began(bed.schedule, &tickets[0], bed.now_ms);
	for (int i = 0; i < 60; i++) {
		ticket_goes_on(bed.schedule, &tickets[0], bed.now_ms);
		CU_ASSERT_PTR_NULL(run_for(&bed, 1000));
	}
	/* A server does not respond to probes during a long prompt. */
	bed.backends[0].outlook = SCHEDULE_LOST;
	bed_take(&bed);
	CU_ASSERT_PTR_NULL(run_for(&bed, 0));
	bed_end(&bed, &tickets[0], TICKET_DONE, false);
	next = run_for(&bed, 0);
	CU_ASSERT(next == &tickets[2] && next->state == TICKET_RUNS);
	CU_ASSERT_EQUAL(tickets[2].result.outage_ms, 0);
	bed_end(&bed, &tickets[1], TICKET_DONE, false);
	bed_end(&bed, &tickets[2], TICKET_DONE, false);
	bed_free(&bed);
}

static void
pinned_response_resumes_on_its_backend(void)
{
	struct ticket ticket = bed_ticket();
	struct bed bed;

	make_bed(&bed, 2);
	ticket.pin_node = "here";
	ticket.pin_backend = "a";
	(void)bed_ask(&bed, &ticket);
	ticket_began(bed.schedule, &ticket, bed.now_ms);
	ticket.report.resumes = true;
	(void)fail_and_await(&bed, &ticket, TICKET_FAILED);
	set_outlook(&bed, SCHEDULE_LOST);
	CU_ASSERT_PTR_NULL(run_for(&bed, 5000));
	set_outlook(&bed, SCHEDULE_PRESENT);
	CU_ASSERT_PTR_EQUAL(run_for(&bed, 0), &ticket);
	CU_ASSERT_STRING_EQUAL(ticket.result.backend, "a");
	ticket_began(bed.schedule, &ticket, bed.now_ms);
	CU_ASSERT_EQUAL(ticket.result.resumed, 1);
	CU_ASSERT_EQUAL(fail_and_await(&bed, &ticket, TICKET_FAILED),
	    TICKET_ENDED);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a load waits for a busy model", load_waits_for_busy_model },
	{ "a request is served after a restart",
	    request_is_served_after_restart },
	{ "the wait ends with its cause", wait_ends_with_cause },
	{ "other limits shorten the wait", other_limits_shorten_wait },
	{ "only a returning backend is awaited",
	    only_returning_backend_is_awaited },
	{ "a setting restores the instant refusal",
	    setting_restores_instant_refusal },
	{ "a clean stop ends the wait, and spreads the retries",
	    clean_stop_ends_wait_and_spreads_retries },
	{ "a failed request is sent once more",
	    failed_request_is_sent_once_more },
	{ "a displaced request spares the other model",
	    displaced_request_spares_other_model },
	{ "a brief swap is not called a crash",
	    brief_swap_is_not_called_crash },
	{ "each retry has its own reason", each_retry_has_its_own_reason },
	{ "a harmless retry ignores the other model",
	    harmless_retry_ignores_other_model },
	{ "a displaced request does not delay new requests",
	    displaced_request_delays_no_other },
	{ "only the error of a crash is resent",
	    only_error_of_crash_is_resent },
	{ "a request that failed twice does not wait",
	    request_that_failed_twice_does_not_wait },
	{ "a removed container is awaited briefly",
	    removed_container_is_awaited_briefly },
	{ "a client's retry does not wait again",
	    client_retry_does_not_wait_again },
	{ "the retry budget is not bypassed", retry_budget_is_not_bypassed },
	{ "an unexplained failure is awaited briefly",
	    unexplained_failure_is_awaited_briefly },
	{ "a second outage renews the wait, but a third does not",
	    second_outage_renews_wait_once },
	{ "a hung model is awaited until its repair",
	    hung_model_is_awaited_until_repair },
	{ "an open port does not end the wait", open_port_does_not_end_wait },
	{ "the wait for a slot can outlast outage_time",
	    wait_for_slot_outlasts_outage_time },
	{ "a pinned response resumes on its backend",
	    pinned_response_resumes_on_its_backend },
};

SUITE_MAIN("schedule outage", tests)
