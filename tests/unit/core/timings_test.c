/* Test the module "timings" with direct responses, in virtual time. */
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/diagnose/observe.h"
#include "core/diagnose/offload.h"
#include "core/direct/direct.h"
#include "core/replicas/sources.h"
#include "core/sample/direct_counts.h"
#include "core/timings/card_view.h"
#include "core/timings/sources.h"
#include "core/timings/timings.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "serverlog/request_report.h"
#include "tests/unit/suite.h"

static char directory[] = "/tmp/drover-timings-XXXXXX", path[64];
static char cards_path[64];
static struct child_options options = { .state_directory = directory };
static struct backend_model models[2];
static struct backend_status status;
static struct backend_entry entry;
static struct backends backends = { .entries = &entry, .statuses = &status,
	.count = 1, .published = 1 };
static struct sample sample;
static struct router_reader router;
static struct gpu_reader gpus;
static struct timings timings;
static struct offload offload;
static struct direct_counts counts;
static const struct direct direct = { .counts = &counts };
static struct config config = { .usage.clients = "chat=webui" };
static struct table_image published[DROVER_TABLES];
static const struct core_services core = { .options = &options,
	.config = &config, .direct = &direct, .published = published,
	.backends = &backends, .sample = &sample, .router = &router,
	.gpus = &gpus, .name = "n1", .timings = &timings, .offload = &offload };
static struct request_report record;
static double faults_per_s;
/* The pressure ends with each response, as the server stops competing. */
static double cpu_pressure;
static bool is_hung;

bool	__wrap_faults_model_is_hung(const struct faults *, const char *,
	    const char *);

bool
__wrap_faults_model_is_hung(const struct faults *faults, const char *backend,
    const char *model)
{
	(void)faults;
	return is_hung && strcmp(backend, "ollama") == 0 &&
	    strcmp(model, "m") == 0;
}

static void
advance(int seconds)
{
	while (seconds-- > 0) {
		sample.boottime_ns += NS_PER_S;
		sample.wall_ns += NS_PER_S;
		entry.report.major_faults += faults_per_s;
		timings_module.sample(&timings);
		entry.records.ended_count = 0;
	}
}

static void
log_response(void)
{
	records_begin(&entry.records, &status, sample.boottime_ns / NS_PER_MS,
	    sample.wall_ns);
	sources_add_logged(&entry.records, &status, 0, &record);
}

/* Returns true if a slowdown is reported after these responses. */
static bool
respond(int count, double tokens_per_s)
{
	record.generation_ms = 1000 * record.output_tokens / tokens_per_s;
	while (count-- > 0) {
		advance((int)(fmax(record.load_ms, 0) / 1000));
		sample.node[NODE_METRIC_psi_cpu_some] = cpu_pressure;
		advance((int)(record.generation_ms / 1000) + 1);
		sample.node[NODE_METRIC_psi_cpu_some] = 0;
		record.ended_ns = sample.wall_ns;
		log_response();
		advance(1);
	}
	return entry.traffic.speed.drop != NULL;
}

static void
restart(void)
{
	timings_module.free(&timings);
	timings = (struct timings){ .core = &core };
	offload = (struct offload){ .core = &core };
	CU_ASSERT_EQUAL(timings_module.start(&timings), 0);
}

static void
begin(int normal_responses)
{
	(void)unlink(path);
	(void)unlink(cards_path);
	restart();
	models[0] = models[1] = (struct backend_model){ .name = "m",
		.state = DROVER_MODEL_STATE_LOADED, .context_tokens = 4096,
		.memory_bytes = 1e9, .memory_gpu_bytes = 1e9 };
	models[1].name[0] = 'n';
	status = (struct backend_status){ .name = "ollama", .server = 100,
		.kind = DROVER_BACKEND_KIND_OLLAMA,
		.state = DROVER_BACKEND_STATE_UP, .models = models,
		.model_count = 2, .speed = &entry.traffic.speed };
	records_free(&entry.records);
	entry = (struct backend_entry){ .published = true };
	record = (struct request_report){ .model = "m", .duration_ms = NAN,
		.prompt_tokens = 20, .output_tokens = 25 };
	faults_per_s = cpu_pressure = 0;
	CU_ASSERT_FALSE(respond(normal_responses, 25));
}

