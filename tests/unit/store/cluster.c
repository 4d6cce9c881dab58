/* Check what members and non-members store about the other nodes. */
#include <errno.h>
#include <glob.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/util.h"
#include "store/coverage.h"
#include "store/flight_files.h"
#include "store/history.h"
#include "store/series.h"
#include "store/series_header.h"
#include "store/series_rrd.h"
#include "tests/unit/expect.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define FIRST_S	(MOMENTS_START_NS / NS_PER_S)

/* The node n0 records a cluster in which n1 has a GPU and a NIC. */
static struct {
	char			 directory[SCRATCH_BYTES];
	char			 rrd[SCRATCH_BYTES + 8];
	struct moments		 moments;
	struct series_set	*set;
	struct coverage		*coverage;
	struct drover_node_row	*nodes;
	int64_t			 now_s;
} scene;

static void *
add_rows(enum drover_core_table id, uint32_t count)
{
	struct flight_table *table = &scene.moments.now.tables[id];

	CU_ASSERT_EQUAL_FATAL(flight_table_reserve(table, count), 0);
	table->used = count;
	for (uint32_t i = 0; i < count; i++)
		((struct drover_row_header *)(void *)flight_row(table,
		    i))->generation = 1;
	return table->rows;
}

static void
begin_scene(uint32_t nodes, enum drover_member_kind role)
{
	struct drover_device_row *devices;
	struct drover_metric_row *metric;

	memset(&scene, 0, sizeof(scene));
	scratch_make(scene.directory, "cluster");
	snprintf(scene.rrd, sizeof(scene.rrd), "%s/rrd", scene.directory);
	moments_begin(&scene.moments, 1, 0, NS_PER_S);
	scene.nodes = add_rows(DROVER_TABLE_NODE, nodes);
	for (uint32_t i = 0; i < nodes; i++) {
		snprintf(scene.nodes[i].name, sizeof(scene.nodes[i].name),
		    "n%u", i);
		scene.nodes[i].state = DROVER_NODE_STATE_UP;
	}
	scene.nodes[0].role = (uint8_t)role;
	devices = add_rows(DROVER_TABLE_DEVICE, 2);
	strcpy(devices[0].name, "gpu/0");
	strcpy(devices[1].name, "nic/eth0");
	for (int i = 0; i < 2; i++) {
		strcpy(devices[i].node, "n1");
		devices[i].busy = 75;
	}
	metric = add_rows(DROVER_TABLE_METRIC, 1);
	strcpy(metric->name, "busy");
	metric->scope = DROVER_METRIC_SCOPE_DEVICE;
	metric->key = 1;
	CU_ASSERT_EQUAL_FATAL(series_open(&scene.set, &(struct series_options){
	    .directory = scene.rrd, .node = "n0", .devices = true }), 0);
	scene.coverage = coverage_open(scene.rrd, "n0", 0);
}

static void
end_scene(void)
{
	series_close(scene.set);
	coverage_close(scene.coverage);
	moments_end(&scene.moments);
	scratch_remove(scene.directory);
}

/* Record until a time.  Only the first "heard" nodes deliver samples. */
static void
record(int64_t until_s, uint32_t heard, int64_t interval_s)
{
	struct flight_image *image = &scene.moments.now;

	while (scene.now_s < until_s) {
		scene.now_s += interval_s;
		image->moment.wall_ns = (FIRST_S + scene.now_s) * NS_PER_S;
		for (uint32_t i = 0; i < heard; i++)
			scene.nodes[i].sampled = image->moment.wall_ns;
		series_add_image(scene.set, image);
		coverage_add(scene.coverage, image, interval_s * NS_PER_S);
	}
}

/* Record only the coverage of two nodes, with a sample every ten seconds. */
static void
record_coverage(int64_t from_s, int64_t until_s)
{
	struct flight_image *image = &scene.moments.now;

	for (int64_t at_s = from_s; at_s <= until_s; at_s += 10) {
		image->moment.wall_ns = (FIRST_S + at_s) * NS_PER_S;
		scene.nodes[0].sampled = image->moment.wall_ns;
		scene.nodes[1].sampled = image->moment.wall_ns;
		coverage_add(scene.coverage, image, 10 * NS_PER_S);
	}
}

