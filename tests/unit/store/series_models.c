/* Check the series that come and go: those of models and of interfaces. */
#include <errno.h>
#include <glob.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utime.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "lib/util.h"
#include "store/counts_file.h"
#include "store/counts_store.h"
#include "store/history.h"
#include "store/series.h"
#include "store/series_traffic.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define FIRST_S	(MOMENTS_START_NS / NS_PER_S)

static struct drover_worker_row worker = { .header.generation = 1 };
static struct drover_queue_row queues[] = {
	{ .header.generation = 1, .model = "../a:b", .request_rate = 9,
	    .ttft_samples = 90, .ttft_min = 90, .ttft_p50 = 100,
	    .ttft_p75 = 105, .ttft_p95 = 110, .ttft_max = 120 },
	{ .header.generation = 1, .model = "../A:b", .request_rate = 1,
	    .ttft_samples = 10, .ttft_min = 4000, .ttft_p50 = 5000,
	    .ttft_p75 = 5500, .ttft_p95 = 6000, .ttft_max = 7000 },
	{ .header.generation = 1, .model = "../a/b", .request_rate = 5 },
	{ .header.generation = 1, .model = "dead", .request_rate = NAN },
};
#define TABLE_OF(array, count)	(struct flight_table){ .used = (count),	\
	.rows = (unsigned char *)(array), .row_bytes = sizeof(*(array)) }

static void
routers_are_combined(void)
{
	struct flight_table rows = TABLE_OF(queues, ARRAY_SIZE(queues));
	struct flight_table workers = TABLE_OF(&worker, 1);
	double values[TRAFFIC_METRICS];

	series_traffic_sum(&rows, &workers, TRAFFIC_TOTAL, values);
	CU_ASSERT_EQUAL(values[TRAFFIC_requests], 15);
	series_traffic_sum(&rows, &workers, "../a:b", values);
	CU_ASSERT_EQUAL(values[TRAFFIC_requests], 10);
	CU_ASSERT_DOUBLE_EQUAL(values[TRAFFIC_ttft_p50], 101, 1);
	CU_ASSERT_DOUBLE_EQUAL(values[TRAFFIC_ttft_p95], 5000, 1);
	series_traffic_sum(&rows, &workers, "dead", values);
	CU_ASSERT(isnan(values[TRAFFIC_ttft_p50]));
	series_traffic_sum(&rows, NULL, TRAFFIC_TOTAL, values);
	CU_ASSERT(isnan(values[TRAFFIC_requests]));
}

static void
set_rows(struct flight_table *table, const void *rows, uint32_t count)
{
	CU_ASSERT_EQUAL_FATAL(flight_table_reserve(table, count), 0);
	memcpy(table->rows, rows, (size_t)count * table->row_bytes);
	table->used = count;
}

static double
read_requests(const char *directory, const char *object, int64_t from_s)
{
	const struct history_query query = { directory, "n00", object,
		"requests", FIRST_S + from_s, 60, 1 };
	struct history_curve curve;
	double mean;

	CU_ASSERT_EQUAL_FATAL(history_read(&query, &curve), 0);
	mean = curve.columns[0].mean;
	history_free(&curve);
	return mean;
}

static void
files_are_separate_and_bounded(void)
{
	char directory[SCRATCH_BYTES], rrd[SCRATCH_BYTES + 8], path[PATH_MAX];
	struct series_options options = { .directory = rrd, .node = "n00",
		.devices = true };
	struct series_set *set;
	struct moments moments;
	glob_t files;
	int i;

	scratch_make(directory, "models");
	snprintf(rrd, sizeof(rrd), "%s/rrd", directory);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE, rrd);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	for (i = 0; i < 64; i++) {
		snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE "/model-%d.rrd",
		    rrd, i);
		CU_ASSERT_EQUAL(mknod(path, S_IFREG | 0600, 0), 0);
		CU_ASSERT_EQUAL(utime(path, &(struct utimbuf){ i, i }), 0);
	}
	moments_begin(&moments, 9, 1, NS_PER_S);
	moments.mild = true;
	while (moments.step < 400) {
		free(moments_next(&moments));
		set_rows(&moments.now.tables[DROVER_TABLE_QUEUE], queues,
		    ARRAY_SIZE(queues));
		/* The router dies after three minutes. */
		set_rows(&moments.now.tables[DROVER_TABLE_WORKER], &worker,
		    moments.step <= 180);
		series_add_image(set, &moments.now);
	}
	CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
	series_close(set);
	moments_end(&moments);
	CU_ASSERT_EQUAL(read_requests(directory, "model/../a:b", 60), 10);
	CU_ASSERT_EQUAL(read_requests(directory, "model/../a/b:latest", 60), 5);
	CU_ASSERT_EQUAL(read_requests(directory, "model/*", 60), 15);
	CU_ASSERT(isnan(read_requests(directory, "model/*", 240)));
	snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE "/*.rrd", rrd);
	CU_ASSERT_EQUAL_FATAL(glob(path, 0, NULL, &files), 0);
	CU_ASSERT_EQUAL(files.gl_pathc, 64);
	globfree(&files);
	scratch_remove(directory);
}

