/*
 * Check that history queries read short ranges from the flight log and longer
 * ones from the RRD files, and that the history survives disturbances.
 */
#include <errno.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <drover/rows.h>

#include "recorder/retention.h"
#include "store/flight_files.h"
#include "store/flight_log.h"
#include "store/flight_reader.h"
#include "store/history.h"
#include "store/recorder_message.h"
#include "store/series.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define SECOND_NS	INT64_C(1000000000)
#define FIRST_S		(MOMENTS_START_NS / SECOND_NS)
#define STEPS		2000

static char directory[SCRATCH_BYTES];
static double busy[STEPS + 1], errors[STEPS + 1];

static int64_t
far_ahead(void *context)
{
	(void)context;
	return MOMENTS_START_NS + 86400 * SECOND_NS;
}

static struct series_set *
open_series(void)
{
	struct series_options options = { .node = "n00", .devices = true,
		.batch = 6, .now_ns = far_ahead };
	char path[SCRATCH_BYTES + 8];
	struct series_set *set;

	snprintf(path, sizeof(path), "%s/rrd", directory);
	options.directory = path;
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	return set;
}

static void
record(void)
{
	struct flight_limits limits = { .file_ns = 600 * SECOND_NS };
	struct flight_damage damage;
	const struct drover_device_row *device;
	struct series_set *set;
	struct flight_log *log;
	struct moments moments;
	char path[SCRATCH_BYTES + 8];

	scratch_make(directory, "history");
	snprintf(path, sizeof(path), "%s/flight", directory);
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&log, path, &limits, &damage),
	    0);
	set = open_series();
	moments_begin(&moments, 9, 1, SECOND_NS);
	moments.mild = true;
	while (moments.step < STEPS) {
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
		series_add_image(set, flight_log_image(log));
		device = (const void *)flight_row(
		    &moments.now.tables[DROVER_TABLE_DEVICE], 0);
		busy[moments.step] = device->busy;
		errors[moments.step] = device->in_errors;
	}
	series_close(set);
	flight_log_close(log);
	moments_end(&moments);
}

static int
read_curve(const char *object, const char *metric, int64_t from_s,
    int64_t column_s, int columns, struct history_curve *curve)
{
	const struct history_query query = { .directory = directory,
		.node = "n00", .object = object, .metric = metric,
		.start_s = FIRST_S + from_s, .column_s = column_s,
		.columns = columns };

	return history_read(&query, curve);
}

static void
short_ranges_come_from_flight_log(void)
{
	struct history_curve curve;
	int i, wrong = 0;

	record();
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 1, 1, 600,
	    &curve), 0);
	CU_ASSERT_TRUE(curve.flight);
	CU_ASSERT_EQUAL(curve.step_s, 1);
	for (i = 0; i < 600; i++)
		wrong += isnan(busy[i + 1]) ? !isnan(curve.columns[i].mean) :
		    curve.columns[i].mean != busy[i + 1];
	CU_ASSERT_EQUAL(wrong, 0);
	history_free(&curve);
	/* A counter is returned as a rate, which is NaN after a reset. */
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "in_errors", 1, 1, 600,
	    &curve), 0);
	for (i = 1, wrong = 0; i < 600; i++)
		wrong += errors[i + 1] < errors[i] ?
		    !isnan(curve.columns[i].mean) :
		    curve.columns[i].mean != errors[i + 1] - errors[i];
	CU_ASSERT_EQUAL(wrong, 0);
	history_free(&curve);
	scratch_remove(directory);
}

static void
long_ranges_come_from_rrd_files(void)
{
	struct history_curve curve;
	double sum = 0, least = INFINITY, most = -INFINITY;
	int i, samples = 0;

	record();
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 0, 60, 30,
	    &curve), 0);
	CU_ASSERT_FALSE(curve.flight);
	CU_ASSERT_EQUAL(curve.step_s, 60);
	/* Check the eleventh minute, which is built from 10 s averages. */
	for (i = 601; i <= 660; i++)
		if (!isnan(busy[i])) {
			sum += busy[i];
			samples++;
			least = fmin(least, busy[i]);
			most = fmax(most, busy[i]);
		}
	CU_ASSERT_TRUE(fabs(curve.columns[10].mean - sum / samples) < 5);
	CU_ASSERT_TRUE(curve.columns[10].min >= least - 1e-6 &&
	    curve.columns[10].min <= curve.columns[10].mean);
	CU_ASSERT_TRUE(curve.columns[10].max <= most + 1e-6 &&
	    curve.columns[10].max >= curve.columns[10].mean);
	history_free(&curve);
	scratch_remove(directory);
}

