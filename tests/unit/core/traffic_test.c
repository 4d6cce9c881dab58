/*
 * Test the backend metrics that are derived from routed requests: token rate,
 * queued requests and failure rate.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/sample/backends.h"
#include "tests/unit/suite.h"

#define SECOND_NS	INT64_C(1000000000)

static struct drover_route_row routes[3];
static struct drover_request_row request;
static struct router_reader router;
static struct backend_status status;
static struct traffic traffic;
static int64_t now_ms;

static void
begin(void)
{
	size_t i;

	memset(&router, 0, sizeof(router));
	memset(&traffic, 0, sizeof(traffic));
	memset(&request, 0, sizeof(request));
	memset(&status, 0, sizeof(status));
	memset(routes, 0, sizeof(routes));
	for (i = 0; i < 3; i++) {
		snprintf(routes[i].model, sizeof(routes[i].model), "m%zu", i);
		snprintf(routes[i].backend, sizeof(routes[i].backend), "%s",
		    i < 2 ? "ollama" : "other");
	}
	snprintf(request.backend, sizeof(request.backend), "ollama");
	request.state = DROVER_REQUEST_STATE_RUNNING;
	snprintf(status.name, sizeof(status.name), "ollama");
	router.tables[ROUTER_TABLE_ROUTE] = (struct table_rows){
		.rows = (unsigned char *)routes,
		.binding.row_bytes = sizeof(routes[0]), .count = 3 };
	router.tables[ROUTER_TABLE_REQUEST] = (struct table_rows){
		.rows = (unsigned char *)&request,
		.binding.row_bytes = sizeof(request), .count = 1 };
	router.lives = true;
	now_ms = 1000000;
}

/* Advance by after_ms, take a sample, and return the given metric. */
static double
look(int64_t after_ms, int metric)
{
	size_t i;

	for (i = 0; i < BACKEND_METRICS; i++)
		status.value[i] = NAN;
	now_ms += after_ms;
	traffic_step(&traffic, &router, NULL, now_ms, &status);
	return status.value[metric];
}

static void
long_response_counts_as_continuous_progress(void)
{
	begin();
	CU_ASSERT_TRUE(isnan(look(1000, BACKEND_METRIC_tokens)));
	request.tokens = 20;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_tokens), 20);
	request.tokens = 21;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_tokens), 1);
	/* The request has finished, and its tokens now count in its route. */
	request.state = DROVER_REQUEST_STATE_DONE;
	routes[1].tokens = 21;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_tokens), 0);
}

static void
server_own_metrics_take_precedence(void)
{
	begin();
	(void)look(1000, BACKEND_METRIC_tokens);
	status.value[BACKEND_METRIC_tokens] = 7;
	request.tokens = 20;
	traffic_step(&traffic, &router, NULL, now_ms + 1000, &status);
	CU_ASSERT_EQUAL(status.value[BACKEND_METRIC_tokens], 7);
}

static void
a_model_that_does_not_load_is_no_crash(void)
{
	struct backend_model models[2] = { { .name = "m0" }, { .name = "m1" } };

	begin();
	status.kind = DROVER_BACKEND_KIND_OLLAMA;
	status.state = DROVER_BACKEND_STATE_UP;
	status.models = models;
	status.model_count = 2;
	routes[0].breaker = DROVER_BREAKER_OPEN;
	routes[0].since = SECOND_NS;
	models[0].state = DROVER_MODEL_STATE_STORED;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
	models[0].state = DROVER_MODEL_STATE_LOADED;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
}

static void
a_restart_voids_earlier_failures(void)
{
	begin();
	(void)look(0, BACKEND_METRIC_failing);
	routes[0].requests = routes[0].failures = 8;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
	status.state = DROVER_BACKEND_STATE_DOWN;
	(void)look(1000, BACKEND_METRIC_failing);
	status.state = DROVER_BACKEND_STATE_UP;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
}

