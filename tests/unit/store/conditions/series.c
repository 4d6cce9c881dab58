/* The time series: their rows, files, errors and expiry. */
#include <fcntl.h>

#include "store/series_header.h"
#include "tests/unit/store/conditions/scene.h"

#define DISK	"rrd/n0/disk.rrd"

/* A gauge and a counter. */
static struct flight_column columns[] = { { .name = "a" },
	{ .name = "b", .offset = sizeof(double) } };
static bool counters[] = { false, true };
static const struct series_metrics metrics = { .columns = columns,
	.counters = counters, .count = 2 };

static struct series *series;
static int64_t clock_s;		/* since START_S */
static bool has_space;
static uint64_t reserved_bytes;
static char complaints[512];

static int64_t
read_clock(void *context)
{
	(void)context;
	return START_NS + clock_s * NS_PER_S;
}

static void
record_complaint(void *context, int error, const char *file, const char *what)
{
	size_t used = strlen(complaints);

	(void)context;
	str_fmt(complaints + used, sizeof(complaints) - used, "%s %s: %s;",
	    error == 0 ? "ok" : "bad", file, what);
}

static bool
reserve_space(void *context, uint64_t bytes)
{
	(void)context;
	reserved_bytes = bytes;
	return has_space;
}

static void
empty_set(void)
{
	scene_make();
	CU_ASSERT_FATAL(series_open(&scene.set, &(struct series_options){
	    .directory = path_to("rrd"), .node = "n0", .batch = 1000,
	    .now_ns = read_clock, .complain = record_complaint,
	    .reserve = reserve_space }) == 0);
	scene.set->scratch = calloc(SERIES_SOURCES_MAX, sizeof(double));
	series = NULL;
	clock_s = 0;
	has_space = true;
	complaints[0] = '\0';
}

static void
add_sample(int64_t at_s, double gauge, double counter)
{
	clock_s = at_s;
	if (series == NULL)
		series = series_find(scene.set, "n0/disk", SERIES_DEVICE,
		    &metrics);
	series_add_row(scene.set, series, &metrics,
	    (const unsigned char *)(double[]){ gauge, counter },
	    read_clock(NULL));
}

/* Add samples that make the row at "at_s" complete. */
static void
add_row(int64_t at_s)
{
	add_sample(at_s, 7, 0);
	add_sample(at_s + 1, 7, 0);
}

static const char *
buffered_rows(void)
{
	static char text[256];
	const struct waiting_row *row = series->waiting;
	size_t used = 0;

	text[0] = '\0';
	for (size_t i = 0; i < series->waiting_count; i++, row++) {
		str_fmt(text + used, sizeof(text) - used, "%d=%g,%g ",
		    (int)(row->time - START_S), fmax(row->values[0], -1),
		    fmax(row->values[1], -1));
		used = strlen(text);
	}
	return text;
}

/* Each gauge is the time of its sample, and -1 stands for an unknown value. */
static void
samples_are_combined_into_rows(void)
{
	static const struct {
		int		 interval_s;
		struct { int at_s; double counter; } samples[5];
		const char	*rows;
	} cases[] = {
		/* A value counts for each second until the next sample. */
		{ 1, { { 2, 0 }, { 10, 4 }, { 11, 5 }, { 18, 20 }, { 21, 0 } },
		    "10=2.88889,-1 20=13.1,2 " },
		{ 1, { { 5, 4 }, { 15, 4 }, { 25, 3 }, { 35, 0 } },
		    "10=5,-1 20=15,0 30=25,-1 " },
		{ 1, { { 5, 0 }, { 15, NAN }, { 25, 9 }, { 35, 0 } },
		    "10=5,-1 20=15,-1 30=25,-1 " },
		/* A gap, and the same pause as the configured interval. */
		{ 1, { { 5, 0 }, { 25, 40 }, { 35, 0 } }, "10=5,-1 30=25,-1 " },
		{ 7, { { 5, 0 }, { 25, 40 }, { 35, 0 } },
		    "10=5,-1 20=5,-1 30=25,2 " },
		{ 7, { { 5, 0 }, { 35, 60 }, { 45, 0 } }, "10=5,-1 40=35,-1 " },
		/* The clock is set back. */
		{ 1, { { 5, 0 }, { 15, 0 }, { 25, 0 }, { 12, 0 }, { 22, 0 } },
		    "10=5,-1 20=12,-1 " },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		empty_set();
		series_set_interval(scene.set, cases[i].interval_s * MS_PER_S);
		for (int j = 0; j < 5 && cases[i].samples[j].at_s != 0; j++)
			add_sample(cases[i].samples[j].at_s,
			    cases[i].samples[j].at_s,
			    cases[i].samples[j].counter);
		CHECK_TEXT(cases[i].rows, buffered_rows());
	}
}

