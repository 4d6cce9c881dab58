/* Check capacity forecasts, from the nodes' RRD files to droverctl's output. */
#include <errno.h>
#include <math.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "capacity.h"
#include "core/capacity/outlook.h"
#include "store/history.h"
#include "store/series_header.h"
#include "tests/unit/capacity/recorded.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define NODES_MAX	(OUTLOOK_NODES + 3)
#define HOUR_S		(RECORDED_NOW_S / SERIES_HOUR_S * SERIES_HOUR_S)

static char scratch[SCRATCH_BYTES], directory[SCRATCH_BYTES + 8];
static struct outlook_node nodes[NODES_MAX];
static struct outlook *outlook;
static size_t count;
static char *printed;

static void
record(const struct recorded *recorded, size_t many)
{
	scratch_make(scratch, "capacity");
	snprintf(directory, sizeof(directory), "%s/rrd", scratch);
	CU_ASSERT_EQUAL_FATAL(mkdir(directory, 0700), 0);
	for (count = 0; count < many; count++)
		CU_ASSERT_EQUAL_FATAL(recorded_write(directory,
		    &recorded[count], &nodes[count]), 0);
}

static void
forget(void)
{
	outlook_free(outlook);
	free(printed);
	outlook = NULL;
	printed = NULL;
}

static void
look(void)
{
	size_t length;
	json_t *answer;
	FILE *stream;

	forget();
	CU_ASSERT_EQUAL_FATAL(outlook_make(&(struct outlook_query){ directory,
	    nodes, count, true, RECORDED_NOW_S, SEASON_WEEK }, &outlook), 0);
	answer = outlook_json(outlook, true);
	stream = open_memstream(&printed, &length);
	capacity_print(stream, answer);
	fclose(stream);
	json_decref(answer);
}

static void
finish(void)
{
	if (CU_get_number_of_failures() > 0 && printed != NULL)
		fputs(printed, stderr);
	forget();
	scratch_remove(scratch);
}

#define SAYS(text)	CU_ASSERT_PTR_NOT_NULL(strstr(printed, text))

static double
peak_of(enum outlook_resource resource)
{
	const struct season_forecast *forecast =
	    &outlook->parts[resource].cluster.forecast;

	CU_ASSERT_EQUAL_FATAL(forecast->hours, SEASON_WEEK);
	return forecast->peak[SEASON_WEEK - 1].expected;
}

static void
hourly_values_match_librrd(void)
{
	double means[100], highs[100], none[100];
	const struct series_hours wanted[] = {
		{ "in_flight", "AVERAGE", means },
		{ "in_flight", "MAX", highs }, { "nothing", "MAX", none } };
	struct history_curve curve;
	char path[PATH_MAX];
	int i, known = 0;

	record(&(struct recorded){ "n1", 3, 0.2, 3, 0.1, 50, 0 }, 1);
	snprintf(path, sizeof(path), "%s/n1/node.rrd", directory);
	CU_ASSERT_EQUAL(series_hours_read(path, HOUR_S, 100, wanted, 3), 0);
	CU_ASSERT_EQUAL_FATAL(history_read(&(struct history_query){ scratch,
	    "n1", "node", "in_flight", HOUR_S - 100 * SERIES_HOUR_S,
	    SERIES_HOUR_S, 100 }, &curve), 0);
	for (i = 0; i < 100; i++) {
		CU_ASSERT(isnan(none[i]));
		CU_ASSERT(!isnan(means[i]) == !isnan(curve.columns[i].mean));
		known += fabs(means[i] - curve.columns[i].mean) < 1e-9 &&
		    fabs(highs[i] - curve.columns[i].max) < 1e-9;
	}
	CU_ASSERT(known >= 66);
	history_free(&curve);
	CU_ASSERT_EQUAL(truncate(path, 100000), 0);
	CU_ASSERT_EQUAL(series_hours_read(path, HOUR_S, 100, wanted, 3),
	    -EUCLEAN);
	CU_ASSERT(isnan(means[50]));
	finish();
}

static void
one_node_disk_fills_before_cluster(void)
{
	static const struct recorded cluster[] = {
		{ "n1", 16, 0, 2, 0, 30, 0 }, { "n2", 16, 0.06, 2, 0, 83, 4 } };

	record(cluster, 2);
	look();
	SAYS("first limit: disk of n2, in 3 d");
	/* Usage reaches 1108 GiB within the week, which is 95 % of 1167 GiB. */
	SAYS("recommended: 167 GiB more disk on n2");
	CU_ASSERT_EQUAL(outlook->parts[OUTLOOK_DISK].cluster.earliest, -1);
	CU_ASSERT_DOUBLE_EQUAL(peak_of(OUTLOOK_DISK) / RECORDED_GIB, 1410, 5);
	CU_ASSERT_DOUBLE_EQUAL(peak_of(OUTLOOK_MEMORY) / RECORDED_GIB, 64, 0.1);
	/* Simulate a model that has just filled n1's disk. */
	nodes[0].now[OUTLOOK_DISK] = 3;
	look();
	SAYS("first limit: disk of n1, now");
	finish();
}