static struct breakdown_result
explain(void)
{
	struct breakdown_result result;

	breakdown_explain(&timings.backends->models[0].breakdown, "m",
	    status.kind, &result);
	return result;
}

static struct diagnosis
diagnose(void)
{
	struct diagnosis found = { .cause = DIAGNOSIS_NONE };

	observe_timings(&(struct finding_subject){ .core = &core,
	    .status = &status }, &found);
	return found;
}

static void
three_slow_responses_are_a_drop(void)
{
	begin(3);
	CU_ASSERT_FALSE(respond(2, 5));
	CU_ASSERT_FALSE(respond(1, 25));
	CU_ASSERT_FALSE(respond(2, 5));
	CU_ASSERT_TRUE_FATAL(respond(1, 5));
	CU_ASSERT_STRING_EQUAL(entry.traffic.speed.drop->text,
	    "m generates 5.0 tokens/s, down from its usual 25.0");
	CU_ASSERT_FALSE(diagnose().restart_is_useless);
	CU_ASSERT_TRUE(respond(100, 5));
	CU_ASSERT_FALSE(respond(1, 25));
}

static void
a_drop_does_not_last_forever(void)
{
	begin(3);
	CU_ASSERT_TRUE(respond(3, 1));
	status.server++;
	CU_ASSERT_FALSE(respond(2, 1));
	CU_ASSERT_TRUE(respond(1, 1));
	advance(361);
	CU_ASSERT_PTR_NULL(entry.traffic.speed.drop);
	sample.wall_ns += 86400 * NS_PER_S;
	CU_ASSERT_FALSE(respond(9, 1));
}

static void
a_drop_keeps_its_start_across_an_upgrade(void)
{
	int64_t upgraded_ms, slower_ms;

	begin(3);
	CU_ASSERT_FALSE(respond(3, 10));
	CU_ASSERT_EQUAL(timings_get_slower_ms(&timings, "ollama"), 0);
	upgraded_ms = sample.wall_ns / NS_PER_MS;
	status.server++;
	CU_ASSERT_TRUE(respond(3, 1));
	slower_ms = timings_get_slower_ms(&timings, "ollama");
	CU_ASSERT(slower_ms > 0 && slower_ms < upgraded_ms);
	CU_ASSERT_FALSE(respond(1, 25));
	/* A busy moment before the upgrade is not the start of the drop. */
	status.value[BACKEND_METRIC_slots_busy] = 4;
	CU_ASSERT_FALSE(respond(1, 10));
	status.value[BACKEND_METRIC_slots_busy] = 1;
	advance(2);
	upgraded_ms = sample.wall_ns / NS_PER_MS;
	CU_ASSERT_TRUE(respond(3, 1));
	CU_ASSERT(timings_get_slower_ms(&timings, "ollama") > upgraded_ms);
}

static void
explained_slowness_is_no_drop(void)
{
	begin(3);
	record.prompt_tokens = 16000;
	CU_ASSERT_FALSE(respond(20, 4));
	record.prompt_tokens = 20;
	status.value[BACKEND_METRIC_slots_busy] = 6;
	CU_ASSERT_FALSE(respond(20, 4));
	status.value[BACKEND_METRIC_slots_busy] = 1;
	record.result = REPORT_CANCELLED;
	CU_ASSERT_FALSE(respond(20, 4));
	record.result = REPORT_SERVED;
	cpu_pressure = 90;
	CU_ASSERT_FALSE(respond(3, 4));
	/* None of those responses has changed the baseline. */
	CU_ASSERT_TRUE(respond(1, 4));
}

static void
only_the_same_setup_is_compared(void)
{
	begin(3);
	models[0].context_tokens = 8192;
	CU_ASSERT_FALSE(respond(5, 1));
	begin(3);
	models[0].memory_gpu_bytes = 0.98e9;
	CU_ASSERT_FALSE(respond(5, 1));
	begin(3);
	models[0].digest[0] = 'f';
	CU_ASSERT_FALSE(respond(5, 1));
	models[0].digest[0] = '\0';
	CU_ASSERT_TRUE(respond(3, 1));
}

static void
the_speed_survives_a_crash(void)
{
	begin(3);
	restart();
	CU_ASSERT_TRUE(respond(3, 1));
	CU_ASSERT_EQUAL(truncate(path, 20), 0);
	restart();
	CU_ASSERT_FALSE(respond(3, 1));
}

