/* Concurrency limits: limit.c, slots.c and route_limit.c. */
#include "tests/unit/schedule/conditions/scene.h"

static struct limit limit;
static struct limit_server server;
static struct limit_wanted wanted;
static struct {
	float		streams, tpot_ms;
	int64_t		length_ms, prompting_ms;
	uint32_t	tokens;
} window;

/* Eight streams, which is the limit, have run for a second at 20 ms a token. */
static void
full_window(void)
{
	server = (struct limit_server){ .most_running = 8,
		.shared_at_ms = NOW };
	limit_init(&limit, &server, 0);
	limit.value = limit.good = 8;
	limit.peak = limit.running_peak = 8;
	limit.server_peak = limit.server_running_peak = 8;
	wanted = (struct limit_wanted){ 1000, 60 };
	window.streams = 8;
	window.tpot_ms = 20;
	window.length_ms = 1000;
	window.prompting_ms = 0;
	window.tokens = 400;
}

static double
limit_after_window(void)
{
	struct limit_mark mark = { .at_ms = NOW, .runs = true };

	limit.from_ms = limit.since_ms = NOW - window.length_ms;
	limit.from_prompting_ms = 5000;
	server.prompting_ms = 5000 + window.prompting_ms;
	limit.time_ms = window.tpot_ms * (float)window.tokens;
	limit.beside_ms = window.streams * limit.time_ms;
	limit_tokens(&limit, &wanted, &mark, window.tokens, NOW);
	return limit.value;
}

/* Let earlier windows show this slowdown for each further stream. */
static void
set_slowdown(float slowdown)
{
	limit.windows = 1e9f;
	limit.mean_n = window.streams;
	limit.mean_ms = window.tpot_ms;
	limit.spread_n = 1e6f;
	limit.spread_ms = 1e6f * slowdown * window.tpot_ms /
	    (1 + slowdown * (window.streams - 1));
	limit.slowdown = slowdown;
}

static void
set_peak(uint16_t count)
{
	limit.peak = limit.running_peak = count;
	limit.server_peak = limit.server_running_peak = count;
}

static void
limit_grows_only_if_it_is_used(void)
{
	BASELINE(12, full_window, limit_after_window);
	CHECK(NOW, limit.changed_ms);
	CHECK(NOW, limit.from_ms);
	CHECK(0.4, limit.best_speed);
	VARY(12, window.length_ms = 500);
	VARY(8, window.length_ms = 499);
	VARY(12, window.tokens = 26, limit.running = 2);
	VARY(8, window.tokens = 25, limit.running = 2);
	VARY(15, limit.value = 10, set_peak(9));
	VARY(10, limit.value = 10);
	CHECK(0, limit.changed_ms);

	/* Prompt first tokens show that the requests did not queue. */
	VARY(15, limit.value = 10, limit.firsts = 1);
	VARY(10, limit.value = 10, limit.firsts = 1, set_peak(7));
	VARY(15, limit.value = 10, limit.firsts = 1, set_peak(7),
	    limit.server_peak = 8);
	VARY(15, limit.value = 10, limit.firsts = 1, set_peak(7),
	    limit.server_running_peak = 8);
	VARY(15, limit.value = 10, limit.firsts = 1, set_peak(7),
	    limit.peak = 8);
	VARY(15, limit.value = 10, limit.firsts = 1, set_peak(4),
	    limit.found = 5);
	VARY(10, limit.value = 10, limit.firsts = 1, set_peak(3),
	    limit.found = 5);
	VARY(15, limit.value = 10, limit.firsts = 20,
	    limit.late = limit.waited = 1);
	VARY(10, limit.value = 10, limit.firsts = 19,
	    limit.late = limit.waited = 1);
}

