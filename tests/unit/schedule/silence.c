/* Tests of backends that accept requests but never respond. */
#include <string.h>

#include "schedule/avoid.h"
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/*
 * Set up two backends that respond within 100 ms, and that read 1000 prompt
 * tokens per second.  The suspect of a hang may move to "b".
 */
static void
begin(void)
{
	struct ticket ticket;
	int i;

	bed_make(&bed, 2);
	bed.backends[1].repairable = true;
	bed_take(&bed);
	for (i = 0; i < 8; i++) {
		ticket = bed_ticket();
		ticket.pin_backend = i % 2 == 0 ? "a" : "b";
		ticket.non_streaming = i >= 4;
		ticket.report.prompt_counted = 100;
		bed_ask(&bed, &ticket);
		ticket.report.prompt_speed = 1000;
		bed.now_ms += 100;
		bed_end(&bed, &ticket, TICKET_DONE, false);
	}
}

static struct ticket
at(const char *backend, uint32_t prompt_tokens)
{
	struct ticket ticket = bed_ticket();

	ticket.pin_backend = backend;
	ticket.prompt_tokens = prompt_tokens;
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	ticket.pin_backend = NULL;
	return ticket;
}

/*
 * Send ten requests in sequence, and count those that go to the backend.  One
 * request is held on "b", to match the load that the tests put on "a".
 */
static int
given(const char *backend)
{
	struct ticket ticket, even = bed_ticket();
	int i, count = 0;

	even.pin_backend = "b";
	bed_ask(&bed, &even);
	for (i = 0; i < 10; i++) {
		ticket = bed_ticket();
		ticket.affinity = (uint64_t)i + 1;
		bed_ask(&bed, &ticket);
		count += strcmp(ticket.result.backend, backend) == 0;
		bed_end(&bed, &ticket, TICKET_LEFT, false);
	}
	bed_end(&bed, &even, TICKET_LEFT, false);
	return count;
}

static bool
is_silent(const char *backend)
{
	struct schedule_route route;
	size_t i;

	for (i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms); i++)
		if (strcmp(route.backend, backend) == 0)
			return (route.avoided & AVOID_SILENT) != 0;
	CU_FAIL_FATAL("no such route");
	return false;
}

static void
silent_backend_gets_no_requests(void)
{
	struct ticket held;

	begin();
	held = at("a", 100);
	bed.now_ms += 1000;
	CU_ASSERT_TRUE(given("a") > 0);
	bed.now_ms += 1500;
	CU_ASSERT_EQUAL(given("a"), 0);
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	/* A prompt of this length cannot explain the wait. */
	bed.now_ms += 14000;
	CU_ASSERT_TRUE(bed_moves(&bed, &held));
	ticket_began(bed.schedule, &held, bed.now_ms);
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	CU_ASSERT_TRUE(given("a") > 0);
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_free(&bed);
}

static void
check_overtaken_request(uint16_t slots)
{
	struct ticket held, other;
	int i;

	begin();
	bed.backends[0].slots = slots;
	bed_take(&bed);
	held = at("a", 100);
	for (i = 0; i < 40; i++) {
		other = at("a", 100);
		bed.now_ms += 100;
		CU_ASSERT_FALSE(bed_moves(&bed, &held));
		ticket_began(bed.schedule, &other, bed.now_ms);
		bed_end(&bed, &other, TICKET_DONE, false);
	}
	bed.now_ms += 9000;
	other = at("a", 100);
	ticket_began(bed.schedule, &other, bed.now_ms);
	CU_ASSERT_TRUE(bed_moves(&bed, &held));
	bed_end(&bed, &other, TICKET_DONE, false);
	/* A long prompt does explain the wait. */
	bed_end(&bed, &held, TICKET_LEFT, false);
	held = at("a", 20000);
	for (i = 0; i < 40; i++) {
		other = at("a", 100);
		bed.now_ms += 400;
		ticket_began(bed.schedule, &other, bed.now_ms);
		CU_ASSERT_FALSE(bed_moves(&bed, &held));
		bed_end(&bed, &other, TICKET_DONE, false);
	}
	bed_end(&bed, &held, TICKET_LEFT, false);
	bed_free(&bed);
}