static void
growing_demand_needs_more_slots(void)
{
	static const struct recorded cluster[] = {
		{ "n1", 16, 0, 3.5, 0.2, 30, 0 },
		{ "n2", 16, 0, 3.5, 0.2, 30, 0 } };

	record(cluster, 2);
	look();
	CU_ASSERT_DOUBLE_EQUAL(peak_of(OUTLOOK_SLOTS), 9.5, 0.2);
	SAYS("first limit: slots, in 3 d");
	SAYS("recommended: 2 more slots");
	CU_ASSERT_DOUBLE_EQUAL(outlook->parts[OUTLOOK_TOKENS].cluster.limit,
	    8 * 50, 0.1);
	nodes[1].serving = false;
	look();
	SAYS("recommended: 6 more slots");
	nodes[1].serving = true;
	nodes[1].size[OUTLOOK_SLOTS] = NAN;
	look();
	SAYS("no known limit is reached within 7 d");
	SAYS("the slot count of n2 is unknown");
	finish();
}

static void
cluster_history_survives_node_replacement(void)
{
	static const struct recorded cluster[] = { { "n1", 16, 0, 2, 0, 30, 0 },
		{ "new", 2, 0, 1, 0, 30, 0 }, { "old", 16, 2, 1, 0, 99, 0 } };

	record(cluster, 3);
	count = 2;
	look();
	CU_ASSERT_DOUBLE_EQUAL(peak_of(OUTLOOK_REQUESTS), 6, 0.1);
	SAYS("new has too little history for 7 d");
	CU_ASSERT_PTR_NULL(outlook_first(outlook));
	finish();
}

static void
only_fullest_nodes_kept(void)
{
	record(&(struct recorded){ "n0", 1, 0, 2, 0, 30, 0 }, 1);
	for (; count < NODES_MAX; count++) {
		nodes[count] = nodes[0];
		snprintf(nodes[count].name, sizeof(nodes[0].name), "m%zu",
		    count);
		nodes[count].now[OUTLOOK_DISK] = count == 5 ? 1 : 4;
	}
	look();
	SAYS("first limit: disk of m5, now");
	SAYS("m1, m10, m2 and 7 more have no series here");
	SAYS("reached later and not listed: 2");
	SAYS("1 d of history; a forecast needs at least 3 d");
	finish();
}

static void
hours_with_most_nodes_missing_unknown(void)
{
	static double node[SEASON_HISTORY], total[SEASON_HISTORY];
	static struct demand demand;
	int i, hour;

	for (i = 0; i < 3; i++) {
		for (hour = 0; hour < SEASON_HISTORY; hour++)
			node[hour] = 1;
		node[10] = i < 1 ? NAN : 1.5;
		node[20] = i < 2 ? NAN : 1;
		node[SEASON_HISTORY - 1] = i < 1 ? NAN : 1;
		demand_add(&demand, node);
	}
	demand_total(&demand, total);
	CU_ASSERT_EQUAL(total[10], 3);
	CU_ASSERT(isnan(total[20]));
	CU_ASSERT_EQUAL(total[SEASON_HISTORY - 2], 3);
	CU_ASSERT(isnan(total[SEASON_HISTORY - 1]));
}

static void
unlisted_limits_counted_for_each_resource(void)
{
	/* Only one node has a GPU, so GPU memory has no cluster total. */
	json_t *response = json_loads("{\"resources\":["
	    "{\"resource\":\"memory\",\"nodes_reaching\":3},"
	    "{\"resource\":\"memory\",\"node\":\"n1\",\"reached\":1},"
	    "{\"resource\":\"gpu_memory\",\"node\":\"n1\",\"reached\":1}]}",
	    0, NULL);
	char notes[CAPACITY_NOTES][CAPACITY_LINE_BYTES];
	int last = capacity_notes(response, notes) - 1;

	CU_ASSERT_FATAL(last >= 0);
	CU_ASSERT_STRING_EQUAL(notes[last],
	    "limits reached later and not listed: 2");
	json_decref(response);
}

static double
forecast_in(const char *zone, int hour)
{
	setenv("TZ", zone, 1);
	tzset();
	look();
	return outlook->parts[OUTLOOK_SLOTS].cluster.forecast.value[hour].
	    expected;
}

static void
pattern_follows_local_clock(void)
{
	double later;

	record(&(struct recorded){ "n1", 16, 0, 2, 0, 30, 0 }, 1);
	/* At this time of day, the load rises by 0.2 slots in an hour. */
	later = forecast_in("UTC0", 97);
	/* Summer time began just now, or begins tomorrow. */
	CU_ASSERT_DOUBLE_EQUAL(forecast_in("AAA0BBB,J324/23,J365", 96), later,
	    0.08);
	CU_ASSERT_DOUBLE_EQUAL(forecast_in("AAA0BBB,J326,J365", 96), later,
	    0.08);
	CU_ASSERT(forecast_in("UTC0", 96) < later - 0.16);
	finish();
}

static const struct suite_test tests[] = {
	{ "the pattern follows the local clock",
	    pattern_follows_local_clock },
	{ "unlisted limits are counted for each resource",
	    unlisted_limits_counted_for_each_resource },
	{"hourly values match librrd", hourly_values_match_librrd},
	{"one node's disk fills before the cluster's",
	    one_node_disk_fills_before_cluster},
	{"growing demand needs more slots", growing_demand_needs_more_slots},
	{"cluster history survives node replacement",
	    cluster_history_survives_node_replacement},
	{"only the fullest nodes are kept", only_fullest_nodes_kept},
	{"hours with most nodes missing are unknown",
	    hours_with_most_nodes_missing_unknown},
};
SUITE_MAIN("capacity-outlook", tests)