static void
missing_data_reported(void)
{
	struct history_curve curve;

	record();
	CU_ASSERT_EQUAL(read_curve("disk/sdb", "busy", 1, 1, 60, &curve),
	    -ENOENT);
	CU_ASSERT_EQUAL(read_curve("disk/sda", "nonsense", 1, 1, 60,
	    &curve), -EINVAL);
	CU_ASSERT_EQUAL(read_curve("disk/sda", "busy", -90000, 60, 60,
	    &curve), 0);
	CU_ASSERT_TRUE(isnan(curve.columns[0].mean));
	history_free(&curve);
	CU_ASSERT_EQUAL(read_curve("../../etc", "busy", 0, 60, 60, &curve),
	    -ENOENT);
	CU_ASSERT_EQUAL(read_curve("disk/sda", "busy", 0, 0, 60, &curve),
	    -EINVAL);
	scratch_remove(directory);
}

static void
long_interval_leaves_no_gaps(void)
{
	struct flight_damage damage;
	struct history_curve curve;
	struct flight_log *log;
	struct moments moments;
	char path[SCRATCH_BYTES + 8];
	int wrong = 0;

	scratch_make(directory, "history");
	snprintf(path, sizeof(path), "%s/flight", directory);
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&log, path,
	    &(struct flight_limits){ .bytes = 0 }, &damage), 0);
	moments_begin(&moments, 9, 1, 30 * SECOND_NS);
	while (moments.step < 12) {
		/* The seventh sample is missing. */
		if (moments.step == 6)
			moments.now.moment.wall_ns += 30 * SECOND_NS;
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
	}
	flight_log_close(log);
	moments_end(&moments);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "in_errors", 40, 10, 30,
	    &curve), 0);
	for (int i = 0; i < curve.count; i++)
		wrong += (isnan(curve.columns[i].mean) != 0) !=
		    (i > 14 && i < 20);
	CU_ASSERT_EQUAL(wrong, 0);
	history_free(&curve);
	scratch_remove(directory);
}

static struct flight_log *
open_log(const struct flight_limits *limits, char path[SCRATCH_BYTES + 8])
{
	struct flight_damage damage;
	struct flight_log *log;

	scratch_make(directory, "history");
	snprintf(path, SCRATCH_BYTES + 8, "%s/flight", directory);
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&log, path, limits, &damage), 0);
	return log;
}

static bool
shows_step(const struct history_curve *curve, int second, int step)
{
	double mean = curve->columns[second].mean;

	return isnan(busy[step]) ? isnan(mean) != 0 : mean == busy[step];
}

/* The node is idle from second 10 to 46, and stalls from 50 to 70. */
static void
check_idle_time(uint64_t seed)
{
	char path[SCRATCH_BYTES + 8];
	struct flight_log *log = open_log(&(struct flight_limits){ 0 }, path);
	const struct drover_device_row *device;
	struct history_curve curve;
	struct moments moments;

	moments_begin(&moments, seed, 1, SECOND_NS);
	moments.mild = moments.is_local = true;
	/* Count the seconds from a slow tick. */
	moments.now.moment.wall_ns += 5 * SECOND_NS;
	while (moments.step < 22) {
		moments.now.moment.wall_ns += SECOND_NS * (moments.step == 18 ?
		    19 : moments.step == 13 ? 5 : moments.step >= 10 &&
		    moments.step < 13 ? 9 : 0);
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
		device = (const void *)flight_row(
		    &moments.now.tables[DROVER_TABLE_DEVICE], 0);
		busy[moments.step] = device->busy;
	}
	flight_log_close(log);
	moments_end(&moments);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 5, 1, 72, &curve),
	    0);
	for (int i = 11; i <= 45; i++)
		CU_ASSERT(shows_step(&curve, i, i > 40 ? 13 :
		    10 + (i - 1) / 10));
	CU_ASSERT(shows_step(&curve, 46, 14));
	for (int i = 51; i < 70; i++)
		CU_ASSERT(isnan(curve.columns[i].mean));
	history_free(&curve);
	scratch_remove(directory);
}

