/* Tests of the adaptive limit, with endless streams in virtual time. */
#include "schedule/limit.h"
#include "tests/unit/suite.h"

#define STREAMS_MAX	200
#define LOOK_MS		250

static const struct limit_wanted wanted = { 1000, 60 };
static const double swings[7] = { 1, -1, 0, 1, 0.5, -1, -0.5 };

static struct server {
	struct limit		limit;
	struct limit_server	shared;
	struct limit_mark	marks[STREAMS_MAX];
	double			tokens[STREAMS_MAX];
	double			alone_ms, each_ms;
	unsigned int		useful; /* more streams are far slower */
	unsigned int		slots; /* server slots; 0 for unlimited */
	double			swing; /* relative variation of the speed */
	unsigned int		given, running;
	int64_t			now_ms;
} server;

static void
begin(double alone_ms, double each_ms)
{
	server = (struct server){ .alone_ms = alone_ms, .each_ms = each_ms,
		.now_ms = 1000 };
	limit_init(&server.limit, &server.shared, 0);
}

static double
pace_ms(void)
{
	double ms = server.alone_ms + server.each_ms * (server.running - 1);

	return server.useful == 0 || server.running <= server.useful ? ms :
	    ms * (1 + 0.5 * (server.running - server.useful));
}

static void
run_one(void)
{
	server.tokens[server.running] = 0;
	limit_runs(&server.limit, &server.marks[server.running++],
	    server.now_ms);
}

/* Start or stop streams to match the current limit. */
static void
follow(void)
{
	while (server.running > limit_now(&server.limit))
		limit_stops(&server.limit, &server.marks[--server.running],
		    server.now_ms);
	server.given = limit_now(&server.limit);
	limit_given(&server.limit, server.given);
	while (server.running < server.given &&
	    (server.slots == 0 || server.running < server.slots))
		run_one();
}

static void
pass(int seconds)
{
	int64_t end_ms = server.now_ms + 1000 * (int64_t)seconds;
	unsigned int i;
	double made;

	while (server.now_ms < end_ms) {
		follow();
		made = LOOK_MS / pace_ms() *
		    (1 + server.swing * swings[server.now_ms / 1000 % 7]);
		server.now_ms += LOOK_MS;
		for (i = 0; i < server.running; i++) {
			server.tokens[i] += made;
			limit_tokens(&server.limit, &wanted,
			    &server.marks[i], (uint32_t)server.tokens[i],
			    server.now_ms);
		}
	}
}

static void
limit_starts_at_four_or_slot_count(void)
{
	struct limit_server shared = { .running = 0 };
	struct limit limit;

	limit_init(&limit, &shared, 0);
	CU_ASSERT_EQUAL(limit_now(&limit), 4);
	limit_init(&limit, &shared, 16);
	CU_ASSERT_EQUAL(limit_now(&limit), 16);
	limit_slots(&limit, 2);
	CU_ASSERT_EQUAL(limit_now(&limit), 2);
	limit_slots(&limit, 8);
	CU_ASSERT_EQUAL(limit_now(&limit), 8);
}

static void
limit_grows_although_no_response_ends(void)
{
	begin(20, 0.3);
	pass(10);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 24);
}

/* The limit fell to four, and another model always has one request. */
static void
another_model_request_does_not_hold_limit_down(void)
{
	begin(20, 0.3);
	limit_known(&server.limit, 8);
	limit_known(&server.limit, 4);
	server.shared.in_flight = 5;
	server.shared.singles = 1;
	pass(10);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 24);
}

static void
another_model_load_does_not_cap_new_limit(void)
{
	begin(20, 0.3);
	server.shared.in_flight = 24;
	pass(10);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 24);
}

/* The limit fell to two, and another model always has 24 requests. */
static void
model_gets_half_as_many_slots_as_busy_one(void)
{
	begin(20, 0.3);
	limit_known(&server.limit, 2);
	server.shared.in_flight = 24;
	pass(120);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 12);
	/* The limit stays low if the TPOT misses its target under that load. */
	begin(70, 0.3);
	limit_known(&server.limit, 2);
	server.shared.in_flight = 24;
	pass(120);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 2);
}

