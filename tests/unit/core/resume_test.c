/* Check the verdicts about the GPUs after a suspension, in virtual time. */
#include <math.h>

#include <drover/rows.h>

#include "core/machine/resume_check.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct resume_check check;
static struct resume_result last;
static struct sample_device gpus[2];
static struct backend_model model;
static struct backend_status backend;
static struct drover_offload_row row;
static struct table_image_row slot = { .row = (unsigned char *)&row };
static struct table_image offload = { .rows = &slot };
static struct resume_input input;
/* The outcomes of the last run(), with "+" for a pass and "-" for a failure. */
static char outcomes[512];

static const char *
run(int seconds)
{
	outcomes[0] = '\0';
	while (seconds-- > 0 && last.outcome != RESUME_FAILED) {
		input.now_ms += 1000;
		last = resume_check_sample(&check, &input);
		if (last.outcome != RESUME_NOTHING)
			str_add(outcomes, sizeof(outcomes), "%c%s",
			    last.outcome == RESUME_PASSED ? '+' : '-',
			    last.text);
	}
	return outcomes;
}

static void
load(double share, enum drover_cpu_reason reason)
{
	model.state = DROVER_MODEL_STATE_LOADED;
	model.memory_bytes = 100;
	model.memory_gpu_bytes = row.gpu_share = share;
	row.cpu_reason = (uint8_t)reason;
}

static void
unload(void)
{
	model.state = DROVER_MODEL_STATE_STORED;
}

static void
suspend(void)
{
	input.now_ms += 3600000;
	resume_check_start(&check, input.now_ms);
}

static bool
is_busy(void)
{
	return resume_check_is_busy(&check, input.now_ms);
}

/* Run the model with this share, then suspend the node and wake it. */
static void
begin(double share, bool stays_loaded)
{
	check = (struct resume_check){ .woke_ms = 0 };
	last = (struct resume_result){ .outcome = RESUME_NOTHING };
	memset(gpus, 0, sizeof(gpus));
	model = (struct backend_model){ .name = "m" };
	backend = (struct backend_status){ .name = "b", .models = &model,
		.model_count = 1, .canary = CANARY_OUTCOME_GOOD,
		.canary_model = "m", .canary_ms = 1 };
	row = (struct drover_offload_row){ .model = "m", .backend = "b" };
	offload.slots = 1;
	input = (struct resume_input){ .gpus = gpus, .gpu_count = 2,
		.backends = &backend, .backend_count = 1, .offload = &offload,
		.stale_ms = 3000 };
	load(share, 0);
	CU_ASSERT_STRING_EQUAL(run(5), "");
	if (!stays_loaded)
		unload();
	CU_ASSERT_STRING_EQUAL(run(5), "");
	CU_ASSERT_FALSE(is_busy());
	suspend();
}

#define EXPECT_RUN(seconds, prefix)					\
	CU_ASSERT_TRUE(str_has_prefix(run(seconds), prefix))
#define EXPECT_QUIET(seconds)	CU_ASSERT_STRING_EQUAL(run(seconds), "")

static void
gpus_must_respond(void)
{
	begin(100, false);
	gpus[1].value[DEVICE_METRIC_lost] = 1;
	EXPECT_QUIET(20);
	CU_ASSERT_TRUE(is_busy());
	gpus[1].value[DEVICE_METRIC_lost] = 0;
	EXPECT_RUN(1, "+the GPUs respond");
	CU_ASSERT_FALSE(is_busy());

	/* A hang in the driver is noticed only after stale samples. */
	gpus[1].value[DEVICE_METRIC_used] = NAN;
	gpus[1].value[DEVICE_METRIC_busy] = NAN;
	EXPECT_RUN(35, "-gpu/1 did not respond");

	/* A much later loss has another cause, and so has an earlier one. */
	begin(100, false);
	EXPECT_RUN(600, "+the GPUs respond");
	input.gpu_count = 1;
	EXPECT_QUIET(600);
	suspend();
	EXPECT_RUN(60, "+the GPUs respond");
}