static void
failures_count_for_a_while(void)
{
	begin();
	CU_ASSERT_EQUAL(look(0, BACKEND_METRIC_failing), 0);
	routes[0].requests = 4;
	routes[0].failures = 4;
	/* Four requests are too few for a failure rate. */
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
	routes[0].requests = 8;
	routes[0].failures = 6;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 75);
	(void)look(TRAFFIC_WINDOW_MS, BACKEND_METRIC_failing);
	routes[0].requests = 18;
	(void)look(TRAFFIC_WINDOW_MS, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(look(1, BACKEND_METRIC_failing), 0);
	/* The counters of a restarted router start from zero. */
	routes[0].requests = 6;
	routes[0].failures = 6;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
}

static void
open_breaker_counts_as_failing(void)
{
	begin();
	(void)look(0, BACKEND_METRIC_failing);
	CU_ASSERT_FALSE(traffic.open);
	routes[0].breaker = DROVER_BREAKER_OPEN;
	routes[0].since = 50 * SECOND_NS;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
	CU_ASSERT_TRUE(traffic.open);
	routes[0].breaker = DROVER_BREAKER_HALF_OPEN;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 50);
	CU_ASSERT_TRUE(traffic.open);
	status.canary = CANARY_OUTCOME_FAILED;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
	status.canary = CANARY_OUTCOME_NONE;
	routes[0].requests = routes[0].failures = 10;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
	routes[0].breaker = DROVER_BREAKER_CLOSED;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
	/*
	 * If a canary succeeds after the breaker opens, only the model is
	 * failing.
	 */
	routes[0].breaker = DROVER_BREAKER_OPEN;
	status.canary = CANARY_OUTCOME_GOOD;
	status.canary_wall_ns = 49 * SECOND_NS;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
	status.canary_wall_ns = 51 * SECOND_NS;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 0);
	CU_ASSERT_TRUE(traffic.open);
}

static void
queued_requests_count_only_at_full_backends(void)
{
	struct drover_queue_row queue = { .model = "m1", .waiting = 3 };
	struct table_image_row row = { .row = (unsigned char *)&queue };
	struct table_image queues = { .rows = &row, .slots = 1 };

	begin();
	routes[1].limit = 4;
	routes[1].in_flight = 3;
	traffic_step(&traffic, &router, &queues, now_ms, &status);
	CU_ASSERT_EQUAL(status.value[BACKEND_METRIC_queued], 0);
	routes[1].in_flight = 4;
	traffic_step(&traffic, &router, &queues, now_ms, &status);
	CU_ASSERT_EQUAL(status.value[BACKEND_METRIC_queued], 3);
	snprintf(queue.model, sizeof(queue.model), "m1:latest");
	status.value[BACKEND_METRIC_queued] = NAN;
	traffic_step(&traffic, &router, &queues, now_ms, &status);
	CU_ASSERT_EQUAL(status.value[BACKEND_METRIC_queued], 3);
}

/* Several clients get garbage output, twice; then one gets a valid response. */
static void
garbage_output_reported_with_time(void)
{
	begin();
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.nonsense_ms + status.sense_ms, 0);
	snprintf(routes[1].node, sizeof(routes[1].node), "n1");
	routes[1].nonsense = 50 * SECOND_NS;
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.nonsense_ms, now_ms);
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.nonsense_ms, now_ms - 1000);
	routes[1].nonsense = 52 * SECOND_NS;
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.nonsense_ms, now_ms);
	CU_ASSERT_EQUAL(status.sense_ms, 0);
	CU_ASSERT_STRING_EQUAL(traffic.nonsense_model, "m1");
	routes[1].nonsense = 0;
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.sense_ms, now_ms);
	CU_ASSERT_STRING_EQUAL(traffic.nonsense_model, "");
	/*
	 * A restarted router has seen no garbage, but that proves no recovery.
	 */
	routes[1].requests = 9;
	(void)look(1000, BACKEND_METRIC_failing);
	routes[1].nonsense = 60 * SECOND_NS;
	(void)look(1000, BACKEND_METRIC_failing);
	routes[1].requests = 0;
	routes[1].nonsense = 0;
	(void)look(1000, BACKEND_METRIC_failing);
	CU_ASSERT_EQUAL(status.nonsense_ms, now_ms - 1000);
	CU_ASSERT_TRUE(status.sense_ms < status.nonsense_ms);
}

