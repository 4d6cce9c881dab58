/* Check which requests a router counts for a model, and at what rates. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <utime.h>

#include "router/report/handover.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static struct tally tally;
static int64_t now_ms;

static void
reset(void)
{
	free(tally.models);
	memset(&tally, 0, sizeof(tally));
	now_ms = 1000000;
}

static struct drover_queue_row
step(void)
{
	struct drover_queue_row row = { .model = "m:latest" };

	tally_step(&tally, now_ms += 1000);
	tally_fill(&tally, &row);
	return row;
}

static void
end_stream(const struct drover_request_row *request)
{
	tally_ended(&tally, &(struct journal_entry){ .row = *request,
	    .streams = true }, now_ms);
}

static void
non_streaming_response_needs_the_timing_of_its_server(void)
{
	struct journal_entry entry = { .row = { .model = "m", .status = 200,
		.ttft = 900 } };

	reset();
	tally_ended(&tally, &entry, now_ms);
	CU_ASSERT(isnan(step().ttft_p95));
	entry.row.state = DROVER_REQUEST_STATE_DONE;
	entry.row.tokens = 9;
	entry.row.ttft = 80;
	tally_ended(&tally, &entry, now_ms);
	CU_ASSERT_DOUBLE_EQUAL(step().ttft_p95, 80, 8);
}

static void
empty_chunk_is_not_the_first_token(void)
{
	reset();
	tally_ended(&tally, &(struct journal_entry){ .row = { .model = "m",
	    .status = 200, .ttft = 1 }, .streams = true,
	    .token_delay_ms = 599 }, now_ms);
	CU_ASSERT_DOUBLE_EQUAL(step().ttft_p95, 600, 60);
}

static void
delays_are_summed_for_an_hour(void)
{
	const struct drover_request_row request = { .model = "m" };
	const float ms[DELAY_CAUSES] = { [DROVER_DELAY_QUEUE] = 1500,
	    [DROVER_DELAY_CLIENT] = 4000 };

	reset();
	tally_delays(&tally, &request, ms, now_ms);
	tally_delays(&tally, &request, ms, now_ms += 50 * 60000);
	CU_ASSERT_EQUAL(strcmp(step().delays, "0 3 0 0 0 0 0 0 0 8 0"), 0);
	now_ms += 11 * 60000;
	CU_ASSERT_EQUAL(strcmp(step().delays, "0 2 0 0 0 0 0 0 0 4 0"), 0);
	now_ms += 50 * 60000;
	CU_ASSERT_EQUAL(strcmp(step().delays, "0 0 0 0 0 0 0 0 0 0 0"), 0);
}

static void
errors_exclude_client_mistakes(void)
{
	static const struct drover_request_row requests[] = {
		{ .model = "m", .status = 200, .ttft = 240, .tokens = 7 },
		{ .model = "m", .status = 503 },
		{ .model = "m", .status = 200, .ttft = 240,
		    .state = DROVER_REQUEST_STATE_FAILED },
		{ .model = "m", .status = 400 },
		{ .model = "m", .status = 501 },
		{ .model = "m", .status = 503, .passed_by = "n2" },
		{ .model = "typo", .status = 404 },
	};
	struct drover_queue_row row;
	size_t i, second;

	reset();
	for (second = 0; second < 20; second++) {
		for (i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
			end_stream(&requests[i]);
		row = step();
	}
	CU_ASSERT_EQUAL(tally.count, 1);
	CU_ASSERT_EQUAL(row.request_rate, 5);
	CU_ASSERT_EQUAL(row.error_rate, 2);
	CU_ASSERT_EQUAL(row.token_rate, 7);
	CU_ASSERT_EQUAL(row.errors, 40);
	CU_ASSERT_DOUBLE_EQUAL(row.ttft_p95, 240, 15);
	for (second = 0; second < 31; second++)
		row = step();
	CU_ASSERT_EQUAL(row.request_rate, 0);
	CU_ASSERT(isnan(row.ttft_p50));
}

static void
long_response_counts_steadily(void)
{
	struct drover_request_row request = { .model = "m", .status = 200,
		.started = 1 };
	int second;

	reset();
	for (second = 1; second <= 60; second++) {
		request.tokens = 50 * second;
		request.duration = 1000 * second;
		if (second == 60)
			end_stream(&request);
		else
			tally_running(&tally, &request, now_ms);
		CU_ASSERT_EQUAL(step().token_rate, 50);
	}
}

static double
percentile(enum counts_part part)
{
	double buckets[COUNTS_BUCKETS];

	counts_row_buckets(&tally.models[0].histograms[part], buckets);
	return counts_quantile(buckets, 0.95);
}

static const struct drover_request_row served = { .model = "m", .status = 200,
	.state = DROVER_REQUEST_STATE_DONE, .ttft = 240, .duration = 640,
	.tokens = 11 };

static void
abandoned_requests_are_counted_apart(void)
{
	struct drover_request_row request = { .model = "m", .ttft = NAN,
		.state = DROVER_REQUEST_STATE_CANCELLED, .duration = 9000 };

	reset();
	end_stream(&served);
	end_stream(&request);
	/* This client had its first token before it left. */
	request.status = 200;
	request.ttft = 240;
	end_stream(&request);
	step();
	CU_ASSERT_EQUAL(tally.models[0].counters.requests, 3);
	CU_ASSERT_EQUAL(tally.models[0].counters.abandoned, 1);
	CU_ASSERT_EQUAL(tally.models[0].counters.errors, 0);
	CU_ASSERT_EQUAL(tally.models[0].counters.tokens, 11);
	CU_ASSERT_DOUBLE_EQUAL(percentile(COUNTS_TTFT), 240, 24);
	CU_ASSERT_DOUBLE_EQUAL(percentile(COUNTS_DURATION), 640, 64);
	CU_ASSERT_DOUBLE_EQUAL(percentile(COUNTS_TPOT), 40, 4);
}