/* The target of 60 ms per token is reached at 15 streams. */
static void
limit_grows_up_to_target_token_time(void)
{
	begin(18, 3);
	pass(60);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 13);
	CU_ASSERT_TRUE(limit_now(&server.limit) <= 17);
}

/* The target is reached at 9 streams, but the speed varies every second. */
static void
jitter_not_mistaken_for_capacity(void)
{
	int second;

	begin(30, 3.75);
	server.swing = 0.08;
	pass(30);
	for (second = 0; second < 1200; second++) {
		pass(1);
		CU_ASSERT_TRUE(limit_now(&server.limit) >= 7);
		CU_ASSERT_TRUE(limit_now(&server.limit) <= 11);
	}
}

/* The TPOT reaches 1.5 times that of a single stream at 6 streams. */
static void
slow_machine_measured_against_itself(void)
{
	begin(200, 20);
	pass(300);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 5);
	CU_ASSERT_TRUE(limit_now(&server.limit) <= 7);
}

static void
server_queueing_means_full(void)
{
	begin(20, 1);
	server.slots = 4;
	pass(60);
	CU_ASSERT_TRUE(limit_now(&server.limit) <= 6);
	server.slots = 8;
	pass(60);
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 8);
}

static void
limit_falls_when_throughput_drops(void)
{
	int second, beyond = 0;

	begin(18, 2);
	server.useful = 12;
	pass(30);
	for (second = 0; second < 600; second++) {
		pass(1);
		CU_ASSERT_TRUE(limit_now(&server.limit) >= 9);
		beyond += limit_now(&server.limit) > 12;
	}
	/* Higher limits are retried, but ever more rarely. */
	CU_ASSERT_TRUE(beyond > 0);
	CU_ASSERT_TRUE(beyond < 60);
}

/* After 14 proves too high, the limit climbs back from 9. */
static void
limit_climbs_back_to_below_overload(void)
{
	begin(18, 2);
	server.useful = 12;
	pass(15);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 12);
}

/* Report one window of non-streaming responses. */
static void
whole_answers(void)
{
	unsigned int i;

	follow();
	server.now_ms += 3000;
	for (i = 0; i < server.running; i++) {
		server.tokens[i] += 3000 / pace_ms();
		limit_tokens(&server.limit, &wanted, &server.marks[i],
		    (uint32_t)server.tokens[i], server.now_ms);
	}
}

/* The effect of an increase shows only when the responses end. */
static void
limit_grows_by_one_for_non_streaming_responses(void)
{
	unsigned int step, before;

	begin(18, 2);
	for (step = 0; step < 20; step++) {
		before = limit_now(&server.limit);
		whole_answers();
		CU_ASSERT_TRUE(before < 11 ||
		    limit_now(&server.limit) <= before + 1);
	}
	CU_ASSERT_TRUE(limit_now(&server.limit) >= 20);
}

static void
first_token(double ttft_ms, double prompt_ms, bool alone)
{
	server.now_ms += 2000;
	limit_first(&server.limit, &wanted, ttft_ms, prompt_ms, alone,
	    server.now_ms - 1, server.now_ms);
}

static void
late_first_tokens_lower_limit(void)
{
	int i;

	begin(20, 1);
	first_token(5000, 5000, true);
	for (i = 0; i < 6; i++)
		first_token(20500, 10000, false);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 4);
	for (i = 0; i < 6; i++)
		first_token(21500, 10000, false);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 3);
}

static void
early_stall_does_not_pin_limit(void)
{
	begin(10, 1);
	limit_known(&server.limit, 2);
	pass(1);
	server.alone_ms = 40;
	pass(1);
	server.alone_ms = 10;
	pass(20);
	CU_ASSERT(limit_now(&server.limit) > 16);
}

