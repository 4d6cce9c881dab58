/* Request counts: their names, increases, rates and files. */
#include "store/counts_file.h"
#include "store/counts_store.h"
#include "store/series_traffic.h"
#include "tests/unit/store/conditions/scene.h"

static struct drover_traffic_row *traffic;
static struct drover_node_row *node;
static int64_t image_ms;	/* since START_MS */
static struct {
	double	requests, missed_s, first_tokens;
	int64_t	from_ms, to_ms;
	double	token_rate;
} reported;

static void
metric_names_are_exact(void)
{
	static const char *const unknown[] = { "recorded", "missed", "ttft_p90",
		"waiting", "_p50", "(null)_p50", "" };
	struct counts_metric metric;

	CHECK(true, counts_metric_find("tokens", &metric));
	CHECK(COUNTS_COUNTERS, metric.part);
	CHECK(COUNTER_TOKENS, metric.counter);
	CHECK(true, counts_metric_find("tpot_p99", &metric));
	CHECK(COUNTS_TPOT, metric.part);
	CHECK(0.99, metric.share);
	CHECK(true, counts_metric_find("duration", &metric));
	CHECK(COUNTS_DURATION, metric.part);
	CHECK(0.5, metric.share);
	for (size_t i = 0; i < ARRAY_SIZE(unknown); i++)
		CHECK(false, counts_metric_find(unknown[i], &metric));
}

static void
bucket_includes_its_upper_bound(void)
{
	struct drover_response_time_row row = { .count = 0 }, sum = row;
	double buckets[COUNTS_BUCKETS];

	for (size_t i = 0; i < COUNTS_OVERFLOW; i++) {
		counts_row_measure(&row, counts_bound_ms(i));
		counts_row_measure(&row, counts_bound_ms(i) + 0.001);
	}
	counts_row_merge(&sum, &row);
	counts_row_merge(&sum, &row);
	counts_row_buckets(&sum, buckets);
	for (size_t i = 0; i < COUNTS_BUCKETS; i++)
		CHECK(i == 0 || i == COUNTS_OVERFLOW ? 2 : 4, buckets[i]);
	CHECK(counts_bound_ms(0), counts_quantile(buckets, 1e-6));
}

static void
record_increase(void *context, const struct counts_increase *increase)
{
	(void)context;
	if (increase->model == NULL) {
		reported.missed_s += increase->values[COUNTER_MISSED];
	} else if (increase->part == COUNTS_COUNTERS) {
		reported.requests += increase->values[COUNTER_REQUESTS];
		reported.token_rate += 1000 * increase->values[COUNTER_TOKENS] /
		    (double)(increase->to_ms - increase->from_ms);
		reported.from_ms = increase->from_ms - START_MS;
		reported.to_ms = increase->to_ms - START_MS;
	} else {
		for (size_t i = 0; i < COUNTS_BUCKETS; i++)
			reported.first_tokens += increase->values[i];
	}
}

static int64_t
time_ns(int64_t after_ms)
{
	return (START_MS + after_ms) * NS_PER_MS;
}

static double
reported_requests(void)
{
	memset(&reported, 0, sizeof(reported));
	IMAGE.moment.wall_ns = time_ns(image_ms);
	counts_tracker_add(&scene.tracker, &IMAGE);
	return reported.requests;
}

/* A router that started 5 s ago has counted 10 requests. */
static void
first_image(void)
{
	scene_make();
	scene.tracker.report = record_increase;
	(void)row_at(DROVER_TABLE_WORKER, 0);
	node = row_at(DROVER_TABLE_NODE, 0);
	traffic = row_at(DROVER_TABLE_TRAFFIC, 0);
	str_set(node->name, sizeof(node->name), "n0");
	str_set(traffic->node, sizeof(traffic->node), "n0");
	str_set(traffic->model, sizeof(traffic->model), "tiny");
	traffic->since = time_ns(-5000);
	traffic->requests = 10;
	image_ms = 0;
}

/* Five seconds later, it reports three more from second 4. */
static void
second_image(void)
{
	first_image();
	(void)reported_requests();
	traffic->requests = 13;
	traffic->updated = time_ns(4000);
	image_ms = 5000;
}

/* An image can have two of the router's updates, and the one before it none. */
static void
steady_stream_has_no_peak(void)
{
	second_image();
	(void)reported_requests();
	traffic->tokens = 100;
	traffic->updated = time_ns(6000);
	image_ms = 6010;
	(void)reported_requests();
	CHECK(50, reported.token_rate);
}

static void
join_late(int64_t now_ms, int64_t since_ms)
{
	str_set(traffic->node, sizeof(traffic->node), "n1");
	traffic->since = time_ns(since_ms);
	image_ms = now_ms;
}

