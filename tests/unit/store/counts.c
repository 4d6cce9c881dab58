/*
 * Simulate the routers of three nodes in virtual time, and compare the stored
 * history with a ledger of their requests.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <rrd.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "store/counts_file.h"
#include "store/history.h"
#include "store/series_parts.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define HOUR_S		INT64_C(3600)
#define DAY_S		INT64_C(86400)
#define MIDNIGHT_S	(MOMENTS_START_NS / NS_PER_S / DAY_S * DAY_S)
#define NODES		3
#define MODELS		70
#define LEDGER_MAX	20000

static struct {
	struct drover_traffic_row	counters[MODELS];
	struct drover_response_time_row	ttft[MODELS];
	struct drover_queue_row		queue;
	bool				silent;
	int64_t				sampled_s;
	int64_t				ahead_s;	/* of its clock */
} routers[NODES];

static struct {
	int64_t	second;
	int	model;
	double	ttft_ms;	/* NaN if the request was abandoned */
} ledger[LEDGER_MAX];

static char directory[SCRATCH_BYTES], rrd[SCRATCH_BYTES + 8];
static size_t ledger_count;
static struct moments moments;
static struct series_set *set;
static struct flight_log *flight;
static int64_t now_s;
static uint64_t seed;
/* Record the sampled series too, which are all that 0.9 had. */
static bool records_series;

static void
open_recorder(void)
{
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &(struct series_options){
	    .directory = rrd, .node = "n0", .devices = true }), 0);
}

static void
start(bool with_flight_log)
{
	struct flight_damage damage;
	char path[SCRATCH_BYTES + 8];

	scratch_make(directory, "counts");
	snprintf(rrd, sizeof(rrd), "%s/rrd", directory);
	snprintf(path, sizeof(path), "%s/flight", directory);
	memset(routers, 0, sizeof(routers));
	moments_begin(&moments, 1, NODES, NS_PER_S);
	now_s = MIDNIGHT_S + 13 * HOUR_S + 47 * 60 + 20;
	ledger_count = 0;
	seed = 65;
	flight = NULL;
	open_recorder();
	if (!with_flight_log)
		return;
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&flight, path,
	    &(struct flight_limits){ .bytes = 0 }, &damage), 0);
	CU_ASSERT_EQUAL(flight_log_schema(flight, moments.now.schema,
	    moments.now.schema_bytes), 0);
}

static void
finish(void)
{
	series_close(set);
	if (flight != NULL)
		flight_log_close(flight);
	moments_end(&moments);
	scratch_remove(directory);
}

static void
add_row(enum drover_core_table id, const void *row)
{
	struct flight_table *table = &moments.now.tables[id];
	const struct drover_row_header header = { .generation = 1 };

	CU_ASSERT_FATAL(flight_table_reserve(table, table->used + 1) == 0);
	memcpy(flight_row(table, table->used), row, table->row_bytes);
	memcpy(flight_row(table, table->used++), &header, sizeof(header));
}

static void
build_image(void)
{
	struct drover_node_row node = { .sampled = now_s * NS_PER_S };

	flight_image_clear(&moments.now);
	moments.now.moment.wall_ns = now_s * NS_PER_S;
	moments.now.moment.version++;
	add_row(DROVER_TABLE_WORKER, &(struct drover_worker_row){ .sent = 0 });
	for (int i = 0; i < NODES; i++) {
		snprintf(node.name, sizeof(node.name), "n%d", i);
		if (!routers[i].silent)
			routers[i].sampled_s = now_s;
		node.sampled = (routers[i].sampled_s + routers[i].ahead_s) *
		    NS_PER_S;
		node.here = i == 0;
		/* A node counts as down a few seconds after its last report. */
		node.cpu_busy = now_s - routers[i].sampled_s > 5 ? NAN : 70;
		add_row(DROVER_TABLE_NODE, &node);
		if (routers[i].queue.request_rate > 0)
			add_row(DROVER_TABLE_QUEUE, &routers[i].queue);
		for (int j = 0; !routers[i].silent && j < MODELS; j++) {
			if (routers[i].counters[j].since != 0)
				add_row(DROVER_TABLE_TRAFFIC,
				    &routers[i].counters[j]);
			if (routers[i].ttft[j].since != 0)
				add_row(DROVER_TABLE_RESPONSE_TIME,
				    &routers[i].ttft[j]);
		}
	}
}