/* A value often stays the same for a step, so try several series. */
static void
idle_time_leaves_no_gaps(void)
{
	for (uint64_t seed = 1; seed <= 8; seed++)
		check_idle_time(seed);
}

/* The node wakes at second 27, and is busy until it is idle again at 34. */
static void
idle_time_counts_in_the_means(void)
{
	static const int seconds[] = { 5, 15, 25, 27, 28, 29, 30, 31, 32, 33,
		34, 35, 45, 55, 65 };
	struct history_curve curve;
	struct drover_device_row *device;
	struct drover_node_row *node;
	struct series_set *set;
	struct moments moments;

	scratch_make(directory, "history");
	set = open_series();
	series_set_interval(set, 1000);
	moments_begin(&moments, 9, 1, SECOND_NS);
	moments.mild = true;
	free(moments_next(&moments));
	node = (void *)flight_row(&moments.now.tables[DROVER_TABLE_NODE], 0);
	device = (void *)flight_row(&moments.now.tables[DROVER_TABLE_DEVICE],
	    0);
	for (size_t i = 0; i < sizeof(seconds) / sizeof(*seconds); i++) {
		node->sampled = moments.now.moment.wall_ns =
		    MOMENTS_START_NS + seconds[i] * SECOND_NS;
		node->cpu_busy = device->busy =
		    seconds[i] >= 27 && seconds[i] < 34 ? 100 : 0;
		node->memory_used = seconds[i] < 29 || seconds[i] == 45 ?
		    seconds[i] : NAN;
		series_add_image(set, &moments.now);
	}
	series_close(set);
	moments_end(&moments);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 0, 60, 1, &curve),
	    0);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[0].mean, 700.0 / 60, 1e-6);
	history_free(&curve);
	CU_ASSERT_EQUAL_FATAL(read_curve("node", "cpu_busy", 10, 10, 4, &curve),
	    0);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[0].mean, 0, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[1].mean, 40, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[2].mean, 30, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(curve.columns[3].mean, 0, 1e-6);
	history_free(&curve);
	/* A value spreads neither to the next slow tick nor to unknown time. */
	CU_ASSERT_EQUAL_FATAL(read_curve("node", "memory_used", 10, 10, 5,
	    &curve), 0);
	CU_ASSERT(curve.columns[0].mean == 15 && curve.columns[3].mean == 45);
	CU_ASSERT(isnan(curve.columns[2].mean) && isnan(curve.columns[4].mean));
	history_free(&curve);
	scratch_remove(directory);
}

static void
fast_clock_deletes_no_history(void)
{
	const int64_t year_ns = 365 * 86400 * SECOND_NS;
	char path[SCRATCH_BYTES + 8];
	struct flight_log *log = open_log(&(struct flight_limits){
	    .age_ns = 7 * 86400 * SECOND_NS, .file_ns = 10 * SECOND_NS }, path);
	struct history_curve curve;
	struct moments moments;

	moments_begin(&moments, 9, 1, SECOND_NS);
	while (moments.step < 50) {
		if (moments.step == 30)
			moments.now.moment.wall_ns += year_ns;
		if (moments.step == 35)
			moments.now.moment.wall_ns -= year_ns;
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
		flight_log_prune(log);
	}
	flight_log_close(log);
	moments_end(&moments);
	CU_ASSERT_EQUAL(read_curve("disk/sda", "busy", 1, 1, 5, &curve), 0);
	history_free(&curve);
	scratch_remove(directory);
}

static void
replay_skips_pruned_files(void)
{
	struct flight_limits limits = { .file_ns = 10 * SECOND_NS };
	char path[SCRATCH_BYTES + 8];
	struct flight_log *log = open_log(&limits, path);
	struct flight_reader *reader;
	struct moments moments;

	moments_begin(&moments, 9, 1, SECOND_NS);
	while (moments.step < 35)
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
	CU_ASSERT_EQUAL_FATAL(flight_reader_open(&reader, path), 0);
	CU_ASSERT_EQUAL(flight_reader_next(reader), 1);
	limits.bytes = 1;
	flight_log_limit(log, &limits);
	flight_log_prune(log);
	while (flight_reader_next(reader) == 1)
		continue;
	CU_ASSERT_EQUAL(flight_reader_step(reader), 35);
	CU_ASSERT_EQUAL(flight_reader_damaged(reader), 0);
	flight_reader_close(reader);
	flight_log_close(log);
	moments_end(&moments);
	scratch_remove(directory);
}

