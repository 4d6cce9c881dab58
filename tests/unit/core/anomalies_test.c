/* Test the anomalies that the core's baselines find, and their saved form. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/anomalies.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define STEP_MS		20000
#define HOUR		(3600000 / STEP_MS)

static struct anomalies unusual;
static struct sample sample;
static struct backend_status backend = { .name = "ollama" };
static char directory[SCRATCH_BYTES];
static unsigned int seed;

static struct {
	int		raised, cleared;
	enum fault_class class;
	char		object[FINDING_NAME_MAX], text[160];
} told;

static enum config_detection_anomaly_sensitivity sensitivity;

static void
found(void *user, const struct finding *finding)
{
	(void)user;
	told.raised += finding->edge == FINDING_RAISED;
	told.cleared += finding->edge == FINDING_CLEAR;
	told.class = finding->number;
	snprintf(told.object, sizeof(told.object), "%s", finding->object);
	memcpy(told.text, finding->text, sizeof(told.text));
}

static void
start(void)
{
	memset(&unusual, 0, sizeof(unusual));
	memset(&told, 0, sizeof(told));
	anomalies_start(&unusual, NULL, "n1", directory,
	    &(struct finding_sink){ found, NULL });
}

static double
about(double level)
{
	return level * (0.95 + rand_r(&seed) % 1000 / 10000.0);
}

/*
 * Run with the node's load multiplied by "node", and the backend's by "server".
 * If "server" is 0, there is no backend.
 */
static void
run(int steps, double node, double server)
{
	size_t i;

	for (i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	for (i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	while (steps-- > 0) {
		sample.boottime_ns += STEP_MS * INT64_C(1000000);
		sample.wall_ns = sample.boottime_ns +
		    INT64_C(1800000000000000000);
		sample.node[NODE_METRIC_load1] = about(node);
		sample.node[NODE_METRIC_cpu_busy] = about(4 * node);
		sample.node[NODE_METRIC_disk_read] = about(1e6 * node);
		sample.node[NODE_METRIC_memory_used] = about(40);
		backend.value[BACKEND_METRIC_ttft] = about(200 * server);
		backend.value[BACKEND_METRIC_tpot] = about(20 * server);
		backend.value[BACKEND_METRIC_in_flight] = about(server);
		anomalies_sample(&unusual, &sample, &backend, server > 0,
		    sensitivity);
	}
}

static void
begin(void)
{
	scratch_make(directory, "unusual");
	seed = 1;
	sensitivity = CONFIG_SENSITIVITY_NORMAL;
	start();
	run(48 * HOUR, 1, 1);
	memset(&told, 0, sizeof(told));
}

static void
end(void)
{
	anomalies_stop(&unusual);
	scratch_remove(directory);
}

static void
an_alarm_names_its_metrics_also_after_a_restart(void)
{
	begin();
	anomalies_stop(&unusual);
	start();
	run(HOUR, 1, 1);
	CU_ASSERT_EQUAL(told.raised, 0);
	run(HOUR / 6, 20, 1);
	CU_ASSERT_TRUE(told.raised > 0);
	CU_ASSERT_EQUAL(told.class, FAULT_UNUSUAL);
	CU_ASSERT_STRING_EQUAL(told.object, "n1");
	CU_ASSERT_PTR_NOT_NULL(strstr(told.text, "load average over one"));
	CU_ASSERT_PTR_NOT_NULL(strstr(told.text, "[load1]"));
	CU_ASSERT_PTR_NOT_NULL(strstr(told.text, "(usual "));
	CU_ASSERT_PTR_NULL(strstr(told.text, "memory_used"));
	run(6 * HOUR, 1, 1);
	CU_ASSERT_TRUE(told.cleared > 0 && unusual.alarm_count == 0);
	end();
}

/* Return the smallest rise in load that raises an alarm. */
static double
smallest_rise(enum config_detection_anomaly_sensitivity chosen)
{
	double rise = 0;

	begin();
	sensitivity = chosen;
	while (told.raised == 0 && rise < 1) {
		rise += 0.005;
		run(HOUR / 30, 1 + rise, 0);
	}
	end();
	return rise;
}

static void
higher_sensitivity_reports_smaller_changes(void)
{
	double normal = smallest_rise(CONFIG_SENSITIVITY_NORMAL);

	CU_ASSERT(smallest_rise(CONFIG_SENSITIVITY_HIGH) < normal);
	CU_ASSERT(smallest_rise(CONFIG_SENSITIVITY_LOW) > normal);
}

static void
alarm_of_removed_backend_ends(void)
{
	begin();
	run(HOUR / 15, 1, 20);
	CU_ASSERT_EQUAL(unusual.alarm_count, 1);
	CU_ASSERT_EQUAL(told.class, FAULT_BACKEND_UNUSUAL);
	CU_ASSERT_STRING_EQUAL(told.object, "n1/ollama");
	run(HOUR / 6, 1, 0);
	CU_ASSERT_EQUAL(told.cleared, 1);
	end();
}

static void
only_complete_and_better_baselines_loaded(void)
{
	struct baselines other = { .count = 0 };
	size_t length, cut;
	char *bytes;

	begin();
	bytes = baselines_save(&unusual.baselines, &length);
	CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
	for (cut = 1; cut < length / 2; cut = cut * 3 / 2 + 1)
		CU_ASSERT_EQUAL(baselines_adopt(&other, bytes, cut), -EBADMSG);
	CU_ASSERT_FALSE(baselines_know(&other));
	CU_ASSERT_EQUAL(baselines_adopt(&other, bytes, length), 2);
	CU_ASSERT_TRUE(baselines_know(&other));
	run(HOUR, 1, 1);
	CU_ASSERT_EQUAL(baselines_adopt(&unusual.baselines, bytes, length), 0);
	baselines_free(&other);
	free(bytes);
	end();
}

static void
maximum_number_of_backends_fits_in_frame(void)
{
	struct baselines all = { .count = 0 };
	struct usual_verdict verdict;
	char name[16] = "";
	size_t length;
	int i;

	for (i = 0; i < 2 * BASELINES_MAX; i++) {
		(void)baselines_step(&all, name, 1000, sample.node, &verdict);
		snprintf(name, sizeof(name), "b%d", i);
	}
	CU_ASSERT_EQUAL(all.count, BASELINES_MAX);
	free(baselines_save(&all, &length));
	CU_ASSERT_TRUE(length <= BASELINES_BYTES_MAX);
	baselines_free(&all);
}

static const struct suite_test tests[] = {
	{ "an alarm names its metrics, also after a restart",
	    an_alarm_names_its_metrics_also_after_a_restart },
	{ "a higher sensitivity reports smaller changes",
	    higher_sensitivity_reports_smaller_changes },
	{ "the alarm of a removed backend ends",
	    alarm_of_removed_backend_ends },
	{ "only complete and better baselines are loaded",
	    only_complete_and_better_baselines_loaded },
	{ "the maximum number of backends fits in a frame",
	    maximum_number_of_backends_fits_in_frame },
};

SUITE_MAIN("core-anomalies", tests)