static void
limit_approaches_target(void)
{
	BASELINE(12, full_window, limit_after_window);
	/* A single stream takes 10 ms, and each further one adds 10/7 ms. */
	VARY(12, set_slowdown(1 / 7.0f), wanted.tpot_ms = 32);
	VARY(10, set_slowdown(1 / 7.0f), wanted.tpot_ms = 31);
	VARY(9.4, set_slowdown(1 / 7.0f), wanted.tpot_ms = 22);
	VARY(7.3, set_slowdown(1 / 7.0f), wanted.tpot_ms = 19);
	CHECK(true, limit.fell);
	VARY(7.2, set_slowdown(1 / 7.0f), wanted.tpot_ms = 16);
	VARY(10, set_slowdown(0.05f), wanted.tpot_ms = 1);
	VARY(9.333, set_slowdown(0.06f), wanted.tpot_ms = 1);

	/* Delayed feedback allows only small steps. */
	VARY(12, window.length_ms = 2000);
	VARY(10, window.length_ms = 2001);
	VARY(9, window.length_ms = 2001, set_slowdown(1 / 7.0f),
	    wanted.tpot_ms = 31);

	/* After an overload, the limit stays below its cause for a while. */
	VARY(9, limit.back = 8, limit.too_many = 11, limit.again_ms = NOW + 1);
	VARY(10, limit.back = 10, limit.too_many = 11,
	    limit.again_ms = NOW + 1);
	VARY(8, limit.back = 8, limit.too_many = 9, limit.again_ms = NOW + 1);
	VARY(9, limit.back = 8, limit.too_many = 9, limit.again_ms = NOW);
	VARY(12, limit.back = 14, limit.too_many = 15);
	VARY(9, limit.back = 6, limit.too_many = 8);
	VARY(12, limit.back = 6, limit.too_many = 7, limit.wait_ms = 1);
	CHECK(LIMIT_AGAIN_MS, limit.wait_ms);

	/* A first token was always pending. */
	VARY(12, window.prompting_ms = 1000);
	VARY(8, window.prompting_ms = 952, server.most_running = 7);
	VARY(12, window.prompting_ms = 950, server.most_running = 7);
	VARY(5, window.prompting_ms = 1000, server.most_running = 4);
}

/* The throughput is 0.4 tokens/ms, and was 0.46 with six streams. */
static void
bad_window(void)
{
	full_window();
	limit.best_speed = 0.46f;
	limit.best_n = limit.good = 6;
	limit.worse = 1;
}

static void
limit_falls_back_after_overload(void)
{
	BASELINE(6, bad_window, limit_after_window);
	CHECK(8, limit.too_many);
	CHECK(NOW + LIMIT_BRIEF_MS, limit.again_ms);
	CHECK(2 * LIMIT_BRIEF_MS, limit.brief_wait_ms);
	VARY(6, wanted.tpot_ms = 20);
	CHECK(NOW + LIMIT_BRIEF_MS, limit.again_ms);
	VARY(6, wanted.tpot_ms = 19, limit.wait_ms = 300000);
	CHECK(NOW + 300000, limit.again_ms);
	CHECK(LIMIT_AGAIN_MAX_MS, limit.wait_ms);
	VARY(8, limit.worse = 0);
	VARY(6, limit.worse = 0, window.length_ms = 2001);
	VARY(6, limit.worse = 0, limit.best_speed = 0.51f);
	VARY(4, limit.good = 2);
	VARY(6, limit.good = 8, limit.best_n = 5.2f);
	VARY(7.5, limit.good = 7.5f);
	CHECK(8.5, limit.too_many);
	VARY(12, limit.best_speed = 0.44f);
	CHECK(0.428, limit.best_speed);
	CHECK(0, limit.worse);
	CHECK(8, limit.good);
	VARY(12, limit.best_n = 7.7f);
	VARY(12, limit.best_n = 8.8f);
	CHECK(0.442, limit.best_speed);
	VARY(12, limit.best_n = 9);
	CHECK(0.46, limit.best_speed);
	VARY(12, window.prompting_ms = 100);
	VARY(6, window.streams = 1.5f, limit.best_n = 1);
	VARY(12, window.streams = 1.25f, limit.best_n = 1);

	/* The tokens are much slower than the earlier windows predict. */
	VARY(6, limit.best_speed = 0, set_slowdown(0.01f), limit.mean_ms = 14);
	VARY(12, limit.best_speed = 0, set_slowdown(0.01f), limit.mean_ms = 16);
	VARY(12, limit.best_speed = 0, set_slowdown(0.01f), limit.mean_ms = 14,
	    limit.good = 8);
	VARY(12, limit.best_speed = 0, set_slowdown(0.01f), limit.mean_ms = 19,
	    limit.good = 7.9f);
}