static void
metrics_unknown_without_router(void)
{
	begin();
	routes[0].breaker = DROVER_BREAKER_OPEN;
	routes[0].since = 1;
	(void)look(0, BACKEND_METRIC_failing);
	router.lives = false;
	CU_ASSERT_TRUE(isnan(look(1000, BACKEND_METRIC_failing)));
	CU_ASSERT_FALSE(traffic.open);
}

static void
a_breaker_that_nothing_tests_stops_counting(void)
{
	begin();
	routes[0].breaker = DROVER_BREAKER_HALF_OPEN;
	routes[0].since = SECOND_NS;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 50);
	CU_ASSERT_EQUAL(look(400000, BACKEND_METRIC_failing), 0);
	status.canary = CANARY_OUTCOME_FAILED;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_failing), 100);
}

/* Take a sample, and return the measured time per token, or 0. */
static double
measure(void)
{
	(void)look(1000, BACKEND_METRIC_tpot);
	return status.speed->count == 1 ? status.speed->samples[0].tpot_ms : 0;
}

static void
speed_excludes_waiting_and_stalls(void)
{
	begin();
	request.early = 1;
	request.wait = 4000;
	request.ttft = 5000;
	request.duration = 7000;
	request.tokens = 41;
	CU_ASSERT_EQUAL(measure(), 50);
	request.duration = 9000;
	CU_ASSERT_EQUAL(measure(), 0);
	request.state = DROVER_REQUEST_STATE_DONE;
	CU_ASSERT_EQUAL(measure(), 100);
	CU_ASSERT_EQUAL(measure(), 0);
	request.started += SECOND_NS;
	request.early = 0;
	request.tokens = 50;
	CU_ASSERT_EQUAL(measure(), 100);
	request.started += SECOND_NS;
	request.prompt_tokens = 4000;
	CU_ASSERT_EQUAL(measure(), 0);
}

/* The counters also fall when a model is deleted. */
static void
rates_continue_after_a_router_restart(void)
{
	begin();
	strcpy(routes[1].node, "n1");
	(void)look(1000, BACKEND_METRIC_tokens);
	routes[0].requests = 20;
	routes[0].tokens = 9000;
	(void)look(1000, BACKEND_METRIC_tokens);
	routes[0].requests = routes[0].tokens = 0;
	(void)look(1000, BACKEND_METRIC_tokens);
	routes[0].requests = 2;
	routes[0].tokens = 50;
	CU_ASSERT_EQUAL(look(1000, BACKEND_METRIC_tokens), 50);
	CU_ASSERT_EQUAL(status.value[BACKEND_METRIC_requests], 2);
	CU_ASSERT_EQUAL(traffic.ended, 2);
}

static struct hang_row
sample_waiting(struct backend_waiting *waiting, int64_t seconds)
{
	static const struct work_report processes;
	static const struct client_count clients;
	struct hang_row row;

	waiting_sample(waiting, &(struct waiting_input){ .router = &router,
	    .status = &status, .processes = &processes, .clients = &clients,
	    .now_ns = seconds * SECOND_NS }, &row);
	return row;
}

/* Return the count of outputs that the hang detector sees at a UNIX time. */
static double
count_output(struct backend_waiting *waiting, int64_t seconds)
{
	return sample_waiting(waiting, seconds).tasks[0].output;
}

static void
clock_step_is_not_output(void)
{
	static struct backend_waiting waiting;

	begin();
	routes[0].in_flight = 1;
	snprintf(request.model, sizeof(request.model), "m0");
	request.state = DROVER_REQUEST_STATE_DONE;
	request.status = 200;
	request.started = 9000 * SECOND_NS;
	CU_ASSERT_EQUAL(count_output(&waiting, 9001), 1);
	/* The clock is set back by an hour. */
	CU_ASSERT_EQUAL(count_output(&waiting, 5402), 1);
	CU_ASSERT_EQUAL(count_output(&waiting, 5403), 1);
	request.started = 5403 * SECOND_NS;
	CU_ASSERT_EQUAL(count_output(&waiting, 5404), 2);
}