static void
next_load_decides(void)
{
	static const struct {
		double			 before, after;
		enum drover_cpu_reason	 reason;
		const char		*outcome;
	} cases[] = {
		{ 100, 100, 0, "+m has loaded with 100 %" },
		{ 60, 55, DROVER_CPU_REASON_UNEXPLAINED, "+m has loaded" },
		{ 100, 40, DROVER_CPU_REASON_CONTEXT, "+m has loaded with 40" },
		{ 100, 40, DROVER_CPU_REASON_UNEXPLAINED, "-m fell back" },
		{ 100, 0, 0, "-m fell back" },
		{ 100, 0, DROVER_CPU_REASON_GPU_ERROR, "-m fell back" },
		{ NAN, 0, DROVER_CPU_REASON_GPU_GONE, "-m fell back" },
		{ 100, 0, DROVER_CPU_REASON_REQUESTED, "" },
		{ 100, 0, DROVER_CPU_REASON_PROGRAM, "" },
		{ 100, NAN, 0, "" },
		{ NAN, 0, 0, "" },
		{ 0, 0, DROVER_CPU_REASON_GPU_ERROR, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		/* No request follows the first of these two resumes. */
		begin(cases[i].before, false);
		EXPECT_RUN(1800, "+the GPUs respond");
		suspend();
		EXPECT_RUN(1800, "+the GPUs respond");
		load(cases[i].after, cases[i].reason);
		EXPECT_RUN(60, cases[i].outcome);
		CU_ASSERT_EQUAL(outcomes[0], cases[i].outcome[0]);
	}
}

static void
reason_may_be_late(void)
{
	begin(100, false);
	(void)run(5);
	load(0, 0);
	EXPECT_QUIET(20);
	CU_ASSERT_TRUE(is_busy());
	load(0, DROVER_CPU_REASON_PROGRAM);
	EXPECT_QUIET(60);
	CU_ASSERT_FALSE(is_busy());

	/* Ollama's figures suffice, and an early unload is no excuse. */
	offload.slots = 0;
	EXPECT_QUIET(2);
	unload();
	EXPECT_RUN(35, "-m fell back");

	/* After one good load, the suspension is no longer suspected. */
	begin(100, false);
	(void)run(5);
	load(100, 0);
	EXPECT_RUN(5, "+m has loaded");
	load(0, DROVER_CPU_REASON_GPU_ERROR);
	EXPECT_QUIET(60);
}

static void
end_canary(enum canary_outcome outcome)
{
	backend.canary = outcome;
	backend.canary_ms = input.now_ms;
}

static void
survivor_must_work(void)
{
	begin(100, true);
	(void)run(5);
	EXPECT_QUIET(5);
	CU_ASSERT_TRUE(last.probe_model == model.name && is_busy());
	end_canary(CANARY_OUTCOME_FAILED);
	EXPECT_QUIET(10);
	end_canary(CANARY_OUTCOME_GOOD);
	EXPECT_RUN(60, "+m stayed loaded");
	CU_ASSERT_TRUE(last.probe_model == NULL && !is_busy());
	/* A new process may still be unable to start CUDA. */
	unload();
	EXPECT_QUIET(5);
	load(0, DROVER_CPU_REASON_GPU_ERROR);
	EXPECT_RUN(1, "-m fell back");

	begin(100, true);
	(void)run(5);
	end_canary(CANARY_OUTCOME_WRONG);
	EXPECT_RUN(1, "-m produced garbage");

	for (int exits = 0; exits < 2; exits++) {
		begin(100, true);
		(void)run(5);
		end_canary(CANARY_OUTCOME_FAILED);
		if (exits)
			unload();
		EXPECT_RUN(exits ? 1 : 35, "-m stopped working");
	}

	/* The runner is replaced between two samples. */
	begin(100, true);
	(void)run(5);
	load(0, 0);
	end_canary(CANARY_OUTCOME_GOOD);
	EXPECT_RUN(35, "-m fell back");

	begin(0, true);
	(void)run(5);
	end_canary(CANARY_OUTCOME_FAILED);
	EXPECT_QUIET(60);
}

static const struct suite_test tests[] = {
	{ "the GPUs must respond", gpus_must_respond },
	{ "the next load must be on the GPU", next_load_decides },
	{ "the reason for the CPU may be found late", reason_may_be_late },
	{ "a model that stayed loaded must work", survivor_must_work },
};

SUITE_MAIN("core-resume", tests)
