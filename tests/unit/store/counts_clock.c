/*
 * Set the clock of a recorder in virtual time, and check that the history keeps
 * every request exactly once.
 */
#include <glob.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "lib/util.h"
#include "store/counts.h"
#include "store/flight_reader.h"
#include "store/history.h"
#include "store/series.h"
#include "store/series_parts.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define HOUR_S		INT64_C(3600)
#define DAY_S		(24 * HOUR_S)
#define YEAR_S		(365 * DAY_S)
#define MIDNIGHT_S	(MOMENTS_START_NS / NS_PER_S / DAY_S * DAY_S)
#define START_S		(MIDNIGHT_S + 13 * HOUR_S)
/* The offset of a clock that starts in 1970. */
#define UNSET_S		(-START_S)
#define INTERVAL_S	20
#define MODELS		2

/* What happens to the node while its clock is set. */
enum interruption { NONE, RESTART, REBOOT, POWER_CUT };

static char directory[SCRATCH_BYTES], rrd[SCRATCH_BYTES + 8];
static char log_path[SCRATCH_BYTES + 8];
static struct drover_traffic_row counters[MODELS];
static struct drover_response_time_row ttft;
static struct moments moments;
static struct series_set *set;
static struct flight_log *flight;
/* The true time, and the error of the node's clock. */
static int64_t true_s, offset_s;
static double served[MODELS];
/* The node's own file is slow to create, so most tests do without it. */
static bool has_samples;
static bool is_disk_tight;

static bool
admit_file(void *context, uint64_t bytes)
{
	(void)context;
	return has_samples || bytes < (16 << 20);
}

static bool
admit_copy(void *context, uint64_t bytes)
{
	(void)context;
	(void)bytes;
	return !is_disk_tight;
}

static int64_t
read_clock(void *context)
{
	(void)context;
	return (true_s + offset_s) * NS_PER_S;
}

static void
start_recorder(void)
{
	struct flight_reader *reader;
	struct flight_damage damage;

	CU_ASSERT_EQUAL_FATAL(flight_log_open(&flight, log_path,
	    &(struct flight_limits){ .bytes = 0 }, &damage), 0);
	CU_ASSERT_EQUAL(flight_log_schema(flight, moments.now.schema,
	    moments.now.schema_bytes), 0);
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &(struct series_options){
	    .directory = rrd, .node = "n0", .devices = true,
	    .interval_ms = INTERVAL_S * MS_PER_S, .now_ns = read_clock,
	    .reserve = admit_file, .can_spare = admit_copy }), 0);
	if (flight_reader_open(&reader, log_path) != 0)
		return;
	(void)series_replay(set, reader, series_since(set));
	flight_reader_close(reader);
}

/* Without its directory, the set cannot write what it has in memory. */
static void
stop_recorder(bool crashes)
{
	char hidden[sizeof(rrd) + 8];

	str_setf(hidden, sizeof(hidden), "%s-hidden", rrd);
	CU_ASSERT(!crashes || rename(rrd, hidden) == 0);
	series_close(set);
	CU_ASSERT(!crashes || rename(hidden, rrd) == 0);
	flight_log_close(flight);
}

static void
start(int64_t first_offset_s)
{
	scratch_make(directory, "counts-clock");
	str_setf(rrd, sizeof(rrd), "%s/rrd", directory);
	str_setf(log_path, sizeof(log_path), "%s/flight", directory);
	memset(counters, 0, sizeof(counters));
	memset(&ttft, 0, sizeof(ttft));
	memset(served, 0, sizeof(served));
	moments_begin(&moments, 1, 1, NS_PER_S);
	true_s = START_S;
	offset_s = first_offset_s;
	start_recorder();
}

