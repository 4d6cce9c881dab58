/* Test whom a shortage of memory is blamed on, and what a restart preserves. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/faults/reconcile_parts.h"
#include "lib/util.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define STEP_S		10
#define GIB		1073741824.0

enum { SERVER, OTHER, USERS };
enum { HOST, GPU, MEMORIES };

static struct faults *faults;
static struct sample sample;
static struct sample_device gpu;
static struct backend_model replica = { .name = "large" };
static struct backend_status backend;
/* Each memory has 100 GiB. */
static double used_gib[MEMORIES][USERS];
static bool is_identified;

static void
list_consumers(void *context, const char *device, struct consumers *consumers)
{
	const double *gib = used_gib[device[0] == '\0' ? HOST : GPU];

	(void)context;
	*consumers = (struct consumers){ .count = USERS, .list = {
		{ "ollama", is_identified, 41, .bytes = gib[SERVER] * GIB },
		{ "backup", false, 42, .bytes = gib[OTHER] * GIB } } };
}

static void
begin(void)
{
	is_identified = true;
	faults_free(faults);
	faults = faults_new("n1");
	CU_ASSERT_PTR_NOT_NULL_FATAL(faults);
	culprits_set_source(faults, &(struct culprit_source){ list_consumers,
	    NULL });
	gpu = (struct sample_device){ .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU };
	backend = (struct backend_status){ .name = "ollama", .server = 41,
		.state = DROVER_BACKEND_STATE_UP, .models = &replica,
		.model_count = 1 };
	replica.state = DROVER_MODEL_STATE_STORED;
	for (size_t i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	for (size_t i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = NAN;
	for (size_t i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	sample.node[NODE_METRIC_memory_total] = 100 * GIB;
	for (int i = 0; i < MEMORIES; i++) {
		used_gib[i][SERVER] = 25;
		used_gib[i][OTHER] = 5;
	}
}

/* Add this many GiB to a quantity, evenly over the given time. */
static void
grow(double *quantity, double gib, int seconds)
{
	const struct faults_input seen = { .gpus = &gpu, .gpu_count = 1,
		.backends = &backend, .backend_count = 1 };

	for (int second = 0; second < seconds; second += STEP_S) {
		*quantity += gib * STEP_S / seconds;
		sample.boottime_ns += STEP_S * NS_PER_S;
		sample.node[NODE_METRIC_memory_used] = used_gib[HOST][SERVER] +
		    used_gib[HOST][OTHER];
		gpu.value[DEVICE_METRIC_used_share] = used_gib[GPU][SERVER] +
		    used_gib[GPU][OTHER];
		gpu.value[DEVICE_METRIC_used] =
		    gpu.value[DEVICE_METRIC_used_share] * GIB;
		faults_sample(faults, &sample, &seen);
	}
}

static void
rest(int seconds)
{
	grow(&used_gib[HOST][OTHER], 0, seconds);
}

/* Assert that there is one finding, and return it. */
static const struct finding_standing *
expect(enum fault_class class, const char *object, const char *words)
{
	const struct finding_standing *standing = faults->findings.standing;

	CU_ASSERT_EQUAL_FATAL(faults->findings.standing_count, 1);
	CU_ASSERT_EQUAL(standing->class, class);
	CU_ASSERT_STRING_EQUAL(standing->place.object, object);
	CU_ASSERT_FALSE(standing->shadow);
	CU_ASSERT_PTR_NOT_NULL(strstr(standing->text, words));
	return standing;
}

static void
a_leaking_server_gets_its_own_fault(void)
{
	for (int memory = 0; memory < MEMORIES; memory++) {
		begin();
		rest(600);
		grow(&used_gib[memory][SERVER], 55, 7200);
		expect(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama",
		    "ollama (pid 41) has grown");
		grow(&used_gib[memory][SERVER], -55, STEP_S);
		CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	}
}

/* Fill a prompt cache, in a control group as large as the machine. */
static void
fill_cache(int gib, double limit_gib, double other_gib)
{
	begin();
	backend.prompt_cache.limit_bytes = limit_gib * GIB;
	backend.prompt_cache.group_bytes = 100 * GIB;
	rest(600);
	for (int i = 0; i < gib; i++) {
		backend.prompt_cache.bytes += GIB;
		backend.value[BACKEND_METRIC_memory_limit_used] =
		    ++used_gib[HOST][SERVER];
		grow(&used_gib[HOST][OTHER], other_gib / gib, 130);
	}
}

static void
a_prompt_cache_that_will_fit_is_no_leak(void)
{
	fill_cache(55, 55, 0);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	rest(7200);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	fill_cache(55, 80, 0);
	expect(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama", "memory");
	fill_cache(55, 8, 0);
	expect(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama", "memory");
	fill_cache(20, 20, 40);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "backup (pid 42) has grown");
}

static void
a_large_server_is_not_blamed_for_another_program(void)
{
	for (int memory = 0; memory < MEMORIES; memory++) {
		begin();
		used_gib[memory][SERVER] = 55;
		rest(600);
		grow(&used_gib[memory][OTHER], 32, 7200);
		expect(memory == HOST ? FAULT_PREDICTED_NODE_MEM :
		    FAULT_PREDICTED_GPU_MEM, "n1", "backup (pid 42) has grown");
	}
}

static void
a_fault_lasts_while_any_memory_runs_out(void)
{
	begin();
	rest(600);
	for (int i = 0; i < 55; i++) {
		grow(&used_gib[HOST][SERVER], 1, 60);
		grow(&used_gib[GPU][SERVER], 1, 60);
	}
	grow(&used_gib[HOST][SERVER], -50, STEP_S);
	expect(FAULT_PREDICTED_BACKEND_MEM, "n1/ollama", "GPU memory");
}

/* A second detector reports the full memory just after the load. */
static void
a_culprit_stays_named_after_a_model_load(void)
{
	const double step_gib = 34.5 / 40;

	begin();
	used_gib[GPU][SERVER] = 60;
	rest(600);
	grow(&used_gib[GPU][OTHER], 37 * step_gib, 37 * STEP_S);
	expect(FAULT_PREDICTED_GPU_MEM, "n1", "backup (pid 42) has grown");
	replica.state = DROVER_MODEL_STATE_LOADED;
	grow(&used_gib[GPU][OTHER], 3 * step_gib, 3 * STEP_S);
	expect(FAULT_PREDICTED_GPU_MEM, "n1", "backup (pid 42) has grown");
}

static void
a_later_fault_does_not_inherit_the_culprit(void)
{
	begin();
	rest(600);
	grow(&used_gib[HOST][OTHER], 68, 7200);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "backup (pid 42) has grown");
	used_gib[HOST][OTHER] = 5;
	rest(7200);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	backend.server++;
	used_gib[HOST][SERVER] = 94.5;
	rest(30);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "the largest user is ollama");
}

static void
a_displaced_server_is_not_blamed(void)
{
	begin();
	used_gib[GPU][SERVER] = 46;
	rest(600);
	used_gib[GPU][SERVER] = 29;
	used_gib[GPU][OTHER] = 67;
	rest(90);
	grow(&used_gib[GPU][SERVER], 4, STEP_S);
	rest(30);
	expect(FAULT_PREDICTED_GPU_MEM, "n1",
	    "backup (pid 42) has grown to 67 GiB");
}

static void
a_server_that_is_identified_late_has_not_grown(void)
{
	begin();
	is_identified = false;
	used_gib[HOST][SERVER] = 70;
	rest(600);
	is_identified = true;
	used_gib[HOST][OTHER] = 28;
	rest(30);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "backup (pid 42) has grown");
}

static void
the_size_of_a_culprit_stays_current(void)
{
	begin();
	rest(600);
	grow(&used_gib[HOST][OTHER], 68, 7200);
	rest(70);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "has grown to 73 GiB");
	used_gib[HOST][OTHER] -= 10;
	used_gib[HOST][SERVER] += 10;
	rest(70);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "has shrunk to 63 GiB");
}