/* Let some seconds pass, and publish an image. */
static void
advance(int64_t seconds)
{
	struct flight_record *record;

	now_s += seconds;
	build_image();
	if (flight != NULL) {
		record = flight_record_key(&moments.now, ++moments.step,
		    &moments.bits);
		CU_ASSERT(flight_log_append(flight, record) == 0);
		free(record);
	}
	if (records_series)
		series_add_image(set, &moments.now);
	else if (set != NULL)
		counts_store_add(set, &moments.now);
}

/* Finish a request in the second that is starting. */
static void
serve(int node, int model, double ttft_ms)
{
	struct drover_traffic_row *counters = &routers[node].counters[model];
	struct drover_response_time_row *ttft = &routers[node].ttft[model];
	int64_t now_ns = (now_s + routers[node].ahead_s) * NS_PER_S +
	    NS_PER_S / 2;

	CU_ASSERT_FATAL(ledger_count < LEDGER_MAX);
	ledger[ledger_count].second = now_s;
	ledger[ledger_count].model = model;
	ledger[ledger_count++].ttft_ms = ttft_ms;
	snprintf(counters->model, sizeof(counters->model), "m%d", model);
	snprintf(counters->node, sizeof(counters->node), "n%d", node);
	counters->since = counters->since != 0 ? counters->since : now_ns;
	counters->updated = now_ns;
	counters->requests++;
	counters->abandoned += isnan(ttft_ms) != 0;
	if (isnan(ttft_ms))
		return;
	memcpy(ttft->model, counters->model, sizeof(ttft->model));
	memcpy(ttft->node, counters->node, sizeof(ttft->node));
	strcpy(ttft->measure, "ttft");
	ttft->since = ttft->since != 0 ? ttft->since : now_ns;
	ttft->updated = now_ns;
	counts_row_measure(ttft, ttft_ms);
}

/* Serve up to three requests a second, with latencies over two decades. */
static void
serve_randomly(int seconds, double least_ms)
{
	for (int i = 0; i < seconds; i++) {
		for (uint64_t n = random_draw(&seed) % 4; n > 0; n--)
			serve((int)(random_draw(&seed) % NODES),
			    random_draw(&seed) % 8 == 0,
			    random_draw(&seed) % 20 == 0 ? NAN : least_ms *
			    pow(1.0046, (double)(random_draw(&seed) % 1000)));
		advance(1);
	}
}

static struct history_curve
read_curve(int model, const char *metric, int64_t start_s, int64_t column_s,
    int columns)
{
	struct history_curve curve;
	char object[32] = "model/*";

	if (model >= 0)
		snprintf(object, sizeof(object), "model/m%d:latest", model);
	CU_ASSERT_EQUAL_FATAL(history_read(&(struct history_query){ directory,
	    "n0", object, metric, start_s, column_s, columns }, &curve), 0);
	return curve;
}