static void
long_prompt_is_not_mistaken_for_overload(void)
{
	unsigned int before;

	begin(20, 0.1);
	pass(3);
	before = limit_now(&server.limit);
	/* A request without a first token stalls the others. */
	server.shared.in_flight = STREAMS_MAX;
	server.alone_ms = 50;
	pass(2);
	CU_ASSERT(limit_now(&server.limit) >= before);
}

static void
rejected_limit_tried_again_later(void)
{
	begin(20, 2);
	pass(10);
	limit_refused(&server.limit, 6, server.now_ms, server.now_ms);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 6);
	pass(100);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 6);
	pass(30);
	CU_ASSERT_TRUE(limit_now(&server.limit) > 6);
}

/* The server refuses every request for two seconds. */
static void
limit_recovers_after_brief_total_refusal(void)
{
	int64_t end_ms;
	unsigned int before, beside;

	begin(20, 0.3);
	pass(10);
	before = limit_now(&server.limit);
	beside = 10;
	for (end_ms = server.now_ms + 2000; server.now_ms < end_ms;
	    server.now_ms += 100) {
		limit_refused(&server.limit, beside, server.now_ms - 1,
		    server.now_ms);
		beside -= beside > 0;
	}
	CU_ASSERT_EQUAL(limit_now(&server.limit), before);
	/*
	 * A server that is really out of slots refuses several requests at
	 * once.
	 */
	server.now_ms += 10000;
	for (beside = 10; beside > 6; beside--)
		limit_refused(&server.limit, beside - 1, server.now_ms - 5,
		    server.now_ms);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 6);
	pass(100);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 6);
}

/* Buffered tokens arrive in a burst, which must not count as speed. */
static void
slow_client_gives_no_speed_sample(void)
{
	float best;
	unsigned int i;

	begin(20, 1);
	pass(10);
	best = server.limit.best_speed;
	server.now_ms += LOOK_MS;
	for (i = 0; i < server.running; i++)
		limit_skip(&server.limit, &server.marks[i], 100000,
		    server.now_ms);
	server.now_ms += LOOK_MS;
	for (i = 0; i < server.running; i++)
		limit_tokens(&server.limit, &wanted, &server.marks[i],
		    100010, server.now_ms);
	CU_ASSERT_TRUE(server.limit.best_speed < 2 * best);
}

static void
known_limit_kept_and_halved_after_restart(void)
{
	struct limit_server shared = { .running = 0 };
	struct limit limit;

	limit_init(&limit, &shared, 0);
	limit_known(&limit, 42);
	CU_ASSERT_EQUAL(limit_now(&limit), 42);
	limit_restarted(&limit);
	CU_ASSERT_EQUAL(limit_now(&limit), 21);
	limit_init(&limit, &shared, 8);
	limit_known(&limit, 42);
	CU_ASSERT_EQUAL(limit_now(&limit), 8);
}

/* On a busy machine the slots get slower, but their number stays the same. */
static void
reported_slot_count_trusted(void)
{
	int i;

	begin(20, 1);
	limit_slots(&server.limit, 8);
	pass(30);
	server.alone_ms = 400;
	server.each_ms = 200;
	pass(60);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 8);
	for (i = 0; i < 12; i++)
		first_token(30000, 10, false);
	limit_timed_out(&server.limit, server.now_ms);
	limit_refused(&server.limit, 3, server.now_ms, server.now_ms);
	limit_restarted(&server.limit);
	limit_known(&server.limit, 2);
	CU_ASSERT_EQUAL(limit_now(&server.limit), 8);
}

static void
one_slow_stream_is_no_overload(void)
{
	struct limit_mark brief = { .runs = false };
	uint32_t tokens = 1000;

	begin(1, 0);
	run_one();
	server.now_ms += 1000;
	limit_tokens(&server.limit, &wanted, &server.marks[0], tokens,
	    server.now_ms);
	/* The stream slows down, and a second one runs a fifth of the time. */
	for (int second = 0; second < 60; second++) {
		limit_given(&server.limit, 2);
		limit_runs(&server.limit, &brief, server.now_ms);
		limit_stops(&server.limit, &brief, server.now_ms + 200);
		server.now_ms += 1000;
		tokens += 10;
		limit_tokens(&server.limit, &wanted, &server.marks[0], tokens,
		    server.now_ms);
		CU_ASSERT(limit_now(&server.limit) >= 2);
	}
}