/* On a full disk, no new file can be started that would trigger the pruning. */
static void
lower_limit_frees_space_at_once(void)
{
	static struct config config = { .store.flight_size_bytes = 16 << 20 };
	char path[SCRATCH_BYTES + 8], name[FLIGHT_NAME_BYTES], oldest[PATH_MAX];
	struct retention retention = { .state_directory = directory,
		.flight = open_log(&(struct flight_limits){
		    .file_ns = 10 * SECOND_NS }, path) };
	struct flight_files files;
	struct moments moments;

	moments_begin(&moments, 9, 1, SECOND_NS);
	while (moments.step < 25)
		CU_ASSERT_EQUAL(moments_append(&moments, retention.flight), 0);
	CU_ASSERT_EQUAL_FATAL(flight_files_list(&files, path), 0);
	CU_ASSERT_EQUAL_FATAL(files.count, 3);
	flight_file_name(&files.files[0], name);
	flight_files_free(&files);
	snprintf(oldest, sizeof(oldest), "%s/%s", path, name);
	CU_ASSERT_EQUAL(truncate(oldest, 20 << 20), 0);

	CU_ASSERT_TRUE(retention_apply(&retention, &config));
	CU_ASSERT_EQUAL(flight_files_list(&files, path), 0);
	CU_ASSERT_EQUAL(files.count, 2);
	flight_files_free(&files);
	flight_log_close(retention.flight);
	moments_end(&moments);
	scratch_remove(directory);
}

/* The copies after a long shutdown must not shorten the flight log. */
static void
copies_leave_space_for_flight_log(void)
{
	static struct config config = { .store.size_bytes = 256 << 20,
		.store.flight_size_bytes = 16 << 20 };
	struct retention retention = { .state_directory = directory };
	struct statvfs disk;
	uint64_t free_bytes;

	scratch_make(directory, "history");
	CU_ASSERT_EQUAL_FATAL(statvfs(directory, &disk), 0);
	free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	/* A scratch directory on a small file system has nothing to spare. */
	CU_ASSERT(retention_can_spare(&retention, &config, 32 << 20) ||
	    free_bytes < (UINT64_C(2) << 30));
	config.store.flight_size_bytes = 150 << 20;
	CU_ASSERT_FALSE(retention_can_spare(&retention, &config, 32 << 20));
	config.store.size_bytes = 0;
	CU_ASSERT_FALSE(retention_can_spare(&retention, &config,
	    (uint64_t)disk.f_blocks * disk.f_frsize));
	scratch_remove(directory);
}

static void
on_alarm(int number)
{
	(void)number;
}

/* The signals would end a call that blocks, and must not affect the others. */
static void
flush_by_stalled_recorder_times_out(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	scratch_make(directory, "history");
	snprintf(address.sun_path, sizeof(address.sun_path),
	    "%.90s/" RECORDER_SOCKET, directory);
	CU_ASSERT_EQUAL_FATAL(bind(listener, (struct sockaddr *)&address,
	    sizeof(address)), 0);
	CU_ASSERT_EQUAL(listen(listener, 1), 0);
	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
	setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 5000 }, { 0, 5000 } },
	    NULL);
	for (int i = 0; i < 4; i++)
		CU_ASSERT_EQUAL(recorder_flush(directory, 30), -ETIMEDOUT);
	setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 0 }, { 0, 0 } }, NULL);
	close(listener);
	scratch_remove(directory);
}

static void
curve_continues_after_fast_clock(void)
{
	char path[SCRATCH_BYTES + 8];
	struct flight_log *log = open_log(&(struct flight_limits){ 0 }, path);
	struct history_curve curve;
	struct moments moments;

	moments_begin(&moments, 9, 1, SECOND_NS);
	moments.mild = true;
	while (moments.step < 60) {
		if (moments.step == 20)
			moments.now.moment.wall_ns += 7200 * SECOND_NS;
		if (moments.step == 30)
			moments.now.moment.wall_ns -= 7200 * SECOND_NS;
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
	}
	flight_log_close(log);
	moments_end(&moments);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 1, 10, 6, &curve),
	    0);
	for (int i = 0; i < curve.count; i++)
		CU_ASSERT_EQUAL(isnan(curve.columns[i].mean) != 0, i == 2);
	history_free(&curve);
	scratch_remove(directory);
}