static int
compare_ms(const void *left, const void *right)
{
	const double *a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

/* Compute a metric from the ledger.  A model of -1 stands for all. */
static double
true_value(int model, const char *metric, int64_t from_s, int64_t to_s)
{
	static double sorted[LEDGER_MAX];
	struct counts_metric wanted;
	size_t count = 0, requests = 0;

	CU_ASSERT(counts_metric_find(metric, &wanted));
	for (size_t i = 0; i < ledger_count; i++) {
		if (ledger[i].second < from_s || ledger[i].second >= to_s ||
		    (model >= 0 && ledger[i].model != model))
			continue;
		requests++;
		if (!isnan(ledger[i].ttft_ms))
			sorted[count++] = ledger[i].ttft_ms;
	}
	if (wanted.part == COUNTS_COUNTERS)
		return (double)(wanted.counter == COUNTER_REQUESTS ? requests :
		    requests - count);
	qsort(sorted, count, sizeof(*sorted), compare_ms);
	return count == 0 ? NAN :
	    sorted[(size_t)ceil(wanted.share * (double)count - 1e-9) - 1];
}

static void
check_value(const char *metric, double stored, double truth)
{
	bool agrees = strncmp(metric, "ttft", 4) != 0 ?
	    fabs(fmax(stored, 0) - truth) < 1e-4 :
	    isnan(truth) ? isnan(stored) : fabs(stored - truth) <= truth / 10;

	if (!agrees)
		printf("%s is %f instead of %f\n", metric, stored, truth);
	CU_ASSERT(agrees);
}

/* Check the whole period, and each of its columns if "each" is set. */
static void
check_period(int64_t start_s, int64_t column_s, int columns, bool each)
{
	static const char *const metrics[] = { "requests", "abandoned",
		"ttft_p50", "ttft_p95", "ttft_p99" };
	struct history_curve curve;
	int64_t at_s;

	for (int model = -1; model < 2; model++)
		for (size_t i = 0; i < ARRAY_SIZE(metrics); i++) {
			curve = read_curve(model, metrics[i], start_s, column_s,
			    columns);
			check_value(metrics[i], curve.whole, true_value(model,
			    metrics[i], start_s, start_s + columns * column_s));
			for (int x = 0; each && x < columns; x++) {
				at_s = start_s + x * column_s;
				check_value(metrics[i], curve.columns[x].mean *
				    (i < 2 ? (double)MIN(column_s, now_s -
				    at_s) : 1), true_value(model, metrics[i],
				    at_s, at_s + column_s));
			}
			history_free(&curve);
		}
}

static void
every_latency_is_within_a_tenth(void)
{
	struct drover_response_time_row row;
	double buckets[COUNTS_BUCKETS], worst = 0, ms = 1;

	while (ms < 2e6) {
		memset(&row, 0, sizeof(row));
		counts_row_measure(&row, ms);
		counts_row_buckets(&row, buckets);
		worst = fmax(worst, fabs(counts_quantile(buckets, 0.95) / ms -
		    1));
		ms *= 1.003;
	}
	CU_ASSERT(worst < 0.085);
}

static void
periods_from_a_minute_to_a_year_agree(void)
{
	static const int64_t pauses_s[] = { 100 * DAY_S + 1234,
		200 * DAY_S + 77, 40 * DAY_S, 17 * DAY_S + 4000, 5 * DAY_S,
		2 * DAY_S + 5, 5 * HOUR_S, 1500, 90 };
	int64_t minute_s;

	start(false);
	advance(0);
	for (size_t i = 0; i < ARRAY_SIZE(pauses_s); i++) {
		serve_randomly(150, 10 + (double)(random_draw(&seed) % 500));
		advance(pauses_s[i]);
	}
	/* One request every 90 s, and then a slow burst. */
	for (int i = 0; i < 8; i++) {
		serve(1, 1, 800 + 20 * i);
		advance(1);
		advance(44);
		advance(45);
	}
	serve_randomly(20, 3000);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	minute_s = now_s - now_s % 60;
	check_period(minute_s - 60, 60, 1, true);
	check_period(minute_s - HOUR_S + 60, 60, 60, true);
	check_period(minute_s - DAY_S + 60, 720, 120, true);
	check_period(now_s - now_s % 600 - 7 * DAY_S + 600, HOUR_S, 168, true);
	check_period(now_s - now_s % HOUR_S - 30 * DAY_S + HOUR_S, DAY_S, 30,
	    true);
	check_period(MIDNIGHT_S, 5 * DAY_S, 74, true);
	/* Columns that cut through the stored rows still add up. */
	check_period(MIDNIGHT_S - 1001, 40009, 800, false);
	finish();
}

static void
late_reports_and_restarts_lose_nothing(void)
{
	struct history_curve curve;
	int64_t start_s, silent_s;

	start(false);
	advance(0);
	start_s = now_s - now_s % 60;
	serve_randomly(100, 50);
	silent_s = now_s;
	routers[2].silent = true;
	serve_randomly(300, 50);
	routers[2].silent = false;
	serve_randomly(30, 50);
	/* A router starts from zero, as after a reboot. */
	memset(&routers[1], 0, sizeof(routers[1]));
	serve_randomly(30, 50);
	/* The core is restarted while the routers continue. */
	serve(0, 0, 4000);
	moments.now.moment.writer_started_ns++;
	advance(20);
	/* The recorder is restarted within a minute, without a flight log. */
	series_close(set);
	open_recorder();
	memset(&routers[0], 0, sizeof(routers[0]));
	advance(3);
	serve_randomly(30, 50);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	check_period(start_s, 60, 30, false);
	/* The late requests must not look like a burst. */
	curve = read_curve(-1, "requests", silent_s, 60, 30);
	for (int i = 0; i < 7; i++)
		CU_ASSERT(curve.columns[i].max < 2.2);
	history_free(&curve);
	finish();
}

static void
replay_counts_nothing_twice(void)
{
	char hidden[sizeof(rrd) + 8];
	int64_t start_s;

	start(false);
	snprintf(hidden, sizeof(hidden), "%s-hidden", rrd);
	start_s = now_s;
	for (int run = 0; run < 2; run++) {
		memset(routers, 0, sizeof(routers));
		now_s = start_s;
		ledger_count = 0;
		seed = 7;
		advance(0);
		serve_randomly(95, 50);
		CU_ASSERT_EQUAL(counts_store_flush(set), 0);
		serve_randomly(50, 500);
		if (run > 0)
			break;
		/* Without its directory, the set loses what is in memory. */
		CU_ASSERT_EQUAL(rename(rrd, hidden), 0);
		series_close(set);
		CU_ASSERT_EQUAL(rename(hidden, rrd), 0);
		open_recorder();
		set->origin = SERIES_REPLAYED;
	}
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	check_period(start_s - start_s % 60, 60, 30, true);
	finish();
}

static int64_t
read_total_last_ms(void)
{
	char path[PATH_MAX];
	int64_t last_ms;

	CU_ASSERT_EQUAL(counts_file_path(rrd, "*", COUNTS_COUNTERS, path), 0);
	CU_ASSERT_EQUAL(counts_file_last(path, COUNTS_COUNTERS, &last_ms), 0);
	return last_ms;
}

static void
idle_time_is_zero_without_being_written(void)
{
	struct history_curve curve;
	int64_t start_s, last_ms;

	start(true);
	advance(0);
	start_s = now_s - now_s % 60;
	serve_randomly(60, 50);
	/* Nothing is written yet, so the flight log supplies everything. */
	check_period(start_s + 20, 1, 60, true);
	check_period(start_s, 60, 60, true);
	for (int i = 0; i < 20; i++)
		advance(60);
	last_ms = read_total_last_ms();
	for (int i = 0; i < 100; i++)
		advance(60);
	advance(1);
	serve_randomly(30, 500);
	CU_ASSERT_EQUAL(read_total_last_ms(), last_ms);
	check_period(start_s, 60, 130, true);
	/* Time before the recording and during an outage is unknown. */
	advance(HOUR_S);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	curve = read_curve(0, "requests", start_s - 600, 600, 20);
	CU_ASSERT(isnan(curve.columns[0].mean));
	CU_ASSERT_EQUAL(curve.columns[8].mean, 0);
	CU_ASSERT(isnan(curve.columns[16].mean));
	history_free(&curve);
	finish();
}

static void
more_than_64_models_are_recorded(void)
{
	struct history_curve curve;

	start(false);
	advance(0);
	for (int model = 0; model < MODELS; model++)
		serve(model % NODES, model, NAN);
	advance(1);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	for (int model = -1; model < MODELS; model++) {
		curve = read_curve(model, "abandoned", MIDNIGHT_S, HOUR_S, 24);
		CU_ASSERT_DOUBLE_EQUAL(curve.whole, model < 0 ? MODELS : 1,
		    1e-6);
		history_free(&curve);
	}
	finish();
}

static void
older_releases_are_included(void)
{
	struct history_curve curve;
	char path[PATH_MAX];
	int64_t start_s;

	start(false);
	now_s += 60 - now_s % 60;
	start_s = now_s;
	routers[1].queue = (struct drover_queue_row){ .model = "m0",
		.node = "n1", .request_rate = 2, .ttft_samples = 40,
		.ttft_min = 700, .ttft_p50 = 700, .ttft_p75 = 700,
		.ttft_p95 = 700, .ttft_max = 700 };
	records_series = true;
	for (int i = 0; i <= 61; i++)
		advance(i > 0 ? 5 : 0);
	records_series = false;
	CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
	series_close(set);
	snprintf(path, sizeof(path), "%s/" COUNTS_DIRECTORY, rrd);
	scratch_remove(path);
	/* Only the first node is upgraded. */
	open_recorder();
	advance(0);
	for (int i = 0; i < 295; i++) {
		serve(0, 0, 100);
		advance(1);
	}
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	curve = read_curve(0, "requests", start_s, 60, 30);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[2].mean, 2, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[7].mean, 3, 1e-6);
	history_free(&curve);
	curve = read_curve(0, "ttft_p95", start_s, 60, 30);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[2].mean, 700, 70);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[7].mean, 700, 70);
	/* The old series has no histogram to add. */
	CU_ASSERT(isnan(curve.whole));
	history_free(&curve);
	finish();
}