static void
first_tokens_judged_at_minimum_count(void)
{
	begin(20, 1);
	server.now_ms += LIMIT_FIRSTS_MS;
	for (int i = 0; i < LIMIT_FIRSTS_MIN; i++) {
		CU_ASSERT_EQUAL(limit_now(&server.limit), LIMIT_START);
		first_token(5000, 100, false);
	}
	CU_ASSERT(limit_now(&server.limit) < LIMIT_START);
}

/* These responses end at their first token, so they never fill a window. */
static void
short_responses_raise_fully_used_limit(void)
{
	begin(20, 0.3);
	pass(3);
	/* The limit is now well below the load that the server has handled. */
	limit_known(&server.limit, LIMIT_START);
	follow();
	CU_ASSERT_EQUAL(limit_now(&server.limit), LIMIT_START);
	for (int i = 0; i < 2 * LIMIT_FIRSTS_MIN; i++)
		first_token(100, 100, true);
	CU_ASSERT(limit_now(&server.limit) > LIMIT_START);
}

static void
short_responses_raise_limit_before_any_window(void)
{
	begin(20, 0.3);
	for (int i = 0; i < 8 * LIMIT_FIRSTS_MIN; i++) {
		follow();
		first_token(100, 100, true);
	}
	CU_ASSERT(limit_now(&server.limit) >= 2 * LIMIT_START);
}

static const struct suite_test tests[] = {
	{ "short responses raise the limit before any window",
	    short_responses_raise_limit_before_any_window },
	{ "one slow stream is no overload", one_slow_stream_is_no_overload },
	{ "the limit starts at four or the slot count",
	    limit_starts_at_four_or_slot_count },
	{ "the limit grows although no response ends",
	    limit_grows_although_no_response_ends },
	{ "another model's request does not hold the limit down",
	    another_model_request_does_not_hold_limit_down },
	{ "another model's load does not cap a new limit",
	    another_model_load_does_not_cap_new_limit },
	{ "a model gets half as many slots as a busy one",
	    model_gets_half_as_many_slots_as_busy_one },
	{ "the limit grows up to the target token time",
	    limit_grows_up_to_target_token_time },
	{ "jitter is not mistaken for capacity",
	    jitter_not_mistaken_for_capacity },
	{ "a slow machine is measured against itself",
	    slow_machine_measured_against_itself },
	{ "queueing in the server shows that it is full",
	    server_queueing_means_full },
	{ "the limit falls when throughput drops",
	    limit_falls_when_throughput_drops },
	{ "the limit climbs back to below the overload",
	    limit_climbs_back_to_below_overload },
	{ "the limit grows by one for non-streaming responses",
	    limit_grows_by_one_for_non_streaming_responses },
	{ "late first tokens lower the limit", late_first_tokens_lower_limit },
	{ "an early stall does not pin the limit",
	    early_stall_does_not_pin_limit },
	{ "a long prompt is not mistaken for overload",
	    long_prompt_is_not_mistaken_for_overload },
	{ "a rejected limit is tried again later",
	    rejected_limit_tried_again_later },
	{ "the limit recovers after a brief total refusal",
	    limit_recovers_after_brief_total_refusal },
	{ "a slow client gives no speed sample",
	    slow_client_gives_no_speed_sample },
	{ "a known limit is kept, and halved after a restart",
	    known_limit_kept_and_halved_after_restart },
	{ "a reported slot count is trusted", reported_slot_count_trusted },
	{ "first tokens are judged at the minimum count",
	    first_tokens_judged_at_minimum_count },
	{ "short responses raise a fully used limit",
	    short_responses_raise_fully_used_limit },
};

SUITE_MAIN("schedule limit", tests)
