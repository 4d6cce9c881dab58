/*
 * Test the warnings about a resource that is repaired and runs out again, from
 * the samples of a node to the faults and predictions in the shared state.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/faults/reconcile.h"
#include "core/faults/shortfall.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define STEP_S		5
#define GIB		1073741824.0
#define DISK		"filesystem/models"

static struct faults *faults;
static struct reconciler *leader;
static struct cluster_state *state;
static struct sample sample;
static struct sample_device gpu, disks[2];
static struct backend_status backend;
static int64_t now_ms;
/* The usage of the resource under test, which is one of these metrics. */
static double *percent;
#define GPU_PERCENT	(&gpu.value[DEVICE_METRIC_used_share])
#define DISK_PERCENT	(&disks[0].value[DEVICE_METRIC_used_share])
#define LIMIT_PERCENT	(&backend.value[BACKEND_METRIC_memory_limit_used])
static double disk_bytes;
/* The size of the state directory's disk, relative to that of the store. */
static double state_scale;
/* The usage at which a download ends, or 0. */
static double download_percent;
/* The server holds the GPU's memory. */
static bool is_blamed;
/* The first major warning since the latest call of grow(). */
static struct {
	double	percent;
	int64_t	at_ms;
} warning;

static void
list_consumers(void *context, const char *device, struct consumers *consumers)
{
	(void)context;
	*consumers = (struct consumers){ .count = is_blamed && device[0] != 0,
		.list = { { "ollama", true, backend.server,
		    .bytes = *GPU_PERCENT * GIB } } };
}