static void
paging_is_named_without_a_restart(void)
{
	begin(3);
	faults_per_s = 0.1;
	CU_ASSERT_TRUE(respond(3, 1));
	CU_ASSERT_EQUAL(diagnose().cause, DIAGNOSIS_NONE);
	faults_per_s = 20;
	CU_ASSERT_TRUE(respond(2, 1));
	CU_ASSERT_EQUAL(diagnose().cause, DIAGNOSIS_MEMORY);
	CU_ASSERT_TRUE(diagnose().restart_is_useless);

	begin(0);
	faults_per_s = 20;
	CU_ASSERT_FALSE(respond(3, 1));
	CU_ASSERT_EQUAL(explain().loss, LOSS_PAGING);
	faults_per_s = 0;
	(void)respond(2, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
}

static void
an_unknown_load_is_no_wait(void)
{
	const struct request_report logged = { .result = REPORT_SERVED,
		.duration_ms = 9000, .generation_ms = 1000, .load_ms = NAN,
		.wait_ms = NAN, .output_tokens = 20, .is_concurrent = true };
	struct request_timing timing;

	CU_ASSERT_TRUE_FATAL(sources_convert_record(&logged, &timing));
	CU_ASSERT_EQUAL(timing.wait_ms, 0);
}

static void
only_repeated_loads_are_avoidable(void)
{
	struct breakdown_result result;

	begin(0);
	record.load_ms = 20000;
	record.prompt_ms = 100;
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
	(void)respond(2, 25);
	result = explain();
	CU_ASSERT_STRING_EQUAL(result.parts, "m took 63.3 s for its last 3 "
	    "complete responses: 60.0 s loading, 0.3 s reading prompts, "
	    "3.0 s generating (25.0 tokens/s)");
	CU_ASSERT_TRUE(result.loss == LOSS_LOAD && result.dominates);
	CU_ASSERT_TRUE(diagnose().restart_is_useless);
	for (int i = 0; i < 10; i++) {
		record.model[0] = i % 2 == 0 ? 'n' : 'm';
		models[i % 2].state = DROVER_MODEL_STATE_STORED;
		(void)respond(1, 25);
		models[i % 2].state = DROVER_MODEL_STATE_LOADED;
	}
	CU_ASSERT_EQUAL(explain().loss, LOSS_SWAP);
}

static void
a_new_server_or_model_must_load(void)
{
	begin(0);
	record.load_ms = 20000;
	(void)respond(1, 25);
	status.server++;
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
	models[0].digest[0] = 'a';
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_LOAD);
}

static void
a_crash_is_no_pause(void)
{
	begin(0);
	record.load_ms = 20000;
	(void)respond(1, 25);
	for (int i = 0; i < 6; i++) {
		const struct process_exit victim = { .model = "m",
			.exited_ms = sample.boottime_ns / NS_PER_MS + 5000 };

		advance(5);
		/* The death is recognized before or after the response. */
		if (i % 2 == 0)
			entry.deaths.victim = victim;
		(void)respond(1, 25);
		entry.deaths.victim = victim;
		advance(1);
		CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
	}
	(void)respond(3, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_LOAD);
}

static void
a_hang_is_no_pause(void)
{
	begin(0);
	record.load_ms = 20000;
	(void)respond(1, 25);
	is_hung = true;
	advance(5);
	is_hung = false;
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
	(void)respond(1, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_LOAD);
}

static void
a_shared_load_counts_once(void)
{
	begin(0);
	record.load_ms = 20000;
	(void)respond(1, 25);
	for (int i = 0; i < 3; i++) {
		log_response();
		advance(1);
	}
	CU_ASSERT_EQUAL(timings.backends->models[0].breakdown.count, 4);
	CU_ASSERT_EQUAL(explain().loss, LOSS_NONE);
}