static void
only_recent_counting_starts_from_zero(void)
{
	BASELINE(10, first_image, reported_requests);
	VARY(0, traffic->since = time_ns(-5001));
	VARY(10, traffic->since = time_ns(-9000),
	    scene.tracker.now_ms = START_MS - 9000);

	BASELINE(3, second_image, reported_requests);
	VARY(13, traffic->since++);
	VARY(13, join_late(COUNTS_SILENCE_MS, -5000));
	VARY(0, join_late(COUNTS_SILENCE_MS + 1, 0));
	VARY(13, join_late(COUNTS_SILENCE_MS + 1, 1));
}

static void
increase_is_dated_by_its_router(void)
{
	BASELINE(3, second_image, reported_requests);
	CHECK(3999, reported.from_ms);
	CHECK(4000, reported.to_ms);
	CHECK(0, reported.missed_s);
	VARY(3, traffic->updated = time_ns(0));
	CHECK(0, reported.to_ms);
	VARY(3, traffic->updated = time_ns(-1));
	CHECK(5000, reported.to_ms);
	VARY(3, traffic->updated = time_ns(5001));
	CHECK(5000, reported.to_ms);
	VARY(3, traffic->updated = time_ns(-2000), image_ms = 3000);
	CHECK(-2000, reported.to_ms);
	VARY(0, traffic->errors = -1);
	VARY(0, traffic->tokens = INFINITY);

	/* After a silence, the increase is spread over it. */
	VARY(3, image_ms++);
	CHECK(0, reported.from_ms);
	VARY(3, traffic->requests = 10, (void)reported_requests(),
	    traffic->requests = 13, image_ms = 9000);
	CHECK(0, reported.from_ms);
	VARY(3, traffic->requests = 10, node->sampled++,
	    (void)reported_requests(), traffic->requests = 13, image_ms = 9000);
	CHECK(3999, reported.from_ms);

	VARY(3, image_ms = COUNTS_SILENCE_MS);
	CHECK(0, reported.missed_s);
	VARY(3, image_ms = COUNTS_SILENCE_MS + 1000);
	CHECK(76, reported.missed_s);
	VARY(3, IMAGE.moment.writer_started_ns++);
	CHECK(5, reported.missed_s);
	VARY(3, IMAGE.tables[DROVER_TABLE_WORKER].used = 0);
	CHECK(5, reported.missed_s);
}

/* The row is missing for a time, while another model is counted. */
static void
hide_row(int64_t for_ms)
{
	traffic->model[0]++;
	node->sampled++;
	image_ms = for_ms;
	(void)reported_requests();
	traffic->model[0]--;
	image_ms++;
}

static void
forgotten_row_is_not_counted_again(void)
{
	BASELINE(3, second_image, reported_requests);
	VARY(3, hide_row(HOUR_MS));
	VARY(0, hide_row(HOUR_MS + 1));
}

static struct drover_queue_row *queue;

static void
older_router(void)
{
	second_image();
	traffic->requests = 10;
	queue = row_at(DROVER_TABLE_QUEUE, 0);
	str_set(queue->node, sizeof(queue->node), "n1");
	str_set(queue->model, sizeof(queue->model), "tiny");
	queue->request_rate = 2;
	queue->ttft_samples = 1;
	queue->ttft_min = 100;
	queue->ttft_p50 = 200;
	queue->ttft_p75 = 400;
	queue->ttft_p95 = 800;
	queue->ttft_max = 1000;
}

static void
rates_of_older_router_are_counted(void)
{
	BASELINE(10, older_router, reported_requests);
	CHECK(10, reported.first_tokens);
	CHECK(0, series_traffic_share(queue, 99));
	CHECK(0.25, series_traffic_share(queue, 150));
	CHECK(0.8, series_traffic_share(queue, 500));
	CHECK(1, series_traffic_share(queue, 1000));
	CHECK(true, series_traffic_lists(&IMAGE, "tiny:latest"));
	CHECK(true, series_traffic_lists(&IMAGE, TRAFFIC_TOTAL));
	CHECK(false, series_traffic_lists(&IMAGE, "big"));
	VARY(10, queue->ttft_samples = 0);
	CHECK(0, reported.first_tokens);
	VARY(0, queue->node[1] = '0');
	VARY(0, IMAGE.moment.writer_started_ns++);
	VARY(0, queue->request_rate = 0);
	CHECK(0, reported.to_ms);
	VARY(0, queue->request_rate = 0, queue->token_rate = 1);
	CHECK(5000, reported.to_ms);
}

static struct history_counts counts;
static double values[3], observed[3], peaks[3];