static void
a_canary_counts_for_its_model_in_any_spelling(void)
{
	static struct backend_waiting waiting;
	struct hang_row row;

	begin();
	routes[0].in_flight = 1;
	(void)count_output(&waiting, 9000);
	snprintf(status.canary_model, sizeof(status.canary_model), "m0:latest");
	row = sample_waiting(&waiting, 9001);
	CU_ASSERT_EQUAL(waiting.count, 1);
	CU_ASSERT_STRING_EQUAL(waiting_model_name(&waiting, row.probe.model),
	    "m0");
}

static void
no_canary_is_expected_for_expired_models(void)
{
	static struct backend_waiting waiting;

	begin();
	CU_ASSERT_FALSE(sample_waiting(&waiting, 9000).probe.withheld);
	status.canary_withheld = true;
	CU_ASSERT_TRUE(sample_waiting(&waiting, 9001).probe.withheld);
}

static void
a_stream_begins_with_its_first_token(void)
{
	static struct backend_waiting waiting;

	begin();
	routes[0].in_flight = 1;
	snprintf(request.model, sizeof(request.model), "m0");
	request.state = DROVER_REQUEST_STATE_RUNNING;
	request.duration = 5000;
	request.early = 1;
	request.ttft = NAN;
	CU_ASSERT_FALSE(sample_waiting(&waiting, 9000).tasks[0].has_stream);
	request.ttft = 100;
	CU_ASSERT_TRUE(sample_waiting(&waiting, 9001).tasks[0].has_stream);
	request.early = 0;
	CU_ASSERT_FALSE(sample_waiting(&waiting, 9002).tasks[0].has_stream);
}

/* Return the ID under which the speed of a running request is recorded. */
static uint64_t
get_speed_id(const char *model)
{
	begin();
	(void)look(1000, BACKEND_METRIC_tokens);
	snprintf(request.model, sizeof(request.model), "%s", model);
	request.early = true;
	request.tokens = 500;
	request.duration = 60000;
	(void)look(1000, BACKEND_METRIC_tokens);
	CU_ASSERT_EQUAL_FATAL(traffic.speed.count, 1);
	return traffic.speed.samples[0].model;
}

static void
all_spellings_of_a_model_share_a_speed_baseline(void)
{
	CU_ASSERT_EQUAL(get_speed_id("m0"), get_speed_id("m0:latest"));
	CU_ASSERT_NOT_EQUAL(get_speed_id("m0"), get_speed_id("m1"));
}

static const struct suite_test tests[] = {
	{ "all spellings of a model share a speed baseline",
	    all_spellings_of_a_model_share_a_speed_baseline },
	{ "a stream begins with its first token",
	    a_stream_begins_with_its_first_token },
	{ "no canary is expected for expired models",
	    no_canary_is_expected_for_expired_models },
	{ "a canary counts for its model in any spelling",
	    a_canary_counts_for_its_model_in_any_spelling },
	{ "a clock step is not output", clock_step_is_not_output },
	{ "a long response counts as continuous progress",
	    long_response_counts_as_continuous_progress },
	{ "a server's own metrics take precedence",
	    server_own_metrics_take_precedence },
	{ "failures count for a while", failures_count_for_a_while },
	{ "an open breaker counts as failing", open_breaker_counts_as_failing },
	{ "queued requests count only at full backends",
	    queued_requests_count_only_at_full_backends },
	{ "garbage output is reported with its time",
	    garbage_output_reported_with_time },
	{ "metrics are unknown without a router",
	    metrics_unknown_without_router },
	{ "a breaker that nothing tests stops counting",
	    a_breaker_that_nothing_tests_stops_counting },
	{ "a model that does not load is no crash",
	    a_model_that_does_not_load_is_no_crash },
	{ "a restart voids earlier failures",
	    a_restart_voids_earlier_failures },
	{ "speed excludes waiting and stalls",
	    speed_excludes_waiting_and_stalls },
	{ "rates continue after a router restart",
	    rates_continue_after_a_router_restart },
};

SUITE_MAIN("traffic", tests)