static int64_t
last_update_s(const char *name)
{
	struct series_header header;
	int64_t last_s;

	if (series_header_read(path_to(name), &header) != 0)
		return -1;
	last_s = header.last - START_S;
	series_header_free(&header);
	return last_s;
}

static void
existing_file(void)
{
	empty_set();
	create_rrd(DISK, START_S);
}

static double
last_row_written(void)
{
	add_row(10);
	(void)series_flush(scene.set, "n0");
	return (double)last_update_s(DISK);
}

static void
interrupt_batch(void)
{
	struct series_header header;

	CHECK(0, series_header_read(path_to(DISK), &header));
	CHECK(0, series_header_arm(path_to(DISK), header.bytes_used));
	series_header_free(&header);
	flip_byte(path_to(DISK), 0);
}

static void
problems_with_file_are_reported(void)
{
	BASELINE(10, existing_file, last_row_written);
	CHECK_TEXT("", complaints);
	CHECK(false, exists(DISK ".undo"));
	VARY(10, interrupt_batch());
	CHECK_TEXT("ok n0/disk: rolled back an unfinished batch; rewriting it "
	    "from the flight log;", complaints);
	VARY(10, flip_byte(path_to(DISK), 0));
	CHECK_TEXT("bad n0/disk: not a valid RRD file; renamed with suffix "
	    ".damaged;", complaints);
	VARY(10, add_sample(1, 0, 0), flip_byte(path_to(DISK), 0));
	CHECK(true, exists(DISK ".damaged.1"));
	VARY(10, add_sample(1, 0, 0), unlink(path_to(DISK)));
	CHECK_TEXT("", complaints);
	VARY(10, has_space = false);
	VARY(20, create_rrd(DISK, START_S + 20));
	CHECK(0, series->waiting_count);
}

static void
error_and_recovery_are_each_reported_once(void)
{
	struct stat status;

	empty_set();
	has_space = false;
	for (int i = 1; i <= 361; i++)
		add_row(10 * i);
	CHECK(0, series_flush(scene.set, "n"));
	CHECK(0, series_flush(scene.set, "n1"));
	CHECK(-EFBIG, series_flush(scene.set, "n0"));
	CHECK(360, series->waiting_count);
	CHECK(START_S + 20, series->waiting[0].time);
	CHECK(1360, series->due);
	CHECK(-EFBIG, series_flush(scene.set, NULL));
	has_space = true;
	CHECK(0, series_flush(scene.set, NULL));
	CHECK(360, scene.set->rows);
	add_row(3620);
	CHECK(0, series_flush(scene.set, NULL));
	CHECK_TEXT("bad n0/disk: not created, because store.size is too small;"
	    "ok n0/disk: writes have resumed;", complaints);
	CHECK(0, stat(path_to(DISK), &status));
	CHECK(0640, status.st_mode & 0777);
	/* The estimate allows for six more data sources, but no header. */
	CU_ASSERT_DOUBLE_EQUAL(reserved_bytes / 4.0, status.st_size, 4096);
}

static void
buffered_row(void)
{
	existing_file();
	add_row(1000);
	series->due = 3;
}

static double
last_row_after_another(void)
{
	add_row(1010);
	return (double)last_update_s(DISK);
}

static double
last_row_after_closing(void)
{
	series_close(scene.set);
	scene.set = NULL;
	return (double)last_update_s(DISK);
}