static void
overtaken_request_moves_to_another_backend(void)
{
	check_overtaken_request(2);
	check_overtaken_request(256);
}

/* Moving would only queue the request, and its backend may still respond. */
static void
request_stays_while_other_backends_full(void)
{
	struct ticket held, others[2];

	begin();
	held = at("a", 100);
	others[0] = at("b", 60000);
	others[1] = at("b", 60000);
	bed.now_ms += 17000;
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed_end(&bed, &others[0], TICKET_DONE, false);
	CU_ASSERT_TRUE(bed_moves(&bed, &held));
	bed_end(&bed, &others[1], TICKET_DONE, false);
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_free(&bed);
}

static void
processing_long_prompt_not_silence(void)
{
	struct ticket held;

	begin();
	held = at("a", 60000);
	bed.now_ms += 110000;
	CU_ASSERT_FALSE(is_silent("a"));
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed.now_ms += 12000;
	CU_ASSERT_TRUE(is_silent("a"));
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_free(&bed);
}

/* Ollama reloads a model for a request with other options. */
static void
a_large_model_may_be_loaded_again(void)
{
	struct ticket held;

	begin();
	bed.models[0].size = 8e9;
	bed_take(&bed);
	held = at("a", 100);
	bed.now_ms += 80000;
	CU_ASSERT_EQUAL(given("a"), 0);
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed.now_ms += 20000;
	CU_ASSERT_TRUE(bed_moves(&bed, &held));
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_free(&bed);
}

static void
streaming_response_sign_of_life(void)
{
	struct ticket streams, held;

	begin();
	streams = at("a", 100);
	ticket_began(bed.schedule, &streams, bed.now_ms + 50);
	held = at("a", 100);
	bed.now_ms += 3000;
	CU_ASSERT_TRUE(is_silent("a"));
	ticket_goes_on(bed.schedule, &streams, bed.now_ms);
	bed.now_ms += 1000;
	CU_ASSERT_FALSE(is_silent("a"));
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_end(&bed, &streams, TICKET_DONE, false);
	bed_free(&bed);
}

/* A non-streaming response sends nothing until it is complete. */
static void
non_streaming_responses_may_take_longer(void)
{
	struct ticket held = bed_ticket();

	begin();
	held.pin_backend = "a";
	held.non_streaming = true;
	bed_ask(&bed, &held);
	held.pin_backend = NULL;
	bed.now_ms += 29000;
	CU_ASSERT_FALSE(is_silent("a"));
	bed.now_ms += 2000;
	CU_ASSERT_TRUE(is_silent("a"));
	bed.now_ms += 200000;
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed_end(&bed, &held, TICKET_DONE, false);
	CU_ASSERT_FALSE(is_silent("a"));
	bed_free(&bed);
}

static void
abandoned_backend_gets_trial_request(void)
{
	struct ticket held, trial;

	begin();
	held = at("a", 100);
	bed.now_ms += 5000;
	bed_end(&bed, &held, TICKET_LEFT, false);
	CU_ASSERT_EQUAL(given("a"), 0);
	bed.now_ms += 30000;
	trial = at("a", 100);
	CU_ASSERT_EQUAL(given("a"), 0);
	ticket_began(bed.schedule, &trial, bed.now_ms);
	CU_ASSERT_TRUE(given("a") > 0);
	bed_end(&bed, &trial, TICKET_DONE, false);
	bed_free(&bed);
}