/* Return the highest rate in a period that ends now. */
static double
read_peak(int64_t span_s, int64_t column_s)
{
	struct history_curve curve = read_curve(0, "requests",
	    (now_s - span_s) / column_s * column_s, column_s,
	    (int)(span_s / column_s) + 1);
	double peak = 0;

	for (int i = 0; i < curve.count; i++)
		peak = fmax(peak, curve.columns[i].max);
	CU_ASSERT_DOUBLE_EQUAL(curve.whole, 100, 1e-6);
	history_free(&curve);
	return peak;
}

static void
short_burst_keeps_its_peak(void)
{
	start(true);
	records_series = true;
	advance(0);
	/* The burst is at the end of a minute, and its rate in the next one. */
	while (now_s % 60 != 59)
		advance(1);
	for (int i = 0; i < 100; i++)
		serve(0, 0, 100);
	routers[0].queue = (struct drover_queue_row){ .model = "m0",
		.node = "n0", .request_rate = 10 };
	for (int i = 0; i < 10; i++)
		advance(1);
	routers[0].queue.request_rate = 0;
	for (int round = 0; round < 2; round++) {
		for (int i = 0; i < (round == 0 ? 5 : 240); i++)
			advance(1);
		CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
		CU_ASSERT_EQUAL(read_peak(300, 1), 100);
		CU_ASSERT_EQUAL(read_peak(1200, 12), 100);
		CU_ASSERT_DOUBLE_EQUAL(read_peak(HOUR_S, 6), 10, 1.1);
		CU_ASSERT_DOUBLE_EQUAL(read_peak(DAY_S, 144), 10, 1.1);
		CU_ASSERT_DOUBLE_EQUAL(read_peak(30 * DAY_S, 7200), 10, 1.1);
	}
	records_series = false;
	finish();
}