static void
slowdown_is_fitted_to_windows(void)
{
	static const float streams[] = { 2, 4, 8, 6 };

	full_window();
	for (size_t i = 0; i < ARRAY_SIZE(streams); i++) {
		window.streams = streams[i];
		window.tpot_ms = 10 * (1 + 0.1f * (streams[i] - 1));
		(void)limit_after_window();
	}
	CU_ASSERT_DOUBLE_EQUAL(limit.slowdown, 0.1, 0.002);
	CU_ASSERT_DOUBLE_EQUAL(limit.mean_n, 5, 0.03);
	CU_ASSERT_DOUBLE_EQUAL(limit.mean_ms, 14, 0.03);
}

/* The limit has fallen to 2, while other models keep 8 requests in flight. */
static void
crowded_by_other_models(void)
{
	full_window();
	limit.value = 2;
	limit.fell = true;
	limit.peak = limit.running_peak = 2;
	limit.counted_peak = 8;
	limit.changed_ms = NOW - 5000;
}

static void
low_limit_follows_other_models(void)
{
	BASELINE(3, crowded_by_other_models, limit_after_window);
	VARY(2, limit.changed_ms = NOW - 4999);
	VARY(3, wanted.tpot_ms = 20);
	VARY(2, wanted.tpot_ms = 19);
	VARY(2, limit.peak = 3);
	VARY(2, limit.peak = 3, limit.counted_peak = 0);
	VARY(2, limit.counted_peak = 5);
	VARY(3, limit.counted_peak = 6, limit.value = 2.25f);
	VARY(3, limit.changed_ms = NOW, limit.fell = false);
	VARY(3, limit.changed_ms = NOW, limit.peak = 1);
	VARY(3, limit.changed_ms = NOW, limit.counted_peak = 2);
}

static void
queueing_window(void)
{
	full_window();
	limit.running_peak = 3;
	limit.firsts = limit.waited = 2;
}

static double
slots_after_window(void)
{
	(void)limit_after_window();
	return limit.found;
}

static void
queueing_reveals_slot_count(void)
{
	BASELINE(3, queueing_window, slots_after_window);
	CHECK(3, limit_now(&limit));
	CHECK(NOW + LIMIT_BRIEF_MS, limit.found_again_ms);
	VARY(0, limit.waited = 1);
	VARY(0, limit.firsts = limit.waited = 0);
	VARY(0, limit.running_peak = 8);
	VARY(0, limit.slots = 8);
	VARY(0, limit.value = 11);
	VARY(2, limit.found = 2, limit.found_again_ms = NOW + 1);
	VARY(3, limit.found = 4, limit.found_again_ms = NOW + 1);
	CHECK(NOW + 1, limit.found_again_ms);
	VARY(3, limit.found = 2, limit.found_again_ms = NOW);

	/* One more slot is tried when the delay has passed. */
	VARY(4, limit.waited = 0, limit.found = 3, limit.found_again_ms = NOW);
	VARY(3, limit.waited = 0, limit.found = 3,
	    limit.found_again_ms = NOW + 1);
	VARY(4, limit.waited = 0, limit.found = 4, limit.found_again_ms = NOW);
}