/* The core's verdict takes effect at once, and overrides affinity. */
static void
unhealthy_backend_avoided_if_another_exists(void)
{
	struct ticket held, pinned;

	begin();
	held = at("a", 60000);
	bed.backends[0].unhealthy = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(given("a"), 0);
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed.now_ms += 2000;
	CU_ASSERT_TRUE(bed_moves(&bed, &held));
	CU_ASSERT_EQUAL(bed_end(&bed, &held, TICKET_MOVED, true),
	    TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(held.result.backend, "b");
	CU_ASSERT_EQUAL(ticket_check(bed.schedule, &held, false,
	    bed.now_ms + 5000), TICKET_KEEP);
	bed_end(&bed, &held, TICKET_DONE, false);
	/*
	 * As the only backend, it still gets requests and keeps those that it
	 * has.
	 */
	bed.backends[1].in_service = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(given("a"), 10);
	pinned = at("a", 100);
	bed.now_ms += 9000;
	CU_ASSERT_FALSE(bed_moves(&bed, &pinned));
	bed_end(&bed, &pinned, TICKET_DONE, false);
	bed_free(&bed);
}

/* A canary can fail behind a long prompt, so that request must not be moved. */
static void
suspect_backend_keeps_requests(void)
{
	struct ticket held;

	begin();
	held = at("a", 60000);
	bed.backends[0].doubtful = true;
	bed_take(&bed);
	CU_ASSERT_EQUAL(given("a"), 0);
	bed.now_ms += 20000;
	CU_ASSERT_FALSE(bed_moves(&bed, &held));
	bed_end(&bed, &held, TICKET_DONE, false);
	bed_free(&bed);
}

/* Let the queued request time out, and return the reason for its refusal. */
static const char *
refused(struct ticket *waits)
{
	bed.now_ms += 30000;
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), waits);
	CU_ASSERT_EQUAL(waits->state, TICKET_REFUSED);
	return waits->result.why;
}

static void
timed_out_request_reports_crashed_backend(void)
{
	struct ticket ticket;

	begin();
	bed.backends[1].in_service = false;
	bed_take(&bed);
	for (int i = 0; i < 3; i++) {
		ticket = at("a", 100);
		bed_end(&bed, &ticket, TICKET_UNREACHED, false);
	}
	ticket = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(refused(&ticket),
	    "no backend that has the model is in service");
	bed_free(&bed);
}

static void
timed_out_request_reports_silent_backend(void)
{
	struct ticket held[2], waits = bed_ticket();

	begin();
	bed.backends[1].in_service = false;
	bed_take(&bed);
	held[0] = at("a", 100);
	held[1] = at("a", 100);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	CU_ASSERT_STRING_EQUAL(refused(&waits),
	    "no backend that has the model is responding; waited 30.0 s");
	/* If the backend is working, the reason is the lack of slots. */
	ticket_began(bed.schedule, &held[0], bed.now_ms);
	waits = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 29000;
	ticket_goes_on(bed.schedule, &held[0], bed.now_ms);
	bed.now_ms -= 29000;
	CU_ASSERT_STRING_EQUAL(refused(&waits),
	    "no slot was free within 30.0 s");
	/*
	 * The core may report the silence first, without knowing the loaded
	 * models.
	 */
	waits = bed_ticket();
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.backends[0].silent = bed.backends[0].unhealthy = true;
	bed.models[0].loaded = false;
	bed_take(&bed);
	CU_ASSERT_STRING_EQUAL(refused(&waits),
	    "no backend that has the model is responding; waited 30.0 s");
	bed_end(&bed, &held[0], TICKET_DONE, false);
	bed_end(&bed, &held[1], TICKET_DONE, false);
	bed_free(&bed);
}

static void
loaded_models_of_silent_backend_unknown(void)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, 1);
	bed.backends[0].silent = bed.backends[0].unhealthy = true;
	bed.models[0].loaded = false;
	bed_take(&bed);
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(ticket.result.why, "not responding, "
	    "2 of 2 slots free, the only replica");
	bed_end(&bed, &ticket, TICKET_LEFT, false);
	bed_free(&bed);
}