static void
full_memory_is_a_fault_from_the_start(void)
{
	begin();
	used_gib[HOST][SERVER] = 92;
	replica.state = DROVER_MODEL_STATE_LOADED;
	rest(30);
	expect(FAULT_PREDICTED_NODE_MEM, "n1",
	    "97 %; the largest user is ollama");
}

static void
deliberate_use_is_no_fault(void)
{
	begin();
	rest(600);
	grow(&used_gib[HOST][SERVER], 66, 20);
	replica.state = DROVER_MODEL_STATE_LOADED;
	grow(&used_gib[GPU][SERVER], 68.5, STEP_S);
	rest(3600);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	grow(&used_gib[HOST][OTHER], 3.5, STEP_S);
	rest(30);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "nearly exhausted");
	grow(&used_gib[HOST][SERVER], -66, STEP_S);
	rest(30);
	expect(FAULT_PREDICTED_NODE_MEM, "n1", "has fallen from 99.5 %");
}

static int64_t
get_severity(void)
{
	static const struct reconciler watch;

	return reconcile_get_severity(&watch,
	    expect(FAULT_PREDICTED_NODE_MEM, "n1", "likely"));
}

static void
a_close_exhaustion_is_major(void)
{
	begin();
	used_gib[HOST][SERVER] = 0;
	rest(600);
	grow(&used_gib[HOST][OTHER], 74, 74 * 600);
	CU_ASSERT_EQUAL(get_severity(), DROVER_SEVERITY_MAJOR);
	/* A distant or an unlikely exhaustion notifies nobody. */
	CU_ASSERT_FALSE(foresight_is_urgent(FAULT_PREDICTED_NODE_MEM, 69000,
	    97000, 990000));
	CU_ASSERT_FALSE(foresight_is_urgent(FAULT_PREDICTED_NODE_MEM, 89000,
	    97000, 600000));
	/* A small disk is full at 80 %. */
	CU_ASSERT_TRUE(foresight_is_urgent(FAULT_PREDICTED_DISK_FULL, 66000,
	    80000, 750000));
}