static double first_ms;
static int64_t sent_ms;
static bool had_slot;

/* The tenth first token since the last check; its prompt takes 100 ms. */
static void
tenth_first_token(void)
{
	full_window();
	limit.first_count = 9;
	limit.first_late = 1;
	limit.first_from_ms = limit.from_ms = NOW - LIMIT_FIRSTS_MS;
	limit.stopped_ms = NOW - 1;
	sent_ms = NOW - 2;
	first_ms = 1201;
	had_slot = false;
}

static double
limit_after_first_token(void)
{
	limit_first(&limit, &wanted, first_ms, 100, had_slot, sent_ms, NOW);
	return limit.value;
}

static void
late_first_tokens_lower_limit(void)
{
	BASELINE(6.8, tenth_first_token, limit_after_first_token);
	CHECK(NOW, limit.fell_ms);
	CHECK(0, limit.first_count);
	VARY(8, first_ms = 1200);
	VARY(8, limit.first_from_ms++);
	VARY(6.8, limit.first_count = 2);
	VARY(8, limit.first_count = 1);
	VARY(6.8, limit.fell_ms = sent_ms);
	VARY(8, limit.fell_ms = sent_ms + 1);
	VARY(10, first_ms = 100, limit.from_ms--, limit.tokens = 1);
	VARY(12, first_ms = 100, limit.from_ms--, limit.tokens = 0);

	VARY(8, first_ms = 501);
	CHECK(1, limit.waited);
	VARY(8, first_ms = 500);
	CHECK(0, limit.waited);
	VARY(8, first_ms = 501, had_slot = true);
	CHECK(0, limit.waited);
	VARY(8, first_ms = 501, limit.stopped_ms = sent_ms);
	CHECK(0, limit.waited);

	limit.fell_ms = NOW - LIMIT_FIRSTS_MS;
	limit_timed_out(&limit, NOW - 1);
	CHECK(8, limit.value);
	limit_timed_out(&limit, NOW);
	CHECK(6.8, limit.value);
}

static void
load_is_counted_over_time(void)
{
	struct limit_mark mark;

	full_window();
	set_peak(0);
	server.in_flight = 3;
	server.singles = 1;
	limit_given(&limit, 2);
	limit_runs(&limit, &mark, NOW);
	limit_count_time(&limit, NOW + 100);
	CHECK(100, server.prompting_ms);
	CHECK(2, limit.peak);
	CHECK(2, limit.counted_peak);
	CHECK(3, limit.server_peak);
	CHECK(1, limit.server_running_peak);
	server.in_flight = 1;
	limit.from_ms = limit.since_ms = NOW;
	limit_tokens(&limit, &wanted, &mark, 10, NOW + 200);
	limit_tokens(&limit, &wanted, &mark, 10, NOW + 300);
	limit_tokens(&limit, &wanted, &mark, 15, NOW + 400);
	CHECK(15, limit.tokens);
	CHECK(400, limit.time_ms);
	CHECK(400, limit.beside_ms);
	limit_stops(&limit, &mark, NOW + 450);
	limit_stops(&limit, &mark, NOW + 900);
	CHECK(450, server.shared_ms);
	CHECK(100, server.prompting_ms);
	CHECK(0, server.running);
	CHECK(2, limit.counted_peak);
}

static struct slots slots;
static struct slots_stream stream;
static struct slots_response response;

/* Two streams run, and the sixth request has waited 2.8 s instead of 1.4 s. */
static void
third_queued_stream(void)
{
	slots_init(&slots);
	slots.value = 16;
	slots.queued = 2;
	stream = (struct slots_stream){ .load = 6, .streams = 2,
		.first_ms = 3000, .normal_ms = 200 };
}

static double
slots_after_stream(void)
{
	slots_stream_began(&slots, &stream, NOW);
	return slots.value;
}