static void
uncached_turns_and_waits_are_named(void)
{
	begin(0);
	record.prompt_tokens = 2000;
	record.prompt_ms = 8000;
	(void)respond(3, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_UNCACHED);
	CU_ASSERT_DOUBLE_EQUAL(explain().lost_ms, 16000, 1);
	record.cached_tokens = NAN;
	(void)respond(10, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_PROMPT);
	CU_ASSERT_PTR_NULL(strstr(explain().phrase, "long"));
	/* A note joins these two texts in one sentence. */
	CU_ASSERT_PTR_NULL(strstr(explain().parts, explain().phrase));
	record.is_concurrent = true;
	record.duration_ms = 30000;
	(void)respond(10, 25);
	CU_ASSERT_EQUAL(explain().loss, LOSS_WAIT);
	CU_ASSERT_EQUAL(diagnose().cause, DIAGNOSIS_NONE);
	/* A response on /v1 does not say how long its model took to load. */
	record.is_read = true;
	record.load_ms = record.wait_ms = NAN;
	(void)respond(BREAKDOWN_REQUESTS, 25);
	CU_ASSERT_NOT_EQUAL(explain().loss, LOSS_WAIT);
}

/* Check whether the card of the model "m", as compact JSON, has this text. */
static bool
card_has(const char *wanted)
{
	json_t *list = card_list(&core, "m");
	char *text = json_dumps(list, JSON_COMPACT | JSON_REAL_PRECISION(3));
	bool has = text != NULL && strstr(text, wanted) != NULL;

	free(text);
	json_decref(list);
	return has;
}

static double
get_listed_speed(void)
{
	struct drover_model_row row = { .backend = "ollama" };

	card_fill_row(&row, &core, &models[0]);
	return row.speed_typical;
}

static void
the_card_compares_versions(void)
{
	begin(20);
	CU_ASSERT_EQUAL(get_listed_speed(), 25);
	str_set(status.version, sizeof(status.version), "0.34.0");
	CU_ASSERT_EQUAL(get_listed_speed(), 0);
	(void)respond(20, 20);
	timings_module.stop(&timings);
	restart();
	CU_ASSERT(card_has(":25.0,\"responses\":20,\"change\":null"));
	CU_ASSERT(card_has(":20.0,\"responses\":20,\"change\":-0.2}"));
	CU_ASSERT(card_has("\"typical_tokens\":45"));
	CU_ASSERT_EQUAL(get_listed_speed(), 20);
	/* Concurrent responses are neither in the median nor in its count. */
	record.is_concurrent = true;
	(void)respond(30, 10);
	CU_ASSERT(card_has(":20.0,\"responses\":20,"));
}

static void
load_for(const char *model, const char *program, double context)
{
	record.load_ms = 2000;
	record.context_tokens = context;
	str_set(record.model, sizeof(record.model), model);
	str_set(record.program, sizeof(record.program), program);
	str_set(record.client, sizeof(record.client), program[0] == 'a' ?
	    "192.0.2.1" : "127.0.0.1");
	(void)respond(1, 25);
}

static void
the_card_names_reloads_and_cuts(void)
{
	begin(0);
	load_for("m", "webui", 4096);
	CU_ASSERT(card_has("\"cut_chats\":0,\"reloads\":[]"));
	for (int i = 0; i < 2; i++) {
		load_for("m", "aider", 8192);
		load_for("m", "chat", 4096);
	}
	models[0].state = DROVER_MODEL_STATE_STORED;
	load_for("n", "webui", 4096);
	models[0].state = DROVER_MODEL_STATE_LOADED;
	load_for("m", "webui", 4096);
	/* "m" stays loaded while "n" responds, so its reload is not a swap. */
	load_for("n", "webui", 4096);
	record.is_truncated = true;
	load_for("m", "webui", 4096);
	timings_module.stop(&timings);
	restart();
	CU_ASSERT(card_has("2,\"client\":\"aider (192.0.2.1)\","
	    "\"context\":8192"));
	CU_ASSERT(card_has("2,\"client\":\"webui\",\"context\":4096"));
	CU_ASSERT(card_has("\"swap\",\"count\":1,\"model\":\"n\""));
	CU_ASSERT(card_has("\"unloaded\",\"count\":1}"));
	CU_ASSERT(card_has("\"cut_chats\":1"));
	sample.wall_ns += CARD_EVENT_AGE_S * NS_PER_S;
	CU_ASSERT(card_has("\"cut_chats\":0,\"reloads\":[]"));
}

static void
list_as(enum drover_model_state state, double context)
{
	models[0].state = state;
	models[0].context_tokens = context;
	advance(1);
}