static void
rows_are_written_when_due(void)
{
	BASELINE(0, buffered_row, last_row_after_another);
	VARY(1010, series->due = 2);
	VARY(1010, series->due = 1);

	BASELINE(1000, buffered_row, last_row_after_closing);
	VARY(0, series->kind = SERIES_REMOTE);
	VARY(1000, clock_s = 1000 - SERIES_FUTURE_S);
	VARY(0, clock_s = 1000 - SERIES_FUTURE_S - 1);
}

static void
values_keep_six_decimals(void)
{
	static const double cases[][2] = { { 0, 0 }, { 0.000001, 0.000001 },
		{ 0.0000004, 0 }, { -2.5, -2.5 }, { 100.25, 100.25 },
		{ 999999999.5, 999999999.5 }, { 1000000000.25, 1e9 },
		{ 9e17, 9e17 }, { 1e18, NAN }, { -INFINITY, NAN } };
	struct history_query query = { .node = "n0", .object = "disk",
		.metric = "a", .start_s = START_S, .column_s = 10,
		.columns = 1 };
	double read;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		existing_file();
		add_sample(10, cases[i][0], 0);
		add_sample(11, 0, 0);
		CHECK(0, series_flush(scene.set, NULL));
		query.directory = path_to("");
		CHECK(0, history_read_series(&query, INT64_MAX, &scene.curve));
		read = scene.curve.columns[0].mean;
		CU_ASSERT(isnan(cases[i][1]) ? isnan(read) :
		    fabs(read - cases[i][1]) <= 1e-14 * fabs(cases[i][1]));
	}
}

/* The file is more than a day ahead, and has refused rows for 590 s. */
static void
file_in_future(void)
{
	empty_set();
	create_rrd(DISK, START_S + 86401);
	add_sample(0, 0, 0);
	series->blocked_s = 590;
}

static double
is_parked(void)
{
	series_clock_check(scene.set, series, START_S);
	CHECK(series->file == NULL, complaints[0] != '\0');
	return exists(DISK "." SERIES_PARKED ".1");
}

static void
parked_file(void)
{
	existing_file();
	create_rrd(DISK "." SERIES_PARKED ".8", START_S + 3600);
	clock_s = 3600 - SERIES_FUTURE_S;
}

static double
last_update_after_start(void)
{
	add_sample(clock_s, 0, 0);
	return (double)last_update_s(DISK);
}

static void
future_file_is_parked_and_restored(void)
{
	BASELINE(true, file_in_future, is_parked);
	CHECK_TEXT("bad n0/disk: last update is in the future; renamed with "
	    "suffix .ahead;", complaints);
	VARY(false, series->blocked_s--);
	VARY(false, series->file->last--);
	CHECK(0, series->blocked_s);
	VARY(true, clock_s = SERIES_FUTURE_S);
	VARY(false, clock_s = SERIES_FUTURE_S + 1);

	BASELINE(3600, parked_file, last_update_after_start);
	CHECK_TEXT("ok n0/disk: restored, because the clock was corrected;",
	    complaints);
	CHECK(0, last_update_s(DISK ".behind.1"));
	VARY(0, clock_s--);
	VARY(1, create_rrd(DISK, START_S + 1));
	VARY(3600, unlink(path_to(DISK)));
}

#define NIC	"rrd/n0/nic-br0.rrd"
#define WEEK_S	(WEEK_MS / MS_PER_S)

static void
interface_gone_for_a_week(void)
{
	existing_file();
	create_rrd(NIC, START_S);
	clock_s = WEEK_S + 1;
	scene.set->expired_s = START_S + clock_s - 3600;
}

static void
record_interface(int64_t sampled_s)
{
	series_find(scene.set, "n0/nic/br0", SERIES_DEVICE,
	    &metrics)->sampled_ns = START_NS + sampled_s * NS_PER_S;
}

static double
interface_is_kept(void)
{
	write_file(NIC ".undo", "", 0);
	series_expire(scene.set, read_clock(NULL));
	CHECK(true, exists(DISK));
	CHECK(exists(NIC), exists(NIC ".undo"));
	return exists(NIC);
}