static void
queued_streams_limit_backlog(void)
{
	BASELINE(5, third_queued_stream, slots_after_stream);
	CHECK(true, slots.saturated);
	CHECK(2, slots.most_streams);
	CHECK(0, slots_wait_ms(&slots, 1));
	CHECK(1400, slots_wait_ms(&slots, 3));
	VARY(5, slots.place_ms = 200);
	CHECK(300, slots.place_ms);
	VARY(9, slots.allowed = 9);
	VARY(16, slots.queued = 1);
	CHECK(false, slots.saturated);
	VARY(5, slots.queued = 0, slots.value = 4, slots.allowed = 9);
	CHECK(5, slots.allowed);
	VARY(6, stream.non_streaming = 2);
	VARY(9, stream.non_streaming = 6);
	CHECK(0, slots.place_ms);
	VARY(16, stream.non_streaming = 7);
	VARY(7, stream.first_ms = 1601);

	/* A prompt start raises the limit, by less if it was not immediate. */
	VARY(16, stream.first_ms = 1600);
	CHECK(0, slots.queued);
	CHECK(2, slots.running);
	CHECK(0, slots.place_ms);
	VARY(24, stream.first_ms = 200, slots.running = 3);
	CHECK(3, slots.running);
	VARY(21, stream.first_ms = 600);
	VARY(24, stream.streams = 6);
	VARY(12, stream.first_ms = 200, slots_adopt(&slots, 6, NOW));
	VARY(7, stream.first_ms = 200, slots_adopt(&slots, 7, NOW));

	slots_streams_run(&slots, 6);
	CHECK(7, slots.value);
	slots_streams_run(&slots, 7);
	CHECK(14, slots.value);
	CHECK(7, slots.most_streams);
}

/* The server has run two requests at once, and this one has waited for 2 s. */
static void
third_queued_response(void)
{
	third_queued_stream();
	response = (struct slots_response){ .load = 6, .took_ms = 3000,
		.share_ms = 500, .service_ms = 1000 };
}

static double
slots_after_response(void)
{
	slots_response_ended(&slots, &response, NOW);
	return slots.value;
}

static void
queued_responses_limit_backlog(void)
{
	BASELINE(5, third_queued_response, slots_after_response);
	CHECK(2, slots.running);
	VARY(5, slots.service_ms = 400, slots.share_ms = 200);
	CHECK(500, slots.service_ms);
	VARY(24, response.service_ms = 9000);
	VARY(6, response.service_ms = 0, response.alone_ms = 250);
	CHECK(3, slots.running);

	/* A limit that untimed responses cannot confirm expires. */
	VARY(6, response.service_ms = 0, slots_adopt(&slots, 6, NOW - 60001));
	CHECK(false, slots.saturated);
	VARY(6, response.service_ms = 0, slots_adopt(&slots, 6, NOW - 60000));
	CHECK(true, slots.saturated);
	VARY(7, response.service_ms = 0, slots_adopt(&slots, 7, NOW - 60001));
	CHECK(true, slots.saturated);
}

static struct { unsigned int load, running, waiting; float mean_ms; } report;

static void
third_reported_queue(void)
{
	third_queued_stream();
	slots.value = 40;
	slots.reported_ms = NOW - 1000;
	report.load = 20;
	report.running = 8;
	report.waiting = 6;
	report.mean_ms = 2000;
}

static double
slots_after_report(void)
{
	slots_reported(&slots, report.load, report.running, report.waiting,
	    report.mean_ms, NOW);
	return slots.value;
}

static void
reported_queue_limits_backlog(void)
{
	BASELINE(20, third_reported_queue, slots_after_report);
	VARY(12, report.mean_ms = 0);
	VARY(17, report.load = 10);
	VARY(40, report.load = 21);
	CHECK(2, slots.queued);
	VARY(40, slots.reported_ms++);
	VARY(40, report.running = 0, report.load = 6);
	VARY(16, report.waiting = 0, report.load = 8, slots.value = 4);
	VARY(16, report.waiting = 0, slots.value = 4);
	VARY(40, report.waiting = 0, slots_adopt(&slots, 4, NOW));
	VARY(4, report.waiting = report.running = 0,
	    slots_adopt(&slots, 4, NOW));
}