static void
the_card_counts_unexplained_reloads(void)
{
	begin(1);
	list_as(DROVER_MODEL_STATE_UNKNOWN, NAN);
	list_as(DROVER_MODEL_STATE_LOADED, 4096);
	CU_ASSERT(card_has("\"reloads\":[]"));
	for (int i = 0; i < 4; i++) {
		list_as(DROVER_MODEL_STATE_STORED, NAN);
		list_as(DROVER_MODEL_STATE_LOADED, 4096);
	}
	advance(60);
	/* The list shows one load before its response, and one after it. */
	list_as(DROVER_MODEL_STATE_LOADED, 8192);
	load_for("m", "chat", 8192);
	load_for("m", "chat", 4096);
	list_as(DROVER_MODEL_STATE_LOADED, 4096);
	/* No response reports this load. */
	list_as(DROVER_MODEL_STATE_LOADED, 2048);
	timings_module.stop(&timings);
	restart();
	advance(1);
	CU_ASSERT(card_has("[{\"cause\":\"unknown\",\"count\":5},"));
	CU_ASSERT(card_has("1,\"client\":\"webui\",\"context\":8192"));
	CU_ASSERT(card_has("1,\"client\":\"webui\",\"context\":4096}]"));
}

static void
an_unload_after_a_hang_is_no_restart(void)
{
	begin(1);
	is_hung = true;
	advance(5);
	is_hung = false;
	list_as(DROVER_MODEL_STATE_STORED, NAN);
	advance(5);
	/* The new context size is not the cause either. */
	models[0].state = DROVER_MODEL_STATE_LOADED;
	models[0].context_tokens = 8192;
	load_for("m", "chat", 8192);
	CU_ASSERT(card_has("[{\"cause\":\"unloaded\",\"count\":1}]"));
	status.server++;
	load_for("m", "chat", 4096);
	CU_ASSERT(card_has("\"restart\",\"count\":1}]"));
	/* A list that is older than the last response proves no unload. */
	list_as(DROVER_MODEL_STATE_STORED, NAN);
	load_for("m", "chat", 4096);
	load_for("m", "chat", 2048);
	CU_ASSERT(card_has("\"context\":2048}]"));
}

/* Each token needs 128 KiB of cache and 1 KiB of mask. */
static void
the_card_finds_the_longest_context(void)
{
	begin(0);
	CU_ASSERT(card_has("\"basis\":\"files\",\"sizes\":[]"));
	models[0] = (struct backend_model){ .name = "m", .size_bytes = 5 << 28,
		.layout = { .full_values = 65536, .trained_tokens = 65536 } };
	gpus.count = 1;
	gpus.gpus[0].value[DEVICE_METRIC_size] = 0x1p32;
	gpus.gpus[0].value[DEVICE_METRIC_used] = 3 << 28;
	/* The GPU says nothing about a server that may be on another host. */
	entry.work.server = 100;
	CU_ASSERT(card_has("\"gpu_context\":null"));
	entry.slots.runs_models = true;
	CU_ASSERT(card_has("\"gpu_context\":7168"));
	CU_ASSERT(card_has("\"basis\":\"assumed\""));
	/* A load has needed 520 MiB less than the estimate. */
	models[0].context_tokens = 4096;
	models[0].memory_bytes = 1276 << 20;
	CU_ASSERT(card_has("\"gpu_context\":11264"));
	/* Ollama's report omits most of the cache if there is a window. */
	models[0].layout.window_values = 1;
	CU_ASSERT(card_has("\"gpu_context\":7168"));
	gpus.count = 0;
}

static bool
card_and_row_agree(void)
{
	struct drover_model_row row = { .backend = "ollama" };
	char text[64];

	card_fill_row(&row, &core, &models[0]);
	str_setf(text, sizeof(text), "\"context\":8192,\"bytes\":%.0f}",
	    row.memory_needed);
	return card_has(text);
}

static void
the_card_gives_one_size_for_a_load(void)
{
	begin(0);
	models[0] = (struct backend_model){ .name = "m", .size_bytes = 1 << 28,
		.sets_context = true, .context_limit = 8192,
		.layout = { .full_values = 4096, .trained_tokens = 65536 } };
	/* With this much memory, Ollama doubles the batch. */
	sample.node[NODE_METRIC_memory_available] = 0x1p34;
	CU_ASSERT(card_and_row_agree());
	models[0].context_tokens = 8192;
	models[0].memory_bytes = 400 << 20;
	CU_ASSERT(card_and_row_agree());
	sample.node[NODE_METRIC_memory_available] = 0;
}