static void
removed_interface_expires_at_hourly_check(void)
{
	BASELINE(false, interface_gone_for_a_week, interface_is_kept);
	VARY(true, create_rrd(NIC, START_S + 1));
	VARY(true, scene.set->expired_s++);
	CHECK(START_S + clock_s - 3599, scene.set->expired_s);
	VARY(false, scene.set->expired_s -= 3599);
	VARY(true, scene.set->expired_s -= 3600);
	VARY(true, scene.set->expired_s += 3601);
	CHECK(START_S + clock_s, scene.set->expired_s);
	VARY(true, record_interface(1));
	VARY(false, record_interface(0),
	    series_find(scene.set, "n0/disk", SERIES_DEVICE, &metrics));
	CHECK(1, scene.set->count);
}

static void
plain_file(void)
{
	scene_make();
	create_rrd(DISK, START_S);
}

static double
header_status(void)
{
	struct series_header header;
	int error = series_header_read(path_to(DISK), &header);

	series_header_free(&header);
	return error;
}

static void
resize_file(const char *name, int change)
{
	struct stat status;

	CHECK(0, stat(path_to(name), &status));
	CHECK(0, truncate(path_to(name), status.st_size + change));
}

static double
status_after_rollback(void)
{
	CHECK(1, series_header_undo(path_to(DISK)));
	CHECK(0, series_header_undo(path_to(DISK)));
	return header_status();
}

static void
interrupted_file(void)
{
	plain_file();
	interrupt_batch();
}

static void
header_and_undo_file_are_validated(void)
{
	BASELINE(0, plain_file, header_status);
	CHECK(-EUCLEAN, series_header_arm(path_to(DISK), 1 << 20));
	CHECK(-ENOENT, series_header_arm(path_to("missing"), 8));
	/* Both the undo file and its name must reach the disk. */
	for (int syncs = 0; syncs < 2; syncs++) {
		syncs_left = syncs;
		CHECK(-EIO, series_header_arm(path_to(DISK), 8));
		CHECK(false, exists(DISK ".undo"));
	}
	CHECK(0, series_header_disarm(path_to(DISK)));
	VARY(-EUCLEAN, flip_byte(path_to(DISK), 3));
	VARY(-EUCLEAN, flip_byte(path_to(DISK), 7));
	VARY(-EUCLEAN, flip_byte(path_to(DISK), 31));
	VARY(-EUCLEAN, flip_byte(path_to(DISK), 33));
	VARY(-EUCLEAN, flip_byte(path_to(DISK), 39));
	VARY(-EUCLEAN, resize_file(DISK, 8));
	VARY(-EUCLEAN, resize_file(DISK, -8));
	VARY(-EUCLEAN, write_file(DISK, "RRD", 4));

	BASELINE(0, interrupted_file, status_after_rollback);
	VARY(-EUCLEAN, flip_byte(path_to(DISK ".undo"), 0));
	VARY(-EUCLEAN, flip_byte(path_to(DISK ".undo"), 8));
	VARY(-EUCLEAN, flip_byte(path_to(DISK ".undo"), 16));
	VARY(-EUCLEAN, resize_file(DISK ".undo", -1));
	VARY(-EUCLEAN, write_file(DISK ".undo", "", 0));
	VARY(-ENOENT, unlink(path_to(DISK)));
}

/* The file has the four hours up to START_S. */
static void
any_range_of_hours_is_read(void)
{
	double a[3], b[3], missing[3], mean;
	const struct series_hours wanted[] = { { "a", "AVERAGE", a },
		{ "b", "AVERAGE", b }, { "c", "AVERAGE", missing },
		{ "a", "MAX", missing } };

	scene_make();
	fill_rrd(DISK, START_S - 5 * 3600, START_S);
	for (int end = -5; end <= 4; end++) {
		CHECK(0, series_hours_read(path_to(DISK), START_S + end * 3600,
		    3, wanted, ARRAY_SIZE(wanted)));
		for (int i = 0, hour = end - 2; i < 3; i++, hour++) {
			mean = hour > -4 && hour <= 0 ? hour * 3600 - 1795 :
			    NAN;
			CHECK(mean, a[i]);
			CHECK(-mean, b[i]);
			CHECK(NAN, missing[i]);
		}
	}
	a[0] = 1;
	CHECK(-ENOENT, series_hours_read(path_to("missing"), START_S, 3, wanted,
	    1));
	CHECK(NAN, a[0]);
}