static void
finish(void)
{
	stop_recorder(false);
	has_samples = is_disk_tight = false;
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
publish(void)
{
	struct flight_record *record;

	flight_image_clear(&moments.now);
	moments.now.moment.wall_ns = read_clock(NULL);
	moments.now.moment.version++;
	add_row(DROVER_TABLE_WORKER, &(struct drover_worker_row){ .sent = 0 });
	add_row(DROVER_TABLE_NODE, &(struct drover_node_row){ .name = "n0",
	    .here = true, .sampled = read_clock(NULL), .cpu_busy = 70 });
	for (int i = 0; i < MODELS; i++)
		if (counters[i].requests > 0)
			add_row(DROVER_TABLE_TRAFFIC, &counters[i]);
	if (ttft.since != 0)
		add_row(DROVER_TABLE_RESPONSE_TIME, &ttft);
	record = flight_record_key(&moments.now, ++moments.step, &moments.bits);
	CU_ASSERT_EQUAL(flight_log_append(flight, record), 0);
	free(record);
	series_add_image(set, &moments.now);
}

/* Only the first model measures its latency. */
static void
serve(int model)
{
	struct drover_traffic_row *row = &counters[model];
	int64_t now_ns = read_clock(NULL) + NS_PER_S / 2;

	served[model]++;
	if (row->requests++ == 0) {
		str_setf(row->model, sizeof(row->model), "m%d", model);
		strcpy(row->node, "n0");
		row->since = now_ns;
	}
	row->updated = now_ns;
	row->tokens += 7;
	if (model != 0)
		return;
	if (ttft.since == 0)
		ttft = (struct drover_response_time_row){ .model = "m0",
			.node = "n0", .measure = "ttft", .since = now_ns };
	ttft.updated = now_ns;
	counts_row_measure(&ttft, 100);
}

/* Serve one request for each of the first models in every interval. */
static void
run(int64_t seconds, int models)
{
	for (; seconds > 0; seconds -= INTERVAL_S) {
		for (int i = 0; i < models; i++)
			serve(i);
		true_s += INTERVAL_S;
		publish();
	}
}

static void
set_clock(int64_t new_offset_s, enum interruption interruption)
{
	/* This request is published only with the new time. */
	if (interruption <= RESTART)
		serve(0);
	if (interruption != NONE)
		stop_recorder(interruption == POWER_CUT);
	if (interruption >= REBOOT) {
		memset(counters, 0, sizeof(counters));
		memset(&ttft, 0, sizeof(ttft));
	}
	true_s += INTERVAL_S;
	offset_s = new_offset_s;
	if (interruption != NONE) {
		moments.now.moment.writer_started_ns++;
		start_recorder();
	}
	publish();
}

/* Return the number of requests, tokens or latencies in a period. */
static double
read_sum(const char *object, const char *metric, int64_t start_s, int64_t end_s)
{
	struct history_counts counts;
	double sum = 0;

	if (history_read_counts(&(struct history_query){ directory, "n0",
	    object, metric, start_s, end_s - start_s, 1 }, &counts) != 0)
		return 0;
	for (int i = 0; i < counts.width; i++)
		sum += counts.values[i];
	history_counts_free(&counts);
	return sum;
}

static bool
is_sum(const char *object, const char *metric, int64_t end_s, double expected)
{
	double sum = read_sum(object, metric, MIDNIGHT_S, end_s);

	if (fabs(sum - expected) < 1e-3)
		return true;
	printf("%s:%s is %f instead of %f\n", object, metric, sum, expected);
	return false;
}

static bool
has_all_requests(int64_t end_s)
{
	double all = served[0] + served[1];

	return is_sum("model/*", "requests", end_s, all) &&
	    is_sum("model/*", "tokens", end_s, 7 * all) &&
	    is_sum("model/m0", "requests", end_s, served[0]) &&
	    is_sum("model/m0", "ttft", end_s, served[0]) &&
	    is_sum("model/m1", "requests", end_s, served[1]);
}

/* Check that the first ten minutes are still where they were recorded. */
static bool
has_early_history(void)
{
	struct history_curve curve;
	bool found = history_read_series(&(struct history_query){ directory,
	    "n0", "node", "cpu_busy", START_S, 600, 3 }, INT64_MAX / NS_PER_S,
	    &curve) == 0;

	if (found) {
		found = fabs(curve.columns[0].mean - 70) < 1e-6;
		history_free(&curve);
	}
	if (has_samples && !found) {
		printf("the early samples are missing\n");
		return false;
	}
	return is_sum("model/m0", "requests", START_S + 600, 29);
}

/* The second model is used only while the clock is wrong. */
static void
check_wrong_clock(int64_t wrong_s, int64_t seconds, enum interruption before,
    enum interruption after)
{
	/* Up to a day, the counts stay at the time that the clock showed. */
	int64_t ahead_s = wrong_s > 0 && wrong_s < DAY_S ? wrong_s : 0;
	bool agrees;

	has_samples = llabs(wrong_s) > YEAR_S && seconds > 600;
	start(0);
	run(INTERVAL_S, 0);
	run(1500, 1);
	set_clock(wrong_s, before);
	run(seconds, 2);
	set_clock(0, after);
	run(100, 1);
	set_clock(0, RESTART);
	run(100, 1);
	run(100, 0);
	agrees = has_all_requests(true_s + ahead_s + 60) && has_early_history();
	if (!agrees)
		printf("offset %lld s for %lld s, interruptions %d and %d\n",
		    (long long)wrong_s, (long long)seconds, before, after);
	CU_ASSERT(agrees);
	finish();
}

static void
wrong_clock_is_corrected(void)
{
	static const int64_t offsets_s[] = { -30, 30, -300, 300, -3 * HOUR_S,
		3 * HOUR_S, -3 * DAY_S, 3 * DAY_S, -5 * YEAR_S, 5 * YEAR_S,
		UNSET_S };

	/* All combinations would take minutes, so rotate through them. */
	for (size_t i = 0; i < ARRAY_SIZE(offsets_s); i++) {
		check_wrong_clock(offsets_s[i], 100, (i + 1) % 4, i % 3);
		check_wrong_clock(offsets_s[i], 1500, (i + 3) % 4, (i + 2) % 3);
	}
}

static void
clock_stays_behind(void)
{
	start(0);
	run(INTERVAL_S, 0);
	run(900, 1);
	set_clock(-2 * HOUR_S, NONE);
	run(1000, 2);
	/* Nothing is left in memory, so a crash loses nothing. */
	set_clock(offset_s, POWER_CUT);
	run(100, 2);
	run(100, 0);
	CU_ASSERT(has_all_requests(true_s));
	run(2 * HOUR_S - 1500, 0);
	run(900, 2);
	CU_ASSERT(has_all_requests(true_s + offset_s + 60));
	finish();
}

static void
short_range_shows_repeated_minutes(void)
{
	start(0);
	run(INTERVAL_S, 0);
	run(600, 1);
	set_clock(-300, NONE);
	run(60, 1);
	CU_ASSERT_DOUBLE_EQUAL(read_sum("model/m0", "requests",
	    START_S + INTERVAL_S, true_s + offset_s + 1), served[0], 1e-3);
	finish();
}

static void
first_start_with_unset_clock(void)
{
	start(UNSET_S);
	run(INTERVAL_S, 0);
	run(900, 2);
	set_clock(0, NONE);
	run(900, 1);
	CU_ASSERT(has_all_requests(true_s + 60));
	finish();
}

static size_t
count_copies(void)
{
	char pattern[sizeof(rrd) + 32];
	glob_t found = { 0 };
	size_t count;

	str_setf(pattern, sizeof(pattern), "%s/@*/*/*.before.*", rrd);
	(void)glob(pattern, 0, NULL, &found);
	count = found.gl_pathc;
	globfree(&found);
	return count;
}

static void
shut_down(int64_t seconds)
{
	true_s += seconds;
	set_clock(offset_s, REBOOT);
}

static void
long_shutdown_is_not_undone(void)
{
	double before;

	start(0);
	run(INTERVAL_S, 0);
	run(900, 2);
	before = served[0];
	shut_down(3 * DAY_S);
	run(900, 2);
	CU_ASSERT(count_copies() > 0);
	/* Neither error of the clock may move the counts since the shutdown. */
	set_clock(UNSET_S, REBOOT);
	run(100, 2);
	set_clock(0, NONE);
	set_clock(YEAR_S, NONE);
	run(900, 2);
	set_clock(0, NONE);
	CU_ASSERT(has_all_requests(true_s + 60));
	CU_ASSERT(is_sum("model/m0", "requests", START_S + DAY_S, before));
	for (int day = 0; day < 4; day++)
		shut_down(DAY_S);
	CU_ASSERT_EQUAL(count_copies(), 0);
	CU_ASSERT(has_all_requests(true_s + 60));
	finish();
}

static void
shutdown_needs_no_space(void)
{
	is_disk_tight = true;
	start(0);
	run(INTERVAL_S, 0);
	run(1500, 1);
	shut_down(14 * DAY_S);
	run(900, 2);
	CU_ASSERT_EQUAL(count_copies(), 0);
	CU_ASSERT(has_all_requests(true_s + 60));
	finish();
}

static void
two_leaps_are_undone(void)
{
	has_samples = true;
	start(0);
	run(INTERVAL_S, 0);
	run(1500, 1);
	for (int years = 2; years <= 4; years += 2) {
		set_clock(years * YEAR_S, NONE);
		run(900, 2);
	}
	set_clock(0, NONE);
	CU_ASSERT(has_all_requests(true_s + 60));
	CU_ASSERT(has_early_history());
	finish();
}

/* Record some history, and then let the clock leap ahead by five years. */
static void
start_with_leap(void)
{
	start(0);
	run(INTERVAL_S, 0);
	run(1500, 1);
	set_clock(5 * YEAR_S, NONE);
	run(900, 1);
	(void)series_flush(set, NULL);
}

/* Call a function with each copy and with the file that it was made from. */
static void
visit_copies(void (*visit)(const char *copy, const char *original))
{
	char path[PATH_MAX];
	glob_t found = { 0 };
	const char *copy;

	str_setf(path, sizeof(path), "%s/*/*.before.*[0-9]", rrd);
	(void)glob(path, 0, NULL, &found);
	str_setf(path, sizeof(path), "%s/*/*/*.before.*[0-9]", rrd);
	CU_ASSERT_EQUAL(glob(path, GLOB_APPEND, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		copy = found.gl_pathv[i];
		str_setf(path, sizeof(path), "%.*s",
		    (int)(strstr(copy, ".before.") - copy), copy);
		visit(copy, path);
	}
	globfree(&found);
}

static void
delete_original(const char *copy, const char *original)
{
	(void)copy;
	CU_ASSERT_EQUAL(unlink(original), 0);
}

/* A crash between the two renames leaves a copy without its original. */
static void
copy_without_original_is_put_back(void)
{
	has_samples = true;
	start_with_leap();
	visit_copies(delete_original);
	set_clock(0, NONE);
	CU_ASSERT_EQUAL(count_copies(), 0);
	CU_ASSERT(has_early_history());
	finish();
}

/* An update fails if its undo file cannot be written, as on a full disk. */
static void
block_updates(const char *copy, const char *original)
{
	char undo[PATH_MAX];

	(void)original;
	str_setf(undo, sizeof(undo), "%s.part.undo", copy);
	CU_ASSERT_EQUAL(mkdir(undo, 0700), 0);
}

static void
unwritable_copy_is_put_back(void)
{
	start_with_leap();
	visit_copies(block_updates);
	set_clock(0, NONE);
	CU_ASSERT(has_early_history());
	finish();
}

/* Keep the files under other names, so that a rename can be undone. */
static void
link_files(const char *copy, const char *original)
{
	const char *paths[] = { copy, original };
	char kept[PATH_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		str_setf(kept, sizeof(kept), "%s.kept", paths[i]);
		CU_ASSERT_EQUAL(link(paths[i], kept), 0);
	}
}

static void
restore_link(struct series_set *visited, const char *kept, void *context)
{
	char path[PATH_MAX];

	(void)visited;
	(void)context;
	if (!str_has_suffix(kept, ".kept"))
		return;
	str_setf(path, sizeof(path), "%.*s",
	    (int)(strlen(kept) - strlen(".kept")), kept);
	CU_ASSERT_EQUAL(rename(kept, path), 0);
}

/* A crash precedes the renames that put the copies back. */
static void
interrupted_rewind_counts_once(void)
{
	start_with_leap();
	visit_copies(link_files);
	series_leap_check(set, true_s);
	series_visit_files(set, restore_link, NULL);
	set_clock(0, POWER_CUT);
	run(100, 0);
	(void)series_flush(set, NULL);
	CU_ASSERT(has_all_requests(true_s + 60));
	finish();
}

static void
rename_with_suffix(const char *path, const char *from, const char *to)
{
	char old[PATH_MAX], new[PATH_MAX];

	str_setf(old, sizeof(old), "%s%s", path, from);
	str_setf(new, sizeof(new), "%s%s", path, to);
	CU_ASSERT_EQUAL(rename(old, new), 0);
}

static void
hide_copy(const char *copy, const char *original)
{
	(void)original;
	rename_with_suffix(copy, "", ".0");
}

static void
reveal_copy(const char *hidden, const char *original)
{
	char copy[PATH_MAX];

	(void)original;
	str_set(copy, sizeof(copy), hidden);
	*strrchr(copy, '.') = '\0';
	rename_with_suffix(copy, ".0", "");
}

/* An older version ignores the copies, and starts new files instead. */
static void
stale_copy_does_not_replace_newer_counts(void)
{
	int64_t from_s;
	double recent;

	start_with_leap();
	visit_copies(hide_copy);
	set_clock(0, REBOOT);
	run(2 * HOUR_S, 1);
	from_s = true_s / 600 * 600 - HOUR_S;
	recent = read_sum("model/m0", "requests", from_s, from_s + 1800);
	CU_ASSERT(recent > 0);
	visit_copies(reveal_copy);
	set_clock(0, RESTART);
	CU_ASSERT_DOUBLE_EQUAL(read_sum("model/m0", "requests", from_s,
	    from_s + 1800), recent, 1e-3);
	finish();
}

static void
add_partial_copy(const char *copy, const char *original)
{
	char partial[PATH_MAX];

	str_setf(partial, sizeof(partial), "%s.part", copy);
	CU_ASSERT_EQUAL(link(original, partial), 0);
}

static void
partial_copy_is_deleted(void)
{
	size_t complete;

	start_with_leap();
	complete = count_copies();
	visit_copies(add_partial_copy);
	set_clock(offset_s, RESTART);
	CU_ASSERT_EQUAL(count_copies(), complete);
	finish();
}

static const struct suite_test tests[] = {
	{ "a crash while copies are put back counts nothing twice",
	    interrupted_rewind_counts_once },
	{ "a wrong clock is corrected", wrong_clock_is_corrected },
	{ "a clock stays behind", clock_stays_behind },
	{ "a short range shows repeated minutes",
	    short_range_shows_repeated_minutes },
	{ "the first start has an unset clock", first_start_with_unset_clock },
	{ "a long shutdown is not undone", long_shutdown_is_not_undone },
	{ "a shutdown needs no space", shutdown_needs_no_space },
	{ "two leaps are undone", two_leaps_are_undone },
	{ "a copy without its original is put back",
	    copy_without_original_is_put_back },
	{ "an unwritable copy is put back", unwritable_copy_is_put_back },
	{ "a stale copy does not replace newer counts",
	    stale_copy_does_not_replace_newer_counts },
	{ "a partial copy is deleted", partial_copy_is_deleted },
};

SUITE_MAIN("counts and the clock", tests)