/* Start droverd, and return whether a cache that fills causes a finding. */
static bool
does_cache_warn(const char *directory, double gib)
{
	bool warned;

	begin();
	faults_load_state(faults, directory);
	rest(600);
	grow(&used_gib[HOST][SERVER], gib, 14400);
	warned = faults->findings.standing_count > 0;
	rest(3600);
	return warned;
}

static void
harmless_growth_is_remembered_across_a_reboot(void)
{
	char directory[SCRATCH_BYTES], path[2 * SCRATCH_BYTES];

	scratch_make(directory, "culprits");
	snprintf(path, sizeof(path), "%s/predictors.peaks", directory);
	CU_ASSERT_TRUE(does_cache_warn(directory, 55));
	CU_ASSERT_FALSE(does_cache_warn(directory, 55));
	CU_ASSERT_TRUE(does_cache_warn(directory, 59));
	begin();
	CU_ASSERT_EQUAL(truncate(path, 100), 0);
	CU_ASSERT_TRUE(does_cache_warn(directory, 55));
	begin();
	scratch_remove(directory);
}

static void
the_processes_of_a_server_are_measured(void)
{
	const size_t bytes = 64 << 20;
	char *memory = malloc(bytes);
	struct consumers consumers;
	bool found = false;

	CU_ASSERT_PTR_NOT_NULL_FATAL(memory);
	for (size_t i = 0; i < bytes; i += 4096)
		((volatile char *)memory)[i] = 1;
	backend = (struct backend_status){ .name = "own", .server = getpid() };
	consumers_of_host(&consumers, &backend, 1);
	for (size_t i = 0; i < consumers.count; i++)
		found |= consumers.list[i].is_backend &&
		    consumers.list[i].pid == getpid() &&
		    consumers.list[i].bytes >= (double)bytes;
	/* On a busy machine, larger programs may fill the list. */
	CU_ASSERT_TRUE(found || (consumers.count == CONSUMERS_MAX &&
	    consumers.list[CONSUMERS_MAX - 1].bytes >= (double)bytes));
	free(memory);
}

static void
one_model_that_evicts_two_is_a_load(void)
{
	struct backend_model listed[] = {
		{ .name = "a", .state = DROVER_MODEL_STATE_LOADED },
		{ .name = "b", .state = DROVER_MODEL_STATE_LOADED },
		{ .name = "c", .state = DROVER_MODEL_STATE_STORED } };
	const struct backend_status status = { .name = "ollama",
		.models = listed, .model_count = ARRAY_SIZE(listed) };
	const struct faults_input seen = { NULL, 0, &status, 1, false };
	struct faults *own = faults_new("n1");

	CU_ASSERT_PTR_NOT_NULL_FATAL(own);
	own->findings.run = 1;
	own->checked_ms = 3600000;
	faults_watch_loads(own, &seen);
	faults_watch_loads(own, &seen);
	CU_ASSERT_FALSE(own->foresight.loads);
	listed[0].state = listed[1].state = DROVER_MODEL_STATE_STORED;
	listed[2].state = DROVER_MODEL_STATE_LOADED;
	faults_watch_loads(own, &seen);
	CU_ASSERT_TRUE(own->foresight.loads);
	faults_free(own);
}

static void
a_hosted_api_does_not_hide_unclaimed_memory(void)
{
	struct sample_device card = { .kind = DROVER_DEVICE_KIND_GPU };
	struct backend_status all[2] = { [1].hosted = true };
	const struct faults_input seen = { &card, 1, all, 2, false };

	card.value[DEVICE_METRIC_used] = 10 * GIB;
	all[0].value[BACKEND_METRIC_memory_gpu] = 8 * GIB;
	all[1].value[BACKEND_METRIC_memory_gpu] = NAN;
	CU_ASSERT_TRUE(fabs(faults_count_unclaimed(&seen, 0) - 2 * GIB) < 1);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(a_leaking_server_gets_its_own_fault),
	TEST(a_prompt_cache_that_will_fit_is_no_leak),
	TEST(a_large_server_is_not_blamed_for_another_program),
	TEST(a_fault_lasts_while_any_memory_runs_out),
	TEST(a_culprit_stays_named_after_a_model_load),
	TEST(a_later_fault_does_not_inherit_the_culprit),
	TEST(a_displaced_server_is_not_blamed),
	TEST(a_server_that_is_identified_late_has_not_grown),
	TEST(the_size_of_a_culprit_stays_current),
	TEST(full_memory_is_a_fault_from_the_start),
	TEST(deliberate_use_is_no_fault),
	TEST(a_close_exhaustion_is_major),
	TEST(harmless_growth_is_remembered_across_a_reboot),
	TEST(the_processes_of_a_server_are_measured),
	TEST(one_model_that_evicts_two_is_a_load),
	TEST(a_hosted_api_does_not_hide_unclaimed_memory),
};

SUITE_MAIN("core-culprits", tests)