static int64_t
read_far_future(void *context)
{
	(void)context;
	return INT64_MAX / 2;
}

/* Record the first "count" devices from one time to another, every step_s. */
static void
record_devices(struct series_set *set, struct moments *moments, uint32_t count,
    int64_t from_s, int64_t to_s, int64_t step_s)
{
	static const char *const names[] = { "nic/eth0", "nic/br-1",
		"disk/sdb" };
	struct drover_device_row devices[ARRAY_SIZE(names)] = { 0 };
	struct drover_node_row node = { .header.generation = 1, .name = "n00" };

	for (size_t i = 0; i < count; i++) {
		devices[i].header.generation = 1;
		snprintf(devices[i].name, sizeof(devices[i].name), "%s",
		    names[i]);
		strcpy(devices[i].node, "n00");
	}
	set_rows(&moments->now.tables[DROVER_TABLE_DEVICE], devices, count);
	for (int64_t at_s = from_s; at_s <= to_s; at_s += step_s) {
		node.sampled = (FIRST_S + at_s) * NS_PER_S;
		set_rows(&moments->now.tables[DROVER_TABLE_NODE], &node, 1);
		series_add_image(set, &moments->now);
	}
	CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
}

static bool
has_file(const char *directory, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/n00/%s.rrd", directory, name);
	return access(path, F_OK) == 0;
}

static void
removed_interface_expires(void)
{
	const int64_t hour_s = 3600, day_s = 86400;
	char directory[SCRATCH_BYTES];
	struct series_options options = { .directory = directory,
		.node = "n00", .devices = true, .now_ns = read_far_future };
	struct series_set *set;
	struct moments moments;

	scratch_make(directory, "interfaces");
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	moments_begin(&moments, 9, 1, NS_PER_S);
	free(moments_next(&moments));
	record_devices(set, &moments, 3, 0, 300, 10);
	record_devices(set, &moments, 1, 6 * day_s, 6 * day_s + hour_s, hour_s);
	CU_ASSERT(has_file(directory, "nic-br-1"));
	/* After a long pause, an interface has an hour to appear. */
	record_devices(set, &moments, 0, 20 * day_s, 20 * day_s + 60, 60);
	CU_ASSERT(has_file(directory, "nic-br-1"));
	record_devices(set, &moments, 1, 20 * day_s + hour_s,
	    20 * day_s + hour_s, 1);
	CU_ASSERT_FALSE(has_file(directory, "nic-br-1"));
	CU_ASSERT(has_file(directory, "nic-eth0"));
	CU_ASSERT(has_file(directory, "disk-sdb"));
	series_close(set);
	moments_end(&moments);
	scratch_remove(directory);
}

static bool
refuse_space(void *context, uint64_t bytes)
{
	(void)context;
	(void)bytes;
	return false;
}

static void
refused_file_replaces_no_other(void)
{
	char directory[SCRATCH_BYTES], path[PATH_MAX];
	struct series_options options = { .directory = directory,
		.node = "n00", .devices = true, .reserve = refuse_space };
	struct series_set *set;
	struct moments moments;
	glob_t files;

	scratch_make(directory, "models");
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE, directory);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	for (int i = 0; i < 64; i++) {
		snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE "/model-%d.rrd",
		    directory, i);
		CU_ASSERT_EQUAL(mknod(path, S_IFREG | 0600, 0), 0);
	}
	moments_begin(&moments, 9, 1, NS_PER_S);
	moments.mild = true;
	while (moments.step < 180) {
		free(moments_next(&moments));
		set_rows(&moments.now.tables[DROVER_TABLE_QUEUE], queues,
		    ARRAY_SIZE(queues));
		set_rows(&moments.now.tables[DROVER_TABLE_WORKER], &worker, 1);
		series_add_image(set, &moments.now);
	}
	(void)series_flush(set, NULL);
	series_close(set);
	moments_end(&moments);
	snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE "/*.rrd", directory);
	CU_ASSERT_EQUAL_FATAL(glob(path, 0, NULL, &files), 0);
	CU_ASSERT_EQUAL(files.gl_pathc, 64);
	globfree(&files);
	scratch_remove(directory);
}