static void
the_card_guesses_no_default(void)
{
	begin(0);
	models[0] = (struct backend_model){ .name = "m",
		.context_limit = 131072 };
	str_set(status.version, sizeof(status.version), "0.33.0");
	/* This is the environment of a proxy. */
	entry.slots.options = ollama_slots_parse_options("A=1", sizeof("A=1"));
	CU_ASSERT(card_has("\"context_source\":null"));
	CU_ASSERT(card_has("\"cache\":null"));
	entry.slots.runs_models = true;
	entry.work.server = 100;
	CU_ASSERT(card_has("4096,\"context_source\":\"default\""));
	CU_ASSERT(card_has("\"cache\":\"f16\""));
	gpus.count = 1;
	gpus.gpus[0].value[DEVICE_METRIC_size] = 96 * 0x1p30;
	gpus.gpus[0].value[DEVICE_METRIC_memory_kind] = GPU_MEMORY_BORROWED;
	CU_ASSERT(card_has("\"context_source\":null"));
	gpus.gpus[0].value[DEVICE_METRIC_memory_kind] = 0;
	CU_ASSERT(card_has("131072,\"context_source\":\"model\""));
	gpus.count = 0;
}

static void
the_card_counts_only_usable_gpus(void)
{
	struct offload_replica replica = { .backend = "ollama" };

	begin(0);
	models[0] = (struct backend_model){ .name = "m",
		.context_limit = 131072 };
	str_set(status.version, sizeof(status.version), "0.33.0");
	entry.slots.options = ollama_slots_parse_options("A=1", sizeof("A=1"));
	entry.slots.runs_models = true;
	entry.work.server = 100;
	gpus.gpus[0] = (struct sample_device){ .name = "gpu0",
		.value[DEVICE_METRIC_size] = 24 * 0x1p30 };
	gpus.gpus[1] = gpus.gpus[0];
	gpus.gpus[1].name[3] = '1';
	gpus.count = 2;
	CU_ASSERT(card_has("131072,\"context_source\":\"model\""));
	CU_ASSERT(card_has("\"gpus\":2"));
	/* CUDA_VISIBLE_DEVICES gives the server only one of them. */
	str_set(replica.setup.visible, sizeof(replica.setup.visible), "1");
	offload.memory.replicas = &replica;
	offload.memory.count = 1;
	CU_ASSERT(card_has("32768,\"context_source\":\"default\""));
	CU_ASSERT(card_has("\"gpus\":1"));
	offload.memory.count = gpus.count = 0;
}

#define TEST(name)	{ #name, name }

static const struct suite_test tests[] = {
	{ "an unknown load is no wait", an_unknown_load_is_no_wait },
	{ "a load after a crash follows no pause", a_crash_is_no_pause },
	{ "a hang is no pause", a_hang_is_no_pause },
	TEST(three_slow_responses_are_a_drop),
	TEST(a_drop_does_not_last_forever),
	TEST(a_drop_keeps_its_start_across_an_upgrade),
	TEST(explained_slowness_is_no_drop),
	TEST(only_the_same_setup_is_compared),
	TEST(the_speed_survives_a_crash),
	TEST(paging_is_named_without_a_restart),
	TEST(only_repeated_loads_are_avoidable),
	TEST(a_new_server_or_model_must_load),
	TEST(a_shared_load_counts_once),
	TEST(uncached_turns_and_waits_are_named),
	TEST(the_card_compares_versions),
	TEST(the_card_gives_one_size_for_a_load),
	TEST(the_card_names_reloads_and_cuts),
	TEST(the_card_counts_unexplained_reloads),
	TEST(an_unload_after_a_hang_is_no_restart),
	TEST(the_card_counts_only_usable_gpus),
	TEST(the_card_finds_the_longest_context),
	TEST(the_card_guesses_no_default),
};

int
main(int argc, char **argv)
{
	int result;

	if (mkdtemp(directory) == NULL)
		return 2;
	str_setf(path, sizeof(path), "%s/speeds", directory);
	str_setf(cards_path, sizeof(cards_path), "%s/cards", directory);
	result = suite_run("core-timings", tests, ARRAY_SIZE(tests), argc,
	    argv);
	timings_module.free(&timings);
	(void)unlink(path);
	(void)unlink(cards_path);
	(void)rmdir(directory);
	return result;
}