static void
begin(double *metric, double start_percent)
{
	faults_free(faults);
	reconcile_free(leader);
	state_drop(state);
	faults = faults_new("n1");
	leader = reconcile_new("n1", NULL);
	state = state_of_level(FEATURE_NEWEST);
	CU_ASSERT_TRUE_FATAL(faults != NULL && leader != NULL && state != NULL);
	culprits_set_source(faults, &(struct culprit_source){ list_consumers,
	    NULL });
	gpu = (struct sample_device){ .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU };
	disks[0] = (struct sample_device){ .name = DISK,
		.kind = DROVER_DEVICE_KIND_FILESYSTEM };
	backend = (struct backend_status){ .name = "ollama", .server = 41,
		.state = DROVER_BACKEND_STATE_UP };
	for (size_t i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	for (size_t i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = disks[0].value[i] = NAN;
	for (size_t i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	sample.devices = disks;
	sample.device_count = 1;
	percent = metric;
	*percent = start_percent;
	disk_bytes = 500 * GIB;
	download_percent = 0;
	is_blamed = false;
}

/* Send the node's report to the leader, and apply the entries that follow. */
static void
lead(void)
{
	const char *report = faults_build_report(faults);
	static struct changes changes;
	static struct made made;
	struct entry entry;
	char request[32];

	if (report != NULL)
		CU_ASSERT_EQUAL_FATAL(reconcile_store_report(leader, "n1",
		    report, strlen(report), now_ms), 0);
	while (reconcile_build_entry(leader, state, now_ms, now_ms, &entry)) {
		int64_t index = state_meta(state)->applied_index + 1;

		snprintf(request, sizeof(request), "r%lld", (long long)index);
		if (entry.request == NULL)
			entry.request = request;
		entry.cluster_ms = entry.wall_ms = now_ms;
		entry.version = ENTRY_VERSION;
		make_entry(&entry, &made);
		CU_ASSERT_EQUAL_FATAL(rules_apply(state, index, 1, &made.entry,
		    &changes), 0);
		CU_ASSERT_EQUAL_FATAL(changes.result.reply, REPLY_OK);
		reconcile_record_result(leader, &changes.result);
		CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
	}
}

static void
step(void)
{
	const struct faults_input seen = { .gpus = &gpu, .gpu_count = 1,
		.backends = &backend, .backend_count = 1 };
	const struct row_fault *fault;

	now_ms += 1000 * STEP_S;
	sample.boottime_ns = sample.wall_ns = now_ms * NS_PER_MS;
	disks[0].value[DEVICE_METRIC_free] = disk_bytes *
	    (1 - *DISK_PERCENT / 100);
	disks[1] = disks[0];
	strcpy(disks[1].name, "filesystem/state");
	disks[1].value[DEVICE_METRIC_free] *= state_scale;
	if (is_blamed)
		gpu.value[DEVICE_METRIC_used] =
		    backend.value[BACKEND_METRIC_memory_gpu] = *percent * GIB;
	faults_sample(faults, &sample, &seen);
	if (download_percent > 0)
		shortfall_check_download(faults, DISK, disk_bytes *
		    fmax(download_percent - *percent, 0) / 100,
		    disks[0].value[DEVICE_METRIC_free]);
	lead();
	STATE_EACH(fault, state, FAULT)
		if (fault_kind_is_predicted((unsigned int)fault->class) &&
		    fault->severity >= DROVER_SEVERITY_MAJOR &&
		    fault->end_ms == 0 && warning.at_ms == 0) {
			warning.percent = *percent;
			warning.at_ms = now_ms;
		}
}

static void
rest(int seconds)
{
	for (int second = 0; second < seconds; second += STEP_S)
		step();
}

/* Rise evenly.  Returns the usage at the first warning, or 100. */
static double
grow(double to, int seconds)
{
	double from = *percent;

	warning.percent = 100;
	warning.at_ms = 0;
	for (int second = STEP_S; second <= seconds; second += STEP_S) {
		*percent = from + (to - from) * second / seconds;
		step();
	}
	return warning.percent;
}

static void
restart(double to)
{
	/* A large process takes seconds to release its memory. */
	*percent -= 10;
	step();
	backend.server++;
	*percent = to;
	rest(600);
}

static struct accuracy
get_accuracy(enum fault_class class)
{
	const struct row_accuracy *row = state_accuracy(state, class);

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	return prediction_accuracy(row);
}

static void
a_fast_leak_is_reported_again(void)
{
	begin(GPU_PERCENT, 2);
	for (int round = 0; round < 2; round++) {
		rest(300);
		*percent = 38;
		CU_ASSERT_TRUE(grow(80, 600) < 80);
		restart(2);
	}
	CU_ASSERT_EQUAL(get_accuracy(FAULT_PREDICTED_GPU_MEM).averted, 2);
}

/* The growth pauses before each restart, as it does during a drain. */
static void
restarts_never_make_a_leak_routine(void)
{
	double *const metrics[] = { GPU_PERCENT, LIMIT_PERCENT };

	for (size_t i = 0; i < ARRAY_SIZE(metrics); i++) {
		struct accuracy accuracy;

		begin(metrics[i], 20);
		is_blamed = percent == GPU_PERCENT;
		rest(600);
		for (int round = 0; round < 5; round++) {
			CU_ASSERT_TRUE(grow(88, 1800) < 85);
			rest(150);
			restart(20);
		}
		accuracy = get_accuracy(FAULT_PREDICTED_BACKEND_MEM);
		CU_ASSERT_EQUAL(accuracy.averted, 5);
		CU_ASSERT_EQUAL(accuracy.misses + accuracy.hits, 0);
	}
}

static void
a_cache_that_rests_for_long_is_still_learned(void)
{
	begin(LIMIT_PERCENT, 20);
	rest(600);
	CU_ASSERT_TRUE(grow(85, 1800) < 85);
	rest(3600);
	restart(20);
	CU_ASSERT_TRUE(grow(85, 1800) > 85);
}

static void
cleanups_by_a_plan_never_make_growth_routine(void)
{
	begin(DISK_PERCENT, 20);
	rest(600);
	for (int round = 0; round < 4; round++) {
		CU_ASSERT_TRUE(grow(88, 1800) < 85);
		rest(round % 2 * 600);
		faults_note_repair(faults);
		*percent = 20;
		rest(600);
	}
}

static void
an_averted_prediction_gets_no_credit_for_a_later_failure(void)
{
	struct accuracy accuracy;

	begin(LIMIT_PERCENT, 20);
	rest(600);
	(void)grow(88, 1800);
	restart(20);
	(void)grow(99, 10);
	rest(60);
	accuracy = get_accuracy(FAULT_PREDICTED_BACKEND_MEM);
	CU_ASSERT_EQUAL(accuracy.averted, 1);
	CU_ASSERT_EQUAL(accuracy.hits, 0);
	CU_ASSERT_EQUAL(accuracy_recall_ppm(&accuracy), 0);
}

/* Nothing explains the release, so the prediction is only withdrawn. */
static void
recall_counts_only_an_open_fault(void)
{
	for (int released = 0; released < 2; released++) {
		struct accuracy accuracy;

		begin(LIMIT_PERCENT, 20);
		rest(600);
		(void)grow(88, 1800);
		if (released) {
			*percent = 20;
			rest(600);
		}
		(void)grow(99, released ? 10 : 300);
		rest(60);
		accuracy = get_accuracy(FAULT_PREDICTED_BACKEND_MEM);
		CU_ASSERT_EQUAL(accuracy.hits, 1);
		CU_ASSERT_EQUAL(accuracy_recall_ppm(&accuracy),
		    released ? 0 : 1000000);
	}
}

static bool
fault_says(enum fault_class class, const char *object, const char *device,
    const char *words)
{
	const struct row_fault *fault = state_fault_of(state, class, object,
	    device);

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	return strstr(fault->text, words) != NULL;
}

static void
a_leak_says_when_it_stops_growing(void)
{
	begin(&gpu.value[DEVICE_METRIC_used], GIB);
	backend.value[BACKEND_METRIC_memory_gpu] = 0;
	for (int round = 1; round <= 2; round++) {
		(void)grow(2 * round * GIB, 1800);
		CU_ASSERT_FALSE(fault_says(FAULT_GPU_VRAMLEAK, "n1", "gpu/0",
		    "stopped"));
		rest(600);
		CU_ASSERT_TRUE(fault_says(FAULT_GPU_VRAMLEAK, "n1", "gpu/0",
		    "has stopped growing"));
	}
}

static void
a_forecast_says_when_its_growth_pauses(void)
{
	begin(LIMIT_PERCENT, 20);
	for (int i = 0; i < 16; i++) {
		rest(600);
		*percent += 4;
	}
	rest(120);
	CU_ASSERT_FALSE(fault_says(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama", "",
	    "no growth"));
	rest(1200);
	CU_ASSERT_TRUE(fault_says(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama", "",
	    "no growth for 2"));
}

static void
begin_small_disk(double start_percent)
{
	begin(DISK_PERCENT, start_percent);
	disk_bytes = GIB;
	rest(600);
}

static void
a_small_disk_is_announced_two_minutes_ahead(void)
{
	static const int minutes[] = { 13, 16, 30, 120 };

	for (size_t i = 0; i < ARRAY_SIZE(minutes); i++)
		for (int start = 5; start <= 45; start += 20) {
			begin_small_disk(start);
			CU_ASSERT_TRUE(grow(80, 60 * minutes[i]) < 80);
			CU_ASSERT_TRUE(now_ms - warning.at_ms >= 110000);
		}
}

static void
growth_that_fits_a_small_disk_causes_no_warning(void)
{
	begin_small_disk(40);
	CU_ASSERT_TRUE(grow(70, 780) > 80);
	begin_small_disk(40);
	download_percent = 77;
	CU_ASSERT_TRUE(grow(77, 780) > 80);
	rest(300);
	CU_ASSERT_EQUAL(warning.at_ms, 0);
	/* This download fits in the disk, but not below its limit. */
	begin_small_disk(40);
	download_percent = 90;
	CU_ASSERT_TRUE(grow(77, 780) < 77);
}

static void
a_download_excuses_only_its_own_disk(void)
{
	for (int shared = 0; shared < 2; shared++) {
		begin_small_disk(40);
		state_scale = shared ? 1 : 0.9;
		sample.device_count = 2;
		rest(600);
		download_percent = 77;
		CU_ASSERT_EQUAL(grow(77, 780) > 80, shared);
	}
}

static void
a_job_on_a_small_disk_is_learned_in_two_runs(void)
{
	begin_small_disk(40);
	for (int run = 0; run < 3; run++) {
		CU_ASSERT_EQUAL(grow(77, 780) > 80, run == 2);
		*percent = 40;
		rest(3600);
	}
}

/* Only trend_has_ended() may interrupt the warning, which then resumes. */
static void
a_dip_is_no_repair(void)
{
	begin(GPU_PERCENT, 38);
	is_blamed = true;
	rest(300);
	CU_ASSERT_TRUE(grow(80, 600) < 80);
	*percent -= 5;
	CU_ASSERT_TRUE(grow(75.35, STEP_S) < 100);
	(void)grow(83, 110);
	CU_ASSERT_TRUE(grow(83.35, STEP_S) < 100);
}

/* The server unloads its model after the keep-alive, and keeps running. */
static void
a_peak_that_is_unloaded_is_learned(void)
{
	double *const metrics[] = { GPU_PERCENT, LIMIT_PERCENT };

	for (size_t i = 0; i < ARRAY_SIZE(metrics); i++) {
		begin(metrics[i], 20);
		is_blamed = percent == GPU_PERCENT;
		rest(600);
		CU_ASSERT_TRUE(grow(85, 1800) < 85);
		rest(300);
		*percent = 20;
		rest(600);
		CU_ASSERT_TRUE(grow(85, 1800) > 85);
	}
}

static void
a_manual_cleanup_does_not_delay_the_next_warning(void)
{
	begin(DISK_PERCENT, 20);
	rest(600);
	for (int round = 0; round < 2; round++) {
		CU_ASSERT_TRUE(grow(92, 1800) < 90);
		rest(300);
		*percent = 20;
		rest(600);
	}
}

static void
a_crash_averts_nothing(void)
{
	static const enum fault_class classes[] = { FAULT_BACKEND_OOM,
		FAULT_BACKEND_CRASH };

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		const struct row_accuracy *row;

		begin(LIMIT_PERCENT, 20);
		rest(600);
		CU_ASSERT_TRUE(grow(88, 1800) < 88);
		faults_confirm(faults, classes[i], "ollama", "", "killed");
		restart(20);
		row = state_accuracy(state, FAULT_PREDICTED_BACKEND_MEM);
		CU_ASSERT_TRUE(row == NULL || row->averted == 0);
	}
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(a_fast_leak_is_reported_again),
	TEST(restarts_never_make_a_leak_routine),
	TEST(a_cache_that_rests_for_long_is_still_learned),
	TEST(cleanups_by_a_plan_never_make_growth_routine),
	TEST(an_averted_prediction_gets_no_credit_for_a_later_failure),
	TEST(recall_counts_only_an_open_fault),
	TEST(a_leak_says_when_it_stops_growing),
	TEST(a_forecast_says_when_its_growth_pauses),
	TEST(a_small_disk_is_announced_two_minutes_ahead),
	TEST(growth_that_fits_a_small_disk_causes_no_warning),
	TEST(a_download_excuses_only_its_own_disk),
	TEST(a_job_on_a_small_disk_is_learned_in_two_runs),
	TEST(a_dip_is_no_repair),
	TEST(a_peak_that_is_unloaded_is_learned),
	TEST(a_manual_cleanup_does_not_delay_the_next_warning),
	TEST(a_crash_averts_nothing),
};

SUITE_MAIN("detect-repair", tests)