static void
count_damage(void *context, int error, const char *file, const char *what)
{
	(void)what;
	if (error == -EUCLEAN && str_has_prefix(file, COUNTS_DIRECTORY "/"))
		++*(int *)context;
}

static void
make_file(const char *path, time_t changed_s)
{
	CU_ASSERT_EQUAL(mknod(path, S_IFREG | 0600, 0), 0);
	CU_ASSERT_EQUAL(utime(path, &(struct utimbuf){ changed_s, changed_s }),
	    0);
}

/* The path is valid until the next call. */
static const char *
format_model_path(const char *directory, int number, enum counts_part part)
{
	static char path[PATH_MAX];
	char model[16];

	snprintf(model, sizeof(model), "m%d", number);
	CU_ASSERT_EQUAL(counts_file_path(directory, model, part, path), 0);
	return path;
}

static bool
has_counts(const char *directory, int number, enum counts_part part)
{
	return access(format_model_path(directory, number, part), F_OK) == 0;
}

static void
counts_replace_an_idle_model_and_a_damaged_file(void)
{
	char directory[SCRATCH_BYTES], total[PATH_MAX], path[PATH_MAX + 16];
	struct drover_queue_row busy[] = {
		{ .header.generation = 1, .model = "m1000", .request_rate = 2 },
		{ .header.generation = 1, .model = "m1001", .request_rate = 2 },
	};
	struct series_set *set;
	struct moments moments;
	int64_t last_ms;
	int damaged = 0;

	scratch_make(directory, "counts");
	snprintf(path, sizeof(path), "%s/" TRAFFIC_NODE, directory);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/" COUNTS_DIRECTORY, directory);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	CU_ASSERT_EQUAL(counts_file_path(directory, TRAFFIC_TOTAL,
	    COUNTS_COUNTERS, total), 0);
	make_file(total, FIRST_S);
	/* Only m1 has been idle for a day, so only one new model fits. */
	for (int i = 1; i <= COUNTS_MODELS_MAX; i++)
		make_file(format_model_path(directory, i, COUNTS_COUNTERS),
		    FIRST_S - (i == 1 ? 86400 : 86000));
	for (int i = 0; i < COUNTS_HISTOGRAMS; i++)
		make_file(format_model_path(directory, 1, (enum counts_part)i),
		    FIRST_S);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &(struct series_options){
	    .directory = directory, .node = "n00", .devices = true,
	    .complain = count_damage, .context = &damaged }), 0);
	moments_begin(&moments, 9, 1, NS_PER_S);
	moments.mild = true;
	while (moments.step < 30) {
		free(moments_next(&moments));
		set_rows(&moments.now.tables[DROVER_TABLE_QUEUE], busy, 2);
		set_rows(&moments.now.tables[DROVER_TABLE_WORKER], &worker, 1);
		series_add_image(set, &moments.now);
	}
	CU_ASSERT_EQUAL(counts_store_flush(set), 0);
	series_close(set);
	moments_end(&moments);

	CU_ASSERT_EQUAL(damaged, 1);
	CU_ASSERT_EQUAL(counts_file_last(total, COUNTS_COUNTERS, &last_ms), 0);
	for (int i = 0; i < COUNTS_HISTOGRAMS; i++)
		CU_ASSERT_FALSE(has_counts(directory, 1, (enum counts_part)i));
	for (int i = 1; i <= COUNTS_MODELS_MAX; i++)
		CU_ASSERT_EQUAL(has_counts(directory, i, COUNTS_COUNTERS),
		    i != 1);
	CU_ASSERT_NOT_EQUAL(has_counts(directory, 1000, COUNTS_COUNTERS),
	    has_counts(directory, 1001, COUNTS_COUNTERS));
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "a refused file replaces no other", refused_file_replaces_no_other },
	{ "a removed interface expires", removed_interface_expires },
	{ "the routers are combined", routers_are_combined },
	{ "files are separate and bounded", files_are_separate_and_bounded },
	{ "counts replace an idle model and a damaged file",
	    counts_replace_an_idle_model_and_a_damaged_file },
};

SUITE_MAIN("series_models", tests)