static void
series_replace_a_corrupt_flight_file(void)
{
	char path[PATH_MAX], name[FLIGHT_NAME_BYTES];
	struct history_curve curve;
	struct flight_files files;

	record();
	snprintf(path, sizeof(path), "%s/flight", directory);
	CU_ASSERT_EQUAL_FATAL(flight_files_list(&files, path), 0);
	flight_file_name(&files.files[1], name);
	flight_files_free(&files);
	snprintf(path, sizeof(path), "%s/flight/%s", directory, name);
	CU_ASSERT_EQUAL(truncate(path, 0), 0);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 720, 10, 30,
	    &curve), 0);
	CU_ASSERT_FALSE(curve.flight);
	CU_ASSERT_FALSE(isnan(curve.columns[0].mean));
	history_free(&curve);
	scratch_remove(directory);
}

/* Without requests, the replay goes further back for the sake of the counts. */
static void
count_request(struct moments *moments)
{
	struct flight_table *table = &moments->now.tables[DROVER_TABLE_TRAFFIC];

	CU_ASSERT_EQUAL_FATAL(flight_table_resize(table, 1), 0);
	*(struct drover_traffic_row *)(void *)flight_row(table, 0) =
	    (struct drover_traffic_row){ .header.generation = 1, .model = "m",
	    .node = "n00", .since = MOMENTS_START_NS,
	    .updated = moments->now.moment.wall_ns, .requests = moments->step };
}

/* Add the images from from_s on, in which the disk appears after 400 s. */
static void
add_late_device(struct series_set *set, int64_t from_s)
{
	struct moments moments;
	struct drover_device_row *row;

	moments_begin(&moments, 9, 1, SECOND_NS);
	moments.mild = true;
	while (moments.step < 700) {
		free(moments_next(&moments));
		row = (void *)flight_row(
		    &moments.now.tables[DROVER_TABLE_DEVICE], 0);
		row->header.generation = moments.step >= 400;
		count_request(&moments);
		if (moments.now.moment.wall_ns >= from_s * SECOND_NS)
			series_add_image(set, &moments.now);
		if (moments.step == 100)
			CU_ASSERT_EQUAL(series_flush(set, "n00"), 0);
	}
	moments_end(&moments);
}

static void
new_device_keeps_its_rows_across_a_restart(void)
{
	char path[SCRATCH_BYTES + 8];
	const struct series_options options = { .directory = path,
		.node = "n00", .devices = true, .now_ns = far_ahead };
	struct history_curve curve;
	struct series_set *set;

	scratch_make(directory, "history");
	snprintf(path, sizeof(path), "%s/rrd", directory);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	add_late_device(set, 0);
	series_close(set);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	add_late_device(set, series_since(set) / SECOND_NS);
	CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
	series_close(set);
	CU_ASSERT_EQUAL_FATAL(read_curve("disk/sda", "busy", 420, 60, 4,
	    &curve), 0);
	for (int i = 0; i < curve.count; i++)
		CU_ASSERT_FALSE(isnan(curve.columns[i].mean));
	history_free(&curve);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "short ranges come from the flight log",
	    short_ranges_come_from_flight_log },
	{ "long ranges come from the RRD files",
	    long_ranges_come_from_rrd_files },
	{ "a long interval leaves no gaps", long_interval_leaves_no_gaps },
	{ "idle time leaves no gaps", idle_time_leaves_no_gaps },
	{ "idle time counts in the means", idle_time_counts_in_the_means },
	{ "missing data is reported", missing_data_reported },
	{ "a fast clock deletes no history", fast_clock_deletes_no_history },
	{ "a replay skips pruned files", replay_skips_pruned_files },
	{ "a lower limit frees space at once",
	    lower_limit_frees_space_at_once },
	{ "copies leave space for the flight log",
	    copies_leave_space_for_flight_log },
	{ "a flush by a stalled recorder times out",
	    flush_by_stalled_recorder_times_out },
	{ "a curve continues after a fast clock",
	    curve_continues_after_fast_clock },
	{ "the series replace a corrupt flight log file",
	    series_replace_a_corrupt_flight_file },
	{ "a new device keeps its rows across a restart",
	    new_device_keeps_its_rows_across_a_restart },
};

SUITE_MAIN("history", tests)