static double
read_minute(const char *node, const char *object, const char *metric,
    int64_t from_s)
{
	const struct history_query query = { scene.directory, node, object,
		metric, FIRST_S + from_s, 60, 1 };
	struct history_curve curve;
	double mean;

	if (history_read(&query, &curve) != 0)
		return NAN;
	mean = curve.columns[0].mean;
	history_free(&curve);
	return mean;
}

static double
read_coverage(int64_t from_s, int64_t to_s, int64_t step_s)
{
	double share;

	coverage_read(&(struct coverage_query){ scene.rrd, FIRST_S + from_s,
	    to_s - from_s, 1, step_s }, &share);
	return share;
}

static size_t
count_files(const char *pattern)
{
	char path[PATH_MAX];
	glob_t found = { 0 };
	size_t count;

	snprintf(path, sizeof(path), "%s/%s", scene.rrd, pattern);
	count = glob(path, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
	globfree(&found);
	return count;
}

static void
member_keeps_last_minute_of_dead_node(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_STANDBY);
	record(130, 2, 1);
	/* Nothing is flushed, and no batch is due. */
	record(280, 1, 1);
	CU_ASSERT_EQUAL(read_minute("n1", "gpu/0", "busy", 60), 75);
	CU_ASSERT_EQUAL(read_minute("n1", "gpu/0", "busy", 120), 75);
	CU_ASSERT(isnan(read_minute("n1", "gpu/0", "busy", 180)));
	CU_ASSERT(isnan(read_minute("n1", "gpu/0", "clock", 60)));
	CU_ASSERT_EQUAL(count_files("n1/nic*"), 0);
	end_scene();
}

static void
only_members_store_other_nodes(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_PLAIN);
	record(180, 2, 1);
	CU_ASSERT_EQUAL(series_flush(scene.set, NULL), 0);
	CU_ASSERT_EQUAL(count_files("*/*.rrd"), 1);
	CU_ASSERT_EQUAL(read_coverage(60, 120, 1), COVERAGE_NON_MEMBER);
	scene.nodes[0].role = DROVER_MEMBER_KIND_VOTER;
	record(360, 2, 1);
	/* A former member keeps what it has stored. */
	scene.nodes[0].role = DROVER_MEMBER_KIND_PLAIN;
	record(540, 2, 1);
	CU_ASSERT_EQUAL(read_minute("n1", "gpu/0", "busy", 240), 75);
	CU_ASSERT(isnan(read_minute("n1", "gpu/0", "busy", 420)));
	CU_ASSERT_EQUAL(read_coverage(240, 300, 1), 1);
	end_scene();
}

static void
long_interval_leaves_no_gaps(void)
{
	begin_scene(1, DROVER_MEMBER_KIND_VOTER);
	scene.nodes[0].cpu_busy = 40;
	series_set_interval(scene.set, 60000);
	record(300, 1, 60);
	scene.now_s += 300;
	record(900, 1, 60);
	CU_ASSERT_EQUAL(series_flush(scene.set, NULL), 0);
	CU_ASSERT_EQUAL(read_minute("n0", "node", "cpu_busy", 120), 40);
	CU_ASSERT(isnan(read_minute("n0", "node", "cpu_busy", 420)));
	CU_ASSERT_EQUAL(count_files("@cluster/coverage"), 0);
	end_scene();
}

static void
coverage_follows_reports_and_restarts(void)
{
	begin_scene(4, DROVER_MEMBER_KIND_VOTER);
	record(100, 4, 1);
	record(150, 1, 1);
	CU_ASSERT_EQUAL(coverage_silent_since(scene.rrd), FIRST_S + 100);
	record(200, 1, 1);
	record(300, 4, 1);
	CU_ASSERT_EQUAL(coverage_silent_since(scene.rrd), 0);
	coverage_close(scene.coverage);
	scene.coverage = coverage_open(scene.rrd, "n0",
	    (FIRST_S + 300) * NS_PER_S);
	scene.now_s = 400;
	scene.nodes[3].state = DROVER_NODE_STATE_ASLEEP;
	record(500, 3, 1);
	CU_ASSERT(isnan(read_coverage(-60, 0, 1)));
	CU_ASSERT_EQUAL(read_coverage(10, 100, 1), 1);
	/* The seconds before the loss was noticed are included. */
	CU_ASSERT_EQUAL(read_coverage(100, 200, 1), 0.25);
	CU_ASSERT(read_coverage(70, 80, 60) < 1);
	CU_ASSERT_EQUAL(read_coverage(210, 300, 1), 1);
	CU_ASSERT_EQUAL(read_coverage(300, 400, 1), 0);
	CU_ASSERT_EQUAL(read_coverage(410, 500, 1), 1);
	/* After the clock is set back, the new changes replace later ones. */
	scene.now_s = 250;
	scene.nodes[2].state = DROVER_NODE_STATE_DOWN;
	record(260, 2, 1);
	CU_ASSERT_DOUBLE_EQUAL(read_coverage(300, 400, 1), 2.0 / 3, 1e-9);
	CU_ASSERT_EQUAL(read_coverage(100, 200, 1), 0.25);
	end_scene();
}

