/* Check the estimate of whether a model fits, and of what it would evict. */
#include <math.h>
#include <string.h>

#include "replica/fit.h"
#include "tests/unit/suite.h"

#define GIB	0x1p30
#define HERE	.backend = "o", .node = "n1"
#define LOADED	HERE, .state = DROVER_MODEL_STATE_LOADED

static struct drover_model_row models[4];
static struct drover_backend_row backend;
static struct drover_offload_row past;
static struct drover_gpu_process_row runner;
static struct drover_device_row gpu;
static struct drover_node_row node;
static struct model_fit fit;
static bool evicts;

/* The GPU has 8 GiB free beyond its margin, and two models hold 14 GiB. */
static void
begin(void)
{
	backend = (struct drover_backend_row){ .name = "o", .node = "n1" };
	node = (struct drover_node_row){ .name = "n1", .store_free = 100 * GIB,
		.memory_available = 32 * GIB };
	gpu = (struct drover_device_row){ .node = "n1", .size = 24 * GIB,
		.kind = DROVER_DEVICE_KIND_GPU, .used = 15 * GIB };
	past = (struct drover_offload_row){ .model = "m", HERE };
	models[0] = (struct drover_model_row){ .name = "m:latest", HERE,
		.size = 5 * GIB };
	models[1] = (struct drover_model_row){ .name = "kept", LOADED,
		.memory_gpu = 10 * GIB };
	models[2] = (struct drover_model_row){ .name = "idle", LOADED,
		.memory_gpu = 4 * GIB, .expires = 5 };
	models[3] = (struct drover_model_row){ .name = "third", HERE };
	runner = (struct drover_gpu_process_row){ HERE };
	evicts = true;
}

static const void *
next_row(const void *tables, enum drover_core_table table, size_t *cursor)
{
	const void *single[DROVER_TABLES] = { [DROVER_TABLE_NODE] = &node,
		[DROVER_TABLE_DEVICE] = &gpu, [DROVER_TABLE_OFFLOAD] = &past,
		[DROVER_TABLE_GPU_PROCESS] = &runner };
	size_t i = (*cursor)++;

	(void)tables;
	if (table == DROVER_TABLE_MODEL)
		return i < 4 ? &models[i] : NULL;
	return i == 0 ? single[table] : NULL;
}

static bool
gives(const char *model, enum fit_verdict verdict, const char *text)
{
	fit_estimate(&fit, &(struct fit_query){ model, &backend, evicts,
	    next_row, NULL });
	return fit.verdict == verdict && strstr(fit.text, text) != NULL;
}

static void
a_larger_model_evicts_more(void)
{
	begin();
	CU_ASSERT(gives("m", FIT_YES, "6.0 GiB, judging only by its files"));
	models[0].memory_needed = 9 * GIB;
	CU_ASSERT(gives("m", FIT_EVICTS, "9.0 GiB, judging by its metadata"));
	past.memory_last = 8 * GIB;
	CU_ASSERT(gives("m", FIT_EVICTS, "9.0 GiB, judging by its metadata"));
	models[0].memory_needed = 8 * GIB;
	CU_ASSERT(gives("m", FIT_YES, "evict nothing, unless OLLAMA_MAX"));
	/* The settings have been lowered since the last load. */
	past.memory_last = 12 * GIB;
	models[0].memory_needed = 2 * GIB;
	CU_ASSERT(gives("m", FIT_YES, "2.0 GiB, judging by its metadata and "
	    "current settings (its last load took 12.0 GiB), and n1"));
	models[0].memory_needed = NAN;
	CU_ASSERT(gives("m", FIT_EVICTS, "evict idle."));
	past.memory_last = 13 * GIB;
	CU_ASSERT(gives("m", FIT_EVICTS, "evict idle and kept."));
	past.memory_last = 44 * GIB;
	CU_ASSERT(gives("m", FIT_PARTLY, "48% or more would run on the CPU"));
	evicts = false;
	CU_ASSERT(gives("m", FIT_NO, "evict nothing."));
}

static void
a_fourth_model_evicts_another(void)
{
	begin();
	models[3].state = DROVER_MODEL_STATE_LOADED;
	CU_ASSERT(gives("m", FIT_CROWDED, "evict idle, because"));
	CU_ASSERT_STRING_EQUAL(fit_verdict_word(fit.verdict), "evicts");
	models[0].memory_needed = 8.5 * GIB;
	CU_ASSERT(gives("m", FIT_EVICTS, "evict idle."));
}

static void
the_margin_of_a_gpu_is_not_available(void)
{
	begin();
	evicts = false;
	models[0].memory_needed = 0.2 * GIB;
	gpu.used = 23.75 * GIB;
	CU_ASSERT(gives("m", FIT_TIGHT, "may leave up to 1.0 GiB unused"));
	CU_ASSERT_STRING_EQUAL(fit_verdict_word(fit.verdict), "unknown");
	/* That load may have had the whole GPU to itself. */
	past.memory_last = 0.2 * GIB;
	past.gpu_share_last = 100;
	models[0].memory_needed = NAN;
	CU_ASSERT(gives("m", FIT_TIGHT, "settings of its last load"));
	gpu.used = 0;
	past.memory_last = 23.5 * GIB;
	CU_ASSERT(gives("m", FIT_YES, "settings of its last load"));
	past.gpu_share_last = 90;
	CU_ASSERT(gives("m", FIT_TIGHT, "settings of its last load"));
}

static void
only_other_programs_keep_their_memory(void)
{
	begin();
	models[1].memory_gpu = 2 * GIB;
	models[0].memory_needed = 18 * GIB;
	runner.memory = 14 * GIB;
	CU_ASSERT(gives("m", FIT_TIGHT, "evict idle and kept."));
	runner.backend[0] = '\0';
	CU_ASSERT(gives("m", FIT_PARTLY, "17% or more"));
}

static void
a_new_model_is_judged_by_its_tag(void)
{
	begin();
	CU_ASSERT(gives("new:8b", FIT_YES, "judging only by its name"));
	CU_ASSERT(gives("new:8b-instruct-q8_0", FIT_EVICTS, "evict idle."));
	CU_ASSERT(gives("new:8b-fp16", FIT_EVICTS, "idle and kept"));
	CU_ASSERT(gives("new:671b", FIT_NO_DISK, "100 GiB free"));
	CU_ASSERT(gives("new", FIT_UNKNOWN, "size is unknown"));
	CU_ASSERT(gives("new:8x7b", FIT_UNKNOWN, "size is unknown"));
	CU_ASSERT(gives("new:1e999b", FIT_UNKNOWN, "size is unknown"));
}

static void
only_the_memory_of_the_server_counts(void)
{
	begin();
	gpu.memory_kind = 2;
	CU_ASSERT(gives("m", FIT_YES, "32.0 GiB of main memory"));
	backend.connections = NAN;
	CU_ASSERT(gives("m", FIT_UNKNOWN, "cannot measure"));
}

static const struct suite_test tests[] = {
	{ "a larger model evicts more",
	    a_larger_model_evicts_more },
	{ "a fourth model evicts another",
	    a_fourth_model_evicts_another },
	{ "the margin of a GPU is not available",
	    the_margin_of_a_gpu_is_not_available },
	{ "only other programs keep their memory",
	    only_other_programs_keep_their_memory },
	{ "a new model is judged by its tag",
	    a_new_model_is_judged_by_its_tag },
	{ "only the memory of the server counts",
	    only_the_memory_of_the_server_counts },
};

SUITE_MAIN("fit", tests)