static void
ollama_with_unknown_slots(void)
{
	scene_make(1);
	route->limits.slots = 0;
	route->in_flight = 4;
	route->silence.whole = 1;
}

static double
source_of_limit(void)
{
	route_refresh(route, NOW);
	return route->limited_by;
}

static void
refuse_above(uint16_t count)
{
	limit_refused(&route->limits, count, NOW, NOW);
}

static void
each_source_of_limit_is_named(void)
{
	BASELINE(DROVER_LIMIT_RAMP, ollama_with_unknown_slots, source_of_limit);
	CHECK(HOLD_RAMP, route_limit_hold(route));
	CHECK(false, slots_is_open(&route->slots, NOW + 999));
	CHECK(true, slots_is_open(&route->slots, NOW + 1000));
	VARY(DROVER_LIMIT_RAMP, route->in_flight = 3);
	CHECK(false, slots_is_open(&route->slots, NOW + 1000));
	VARY(DROVER_LIMIT_RAMP, route->loaded = false);
	CHECK(false, slots_is_open(&route->slots, NOW + 1000));
	VARY(DROVER_LIMIT_RAMP, route->silence.whole = 0);
	CHECK(false, slots_is_open(&route->slots, NOW + 1000));
	VARY(DROVER_LIMIT_NONE, route->kind = SCHEDULE_LLAMA_SERVER);
	VARY(DROVER_LIMIT_NONE, route->replica.cloud = true, route->others = 1);
	CHECK(10, route->limit);
	VARY(DROVER_LIMIT_QUEUEING, slots_adopt(&route->slots, 3, NOW),
	    route->replica.cloud = true);
	VARY(DROVER_LIMIT_REFUSALS, refuse_above(4));
	VARY(DROVER_LIMIT_RAMP, refuse_above(5));
	VARY(DROVER_LIMIT_REFUSALS, refuse_above(5),
	    route->replica.cloud = true);
	CHECK(5, route->limit);
	VARY(DROVER_LIMIT_TARGET, rule->ttft_ms = 1, model->wake_ms = NOW);
	CHECK(2, backend->max);
	CHECK(NOW, model->wake_ms);
	VARY(DROVER_LIMIT_TARGET, rule->tpot_ms = 1, model->wake_ms = NOW,
	    route->server_limit = 1, route->in_flight = 0);
	CHECK(0, backend->max);
	CHECK(true, model->wake_ms == INT64_MIN);
	VARY(DROVER_LIMIT_SLOTS, rule->tpot_ms = 1, route->limits.slots = 3);
	CHECK(0, backend->max);
}

const struct suite_test limit_tests[] = {
	{ "a limit grows only if it is used", limit_grows_only_if_it_is_used },
	{ "a limit approaches its target", limit_approaches_target },
	{ "a limit falls back after an overload",
	    limit_falls_back_after_overload },
	{ "the slowdown is fitted to the windows",
	    slowdown_is_fitted_to_windows },
	{ "a low limit follows other models", low_limit_follows_other_models },
	{ "queueing reveals the slot count", queueing_reveals_slot_count },
	{ "late first tokens lower the limit", late_first_tokens_lower_limit },
	{ "the load is counted over time", load_is_counted_over_time },
	{ "queued streams limit the backlog", queued_streams_limit_backlog },
	{ "queued responses limit the backlog",
	    queued_responses_limit_backlog },
	{ "a reported queue limits the backlog",
	    reported_queue_limits_backlog },
	{ "each source of a limit is named", each_source_of_limit_is_named },
	{ NULL, NULL }
};