static void
successor_collects_each_count_once(void)
{
	static struct tally successor;
	char directory[SCRATCH_BYTES], disk[SCRATCH_BYTES];
	time_t checked_s = 0;

	scratch_make(directory, "handover");
	CU_ASSERT_EQUAL(utime(directory, &(struct utimbuf){ 1000, 1000 }), 0);
	handover_collect(&successor, directory, &checked_s);
	CU_ASSERT_EQUAL(checked_s, 1000);
	reset();
	for (int i = 0; i < 3; i++) {
		end_stream(&served);
		step();
		handover_save(&tally, directory, i == 2);
	}
	/* A reboot replaces the runtime directory. */
	scratch_make(disk, "handover");
	handover_move(directory, disk, true);
	scratch_remove(directory);
	scratch_make(directory, "handover");
	handover_move(disk, directory, false);
	CU_ASSERT_EQUAL(remove(disk), 0);
	handover_collect(&successor, directory, &checked_s);
	handover_collect(&successor, directory, &checked_s);
	CU_ASSERT_EQUAL_FATAL(successor.count, 1);
	CU_ASSERT_EQUAL(successor.models[0].counters.requests, 3);
	CU_ASSERT_EQUAL(successor.models[0].counters.tokens, 33);
	CU_ASSERT_EQUAL(successor.models[0].histograms[COUNTS_TPOT].count, 3);
	free(successor.models);
	scratch_remove(directory);
}

static void
timeouts_are_errors(void)
{
	struct journal_entry entry = { .row = { .model = "m", .ttft = NAN,
		.state = DROVER_REQUEST_STATE_CANCELLED } };

	reset();
	tally_ended(&tally, &entry, now_ms);
	CU_ASSERT_EQUAL(step().errors, 0);
	entry.timed_out = true;
	tally_ended(&tally, &entry, now_ms);
	CU_ASSERT_EQUAL(step().errors, 1);
}

static const struct suite_test tests[] = {
	{ "timeouts are errors", timeouts_are_errors },
	{ "an empty chunk is not the first token",
	    empty_chunk_is_not_the_first_token },
	{ "a non-streaming response needs the timing of its server",
	    non_streaming_response_needs_the_timing_of_its_server },
	{ "errors exclude the mistakes of clients",
	    errors_exclude_client_mistakes },
	{ "abandoned requests are counted apart",
	    abandoned_requests_are_counted_apart },
	{ "a successor collects each count once",
	    successor_collects_each_count_once },
	{ "delays are summed for an hour", delays_are_summed_for_an_hour },
	{ "a long response counts steadily", long_response_counts_steadily },
};

SUITE_MAIN("router-tally", tests)