static void
names_are_made_safe(void)
{
	char path[64], other[64];

	CHECK(0, series_path("d", "n0", "gpu/0 a:b\tc\037!", path,
	    sizeof(path)));
	CHECK_TEXT("d/n0/gpu-0-a-b-c-!.rrd", path);
	CHECK(-ENAMETOOLONG, series_path("d", "n0", "node", path, 13));
	CHECK(0, series_path("d", "n0", "model/Q3.5:\200b", path,
	    sizeof(path)));
	CU_ASSERT(str_has_prefix(path, "d/@cluster/model-q3.5--b-"));
	CHECK(0, series_path("d", "n1", "model/q3.5-\200b", other,
	    sizeof(other)));
	CU_ASSERT_STRING_NOT_EQUAL(path, other);
	CHECK(0, series_path("d", "n0", "model/*", path, sizeof(path)));
	CU_ASSERT(str_has_prefix(path, "d/@cluster/model-all-"));
}

static void
write_at_time(const char *name, time_t modified_s)
{
	write_file(name, "", 0);
	CHECK(0, utimensat(AT_FDCWD, path_to(name), (struct timespec[]){
	    { modified_s, 0 }, { modified_s, 0 } }, 0));
}

static void
least_recent_model_makes_way(void)
{
	char victim[PATH_MAX];

	scene_make();
	CHECK(true, series_models_admit(path_to("rrd"), "m*", 0, 0, victim));
	write_at_time("rrd/m1", 300);
	write_at_time("rrd/m2", 200);
	write_at_time("rrd/m3", 400);
	CHECK(true, series_models_admit(path_to("rrd"), "m*", 4, 999, victim));
	CHECK_TEXT("", victim);
	CHECK(true, series_models_admit(path_to("rrd"), "m*", 3, 999, victim));
	CHECK_TEXT(path_to("rrd/m2"), victim);
	CHECK(false, series_models_admit(path_to("rrd"), "m*", 3, 200, victim));
}

/* A member last heard from n1 at second 0, and has one of its rows open. */
static void
silent_node(void)
{
	struct drover_node_row *row;

	empty_set();
	scene.set->options.devices = true;
	create_rrd("rrd/n0/node.rrd", START_S);
	CHECK(0, symlink("n0", path_to("rrd/n1")));
	row = row_at(DROVER_TABLE_NODE, 0);
	str_set(row->name, sizeof(row->name), "n1");
	row->sampled = START_NS + NS_PER_S;
	IMAGE.moment.wall_ns = START_NS;
	series_add_image(scene.set, &IMAGE);
	clock_s = 90;
}

static double
rows_written(void)
{
	IMAGE.moment.wall_ns = read_clock(NULL);
	series_add_image(scene.set, &IMAGE);
	return (double)scene.set->rows;
}

static void
last_row_of_silent_node_is_written(void)
{
	BASELINE(1, silent_node, rows_written);
	VARY(0, clock_s--);
	VARY(1, scene.set->settled_s = START_S + 60);
	VARY(0, scene.set->settled_s = START_S + 61);
}

const struct suite_test series_tests[] = {
	{ "samples are combined into rows", samples_are_combined_into_rows },
	{ "problems with a file are reported",
	    problems_with_file_are_reported },
	{ "an error and its recovery are each reported once",
	    error_and_recovery_are_each_reported_once },
	{ "rows are written when they are due", rows_are_written_when_due },
	{ "values keep six decimals", values_keep_six_decimals },
	{ "a file in the future is parked and restored",
	    future_file_is_parked_and_restored },
	{ "a removed interface expires at the hourly check",
	    removed_interface_expires_at_hourly_check },
	{ "the header and the undo file are validated",
	    header_and_undo_file_are_validated },
	{ "any range of hours is read", any_range_of_hours_is_read },
	{ "names are made safe", names_are_made_safe },
	{ "the least recent model makes way", least_recent_model_makes_way },
	{ "the last row of a silent node is written",
	    last_row_of_silent_node_is_written },
	{ NULL, NULL }
};