static size_t
write_flight_files(struct flight_log *log, int count)
{
	struct flight_files files;
	size_t kept;

	for (int i = 0; i < count; i++)
		CU_ASSERT_EQUAL(moments_append(&scene.moments, log), 0);
	CU_ASSERT_EQUAL_FATAL(flight_files_list(&files, scene.directory), 0);
	kept = files.count;
	flight_files_free(&files);
	return kept;
}

static void
flight_log_shrinks_gradually(void)
{
	/* Each record starts a new file. */
	struct flight_limits limits = { .file_bytes = 1 };
	struct flight_damage damage;
	struct flight_log *log;

	scratch_make(scene.directory, "shrink");
	moments_begin(&scene.moments, 1, 1, NS_PER_S);
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&log, scene.directory, &limits,
	    &damage), 0);
	CU_ASSERT_EQUAL(write_flight_files(log, 6), 6);
	limits.target_bytes = 1;
	flight_log_limit(log, &limits);
	flight_log_prune(log);
	CU_ASSERT_EQUAL(write_flight_files(log, 2), 4);
	CU_ASSERT_EQUAL(write_flight_files(log, 4), 1);
	flight_log_close(log);
	moments_end(&scene.moments);
	scratch_remove(scene.directory);
}

#define HOUR_S	INT64_C(3600)
#define EPOCH_S	(480000 * HOUR_S)	/* in 2024 */

/* Create a small file with the metrics a and b, and four rows of hours. */
static void
create_file(const char *node, const char *object, int64_t start_s,
    char path[PATH_MAX])
{
	const char *words[] = { "DS:a:GAUGE:7200:U:U", "DS:b:GAUGE:7200:U:U",
		"RRA:AVERAGE:0.5:1:3", "RRA:AVERAGE:0.5:2:4",
		"RRA:MAX:0.5:2:4" };
	char diagnostic[SERIES_DIAGNOSTIC_BYTES];

	snprintf(path, PATH_MAX, "%s/%s", scene.rrd, node);
	(void)mkdir(path, 0700);
	CU_ASSERT_EQUAL(series_path(scene.rrd, node, object, path, PATH_MAX),
	    0);
	CU_ASSERT_TRUE(series_rrd(&(struct series_rrd_call){ SERIES_RRD_CREATE,
	    path, words, ARRAY_SIZE(words), HOUR_S / 2, start_s }, diagnostic));
}

/* In this hour, a has the mean "hour" and the maximum 1 more.  b is -a. */
static void
write_hour(const char *path, int64_t hour)
{
	char diagnostic[SERIES_DIAGNOSTIC_BYTES], texts[2][80];
	const char *words[] = { texts[0], texts[1] };

	for (int64_t half = 0; half < 2; half++)
		snprintf(texts[half], sizeof(texts[half]),
		    "%" PRId64 ":%" PRId64 ":%" PRId64,
		    EPOCH_S + hour * HOUR_S - (1 - half) * HOUR_S / 2,
		    hour - 1 + 2 * half, 1 - hour - 2 * half);
	CU_ASSERT_TRUE(series_rrd(&(struct series_rrd_call){
	    .verb = SERIES_RRD_UPDATE, .path = path, .words = words,
	    .count = 2 }, diagnostic));
}