/* Send "a" a non-streaming request whose client gives up after waited_ms. */
static void
abandon(uint32_t prompt_tokens, int64_t waited_ms)
{
	struct ticket ticket = bed_ticket();

	ticket.pin_backend = "a";
	ticket.non_streaming = true;
	ticket.prompt_tokens = prompt_tokens;
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed.now_ms += waited_ms;
	bed_end(&bed, &ticket, TICKET_LEFT, false);
}

static void
abandon_three(uint32_t prompt_tokens, int64_t waited_ms)
{
	int i;

	for (i = 0; i < 3; i++)
		abandon(prompt_tokens, waited_ms);
}

/* Complete a non-streaming request without reporting a prompt speed. */
static void
succeed(const char *backend, int64_t took_ms)
{
	struct ticket ticket = bed_ticket();

	ticket.pin_backend = backend;
	ticket.non_streaming = true;
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	bed.now_ms += took_ms;
	bed_end(&bed, &ticket, TICKET_DONE, false);
}

static bool
is_ejected(const char *backend)
{
	struct schedule_route route;
	size_t i;

	for (i = 0; schedule_route(bed.schedule, i, &route, bed.now_ms); i++)
		if (strcmp(route.backend, backend) == 0)
			return route.ejected;
	return false;
}

static void
three_abandoned_requests_in_a_row_eject_a_backend(void)
{
	begin();
	abandon(100, 4000);
	abandon(100, 4000);
	succeed("a", 100);
	abandon(100, 4000);
	abandon(100, 4000);
	CU_ASSERT_FALSE(is_ejected("a"));
	CU_ASSERT_TRUE(given("a") > 0);
	abandon(100, 4000);
	CU_ASSERT_TRUE(is_ejected("a"));
	CU_ASSERT_EQUAL(given("a"), 0);
	/* A successful canary ends the ejection. */
	bed.backends[0].canary_ms = bed.now_ms += 1000;
	bed_take(&bed);
	CU_ASSERT_FALSE(is_ejected("a"));
	CU_ASSERT_TRUE(given("a") > 0);
	bed_free(&bed);
}

static void
impatient_clients_eject_nothing(void)
{
	struct ticket stream;
	int i;

	begin();
	abandon_three(100, 1500);
	CU_ASSERT_FALSE(is_ejected("a"));
	/* A long prompt explains the wait. */
	abandon_three(20000, 20000);
	CU_ASSERT_FALSE(is_ejected("a"));
	/* So does the response to another client. */
	stream = at("a", 100);
	ticket_began(bed.schedule, &stream, bed.now_ms);
	for (i = 0; i < 3; i++) {
		struct ticket ticket = at("a", 100);

		bed.now_ms += 4000;
		ticket_goes_on(bed.schedule, &stream, bed.now_ms - 200);
		bed_end(&bed, &ticket, TICKET_LEFT, false);
		CU_ASSERT_FALSE(is_ejected("a"));
	}
	bed_end(&bed, &stream, TICKET_DONE, false);
	/* So does loading the model. */
	bed.models[0].loaded = false;
	bed_take(&bed);
	abandon_three(100, 4000);
	bed.models[0].loaded = true;
	bed_take(&bed);
	CU_ASSERT_FALSE(is_ejected("a"));
	bed_free(&bed);

	/* This backend has always been slow. */
	bed_make(&bed, 2);
	succeed("a", 5000);
	succeed("b", 100);
	abandon_three(100, 4000);
	CU_ASSERT_FALSE(is_ejected("a"));
	bed_free(&bed);
}

static void
a_backend_without_history_is_compared_with_its_replicas(void)
{
	bed_make(&bed, 2);
	abandon_three(100, 4000);
	CU_ASSERT_FALSE(is_ejected("a"));
	succeed("b", 100);
	abandon_three(100, 4000);
	CU_ASSERT_TRUE(is_ejected("a"));
	bed_free(&bed);
}

static void
the_last_replica_is_not_ejected(void)
{
	begin();
	abandon_three(100, 4000);
	bed.backends[1].in_service = false;
	bed_take(&bed);
	CU_ASSERT_FALSE(is_ejected("a"));
	CU_ASSERT_EQUAL(given("a"), 10);
	bed_free(&bed);
}