static void
stopped_node_leaves_a_gap(void)
{
	struct history_curve curve;
	int64_t start_s;

	start(true);
	start_s = now_s;
	for (int i = 0; i < 60; i++) {
		routers[2].silent = i >= 10 && i < 40;
		advance(i > 0);
	}
	/* A range may also start in the gap. */
	for (int first = 0; first < 30; first += 12) {
		CU_ASSERT_EQUAL_FATAL(history_read(&(struct history_query){
		    directory, "n2", "node", "cpu_busy", start_s + first, 1,
		    30 }, &curve), 0);
		for (int i = first; i < first + 30; i++)
			CU_ASSERT_EQUAL(isnan(curve.columns[i - first].mean) !=
			    0, i >= 10 && i < 40);
		history_free(&curve);
	}
	finish();
}

static void
librrd_reads_the_same_counts(void)
{
	time_t from = MIDNIGHT_S, to = MIDNIGHT_S + DAY_S;
	unsigned long step = HOUR_S, count;
	char path[PATH_MAX], **names;
	rrd_value_t *values;
	double sum = 0;

	start(false);
	advance(0);
	serve_randomly(30, 50);
	advance(DAY_S);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	CU_ASSERT_EQUAL(counts_file_path(rrd, "*", COUNTS_COUNTERS, path), 0);
	CU_ASSERT_EQUAL_FATAL(rrd_fetch_r(path, "AVERAGE", &from, &to, &step,
	    &count, &names, &values), 0);
	CU_ASSERT_EQUAL(strcmp(names[0], "requests"), 0);
	for (size_t i = 0; i < (size_t)(to - from) / step; i++)
		sum += values[i * count] * (double)step;
	CU_ASSERT_DOUBLE_EQUAL(sum, (double)ledger_count, 1e-6);
	while (count > 0)
		free(names[--count]);
	free(names);
	free(values);
	finish();
}

static bool
refuse_file(void *context, uint64_t bytes)
{
	(void)context;
	(void)bytes;
	return false;
}

static void
failed_first_write_keeps_latencies(void)
{
	int64_t start_s;

	start(false);
	advance(40);
	start_s = now_s;
	serve_randomly(60, 20);
	set->options.reserve = refuse_file;
	CU_ASSERT_NOT_EQUAL(counts_store_flush(set), 0);
	set->options.reserve = NULL;
	advance(60);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	check_period(start_s, 60, 2, false);
	finish();
}