/* Recording has reached second 25 of three columns of 10 s. */
static void
partial_column(void)
{
	scene_make();
	for (int i = 0; i < 3; i++) {
		values[i] = 20;
		observed[i] = 10;
		peaks[i] = 3;
	}
	counts = (struct history_counts){ values, observed, peaks, .count = 3,
		.width = 1, .start_s = START_S, .column_s = 10, .step_s = 1,
		.from_ms = START_MS, .until_ms = START_MS + 24001 };
}

static double
last_rate(void)
{
	CHECK(0, history_from_counts(&(struct history_query){ path_to(""), "n0",
	    "model/tiny", "requests", START_S, 10, 3 }, &counts, &scene.curve));
	return scene.curve.columns[2].mean;
}

static void
rate_allows_for_unfinished_column(void)
{
	BASELINE(4, partial_column, last_rate);
	CHECK(2, scene.curve.columns[1].mean);
	CHECK(3, scene.curve.columns[1].max);
	CHECK(4, scene.curve.columns[2].max);
	CHECK(60, scene.curve.whole);
	VARY(2, counts.until_ms = START_MS + 20000);
	VARY(4, observed[2] = 0);
	VARY(0, values[2] = 0, observed[2] = 0.01);
	VARY(NAN, values[2] = 0, observed[2] = 0.009);
}

static bool has_space;
static char complaints[256];

static bool
reserve_space(void *context, uint64_t bytes)
{
	(void)context;
	(void)bytes;
	return has_space;
}

static void
record_complaint(void *context, int error, const char *file, const char *what)
{
	size_t used = strlen(complaints);

	(void)context;
	CU_ASSERT(str_has_prefix(file, COUNTS_DIRECTORY));
	str_fmt(complaints + used, sizeof(complaints) - used, "%s: %s;",
	    error == 0 ? "ok" : "bad", what);
}

static void
store_requests(int64_t at_ms, double count)
{
	traffic->requests += count;
	traffic->updated = IMAGE.moment.wall_ns = time_ns(at_ms);
	counts_store_add(scene.set, &IMAGE);
}

static const char *
counters_path(void)
{
	static char path[PATH_MAX];

	CHECK(0, counts_file_path(path_to("rrd"), "tiny", COUNTS_COUNTERS,
	    path));
	return path;
}

static void
pending_counts(void)
{
	first_image();
	CU_ASSERT_FATAL(series_open(&scene.set, &(struct series_options){
	    .directory = path_to("rrd"), .node = "n0",
	    .complain = record_complaint, .reserve = reserve_space }) == 0);
	has_space = true;
	complaints[0] = '\0';
	store_requests(0, 0);
	image_ms = COUNTS_BATCH_MS;
}

static double
last_update_ms(void)
{
	int64_t last_ms;

	store_requests(image_ms, 1);
	return counts_file_last(counters_path(), COUNTS_COUNTERS, &last_ms) !=
	    0 ? -1 : last_ms - START_MS;
}

static void
flush_at(int64_t at_ms)
{
	store_requests(at_ms, 1);
	(void)counts_store_flush(scene.set);
	store_requests(at_ms + 1000, 1);
	image_ms = at_ms + 1000 + COUNTS_BATCH_MS;
}

static void
counts_are_written_every_ten_minutes(void)
{
	BASELINE(COUNTS_BATCH_MS, pending_counts, last_update_ms);
	CHECK_TEXT("", complaints);
	VARY(-1, image_ms--);
	VARY(602000, flush_at(1000), unlink(counters_path()));
	VARY(602000, flush_at(1000), flip_byte(counters_path(), 0));
	CHECK_TEXT("bad: not a valid RRD file; renamed with suffix .damaged;",
	    complaints);
	VARY(604000, has_space = false, flush_at(1000), flush_at(3000),
	    has_space = true);
	CHECK_TEXT("bad: not created, because store.size is too small;"
	    "ok: writes have resumed;", complaints);
}

const struct suite_test counts_tests[] = {
	{ "metric names are exact", metric_names_are_exact },
	{ "a bucket includes its upper bound",
	    bucket_includes_its_upper_bound },
	{ "only recent counting starts from zero",
	    only_recent_counting_starts_from_zero },
	{ "an increase is dated by its router",
	    increase_is_dated_by_its_router },
	{ "a steady stream has no peak", steady_stream_has_no_peak },
	{ "a forgotten row is not counted again",
	    forgotten_row_is_not_counted_again },
	{ "the rates of an older router are counted",
	    rates_of_older_router_are_counted },
	{ "a rate allows for an unfinished column",
	    rate_allows_for_unfinished_column },
	{ "counts are written every ten minutes",
	    counts_are_written_every_ten_minutes },
	{ NULL, NULL }
};