/* Read three hours up to "end", from a file whose newest hour is "last". */
static void
expect_hours(const char *path, int64_t last, int64_t end)
{
	double mean[3], other[3], most[3], least[3], unknown[3];
	const struct series_hours wanted[] = { { "a", "AVERAGE", mean },
		{ "b", "AVERAGE", other }, { "a", "MAX", most },
		{ "a", "MIN", least }, { "c", "AVERAGE", unknown } };
	int64_t hour = end - 2;

	CU_ASSERT_EQUAL(series_hours_read(path, EPOCH_S + end * HOUR_S, 3,
	    wanted, ARRAY_SIZE(wanted)), 0);
	for (size_t i = 0; i < 3; i++, hour++) {
		CU_ASSERT_TRUE(isnan(least[i]) && isnan(unknown[i]));
		if (hour < 1 || hour > last || hour <= last - 4) {
			CU_ASSERT_TRUE(isnan(mean[i]) && isnan(most[i]));
			continue;
		}
		CU_ASSERT_DOUBLE_EQUAL(mean[i], hour, 1e-9);
		CU_ASSERT_DOUBLE_EQUAL(other[i], -hour, 1e-9);
		CU_ASSERT_DOUBLE_EQUAL(most[i], hour + 1, 1e-9);
	}
}

static void
hours_are_read_from_every_ring_position(void)
{
	char path[PATH_MAX];
	struct stat status;
	double value = 0;
	const struct series_hours wanted = { "a", "AVERAGE", &value };

	begin_scene(1, DROVER_MEMBER_KIND_VOTER);
	create_file("n0", "node", EPOCH_S, path);
	for (int64_t last = 1; last <= 7; last++) {
		write_hour(path, last);
		for (int64_t end = last - 5; end <= last + 4; end++)
			expect_hours(path, last, end);
	}
	CU_ASSERT_EQUAL_FATAL(stat(path, &status), 0);
	CU_ASSERT_EQUAL(truncate(path, status.st_size - 1), 0);
	CU_ASSERT_EQUAL(series_hours_read(path, EPOCH_S + 7 * HOUR_S, 1,
	    &wanted, 1), -EUCLEAN);
	CU_ASSERT_TRUE(isnan(value));
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_EQUAL(series_hours_read(path, EPOCH_S, 1, &wanted, 1),
	    -ENOENT);
	end_scene();
}

static int64_t
read_late_clock(void *context)
{
	(void)context;
	return (EPOCH_S + 1000 * HOUR_S) * NS_PER_S;
}

/* The node stopped at EPOCH_S, and one other file is age_s older than that. */
static void
replay_starts_before_the_oldest_live_file(void)
{
	static const struct {
		const char	*node;
		int64_t		 age_s;
		bool		 is_live;
	} cases[] = {
		{ "n0", -600, false },
		{ "n0", 86399, true }, { "n0", 86400, false },
		{ "@cluster", 86399, true }, { "@cluster", 86400, false },
		{ "n1", 2 * SERIES_BUFFERED_S - 1, true },
		{ "n1", 2 * SERIES_BUFFERED_S, false },
		{ ".hidden", 600, false },
	};
	struct series_set *set;
	char path[PATH_MAX];
	int64_t since_ns;

	begin_scene(1, DROVER_MEMBER_KIND_VOTER);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &(struct series_options){
	    .directory = scene.rrd, .node = "n0",
	    .now_ns = read_late_clock }), 0);
	CU_ASSERT_EQUAL(series_since(set), 0);
	create_file("n0", "node", EPOCH_S, path);
	since_ns = series_since(set);
	CU_ASSERT_TRUE(since_ns < EPOCH_S * NS_PER_S &&
	    since_ns > (EPOCH_S - HOUR_S) * NS_PER_S);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		create_file(cases[i].node, "disk/sda", EPOCH_S - cases[i].age_s,
		    path);
		EXPECT(i, since_ns - series_since(set),
		    cases[i].is_live ? cases[i].age_s * NS_PER_S : 0);
		CU_ASSERT_EQUAL(unlink(path), 0);
	}
	series_close(set);
	end_scene();
}