static void
requests_after_a_fast_clock_are_counted(void)
{
	int64_t start_s;

	start(true);
	advance(0);
	start_s = now_s;
	serve_randomly(60, 100);
	advance(2 * HOUR_S);
	advance(10 - 2 * HOUR_S);
	serve_randomly(50, 100);
	check_period(start_s, 60, 2, false);
	finish();
}

static void
wrong_clocks_of_other_nodes_lose_nothing(void)
{
	int64_t start_s;

	start(false);
	routers[1].ahead_s = HOUR_S;
	routers[2].ahead_s = -365 * DAY_S;
	advance(0);
	start_s = now_s - now_s % 60;
	serve_randomly(60, 100);
	/* A new recorder must not count the existing rows from zero. */
	series_close(set);
	open_recorder();
	advance(10);
	serve_randomly(60, 100);
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	check_period(start_s, 60, 30, false);
	finish();
}

static void
unknown_tokens_leave_a_gap(void)
{
	struct history_curve curve;
	int64_t start_s;

	start(false);
	advance(40);
	start_s = now_s;
	for (int second = 0; second < 900; second++) {
		if (second == 30 || second == 150)
			serve(0, 0, 100);
		if (second == 30)
			serve(0, 1, 100);
		routers[0].counters[0].tokens = second < 30 ? 0 : 60;
		routers[0].counters[1].tokens = NAN;
		advance(1);
	}
	curve = read_curve(0, "tokens", start_s, 60, 5);
	CU_ASSERT(curve.columns[0].mean == 1 && curve.columns[1].mean == 0);
	CU_ASSERT(isnan(curve.columns[2].mean));
	history_free(&curve);
	curve = read_curve(1, "tokens", start_s, 60, 5);
	CU_ASSERT(isnan(curve.whole) && isnan(curve.columns[1].mean));
	history_free(&curve);
	curve = read_curve(1, "requests", start_s, 60, 5);
	CU_ASSERT_EQUAL(curve.whole, 1);
	history_free(&curve);
	finish();
}

static void
long_unmetered_response_leaves_a_long_gap(void)
{
	struct history_curve curve;
	int64_t start_s;

	start(false);
	advance(40);
	start_s = now_s;
	for (int second = 0; second < 1500; second++) {
		if (second == 30 || second == 510)
			serve(0, 0, second == 30 ? 100 : 150000);
		strcpy(routers[0].ttft[0].measure, "direct_duration");
		routers[0].counters[0].tokens = second < 30 ? 0 : 60;
		advance(1);
	}
	curve = read_curve(0, "tokens", start_s, 60, 10);
	CU_ASSERT(curve.columns[3].mean == 0 && curve.columns[9].mean == 0);
	for (int i = 6; i <= 8; i++)
		CU_ASSERT(isnan(curve.columns[i].mean));
	history_free(&curve);
	finish();
}

static const struct suite_test tests[] = {
	{ "a long unmetered response leaves a long gap",
	    long_unmetered_response_leaves_a_long_gap },
	{ "wrong clocks of other nodes lose nothing",
	    wrong_clocks_of_other_nodes_lose_nothing },
	{ "every latency is within a tenth", every_latency_is_within_a_tenth },
	{ "periods from a minute to a year agree with the ledger",
	    periods_from_a_minute_to_a_year_agree },
	{ "late reports and restarts lose nothing",
	    late_reports_and_restarts_lose_nothing },
	{ "a replay counts nothing twice", replay_counts_nothing_twice },
	{ "idle time is zero without being written",
	    idle_time_is_zero_without_being_written },
	{ "more than 64 models are recorded",
	    more_than_64_models_are_recorded },
	{ "older releases are included", older_releases_are_included },
	{ "a short burst keeps its peak", short_burst_keeps_its_peak },
	{ "a stopped node leaves a gap", stopped_node_leaves_a_gap },
	{ "librrd reads the same counts", librrd_reads_the_same_counts },
	{ "a failed first write keeps the latencies",
	    failed_first_write_keeps_latencies },
	{ "requests after a fast clock are counted",
	    requests_after_a_fast_clock_are_counted },
	{ "unknown tokens leave a gap", unknown_tokens_leave_a_gap },
};

SUITE_MAIN("counts", tests)
