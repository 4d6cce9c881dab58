/* The present figures of direct requests are true or unknown. */
#include <math.h>
#include <string.h>

#include "core/publish/publish.h"
#include "core/sample/direct_counts.h"
#include "lib/pace.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct direct_counts counts;
static struct direct_traffic traffic;
static struct request_report report;

static void
tick(int64_t seconds)
{
	direct_counts_end(&counts);
	direct_counts_begin(&counts, counts.now_ms + seconds * MS_PER_S,
	    counts.now_ns + seconds * NS_PER_S);
}

static void
start(void)
{
	direct_counts_free(&counts);
	counts = (struct direct_counts){ .node = "n1" };
	tick(3600);
	report = (struct request_report){ .path = "", .model = "tiny",
		.status = 200, .prompt_tokens = NAN, .output_tokens = NAN,
		.advanced_ns = counts.now_ns, .ended_ns = counts.now_ns };
}

static struct drover_queue_row
get_queue(void)
{
	struct drover_queue_row row = { .model = "tiny" };

	direct_counts_merge_queue(&counts, &row);
	return row;
}

static void
stalled_response_has_no_speed(void)
{
	const struct direct_running *running = counts.running;

	start();
	report.output_tokens = 100;
	report.speed = 1000;
	tick(10);
	direct_counts_add_running(&counts, &traffic, "ollama", &report);
	CU_ASSERT_STRING_EQUAL(running->row.why, "writing 1000.0 tok/s");
	tick(1);
	direct_counts_add_running(&counts, &traffic, "ollama", &report);
	CU_ASSERT_STRING_EQUAL(running->row.why, "no recent output");
	CU_ASSERT(isnan(running->progress.speed));
}

static void
unknown_tokens_are_not_zero(void)
{
	struct drover_traffic_row row;

	start();
	(void)direct_counts_add(&counts, &traffic, "ollama", &report);
	tick(1);
	CU_ASSERT(get_queue().request_rate > 0);
	CU_ASSERT(isnan(get_queue().token_rate));
	row = counts.tally.models[0].counters;
	gaps_mask_tokens(&row);
	CU_ASSERT(row.unmetered == 1 && isnan(row.tokens));
	/* An embedding is known to generate nothing. */
	report.prompt_tokens = 7;
	(void)direct_counts_add(&counts, &traffic, "ollama", &report);
	tick(1);
	CU_ASSERT_EQUAL(get_queue().token_rate, 0);
}

static void
queue_counts_unlisted_requests(void)
{
	start();
	for (report.id = 1; report.id <= 100; report.id++)
		direct_counts_add_running(&counts, &traffic, "ollama", &report);
	CU_ASSERT(get_queue().in_flight == 100 && isnan(get_queue().waiting));
	tick(1);
	CU_ASSERT_EQUAL(get_queue().in_flight, 0);
	tick(900);
	CU_ASSERT_EQUAL(get_queue().waiting, 0);
}

static void
idle_time_does_not_dilute_rates(void)
{
	start();
	pace_set(true, PACE_IDLE_MS - MS_PER_S);
	for (int i = 0; i < 20; i++)
		tick(PACE_IDLE_MS / MS_PER_S);
	pace_set(false, 0);
	report.ended_ns = counts.now_ns;
	(void)direct_counts_add(&counts, &traffic, "ollama", &report);
	for (int i = 0; i < TALLY_STEPS; i++) {
		tick(1);
		CU_ASSERT_DOUBLE_EQUAL(get_queue().request_rate, 0.1, 1e-6);
	}
	tick(1);
	CU_ASSERT_EQUAL(get_queue().request_rate, 0);
}

static const struct suite_test tests[] = {
	{ "a stalled response has no speed", stalled_response_has_no_speed },
	{ "unknown tokens are not zero", unknown_tokens_are_not_zero },
	{ "the queue counts unlisted requests",
	    queue_counts_unlisted_requests },
	{ "idle time does not dilute the rates",
	    idle_time_does_not_dilute_rates },
};

SUITE_MAIN("direct-gauges", tests)