static void
replay_includes_an_unfinished_batch(void)
{
	struct series_header header;
	char path[PATH_MAX];
	int64_t since_ns;

	begin_scene(1, DROVER_MEMBER_KIND_VOTER);
	create_file("n0", "node", EPOCH_S, path);
	create_file("n0", "disk/sda", EPOCH_S - 2 * HOUR_S, path);
	since_ns = series_since(scene.set);
	CU_ASSERT_EQUAL_FATAL(series_header_read(path, &header), 0);
	CU_ASSERT_EQUAL(series_header_arm(path, header.bytes_used), 0);
	series_header_free(&header);
	write_hour(path, -1);
	CU_ASSERT_EQUAL(series_since(scene.set), since_ns);
	CU_ASSERT_EQUAL(series_header_undo(path), 0);
	write_hour(path, -1);
	CU_ASSERT_EQUAL(series_since(scene.set), since_ns + HOUR_S * NS_PER_S);
	end_scene();
}

static void
automatic_log_size_is_bounded(void)
{
	static const uint64_t gib[][2] = {
		{ 0, 2 }, { 8, 2 }, { 12, 3 }, { 64, 16 }, { 1024, 16 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(gib); i++)
		EXPECT(i, flight_log_automatic_bytes(gib[i][0] << 30),
		    gib[i][1] << 30);
}

static void
sleep_stays_covered_after_failed_wake(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_VOTER);
	record(20, 2, 1);
	scene.nodes[1].state = DROVER_NODE_STATE_ASLEEP;
	record(100, 1, 1);
	scene.nodes[1].state = DROVER_NODE_STATE_DOWN;
	record(110, 1, 1);
	CU_ASSERT_EQUAL(read_coverage(20, 100, 1), 1);
	CU_ASSERT_EQUAL(coverage_silent_since(scene.rrd), FIRST_S + 101);
	end_scene();
}

static void
coverage_recovers_from_fast_clock(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_VOTER);
	record_coverage(0, 100);
	record_coverage(1000 * HOUR_S, 1000 * HOUR_S + 30);
	record_coverage(140, 1000);
	CU_ASSERT_EQUAL(read_coverage(10, 100, 1), 1);
	CU_ASSERT_EQUAL(read_coverage(800, 1000, 1), 1);
	end_scene();
}

static void
coverage_survives_briefly_slow_clock(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_VOTER);
	record_coverage(0, 100);
	record_coverage(-1000 * HOUR_S, -1000 * HOUR_S + 30);
	record_coverage(200, 300);
	CU_ASSERT_EQUAL(read_coverage(10, 100, 1), 1);
	CU_ASSERT_EQUAL(read_coverage(100, 200, 1), 0);
	CU_ASSERT_EQUAL(read_coverage(210, 300, 1), 1);
	end_scene();
}

static void
time_outside_cluster_has_unknown_coverage(void)
{
	begin_scene(2, DROVER_MEMBER_KIND_VOTER);
	record(100, 2, 1);
	scene.moments.now.tables[DROVER_TABLE_NODE].used = 1;
	record(200, 1, 1);
	CU_ASSERT(isnan(read_coverage(150, 200, 1)));
	CU_ASSERT(fabs(read_coverage(50, 150, 1) -
	    (1 + COVERAGE_UNKNOWN) / 2) < 0.02);
	end_scene();
}

static const struct suite_test tests[] = {
	{ "a member keeps the last minute of a dead node",
	    member_keeps_last_minute_of_dead_node },
	{ "only members store other nodes", only_members_store_other_nodes },
	{ "a long interval leaves no gaps", long_interval_leaves_no_gaps },
	{ "coverage follows reports and restarts",
	    coverage_follows_reports_and_restarts },
	{ "the flight log shrinks gradually", flight_log_shrinks_gradually },
	{ "hours are read from every position of the ring",
	    hours_are_read_from_every_ring_position },
	{ "a replay starts before the oldest live file",
	    replay_starts_before_the_oldest_live_file },
	{ "a replay includes an unfinished batch",
	    replay_includes_an_unfinished_batch },
	{ "the automatic size of the log is bounded",
	    automatic_log_size_is_bounded },
	{ "the sleep of a node that fails to wake stays covered",
	    sleep_stays_covered_after_failed_wake },
	{ "coverage recovers from a fast clock",
	    coverage_recovers_from_fast_clock },
	{ "coverage survives a briefly slow clock",
	    coverage_survives_briefly_slow_clock },
	{ "time outside a cluster has unknown coverage",
	    time_outside_cluster_has_unknown_coverage },
};

SUITE_MAIN("cluster", tests)