static void
trials_back_off_until_one_succeeds(void)
{
	static const int64_t pauses_ms[] = { 30000, 60000, 120000, 240000,
		300000, 300000 };
	const size_t count = sizeof(pauses_ms) / sizeof(pauses_ms[0]);
	struct ticket trial;
	size_t i;

	begin();
	abandon_three(100, 4000);
	for (i = 0; i < count; i++) {
		bed.now_ms += pauses_ms[i] - 1;
		bed_take(&bed);
		CU_ASSERT_EQUAL(given("a"), 0);
		bed.now_ms++;
		trial = bed_ticket();
		trial.non_streaming = true;
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &trial), TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(trial.result.backend, "a");
		CU_ASSERT_EQUAL(given("a"), 0);
		bed.now_ms += 4000;
		bed_end(&bed, &trial, i + 1 < count ? TICKET_LEFT :
		    TICKET_DONE, false);
	}
	CU_ASSERT_FALSE(is_ejected("a"));
	CU_ASSERT_TRUE(given("a") > 0);
	bed_free(&bed);
}

static unsigned int
usable_kinds(void)
{
	bed_take(&bed);
	return bed_usable_kinds(&bed);
}

static void
a_hung_backend_is_not_a_usable_replica(void)
{
	begin();
	bed.backends[1].kind = SCHEDULE_LLAMA_SERVER;
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_ANY);
	bed.backends[0].unhealthy = true;
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_LLAMA_SERVER);
	/* Translation gains nothing if both backends hang. */
	bed.backends[1].unhealthy = true;
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_ANY);
	bed.backends[0].unhealthy = bed.backends[1].unhealthy = false;
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_ANY);
	abandon_three(100, 4000);
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_LLAMA_SERVER);
	CU_ASSERT_EQUAL(bed_takers(&bed, "tiny", SCHEDULE_ANY), 1);
	/* The backend is due for a trial request. */
	bed.now_ms += 30000;
	CU_ASSERT_EQUAL(usable_kinds(), SCHEDULE_ANY);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a request that times out reports a crashed backend",
	    timed_out_request_reports_crashed_backend },
	{ "three abandoned requests in a row eject a backend",
	    three_abandoned_requests_in_a_row_eject_a_backend },
	{ "impatient clients eject nothing",
	    impatient_clients_eject_nothing },
	{ "a backend without history is compared with its replicas",
	    a_backend_without_history_is_compared_with_its_replicas },
	{ "the last replica is not ejected",
	    the_last_replica_is_not_ejected },
	{ "trials back off until one succeeds",
	    trials_back_off_until_one_succeeds },
	{ "a hung backend is not a usable replica",
	    a_hung_backend_is_not_a_usable_replica },
	{ "a timed-out request reports the silent backend",
	    timed_out_request_reports_silent_backend },
	{ "loaded models of a silent backend are unknown",
	    loaded_models_of_silent_backend_unknown },
	{ "an overtaken request moves to another backend",
	    overtaken_request_moves_to_another_backend },
	{ "a silent backend gets no requests until it responds",
	    silent_backend_gets_no_requests },
	{ "a request stays while other backends are full",
	    request_stays_while_other_backends_full },
	{ "processing a long prompt is not silence",
	    processing_long_prompt_not_silence },
	{ "a large model may be loaded again",
	    a_large_model_may_be_loaded_again },
	{ "a streaming response is a sign of life",
	    streaming_response_sign_of_life },
	{ "non-streaming responses may take longer",
	    non_streaming_responses_may_take_longer },
	{ "an abandoned backend gets a trial request",
	    abandoned_backend_gets_trial_request },
	{ "a suspect backend keeps its requests",
	    suspect_backend_keeps_requests },
	{ "an unhealthy backend is avoided if another exists",
	    unhealthy_backend_avoided_if_another_exists },
};

SUITE_MAIN("schedule silence", tests)
